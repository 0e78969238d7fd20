/**
 * An overwatch that cannot use an address family would answer with the dead servers of that family, or with none. So it follows the status
 * that those servers have on its peers. The family is *unusable* until a check of it gets a reply, once the newest check of none of its
 * servers has had one, and
 *
 *     a check of the family                                                 the overwatch
 *     has no route                                                          has seen nothing
 *     is silent, as all have been for a minute, while the other family      may have seen a closed firewall from outside
 *     replies
 *
 * The first row that applies decides about a server:
 *
 *     on a peer, the server                             here, the server
 *     passes from outside                               passes
 *     fails, while the peer reaches the family          fails
 *     passes on the host or in the cluster of the peer  passes only if this overwatch has seen nothing
 *     has no result of the peer's own                   has the result of its own check
 */
import { z } from 'zod';
import type { DataOf } from '../../events/event.ts';
import { isUnanswered, isWithoutRoute } from '../../events/health/check-errors.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { type Family, families, familyOf, otherFamily } from '../../projections/answers/address-family.ts';
import { checkIntervalMsOf } from '../../projections/health/check-settings.ts';
import { checkedServerOf } from '../../projections/health/evolve-checks.ts';
import { hasReply } from '../../projections/health/family-failures.ts';
import { type BackendHealth, failsOutside, isBorrowed } from '../../projections/health/health.ts';
import { untimedResult } from '../../projections/health/inside-reports.ts';
import { forEachChecked } from '../../projections/health/outside-checks.ts';
import type { Facts } from '../../projections/problems/facts.ts';
import { familyNames } from '../../projections/situation/failed-servers.ts';
import type { State } from '../../projections/state.ts';
import { isReached } from '../causes/reached-families.ts';
import { askEach } from '../peers/operation.ts';
import type { PeerParts } from '../peers/peer-parts.ts';

type Result = DataOf<'validation.recorded'>;

/** A result that contradicts the status is repeated in each round, but at most `repeatsMax` times: votes may keep the status. */
const limits = { collectMs: 200, roundMs: 1_000, requestMsMax: 2_000, silenceMs: 60_000, recentIntervals: 3, repeatsMax: 10 } as const;
/** Each round lists all servers of the family, so many servers lengthen the pause. */
const serversPerMs = 2;

/** In the order of the second table. */
const findings = ['passes', 'fails', 'passes-inside'] as const;
const finding = z.object({
  service: z.string(),
  address: z.string(),
  port: z.int(),
  finding: z.enum(findings),
  error: z.string().max(200),
});
type Finding = z.output<typeof finding>;

const familyResults = {
  path: '/v1/family-results',
  request: z.object({ families: z.array(z.enum(families)).max(families.length) }),
  response: z.object({ results: z.array(finding) }),
  requestBytesMax: 256,
  responseBytesMax: 32 * 1024 * 1024,
};

export interface BorrowedFamilyParts extends PeerParts {
  /** Whether the checks of this overwatch reach the address without passing its firewall or its load balancer. */
  readonly isInside: (address: string) => boolean;
  readonly record: (result: Result) => void;
}

export interface BorrowedFamilies {
  /** Call it with the results of each scheduled check. True: these results, or those of peers in their place, are recorded later. */
  takes(results: readonly [Result, ...Result[]]): boolean;
  readonly fact: () => Facts['borrowedFamilies'];
  stop(): void;
}

/** Call it before the port of peers opens. */
export function createBorrowedFamilies({ engine, clock, channel, exchange, isInside, record }: BorrowedFamilyParts): BorrowedFamilies {
  const { state } = engine;
  const repliedAt = { A: clock.now(), AAAA: clock.now() };
  /** The error of the newest check of each unusable family. */
  const unusable = new Map<Family, string>();
  /** The failed checks that wait for the next round. */
  const waiting = new Map<string, Result>();
  let [isBusy, isStopped, hasFindings] = [false, false, false];
  let cancel: (() => void) | undefined;

  const connectedPeers = () => exchange.views().filter(({ connection }) => connection === 'connected');

  channel.serve(familyResults, (request) => {
    const reached = request.families.filter((family) => isReached(state, family));
    const results: Finding[] = [];
    forEachChecked(state, (health) => {
      const { service, address, port } = health.last;
      const family = familyOf(address);
      // While the log cannot be written, repeated results are not applied, so their age means nothing.
      if (!request.families.includes(family) || !(engine.logError !== undefined || isRecent(state, health, clock.now()))) return;
      const found = findingOf(health, isInside(address), reached.includes(family));
      const error = ((failsOutside(health) ? health.outside?.error : health.lastError) ?? 'failing').slice(0, 150);
      if (found !== undefined) results.push({ service, address, port, finding: found, error: found === 'fails' ? error : '' });
    });
    return { results };
  });

  /** Implements the first table. */
  function isUnusable(result: Result, family: Family): boolean {
    const server = checkedServerOf(state, result);
    const quietSince = clock.now() - Math.max(limits.silenceMs, limits.recentIntervals * (server ? checkIntervalMsOf(state, server) : 0));
    const isSilent = isUnanswered(result.error) && repliedAt[family] < quietSince && repliedAt[otherFamily(family)] > quietSince;
    return (isSilent || isWithoutRoute(result.error)) && !hasAnyReply(state, family);
  }

  /** Implements the second table. A server that passes has the error null. */
  async function askPeers(): Promise<ReadonlyMap<string, string | null>> {
    const found = await askEach(connectedPeers(), async ({ peer, name }) => {
      const { results } = await peer.request(familyResults, { families: [...unusable.keys()] }, limits.requestMsMax);
      return results.map((each) => ({ ...each, error: `${each.error} (check on ${name})`.slice(0, 200) }));
    });
    const decided = new Map<string, string | null>();
    for (const each of findings.flatMap((wanted) => found.filter(({ finding }) => finding === wanted))) {
      const ownError = unusable.get(familyOf(each.address));
      if (ownError !== undefined && (each.finding !== 'passes-inside' || isWithoutRoute(ownError)))
        decided.getOrInsert(backendKey(each), each.finding === 'fails' ? each.error : null);
    }
    return decided;
  }

  async function round(): Promise<void> {
    const errors = await askPeers();
    if (isStopped) return;
    hasFindings = errors.size > 0;
    const due = new Map(waiting);
    waiting.clear();
    forEachChecked(state, ({ last, status, run }) => {
      const error = errors.get(backendKey(last));
      if (error === undefined || status === (error === null ? 'healthy' : 'unhealthy')) return;
      if (!isBorrowed(last) || last.ok !== (error === null) || run < limits.repeatsMax) due.set(backendKey(last), last);
    });
    for (const [key, own] of due) {
      const [error, { service, address, port }] = [errors.get(key), own];
      record(error === undefined ? own : { service, address, port, ...untimedResult(error) });
    }
    for (const family of unusable.keys()) if (state.reach[family].services === 0) unusable.delete(family);
    isBusy = false;
    schedule(Math.max(limits.roundMs, errors.size / serversPerMs));
  }

  function schedule(delayMs: number): void {
    if (isBusy || isStopped || unusable.size === 0) return;
    isBusy = true;
    cancel = clock.schedule(clock.now() + delayMs, () => void round());
  }

  return {
    takes(results) {
      const [first] = results;
      const family = familyOf(first.address);
      if (hasReply(first)) {
        repliedAt[family] = clock.now();
        if (unusable.delete(family)) for (const [key, { address }] of waiting) if (familyOf(address) === family) waiting.delete(key);
        return false;
      }
      if (connectedPeers().length === 0 || !(unusable.has(family) || isUnusable(first, family))) return false;
      unusable.set(family, first.error ?? '');
      for (const result of results) waiting.set(backendKey(result), result);
      schedule(limits.collectMs);
      return true;
    },
    fact: () => Array.from(hasFindings ? unusable : [], ([family, error]) => ({ family: familyNames[family], error })),
    stop() {
      isStopped = true;
      cancel?.();
    },
  };
}

/** What a peer says. It passes on nothing that it has borrowed, and no status that it cannot check any more, or two overwatches would confirm each other for ever. */
function findingOf(health: BackendHealth, isInside: boolean, reachesFamily: boolean): Finding['finding'] | undefined {
  const { status, last } = health;
  if (isBorrowed(last) || isWithoutRoute(last.error) || status === 'unknown') return undefined;
  if (failsOutside(health)) return 'fails';
  if (status === 'healthy') return isInside ? 'passes-inside' : 'passes';
  return last.ok || hasReply(last) || reachesFamily ? 'fails' : undefined;
}

function isRecent(state: State, { last, lastAt }: BackendHealth, now: number): boolean {
  const server = checkedServerOf(state, last);
  return server !== undefined && now - lastAt <= limits.recentIntervals * checkIntervalMsOf(state, server);
}

function hasAnyReply({ health }: State, family: Family): boolean {
  return health
    .values()
    .some((servers) => servers.values().some(({ last }) => familyOf(last.address) === family && hasReply(last) && !isBorrowed(last)));
}
