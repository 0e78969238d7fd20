/** The problems of an overwatch or a monitor node. */

import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { problemListSchema } from '../../history/problems/problem-shapes.ts';
import { flag, momentText, numberIn } from './fields.ts';
import { readOperation } from './operation.ts';

const limitMax = 200;

export const listProblems = readOperation({
  path: '/problems',
  summary: 'List the problems of the node, the worst first',
  takesTurns: true,
  query: z.strictObject({
    at: momentText.optional().describe('Moment of an overwatch, with the problems that its log shows. Default: now.'),
    limit: numberIn(0, limitMax).prefault('20').describe('Maximum number of problems for each code and severity; `counts` has all.'),
    compare_peers: flag.describe('Compares with the peers first, which may take 2 s. Default: the last comparison is used.'),
  }),
  responses: {
    200: problemListSchema.extend({ generated_at: isoTime }),
  },
});
