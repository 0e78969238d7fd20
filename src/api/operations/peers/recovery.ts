/** The end of a recovery without a peer. */

import { z } from 'zod';
import { operation } from '../operation.ts';

export const beginAlone = operation({
  method: 'POST',
  path: '/recovery/begin-alone',
  summary: 'Answer with the data that this overwatch has, although no peer has confirmed them',
  access: 'admin',
  rejectsBody: true,
  responses: {
    200: z.strictObject({ was: z.enum(['recovering', 'restored']).nullable().describe('null: it did not wait, and nothing was changed.') }),
  },
});
