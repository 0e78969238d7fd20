/**
 * Opens the files and sockets of an agent, and starts it. `agent-core.ts` connects its other parts. The agent also runs while no overwatch
 * is reachable. It never serves DNS.
 */

import { join } from 'node:path';
import { durationMs } from '../../base/values/duration.ts';
import type { GossipKeys } from '../../cluster/gossip/host/gossip.ts';
import type { KeyAction } from '../../cluster/gossip/host/gossip-commands.ts';
import { fingerprintOf, openStoredKeys } from '../../cluster/gossip/host/gossip-keys.ts';
import { agentPaths, openAgentIdentity } from '../../cluster/identity/node-identity.ts';
import type { Environment } from '../../inputs/configuration/environment.ts';
import { ConfigurationError } from '../../inputs/configuration/problem.ts';
import { readConfigurationAgain } from '../../inputs/configuration/read.ts';
import { changesNeedingRestart, logVariables } from '../../inputs/configuration/restart-required.ts';
import { serveMetrics } from '../../outputs/metrics/listen.ts';
import { type Clock, systemClock } from '../../platform/clock.ts';
import { type Closer, closeAll } from '../../platform/close-all.ts';
import type { Host } from '../../platform/host/host.ts';
import { createSequence } from '../../platform/sequence.ts';
import { openSupervisor, type Supervisor } from '../../platform/supervisor.ts';
import { logThreadHangs } from '../../platform/threads/watched-thread.ts';
import { hasReaderToken } from '../../projections/agents/reader-tokens.ts';
import type { NodeHost } from '../node-host.ts';
import { type AgentCore, type AgentCoreOptions, type AgentMemory, createAgentCore } from './agent-core.ts';
import type { AgentSettings } from './agent-settings.ts';
import { type Drains, drainBeforeStop, stopDrainMs, watchDrainFile } from './backends/drains.ts';
import { executeControl, executeKeyRequest, isKeyRequest, undrainableReader } from './control/control-commands.ts';
import type { AgentStatus } from './control/control-messages.ts';
import { type ControlHandler, controlPath, openControlSocket } from './control/control-socket.ts';
import { startAgentGossip } from './links/agent-gossip.ts';
import { openOverwatchAddresses, routeTargets } from './links/overwatch-addresses.ts';
import { countBoot, openStateFolder } from './state-folder.ts';

export interface Agent {
  /** Ports of the gossip and of the metrics; null if disabled. */
  readonly gossipPort: number;
  readonly metricsPort: number | null;
  status(): AgentStatus;
  /** Applies the backends, tokens and thresholds of the current file; returns whether that succeeded. */
  reload(): Promise<boolean>;
  /** Drains all backends and waits until no resolver can have a cached answer with them, or until the signal. */
  drain(signal: AbortSignal): Promise<'waited' | 'cut-short'>;
  /** Sends a leave, within the given time, and closes everything in order. */
  stop(leaveMs: number): Promise<void>;
  /** Resolves when the gossip fails, so that no node receives messages of this agent. */
  readonly broken: Promise<Error>;
}

export interface AgentOptions extends Pick<AgentCoreOptions, 'configuration' | 'version' | 'logger' | 'lostLines'> {
  /** Path of the configuration file, which a reload reads again. */
  readonly path: string;
  /** Variables for `${NAME}` in the file, and those of the service supervisor. */
  readonly environment: Environment;
}

/** Rejects with an error that has a sentence and a remedy; everything is closed then. */
export async function startAgent(options: AgentOptions, host: NodeHost): Promise<Agent> {
  const closers: Closer[] = [];
  const { environment, logger } = options;
  const { probes } = host;
  const clock = systemClock(host.time);
  try {
    const supervisor = await openSupervisor(host.system, { environment, clock, logger, startupStatus: 'Starting' });
    closers.push(() => supervisor.close());
    if (host.hasThreads) closers.push(logThreadHangs(logger));
    const overwatches = await openOverwatchAddresses(host, { configuration: options.configuration, clock, logger });
    closers.push(() => overwatches.stop());
    const parts = { ...options, clock, closers, supervisor, overwatches, probes, openWatch: await probes.socketWatch() };
    return await openListeners(host, { ...parts, core: createAgentCore(host, { ...parts, memory: openMemory(host, parts) }) });
  } catch (error) {
    await closeAll(closers, logger);
    throw error;
  }
}

/** Opens the files of the agent. */
function openMemory(
  host: Host,
  { configuration, clock, logger }: Pick<AgentOptions, 'configuration' | 'logger'> & { readonly clock: Clock },
): AgentMemory {
  const settings = configuration.agent as AgentSettings;
  const paths = agentPaths(host, settings);
  const folder = openStateFolder(host, settings.state_dir);
  return {
    name: paths.id,
    folder,
    boot: countBoot(host.files, join(folder.path, 'boot'), clock.now(), (sentence) => logger.warn(sentence)),
    openIdentity: (renewed) => openAgentIdentity(host, { paths, clock, logger, renewed }),
  };
}

interface ListenerOptions extends AgentOptions, Pick<AgentCoreOptions, 'clock' | 'overwatches' | 'closers'> {
  readonly supervisor: Supervisor;
  readonly core: AgentCore;
}

/** Opens all sockets, and starts to report. */
async function openListeners(host: Host, options: ListenerOptions): Promise<Agent> {
  const { configuration, version, logger, clock, closers, supervisor, core, overwatches } = options;
  const settings = configuration.agent as AgentSettings;
  const { name, boot, drains, links, containers, metrics, report, status } = core;

  let keys: GossipKeys | undefined;
  const execute: ControlHandler = (request) => {
    if (isKeyRequest(request)) return executeKeyRequest(request, keys, status).finally(() => keys && reportKeys());
    if (request.command === 'drain-on' && hasReaderToken(settings)) return undrainableReader;
    const services = new Set(
      report()
        .backends()
        .map(({ service }) => service),
    );
    return executeControl(request, { drains, services, status });
  };
  const socket = await openControlSocket(host, controlPath(settings), execute);
  closers.push(() => socket.close());
  const metricsListener = configuration.metrics.enabled
    ? await serveMetrics(host.network, metrics, configuration.metrics, logger, { allowedNetworks: core.metricsNetworks })
    : undefined;
  closers.push(() => metricsListener?.close());
  const drainFile =
    settings.drain_file === undefined ? undefined : watchDrainFile(host, drainFileOptions(settings.drain_file, drains, clock));
  closers.push(() => drainFile?.close());
  let failed: (error: Error) => void = () => {};
  const broken = new Promise<Error>((resolve) => {
    failed = resolve;
  });
  const storedKeys = openStoredKeys(host.files, join(core.folder, 'gossip.keys'), settings.gossip.encryption_key);
  if (storedKeys.mismatch !== undefined) logger.warn(storedKeys.mismatch, 'configured gossip key is not primary');
  const peers = routeTargets(overwatches);
  const gossip = await startAgentGossip(host, { settings, keys: storedKeys, agent: name, version, now: clock.now(), peers, links, failed });
  overwatches.keepAdvertised(gossip);
  keys = gossip.keys;
  const reportKeys = () => links.reportKeys(storedKeys.texts().map(fingerprintOf));
  reportKeys();
  const reported = (action: KeyAction) => (key: string) => gossip.keys[action](key).finally(reportKeys);
  const keyRing = { texts: storedKeys.texts, install: reported('install'), use: reported('use'), remove: reported('remove') };
  closers.push(() => gossip.close());
  closers.push(() => links.stop());

  // A backend that was not checked yet would be claimed as unhealthy, and a draining one as not draining.
  void Promise.all([containers.ready.then(() => report().complete()), drainFile?.ready]).then(() => core.begin(gossip, keyRing));
  const reload = createReload(host, options);
  const ports = { gossipPort: gossip.port, metricsPort: metricsListener?.port ?? null };
  logger.info({ agent: name, boot, ...ports, socket: socket.path }, 'agent started');
  if (host.guardFiles) closers.unshift(host.guardFiles());
  supervisor.ready(`Watching ${report().backends().length} backends`);
  return {
    ...ports,
    status,
    broken,
    async reload() {
      const applied = await supervisor.whileReloading(reload);
      metrics.reloaded(applied);
      return applied;
    },
    drain(signal) {
      supervisor.stopping();
      if (hasReaderToken(settings)) return Promise.resolve('waited');
      const { drain_timeout: timeout } = report().settings;
      const waitMs = stopDrainMs({
        drainTimeoutMs: timeout === undefined ? undefined : durationMs(timeout),
        longestTtlSeconds: links.longestTtlSeconds(),
      });
      logger.info({ waitMs }, 'draining before stop');
      return drainBeforeStop({ clock, drains, waitMs, signal });
    },
    async stop(leaveMs) {
      links.leave();
      await gossip.leave(leaveMs);
      await closeAll(closers, logger);
    },
  };
}

function drainFileOptions(path: string, drains: Drains, clock: Clock) {
  const changed = (reason: string | null) => {
    if (reason === null) drains.end('file');
    else drains.begin({ by: 'file', service: null, reason });
  };
  return { path, clock, changed };
}

/**
 * Returns a function that applies the current file; it returns whether that succeeded. The whole file is validated first; an invalid
 * file changes nothing. Changes of identity and listen addresses apply at the next start. Reloads are sequential.
 */
function createReload(host: Host, { path, environment, configuration: started, logger, core }: ListenerOptions): () => Promise<boolean> {
  const reload = async (): Promise<boolean> => {
    try {
      const { configuration, variables, warnings } = readConfigurationAgain(host, { path, mode: 'agent', environment });
      for (const warning of warnings) logger.warn(warning);
      await core.apply(configuration);
      logger.info({ needRestart: changesNeedingRestart('agent', started, configuration) }, 'configuration reloaded');
      logVariables(logger, variables);
      return true;
    } catch (error) {
      if (!(error instanceof ConfigurationError)) throw error;
      logger.error({ reason: error.message, remedy: 'correct the file and reload again' }, 'configuration reload rejected');
      return false;
    }
  };
  const inTurn = createSequence();
  return () => inTurn(reload);
}
