/** Three regions with checked servers, and demand for them. */
import type { NewEvent } from '../../src/events/event.ts';
import type { Configuration } from '../../src/events/settings/configuration.ts';
import type { Demand } from '../../src/projections/readiness/demand.ts';
import type { State } from '../../src/projections/state.ts';
import { a, app, at, b, c, checked, configurationOf, configured, server_networks, stateOf } from './given.ts';

export const local = 'local.example.com';
export const addresses = { eu: a, us: b, asia: c } as const;
type RegionName = keyof typeof addresses;
const nearest = { eu: ['us', 'asia'], us: ['eu', 'asia'], asia: ['us', 'eu'] };
const weights = { eu: 500, us: 300, asia: 200 };

export interface FleetWords extends Partial<Record<RegionName, object>> {
  readonly domain?: object;
  /** Adds `local`, which is only in asia. */
  readonly hasLocal?: boolean;
  readonly overwatch?: object;
}

/** Each region can carry all load. */
export function fleet(words: FleetWords = {}): Configuration {
  const names = Object.keys(addresses) as RegionName[];
  return configurationOf({
    overwatch: { server_networks, ...words.overwatch },
    dns: { zones: ['example.com'] },
    regions: names.map((name) => ({
      name,
      weight: weights[name],
      capacity: 1_000,
      nearest: nearest[name],
      health_check: { interval: '10s', timeout: '2s', failure_threshold: 3 },
      servers: [app, ...(words.hasLocal && name === 'asia' ? [local] : [])].map((service) => ({ service, address: addresses[name] })),
      ...words[name],
    })),
    domains: [
      { name: app, regions: names, routing_algorithm: 'geolocation', ttl: 30, ...words.domain },
      ...(words.hasLocal ? [{ name: local, regions: ['asia'] }] : []),
    ],
  });
}

export function passingChecks({ regions }: Configuration): NewEvent[] {
  return regions.flatMap(({ servers }) => servers.map(({ service, address }) => checked(address as string, 'ok', { service })));
}

export function healthyFleet(words: FleetWords = {}, ...later: readonly NewEvent[]): State {
  const configuration = fleet(words);
  return stateOf(at(1_000, ...configured(configuration), ...passingChecks(configuration)), at(2_000, ...later));
}

/** Of `app`. */
export function demandOf(queries: Readonly<Record<string, number>>, connections?: Readonly<Record<string, number>>): Demand {
  const own = {
    queries: Object.entries(queries).map(([client, count]) => ({ client, count })),
    ...(connections && { connections: new Map(Object.entries(connections)) }),
  };
  const period = { from: '2026-12-23T03:00:00.000Z', to: '2026-12-23T03:01:00.000Z' };
  return { ...period, overwatches: { included: ['test'], missing: [] }, services: new Map([[app, own]]) };
}

export const usualDemand = demandOf({ eu: 600, us: 300, asia: 100 });

export interface HostWords {
  readonly region?: object;
  readonly hasOneStandby?: boolean;
}

/** Names that fail over from `hostN` to `standbyN`. Each host is a region. */
export function hostFleet(count: number, { region, hasOneStandby }: HostWords = {}): Configuration {
  const servers = new Map<string, object[]>();
  const domains = Array.from({ length: count }, (_, index) => {
    const [name, regions] = [`n${index}.example.com`, [`host${index}`, `standby${hasOneStandby ? 0 : index}`]];
    for (const [side, each] of regions.entries())
      servers.getOrInsertComputed(each, () => []).push({ service: name, address: `127.${side + 1}.${index >> 8}.${index & 255}` });
    return { name, regions, routing_algorithm: 'failover' };
  });
  return configurationOf({
    overwatch: { server_networks },
    dns: { zones: ['example.com'] },
    regions: Array.from(servers, ([name, servers]) => ({ name, servers, ...region })),
    domains,
  } as never);
}

export function healthyHosts(count: number, words: HostWords = {}): State {
  const configuration = hostFleet(count, words);
  return stateOf(at(1_000, ...configured(configuration), ...passingChecks(configuration)));
}
