/**
 * Decides which candidates DNS may return. A candidate is one address of a service, and has the worst tier and the worst rank of its ports.
 * Only the candidates of the best rank are answered (I5). `decision/ranks.ts` defines the tiers and ranks.
 *
 * Most clients query both address families and use what they get. But some clients fail for the whole name after a SERVFAIL for one family.
 * So the answer for a family without healthy servers depends on the other family. Each row describes the queried family:
 *
 *     its tier     tier of the other family  its servers               answer
 *     healthy      any                       -                         from its tier
 *     any          none, or no servers       -                         from its tier; none: SERVFAIL, or NODATA with `nodata`
 *     not healthy  not healthy               -                         from its tier
 *     not healthy  healthy                   some may still be served  from the first tier of those servers
 *     not healthy  healthy                   all are out               NODATA
 *     none         any                       some may still be served  from the first tier of those servers
 *     none         any                       all are out               NODATA
 *
 * `standingBesideOtherFamily` decides which servers may still be served, and in which tier.
 */

import { tiers } from '../../base/values/vocabulary.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { AddedServers } from '../agents/added-servers.ts';
import { type ClientView, viewKey } from '../clients/client-views.ts';
import { type ActiveConfiguration, cnameTargetsOf } from '../configuration/configuration.ts';
import type { Condition, FailureReport } from '../decision/condition.ts';
import { ranks, type Standing, standingBesideOtherFamily, standingOf, type Tier } from '../decision/ranks.ts';
import { pausedAt } from '../freezes/freezes.ts';
import { latencyOfServer, type ServerLatency } from '../health/server-latencies.ts';
import { verdictsFor } from '../outliers/comparisons.ts';
import { baseWeightOf, conditionOf } from '../servers/condition.ts';
import { sourcesOf } from '../servers/effective-status.ts';
import type { Server } from '../servers/registry.ts';
import { withReplacedServers } from '../servers/replaced-servers.ts';
import { inAnswerOrder } from '../servers/server-order.ts';
import { rampedWeight, rampMsOf } from '../servers/slow-start.ts';
import { type EffectiveStatus, statusOf } from '../servers/status.ts';
import type { FailoverMemory, State } from '../state.ts';
import { type Family, families, familyOf, otherFamily } from './address-family.ts';
import { type Fallbacks, fallbacksOf } from './fallback.ts';
import type { GroupedCandidate } from './family-groups.ts';

/** One server of a service with its effective status. */
export interface EvaluatedServer extends Standing {
  readonly server: Server;
  readonly condition: Condition;
  readonly effectiveStatus: EffectiveStatus;
  /** The weight after weight reduction; the full weight where an override decides. */
  readonly weight: number;
  /** The weight before weight reduction, within the limits of `added-servers.ts`. */
  readonly baseWeight: number;
  readonly latency: ServerLatency | undefined;
}

/** One address that a service can be answered with. */
export interface Candidate extends GroupedCandidate {
  readonly tier: Tier | undefined;
  /**
   * Every port of the address in this service. The first is the worst, and its effective status applies to the
   * address.
   */
  readonly servers: readonly [EvaluatedServer, ...EvaluatedServer[]];
  /** Set if `answers` does not follow from its tier: `decision/only-primary.ts`. */
  readonly isDecidedByPrimary?: true;
}

/** The candidates for the clients with these allowed regions; undefined: all regions. */
export interface View {
  readonly domain: Domain;
  readonly candidates: readonly Candidate[];
  readonly allowed: readonly string[] | undefined;
}

/** Everything that the candidates of a service depend on. */
export interface ServiceContext {
  readonly state: State;
  readonly active: ActiveConfiguration;
  readonly domain: Domain;
  readonly added: AddedServers;
}

/** `servers`: those that clients with these allowed regions may receive. */
export function candidatesByFamily(
  context: ServiceContext,
  servers: readonly Server[],
  allowed: ClientView['allowed'],
): Readonly<Record<Family, readonly Candidate[]>> {
  const { state, domain } = context;
  const fallbackOf = fallbacksOf(state, domain, failoverMemoryOf(state, domain.name, allowed));
  return candidatesOfBoth(context, fallbackOf, evaluatedServers(context, fallbackOf, servers, allowed));
}

/** The failover state for clients that may receive servers of these regions; undefined: all regions. */
export function failoverMemoryOf({ failoverStates }: State, service: string, allowed?: readonly string[]): FailoverMemory | undefined {
  const failoverState = failoverStates.get(service);
  if (allowed === undefined) return failoverState;
  return failoverState?.views?.find((view) => viewKey(view.allowed) === viewKey(allowed));
}

function evaluatedServers(
  { state, active, domain, added }: ServiceContext,
  fallbackOf: Fallbacks,
  servers: readonly Server[],
  allowed: ClientView['allowed'],
): EvaluatedServer[] {
  const verdicts = verdictsFor(state, domain.name, allowed);
  return withReplacedServers(state, domain.name, inAnswerOrder(state.intent, active, domain, servers)).map((server) => {
    const sources = sourcesOf(state, server);
    const condition = conditionOf(state, server, sources, added, verdicts?.get(server.address));
    const { rule, tier, rank } = standingOf(condition, fallbackOf(server, condition));
    const baseWeight = baseWeightOf(server, sources, added);
    const latency = latencyOfServer(state.serverLatencies, server, allowed);
    return { server, condition, effectiveStatus: statusOf(sources), weight: condition.weight, baseWeight, latency, rule, tier, rank };
  });
}

/** The report of an agent or a peer that has lowered the rank of the server. */
export function decidingReportOf({ rule, condition }: Pick<EvaluatedServer, 'rule' | 'condition'>): FailureReport | undefined {
  return rule === 'healthy-last-reported' ? condition.reports.failure : undefined;
}

/** Whether a gradual drain moves clients out of its region. */
export function isLeaving({ servers }: Candidate): boolean {
  return servers.some(({ effectiveStatus }) => effectiveStatus.leaving);
}

/** Both families of a service, by the table above. */
function candidatesOfBoth(
  context: ServiceContext,
  fallbackOf: Fallbacks,
  evaluated: readonly EvaluatedServer[],
): Readonly<Record<Family, readonly Candidate[]>> {
  const own = { A: candidatesOf(context, 'A', evaluated), AAAA: candidatesOf(context, 'AAAA', evaluated) };
  const tierOfFamily = (family: Family) => own[family].find(({ answers }) => answers)?.tier;
  const degradedFamily = families.find((family) => {
    const [tier, others] = [tierOfFamily(family), tierOfFamily(otherFamily(family))];
    return own[family].length > 0 && others !== undefined && tier !== 'healthy' && (others === 'healthy' || tier === undefined);
  });
  if (degradedFamily === undefined) return own;
  const others = evaluated.filter(({ server }) => familyOf(server.address) === otherFamily(degradedFamily));
  const regionsOut = new Set(others.map(({ server }) => server.region));
  const answeringRank = own[otherFamily(degradedFamily)].find(({ answers }) => answers)?.tierRank;
  const isFallback = answeringRank === ranks.passesInside || answeringRank === ranks.healthyLast || answeringRank === ranks.reported;
  for (const { server, effectiveStatus, tier, rank } of others)
    if (tier === 'healthy' || effectiveStatus.status === 'unknown' || (isFallback && rank === answeringRank))
      regionsOut.delete(server.region);
  const reevaluated = evaluated.map((entry) => {
    const { server, condition } = entry;
    return { ...entry, ...standingBesideOtherFamily(condition, fallbackOf(server, condition), regionsOut.has(server.region)) };
  });
  return { ...own, [degradedFamily]: candidatesOf(context, degradedFamily, reevaluated) };
}

function isWorse(one: Standing, other: Standing): boolean {
  const orderOf = ({ tier }: Standing): number => (tier === undefined ? tiers.length : tiers.indexOf(tier));
  return (orderOf(one) - orderOf(other) || one.rank - other.rank) > 0;
}

/** An address of the tier `unknown` stays ahead of those that are drained on all ports, so that one answer does not mix both tiers. */
function addressRank(servers: Candidate['servers']): number {
  const worst = servers.reduce((most, { rank }) => Math.max(most, rank), 0);
  return worst === ranks.unchecked && servers[0].tier === 'unknown' ? ranks.unknown : worst;
}

function candidatesOf(
  { state, active, domain, added }: ServiceContext,
  family: Family,
  evaluated: readonly EvaluatedServer[],
): Candidate[] {
  const rampMs = rampMsOf(domain);
  const byAddress = new Map<string, [EvaluatedServer, ...EvaluatedServer[]]>();
  for (const entry of evaluated) {
    const { address } = entry.server;
    if (familyOf(address) !== family) continue;
    const others = byAddress.get(address);
    if (others === undefined) byAddress.set(address, [entry]);
    else if (isWorse(entry, others[0])) others.unshift(entry);
    else others.push(entry);
  }
  const all = [...byAddress.values()];
  const best = all.reduce((least: number, servers) => Math.min(least, addressRank(servers)), ranks.none);
  const targets = cnameTargetsOf(active, domain.name);
  return all.map((servers) => {
    const rank = addressRank(servers);
    const cname = targets.find((target) => servers.every(({ server }) => server.dnsName === target));
    let { tier, weight, baseWeight } = servers[0];
    let { since } = servers[0].effectiveStatus;
    const { address, region } = servers[0].server;
    const regions = [region];
    for (const each of servers) {
      since = Math.max(since, each.effectiveStatus.since);
      weight = Math.min(weight, each.weight);
      baseWeight = Math.min(baseWeight, each.baseWeight);
      if (!regions.includes(each.server.region)) regions.push(each.server.region);
    }
    // The status of a kept server changes often, and its clients have nowhere else to go.
    const isRamped = tier === 'healthy' && servers[0].condition.verdict !== 'kept';
    return {
      address,
      family,
      tier,
      tierRank: rank,
      answers: tier !== undefined && rank === best,
      weight: isRamped ? rampedWeight(weight, rampMs, since, pausedAt(state, domain.name, since) ?? state.at) : weight,
      fullWeight: servers.some((each) => each.condition.identity === 'unproven') ? undefined : baseWeight,
      since,
      regions,
      isSlower: servers.some(({ latency }) => latency?.slowerThanUs !== undefined),
      isAdded: servers.every(({ server }) => added.isAdded(server)),
      servers,
      ...(cname !== undefined && { cname }),
    };
  });
}
