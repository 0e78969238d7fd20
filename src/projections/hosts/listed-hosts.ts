/** The hosts as the API lists them. The dashboard computes the same list from a recorded log. */

import { formatTime } from '../../base/format-time.ts';
import { groupBy } from '../../base/maps.ts';
import type { Steps } from '../../base/steps.ts';
import { admittedReaders } from '../agents/log-readers.ts';
import { recordSetIn } from '../configuration/record-sets.ts';
import { addressesOfRecord } from '../configuration/removed-records.ts';
import { healthOf } from '../health/health.ts';
import { entriesOf } from '../intent/intent.ts';
import { effectiveStatusOf } from '../servers/effective-status.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { type SomeNames, someNames } from '../waits/drain-status.ts';
import { recordsAt } from './host-contents.ts';
import { hostRegions } from './host-regions.ts';
import { hostsOf, type NamedHost } from './hosts.ts';

/** `GET /hosts` describes the fields. */
export interface ListedHost {
  readonly name: string;
  readonly addresses: string[];
  readonly region?: string | undefined;
  readonly since: string;
  readonly overwatch: { readonly addresses: string[]; readonly moves_to: string[] | null } | null;
  readonly agents: string[];
  readonly log_readers?: string[] | undefined;
  readonly contents?:
    | { readonly services: SomeNames; readonly records: SomeNames; readonly servers: Record<string, number>; readonly failing: number }
    | undefined;
}

/** A server that has just been stopped is healthy until its failure threshold. */
function isFailing({ health }: State, { service, address, port }: Server): boolean {
  const known = healthOf(health, service, address, port);
  return known !== undefined && (known.status !== 'healthy' || !known.last.ok);
}

/** One service per step. */
export function* listedHosts(state: State, withContents: boolean): Steps<ListedHost[]> {
  const hosts = hostsOf(state);
  const owners = new Map(hosts.flatMap((host) => host.addresses.map((address) => [address, host] as const)));
  const contents = new Map<
    NamedHost | undefined,
    { services: string[]; records: string[]; servers: Record<string, number>; failing: number }
  >();
  const contentsOf = (address: string) =>
    contents.getOrInsertComputed(owners.get(address), () => ({ services: [], records: [], servers: {}, failing: 0 }));
  const servedSince = new Map<string, number>();
  for (const service of hosts.length === 0 ? [] : state.registry.keys()) {
    for (const server of [...serversOf(state.registry, service)].filter(({ address }) => owners.has(address))) {
      servedSince.set(server.address, Math.min(server.registeredAt, servedSince.get(server.address) ?? Infinity));
      if (!withContents) continue;
      const [{ services, servers }, { status }] = [contentsOf(server.address), effectiveStatusOf(state, server)];
      services.push(service);
      servers[status] = (servers[status] ?? 0) + 1;
      if (status === 'draining' && isFailing(state, server)) contentsOf(server.address).failing += 1;
    }
    yield;
  }
  for (const set of withContents ? recordsAt(state, new Set(owners.keys())) : []) {
    const records = recordSetIn(state.configuration?.configuration.dns.zones ?? [], set)?.records ?? [];
    for (const address of records.flatMap((record) => addressesOfRecord(record, state.dnsNames))) contentsOf(address).records.push(set);
  }
  const readers = groupBy(admittedReaders(state.intent), ({ addresses }) => [...new Set(addresses.map((address) => owners.get(address)))]);
  const regions = new Map(Array.from(hostRegions(state), ([region, host]) => [host, { region }]));
  return hosts.map((host) => {
    const { services = [], records = [], servers = {}, failing = 0 } = contents.get(host) ?? {};
    const ofLogs = readers.get(host)?.map(({ agent }) => agent);
    const listed = {
      ...encodeHost(host, sinceOf(host, servedSince, state)),
      ...regions.get(host.name),
      ...(ofLogs && { log_readers: ofLogs }),
    };
    return withContents
      ? { ...listed, contents: { services: someNames(services), records: someNames(records), servers, failing } }
      : listed;
  });
}

/** An address that moves to another host gets new servers there, or is announced by the overwatch of that host. */
function sinceOf({ addresses, overwatch, agents }: NamedHost, servedSince: ReadonlyMap<string, number>, { intent, trust }: State): number {
  const entries = overwatch?.member === undefined ? [] : entriesOf(intent, { section: 'peer', name: overwatch.member.fingerprint });
  return Math.max(
    ...addresses.map((address) => servedSince.get(address) ?? 0),
    ...entries.flatMap(({ setting, change }) => (setting === undefined || setting === 'planned' ? change.at : [])),
    ...agents.map((agent) => trust.get(agent)?.pinnedAt ?? 0),
  );
}

function encodeHost({ name, addresses, overwatch, agents }: NamedHost, since: number): ListedHost {
  const { announced = [], wanted = [] } = overwatch ?? {};
  const movesTo = String(announced) === String(wanted) ? null : [...wanted];
  return {
    name,
    addresses: [...addresses],
    since: formatTime(since),
    overwatch: overwatch ? { addresses: [...announced], moves_to: movesTo } : null,
    agents: [...agents],
  };
}
