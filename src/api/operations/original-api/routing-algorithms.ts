/** The routing algorithms, in the format of the original, and how many domains use each. */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { readOperation } from '../operation.ts';

const algorithmSchema = z.strictObject({
  id: z.string().describe('Value of `routing_algorithm`.'),
  description: z.string(),
  default: z.boolean(),
  domain_count: z.int().nonnegative().describe('Number of names that use it.'),
});

export const listRoutingAlgorithms = readOperation({
  path: '/routing/algorithms',
  summary: 'List routing algorithms (route of the original)',
  responses: { 200: z.strictObject({ algorithms: z.array(algorithmSchema), total: z.int(), generated_at: isoTime }) },
});
