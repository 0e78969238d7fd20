/**
 * The exports of a node to PostgreSQL, as `postgres` in the configuration requires:
 *
 *     export       nodes                     setting               default
 *     heartbeats   monitor nodes             postgres.heartbeats   on
 *     events       all                       postgres.events       off
 */
import { join } from 'node:path';
import { durationMs } from '../../../base/values/duration.ts';
import { datacenterLease, provisionalToken } from '../../../cluster/leases/lease-store.ts';
import { holderName } from '../../../cluster/leases/node-leases.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import { type ExportStatistics, type LogFollower, startLogExport } from '../../../outputs/exporters/log-follower.ts';
import { openLogId } from '../../../outputs/exporters/log-id.ts';
import { createPartitions } from '../../../outputs/exporters/partitions.ts';
import { createEventsTable, eventsTable } from '../../../outputs/exporters/postgres-events.ts';
import { createHeartbeatsTable, heartbeatsTable, resultsTable } from '../../../outputs/exporters/postgres-heartbeats.ts';
import { openPostgresTarget, type PostgresTable } from '../../../outputs/exporters/postgres-target.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import { exportMetrics } from './metrics.ts';

export interface Exports {
  /** First position that the log must keep; 0 while that is not known, and infinity if nothing is exported. */
  readonly firstNeeded: () => number;
  readonly statistics: () => readonly ExportStatistics[];
  /** Throws a `PostgresError` if the URL is not valid. */
  start(node: Node): void;
}

export function setupExports(node: Node, exports: Exports): FactSources<'exports'> {
  exports.start(node);
  node.metrics((exposition) => exportMetrics(exposition, exports.statistics));
  return { exports: () => exports.statistics().map(({ exporter: name, error }) => ({ name, error })) };
}

/** Before the log opens, because its retention depends on the exports. */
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
    start(running) {
      const { engine, world, folder, logger, onStop } = running;
      if (postgres === undefined) return;
      const { node } = world.log;
      const onProblem = ({ message: reason, remedy }: Error & { readonly remedy?: string }) =>
        logger.warn({ reason, remedy }, 'cannot create or delete partitions');
      const partitionsOf = (table: string) => createPartitions({ table, retentionMs: durationMs(postgres.retention), onProblem });
      const tables: PostgresTable[] = [];
      if (hasHeartbeats) {
        const { datacenter = 'default' } = monitor ?? {};
        const partitions = { results: partitionsOf(resultsTable), heartbeats: partitionsOf(heartbeatsTable) };
        const lease = datacenterLease(datacenter);
        const isUndecided = () => {
          const term = engine.state.leases.get(lease);
          return term?.token === provisionalToken && term.isHeld;
        };
        tables.push(createHeartbeatsTable({ datacenter, lease, node, holder: holderName(running), isUndecided, partitions, logger }));
      }
      if (hasEvents) tables.push(createEventsTable(partitionsOf(eventsTable)));
      const logId = openLogId(running.host, join(folder, 'log'));
      followers = tables.map((table) =>
        startLogExport({
          ...world,
          logger,
          target: openPostgresTarget(running.host.network, { url: postgres.url, logId, node, table }),
          onGap: (gap) => engine.observe({ type: 'export.gap', data: { exporter: table.name, ...gap } }),
        }),
      );
      for (const follower of followers) onStop(() => follower.stop());
    },
  };
}
