/** Restarts unhealthy containers with the label `deunhealth.restart.on.unhealthy=true` or `autoheal=true`, within a budget. */
import { type ContainerRestart, hostDescriptionMax } from '../../../events/agents/heartbeats.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { Container } from './container.ts';
import { unhealthyReason } from './container-claim.ts';
import type { EngineClient } from './engine-client.ts';
import type { EngineError } from './engine-error.ts';
import { decideRestart, type RestartLimits } from './restart-budget.ts';

export interface Restarter {
  /** Restarts those that are unhealthy, now or when the limits allow it. */
  update(containers: readonly Container[]): void;
  /** The newest restarts, oldest first. */
  restarts(): readonly ContainerRestart[];
  /** Restarts of the container within the window, and whether no further one is allowed. */
  statusOf(id: string): RestartStatus;
  /** Resolves when the last request has ended. */
  stop(): Promise<void>;
}

export interface RestartStatus {
  readonly count: number;
  readonly isExhausted: boolean;
}

export interface RestarterOptions {
  readonly engine: EngineClient;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'warn' | 'error'>;
  readonly limits: () => RestartLimits;
  /** Called after a restart, which may have failed. */
  readonly restarted: (id: string) => void;
}

/** The engine waits for the stop timeout of the container, by default ten seconds, before it kills it. */
const restartTimeoutMs = 120_000;
/** Interval at which the end of a restart is awaited, because a container that stays unhealthy causes no event. */
const pollMs = 1_000;

export function mayRestart({ labels }: Pick<Container, 'labels'>): boolean {
  return [labels['deunhealth.restart.on.unhealthy'], labels.autoheal].some((value) => value?.toLowerCase() === 'true');
}

export function createRestarter({ engine, clock, logger, limits, restarted }: RestarterOptions): Restarter {
  /** Times of the restarts of each container that exists. */
  const history = new Map<string, readonly number[]>();
  const running = new Map<string, Promise<void>>();
  const stopping = new AbortController();
  /** Containers whose used budget was logged. */
  const exhausted = new Set<string>();
  let reported: readonly ContainerRestart[] = [];
  let latest: readonly Container[] = [];
  let cancelTimer = () => {};

  function update(containers: readonly Container[]): void {
    latest = containers;
    cancelTimer();
    if (stopping.signal.aborted) return;
    const known = new Set(containers.map(({ id }) => id));
    // A container is missing for a moment while it restarts, so its history ends with the window.
    for (const [id, times] of history) if (!known.has(id) && (times.at(-1) ?? 0) + limits().windowMs < clock.now()) history.delete(id);
    const deadlines = containers.flatMap((container) => decide(container) ?? []);
    if (deadlines.length > 0) cancelTimer = clock.schedule(Math.min(...deadlines), () => update(latest));
  }

  /** Returns when to decide again; undefined: not before the container changes. */
  function decide(container: Container): number | undefined {
    const { id, name, state, health } = container;
    if (health === 'healthy') exhausted.delete(id);
    // An operator paused it, for a backup for example, or the engine restarts it already.
    if (state !== 'running') return undefined;
    if (health !== 'unhealthy' || !mayRestart(container) || limits().max === 0) return undefined;
    if (running.has(id)) return clock.now() + pollMs;
    const times = history.get(id) ?? [];
    const result = decideRestart(times, limits(), clock.now());
    if (result.decision === 'restart') {
      running.set(id, restart(container, times));
      return clock.now() + pollMs;
    }
    if (result.decision === 'exhausted' && !exhausted.has(id)) {
      exhausted.add(id);
      const remedy = 'repair the container, or raise agent.docker.restarts';
      logger.error(
        { container: name, restarts: times.length, reason: unhealthyReason(container), remedy },
        'restart limit of container reached',
      );
    }
    return result.until;
  }

  async function restart(container: Container, times: readonly number[]): Promise<void> {
    const { id, name } = container;
    const reason = unhealthyReason(container);
    // Overwatches distinguish the restarts of an agent by their times.
    const at = Math.max(clock.now(), (reported.at(-1)?.at ?? 0) + 1);
    history.set(id, [...times, at].slice(-limits().max));
    reported = [...reported, { container: name, reason, at }].slice(-hostDescriptionMax.restarts);
    logger.warn({ container: name, reason }, 'restarting unhealthy container');
    try {
      const path = `/containers/${encodeURIComponent(id)}/restart`;
      await engine.bytes({ method: 'POST', path, timeoutMs: restartTimeoutMs, signal: stopping.signal });
    } catch (error) {
      const { message, remedy } = error as EngineError;
      if (!stopping.signal.aborted) logger.error({ container: name, reason: message, remedy }, 'container restart failed');
    }
    running.delete(id);
    if (!stopping.signal.aborted) restarted(id);
  }

  return {
    update,
    restarts: () => reported,
    statusOf(id) {
      const { max, windowMs } = limits();
      const count = (history.get(id) ?? []).filter((at) => at + windowMs > clock.now()).length;
      return { count, isExhausted: count >= max };
    },
    async stop() {
      cancelTimer();
      stopping.abort();
      await Promise.all(running.values());
    },
  };
}
