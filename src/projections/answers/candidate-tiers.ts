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
import { type ActiveConfiguration, cnameTargetsOf } from '../configuration/configuration.ts';
import { type FailureReport, summaryOf } from '../decision/condition.ts';
import { ranks, type Standing, standingBesideOtherFamily, standingOf, type Tier } from '../decision/ranks.ts';
import { type FrozenService, pausedAt } from '../freezes/freezes.ts';
import type { AssessedServer } from '../servers/condition.ts';
import { rampedWeight, rampMsOf } from '../servers/slow-start.ts';
import { decidingOf } from '../servers/sources.ts';
import { type Family, families, familyOf, otherFamily } from './address-family.ts';
import type { Fallbacks } from './fallback.ts';
import { borrowsIpv4, type GroupedCandidate } from './family-groups.ts';

/** One server of a service with its condition and its rank. */
export interface EvaluatedServer extends AssessedServer, Standing {
  /** The weight after weight reduction; the full weight where an override decides. */
  readonly weight: number;
}

/** One address that a service can be answered with. */
export interface Candidate extends GroupedCandidate {
  readonly tier: Tier | undefined;
  /** Every port of the address in this service. The first is the worst, and its condition applies to the address. */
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

/** What the candidates of a service depend on, beside its servers. */
export interface CandidateContext {
  readonly now: number;
  readonly active: ActiveConfiguration;
  readonly domain: Domain;
  readonly added: AddedServers;
  /** Set while the service is frozen. */
  readonly frozen: FrozenService | undefined;
}

/** The report of an agent or a peer that has lowered the rank of the server. */
export function decidingReportOf({ rule, condition }: Pick<EvaluatedServer, 'rule' | 'condition'>): FailureReport | undefined {
  return rule === 'healthy-last-reported' ? condition.reports.failure : undefined;
}

/** DNS returns a server about which nothing is known, so no guard may count it as failed. After a downtime, all agents are silent. */
export const mayWork = ({ rule }: Standing): boolean => rule === 'unknown';

/** Whether a gradual drain moves clients out of its region. */
export function isLeaving({ servers }: Candidate): boolean {
  return servers.some(({ condition }) => condition.isLeaving);
}

/** Implements the table above. `servers`: those that the clients of one view may receive. */
export function candidatesByFamily(
  context: CandidateContext,
  fallbackOf: Fallbacks,
  servers: readonly AssessedServer[],
): Readonly<Record<Family, readonly Candidate[]>> {
  const evaluated = servers.map(({ server, sources, condition, baseWeight, latency }): EvaluatedServer => {
    const { rule, tier, rank } = standingOf(condition, fallbackOf(server, condition));
    return { server, sources, condition, weight: condition.weight, baseWeight, latency, rule, tier, rank };
  });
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
  for (const { server, condition, tier, rank } of others)
    if (tier === 'healthy' || summaryOf(condition) === 'unchecked' || (isFallback && rank === answeringRank))
      regionsOut.delete(server.region);
  const needsIpv4 = degradedFamily === 'A' && borrowsIpv4(context.active.configuration, context.domain);
  const reevaluated = evaluated.map((entry) => {
    const { server, condition, rule } = entry;
    // With `ipv4_first`, clients that have only IPv4 get a healthy spare, whatever happens to IPv6 in its region.
    const isSiteOut = regionsOut.has(server.region) && !(needsIpv4 && rule === 'weightless');
    return { ...entry, ...standingBesideOtherFamily(condition, fallbackOf(server, condition), isSiteOut, degradedFamily === 'A') };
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
  { now, active, domain, added, frozen }: CandidateContext,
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
    let { since } = decidingOf(servers[0].sources);
    const { address, region } = servers[0].server;
    const regions = [region];
    for (const each of servers) {
      since = Math.max(since, decidingOf(each.sources).since);
      weight = Math.min(weight, each.weight);
      baseWeight = Math.min(baseWeight, each.baseWeight);
      if (!regions.includes(each.server.region)) regions.push(each.server.region);
    }
    // A kept server gets no slow start: its checks fail and pass in turn, and its clients have nowhere else to go.
    const isRamped = tier === 'healthy' && servers[0].condition.verdict !== 'kept';
    return {
      address,
      family,
      tier,
      tierRank: rank,
      answers: tier !== undefined && rank === best,
      weight: isRamped ? rampedWeight(weight, rampMs, since, pausedAt(frozen, since) ?? now) : weight,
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
