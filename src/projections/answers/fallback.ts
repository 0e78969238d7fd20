/**
 * Ranks the servers of a name by the evidence that they work, which decides what DNS returns when no server is healthy. Each server has a
 * rank, where 1 is best, and a coarser tier, which users see. An address has the rank of its worst port, and DNS returns only the addresses
 * of the best rank (I5). So an answer neither empties nor shrinks when all servers are drained or all checks fail.
 *
 * The first row that applies decides. "Passes" and "fails" refer to health checks, and a dash means that the server has no rank.
 *
 *     the server                                                          tier       rank
 *     is healthy, with a weight                                           healthy    1 healthy
 *     is unready (its cluster has no serving endpoint), and passes        draining   2 unready
 *     is healthy, or unready and passes, with weight 0                    draining   3 working
 *     is unready, and unchecked                                           draining   10 unchecked and drained
 *     is unready, and fails, but a freeze holds it as healthy             draining   8 reported
 *     is unready, and fails                                               as a ready server whose agent reports a failure
 *     is set down, or is an unconfirmed container                         -          -
 *     is drained, has left the answers, and `return_drained` is false     -          -
 *     is drained, and works                                               draining   3 working
 *     is drained, and its agent is stale                                  draining   7 spare
 *     is drained, and unchecked                                           draining   10 unchecked and drained
 *     is drained, and fails                                               as without the drain
 *     passes here, but peers find its bypassed load balancer failing      unhealthy  4 passes inside
 *     fails only by a new 404, and a peer reaches another address         unhealthy  7 spare
 *     fails only by a new 404 (`health/not-found.ts`)                     unhealthy  5 not found
 *     was healthy last (`last_healthy`), and its agent decides: it fails  unhealthy  11 failed
 *     was healthy last, and an agent or a peer reports that it fails      its own    8 reported
 *     was healthy last, and has weight 0 or is unready                    its own    7 spare
 *     replaces a server that was healthy last, and has never passed       its own    7 spare
 *     was healthy last                                                    its own    6 healthy last
 *     is stale, with weight 0                                             draining   7 spare
 *     is unchecked, with weight 0                                         draining   10 unchecked and drained
 *     is stale or unchecked                                               unknown    9 unknown
 *     fails, with `when_all_unhealthy: all`                               unhealthy  11 failed
 *     fails                                                               -          -
 *
 * A report of an agent or a peer (`health/reports.ts`) can only make a rank worse. So reports never remove the last address, and never add
 * an address. Each view (the clients with the same `allowed_regions`) remembers the past in three lists of its failover state:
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

import { assertNever } from '../../base/assert-never.ts';
import { isAtLeast } from '../../base/compatibility/versions.ts';
import type { tiers } from '../../base/values/vocabulary.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { isOfCluster } from '../agents/cluster-names.ts';
import { isUnconfirmed } from '../agents/container-servers.ts';
import { type ActiveConfiguration, fallbackPolicyOf } from '../configuration/configuration.ts';
import { holdOn } from '../freezes/freezes.ts';
import { healthOf } from '../health/health.ts';
import { hasMissedChecks, lastSuccessOf } from '../health/last-success.ts';
import { failsOnlyByNotFound } from '../health/not-found.ts';
import { passesOnlyInside } from '../health/outside-checks.ts';
import { type FailureReport, failureReportOf, peersReachOther } from '../health/reports.ts';
import { agentDrainStatusOf, type EffectiveStatus, observedStatusOf } from '../servers/effective-status.ts';
import type { Server } from '../servers/registry.ts';
import type { FailoverMemory, State, StoppedAddress } from '../state.ts';
import { type Family, families } from './address-family.ts';

type Tier = (typeof tiers)[number];

/** The last column of the first table above, from 0. */
export const ranks = {
  healthy: 0,
  unready: 1,
  working: 2,
  passesInside: 3,
  notFound: 4,
  healthyLast: 5,
  spare: 6,
  reported: 7,
  unknown: 8,
  unchecked: 9,
  failed: 10,
  none: 11,
} as const;

export interface Standing {
  /** Undefined: the server is excluded from answers at present. */
  readonly tier: Tier | undefined;
  /** One of `ranks`. A higher number is worse. */
  readonly rank: number;
  /** Set if the server was healthy last, but has the rank `reported`. */
  readonly report?: FailureReport | undefined;
}

export const excluded: Standing = { tier: undefined, rank: ranks.none };
const healthy: Standing = { tier: 'healthy', rank: ranks.healthy };

/** What the rule reads of a server. */
interface Observed {
  readonly server: Server;
  readonly effectiveStatus: EffectiveStatus;
  readonly weight: number;
}

/** What the lists read of a candidate of `candidate-tiers.ts`. The first of its servers is the worst. */
interface Candidate {
  readonly address: string;
  readonly family: Family;
  readonly tier: Tier | undefined;
  readonly answers: boolean;
  readonly servers: readonly [Observed, ...Observed[]];
}

export interface Fallback {
  standingOf(observed: Observed): Standing;
  /** The standing of a failing server whose address family may be out of reach from this overwatch alone. */
  unreachedStandingOf(observed: Observed): Standing;
}

/** Implements the first table above. `memory`: of the view of the clients. */
export function fallbackOf(state: State, domain: Domain, memory: FailoverMemory | undefined): Fallback {
  const policy = policyOf(state, domain);
  let listed: ReadonlySet<string> | undefined;
  const wasHealthyLast = ({ address }: Server): boolean =>
    policy === 'last_healthy' && (listed ??= new Set(families.flatMap((family) => memory?.lastHealthy[family] ?? []))).has(address);

  function standingOf(observed: Observed): Standing {
    const { server, effectiveStatus, weight } = observed;
    if (effectiveStatus.status !== 'healthy' && isUnconfirmed(state, server)) return excluded;
    switch (effectiveStatus.status) {
      case 'healthy':
        return weight > 0 ? healthy : { tier: 'draining', rank: ranks.working };
      case 'draining':
        if (effectiveStatus.unready) return unreadyStandingOf(observed);
        return staysOut(state, memory, server) ? excluded : drainedStandingOf(observed);
      case 'stale':
      case 'unknown':
        if (weight > 0) return uncertainStandingOf(observed, 'unknown', ranks.unknown);
        return uncertainStandingOf(observed, 'draining', drainedRanks[effectiveStatus.status]);
      case 'unhealthy':
        return failedStandingOf(observed);
      default:
        return assertNever(effectiveStatus.status);
    }
  }

  function unreadyStandingOf(observed: Observed): Standing {
    const { server, weight } = observed;
    const { status } = observedStatusOf(state, server);
    if (status === 'healthy' && weight > 0) return { tier: 'draining', rank: ranks.unready };
    const isHeld = status === 'unhealthy' && holdOn(state, server)?.status === 'healthy';
    return isHeld ? { tier: 'draining', rank: ranks.reported } : drainedStandingOf(observed);
  }

  function drainedStandingOf({ server, weight }: Observed): Standing {
    const effectiveStatus = observedStatusOf(state, server);
    const { status } = effectiveStatus;
    return status === 'unhealthy'
      ? failedStandingOf({ server, effectiveStatus, weight })
      : { tier: 'draining', rank: drainedRanks[status] };
  }

  function failedStandingOf(observed: Observed): Standing {
    const { decidedBy } = observed.effectiveStatus;
    if (decidedBy !== 'validation' && decidedBy !== 'agent-claim') return excluded;
    if (failsOnlyByNotFound(state, observed.server))
      return { tier: 'unhealthy', rank: peersReachOther(state, observed.server) ? ranks.spare : ranks.notFound };
    if (decidedBy === 'validation' && passesOnlyInside(state, observed.server)) return { tier: 'unhealthy', rank: ranks.passesInside };
    if (policy !== 'all' && !wasHealthyLast(observed.server)) return excluded;
    return decidedBy === 'validation'
      ? uncertainStandingOf(observed, 'unhealthy', ranks.failed)
      : { tier: 'unhealthy', rank: ranks.failed };
  }

  /** `rank`: of a server that was not healthy last. */
  function uncertainStandingOf({ server, weight }: Observed, tier: Tier, rank: number): Standing {
    if (!wasHealthyLast(server)) return { tier, rank };
    const report = failureReportOf(state, server);
    if (report !== undefined) return { tier, rank: ranks.reported, report };
    const isSpare = weight === 0 || isUntried(state, server) || agentDrainStatusOf(state, server)?.unready;
    return { tier, rank: isSpare ? ranks.spare : ranks.healthyLast };
  }

  return { standingOf, unreachedStandingOf: (observed) => uncertainStandingOf(observed, 'unknown', ranks.unknown) };
}

/** A change may have a typo, but the new addresses of a DNS name are the same server. Releases before 0.4 made no difference. */
function isUntried(state: State, server: Server): boolean {
  return server.dnsName === undefined && isAtLeast(state.version, '0.4') && lastSuccessOf(state, server) === null;
}

/** By the status without the drain. A drained server that is not known to work may have been stopped. */
const drainedRanks = { healthy: ranks.working, draining: ranks.working, stale: ranks.spare, unknown: ranks.unchecked } as const;

function policyOf({ configuration: active }: State, domain: Domain): ReturnType<typeof fallbackPolicyOf> {
  return fallbackPolicyOf((active as ActiveConfiguration).configuration, domain);
}

export function returnsLastHealthy(state: State, domain: Domain): boolean {
  return policyOf(state, domain) === 'last_healthy';
}

export interface Candidates<C extends Candidate = Candidate> {
  readonly candidates: readonly C[];
  readonly stopped: readonly StoppedAddress[];
}

/** The list `lastHealthy` of the second table above. */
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
  const serving = new Set(ofFamily.filter((each) => isServing(state, each)));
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
 * stop, and failing checks must not empty the name. Release 0.3 withdrew them too, and a replay of its logs must give its answers.
 */
function withdrawnAddresses(state: State, candidates: readonly Candidate[], stopped: readonly StoppedAddress[]): ReadonlySet<string> {
  const withdrawn = new Set(stopped.map(({ address }) => address));
  if (!isAtLeast(state.version, '0.4') || candidates.some(({ address, answers }) => answers && !withdrawn.has(address))) return withdrawn;
  for (const { address, tier, servers } of candidates)
    if (tier !== undefined && !servers.some((each) => hasLeft(state, each.server) || wasDrainedAfterFailure(state, each)))
      withdrawn.delete(address);
  return withdrawn;
}

function wasDrainedAfterFailure(state: State, { server, effectiveStatus }: Observed): boolean {
  return effectiveStatus.failure !== undefined && observedStatusOf(state, server).since <= effectiveStatus.since;
}

/** A server that is unready or has weight 0 serves while its checks pass, and no better one works. */
function isServing(state: State, { tier, answers, servers }: Candidate): boolean {
  const passes = ({ server, effectiveStatus: own }: Observed) => (own.unready ? observedStatusOf(state, server) : own).status === 'healthy';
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

/** Releases before 0.3 returned stopped servers, and a replay of their logs must give their answers. */
export function excludesStopped({ version }: Pick<State, 'version'>): boolean {
  return isAtLeast(version, '0.3');
}

/** The list `stopped` of the second table above. */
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

export function isSafeToStop(state: State, server: Server, { status, decidedBy, unready }: EffectiveStatus): boolean {
  if (status === 'healthy' || unready) return false;
  if (status === 'draining' || decidedBy === 'human-override' || decidedBy === 'tool-override') return true;
  return hasLeft(state, server);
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

/** The list `answered` of the second table above. */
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

/** The same for all clients. */
export function staysOutOfAllViews(state: State, server: Address): boolean {
  return [undefined, ...(state.failoverStates.get(server.service)?.views ?? [])].every((view) => staysOut(state, view, server));
}
