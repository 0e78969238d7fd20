/**
 * The regions at one moment, with their hosts. Unlike the overview, they count the servers of all services. The first row that applies
 * is the status of a region:
 *
 *     its servers                                 drain for all names   status
 *     none                                        any                   empty
 *     any                                         complete              drained
 *     as below, but peers reach them              any                   unknown
 *     none healthy, more failed than unknown      any                   down
 *     any                                         gradual               draining, returning
 *     some failed                                 none                  degraded
 *     some healthy                                none                  healthy
 *     all draining                                none                  drained
 *     otherwise                                   none                  unknown
 */

import { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import { mapInSteps, type Steps } from '../base/steps.ts';
import { isoTime } from '../base/values/scalars.ts';
import { healthStatuses } from '../base/values/vocabulary.ts';
import { listedRegions } from '../projections/hosts/host-regions.ts';
import { createKeptViews, type KeptViews } from '../projections/kept-views.ts';
import { effectiveStatusOf } from '../projections/servers/effective-status.ts';
import { plainStatusesOf } from '../projections/servers/plain-statuses.ts';
import { serversOf } from '../projections/servers/registry.ts';
import type { EffectiveStatus } from '../projections/servers/status.ts';
import { causeWords } from '../projections/situation/cause-text.ts';
import type { Causes } from '../projections/situation/causes.ts';
import type { State } from '../projections/state.ts';
import { allServices, drainOn, keptShare, type RegionDrain } from '../projections/traffic-moves/traffic-moves.ts';
import { causeSchema, encodeCause } from './problems/cause-shapes.ts';
import { notRunningField, recomputedField } from './shapes/moments.ts';

const hostsMax = 1_000;
const causesMax = 5;
const worstFirst = ['unhealthy', 'stale', 'unknown', 'draining', 'healthy'] as const;

const counts = z.record(z.enum(healthStatuses), z.int()).describe('Number of servers by status.');
type Counts = z.output<typeof counts>;

const hostSchema = z.strictObject({
  address: z.string(),
  agent: z.string().nullable(),
  servers: counts,
  status: z.enum(healthStatuses).describe('The worst of its servers.'),
  reason: z.string(),
  since: isoTime.describe('When the first of its servers received this status.'),
});

const regionSchema = z.strictObject({
  name: z.string(),
  status: z.enum(['down', 'degraded', 'drained', 'draining', 'returning', 'unknown', 'healthy', 'empty']),
  causes: z.array(causeSchema).describe(`The worst ${causesMax} of its failed servers. They may concern other regions too.`),
  drain: z
    .strictObject({ percent: z.number().describe('Share of its clients that it keeps.'), reason: z.string(), by: z.string().nullable() })
    .nullable()
    .describe('The drain or return for all names; null: none.'),
  names: z.int(),
  servers: counts,
  healthy_share: z.number().describe('The healthy part of the weights of its servers, from 0 to 1.'),
  weight: z.number().nullable().describe('As configured.'),
  capacity: z.union([z.number(), z.string()]).nullable().describe('As configured.'),
  host_count: z.int(),
  hosts: z.array(hostSchema).describe(`The worst ${hostsMax}. Empty without \`hosts\`.`),
});

export const regionSummariesSchema = z.strictObject({
  at: isoTime.describe('Time of the state.'),
  ...notRunningField,
  ...recomputedField,
  regions: z.array(regionSchema).describe('In the order of the configuration.'),
});
export type RegionSummaries = z.output<typeof regionSummariesSchema>;
export type RegionSummary = z.output<typeof regionSchema>;

type Hosts = Map<string, { readonly servers: Counts; agent: string | undefined; worst: EffectiveStatus }>;

interface Tally {
  readonly servers: Counts;
  hosts: number;
  /** Of the draining servers, those that have failed in their cluster. */
  unready: number;
  names: number;
  weight: number;
  healthyWeight: number;
}

const noServers = (): Counts => ({ healthy: 0, unhealthy: 0, draining: 0, stale: 0, unknown: 0 });
const emptyTally = (): Tally => ({ servers: noServers(), hosts: 0, unready: 0, names: 0, weight: 0, healthyWeight: 0 });
const worseFirst = (a: EffectiveStatus, b: EffectiveStatus) => worstFirst.indexOf(a.status) - worstFirst.indexOf(b.status);

/** `views`: of this state. */
export function* regionSummariesOf(
  state: State,
  judged: Causes,
  withHosts: boolean,
  views: KeptViews = createKeptViews(state),
): Steps<RegionSummaries> {
  const { causes, keysOfRegions } = judged;
  const hosts = withHosts ? yield* hostsOf(state) : undefined;
  yield* views.complete(plainStatusesOf);
  const tallies = views.ofAll(talliesOf);
  const ranks = new Map(causes.map(({ key }, rank) => [key, rank]));
  const listed = listedRegions(state).flatMap((name) => state.configuration?.regions.get(name) ?? []);
  const regions = yield* mapInSteps(listed, ({ name, weight, capacity }): RegionSummary => {
    const tally = tallies.get(name) ?? emptyTally();
    const drain = drainOn(state, name, allServices);
    const kept = keptShare(drain, state.at);
    const own = [...(keysOfRegions.get(name) ?? [])]
      .flatMap((key) => ranks.get(key) ?? [])
      .sort((a, b) => a - b)
      .flatMap((rank) => causes[rank] ?? []);
    const status = tally.hosts === 0 ? 'empty' : statusOf(tally, drain, kept);
    return {
      name,
      status: status === 'down' && own.some(({ event }) => event === 'overwatch_blind') ? 'unknown' : status,
      causes: own.slice(0, causesMax).map((cause) => encodeCause(cause, causeWords(state, cause, judged, { ...judged, views }))),
      drain: drain && kept < 1 ? { percent: Math.round(100 * kept), reason: drain.reason, by: drain.actor?.name ?? null } : null,
      names: tally.names,
      servers: tally.servers,
      healthy_share: tally.weight === 0 ? 0 : tally.healthyWeight / tally.weight,
      weight: weight ?? null,
      capacity: capacity ?? null,
      host_count: tally.hosts,
      hosts: encodeHosts(hosts?.get(name) ?? new Map()),
    };
  });
  return { at: formatTime(state.at), regions };
}

function talliesOf(views: KeptViews): ReadonlyMap<string, Tally> {
  const tallies = new Map<string, Tally & { readonly addresses: Set<string>; lastName: string }>();
  const create = () => ({ ...emptyTally(), addresses: new Set<string>(), lastName: '' });
  for (const { name, regions } of views.state.configuration?.domains.values() ?? []) {
    for (const { server, status, isUnready } of views.of(plainStatusesOf, name)) {
      if (!regions.includes(server.region)) continue;
      const tally = tallies.getOrInsertComputed(server.region, create);
      tally.hosts = tally.addresses.add(server.address).size;
      tally.servers[status] += 1;
      if (isUnready && server.weight > 0) tally.unready += 1;
      tally.weight += server.weight;
      if (status === 'healthy') tally.healthyWeight += server.weight;
      if (tally.lastName !== name) tally.names += 1;
      tally.lastName = name;
    }
  }
  return tallies;
}

/** By region, then by address. They are not kept, because each check may change a reason. */
function* hostsOf(state: State): Steps<ReadonlyMap<string, Hosts>> {
  const byRegion = new Map<string, Hosts>();
  for (const { name, regions } of state.configuration?.domains.values() ?? []) {
    for (const server of serversOf(state.registry, name)) {
      if (!regions.includes(server.region)) continue;
      const health = effectiveStatusOf(state, server);
      const hosts = byRegion.getOrInsertComputed(server.region, (): Hosts => new Map());
      const host = hosts.getOrInsertComputed(server.address, () => ({ servers: noServers(), agent: server.agent, worst: health }));
      host.servers[health.status] += 1;
      if ((worseFirst(health, host.worst) || health.since - host.worst.since) < 0) host.worst = health;
      host.agent ??= server.agent;
    }
    yield;
  }
  return byRegion;
}

/** Implements the table above. `kept`: the share of its clients that the drain leaves it. */
function statusOf({ servers, unready }: Tally, drain: RegionDrain | undefined, kept: number): RegionSummary['status'] {
  const { healthy, unhealthy, stale, unknown } = servers;
  const failed = unhealthy + stale + unready;
  if (kept === 0) return 'drained';
  if (healthy === 0 && failed > unknown) return 'down';
  if (kept < 1) return drain?.to === 0 ? 'draining' : 'returning';
  if (failed > 0) return 'degraded';
  if (healthy > 0) return 'healthy';
  return unknown === 0 ? 'drained' : 'unknown';
}

function encodeHosts(hosts: Hosts): RegionSummary['hosts'] {
  return [...hosts]
    .sort(([, a], [, b]) => worseFirst(a.worst, b.worst))
    .slice(0, hostsMax)
    .map(([address, { agent = null, servers, worst }]) => {
      return { address, agent, servers, status: worst.status, reason: worst.reason, since: formatTime(worst.since) };
    });
}
