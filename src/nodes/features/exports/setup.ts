/**
 * The exports of a node to PostgreSQL, as `postgres` in the configuration requires:
 *
 *     export       nodes                     setting               default
 *     heartbeats   monitor nodes             postgres.heartbeats   on
 *     events       all                       postgres.events       off
 */
import type { Configuration } from '../../../events/settings/configuration.ts';
import { durationMs } from '../../../events/values/duration.ts';
import { type ExportStatistics, followLog, type LogFollower } from '../../../exporters/log-follower.ts';
import { openLogId } from '../../../exporters/log-id.ts';
import { createPartitions } from '../../../exporters/partitions.ts';
import { createEventsTable, eventsTable } from '../../../exporters/postgres-events.ts';
import { createHeartbeatsTable, heartbeatsTable, resultsTable } from '../../../exporters/postgres-heartbeats.ts';
import { openPostgresTarget, type PostgresTable } from '../../../exporters/postgres-target.ts';
import { datacenterLease } from '../../../leases/lease-store.ts';
import type { Closer } from '../../../platform/close-all.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { RecoveredEngine } from '../../recovered-engine.ts';

export interface ExportOptions {
  readonly recovered: RecoveredEngine;
  /** Directory of the log. */
  readonly folder: string;
  readonly logger: Logger;
  /** Receives a function that delivers the newest events and ends the exports. */
  readonly closers: Closer[];
}

export interface Exports {
  /** First position that the log must keep; 0 while that is not known, and infinity if nothing is exported. */
  readonly firstNeeded: () => number;
  readonly statistics: () => readonly ExportStatistics[];
  /** Throws a `PostgresError` if the URL is not valid. */
  start(options: ExportOptions): void;
}

export function prepareExports(configuration: Configuration): Exports {
  const { mode, monitor, postgres } = configuration;
  const hasHeartbeats = mode === 'monitor' && postgres?.heartbeats === true;
  const hasEvents = postgres?.events === true;
  let followers: readonly LogFollower[] | undefined;

  return {
    firstNeeded() {
      if (!hasHeartbeats && !hasEvents) return Infinity;
      return followers === undefined ? 0 : Math.min(...followers.map((follower) => follower.firstNeeded()));
    },
    statistics: () => followers?.map((follower) => follower.statistics()) ?? [],
    start({ recovered: { engine, world }, folder, logger, closers }) {
      if (postgres === undefined) return;
      const { node } = world.log;
      const onProblem = ({ message: reason, remedy }: Error & { readonly remedy?: string }) =>
        logger.warn({ reason, remedy }, 'cannot create or delete partitions');
      const partitionsOf = (table: string) => createPartitions({ table, retentionMs: durationMs(postgres.retention), onProblem });
      const tables: PostgresTable[] = [];
      if (hasHeartbeats) {
        const { datacenter = 'default' } = monitor ?? {};
        const partitions = { results: partitionsOf(resultsTable), heartbeats: partitionsOf(heartbeatsTable) };
        tables.push(createHeartbeatsTable({ datacenter, lease: datacenterLease(datacenter), node, partitions, logger }));
      }
      if (hasEvents) tables.push(createEventsTable(partitionsOf(eventsTable)));
      const logId = openLogId(folder);
      followers = tables.map((table) =>
        followLog({
          ...world,
          logger,
          target: openPostgresTarget({ url: postgres.url, logId, node, table }),
          onGap: (gap) => engine.observe({ type: 'export.gap', data: { exporter: table.name, ...gap } }),
        }),
      );
      closers.push(...followers.map((follower) => () => follower.stop()));
    },
  };
}
