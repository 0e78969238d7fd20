/** The choice of the primary of a failover service. */

import { z } from 'zod';
import { serviceName } from '../../../base/values/scalars.ts';
import { primarySchema } from '../../../history/shapes/explanation.ts';
import { commandOperation, dryRunQuery, executed, reasonText } from '../command-fields.ts';
import { textLine } from '../fields.ts';
import { expiresIn } from '../traffic-move-changes.ts';
import { shiftSchema } from '../traffic-moves.ts';

export const choosePrimary = commandOperation({
  method: 'PUT',
  path: '/domains/:name/primary',
  summary: 'Send the clients of a failover name to a server, or end its hold',
  access: 'operator',
  params: z.strictObject({ name: serviceName }),
  query: dryRunQuery,
  body: z
    .strictObject({
      to: textLine(255).describe('A region of the name, one of its addresses, or a host.'),
      reason: reasonText.optional().describe('Required with `force`.'),
      expires_in: expiresIn.describe('For a standby, without `failback: manual`: how long it is chosen. Default: until another choice.'),
      force: z.boolean().default(false).describe('Skips the guards. The target must be healthy all the same.'),
    })
    .refine(({ force, reason }) => !force || reason !== undefined, { path: ['reason'], message: 'expected a reason: force requires one' }),
  responses: {
    200: z.strictObject({
      primary: primarySchema.nullable().describe('On this overwatch now.'),
      standby_shift: shiftSchema.optional().describe('Without `failback: manual`: the shift that gives all clients to a standby.'),
      derived_names: z
        .strictObject({ switched: z.array(z.string()), left: z.array(z.string()) })
        .optional()
        .describe('Of a wildcard with names of Kubernetes clusters: those whose primary is the target now, and the others.'),
      ...executed,
    }),
  },
});
