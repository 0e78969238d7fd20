/**
 * Runs a node. The caller sets up its features between the steps:
 *
 *     open        secrets, log and engine
 *     configure   applies the configuration, which features read from the state
 *     serve       binds the ports of metrics and API, then starts the features: a taken port ends the start before their work begins
 *
 * Everything is closed in the reverse order, but the engine and the log last, so that they record the end of the others.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { Readiness, RouteContext, Routes } from '../api/route-context.ts';
import { shellCommand } from '../base/shell-command.ts';
import { openSecretFiles } from '../cluster/peers/secret-files.ts';
import type { Engine } from '../engine/engine.ts';
import type { TryChecks } from '../engine/tried-commands.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import type { Reload } from '../inputs/configuration/reload/reload.ts';
import { redactSecrets } from '../inputs/configuration/secrets.ts';
import { withSystemAuthorities } from '../inputs/health/connection/default-authorities.ts';
import { createTrialContexts } from '../inputs/health/connection/tls-contexts.ts';
import { createTrialChecks } from '../inputs/health/servers/trial-checks.ts';
import { followHeaderSecrets } from '../inputs/secrets/header-secrets.ts';
import { openReportedSecrets, redactingEvents, secretsOfChecks } from '../inputs/secrets/reported-secrets.ts';
import { limitRetainedMemory } from '../native/free-memory.ts';
import { serveMetrics } from '../outputs/metrics/listen.ts';
import { createMetrics, type Metrics, type MetricsOptions } from '../outputs/metrics/metrics.ts';
import { systemClock } from '../platform/clock.ts';
import { type Closer, closeAll } from '../platform/close-all.ts';
import { checkedMode } from '../platform/file-modes.ts';
import type { Host } from '../platform/host/host.ts';
import type { Logger } from '../platform/logger.ts';
import { openSecretsFolder } from '../platform/secrets-folder.ts';
import { openSupervisor, type SupervisorOptions } from '../platform/supervisor.ts';
import { logThreadHangs } from '../platform/threads/watched-thread.ts';
import { openConfigurationFile } from './configuration-file.ts';
import type { Node } from './node.ts';
import type { NodeHost } from './node-host.ts';
import { type EngineParts, recoverEngine } from './recovered-engine.ts';
import { restoreReason } from './restores.ts';

export interface NodeOptions extends Pick<EngineParts, 'onRestored'> {
  /** Validated configuration with secrets. */
  readonly configuration: Configuration;
  /** Path of the configuration file, which a reload reads again. Undefined: the configuration is from the environment. */
  readonly path: string | undefined;
  /** Applies the file even if a guard would reject it. Default: false. */
  readonly force?: boolean;
  readonly version: string;
  readonly logger: Logger;
  /** Dropped log lines since the start. Default: none. */
  readonly lostLines?: () => number;
  /** Variables of the service supervisor. Default: none. */
  readonly environment?: SupervisorOptions['environment'];
}

interface DataFolder {
  readonly folder: string;
  /** Undefined: the host name. */
  readonly nodeId: string | undefined;
  /** First position that the log must keep. */
  readonly firstNeeded: () => number;
  /** Awaited before the events before a position are deleted. */
  readonly beforeDeletion?: (position: number) => Promise<void>;
}

export interface RunningNode {
  readonly engine: Engine;
  /** Ports of the API and of the metrics; null: disabled. */
  readonly apiPort: number | null;
  readonly metricsPort: number | null;
  /** Applies the current configuration file. */
  readonly reload: Reload;
  /** Resolves when the work that follows a start has ended, such as the first snapshot. */
  readonly atRest: () => Promise<void>;
  /** Closes everything in order, and records the stop. */
  stop(reason: string): Promise<void>;
}

interface OpenNode {
  readonly node: Node;
  readiness(): Readiness;
  /** `isUnguarded`: the file applies, as after a restore. */
  configure(isUnguarded: boolean): Promise<void>;
  /** `parts`: what its changes, dry runs and probes need. */
  serve(
    parts: Pick<RouteContext, 'sharing' | 'previewReadiness' | 'providerChecks' | 'isUnconfirmed' | 'issuerKeys' | 'check'>,
  ): Promise<RunningNode>;
  /** Notifies the service supervisor. */
  reportReady(status: string): void;
}

interface NodeRunner extends Pick<Node, 'onStop'> {
  open(data: DataFolder): Promise<OpenNode>;
}

/** Functions that close the opened parts, in the order of opening. */
interface Closers {
  readonly features: Closer[];
  readonly engine: Closer[];
}

/** Rejects with an error that has a sentence and a remedy; everything is closed then. */
export async function runNode<T>(options: NodeOptions, host: NodeHost, start: (runner: NodeRunner) => Promise<T>): Promise<T> {
  const closers: Closers = { features: [], engine: [] };
  const open = (data: DataFolder) => openNode(options, withSystemAuthorities(host, options.logger), data, closers);
  try {
    return await start({ onStop: (stop) => void closers.features.push(stop), open });
  } catch (error) {
    await closeAll([...closers.engine, ...closers.features], options.logger);
    throw error;
  }
}

async function openNode(
  options: NodeOptions,
  host: NodeHost,
  { folder, nodeId, ...retention }: DataFolder,
  closers: Closers,
): Promise<OpenNode> {
  const { path, version, logger, lostLines, onRestored, force = false, environment = {} } = options;
  // Regions and domains take most of the memory and are part of the state, so no function below keeps them.
  const configuration = { ...options.configuration, regions: [], domains: [] };
  const { redactionKey } = openSecretsFolder(host, join(folder, 'secrets'));
  const redacted = redactSecrets(options.configuration, redactionKey);
  let first: Configuration | undefined = redacted.configuration;
  const { digest } = redacted;
  const secrets = { current: redacted.secrets };

  // Uses its own clock, so that watchdog pings do not wait for the log to open.
  const supervisor = await openSupervisor(host.system, { environment, clock: systemClock(host.time), logger });
  closers.engine.push(() => supervisor.close());
  if (host.hasThreads) closers.engine.push(logThreadHangs(logger));
  await host.time.waitFor(limitRetainedMemory());
  closeToOtherUsers(host, join(folder, 'log'), logger);
  const log = await host.logs.openOwn(join(folder, 'log'), { node: nodeId ?? host.name, nodeIsExplicit: nodeId !== undefined, logger });
  closers.engine.push(() => log.close());
  const parts = { onRestored, folder, redactionKey, version, logger, supervisor, ...retention, engineClosers: closers.engine };
  const { engine, world, listeners, snapshots, logLimits, recentQueries, atRest } = await recoverEngine(host, log, {
    ...parts,
    tryChecks: (...trial) => tryChecks(...trial),
  });
  const reportedSecrets = openReportedSecrets(host, { folder, key: redactionKey, state: engine.state, clock: world.clock, logger });
  closers.engine.push(reportedSecrets.labels.close, reportedSecrets.checkPaths.close);
  const secretFiles = openSecretFiles(host, join(folder, 'secrets'), logger);
  const headerSecrets = followHeaderSecrets(secretFiles, engine.state);
  const ofChecks = secretsOfChecks(secrets, reportedSecrets.checkPaths, headerSecrets);
  const newChecks = () => host.probes.checks(createTrialContexts(host));
  let tryChecks: TryChecks = createTrialChecks(host, ofChecks, newChecks, () => engine.state.nameChecks);

  const metrics = metricsIfEnabled(host, configuration.metrics, { engine, log, logLimits, version, lostLines });
  const origin = { node: world.log.node, id: host.randomness.bytes(6).toString('hex') };
  const file = openConfigurationFile(host, {
    path,
    folder,
    version,
    engine,
    redactionKey,
    logger,
    started: configuration,
    origin,
    secrets,
    clock: world.clock,
    supervisor,
    recentQueries: recentQueries.mix,
    countReload: (isApplied) => metrics?.countReload(isApplied),
  });
  const { reload, preview: previewReload } = file;
  const routes: Routes[] = [];
  const conditions: Record<keyof Readiness, (() => boolean)[]> = { dns: [], health: [] };
  const starters: Parameters<Node['onStart']>[] = [];
  const node: Node = {
    origin,
    host,
    configuration,
    version,
    engine,
    world,
    logger,
    folder,
    redactionKey,
    secrets,
    reportedSecrets,
    secretFiles,
    headerSecrets,
    snapshots,
    logLimits,
    recentQueries,
    ...file.forFeatures,
    onChange: (listener) => void listeners.push(listener),
    routes: (register) => void routes.push(register),
    metrics: (register) => metrics?.add(register),
    scrapeBytes: () => metrics?.scrapeBytes() ?? 0,
    readiness: (name, isReady) => void conditions[name].push(isReady),
    extendTrials: (extend) => void (tryChecks = extend(tryChecks)),
    onStart: (...starter) => void starters.push(starter),
    onStop: (stop) => void closers.features.push(stop),
    afterStop: (close) => void closers.engine.push(close),
  };

  const readiness = (): Readiness => ({
    dns: conditions.dns.every((holds) => holds()),
    health: conditions.health.every((holds) => holds()),
  });

  return {
    node,
    readiness,
    async configure(isUnguarded) {
      assert(first !== undefined, 'a node is configured once');
      await file.start(first, { digest, force, isUnguarded });
      first = undefined;
      for (const event of redactingEvents(engine.state, reportedSecrets)) engine.observe(event);
      if (metrics !== undefined) node.onChange(metrics.listener);
    },
    async serve(parts) {
      // Until now the node has waited for a slow disk, because a rejected write could end its start.
      log.startDeadlines(host.time, () => void engine.sync());
      const allowedNetworks = () => (engine.state.configuration?.configuration ?? configuration).metrics.allowed_networks;
      const metricsListener = metrics && (await serveMetrics(host.network, metrics, configuration.metrics, logger, { allowedNetworks }));
      node.onStop(() => metricsListener?.close());
      let apiPort: number | null = null;
      if (configuration.api.enabled) {
        // Loaded only now, so that DNS does not wait for the HTTP framework.
        const { serveApi } = await host.time.waitFor(import('./serve-api.ts'));
        apiPort = await serveApi(node, { routes, reload, previewReload, readiness, ...parts });
      }
      await startFeatures(node, [...starters, [file.completeStart, file.stop]]);
      return {
        engine,
        apiPort,
        metricsPort: metricsListener?.port ?? null,
        reload,
        atRest,
        async stop(reason) {
          if (reason !== restoreReason) supervisor.stopping();
          await closeAll(closers.features, logger);
          const actor = { kind: 'system', name: configuration.mode } as const;
          await closeAll([...closers.engine, () => engine.execute({ actor, command: { kind: 'stopNode', reason } })], logger);
        },
      };
    },
    reportReady: (status) => supervisor.ready(status),
  };
}

async function startFeatures({ host, onStop, afterStop }: Node, starters: readonly Parameters<Node['onStart']>[]): Promise<void> {
  for (const [start, stop] of starters) {
    if (stop !== undefined) onStop(stop);
    await start();
  }
  if (host.guardFiles) afterStop(host.guardFiles());
}

function metricsIfEnabled(host: NodeHost, { enabled, detail }: Configuration['metrics'], options: MetricsOptions): Metrics | undefined {
  return enabled ? createMetrics(host, { ...options, detail }) : undefined;
}

/** Other users who can write to an existing log could change the history. The folder can only be closed by its owner. */
function closeToOtherUsers(host: Host, directory: string, logger: Pick<Logger, 'warn'>): void {
  const status = host.files.statSync(directory, { throwIfNoEntry: false });
  if (status === undefined || (checkedMode(host.env, status.mode) & 0o002) === 0) return;
  try {
    host.files.chmodSync(directory, status.mode & 0o770);
  } catch (error) {
    const reason = (error as Error).message;
    logger.warn({ reason, remedy: shellCommand`chmod 700 ${directory}` }, 'event log is writable by all users');
  }
}
