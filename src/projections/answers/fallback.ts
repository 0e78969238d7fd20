/**
 * The earlier answers that the ranks of servers depend on (`decision/ranks.ts`). Each view (the clients with the same `allowed_regions`)
 * remembers them in three lists of its failover state:
 *
 *     list         an address enters the list                   the address leaves the list
 *     lastHealthy  when it works and is answered                when it is `stopped`, unless a drain leaves it in the answers; or when
 *                                                               another address has worked for two of its check intervals, while this
 *                                                               address has not worked
 *     stopped      when it is drained, cordoned or set down,    when that condition has ended and a check has passed since. Until then,
 *                  or is not healthy and its agent has left     failing checks count as a real failure
 *     answered     when it is answered                          when it is no longer answered. A drained server has a rank only
 *                                                               while it is in this list
 */

import type { Domain } from '../../events/settings/domains.ts';
import { type ClientView, viewKey } from '../clients/client-views.ts';
import { type ActiveConfiguration, fallbackPolicyOf } from '../configuration/configuration.ts';
import {
  type Condition,
  evidenceOf,
  type Flags,
  isDrained,
  isFailedOrDown,
  isFailure,
  isRequestedOut,
  summaryOf,
} from '../decision/condition.ts';
import type { Fallback, Tier } from '../decision/ranks.ts';
import { healthOf } from '../health/health.ts';
import { hasMissedChecks, lastSuccessOf } from '../health/last-success.ts';
import type { Server } from '../servers/registry.ts';
import { decidingOf, type Sources } from '../servers/sources.ts';
import { traitsOf } from '../servers/traits.ts';
import type { FailoverMemory, FailoverState, State, StoppedAddress } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import type { Family } from './address-family.ts';

interface Observed {
  readonly server: Server;
  readonly sources: Sources;
  readonly condition: Condition;
}

/** What the lists read of a candidate of `candidate-tiers.ts`. The first of its servers is the worst. */
interface Candidate {
  readonly address: string;
  readonly family: Family;
  readonly tier: Tier | undefined;
  readonly answers: boolean;
  readonly servers: readonly [Observed, ...Observed[]];
}

const unused: Fallback = { wasHealthyLast: false, returnsFailed: false, staysOut: false };

export type Fallbacks = (server: Server, condition: Condition) => Fallback;

/** The failover state for the clients with these allowed regions. Without `allowed`, they may receive all regions. */
export function failoverMemoryOf(ofService: FailoverState | undefined, allowed: ClientView['allowed']): FailoverMemory | undefined {
  return allowed === undefined ? ofService : ofService?.views?.find((view) => viewKey(view.allowed) === viewKey(allowed));
}

interface EarlierAnswers {
  readonly allowed: ClientView['allowed'];
  readonly ofView: FailoverMemory | undefined;
  readonly ofService: FailoverMemory | undefined;
  /** Whether the name has had no answer yet. */
  readonly isNew: boolean;
}

/**
 * Retries may move clients to a better server or to `fallback_cname`, but never leave them without an address. So an answered address
 * stays until its failure is no longer brief. With `failback: manual`, the list lacks a primary that is answered while its standby waits.
 */
function staysBriefly(domain: Domain, earlier: EarlierAnswers, { address }: Server, { reports }: Condition): boolean {
  if (!reports.isBrief || (domain.fallback_cname !== undefined && earlier.allowed === undefined)) return false;
  return hasOnePrimary(domain) || !hasLeftAnswers(earlier, address);
}

export function fallbacksOf(active: ActiveConfiguration, domain: Domain, earlier: EarlierAnswers): Fallbacks {
  const policy = fallbackPolicyOf(active.configuration, domain);
  const memory = earlier.ofView;
  let listed: ReadonlySet<string> | undefined;
  return (server, condition) => {
    // The lists may be long, and no row for a working server reads them.
    if (summaryOf(condition) === 'working') return unused;
    listed ??= new Set(policy === 'last_healthy' ? memory?.lastHealthy.A.concat(memory.lastHealthy.AAAA) : []);
    return {
      wasHealthyLast: listed.has(server.address),
      returnsFailed: policy === 'all' || staysBriefly(domain, earlier, server, condition),
      staysOut: isDrained(condition.administrative) && hasLeftAnswers(earlier, server.address),
    };
  };
}

export function returnsLastHealthy({ configuration: active }: State, domain: Domain): boolean {
  return fallbackPolicyOf((active as ActiveConfiguration).configuration, domain) === 'last_healthy';
}

interface Candidates {
  readonly candidates: readonly Candidate[];
  readonly stopped: readonly StoppedAddress[];
}

/** The list `lastHealthy` of the table above. */
export function lastHealthyPart(
  state: State,
  answer: Candidates,
  before: FailoverMemory | undefined,
): Pick<FailoverMemory, 'lastHealthy' | 'regainedAt'> {
  const [A, AAAA] = [lastHealthyOf(state, 'A', answer, before), lastHealthyOf(state, 'AAAA', answer, before)];
  const lastHealthy = { A: A.addresses, AAAA: AAAA.addresses };
  return { lastHealthy, ...((A.regainedAt ?? AAAA.regainedAt) !== null && { regainedAt: { A: A.regainedAt, AAAA: AAAA.regainedAt } }) };
}

/**
 * If all servers fail at once, for example because this overwatch loses its network, they become unhealthy one after another. They also
 * return one after another, so the time without any healthy address, which ends at `regainedAt`, does not count against the later ones.
 */
function lastHealthyOf(
  state: State,
  family: Family,
  { candidates, stopped }: Candidates,
  before: FailoverMemory | undefined,
): { readonly addresses: readonly string[]; readonly regainedAt: number | null } {
  const listed = new Set(before?.lastHealthy[family]);
  const ofFamily = candidates.filter((candidate) => candidate.family === family);
  for (const address of withdrawnAddresses(state, ofFamily, stopped)) listed.delete(address);
  const serving = new Set(ofFamily.filter((each) => isServing(each)));
  const isAnyHealthy = ofFamily.some(({ tier }) => tier === 'healthy');
  const mayStay = (each: Candidate) => listed.has(each.address) && (serving.size === 0 || hasFailed(each, isAnyHealthy));
  const known = ofFamily.filter((each) => serving.has(each) || mayStay(each));
  if (known.length === serving.size) return { addresses: known.map(({ address }) => address), regainedAt: null };

  const successes = new Map(known.map((candidate) => [candidate, lastSuccessAtOf(state, candidate)]));
  const newest = [...successes.values()].reduce((latest: number, at) => Math.max(latest, at ?? 0), 0);
  const stays = (candidate: Candidate, seenSince: number): boolean => {
    // While no server works, the list is the answer, so a freeze must keep the list unchanged.
    if (serving.has(candidate) || (serving.size === 0 && state.frozenServices.has(candidate.servers[0].server.service))) return true;
    if (successes.get(candidate) === null) return serving.size === 0;
    return !candidate.servers.some(({ server }) => hasMissedChecks(state, server, { from: seenSince, until: newest }));
  };
  const firstHealthyAt = [...serving].reduce((first, candidate) => Math.min(first, healthySinceOf(state, candidate)), state.at);
  const regainedAt = serving.size > 0 ? firstHealthyAt : (before?.regainedAt?.[family] ?? 0);
  const kept = known.filter((candidate) => stays(candidate, regainedAt));
  return { addresses: kept.map(({ address }) => address), regainedAt: kept.every((each) => stays(each, 0)) ? null : regainedAt };
}

/**
 * The stopped addresses that leave `lastHealthy`. A drain of the last working servers leaves these in the answers, so they are not safe to
 * stop, and failing checks must not empty the name.
 */
function withdrawnAddresses(state: State, candidates: readonly Candidate[], stopped: readonly StoppedAddress[]): ReadonlySet<string> {
  const withdrawn = new Set(stopped.map(({ address }) => address));
  if (candidates.some(({ address, answers }) => answers && !withdrawn.has(address))) return withdrawn;
  for (const { address, tier, servers } of candidates)
    if (tier !== undefined && !servers.some((each) => hasLeft(state, each.server) || wasDrainedAfterFailure(each)))
      withdrawn.delete(address);
  return withdrawn;
}

function wasDrainedAfterFailure({ condition, sources }: Observed): boolean {
  const summary = summaryOf(condition);
  const isDraining = summary === 'drained' || summary === 'unready';
  return isDraining && isFailure(condition.operational) && sources.observed.since <= decidingOf(sources).since;
}

/** An address that is unready or has weight 0 serves too, if its checks pass and it is answered for lack of a better one. */
function isServing({ tier, answers, servers }: Candidate): boolean {
  const passes = ({ condition }: Observed) => evidenceOf(condition) === 'working';
  return tier === 'healthy' || (answers && servers.every(passes));
}

/** Whether its checks fail or its agent is silent, which may be a fault of this overwatch. */
function hasFailed({ servers: [{ condition }] }: Candidate, isAnyHealthy: boolean): boolean {
  const summary = summaryOf(condition);
  if (summary === 'unready') return isFailure(condition.operational) && !isAnyHealthy;
  return isFailedOrDown(summary) || summary === 'stale';
}

/** Returns null for an address that has never worked. Such an address is listed only because it replaces one that was healthy. */
function lastSuccessAtOf(state: State, { servers }: Candidate): number | null {
  const times = servers.map(({ server }) => lastSuccessOf(state, server));
  return times.includes(null) ? null : Math.min(...(times as number[]));
}

/** Returns since when the checks of the address have passed. An override or a stale agent does not reset that time. */
function healthySinceOf(state: State, { servers }: Candidate): number {
  const sinceOf = ({ server, sources, condition }: Observed): number => {
    const health = healthOf(state.health, server.service, server.address, server.port);
    // A kept server may still be unhealthy, and the time of that status is no recovery.
    if (condition.verdict === 'kept' && health?.status === 'unhealthy') return state.at;
    return (health ?? sources.observed).since;
  };
  return Math.max(...servers.map(sinceOf));
}

/** The list `stopped` of the table above. */
export function stoppedAddresses(
  state: State,
  candidates: readonly Candidate[],
  before: readonly StoppedAddress[] | undefined,
): readonly StoppedAddress[] {
  const ends = new Map(before?.map(({ address, endedAt }) => [address, endedAt ?? state.at]));
  return candidates.flatMap(({ address, servers }): StoppedAddress[] => {
    if (servers.some(({ server, condition }) => isSafeToStop(state, server, condition))) return [{ address, endedAt: null }];
    const endedAt = ends.get(address);
    return endedAt === undefined || servers.every((server) => hasWorkedAfter(state, server, endedAt)) ? [] : [{ address, endedAt }];
  });
}

export function isSafeToStop(state: State, server: Server, flags: Flags): boolean {
  return isRequestedOut(flags) || (summaryOf(flags) !== 'working' && hasLeft(state, server));
}

/** Whether the agent of the server has left in order, and has taken the server with it. */
export function hasLeft({ liveness }: State, server: Server): boolean {
  return server.agent !== undefined && !traitsOf(server).outlivesAgent && liveness.get(server.agent)?.left === true;
}

function hasWorkedAfter(state: State, { server, sources: { observed } }: Observed, at: number): boolean {
  const health = healthOf(state.health, server.service, server.address, server.port);
  if (health !== undefined) return (health.lastOkAt ?? 0) > at;
  // Without checks of this node, the server has worked until its agent began to report a failure.
  return isFailure(observed.operational) && observed.since > at;
}

/** The list `answered` of the table above. */
export function answeredAddresses(candidates: readonly Candidate[]): string[] {
  return candidates.filter(({ answers }) => answers).map(({ address }) => address);
}

/**
 * A view without a memory of its own follows the default view. If there is no list at all, either the name is new, or its checkpoint
 * lacks the list. Such a checkpoint must not empty a name, so only the addresses of a new name count as having left.
 */
function hasLeftAnswers({ ofView, ofService, isNew }: EarlierAnswers, address: string): boolean {
  const { answered } = ofView ?? ofService ?? {};
  return answered === undefined ? isNew : !answered.includes(address);
}
