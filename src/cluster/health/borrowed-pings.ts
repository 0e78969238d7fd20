/**
 * An overwatch that may not ping would keep the last status of a server for ever, and answer with it after its death. So each check that
 * cannot ping takes the newest result of a peer instead, and the usual thresholds apply to those.
 *
 *     of the peers that can ping, and have a recent result    the check
 *     one passes                                              passes
 *     all fail                                                fails
 *     there is none                                           has no result: the server keeps its status
 */
import { z } from 'zod';
import type { DataOf } from '../../events/event.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { checkIntervalMsOf } from '../../projections/health/check-settings.ts';
import { checkedServerOf } from '../../projections/health/evolve-checks.ts';
import { failsOutside, healthOf, isBorrowed } from '../../projections/health/health.ts';
import { untimedResult } from '../../projections/health/inside-reports.ts';
import { isPassing } from '../../projections/health/votes.ts';
import type { ServerKey } from '../../projections/outliers/server-records.ts';
import type { Facts } from '../../projections/problems/facts.ts';
import { askEach } from '../peers/operation.ts';
import type { PeerParts } from '../peers/peer-parts.ts';

const limits = { collectMs: 200, requestMsMax: 2_000, serversMax: 10_000, recentIntervals: 3 } as const;

const server = z.object({ service: z.string().max(300), address: z.string().max(45), port: z.int() });

/** A peer that cannot ping returns only the reason, so no result is borrowed twice. */
const pingResults = {
  path: '/v1/ping-results',
  request: z.object({ servers: z.array(server).max(limits.serversMax) }),
  response: z.object({ error: z.string().max(200).nullable(), results: z.array(server.extend({ ok: z.boolean() })) }),
  requestBytesMax: 400 * limits.serversMax,
  responseBytesMax: 420 * limits.serversMax,
};

export interface BorrowedPingParts extends PeerParts {
  /** Why this machine cannot ping; null: it can. */
  readonly pingError: () => Promise<string | null>;
  readonly record: (result: DataOf<'validation.recorded'>) => void;
}

export interface BorrowedPings {
  /** Call it for each check that could not ping. */
  borrow(servers: readonly ServerKey[], error: string): void;
  peersWithoutPing(): Promise<readonly { readonly peer: string; readonly error: string }[]>;
  readonly fact: () => Facts['withoutPing'];
  stop(): void;
}

/** Call it before the port of peers opens. */
export function createBorrowedPings({ engine: { state }, clock, channel, exchange, pingError, record }: BorrowedPingParts): BorrowedPings {
  const waiting = new Map<string, ServerKey>();
  /** The outcome of the last attempt for each server. */
  const attempts = new Map<string, { readonly server: ServerKey; readonly at: number; readonly hasResult: boolean }>();
  let [lastError, isBusy, isStopped] = ['', false, false];
  let cancel: (() => void) | undefined;

  function isRecent(key: ServerKey, at: number): boolean {
    const known = checkedServerOf(state, key);
    return known !== undefined && clock.now() - at <= limits.recentIntervals * checkIntervalMsOf(state, known);
  }

  channel.serve(pingResults, async ({ servers }) => {
    const error = await pingError();
    const results = (error === null ? servers : []).flatMap((each) => {
      const health = healthOf(state.health, each.service, each.address, each.port);
      const isOwn = health !== undefined && !isBorrowed(health.last) && isRecent(each, health.lastAt);
      return isOwn ? { ...each, ok: isPassing(health) && !failsOutside(health) } : [];
    });
    return { error, results };
  });

  const askPeers = (servers: ServerKey[]) =>
    askEach(exchange.views(), async ({ peer, name }) => [{ name, ...(await peer.request(pingResults, { servers }, limits.requestMsMax)) }]);

  async function round(): Promise<void> {
    const servers = [...waiting.values()].slice(0, limits.serversMax);
    for (const each of servers) waiting.delete(backendKey(each));
    const errors = new Map<string, string | null>();
    for (const { name, results } of await askPeers(servers)) {
      const failure = `failing from ${name.slice(0, 100)}; this overwatch cannot ping`;
      for (const each of results) if (each.ok || !errors.has(backendKey(each))) errors.set(backendKey(each), each.ok ? null : failure);
    }
    if (isStopped) return;
    for (const each of servers) {
      const error = errors.get(backendKey(each));
      attempts.set(backendKey(each), { server: each, at: clock.now(), hasResult: error !== undefined });
      if (error !== undefined) record({ ...each, ...untimedResult(error) });
    }
    isBusy = false;
    schedule();
  }

  function schedule(): void {
    if (isBusy || isStopped || waiting.size === 0) return;
    isBusy = true;
    cancel = clock.schedule(clock.now() + limits.collectMs, () => void round());
  }

  return {
    borrow(servers, error) {
      lastError = error;
      for (const { service, address, port } of servers) waiting.set(backendKey({ service, address, port }), { service, address, port });
      schedule();
    },
    peersWithoutPing: async () => (await askPeers([])).flatMap(({ name, error }) => (error === null ? [] : { peer: name, error })),
    fact() {
      for (const [key, { server, at }] of attempts) if (!isRecent(server, at)) attempts.delete(key);
      if (attempts.size === 0) return null;
      const unchecked = new Set([...attempts.values()].flatMap((each) => (each.hasResult ? [] : each.server.service)));
      return { error: lastError, unchecked: [...unchecked].sort() };
    },
    stop() {
      isStopped = true;
      cancel?.();
    },
  };
}
