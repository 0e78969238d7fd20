/**
 * Learns the regions that are nearest to each client network, from the round-trip times that agents measured on their connections. All
 * services with `learned_latency` share the result, so the token of one service must not be enough to move the clients of other services.
 * The measurements of an agent count only under this condition:
 *
 *     `latency_learning.services`   the agent proved the tokens of
 *     not set                       every service with `learned_latency`
 *     listed                        one of these services
 *
 * The regions of a network are ordered by latency. A small difference does not change the order:
 *
 *     measured                       order before   order
 *     eu 10 ms, us 95 ms             none           eu us
 *     eu 10 ms, us 9 ms              eu us          eu us: the difference is below 2 ms or 10 %
 *     eu 30 ms, us 9 ms              eu us          us eu
 *     eu 10 ms                       any            none: there is nothing to compare, so networks and countries decide
 *
 * An agent may report false latencies. So the latency of a region is the median of the values of its agents, and counts only if enough
 * agents have measured the network:
 *
 *     `min_agents`   agents in the region   needed
 *     n              any                    n
 *     not set        one                    1: the only agent of a region can attract clients to that region
 *     not set        several                2: no agent can attract clients alone
 *
 * While a region has too few measurements, a latency that an operator entered counts instead.
 */
import type { z } from 'zod';
import { memoize } from '../../base/memoize.ts';
import type { Mutable } from '../../base/mutable.ts';
import { type AddressBits, addressBits, clientPrefixes, networkText } from '../../base/network-bits.ts';
import { isSame } from '../../base/plain-data.ts';
import type { EventOf } from '../../events/event.ts';
import { latencyLearning } from '../../events/settings/overwatch.ts';
import { termsOfService } from '../agents/agent-terms.ts';
import { type Pin, type Trust, trusted } from '../agents/trust.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { hasProven } from '../configuration/wildcards.ts';
import type { Intent } from '../intent/intent.ts';
import { deleteOwners, type NetworkOwners, networksToEvict, setOwners } from './network-owners.ts';

export interface AgentLatency {
  readonly agent: string;
  readonly rttUs: number;
  readonly samples: number;
  readonly at: number;
}

export interface RegionLatency {
  readonly region: string;
  readonly rttUs: number;
}

export interface EnteredLatency extends RegionLatency {
  readonly samples: number;
  readonly at: number;
}

export interface NetworkLatency {
  readonly agents: readonly AgentLatency[];
  /** Of other agents, which have too few samples. They count only for groups. Omitted: none. */
  readonly early?: readonly AgentLatency[] | undefined;
  /** At most one for each region; omitted: none. */
  readonly entered?: readonly EnteredLatency[] | undefined;
  /** The nearest ones, nearest first. */
  readonly regions: readonly RegionLatency[];
}

/** By client network, the one without reports for the longest time first. Values are replaced and never changed. */
export type Latencies = ReadonlyMap<string, NetworkLatency>;

export const latencyLimits = {
  /** Client networks; see `network-owners.ts`. */
  networksMax: 100_000,
  /** Networks that are removed at once beyond the maximum, because finding them takes as long as finding one. */
  spareNetworks: 1_000,
  /** Age at which a measurement no longer counts. Agents repeat unchanged ones daily. */
  lifeMs: 7 * 86_400_000,
  /** A region precedes the nearest one before if it is nearer by both. */
  marginUs: 2_000,
  marginShare: 0.1,
  /** Regions that are kept for each network. */
  regionsMax: 4,
  /** Agents whose latest measurements are kept for each network. */
  agentsMax: 16,
} as const;

const learningDefaults = latencyLearning.parse({});

export function latencyLearningOf({ configuration }: Pick<ActiveConfiguration, 'configuration'>): z.output<typeof latencyLearning> {
  return configuration.overwatch.latency_learning ?? learningDefaults;
}

interface LatencySources {
  readonly configuration: ActiveConfiguration | undefined;
  readonly trust: Trust;
  readonly intent: Intent;
  /** These two must agree, so only `setNetwork` and `deleteNetwork` change networks, measurements and entered values. */
  readonly latencies: Mutable<Latencies>;
  readonly networkOwners: NetworkOwners;
}

interface LimitedSources extends LatencySources {
  readonly removedNetworks: RemovedNetworks;
}

export function evolveLatencies(sources: LimitedSources, event: EventOf<'latency.reported' | 'latency.sampled'>): void {
  const { type, data, at } = event;
  const { agent } = data;
  const regionOf = sourceRegions(sources);
  const orderRegions = regionOrder(sources, regionOf);
  const changed: string[] = [];
  for (const { network, rttUs, samples } of data.networks) {
    const stored = sources.latencies.get(network);
    const before = takeCurrent(sources, network, at);
    const added = { agent, rttUs, samples, at };
    if (type === 'latency.reported') {
      const early = before.early?.filter((each) => each.agent !== agent);
      setNetwork(sources, network, orderRegions(withLists(before, { agents: withMeasurement(before.agents, added, regionOf), early })));
      continue;
    }
    // After its restart an agent begins anew, and its earlier result stays until it has enough samples again.
    const hasResult = before.agents.some((each) => each.agent === agent);
    const after = hasResult ? before : withLists(before, { early: withMeasurement(before.early ?? [], added, regionOf) });
    const hasExpired = stored !== undefined && stored.agents.length > before.agents.length;
    setNetwork(sources, network, hasExpired ? orderRegions(after) : after);
    if (hasExpired) changed.push(network);
  }
  sources.removedNetworks.last = changed.concat(limitNetworks(sources, regionOf, orderRegions, at));
}

function setNetwork({ latencies, networkOwners }: LatencySources, network: string, latency: NetworkLatency): void {
  latencies.set(network, latency);
  setOwners(networkOwners, network, latency);
}

function deleteNetwork({ latencies, networkOwners }: LatencySources, network: string): void {
  if (latencies.delete(network)) deleteOwners(networkOwners, network);
}

function withMeasurement(before: readonly AgentLatency[], added: AgentLatency, regionOf: SourceRegions): readonly AgentLatency[] {
  // A spread would reserve room for a dozen more measurements in each network.
  const agents = before.filter(({ agent }) => agent !== added.agent).concat([added]);
  if (agents.length <= latencyLimits.agentsMax) return agents;
  // Agents that do not count must not displace those that do.
  const ignored = agents.findIndex(({ agent }) => regionOf(agent) === undefined);
  return agents.toSpliced(Math.max(0, ignored), 1);
}

type ChangedLists = { readonly [List in keyof NetworkLatency]?: NetworkLatency[List] | undefined };

/** Empty optional lists are omitted. A spread that adds a field would give each network its own hidden class in V8, which is slow. */
function withLists(before: NetworkLatency, changed: ChangedLists): NetworkLatency {
  const { agents = before.agents, early = before.early, entered = before.entered, regions = before.regions } = changed;
  const latency: { -readonly [List in keyof NetworkLatency]: NetworkLatency[List] } = { agents, regions };
  if (early?.length) latency.early = early;
  if (entered?.length) latency.entered = entered;
  return latency;
}

const withOnly = (latency: NetworkLatency, isKept: (measured: AgentLatency) => boolean): NetworkLatency =>
  latency.agents.every(isKept) && latency.early?.every(isKept) !== false
    ? latency
    : withLists(latency, { agents: latency.agents.filter(isKept), early: latency.early?.filter(isKept) });

const isEmpty = ({ agents, early, entered }: NetworkLatency): boolean =>
  agents.length === 0 && early === undefined && entered === undefined;

export function evolveEnteredLatency(sources: LatencySources, event: EventOf<'latency.entered' | 'latency.cleared'>): void {
  const { network, region } = event.data;
  const before = takeCurrent(sources, network, event.at);
  const entered = before.entered?.filter((each) => each.region !== region) ?? [];
  if (event.type === 'latency.entered') entered.push({ region, rttUs: event.data.rttUs, samples: event.data.samples, at: event.at });
  const after = withLists(before, { entered });
  if (!isEmpty(after)) setNetwork(sources, network, regionOrder(sources)(after));
}

/** Removes a network, so that it is the newest when it is set again. Returns it without the measurements that have expired. */
function takeCurrent(sources: LatencySources, network: string, now: number): NetworkLatency {
  const latency = sources.latencies.get(network) ?? { agents: [], regions: [] };
  deleteNetwork(sources, network);
  return withOnly(latency, ({ at }) => at > now - latencyLimits.lifeMs);
}

/** Numbers of networks that were removed from the table, and what the answer table needs to follow changes that no event names. */
export interface RemovedNetworks {
  expired: number;
  evicted: number;
  /** The networks whose measurements the last report, or the last removal of an agent, has removed. */
  last: readonly string[];
  /** How often a configuration has changed the order of networks. */
  reorderings: number;
}

/** Returns the networks that it has changed. Entered values do not expire. Their networks become the newest ones, so that the next report does not visit them again. */
function limitNetworks(sources: LimitedSources, regionOf: SourceRegions, orderRegions: RegionOrder, now: number): readonly string[] {
  const { latencies, removedNetworks: removed } = sources;
  const isCurrent = ({ at }: AgentLatency) => at > now - latencyLimits.lifeMs;
  const kept = new Map<string, NetworkLatency>();
  const expired: string[] = [];
  for (const [network, latency] of latencies) {
    if (latency.agents.some(isCurrent) || latency.early?.some(isCurrent)) break;
    deleteNetwork(sources, network);
    if (latency.agents.length > 0) expired.push(network);
    if (latency.entered === undefined) removed.expired += 1;
    else kept.set(network, orderRegions(withLists(latency, { agents: [], early: [] })));
  }
  for (const [network, latency] of kept) setNetwork(sources, network, latency);
  return latencies.size > latencyLimits.networksMax ? expired.concat(removeExcess(sources, regionOf)) : expired;
}

/** Returns the evicted networks, except for those with only early values, which the answer table does not contain. */
function removeExcess(sources: LimitedSources, regionOf: SourceRegions): readonly string[] {
  const { latencies, networkOwners, removedNetworks } = sources;
  const excess = latencies.size - latencyLimits.networksMax + latencyLimits.spareNetworks;
  const evicted = networksToEvict(networkOwners, excess, (agent) => regionOf(agent) !== undefined);
  const changed = evicted.filter((network) => networkOwners.byNetwork.get(network)?.length !== 0);
  for (const network of evicted) deleteNetwork(sources, network);
  removedNetworks.evicted += evicted.length;
  return changed;
}

/** Removes the measurements of an agent that is no longer trusted. */
export function removeLatenciesOf(sources: LimitedSources, agent: string): void {
  const orderRegions = regionOrder(sources);
  const isOther = (each: AgentLatency) => each.agent !== agent;
  const changed: string[] = [];
  for (const [network, latency] of sources.latencies) {
    const left = withOnly(latency, isOther);
    if (left === latency) continue;
    if (isEmpty(left)) deleteNetwork(sources, network);
    else setNetwork(sources, network, orderRegions(left));
    changed.push(network);
  }
  sources.removedNetworks.last = changed;
}

/** Takes a network with new values and its previous order. */
type RegionOrder = (latency: NetworkLatency) => NetworkLatency;

function regionOrder(sources: LatencySources, regionOf: SourceRegions = sourceRegions(sources)): RegionOrder {
  const countedIn = countedLatencies(sources, regionOf);
  return (latency) => {
    const regions = countedIn(latency).map(({ region, rttUs }) => ({ region, rttUs }));
    return withLists(latency, { regions: nearestFirst(regions, latency.regions[0]?.region) });
  };
}

/**
 * With an even number of agents, `rttUs` is the higher value in the middle and `lowUs` the lower one. So one of two agents can make
 * neither `rttUs` too low nor `lowUs` too high.
 */
export interface CountedLatency extends RegionLatency {
  readonly lowUs: number;
  /** Set if the value has only this agent, although its region needs two. Other networks of its group must then confirm it. */
  readonly soleAgent?: string;
}

/**
 * Returns a function that lists the latencies of a network that count. Implements the last truth table above. `forGroups`: early
 * values count too, and so does one of two agents.
 */
export function countedLatencies(
  { configuration, trust }: Pick<LatencySources, 'configuration' | 'trust'>,
  regionOf: SourceRegions,
  forGroups = false,
): (latency: NetworkLatency) => CountedLatency[] {
  const needed = configuration && latencyLearningOf(configuration).min_agents;
  const several = new Map<string, boolean>();
  const hasSeveral = (region: string) => several.getOrInsertComputed(region, () => hasSeveralSources(trust, regionOf, region));
  const isEnough = (region: string, agents: number) => (needed === undefined ? agents > 1 || !hasSeveral(region) : agents >= needed);
  return ({ agents, early, entered = [] }) => {
    const measured = forGroups && early !== undefined ? agents.concat(early) : agents;
    const regions = measured.map(({ agent }) => regionOf(agent));
    const counted: CountedLatency[] = [];
    for (let index = 0; index < regions.length; index += 1) {
      const region = regions[index];
      if (region === undefined || regions.indexOf(region) < index) continue;
      const isAlone = regions.lastIndexOf(region) === index;
      const all = isAlone ? [measured[index]!] : measured.filter((_, other) => regions[other] === region);
      sortShortList(all, (a, b) => a.rttUs - b.rttUs);
      const { rttUs, agent } = all[all.length >> 1]!;
      const lowUs = all[(all.length - 1) >> 1]!.rttUs;
      if (isEnough(region, all.length)) counted.push({ region, rttUs, lowUs });
      else if (forGroups && all.length === 1 && isEnough(region, 2) && !entered.some((each) => each.region === region))
        counted.push({ region, rttUs, lowUs, soleAgent: agent });
    }
    for (const { region, rttUs } of entered) {
      if (configuration?.regions.has(region) && !counted.some((each) => each.region === region))
        counted.push({ region, rttUs, lowUs: rttUs });
    }
    return counted;
  };
}

function nearestFirst(regions: RegionLatency[], nearestBefore: string | undefined): readonly RegionLatency[] {
  if (regions.length < 2) return [];
  sortShortList(regions, (a, b) => a.rttUs - b.rttUs || (a.region < b.region ? -1 : 1));
  const before = regions.find(({ region }) => region === nearestBefore);
  if (before !== undefined && !isClearlyLower(regions[0]!.rttUs, before.rttUs)) sortShortList(regions, (_, b) => (b === before ? 1 : 0));
  return regions.slice(0, latencyLimits.regionsMax);
}

/** A stable insertion sort. `sort` allocates a kilobyte for each call, and the garbage of a report would stall the thread. */
function sortShortList<T>(list: T[], compare: (a: T, b: T) => number): void {
  for (let next = 1; next < list.length; next += 1) {
    const item = list[next]!;
    let at = next;
    for (; at > 0 && compare(list[at - 1]!, item) > 0; at -= 1) list[at] = list[at - 1]!;
    list[at] = item;
  }
}

function hasSeveralSources(trust: Trust, regionOf: SourceRegions, region: string): boolean {
  let sources = 0;
  for (const pin of trust.values()) {
    if (pin.region !== region || regionOf(pin.agent) === undefined) continue;
    sources += 1;
    if (sources > 1) return true;
  }
  return false;
}

/** The services that use the latencies. */
export const learnedServicesOf = memoize(({ domains }: ActiveConfiguration): readonly string[] =>
  [...domains.values()].filter(({ routing_algorithm: algorithm }) => algorithm === 'learned_latency').map(({ name }) => name),
);

/** The region whose latency the agent measures; undefined: its measurements do not count. Implements the first truth table above. */
function regionOfSource(
  configuration: ActiveConfiguration | undefined,
  intent: Intent,
  pin: Pin | undefined,
  usedBy?: readonly string[],
): string | undefined {
  if (configuration === undefined || pin === undefined || !configuration.regions.has(pin.region)) return undefined;
  const learned = usedBy ?? learnedServicesOf(configuration);
  const isProven = (service: string) =>
    hasProven(configuration, pin, service) && termsOfService({ configuration, intent }, service) !== undefined;
  const isSource = latencyLearningOf(configuration).services?.some(isProven) ?? learned.every(isProven);
  return isSource && learned.length > 0 ? pin.region : undefined;
}

/** The region that each agent measures; undefined: it does not count. */
export type SourceRegions = (agent: string) => string | undefined;

/** Remembers the regions, because there may be a hundred thousand networks. `usedBy`: default: the services with `learned_latency`. */
export function sourceRegions(
  { configuration, trust, intent }: Pick<LatencySources, 'configuration' | 'trust' | 'intent'>,
  usedBy?: readonly string[],
): SourceRegions {
  const known = new Map<string, string | undefined>();
  return (agent) => {
    if (!known.has(agent)) known.set(agent, regionOfSource(configuration, intent, trusted(trust, agent), usedBy));
    return known.get(agent);
  };
}

/** Orders the regions again if other agents or entered values count with the new configuration. */
export function applyConfigurationToLatencies(sources: LimitedSources, before: ActiveConfiguration | undefined): void {
  const { configuration, trust, intent, latencies } = sources;
  if (latencies.size === 0) return;
  const minAgents = [before, configuration].map((active) => active && latencyLearningOf(active).min_agents);
  const hasSameAgents = [...trust.values()].every(
    (pin) => regionOfSource(before, intent, pin) === regionOfSource(configuration, intent, pin),
  );
  const hasSameSources = hasSameAgents && minAgents[0] === minAgents[1];
  if (hasSameSources && before?.regions === configuration?.regions) return;
  const orderRegions = regionOrder(sources);
  let isReordered = false;
  for (const [network, latency] of latencies) {
    if (hasSameSources && latency.entered === undefined) continue;
    const ordered = orderRegions(latency);
    latencies.set(network, ordered);
    isReordered ||= !isSame(ordered.regions, latency.regions);
  }
  if (isReordered) sources.removedNetworks.reorderings += 1;
}

/** Whether a latency is lower than another by more than the margin, or several. */
export function isClearlyLower(oneUs: number, otherUs: number, margins = 1): boolean {
  const { marginUs, marginShare } = latencyLimits;
  return oneUs + margins * Math.max(marginUs, marginShare * otherUs) < otherUs;
}

/** The client network of an address, as agents report it. */
export function clientNetworkOf(address: AddressBits): string {
  return networkText(address, clientPrefixes[address.bits]);
}

/** The latencies of the network of an address in canonical text; undefined: none was measured. */
export function latencyOf(latencies: Latencies, address: string): NetworkLatency | undefined {
  return latencies.get(clientNetworkOf(addressBits(address)));
}
