/**
 * Adds up where the demand goes after each loss, and converts it to the unit of `weight` and `capacity`. Regions that share services carry
 * one load together: the sum of their weights, without regions that are only standbys. The demand decides how it is divided.
 *
 * Each host may be a region, so a loss lists only the regions that it changes. All others keep their present load.
 */

import { sumOf } from '../../base/lists.ts';
import { memoize } from '../../base/memoize.ts';
import type { Steps } from '../../base/steps.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { fullCapacityOf } from '../routing/region-health.ts';
import type { WeighedDemand } from './client-demand.ts';
import { type Flow, type Flows, flowFor, unservedShare } from './flows.ts';
import type { ServiceLosses } from './service-losses.ts';

export interface RegionLoad {
  readonly region: string;
  readonly shareBefore: number;
  readonly share: number;
  readonly load: number;
  /** Of its healthy servers; null: not configured. */
  readonly capacity: number | null;
  readonly overloaded: boolean;
}

export interface LossLoads {
  /** The lost region without any loss. */
  readonly present: RegionLoad;
  /** The load that it would have with all the demand; 0: not known. */
  readonly fullLoad: number;
  readonly shareUnserved: number;
  /** The remaining regions whose share the loss changes, in the order of the configuration. */
  readonly changed: readonly RegionLoad[];
}

/** Demand by client or by region. The region null is demand that no working server receives. */
type Amounts = Map<string | null, number>;

interface RegionTotals {
  /** The demand of its services, and two sums that are weighted by it. */
  demand: number;
  serverWeight: number;
  healthyShare: number;
  hasLoad: boolean;
  /** The regions that it shares services with, directly or not. */
  group: Set<string>;
  /** The demand that moves when the region is lost. */
  readonly moved: Amounts;
}

/** Lets a region whose services have no demand still have a mean. */
const demandMin = 1e-9;

/** The weights in answers have seven digits, so `overflow` fills a region only that exactly. */
const roundingMax = 1e-5;

/** By lost region, in the order of the configuration. */
export function* regionLoads(
  all: ReadonlyMap<string, ServiceLosses>,
  active: ActiveConfiguration,
  demand: WeighedDemand,
): Steps<ReadonlyMap<string, LossLoads>> {
  const similar = new Map<ServiceLosses, Amounts>();
  for (const [service, losses] of all) {
    const clients = similar.getOrInsertComputed(losses, (): Amounts => new Map());
    for (const [client, amount] of demand.services.get(service) ?? []) add(clients, client, amount);
    yield;
  }
  const now: Amounts = new Map();
  const totals = new Map<string, RegionTotals>();
  const demandOfFirst: Amounts = new Map();
  let total = 0;
  for (const [{ flows, losses }, clients] of similar) {
    const amount = sumOf([...clients.values()]);
    total += amount;
    route(now, flows, clients, 1, demand);
    add(demandOfFirst, losses[0]?.region ?? null, amount);
    for (const loss of losses) {
      const own = totals.getOrInsertComputed(loss.region, () => noTotals(loss.region));
      own.demand += amount + demandMin;
      own.serverWeight += (amount + demandMin) * loss.weight;
      own.healthyShare += (amount + demandMin) * loss.healthyShare;
      own.hasLoad ||= amount > 0 && !loss.isStandby;
      route(own.moved, loss.flows, clients, 1, demand);
      route(own.moved, flows, clients, -1, demand);
      const { group } = totals.get(losses[0]?.region ?? '') ?? own;
      const [smaller, larger] = group.size < own.group.size ? [group, own.group] : [own.group, group];
      if (amount > 0 && smaller !== larger) for (const region of smaller) (totals.get(region) as RegionTotals).group = larger.add(region);
      yield;
    }
  }

  const weightOf = (region: string): number => {
    const own = totals.get(region) as RegionTotals;
    return active.regions.get(region)?.weight ?? own.serverWeight / own.demand;
  };
  const shareOf = (amount: number): number => (total === 0 || amount < total * 1e-9 ? 0 : amount / total);
  const fullLoadOf = memoize((group: ReadonlySet<string>): number => {
    const members = [...group];
    const share = shareOf(sumOf(members.map((each) => demandOfFirst.get(each) ?? 0)));
    return share === 0 ? 0 : sumOf(members.filter((each) => totals.get(each)?.hasLoad).map(weightOf)) / share;
  });
  const regions = new Map<string | null, Pick<LossLoads, 'present' | 'fullLoad'> & { readonly order: number; readonly moved: Amounts }>();
  for (const { name: region, capacity: configured } of active.regions.values()) {
    const own = totals.get(region);
    if (own === undefined) continue;
    const capacity = configured === undefined ? null : (fullCapacityOf(weightOf(region), configured) * own.healthyShare) / own.demand;
    const [share, fullLoad] = [shareOf(now.get(region) ?? 0), fullLoadOf(own.group)];
    const present = { region, shareBefore: share, share, ...against(capacity, share * fullLoad) };
    yield void regions.set(region, { present, fullLoad, order: regions.size, moved: own.moved });
  }
  const result = new Map<string, LossLoads>();
  for (const { present: lost, fullLoad, moved } of regions.values()) {
    const after = (region: string | null): number => shareOf((now.get(region) ?? 0) + (moved.get(region) ?? 0));
    const changed = [...moved.keys()]
      .flatMap((region) => regions.get(region) ?? [])
      .filter(({ present }) => present !== lost && after(present.region) !== present.share)
      .sort((one, other) => one.order - other.order)
      .map(({ present, fullLoad }): RegionLoad => {
        const share = after(present.region);
        return { ...present, share, ...against(present.capacity, share * fullLoad) };
      });
    yield void result.set(lost.region, { present: lost, fullLoad, shareUnserved: after(null), changed });
  }
  return result;
}

/** All regions but the lost one, after its loss. `all`: their present loads. */
export function remainingRegions(all: readonly RegionLoad[], { present, changed }: LossLoads): readonly RegionLoad[] {
  const after = new Map(changed.map((own) => [own.region, own]));
  return all.filter((own) => own !== present).map((own) => after.get(own.region) ?? own);
}

function against(capacity: number | null, exact: number): Pick<RegionLoad, 'load' | 'capacity' | 'overloaded'> {
  const load = capacity !== null && Math.abs(exact - capacity) <= capacity * roundingMax ? capacity : exact;
  return { load, capacity, overloaded: capacity !== null && load > capacity };
}

function noTotals(region: string): RegionTotals {
  return { demand: 0, serverWeight: 0, healthyShare: 0, hasLoad: false, group: new Set([region]), moved: new Map() };
}

function add(amounts: Amounts, key: string | null, amount: number): void {
  amounts.set(key, (amounts.get(key) ?? 0) + amount);
}

function route(into: Amounts, flows: Flows, clients: Amounts, sign: 1 | -1, { parts }: WeighedDemand): void {
  const alike: Amounts = new Map();
  for (const [client, amount] of clients) {
    const flow = flowFor(flows, client);
    if (parts !== undefined && flow === flows[0]) {
      if (amount > 0) alike.set(client, amount);
      continue;
    }
    for (const [region, share] of flow.regions) add(into, region, sign * amount * share);
    add(into, null, sign * amount * unservedShare(flow));
  }
  if (parts !== undefined) routeByWeights(into, flows[0], alike, sign, parts);
}

/**
 * For clients of several regions that get the same answer. Their demand is a part of their region's weight, so it stays there as long as the
 * answer gives the region the share of its weight. What the region lacks of that share goes to those that have more than theirs.
 */
function routeByWeights(into: Amounts, flow: Flow, clients: Amounts, sign: 1 | -1, parts: ReadonlyMap<string | null, number>): void {
  const weightOf = (region: string | null): number => (clients.get(region) ?? 0) * (parts.get(region) ?? 0);
  const total = sumOf(Array.from(clients.keys(), weightOf));
  const shares: Amounts = new Map([...flow.regions, [null, unservedShare(flow)]]);
  let [leaving, lacking] = [0, 0];
  for (const [region, amount] of clients) {
    const usual = weightOf(region) / total;
    const lack = Math.max(0, usual - (shares.get(region) ?? 0));
    add(into, region, sign * amount * (1 - lack / usual));
    leaving += (amount * lack) / usual;
    lacking += lack;
  }
  if (lacking === 0) return;
  for (const [region, share] of shares) add(into, region, (sign * leaving * Math.max(0, share - weightOf(region) / total)) / lacking);
}
