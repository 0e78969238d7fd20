/** What a client asks of an event stream. */

import { z } from 'zod';
import { serviceName } from '../../base/values/scalars.ts';
import type { Event } from '../../events/event.ts';
import { catalogue, type EventType, isAbout } from '../../events/event.ts';
import { schemaError } from '../http/errors.ts';

const eventTypes = catalogue.map(({ type }) => type) as [EventType, ...EventType[]];

const fromExpected = 'expected a position from 1 on';

const flag = z
  .enum(['true', 'false'], 'expected true or false')
  .default('false')
  .transform((text) => text === 'true');

const query = z.strictObject({
  from: z
    .string(fromExpected)
    .regex(/^[1-9]\d{0,14}$/, fromExpected)
    .transform(Number)
    .optional(),
  type: z.enum(eventTypes, 'expected the type of an event').optional(),
  service: serviceName.optional(),
  changes: flag,
  touched: flag,
});

/** `from`: the first requested position; undefined: only new events. */
export type StreamQuery = z.output<typeof query>;

export function parseStreamQuery(parameters: unknown): StreamQuery | { readonly problem: string } {
  const parsed = query.safeParse(parameters);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.map(({ path, message }) => ({
    instancePath: path.map((part) => `/${String(part)}`).join(''),
    message,
  }));
  return { problem: schemaError({ part: 'querystring', problems }).body.error };
}

/** Changes have no event type, so the `type` filter does not apply to them. */
export function matchesQuery(event: Event, { type, service }: StreamQuery): boolean {
  if (type !== undefined && event.type !== type) return false;
  return service === undefined || isAbout(event, service);
}
