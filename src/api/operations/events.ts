/** The events of this node, in pages, in log order. */

import { z } from 'zod';
import { serviceName } from '../../base/values/scalars.ts';
import { actor, idempotencyKey } from '../../events/envelope-parts.ts';
import { momentText, pageLimit } from './fields.ts';
import { readOperation } from './operation.ts';

/** The event envelope; the `data` of each type is defined in the event catalogue. */
export const eventSchema = z.strictObject({
  position: z.int(),
  at: z.int().describe('Milliseconds since 1970.'),
  node: z.string(),
  type: z.string(),
  v: z.int(),
  actor: actor.optional(),
  request: idempotencyKey.optional(),
  cause: z.int().optional(),
  data: z.record(z.string(), z.unknown()),
});

const fromExpected = 'expected a position from 1 on, or a negative number, which counts from the end';

export const firstPosition = z
  .string(fromExpected)
  .regex(/^-?\d{1,15}$/, fromExpected)
  .transform(Number)
  .refine((from) => from !== 0, fromExpected)
  .optional();

/** `api/stream/cursor.ts` writes and reads this form. */
export const cursorParameter = z
  .string()
  .regex(/^(?:\d{1,15}-[0-9a-f]{16}-\d{1,15}-\d{1,15})?$/, 'expected a cursor that a node has sent')
  .optional();

/** Without the first event, which may contain the whole configuration. */
const start = z.strictObject({
  node: z.string(),
  position: z.int(),
  at: z.int().describe('Time of that event, in milliseconds since 1970. 0: the log is empty.'),
});

export const getLogStart = readOperation({
  path: '/events/start',
  summary: 'Get where the log begins',
  responses: { 200: start },
});

export const listEvents = readOperation({
  path: '/events',
  summary: 'List events in pages',
  takesTurns: true,
  query: z
    .strictObject({
      from: firstPosition.describe('First position; -20: the last twenty. Default: the oldest position in the log.'),
      cursor: cursorParameter.describe('The `cursor` of the previous page. Unless it is empty, it replaces `from` and `since`.'),
      since: momentText.optional().describe('First moment, instead of `from`: a time, `-10m` or a position.'),
      until: momentText.optional().describe('Last moment. Default: the end of the log.'),
      limit: pageLimit,
      type: z.string().optional(),
      service: serviceName.optional().describe('Only events of this name.'),
    })
    .refine(({ from, since }) => from === undefined || since === undefined, 'expected either from or since'),
  responses: {
    200: z.strictObject({
      events: z.array(eventSchema),
      next: z.int().describe('Position for the next request. An empty page does not mean the end of the log.'),
      cursor: z.string().describe('Continues like `next`, but fails with `history-differs` in another or a restored log.'),
      oldest: z.int().nullable().describe('First position in the log; null: the log is empty.'),
      last: z.int().describe('Last position that is synced to disk, or the last one until `until`; 0: none.'),
    }),
  },
});
