/** The leases of an overwatch: the leader, and the writer of DNS records. */

import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { readOperation } from './operation.ts';

const leaseSchema = z.strictObject({
  name: z.string(),
  state: z
    .enum(['holder', 'unconfirmed', 'standby', 'unknown'])
    .describe(
      '`unconfirmed`: this node is the last holder, but the store does not confirm it. `unknown`: no node is known to hold the lease.',
    ),
  holder: z.string().nullable().describe('Name of the active node, with a suffix that makes it unique; null: unknown.'),
  own: z.boolean().describe('Whether it is this node.'),
  problem: z.string().nullable().describe('Why this node cannot do the work of the holder, such as a failed command.'),
});

export const listLeases = readOperation({
  path: '/leases',
  summary: 'List leases with their holders, such as the leader',
  responses: { 200: z.strictObject({ leases: z.array(leaseSchema), generated_at: isoTime }) },
});
