/**
 * Checks a server at once when its agent reports that it has failed. The result counts like any other, and retries follow a failure, so the
 * report alone changes no answer. A burst of checks could trip a rate limit of the web server, and a faulty agent must not cause one:
 *
 *  - The servers of an agent are checked a few at a time, and the next ones follow only while all of those fail.
 *  - A check that passes, or meets a rate limit, makes the other reports of that agent wait for a later heartbeat.
 *  - Reports add at most one run to a check in each of its intervals.
 */

import type { Engine, Listener } from '../../../engine/engine.ts';
import type { Clock } from '../../../platform/clock.ts';
import { backendKey, claimedServers, claimOn } from '../../../projections/agents/claims.ts';
import { healthOf } from '../../../projections/health/health.ts';
import type { Server } from '../../../projections/servers/registry.ts';
import type { HealthChecker } from '../health-checker.ts';
import type { SharedCheck } from '../shared-checks.ts';
import { isRateLimited } from './look-limits.ts';

const checksAtOnce = 4;
const pauseMs = 10_000;

interface Reports {
  readonly waiting: Map<string, Server>;
  /** No check starts before this time. It is infinite while checks run. */
  pausedUntil: number;
}

export function checkReportedFailures(
  { state }: Pick<Engine, 'state'>,
  clock: Pick<Clock, 'now'>,
  { checkNow, checkOf }: Pick<HealthChecker, 'checkNow' | 'checkOf'>,
): Listener {
  const byAgent = new Map<string, Reports>();
  const requestedAt = new WeakMap<SharedCheck, number>();

  /** After a failed check of the server, its retries run anyway. */
  function isDisputed(server: Server): boolean {
    return (
      claimOn(state.claims, server)?.healthy === false &&
      healthOf(state.health, server.service, server.address, server.port)?.last.ok === true
    );
  }

  function takeNext({ waiting }: Reports): readonly Server[] {
    const next: Server[] = [];
    for (const [key, server] of waiting) {
      if (next.length === checksAtOnce) break;
      waiting.delete(key);
      const check = checkOf(server);
      if (check === undefined || !isDisputed(server) || clock.now() < (requestedAt.get(check) ?? -Infinity) + check.intervalMs) continue;
      requestedAt.set(check, clock.now());
      next.push(server);
    }
    return next;
  }

  async function verify(agent: string, reports: Reports): Promise<void> {
    reports.pausedUntil = Infinity;
    for (let next = takeNext(reports); next.length > 0; next = takeNext(reports)) {
      const results = await checkNow(({ service, address, port }) =>
        next.some((server) => server.service === service && server.address === address && server.port === port),
      );
      if (results.every((result) => !result.ok && !isRateLimited(result))) continue;
      reports.pausedUntil = clock.now() + pauseMs;
      return;
    }
    byAgent.delete(agent);
  }

  return ({ cause }) => {
    if (!('event' in cause) || cause.event.type !== 'heartbeat.received') return;
    const { data, position } = cause.event;
    for (const { agent, claims } of data.heartbeats) {
      for (const server of claims === undefined ? [] : claimedServers(state.claims, state.registry, agent)) {
        if (claimOn(state.claims, server)?.position !== position || !isDisputed(server)) continue;
        byAgent.getOrInsertComputed(agent, () => ({ waiting: new Map(), pausedUntil: -Infinity })).waiting.set(backendKey(server), server);
      }
      const reports = byAgent.get(agent);
      if (reports !== undefined && clock.now() >= reports.pausedUntil) void verify(agent, reports);
    }
  };
}
