/** The removal of a peer. */

import { z } from 'zod';
import { changeFields, reasonText } from '../command-fields.ts';
import { flag, peerPath } from '../fields.ts';
import { operation } from '../operation.ts';

export const removePeer = operation({
  method: 'DELETE',
  path: '/peers/:peer',
  summary: 'Remove a peer for good',
  access: 'admin',
  rejectsBody: true,
  params: peerPath,
  query: z.strictObject({ reason: reasonText.optional(), stolen: flag.describe('Others may have its keys: the steps include new ones.') }),
  responses: {
    200: z.strictObject({
      name: z.string(),
      fingerprint: z.string(),
      next_steps: z.array(z.string()).describe('The delegation to change, and the keys to replace if it was stolen.'),
      ...changeFields,
    }),
  },
});
