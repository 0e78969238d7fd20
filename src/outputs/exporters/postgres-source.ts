/**
 * Reads the events of one node from `opengslb_events`, for a replay:
 * `postgres://user:password@host/database?node=va-1&from=2026-12-23T10:00Z&to=2026-12-23T12:00Z`.
 *
 *     from      begins with the last checkpoint before it, which has the complete state; left out: the first event
 *     to        the last event; left out: the newest
 *     node      may be left out if there is only one
 *     log       needed if the node had several logs in this time, for example after its disk was replaced
 */

import { formatTime } from '../../base/format-time.ts';
import { ProgramError } from '../../base/program-error.ts';
import { addBadLine, type BadLines, misplaced } from '../../engine/log/event-lines.ts';
import { joinCheckpoints } from '../../engine/log/joined-checkpoints.ts';
import type { EventSource } from '../../engine/log/log.ts';
import type { ReplaySource } from '../../engine/log/offline-log.ts';
import type { Event } from '../../events/event.ts';
import { readLine } from '../../events/ndjson.ts';
import type { Network } from '../../platform/host/network.ts';
import { openPostgres, type Query } from '../../platform/postgres/postgres.ts';
import { eventsTable } from './postgres-events.ts';

const timeoutMs = 60_000;
const rowsAtOnce = 1_000;

interface Selection {
  /** Without the parameters of the selection. */
  readonly url: string;
  readonly node: string | undefined;
  readonly log: string | undefined;
  readonly from: number;
  readonly to: number;
}

function parseSelection(text: string): Selection {
  const [base = '', query = ''] = text.split('?', 2);
  const isOurs = (pair: string) => /^(node|log|from|to)=/.test(pair);
  const pairs = query.split('&').filter((pair) => pair !== '');
  const others = pairs.filter((pair) => !isOurs(pair)).join('&');
  const values = new URLSearchParams(pairs.filter(isOurs).join('&'));
  const time = (name: string, otherwise: number) => {
    const value = values.get(name);
    const at = value === null ? otherwise : Date.parse(value);
    if (Number.isNaN(at)) throw new ProgramError(`${name}=${value} is not a time`, 'write a time such as 2026-12-23T10:00Z');
    return at;
  };
  return {
    url: others === '' ? base : `${base}?${others}`,
    node: values.get('node') ?? undefined,
    log: values.get('log') ?? undefined,
    from: time('from', 0),
    to: time('to', Date.UTC(9999, 0)),
  };
}

interface ExportedLog {
  readonly log: string;
  readonly node: string;
  readonly first: Date;
  readonly last: Date;
}

async function findLog(query: Query, { node, log, from, to }: Selection): Promise<ExportedLog> {
  const logs = await query<ExportedLog>(
    `select log, node, at as last, (select at from ${eventsTable} e where e.log = x.log order by position limit 1) as first
     from opengslb_exports x where exporter = 'events' order by at`,
  );
  const isSelected = (one: ExportedLog) =>
    one.node === (node ?? one.node) && one.log === (log ?? one.log) && one.first?.getTime() <= to && one.last.getTime() >= from;
  const [found, ...others] = logs.filter(isSelected);
  if (found === undefined) {
    const nodes = [...new Set(logs.map((one) => one.node))].join(', ');
    throw new ProgramError('the database has no events of this node and time', `nodes with events: ${nodes || 'none'}`);
  }
  if (others.some((one) => one.node !== found.node)) {
    const nodes = [...new Set([found, ...others].map((one) => one.node))].join(', ');
    throw new ProgramError('the database has events of several nodes', `add node=NAME to the URL; NAME is one of ${nodes}`);
  }
  if (others.length > 0) {
    const spans = [found, ...others].map(
      (one) => `log=${one.log} (${formatTime(one.first.getTime())} to ${formatTime(one.last.getTime())})`,
    );
    throw new ProgramError(`${found.node} had several logs in this time`, `add one of them to the URL: ${spans.join(', ')}`);
  }
  return found;
}

interface Row {
  readonly position: string;
  readonly at: string;
  readonly node: string;
  readonly type: string;
  readonly v: number;
  readonly actor: string | null;
  readonly request: string | null;
  readonly cause: string | null;
  readonly data: string;
}

const columns = `position, (extract(epoch from at) * 1000)::bigint as at, node, type, v, actor::text, request::text, cause, data::text`;

/** The line of an export, with the data as it was stored. */
function lineOf({ position, at, node, type, v, actor, request, cause, data }: Row): string {
  const optional = Object.entries({ actor, request, cause }).map(([name, value]) => (value === null ? '' : `"${name}":${value},`));
  const names = `"node":${JSON.stringify(node)},"type":${JSON.stringify(type)}`;
  return `{"position":${position},"at":${at},${names},"v":${v},${optional.join('')}"data":${data}}`;
}

/** A node may have been ended before the last part of a checkpoint. */
const completeCheckpoints = `select position from ${eventsTable} c where log = $1 and type = 'log.checkpoint' and (data->>'parts' is null or exists (
  select from ${eventsTable} p where p.log = $1 and p.at = c.at and p.position = c.position + (c.data->>'parts')::int
    and p.type = 'log.checkpoint_part' and p.data->>'part' = c.data->>'parts'))`;

/** The last checkpoint before a time; or the beginning of the log; or the first checkpoint, if the events before it were deleted. */
const findStart = `select coalesce(
  (${completeCheckpoints} and at <= $2 order by at desc limit 1),
  (select position from ${eventsTable} where log = $1 and position = 1),
  (${completeCheckpoints} order by at limit 1),
  1) as position`;

/** Rejects with an error that has a remedy, and never contains the password. */
export async function openPostgresSource(
  network: Network,
  text: string,
  { skipBad }: { readonly skipBad: boolean },
): Promise<ReplaySource> {
  const selection = parseSelection(text);
  const postgres = openPostgres(network, { url: selection.url, timeoutMs, connectionsMax: 1 });
  const { query } = postgres;
  const bad: BadLines = { count: 0, first: [] };

  function reject(position: number, problem: string): void {
    const remedy = 'begin later with from=TIME, or skip invalid events and gaps with --skip-bad';
    if (!skipBad) throw new ProgramError(`event ${position}: ${problem}`, remedy);
    addBadLine(bad, { line: position, problem });
  }

  /** Pages instead of a cursor, which would need a long transaction. */
  async function* readEvents(log: string): AsyncGenerator<readonly Event[]> {
    const [start] = await query<{ position: string }>(findStart, [log, formatTime(selection.from)]);
    let last: Event | undefined;
    // The time selects the partitions.
    let [next, at] = [Number(start!.position), 0];
    for (;;) {
      const rows = await query<Row>(
        `select ${columns} from ${eventsTable} where log = $1 and position >= $2 and at >= $3 and at <= $4 order by position limit ${rowsAtOnce}`,
        [log, next, formatTime(at), formatTime(selection.to)],
      );
      const events: Event[] = [];
      for (const row of rows) {
        [next, at] = [Number(row.position) + 1, Number(row.at)];
        const reading = readLine(lineOf(row));
        if ('problem' in reading) reject(next - 1, reading.problem);
        else if ('event' in reading) {
          const problem = misplaced(reading.event, last, skipBad);
          if (problem !== undefined) reject(next - 1, problem);
          else events.push((last = reading.event));
        }
      }
      if (events.length > 0) yield events;
      if (rows.length < rowsAtOnce) return;
    }
  }

  try {
    const { log, node, last } = await findLog(query, selection);
    // Positions after the last event are not recognized.
    const end = async () => ({ position: Number.MAX_SAFE_INTEGER, at: Math.min(last.getTime(), selection.to) });
    const source: EventSource = { node, readEvents: () => joinCheckpoints(readEvents(log), { isBeginning: true, validates: true }) };
    return { source, name: `${node} (PostgreSQL)`, progress: () => undefined, bad: () => bad, end, close: postgres.close };
  } catch (error) {
    await postgres.close();
    throw error;
  }
}
