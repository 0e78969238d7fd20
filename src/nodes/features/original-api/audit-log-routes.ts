/**
 * The audit log of the original, read from the event log: events that a person or a tool caused. They are listed in pages, counted, or
 * exported.
 */

import type { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { readPeriod } from '../../../api/moment-parameter.ts';
import {
  countAuditLogs,
  entrySchema,
  exportAuditLogs,
  type exportQuery,
  getAuditLog,
  listAuditLogs,
} from '../../../api/operations/original-api/audit-logs.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import { dayMs, durationMs } from '../../../base/values/duration.ts';
import type { Event } from '../../../events/event.ts';
import { firstPositionAt, lastPositionAt } from '../../../history/moments/find-position.ts';
import type { Moment } from '../../../history/moments/moment.ts';
import { describeEvent } from '../../../projections/explain/events.ts';

const actorTypes = { human: 'user', tool: 'api', agent: 'system', system: 'system' } as const;
type Entry = z.output<typeof entrySchema>;
type Selection = Omit<z.output<typeof exportQuery>, 'format'>;

export function auditLogRoutes(api: Api, context: RouteContext): void {
  const { engine, log, scans, clock, generatedAt } = context;
  const periodOf = ({ start_time: from, end_time: to }: Selection) => readPeriod({ from, to, length: dayMs }, context);

  serve(api, listAuditLogs, async (request) => {
    const { query } = request;
    const { limit, offset, sort_order: order } = query;
    const period = await periodOf(query);
    return scans.run(identityOf(request), request.socket, async (pause) => {
      const found: Event[] = [];
      let total = 0;
      for await (const events of selectedEvents(log, period, query, pause)) {
        total += events.length;
        found.push(...events);
        // The newest entries are returned first, so older ones are needed only as far as the offset reaches.
        if (order === 'desc') found.splice(0, found.length - offset - limit);
        else found.splice(offset + limit);
      }
      if (order === 'desc') found.reverse();
      return { entries: found.slice(offset, offset + limit).map(encodeEntry), total, generated_at: generatedAt() };
    });
  });

  serve(api, getAuditLog, async ({ params: { id } }) => {
    const event = await eventAt(log, id);
    if (event?.actor === undefined)
      throw new ApiError('unknown-entry', `the log has no entry ${id}`, 'GET /api/v1/audit-logs lists the entries');
    return { entry: encodeEntry(event) };
  });

  serve(api, countAuditLogs, async (request) => {
    const retention = engine.state.configuration?.configuration.log.retention;
    return scans.run(identityOf(request), request.socket, async (pause) => {
      const all = [{ position: log.oldest.position }, { position: log.synced.position }] as const;
      const stats = await countEntries(selectedEvents(log, all, {}, pause), clock.now());
      const retentionDays = retention === undefined ? null : durationMs(retention) / dayMs;
      return { stats: { ...stats, retention_days: retentionDays }, generated_at: generatedAt() };
    });
  });

  serve(api, exportAuditLogs, async (request, reply) => {
    const { query } = request;
    const { type, encode } = formats[query.format];
    const period = await periodOf(query);
    const content = await scans.stream(identityOf(request), request.socket, (pause) => encode(selectedEvents(log, period, query, pause)));
    void reply.type(type).header('content-disposition', `attachment; filename="audit-log.${query.format}"`);
    return content;
  });
}

async function eventAt(log: RouteContext['log'], position: number): Promise<Event | undefined> {
  if (position < log.oldest.position || position > log.synced.position) return undefined;
  for await (const { events } of log.read({ from: position })) return events.find((event) => event.position === position);
  return undefined;
}

/** In log order, several at a time. */
async function* selectedEvents(
  log: RouteContext['log'],
  [from, to]: readonly [Moment, Moment],
  selected: Selection,
  pause: () => Promise<void> | undefined,
): AsyncGenerator<readonly Event[]> {
  const [first, last] = [await firstPositionAt(log, from), await lastPositionAt(log, to)];
  if (first > last) return;
  for await (const { events } of log.read({ from: first })) {
    const found = events.filter((event) => event.position >= first && event.position <= last && isSelected(event, selected));
    if (found.length > 0) yield found;
    if ((events.at(-1)?.position ?? 0) >= last) return;
    await pause();
  }
}

async function countEntries(batches: AsyncIterable<readonly Event[]>, now: number) {
  const counted = { action: new Map<string, number>(), resource: new Map(), status: new Map(), actor_type: new Map(), actor: new Map() };
  const fields = Object.keys(counted) as (keyof typeof counted)[];
  const ages = { day: 0, week: 0 };
  let total = 0;
  let [oldest, newest]: (string | undefined)[] = [];
  for await (const events of batches) {
    for (const event of events) {
      const entry = encodeEntry(event);
      for (const field of fields) counted[field].set(entry[field], (counted[field].get(entry[field]) ?? 0) + 1);
      if (event.at >= now - dayMs) ages.day += 1;
      if (event.at >= now - 7 * dayMs) ages.week += 1;
      total += 1;
      oldest ??= entry.timestamp;
      newest = entry.timestamp;
    }
  }
  const actors = Array.from(counted.actor, ([actor, count]) => ({ actor, count })).sort((a, b) => b.count - a.count);
  return {
    total_entries: total,
    entries_last_24h: ages.day,
    entries_last_7d: ages.week,
    by_action: Object.fromEntries(counted.action),
    by_resource: Object.fromEntries(counted.resource),
    by_status: Object.fromEntries(counted.status),
    by_actor_type: Object.fromEntries(counted.actor_type),
    top_actors: actors.slice(0, 10),
    ...(oldest !== undefined && { oldest_entry: oldest }),
    ...(newest !== undefined && { newest_entry: newest }),
  };
}

type Encoder = (batches: AsyncIterable<readonly Event[]>) => AsyncGenerator<string>;

const formats: Readonly<Record<'json' | 'csv', { readonly type: string; readonly encode: Encoder }>> = {
  json: {
    type: 'application/json; charset=utf-8',
    async *encode(batches) {
      let separator = '[';
      for await (const events of batches) {
        yield separator + events.map((event) => JSON.stringify(encodeEntry(event))).join(',\n');
        separator = ',\n';
      }
      yield separator === '[' ? '[]\n' : ']\n';
    },
  },
  csv: {
    type: 'text/csv; charset=utf-8',
    async *encode(batches) {
      const columns = entrySchema.keyof().options;
      yield csvLine(columns);
      for await (const events of batches) {
        yield events
          .map(encodeEntry)
          .map((entry) => csvLine(columns.map((column) => entry[column] ?? '')))
          .join('');
      }
    },
  },
};

/** RFC 4180. A spreadsheet would run text that begins like a formula, so an apostrophe precedes it. */
function csvLine(values: readonly string[]): string {
  return `${values.map((value) => `"${value.replace(/^(?=[=+\-@])/, "'").replaceAll('"', '""')}"`).join(',')}\r\n`;
}

function isSelected(event: Event, { actions, resources, actors, actor_types: types, search }: Selection): boolean {
  const { actor, type } = event;
  if (actor === undefined || !(types ?? new Set(['user', 'api'])).has(actorTypes[actor.kind])) return false;
  const [resource = '', action = ''] = type.split('.');
  const isIn = (wanted: ReadonlySet<string> | undefined, value: string) => wanted === undefined || wanted.has(value);
  if (!isIn(actions, action) || !isIn(resources, resource) || !isIn(actors, actor.name)) return false;
  return search === undefined || describeEvent(event).includes(search);
}

function encodeEntry(event: Event): Entry {
  const { position, at, type, actor, request, data } = event;
  const [resource = '', action = ''] = type.split('.');
  const names = ['service', 'name', 'agent', 'zone', 'cidr'].flatMap((field) => Reflect.get(data, field) ?? []) as unknown[];
  const [name] = names.filter((each) => typeof each === 'string');
  return {
    id: String(position),
    timestamp: formatTime(at),
    action,
    resource,
    ...(name !== undefined && { resource_id: name }),
    actor: actor?.name ?? '',
    actor_type: actorTypes[actor?.kind ?? 'system'],
    ...(actor?.address !== undefined && { actor_ip: actor.address }),
    status: 'success',
    details: describeEvent(event),
    ...(request !== undefined && { request_id: request.key }),
  };
}
