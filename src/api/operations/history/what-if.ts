/** Past answers under other settings. */
import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { whatIfSchema } from '../../../history/what-if/what-if-result.ts';
import { apiLimits } from '../../http/limits.ts';
import { momentText } from '../fields.ts';
import { operation } from '../operation.ts';

const whatIfBody = z.strictObject({
  from: momentText.optional().describe('First moment. Default: an hour before the last, or the beginning of the log.'),
  to: momentText.optional().describe('Last moment. Default: now.'),
  set: z
    .record(z.string().max(300), z.json())
    .refine((settings) => Object.keys(settings).length <= 20, 'expected at most 20 settings')
    .describe('Settings by their path, such as `{"failure_threshold": 2}`.'),
  limit: z
    .int()
    .min(1)
    .max(apiLimits.eventsMax)
    .default(apiLimits.eventsDefault)
    .describe('Maximum number of entries of each timeline; the first are returned.'),
});

export const compareWhatIf = operation({
  method: 'POST',
  path: '/what-if',
  summary: 'Compare past answers with those under other settings',
  access: 'viewer',
  readsPast: true,
  takesTurns: true,
  body: whatIfBody,
  responses: { 200: whatIfSchema.extend({ generated_at: isoTime }) },
});
