/**
 * The overwatch as a gossip member: its settings, its keys, and a restart when the gossip fails, for example when its thread
 * crashes. The node keeps answering DNS meanwhile. A failure of the first start is returned to the caller; later starts are
 * retried until one succeeds.
 */
import { isIP } from 'node:net';
import { join } from 'node:path';
import { durationMs } from '../../base/values/duration.ts';
import { hostOf } from '../../base/values/host-port.ts';
import type { Gossip, GossipOptions } from '../../cluster/gossip/host/gossip.ts';
import { openStoredKeys, type StoredKeys, withStoredKeys } from '../../cluster/gossip/host/gossip-keys.ts';
import { startGossip } from '../../cluster/gossip/host/start-gossip.ts';
import { writeMetadata } from '../../cluster/identity/member-metadata.ts';
import type { Runtime } from '../../engine/runtime.ts';
import type { World } from '../../engine/world.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { backoffMs } from '../../platform/backoff.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { agentLimits } from './limits.ts';

export interface RestartingGossip {
  /** The running gossip, or the one that failed last. */
  current(): Gossip;
  /** Leaves in an orderly way and closes; the gossip is not restarted. */
  close(): Promise<void>;
}

export interface OverwatchGossipOptions {
  readonly world: World;
  readonly configuration: Configuration;
  readonly version: string;
  readonly logger: Logger;
  readonly keys: StoredKeys;
}

type Listeners = Omit<GossipOptions['listeners'], 'failed'>;

export function openOverwatchKeys(files: Files, { folder, configuration }: Pick<Runtime, 'folder' | 'configuration'>): StoredKeys {
  return openStoredKeys(files, join(folder, 'secrets', 'gossip.keys'), configuration.overwatch.gossip?.encryption_key ?? '');
}

/** `lost`: clears the known members after a failure; the next gossip reports them again. */
export function openOverwatchGossip(
  host: Host,
  options: OverwatchGossipOptions,
  listeners: Listeners,
  lost: () => void,
): Promise<RestartingGossip> {
  const { configuration, logger, world, keys } = options;
  if (keys.mismatch !== undefined) logger.warn(keys.mismatch, 'configured gossip key is not primary');
  const { join: addresses = [] } = configuration.overwatch.gossip ?? {};
  const parts = { start: withStoredKeys(keys, (options) => startGossip(host, options)), join: addresses, clock: world.clock, logger, lost };
  return openRestartingGossip({ ...gossipOptions(options), listeners }, parts);
}

function gossipOptions({ configuration, world, version }: OverwatchGossipOptions): Omit<GossipOptions, 'listeners'> {
  const { gossip = { legacy_agents: 'refuse' }, identity } = configuration.overwatch;
  const { bind_address: bind = '0.0.0.0:7946', advertise_address: advertise, encryption_key: key = '', preset } = gossip;
  const { probe_interval: probe, probe_timeout: timeout, gossip_interval: interval } = gossip;
  return {
    name: world.log.node,
    bind,
    key,
    meta: writeMetadata({ role: 'overwatch', region: identity.region, version }, world.clock.systemNow()),
    timing: {
      ...(probe !== undefined && { probeIntervalMs: durationMs(probe) }),
      ...(timeout !== undefined && { probeTimeoutMs: durationMs(timeout) }),
      ...(interval !== undefined && { gossipIntervalMs: durationMs(interval) }),
    },
    ...(advertise !== undefined && { advertise }),
    ...(preset !== undefined && { preset }),
  };
}

export interface RestartingGossipParts {
  readonly start: (options: GossipOptions) => Promise<Gossip>;
  /** Members to join after each start; the gossip repeats it while they are absent. */
  readonly join: readonly string[];
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  readonly lost: () => void;
}

export async function openRestartingGossip(
  options: Omit<GossipOptions, 'listeners'> & { readonly listeners: Listeners },
  { start, join: addresses, clock, logger, lost }: RestartingGossipParts,
): Promise<RestartingGossip> {
  /** Cancels the next join or restart. */
  let cancel = () => {};
  let closed = false;

  const open = async () => {
    const started = await start({ ...options, listeners: { ...options.listeners, failed } });
    if (addresses.length > 0) void joinAll(started, addresses, 0);
    return started;
  };
  /** The gossip retries only the IP addresses that it was given, so a host name is looked up again until it is joined. */
  async function joinAll(started: Gossip, targets: readonly string[], retries: number): Promise<void> {
    // A failure of the gossip itself is handled by `failed`.
    const outcomes = await started.join(targets, { remember: true }).catch(() => []);
    for (const { address, failure } of outcomes) {
      if (failure !== undefined && retries === 0) logger.warn({ address, reason: failure }, 'gossip join failed, retrying');
      if (failure === undefined && retries > 0) logger.info({ address }, 'gossip joined');
    }
    const names = outcomes.flatMap(({ address, failure }) => (failure === undefined || isIP(hostOf(address)) ? [] : address));
    if (closed || names.length === 0) return;
    const delayMs = backoffMs({ firstMs: agentLimits.joinFirstMs, maxMs: agentLimits.joinMostMs }, retries);
    cancel = clock.schedule(clock.now() + delayMs, () => void joinAll(started, names, retries + 1));
  }
  function failed(error: Error): void {
    logger.error({ err: error, retryMs: agentLimits.restartDelayMs }, 'gossip failed, restarting');
    cancel();
    lost();
    scheduleRestart();
  }
  function scheduleRestart(): void {
    if (!closed) cancel = clock.schedule(clock.now() + agentLimits.restartDelayMs, () => void restart());
  }
  async function restart(): Promise<void> {
    try {
      const restarted = await open();
      // The node stopped meanwhile.
      if (closed) return await restarted.close();
      gossip = restarted;
      logger.info('gossip restarted');
    } catch (error) {
      logger.error({ err: error, retryMs: agentLimits.restartDelayMs }, 'gossip restart failed, retrying');
      scheduleRestart();
    }
  }

  let gossip = await open();
  return {
    current: () => gossip,
    async close() {
      closed = true;
      cancel();
      // A failed gossip cannot send a leave.
      await gossip.leave(agentLimits.leaveMs).catch(() => {});
      await gossip.close();
    },
  };
}
