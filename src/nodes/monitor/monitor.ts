/** Starts and connects the parts of a monitor node: log, lease, checks, API and metrics. */
import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import { type ApiOptions, createApi } from '../../api/api.ts';
import { builtDashboard } from '../../api/http/dashboard-pages.ts';
import { listenApi } from '../../api/http/server.ts';
import { createReload, type Reload, type ReloadOutcome } from '../../configuration/reload.ts';
import type { Engine } from '../../engine/engine.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { durationMs } from '../../events/values/duration.ts';
import type { LeaseStatus } from '../../leases/lease-keeper.ts';
import { listenMetrics } from '../../metrics/listen.ts';
import type { Notifier } from '../../notifications/notifier.ts';
import { type Closer, closeAll } from '../../platform/close-all.ts';
import { concurrentChecksWithinFileLimit } from '../../platform/file-limit.ts';
import { accessOf } from '../api-access.ts';
import { type DatabaseMonitors, followDatabaseMonitors } from '../features/monitors/database-monitors.ts';
import { holdDatacenterLease } from '../features/monitors/datacenter-lease.ts';
import { createMaintenance } from '../features/monitors/maintenance.ts';
import { createMonitorMetrics } from '../features/monitors/metrics.ts';
import { prepareMonitoring } from '../features/monitors/monitoring.ts';
import { sendNotifications } from '../features/monitors/notifications.ts';
import type { Secrets } from '../features/monitors/scheduled-monitors.ts';
import { logMonitors } from '../features/monitors/status-changes.ts';
import { configureNode, type NodeOptions, type OpenNode, openNode } from '../open-node.ts';
import { restoreReason } from '../restores.ts';

export interface MonitorNode {
  readonly engine: Engine;
  /** Whether this node runs the monitors. */
  readonly lease: () => LeaseStatus;
  /** Ports of the API and of the metrics; null: disabled. */
  readonly apiPort: number | null;
  readonly metricsPort: number | null;
  /** Applies the current configuration file. */
  readonly reload: Reload;
  /** Resolves when the work that follows a start has ended. */
  readonly atRest: () => Promise<void>;
  /** Closes everything, and records the stop. */
  stop(reason: string): Promise<void>;
}

export interface MonitorOptions extends NodeOptions {
  /** Path of the configuration file, which a reload reads again. Undefined: the configuration is from the environment. */
  readonly path: string | undefined;
}

interface Parts extends MonitorOptions {
  readonly settings: NonNullable<Configuration['monitor']>;
  /** Functions that close the opened parts, in the order of opening. Those of the engine are called last. */
  readonly closers: Closer[];
  readonly engineClosers: Closer[];
}

const system = { kind: 'system', name: 'monitor' } as const;

/** Rejects with an error that has a sentence and a remedy; everything is closed then. */
export async function startMonitor(options: MonitorOptions): Promise<MonitorNode> {
  const { configuration, logger } = options;
  const { monitor: settings } = configuration;
  assert(settings !== undefined, 'a configuration in monitor mode has monitors');
  const closers: Closer[] = [];
  const engineClosers: Closer[] = [];
  try {
    const { node, redacted } = await openNode(options, { folder: resolve(settings.data_dir), nodeId: settings.node_id }, engineClosers);
    await configureNode(node, redacted, options);
    return await run(node, { ...options, settings, closers, engineClosers });
  } catch (error) {
    await closeAll([...engineClosers, ...closers], logger);
    throw error;
  }
}

async function run(node: OpenNode, parts: Parts): Promise<MonitorNode> {
  const { configuration, settings, logger, closers, engineClosers } = parts;
  const { recovered, supervisor, log } = node;
  const { engine, world, listeners } = recovered;
  let lease = (): LeaseStatus => ({ state: 'unknown' });
  let notifier: Notifier | undefined;
  const webhooks = () => notifier?.webhooks() ?? [];
  const isInMaintenance = createMaintenance(world.clock);
  const metrics = createMonitorMetrics({
    ...parts,
    engine,
    log,
    isActive: () => 'term' in lease(),
    isInMaintenance,
    exports: node.exports.statistics,
    webhooks,
  });
  listeners.push(metrics.listener, logMonitors(engine.state.monitors, logger));

  let database: DatabaseMonitors | undefined;
  const secrets: Secrets = { get: (digest) => node.secrets.current.get(digest) ?? database?.secrets().get(digest) };
  const maxConcurrent = concurrentChecksWithinFileLimit(settings.max_concurrent, logger);
  const monitoring = prepareMonitoring(recovered, { maxConcurrent, secrets, checkStarted: metrics.checkStarted });
  database = await openDatabaseMonitors(node, parts, monitoring.assign);
  monitoring.assign();
  node.exports.start({ recovered, folder: join(resolve(settings.data_dir), 'log'), logger, closers });

  let access = accessOf(engine.state, node.secrets);
  const reload = createNodeReload(node, parts, database, (applied) => {
    metrics.countReload(applied);
    access = accessOf(engine.state, node.secrets, access);
  });
  const apiPort = await serveApi(node, parts, {
    reload,
    access: () => access,
    monitors: {
      lease: () => lease(),
      isInMaintenance,
      runNow: monitoring.runNow,
      webhooks,
      testWebhook: async (name) => notifier?.test(name),
    },
  });
  const metricsListener = configuration.metrics.enabled ? await listenMetrics(metrics, configuration.metrics.address) : undefined;
  closers.push(() => metricsListener?.close());
  const { runner } = monitoring;
  const keeper = await holdDatacenterLease({ node, configuration, settings, logger, onTerm: runner.setTerm, closers });
  lease = keeper.status;
  // Before the lease is released: the results of running checks still count.
  closers.push(() => runner.stop());
  notifier = sendNotifications({ ...parts, node, lease: keeper, datacenter: settings.datacenter, isInMaintenance });
  const ports = { api: apiPort, metrics: metricsListener?.port ?? null };
  const { monitors, position } = engine.state;
  logger.info({ node: log.node, ...ports, monitors: monitors.size, lease: lease().state, position }, 'serving');
  supervisor.ready(`Running ${monitors.size} monitors`);
  return {
    engine,
    lease,
    apiPort,
    metricsPort: ports.metrics,
    reload,
    atRest: recovered.atRest,
    async stop(reason) {
      if (reason !== restoreReason) supervisor.stopping();
      await closeAll(closers, logger);
      const stopNode = () => engine.execute({ actor: system, command: { kind: 'stopNode', reason } });
      await closeAll([...engineClosers, stopNode], logger);
    },
  };
}

/** Undefined: all monitors are in the configuration. */
async function openDatabaseMonitors(
  node: OpenNode,
  { configuration, settings, logger, closers }: Parts,
  onNewSecrets: () => void,
): Promise<DatabaseMonitors | undefined> {
  const { postgres } = configuration;
  if (!settings.from_database || postgres === undefined) {
    // Those of an earlier configuration.
    await node.recovered.engine.execute({ actor: system, command: { kind: 'defineMonitors', monitors: [] } }, { mayBuffer: true });
    return undefined;
  }
  const database = await followDatabaseMonitors({
    node,
    logger,
    onNewSecrets,
    url: postgres.url,
    folder: resolve(settings.data_dir),
    datacenter: Number(settings.datacenter),
    reloadMs: durationMs(settings.reload_interval),
  });
  closers.push(() => database.stop());
  return database;
}

/** Reloads file and database, and notifies the service supervisor. */
function createNodeReload(
  { recovered, redactionKey, secrets, supervisor }: OpenNode,
  { path, logger, configuration: started }: Parts,
  database: DatabaseMonitors | undefined,
  onReload: (applied: boolean) => void,
): Reload {
  const onOutcome = ({ applied }: ReloadOutcome) => onReload(applied);
  const reloadFile: Reload =
    path === undefined
      ? async () => ({ applied: true, position: null, replaced: [], needRestart: [], variables: [] })
      : createReload({ path, engine: recovered.engine, redactionKey, logger, started, secrets, onOutcome });
  return (request) =>
    supervisor.whileReloading(async () => {
      const outcome = await reloadFile(request);
      await database?.reload();
      return outcome;
    });
}

/** Returns the port; null: the API is disabled. */
async function serveApi(
  { recovered, log }: OpenNode,
  { configuration, version, logger, closers }: Parts,
  routes: Required<Pick<ApiOptions, 'access' | 'reload' | 'monitors'>>,
): Promise<number | null> {
  const { engine, world } = recovered;
  const { enabled, address, tls } = configuration.api;
  if (!enabled) return null;
  const api = createApi({ ...routes, engine, log, clock: world.clock, logger, tls, version, dashboard: builtDashboard });
  closers.push(() => api.close());
  return listenApi(api, address);
}
