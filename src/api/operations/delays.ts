/** Why the checks of an overwatch or a monitor node are late. */

import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { delayCauses } from '../../base/values/vocabulary.ts';
import { readOperation } from './operation.ts';

export const delaySchema = z.strictObject({
  cause: z.enum(delayCauses),
  delay_seconds: z.number().describe('Delay of the latest late check, or of a waiting one if that is longer.'),
  message: z.string(),
  remedy: z.string(),
});

export const listCheckDelays = readOperation({
  path: '/health/delays',
  summary: 'List why checks were late in the last minute',
  responses: { 200: z.strictObject({ delays: z.array(delaySchema), generated_at: isoTime }) },
});
