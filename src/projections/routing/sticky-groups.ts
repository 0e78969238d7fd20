/**
 * The steps of `sticky` before that to a server: a client is shifted or not, and then selects a region. It gets both families from there.
 *
 * A region is selected by the leading addresses of its servers, not by its name. So a client has the server that it would have if all
 * regions were one, and the IPv4 server that it would have without IPv6. Where a region keeps its share without a server, the address of
 * that server still leads its clients there, and no other client moves.
 *
 * Overflow changes no weight of a leader, because a region with more weight would take clients from all others. It adds detours instead.
 */

import { type AnswerSet, type AnswerVariant, type Detour, type Leader, mixedVariants, mixedWeight, selectable } from './answer-variants.ts';
import { byRegion, leadersOf, totalWeight } from './available-regions.ts';
import type { Pool, RoutedService, RoutingCandidate } from './routed-service.ts';

export interface StickyGroup {
  /** Undefined: it is the target of a shift, and the first group. */
  readonly region: string | undefined;
  readonly candidates: readonly RoutingCandidate[];
  readonly absent: readonly RoutingCandidate[];
}

function partsOf({ candidates, target, absent = [] }: Pool): readonly StickyGroup[] {
  if (target !== undefined) return [{ region: undefined, candidates, absent: [] }];
  return Array.from(byRegion(candidates), ([region, own]) => ({
    region,
    candidates: own,
    absent: absent.filter(({ regions, family }) => regions[0] === region && family === own[0]?.family),
  }));
}

const distinct = (all: readonly RoutingCandidate[]) => [...new Map(all.map((each) => [each.address, each])).values()];

/** A region may be in several pools. It keeps its share without a server only if it does so in each of them. */
export function stickyGroupsOf(pools: readonly Pool[]): readonly StickyGroup[] {
  const groups = Array.from(
    Map.groupBy(pools.flatMap(partsOf), ({ region }) => region),
    ([region, parts]) => ({
      region,
      candidates: distinct(parts.flatMap(({ candidates }) => candidates)),
      absent: parts.every(({ absent }) => absent.length > 0) ? distinct(parts.flatMap(({ absent }) => absent)) : [],
    }),
  );
  return [...groups.filter(({ region }) => region === undefined), ...groups.filter(({ region }) => region !== undefined)];
}

/** One variant for each leading address in each group, with its share of all clients. */
export function leadingAnswerSet(pools: readonly Pool[], groups: readonly StickyGroup[]): AnswerSet {
  const numbers = new Map(groups.map(({ region }, group) => [region, group]));
  const lists = pools.map((pool) => {
    const parts = partsOf(pool).map(({ region, candidates }) => ({ group: numbers.get(region) as number, leaders: leadersOf(candidates) }));
    const groupOf = new Map(parts.flatMap(({ group, leaders }) => leaders.map(({ address }) => [address, group] as const)));
    const variants = selectable(distinct(parts.flatMap(({ leaders }) => leaders))).map(({ address, weight }) => {
      return { addresses: [address], weight, group: groupOf.get(address) as number };
    });
    return { variants, share: pool.share };
  });
  return { selection: 'client', variants: lists.length === 1 ? (lists[0]?.variants ?? []) : mixedVariants(lists) };
}

/** `leading`: the variants of `leadingAnswerSet`. */
export function firstSteps(leading: readonly AnswerVariant[], groups: readonly StickyGroup[]): Pick<AnswerSet, 'leaders' | 'shifted'> {
  const all = leading.map(({ addresses: [address = ''], weight, group = 0 }): Leader => ({ address, weight, group }));
  const ofGroups = Map.groupBy(all, ({ group }) => group);
  const leaders = groups.flatMap((each, group) => (each.region === undefined ? [] : withAbsent(ofGroups.get(group) ?? [], each)));
  if (groups[0]?.region !== undefined) return { leaders };
  return { leaders, shifted: Number((totalWeight(ofGroups.get(0) ?? []) / totalWeight(all)).toFixed(5)) };
}

/** Replaces the leaders of `firstSteps`. Undefined: overflow has moved none of these clients. */
export function overflowSteps(
  { candidates }: RoutedService,
  pools: readonly Pool[],
  groups: readonly StickyGroup[],
): Pick<AnswerSet, 'leaders' | 'detours'> | undefined {
  const unshifted = pools.filter(({ target }) => target === undefined);
  if (unshifted.some(({ home }) => home === undefined) || unshifted.every(({ home, region }) => home === region)) return undefined;
  const servers = byRegion(candidates.filter(({ fullWeight = 0 }) => fullWeight > 0));
  const homes = [...Map.groupBy(unshifted, ({ home }) => home as string)];
  if (homes.some(([home]) => !servers.has(home))) return undefined;
  const [leaders, detours]: [Leader[], Detour[]] = [[], []];
  for (const [index, [home, own]] of homes.entries()) {
    const present = new Set(groups.find(({ region }) => region === home)?.candidates.map(({ address }) => address));
    const all = leadersOf(servers.get(home) ?? []).map(({ address, fullWeight: weight = 0 }) => {
      return { address, weight, group: 2 * index + Number(present.has(address)) };
    });
    const scale = (mixedWeight * totalShare(own)) / totalWeight(all);
    leaders.push(...all.map((leader) => ({ ...leader, weight: Math.max(1, Math.round(leader.weight * scale)) })));
    // The clients of servers that are out have to move anyway, so they leave the region first.
    const out = totalWeight(all.filter(({ address }) => !present.has(address))) / totalWeight(all);
    const ends = destinationsOf(own, home, groups);
    detours.push(...detoursWithin(ends, 2 * index, 0, out), ...detoursWithin(ends, 2 * index + 1, out, 1));
  }
  return { leaders, detours };
}

function totalShare(pools: readonly Pool[]): number {
  return pools.reduce((sum, { share }) => sum + share, 0);
}

type Destination = Omit<Detour, 'from'>;

/** Divides the clients of one home, from 0 to 1. Those who stay are last. */
function destinationsOf(pools: readonly Pool[], home: string, groups: readonly StickyGroup[]): readonly Destination[] {
  const regions = [...Map.groupBy(pools, ({ region }) => region)].sort(([one], [other]) => Number(one === home) - Number(other === home));
  let share = 0;
  return regions.map(([region, own]) => {
    share += totalShare(own);
    return { to: groups.findIndex((group) => group.region === region), limit: share / totalShare(pools) };
  });
}

/** For a group of leaders that has the clients from `start` to `end` of their home. */
function detoursWithin(destinations: readonly Destination[], from: number, start: number, end: number): readonly Detour[] {
  if (start === end) return [];
  const all = destinations.map(({ to, limit }) => ({ from, to, limit: Math.min(1, Number(((limit - start) / (end - start)).toFixed(6))) }));
  return all.filter(({ limit }, at) => limit > Math.max(0, all[at - 1]?.limit ?? 0));
}

/** Divides the weight of the leaders of a group among them and its absent servers. */
function withAbsent(leaders: readonly Leader[], { candidates, absent }: StickyGroup): readonly Leader[] {
  const [first] = leaders;
  const missing = absent.flatMap(({ address, fullWeight = 0 }) => (fullWeight > 0 ? [{ address, weight: fullWeight }] : []));
  if (first === undefined || missing.length === 0) return leaders;
  const present = totalWeight(leadersOf(candidates));
  const all = present + totalWeight(missing);
  const whole = (weight: number) => Math.max(1, Math.round(weight));
  return [
    ...leaders.map((leader) => ({ ...leader, weight: whole((leader.weight * present) / all) })),
    ...missing.map(({ address, weight }) => ({ address, weight: whole((totalWeight(leaders) * weight) / all), group: first.group })),
  ];
}
