/** The events of this node, in pages, in log order. */
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { apiLimits } from '../../../api/http/limits.ts';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { inOrder, momentText, readMoment } from '../../../api/moment-parameter.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serviceName } from '../../../base/values/scalars.ts';
import type { EventLog } from '../../../engine/log/log.ts';
import { actor, catalogue, type Event, type EventType, idempotencyKey, isAbout } from '../../../events/event.ts';
import { firstPositionAt, lastPositionAt } from '../../../history/moments/find-position.ts';

const eventTypes = catalogue.map(({ type }) => type) as [EventType, ...EventType[]];

/** The event envelope; the `data` of each type is defined in the event catalogue. */
const envelope = z.strictObject({
  position: z.int(),
  at: z.int().describe('Milliseconds since 1970.'),
  node: z.string(),
  type: z.enum(eventTypes),
  v: z.int(),
  actor: actor.optional(),
  request: idempotencyKey.optional(),
  cause: z.int().optional(),
  data: z.record(z.string(), z.unknown()),
});

export const wholeNumber = (expected: string) =>
  z
    .string(expected)
    .regex(/^-?\d{1,15}$/, expected)
    .transform(Number);

const fromExpected = 'expected a position from 1 on, or a negative number, which counts from the end';
const limitExpected = `expected a number from 1 to ${apiLimits.eventsMax}`;

/** Number of events in a page. */
export const pageLimit = wholeNumber(limitExpected)
  .refine((limit) => limit >= 1 && limit <= apiLimits.eventsMax, limitExpected)
  .default(apiLimits.eventsDefault);

const query = z
  .strictObject({
    from: wholeNumber(fromExpected)
      .refine((from) => from !== 0, fromExpected)
      .optional()
      .describe('First position; -20: the last twenty. Default: the oldest position in the log.'),
    since: momentText.optional().describe('First moment, instead of `from`: a time, `-10m` or a position.'),
    until: momentText.optional().describe('Last moment. Default: the end of the log.'),
    limit: pageLimit,
    type: z.enum(eventTypes).optional(),
    service: serviceName.optional().describe('Only events of this service.'),
  })
  .refine(({ from, since }) => from === undefined || since === undefined, 'expected either from or since');

const page = z.strictObject({
  events: z.array(envelope),
  next: z.int().describe('Position for the next request. An empty page does not mean the end of the log.'),
  oldest: z.int().nullable().describe('First position in the log; null: the log is empty.'),
  last: z.int().describe('Last position that is synced to disk, or the last one until `until`; 0: none.'),
});

/** Without the first event, which may contain the whole configuration. */
const start = z.strictObject({
  node: z.string(),
  position: z.int(),
  at: z.int().describe('Time of that event, in milliseconds since 1970. 0: the log is empty.'),
});

export function eventRoutes(api: Api, context: RouteContext): void {
  const { log, scans } = context;
  const startRoute = routeSchema('Get where the log begins', noQuery, start);
  api.get('/events/start', { config: viewerAccess, schema: startRoute }, () => ({ node: log.node, ...log.oldest }));

  const eventsRoute = routeSchema('List events in pages', query, page);
  api.get('/events', { config: { ...viewerAccess, takesTurns: true }, schema: eventsRoute }, async (request) => {
    const { from, since, until, limit, type, service } = request.query;
    const matches = (event: Event) => (type === undefined || event.type === type) && (service === undefined || isAbout(event, service));
    return scans.run(identityOf(request), request.socket, async (pause) => {
      const end = until === undefined ? undefined : readMoment(until, context, 'end');
      const begin = since === undefined ? undefined : readMoment(since, context);
      if (begin !== undefined && end !== undefined) inOrder(begin, end);
      const first = begin === undefined ? from : await firstPositionAt(log, begin);
      const last = end === undefined ? log.synced.position : await lastPositionAt(log, end);
      const period = { oldest: log.oldest, synced: { ...log.synced, position: last }, read: log.read };
      return readEventPage(period, first, limit, matches, pause);
    });
  });
}

export interface EventPage {
  readonly events: Event[];
  /** The position after the last examined event. */
  readonly next: number;
  readonly oldest: number | null;
  readonly last: number;
}

/**
 * `from` is a position from 1 on; a negative number counts back from the end, as far as the log goes; undefined is
 * the start of the log. Only synced events are returned. A deleted position is a `LogError`. `pause` is awaited before
 * events are read, and between them; if it rejects, the scan ends.
 */
export async function readEventPage(
  log: Pick<EventLog, 'read' | 'synced' | 'oldest'>,
  from: number | undefined,
  limit: number,
  matches: (event: Event) => boolean,
  pause: () => Promise<void> | undefined = () => undefined,
): Promise<EventPage> {
  const last = log.synced.position;
  const { position: begin } = log.oldest;
  const oldest = last === 0 ? null : begin;
  const first = from !== undefined && from > 0 ? from : Math.max(from === undefined ? begin : last + 1 + from, begin);
  const events: Event[] = [];
  let next = first;
  let bytes = 0;
  if (first > last) return { events, next, oldest, last };
  await pause();
  for await (const batch of log.read({ from: first })) {
    for (const event of batch.events) {
      if (event.position < first) continue;
      if (event.position > last || isFull(events.length, limit, bytes, next - first)) return { events, next, oldest, last };
      const paused = pause();
      if (paused !== undefined) await paused;
      next = event.position + 1;
      if (!matches(event)) continue;
      events.push(event);
      bytes += JSON.stringify(event).length;
    }
  }
  return { events, next, oldest, last };
}

function isFull(found: number, limit: number, bytes: number, scanned: number): boolean {
  return found >= limit || bytes >= apiLimits.eventsBytesMax || scanned >= apiLimits.eventsScannedMax;
}
