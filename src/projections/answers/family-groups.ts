/**
 * Prepares the candidates of a service for routing. Both address families are routed as one group, so that they lead to the same region;
 * with `address_families: independent`, each is a group of its own. With `ipv4_first`, A queries may get a plan of their own.
 */

import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { AddedServers } from '../agents/added-servers.ts';
import type { ClientView } from '../clients/client-views.ts';
import { type ActiveConfiguration, neighboursIn } from '../configuration/configuration.ts';
import { type Condition, summaryOf } from '../decision/condition.ts';
import { ranks } from '../decision/ranks.ts';
import { availableRegions } from '../routing/available-regions.ts';
import { mayLackIpv4, withBorrowedIpv4 } from '../routing/borrowed-ipv4.ts';
import { planService } from '../routing/plan.ts';
import { isWeak, regionHealthOf } from '../routing/region-health.ts';
import type { Plan, RoutedService, RoutedView, RoutingCandidate, Shift } from '../routing/routed-service.ts';
import { canOverflow, leftRegions } from '../routing/select-regions.ts';
import { withFullWeightOfNames } from '../servers/dns-names.ts';
import type { Server } from '../servers/registry.ts';
import { type ActiveShift, hasOnePrimary, type Moves } from '../traffic-moves/traffic-moves.ts';
import { type Family, families } from './address-family.ts';

export interface GroupedCandidate extends RoutingCandidate {
  /** Set if clients leave or pass over its regions because of `min_healthy_share`: the healthy share of the region. */
  readonly leftAtShare?: number;
  readonly servers: readonly [GroupedServer, ...GroupedServer[]];
}

interface GroupedServer {
  readonly server: Server;
  readonly condition: Condition;
  readonly rule: string;
}

export interface FamilyGroup<C extends GroupedCandidate = GroupedCandidate> extends RoutedService {
  readonly candidates: readonly C[];
  readonly borrowsIpv4: boolean;
}

export function addressFamiliesOf({ dns }: Pick<Configuration, 'dns'>, domain: Domain): NonNullable<Domain['address_families']> {
  return domain.address_families ?? dns.address_families ?? 'together';
}

export function areFamiliesIndependent(configuration: Pick<Configuration, 'dns'>, domain: Domain): boolean {
  return addressFamiliesOf(configuration, domain) === 'independent';
}

/** Whether A comes from another region if the selected one has only IPv6. With `failback: manual`, that would be a second primary. */
export function borrowsIpv4(configuration: Pick<Configuration, 'dns'>, domain: Domain): boolean {
  return addressFamiliesOf(configuration, domain) === 'ipv4_first' && !hasOnePrimary(domain);
}

export interface GroupContext {
  readonly active: ActiveConfiguration;
  readonly domain: Domain;
  readonly added: AddedServers;
}

/** Returns one group with both families, or the group of IPv4 and then the group of IPv6. */
export function familyGroupsOf<C extends GroupedCandidate>(
  { active, domain, added }: GroupContext,
  { A, AAAA }: Readonly<Record<Family, readonly C[]>>,
  primary: RoutedService['primary'],
): readonly FamilyGroup<C>[] {
  const { configuration, regions } = active;
  const groupOf = (first: readonly C[], second: readonly C[] = []): FamilyGroup<C> =>
    withJoinedHosts({
      domain,
      candidates: withFullWeightOfNames(first).concat(withFullWeightOfNames(second)),
      regions,
      health: regionHealthOf({ candidates: withLastCapacity(domain, first.concat(second)), domain, regions }),
      defaultRegion: configuration.overwatch.geolocation.default_region,
      neighbours: neighboursIn(active),
      primary,
      addedPercentMax: added.maxShare,
      borrowsIpv4: borrowsIpv4(configuration, domain),
    });
  return areFamiliesIndependent(configuration, domain) ? [groupOf(A), groupOf(AAAA)] : [groupOf(A, AAAA)];
}

/**
 * While no server is healthy, overflow counts the servers that were healthy last. Otherwise a firewall that blocks the checks would return
 * all clients to a weakened region.
 */
function withLastCapacity(domain: Domain, candidates: readonly RoutingCandidate[]): readonly RoutingCandidate[] {
  if (domain.overflow !== 'proportional' || !canOverflow(domain)) return candidates;
  if (candidates.some(({ tierRank }) => tierRank < ranks.healthyLast)) return candidates;
  return candidates.map((each) => (each.tierRank === ranks.healthyLast ? { ...each, tierRank: ranks.healthy } : each));
}

/** A client that has both addresses finds the host that works, so one answer has them all, whatever the algorithm. */
function withJoinedHosts<C extends GroupedCandidate>(group: FamilyGroup<C>): FamilyGroup<C> {
  const has = (rule: string, family?: Family): boolean =>
    group.candidates.some((each) => each.answers && each.servers[0].rule === rule && (family ?? each.family) === each.family);
  const isJoined = families.some((family) => has('responds', family) && has('healthy-last', family));
  if (!has('cut-off') && !isJoined) return withLeftRegions(group);
  const domain: RoutedService['domain'] = { ...group.domain, routing_algorithm: 'round-robin', answers: 'all', overflow: undefined };
  return { ...group, domain, regions: new Map(), health: new Map() };
}

/** Marks the effect of `min_healthy_share` in the candidates, for the failover state and for explanations. */
function withLeftRegions<C extends GroupedCandidate>(group: FamilyGroup<C>): FamilyGroup<C> {
  if (group.health.size === 0) return group;
  const left = leftRegions(group, availableRegions(group));
  const candidates = group.candidates.map((candidate) => {
    const health = candidate.regions.flatMap((region) => group.health.get(region) ?? []);
    const isLeft = candidate.regions.every((region) => left.has(region));
    return {
      ...candidate,
      since: Math.max(candidate.since, ...health.map(({ since }) => since)),
      ...(isLeft && { leftAtShare: Math.max(0, ...health.map(({ share }) => share)) }),
    };
  });
  return { ...group, candidates };
}

export interface GroupedView<C extends GroupedCandidate = GroupedCandidate> extends ClientView {
  readonly groups: readonly FamilyGroup<C>[];
}

/** Returns one plan for both families, or the plan for A and then the plan for AAAA. Each plan has all views. */
export function plansOf(views: readonly GroupedView[], { kept, shift }: Moves): readonly Plan[] {
  const planOf = (groupIn: (groups: GroupedView['groups']) => FamilyGroup | undefined): Plan => {
    const routed = views.map(({ clients, groups }): RoutedView => {
      const service = groupIn(groups) as FamilyGroup;
      return { service, clients, shift: shift && { ...targetIn(service, shift.to), share: shift.share } };
    });
    return planService(routed, kept);
  };
  const plans = (views[0]?.groups ?? []).map((_, at) => planOf((groups) => groups[at]));
  if (!views.some(({ groups: [group] }) => group?.borrowsIpv4 && mayLackIpv4(group))) return plans;
  const ofIpv4 = planOf(([group]) => group && { ...group, candidates: group.candidates.filter(({ family }) => family === 'A') });
  return [withBorrowedIpv4(plans[0] as Plan, ofIpv4), ...plans];
}

/**
 * Like a region, the target of a shift gets no clients if only its IPv6 addresses work, or if it is below `min_healthy_share`. If all its
 * servers have weight 0, they count nevertheless, because a canary has no clients before its shift.
 */
export function targetIn(group: FamilyGroup, to: ActiveShift['to']): Omit<Shift, 'share'> {
  const isServer = 'addresses' in to;
  const named = group.candidates.filter(({ address, regions }) =>
    isServer ? to.addresses.includes(address) : regions.includes(to.region),
  );
  const hasWeight = named.some(({ fullWeight = 0 }) => fullWeight > 0);
  const healthy = named.filter(({ tierRank, fullWeight, servers }) =>
    hasWeight ? tierRank === 0 : fullWeight === 0 && servers.every(({ condition }) => summaryOf(condition) === 'working'),
  );
  const isOut = healthy[0]?.family !== named[0]?.family || (!isServer && hasWeight && isWeak(group, to.region));
  const target = isOut ? [] : healthy.map((each) => ({ ...each, answers: true, tierRank: 0 }));
  return { addresses: new Set(named.map(({ address }) => address)), target, region: isServer ? undefined : to.region };
}
