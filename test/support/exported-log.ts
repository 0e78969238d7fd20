/** A log in memory with results of monitors, and its export to a real PostgreSQL. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { pino } from 'pino';
import type { EventLog } from '../../src/engine/log/log.ts';
import type { NewEventOf } from '../../src/events/event.ts';
import { migrateTables } from '../../src/inputs/monitors/database-tables.ts';
import type { Gap } from '../../src/outputs/exporters/export-target.ts';
import { type LogFollower, startLogExport } from '../../src/outputs/exporters/log-follower.ts';
import { openLogId } from '../../src/outputs/exporters/log-id.ts';
import { createPartitions } from '../../src/outputs/exporters/partitions.ts';
import { createEventsTable, eventsTable } from '../../src/outputs/exporters/postgres-events.ts';
import { createHeartbeatsTable, heartbeatsTable, resultsTable } from '../../src/outputs/exporters/postgres-heartbeats.ts';
import { openPostgresTarget, type PostgresTable } from '../../src/outputs/exporters/postgres-target.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import type { Postgres } from '../../src/platform/postgres/postgres.ts';
import { until } from './until.ts';

const datacenter = '1';
const lease = 'datacenter:1';
const dayMs = 86_400_000;

export type Result = NewEventOf<'monitor.checked'>;

export function resultOf(monitor: string, scheduledAt: number, changes: Partial<Result['data']> = {}): Result {
  const phases = { dnsUs: 1_200, connectUs: 3_400, tlsUs: null, firstByteUs: 8_000, transferUs: 400, totalUs: 13_000 };
  const response = { bytes: 512, contentType: 'text/html', server: 'nginx', cache: null };
  return {
    type: 'monitor.checked',
    data: {
      monitor,
      scheduledAt,
      startedAt: scheduledAt + 3,
      token: 1,
      ok: true,
      error: null,
      status: 200,
      address: '192.0.2.1',
      ...phases,
      certificateExpiresAt: null,
      response,
      ...changes,
    },
  };
}

export function gained(token: number, beganAt: number): NewEventOf<'lease.gained'> {
  return { type: 'lease.gained', data: { lease, token, beganAt } };
}

export interface ExportOptions {
  readonly url: string;
  readonly log: EventLog;
  /** Directory of the log id. Default: a new one. */
  readonly folder?: string;
  readonly kind?: 'heartbeats' | 'events';
  readonly timeoutMs?: number;
  readonly retentionMs?: number;
}

export interface Export extends LogFollower {
  readonly lines: readonly Readonly<Record<string, unknown>>[];
  readonly gaps: readonly Gap[];
  /** Waits until all events of the log are delivered. */
  finished(limitMs?: number): Promise<void>;
}

export function temporaryFolder(test: Pick<TestContext, 'after'>): string {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-export-'));
  test.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Runs until the test ends. */
export function startExport(test: Pick<TestContext, 'after'>, options: ExportOptions): Export {
  const { url, log, kind = 'heartbeats', timeoutMs = 2_000, retentionMs = 90 * dayMs, folder = temporaryFolder(test) } = options;
  const lines: Record<string, unknown>[] = [];
  const gaps: Gap[] = [];
  const logger = pino({ level: 'info' }, { write: (line) => lines.push(JSON.parse(line)) });
  const partitions = (table: string) =>
    createPartitions({
      table,
      retentionMs,
      onProblem: ({ message }) => logger.warn({ reason: message }, 'cannot create or delete partitions'),
    });
  const tables: Record<string, () => PostgresTable> = {
    events: () => createEventsTable(partitions(eventsTable)),
    heartbeats: () =>
      createHeartbeatsTable({
        holder: 'no holder',
        isUndecided: () => false,
        datacenter,
        lease,
        node: log.node,
        logger,
        partitions: { results: partitions(resultsTable), heartbeats: partitions(heartbeatsTable) },
      }),
  };
  const target = openPostgresTarget(machine.network, {
    url,
    logId: openLogId(machine, folder),
    node: log.node,
    table: tables[kind]!(),
    timeoutMs,
  });
  const follower = startLogExport({
    log,
    target,
    clock: systemClock(machine.time),
    random: Math.random,
    logger,
    onGap: (gap) => gaps.push(gap),
  });
  let stopping: Promise<void> | undefined;
  const stop = () => (stopping ??= follower.stop());
  test.after(stop);
  return {
    ...follower,
    stop,
    lines,
    gaps,
    async finished(limitMs = 60_000) {
      const isFinished = () => follower.firstNeeded() > log.synced.position || undefined;
      await until('all events are delivered', isFinished, { withinMs: limitMs }).catch((timeout) => {
        throw new Error(`${timeout.message}; ${JSON.stringify(follower.statistics())}`);
      });
    },
  };
}

/** A UptimeOAgent database with `monitors` monitors, and a record of all changes of checkpoints. */
export async function createDatabase({ query, transaction }: Postgres, monitors: number): Promise<void> {
  await migrateTables({ transaction }, false);
  await query("insert into datacenters (id, code) values (1, 'VA')");
  await query("insert into agents (id, name, datacenter_id) values (7, 'va-1', 1)");
  await query("insert into schedules (id, name, interval, thresholds_warning, thresholds_critical) values (1, 'fast', 30, 500, 2000)");
  await query("insert into api_monitors (id, name, schedule_id) select n, 'monitor ' || n, 1 from generate_series(1, $1::int) n", [
    monitors,
  ]);
}

/** Appends results of monitor 1 without a pause, until `stop`. */
export function produceResults(log: EventLog, from: number): { readonly stop: () => Promise<number> } {
  let isRunning = true;
  let results = 0;
  async function run(): Promise<void> {
    const began = [gained(1, from)];
    await log.append(began, Math.max(log.end.at, from), { sync: true });
    while (isRunning) {
      const events = Array.from({ length: 20 }, () => resultOf('1', from + (results += 1)));
      await log.append(events, Math.max(log.end.at, from + results), { sync: true });
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  }
  const running = run();
  return {
    async stop() {
      isRunning = false;
      await running;
      return results;
    },
  };
}

export interface Delivered {
  readonly results: number;
  readonly heartbeats: number;
  readonly distinctHeartbeats: number;
  /** Position of the checkpoint. */
  readonly position: number;
}

export async function readDelivered({ query }: Pick<Postgres, 'query'>): Promise<Delivered> {
  const [row] = await query<Delivered>(`select (select count(*) from opengslb_results)::int as results,
    count(*)::int as heartbeats, count(distinct executed_at)::int as "distinctHeartbeats",
    (select max(position) from opengslb_exports where exporter = 'heartbeats')::int as position from api_heartbeats`);
  return row!;
}

/** What the database contains if each of `results` was delivered once. */
export function allOnce(results: number, log: EventLog): Delivered {
  return { results, heartbeats: results, distinctHeartbeats: results, position: log.synced.position };
}
