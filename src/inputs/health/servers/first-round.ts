/**
 * While no server of a name is healthy, DNS answers with its unchecked ones: the primary, or all. The first success would send all clients
 * to one server, which may be the standby. So the first successes of a name are recorded together, when no server is awaited any more.
 * The first checks of many names can be a whole interval apart, so a wait for the turn of a check has no time limit:
 *
 *     a server of the name                                                        is awaited
 *     has a result, or is not checked                                             no
 *     has a late check                                                            no
 *     has an endpoint whose checks for any name are late, or refused for as long  no: the host is dead, whenever its turn comes
 *     any other                                                                   yes
 *
 * Failures are never held back. Agents add their servers one by one, and have their own rules.
 */
import { isRefused } from '../../../events/health/check-errors.ts';
import type { Clock } from '../../../platform/clock.ts';
import { hasReply } from '../../../projections/health/family-failures.ts';
import { healthOf } from '../../../projections/health/health.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { type Server, serverOf, serversOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import type { HealthChecker } from '../health-checker.ts';
import type { ServerCheckResult, SharedCheck } from '../shared-checks.ts';

/**
 * A silent server stays in the answer until its check is late. The name of a change may have clients already, so it waits only briefly.
 * A start keeps the machine busy and has had no trial, so its checks get their default timeout.
 */
const lateMs = { change: 1_000, start: 5_000 } as const;
const tickMs = 100;
/** The engine must accept the results of a round at once, and so many servers can carry the clients of a name. */
const heldMax = 1_000;

interface Round {
  /** By endpoint. */
  readonly awaited: Map<string, Server>;
  readonly held: Map<string, ServerCheckResult>;
}

export interface FirstRounds {
  /** Call it before the list of checks changes. New servers may join a check or an endpoint, whose past says nothing about them. */
  forgetStarts(): void;
  /** Call it before each check. */
  starting(check: SharedCheck): void;
  /** Returns the results to record now, which may include earlier ones. */
  take(results: readonly ServerCheckResult[]): readonly ServerCheckResult[];
  /** Drops the held results, or the next start would answer with their servers alone. */
  stop(): void;
}

export interface FirstRoundParts {
  readonly state: State;
  readonly clock: Clock;
  readonly checkOf: HealthChecker['checkOf'];
  /** Receives the results of a round that ends without a further result. */
  readonly record: (results: readonly ServerCheckResult[]) => void;
}

export function createFirstRounds({ state, clock, checkOf, record }: FirstRoundParts): FirstRounds {
  const startPosition = state.position;
  const rounds = new Map<string, Round>();
  /** When each check first ran, and since when each endpoint has owed a response to such a run. */
  let startedAt = new WeakMap<SharedCheck, number>();
  const silentSince = new Map<string, number>();
  let cancelTick: (() => void) | undefined;

  function begin({ service, address, port, ok }: ServerCheckResult): Round | undefined {
    const status = healthOf(state.health, service, address, port)?.status;
    const server = status === undefined || (status === 'unknown' && ok) ? serverOf(state.registry, service, address, port) : undefined;
    if (server === undefined || server.source === 'agent') return undefined;
    const awaited = new Map<string, Server>();
    for (const other of serversOf(state.registry, service)) {
      const health = healthOf(state.health, service, other.address, other.port);
      if (health?.status === 'healthy') return undefined;
      if (health === undefined && other.source !== 'agent') awaited.set(endpointText(other.address, other.port), other);
    }
    const round = { awaited, held: new Map() };
    rounds.set(service, round);
    return round;
  }

  /** Implements the table above. */
  function isAwaited(server: Server, now: number): boolean {
    const check = checkOf(server);
    if (check === undefined || healthOf(state.health, server.service, server.address, server.port) !== undefined) return false;
    const since = Math.min(startedAt.get(check) ?? now, silentSince.get(check.endpoint) ?? now);
    return now - since < (server.position <= startPosition ? lateMs.start : lateMs.change);
  }

  function end(service: string, { held }: Round): readonly ServerCheckResult[] {
    rounds.delete(service);
    return [...held.values()];
  }

  function scheduleTick(): void {
    if (rounds.size === 0 || cancelTick !== undefined) return;
    const dueAt = clock.now() + tickMs;
    cancelTick = clock.schedule(dueAt, () => {
      cancelTick = undefined;
      const now = clock.now();
      // After a stall, timers fire before the responses that have arrived meanwhile are read.
      for (const [service, round] of now - dueAt > tickMs ? [] : rounds)
        if (!round.awaited.values().some((server) => isAwaited(server, now))) record(end(service, round));
      scheduleTick();
    });
  }

  function take(result: ServerCheckResult): readonly ServerCheckResult[] {
    const { service, address, port, ok } = result;
    const round = rounds.get(service) ?? begin(result);
    if (round === undefined) return [result];
    const key = endpointText(address, port);
    round.awaited.delete(key);
    const isHeld = ok && (healthOf(state.health, service, address, port)?.status ?? 'unknown') === 'unknown';
    if (isHeld) round.held.set(key, result);
    else round.held.delete(key);
    const now = isHeld ? [] : [result];
    if (round.awaited.size === 0 || round.held.size >= heldMax) return [...now, ...end(service, round)];
    scheduleTick();
    return now;
  }

  return {
    forgetStarts() {
      startedAt = new WeakMap();
      silentSince.clear();
    },
    starting(check) {
      if (startedAt.has(check)) return;
      startedAt.set(check, clock.now());
      silentSince.getOrInsert(check.endpoint, clock.now());
    },
    take(results) {
      const [first] = results;
      if (silentSince.size > 0 && first !== undefined && hasReply(first) && !isRefused(first.error))
        silentSince.delete(endpointText(first.address, first.port));
      return results.flatMap(take);
    },
    stop() {
      rounds.clear();
      cancelTick?.();
    },
  };
}
