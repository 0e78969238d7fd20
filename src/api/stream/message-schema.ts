/** The messages and close codes of an event stream, as the OpenAPI document shows them. */
import { z } from 'zod';
import { shownAnswerSchema } from '../../history/shapes/answers.ts';
import { eventSchema } from '../operations/events.ts';
import { effectiveStatus } from '../operations/fields.ts';

/** Close codes. 4000 and above are specific to this API. */
export const closeCodes = {
  leaving: 1001,
  failed: 1011,
  tooSlow: 1013,
  badFilter: 4400,
  otherHistory: 4409,
  belowRetention: 4410,
} as const;

const answer = shownAnswerSchema.nullable().describe('null: the name is not served.');
const status = effectiveStatus.nullable().describe('null: the server does not exist.');
export const changeSchema = z.union([
  z.strictObject({ kind: z.literal('answer'), service: z.string(), from: answer, to: answer }),
  z.strictObject({
    kind: z.literal('server'),
    service: z.string(),
    address: z.string(),
    port: z.int(),
    from: status,
    to: status,
    reason: z.string().nullable().describe('The source of the new status; null: the server was removed.'),
  }),
]);

const when = eventSchema.pick({ position: true, at: true });
const reference = when.extend({
  type: z.string().optional().describe('Of an event.'),
  service: z.string().optional().describe('Of a change.'),
  path: z.string().describe('Returns a page with the event, or the answers and servers after the change.'),
});
const cursor = z.string().optional().describe('With the parameter `cursor`: the value that continues after this message.');

export const messageSchema = z
  .union([
    eventSchema.extend({ cursor }).describe('An event.'),
    when.extend({ change: changeSchema, cursor }).describe('An effect of the event at `position`, or of a deadline after it.'),
    z.strictObject({ bookmark: z.int(), cursor }).describe('With a filter or `cursor`, every 4 s: the stream has passed this position.'),
    z.strictObject({ touched: z.int(), cursor }).describe('Answers may have changed, up to this position.'),
    z.strictObject({ reference, cursor }).describe('Stands for an event or change that exceeds `max_bytes`.'),
  ])
  .describe(
    'A WebSocket with one JSON object in each text message. Close codes: 1001, the node stops or its access rules have changed; ' +
      '1011, the log cannot be read; 1013, the client is too slow, and the reason is the next position; 4400, invalid parameters; ' +
      '4409, the cursor is of another history; 4410, the events were deleted, and the reason is the oldest position.',
  );
