/** What a client asks of an event stream. */

import { z } from 'zod';
import { serviceName } from '../../base/values/scalars.ts';
import { inRequest } from '../../base/values/schema-message.ts';
import { catalogue, type Event, type EventType, isAbout } from '../../events/event.ts';
import { schemaError } from '../http/errors.ts';
import { cursorParameter, firstPosition } from '../operations/events.ts';
import { flag, flagOr, numberIn } from '../operations/fields.ts';

const eventTypes = catalogue.map(({ type }) => type) as [EventType, ...EventType[]];

/** A reference with the longest name fits into a message of this size. */
const messageBytesMin = 1_024;

export const streamQuery = z.strictObject({
  from: firstPosition.describe('First position; -20: the last twenty. Default: only new events.'),
  cursor: cursorParameter.describe('The `cursor` of the last processed message, which replaces `from`. Empty: only asks for cursors.'),
  type: z.enum(eventTypes, 'expected the type of an event').optional().describe('Only events of this type. Changes are not filtered.'),
  service: serviceName.optional().describe('Only events and changes of this name.'),
  events: flagOr('true').describe('false: no events, for a client that needs only `changes` or `touched`.'),
  changes: flag.describe('Also the changes of answers and of the statuses of servers.'),
  touched: flag.describe('Also one message for any number of changes, 100 ms after answers may have changed.'),
  max_bytes: numberIn(messageBytesMin, Infinity, `expected a number from ${messageBytesMin} on`)
    .optional()
    .describe(`Maximum size of a message, from ${messageBytesMin} on. A larger one is replaced by a reference. Default: no limit.`),
});

export type StreamQuery = z.output<typeof streamQuery>;

export function parseStreamQuery(parameters: unknown): StreamQuery | { readonly problem: string } {
  const parsed = streamQuery.safeParse(parameters, inRequest);
  if (parsed.success) return parsed.data;
  return { problem: schemaError('querystring', parsed.error.issues).body.error };
}

/** Changes have no event type, so the `type` filter does not apply to them. */
export function matchesQuery(event: Event, { events, type, service }: StreamQuery): boolean {
  if (!events || (type !== undefined && event.type !== type)) return false;
  return service === undefined || isAbout(event, service);
}
