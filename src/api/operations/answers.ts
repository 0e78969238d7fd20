/** The DNS answers of a service with their explanation, at any moment. */

import { z } from 'zod';
import { isoTime, serviceName } from '../../base/values/scalars.ts';
import { explanationSchema } from '../../history/shapes/explanation.ts';
import { momentText, numberIn } from './fields.ts';
import { readOperation } from './operation.ts';

export const getAnswers = readOperation({
  path: '/services/:service/answers',
  summary: 'Get the DNS answers of a name with an explanation',
  takesTurns: true,
  params: z.strictObject({ service: serviceName }),
  query: z
    .strictObject({
      at: momentText.optional().describe('Moment: a time, `-10m` or a position. Default: now.'),
      client: z.string().optional(),
      selection: numberIn(0, Infinity, 'expected a whole number')
        .optional()
        .describe('`selection` of an entry of `dns.query_log`: returns the answer that it selected.'),
    })
    .refine(({ client, selection: value }) => value === undefined || client !== undefined, 'selection requires client'),
  responses: { 200: explanationSchema.extend({ generated_at: isoTime }) },
});
