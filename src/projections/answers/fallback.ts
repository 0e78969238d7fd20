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
 *     answered     when it is answered                          when it is no longer answered. With `return_drained: false`, a drained
 *                                                               server has a rank only while it is in this list
 */

import type { Domain } from '../../events/settings/domains.ts';
import { type ActiveConfiguration, fallbackPolicyOf } from '../configuration/configuration.ts';
import { type Condition, evidenceOf, isDrained, summaryOf } from '../decision/condition.ts';
import { olderRulesOf } from '../decision/older-rules.ts';
import type { Fallback, Tier } from '../decision/ranks.ts';
import { healthOf } from '../health/health.ts';
import { hasMissedChecks, lastSuccessOf } from '../health/last-success.ts';
import { isOfCluster } from '../kubernetes/cluster-names.ts';
import { observedStatusOf } from '../servers/effective-status.ts';
import type { Server } from '../servers/registry.ts';
import { type EffectiveStatus, isDrainedOrDown } from '../servers/status.ts';
import type { FailoverMemory, State, StoppedAddress } from '../state.ts';
import type { Family } from './address-family.ts';

interface Observed {
  readonly server: Server;
  readonly effectiveStatus: EffectiveStatus;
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

/** `memory`: of the view of the clients. */
export function fallbacksOf(state: State, domain: Domain, memory: FailoverMemory | undefined): Fallbacks {
  const policy = policyOf(state, domain);
  let listed: ReadonlySet<string> | undefined;
  return (server, condition) => {
    // The lists may be long, and no row for a working server reads them.
    if (summaryOf(condition) === 'working') return unused;
    listed ??= new Set(policy === 'last_healthy' ? memory?.lastHealthy.A.concat(memory.lastHealthy.AAAA) : []);
    return {
      wasHealthyLast: listed.has(server.address),
      returnsFailed: policy === 'all',
      staysOut: isDrained(condition.administrative) && staysOut(state, memory, server),
    };
  };
}

function policyOf({ configuration: active }: State, domain: Domain): ReturnType<typeof fallbackPolicyOf> {
  return fallbackPolicyOf((active as ActiveConfiguration).configuration, domain);
}

export function returnsLastHealthy(state: State, domain: Domain): boolean {
  return policyOf(state, domain) === 'last_healthy';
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
    // A freeze keeps the list too: during an outage it is the answer.
    if (serving.has(candidate) || (serving.size === 0 && state.holds.has(candidate.servers[0].server.service))) return true;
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
  if (olderRulesOf(state).forgetsLastDrained || candidates.some(({ address, answers }) => answers && !withdrawn.has(address)))
    return withdrawn;
  for (const { address, tier, servers } of candidates)
    if (tier !== undefined && !servers.some((each) => hasLeft(state, each.server) || wasDrainedAfterFailure(state, each)))
      withdrawn.delete(address);
  return withdrawn;
}

function wasDrainedAfterFailure(state: State, { server, effectiveStatus }: Observed): boolean {
  return effectiveStatus.failure !== undefined && observedStatusOf(state, server).since <= effectiveStatus.since;
}

/** A server that is unready or has weight 0 serves while its checks pass, and no better one works. */
function isServing({ tier, answers, servers }: Candidate): boolean {
  const passes = ({ condition }: Observed) => evidenceOf(condition) === 'working';
  return tier === 'healthy' || (answers && servers.every(passes));
}

/** Whether its checks fail or its agent is silent, which may be a fault of this overwatch. */
function hasFailed({ servers: [{ effectiveStatus: own }] }: Candidate, isAnyHealthy: boolean): boolean {
  return own.unready ? own.failure !== undefined && !isAnyHealthy : own.status === 'unhealthy' || own.status === 'stale';
}

/** Null: never, it replaces an address that was healthy. */
function lastSuccessAtOf(state: State, { servers }: Candidate): number | null {
  const times = servers.map(({ server }) => lastSuccessOf(state, server));
  return times.includes(null) ? null : Math.min(...(times as number[]));
}

/** Neither an override nor a stale agent begins this time again. */
function healthySinceOf(state: State, { servers }: Candidate): number {
  const sinceOf = ({ server }: Observed): number =>
    (healthOf(state.health, server.service, server.address, server.port) ?? observedStatusOf(state, server)).since;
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
    if (servers.some(({ server, effectiveStatus }) => isSafeToStop(state, server, effectiveStatus))) return [{ address, endedAt: null }];
    const endedAt = ends.get(address);
    return endedAt === undefined || servers.every((server) => hasWorkedAfter(state, server, endedAt)) ? [] : [{ address, endedAt }];
  });
}

export function isSafeToStop(state: State, server: Server, own: EffectiveStatus): boolean {
  return isDrainedOrDown(own) || (own.status !== 'healthy' && hasLeft(state, server));
}

/** The load balancers of a cluster keep serving without its agent. */
export function hasLeft({ liveness }: State, server: Server): boolean {
  return server.agent !== undefined && !isOfCluster(server) && liveness.get(server.agent)?.left === true;
}

function hasWorkedAfter(state: State, { server }: Observed, at: number): boolean {
  const health = healthOf(state.health, server.service, server.address, server.port);
  if (health !== undefined) return (health.lastOkAt ?? 0) > at;
  // Without checks of this node: its agent reported it healthy until then.
  const { status, since } = observedStatusOf(state, server);
  return status === 'unhealthy' && since > at;
}

export function returnsDrained({ configuration: active }: Pick<State, 'configuration'>): boolean {
  return active?.configuration.dns.return_drained !== false;
}

/** The list `answered` of the table above. */
export function answeredPart(state: State, candidates: readonly Candidate[]): Pick<FailoverMemory, 'answered'> {
  return returnsDrained(state) ? {} : { answered: candidates.filter(({ answers }) => answers).map(({ address }) => address) };
}

type Address = Pick<Server, 'service' | 'address'>;

/**
 * Whether a drained server has left the answers for good. A new view follows the default one. Without a list, the setting has just been
 * switched, which must empty no name, or the name is new.
 */
function staysOut(state: State, memory: FailoverMemory | undefined, { service, address }: Address): boolean {
  if (returnsDrained(state)) return false;
  const { answered } = memory ?? state.failoverStates.get(service) ?? {};
  return answered === undefined ? !state.changedAt.has(service) : !answered.includes(address);
}

/** Whether a drained server has left the answers of all clients for good. */
export function staysOutOfAllViews(state: State, server: Address): boolean {
  return [undefined, ...(state.failoverStates.get(server.service)?.views ?? [])].every((view) => staysOut(state, view, server));
}
