/** Starts the listeners of an overwatch: DNS, metrics and the API. */

import { type ApiOptions, createApi } from '../../api/api.ts';
import { builtDashboard } from '../../api/http/dashboard-pages.ts';
import { listenApi } from '../../api/http/server.ts';
import { createRecentChanges } from '../../api/stream/changes.ts';
import { oldQueryLine } from '../../compatibility/old-outputs.ts';
import { translate } from '../../compatibility/translation.ts';
import type { TableReaders } from '../../dns/server/table-readers.ts';
import { startTableServer } from '../../dns/server/table-server.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { EventLog } from '../../log/log.ts';
import { listenMetrics } from '../../metrics/listen.ts';
import { createMetrics, type Metrics, type MetricsOptions } from '../../metrics/metrics.ts';
import type { Closer } from '../../platform/close-all.ts';
import type { Logger } from '../../platform/logger.ts';
import type { RecoveredEngine } from '../recovered-engine.ts';

export interface ServingParts {
  readonly configuration: Configuration;
  readonly version: string;
  readonly logger: Logger;
  readonly lostLines?: (() => number) | undefined;
  /** Functions that close the listeners, in the order of opening. */
  readonly listenerClosers: Closer[];
}

export interface DnsAndMetrics {
  readonly dnsPort: number;
  /** Whether all DNS workers answer. */
  readonly isDnsReady: () => boolean;
  /** null: metrics are disabled. */
  readonly metricsPort: number | null;
  readonly metrics: Metrics | undefined;
}

export async function serveDns(
  { configuration, version, logger, lostLines, listenerClosers }: ServingParts,
  { engine, world, recentQueries, listeners }: RecoveredEngine,
  { readers, onAddresses }: { readonly readers: TableReaders; readonly onAddresses: () => void },
  sources: Pick<
    MetricsOptions,
    'agents' | 'dnsNames' | 'keys' | 'keySync' | 'discardedResults' | 'leases' | 'logHead' | 'exports' | 'records' | 'traefik'
  >,
): Promise<DnsAndMetrics> {
  const { listen_address: listenAddress, query_log: queryLog, dnstap } = configuration.dns;
  const { compatibility } = configuration;
  const formatters = { log: (fields: object) => translate(fields, oldQueryLine) as object };
  const dns = await startTableServer({
    listenAddress,
    readers,
    onAddresses,
    clock: world.clock,
    random: world.random,
    logger: compatibility === undefined ? logger : logger.child({}, { formatters }),
    sample: queryLog.enabled ? queryLog.sample : 0,
    dnstap: dnstap && { ...dnstap, identity: world.log.node, version: `opengslb ${version}` },
  });
  listenerClosers.push(() => dns.close());
  listenerClosers.push(recentQueries.follow(dns.numbers));
  const metrics = configuration.metrics.enabled
    ? createMetrics({ engine, ...world, dns: dns.numbers, version, lostLines, compatibility, ...sources })
    : undefined;
  if (metrics !== undefined) listeners.push(metrics.listener);
  const metricsListener = metrics && (await listenMetrics(metrics, configuration.metrics.address));
  listenerClosers.push(() => metricsListener?.close());
  return { dnsPort: dns.port, isDnsReady: () => dns.pool.isAnswering(), metricsPort: metricsListener?.port ?? null, metrics };
}

/** Returns the port; null: the API is disabled. */
export async function serveApi(
  { configuration, version, logger, listenerClosers }: ServingParts,
  { engine, world, listeners, snapshots }: RecoveredEngine,
  log: EventLog,
  routes: Pick<
    ApiOptions,
    | 'access'
    | 'agents'
    | 'checkNow'
    | 'dnsNames'
    | 'geography'
    | 'keys'
    | 'keySync'
    | 'leases'
    | 'publishers'
    | 'readiness'
    | 'reload'
    | 'vantagePoints'
  >,
): Promise<number | null> {
  const { enabled, address, tls } = configuration.api;
  if (!enabled) return null;
  const recentChanges = createRecentChanges(engine.state);
  listeners.push(recentChanges.listener);
  const api = createApi({
    engine,
    log,
    clock: world.clock,
    logger,
    tls,
    version,
    compatibility: configuration.compatibility,
    recentChanges,
    dashboard: builtDashboard,
    snapshots,
    recentQueries: world.recentQueries,
    ...routes,
  });
  listenerClosers.push(() => api.close());
  return listenApi(api, address);
}
