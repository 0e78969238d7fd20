/**
 * The addresses of the DNS names that the configuration lists as servers, and the servers that follow from them. The last known
 * addresses stay until a lookup returns others, so a failing resolver removes no server.
 */

import type { Mutable } from '../../base/mutable.ts';
import type { EventOf } from '../../events/event.ts';
import { familyOf } from '../answers/address-family.ts';
import { type ActiveConfiguration, listedEndpoints, type NamedServer } from '../configuration/configuration.ts';
import type { ClusterNames } from '../kubernetes/cluster-names.ts';
import { endpointText } from './endpoint.ts';
import { type Registry, type Server, serverOf } from './registry.ts';

export interface ResolvedName {
  /** Sorted as text; at least one. */
  readonly addresses: readonly string[];
  /** Whether lookups return a different part of them each time. */
  readonly rotates?: true | undefined;
  /** The event that recorded them. */
  readonly position: number;
  readonly at: number;
}

/** DNS name -> its addresses. Names without a successful lookup are missing. */
export type DnsNames = ReadonlyMap<string, ResolvedName>;

export function evolveDnsNames(names: Mutable<DnsNames>, { data, position, at }: EventOf<'dns_name.resolved'>): void {
  const { name, peer: _peer, ...resolved } = data;
  names.set(name, { position, at, ...resolved });
}

/** The DNS names of servers, each once. Also those of the file's domains that were removed at run time, because a reset needs them. */
export function dnsNamesIn(active: Pick<ActiveConfiguration, 'file' | 'named'> | undefined): ReadonlySet<string> {
  const lists = [...(active?.file.named.values() ?? []), ...(active?.named.values() ?? [])];
  return new Set(lists.flatMap((servers) => servers.map((server) => server.dns_name)));
}

/** The servers of a service with a DNS name that were added at run time. */
export function sharedNamesOf(active: Pick<ActiveConfiguration, 'named'> | undefined, service: string): readonly NamedServer[] {
  return active?.named.get(service)?.filter(({ isShared }) => isShared) ?? [];
}

/** Whether the server is an address of such a name. */
export const isOfSharedName = ({ source, dnsName }: Pick<Server, 'source' | 'dnsName'>): boolean =>
  source === 'api' && dnsName !== undefined;

/** Removes the names that neither the configuration nor a cluster has. */
export function removeUnusedNames(names: Mutable<DnsNames>, active: ActiveConfiguration, clusters: ClusterNames): void {
  if (names.size === 0) return;
  const ofClusters = [...clusters.values()].flatMap((reports) => [...reports.values()].flatMap(({ dnsNames }) => dnsNames));
  const used = new Set([...dnsNamesIn(active), ...ofClusters]);
  for (const name of names.keys()) if (!used.has(name)) names.delete(name);
}

export interface NamesAndServers {
  readonly dnsNames: DnsNames;
  readonly registry: Registry;
}

/** One address of a server with a DNS name. */
export interface ResolvedServer extends NamedServer {
  readonly address: string;
}

/**
 * The servers of a service that follow from the DNS names of the file:
 *
 *     address and port                         server
 *     also listed with its address             as listed there
 *     of several names, one of which has it    as that name has it, so that the owner of another name cannot take it
 *     of several names, none of which has it   as the first name in the file has it
 *     any other                                with the settings of the name, and its share of the weight
 *
 * `registry`: the present servers, which show the name that has an address.
 */
export function resolvedServersOf(
  active: ActiveConfiguration,
  { dnsNames, registry }: NamesAndServers,
  service: string,
): readonly ResolvedServer[] {
  const listed = listedEndpoints(active, service);
  const servers = new Map<string, ResolvedServer>();
  for (const named of active.named.get(service) ?? []) {
    if (named.isShared) continue;
    const { dns_name: name, port } = named;
    const addresses = dnsNames.get(name)?.addresses ?? [];
    for (const address of addresses) {
      const key = endpointText(address, port);
      if (listed.has(key)) continue;
      const first = servers.get(key);
      if (first !== undefined && serverOf(registry, service, address, port)?.dnsName !== name) continue;
      servers.set(key, { ...named, address, weight: sharedWeight(named.weight, addresses, address) });
    }
  }
  return [...servers.values()];
}

/** An equal part for each address of a family, because a client gets one family. Only a weight of 0 gives 0, which drains. */
export function sharedWeight(weight: number, addresses: readonly string[], address: string): number {
  const count = addresses.filter((other) => familyOf(other) === familyOf(address)).length;
  return weight === 0 ? 0 : Math.max(1, Math.round(weight / count));
}

interface WeightedCandidate {
  readonly answers: boolean;
  readonly weight: number;
  readonly servers: readonly [{ readonly server: { readonly dnsName: string | undefined } }, ...unknown[]];
}

/**
 * Passes the weight of addresses that are not answered to the others of the same DNS name. `candidates`: of one address family.
 *
 *     addresses of a name with weight 100   weights
 *     a, b, c and d are answered            25 each
 *     a and b are answered                  50 each
 *     none is answered                      unchanged
 */
export function withFullWeightOfNames<C extends WeightedCandidate>(candidates: readonly C[]): readonly C[] {
  const counts = new Map<string, { all: number; answered: number }>();
  for (const { answers, servers } of candidates) {
    const { dnsName } = servers[0].server;
    if (dnsName === undefined) continue;
    const count = counts.getOrInsertComputed(dnsName, () => ({ all: 0, answered: 0 }));
    count.all += 1;
    if (answers) count.answered += 1;
  }
  if (counts.size === 0) return candidates;
  return candidates.map((candidate) => {
    const { all, answered } = counts.get(candidate.servers[0].server.dnsName ?? '') ?? { all: 0, answered: 0 };
    const isUnchanged = !candidate.answers || candidate.weight === 0 || answered === 0 || answered === all;
    return isUnchanged ? candidate : { ...candidate, weight: Math.round((candidate.weight * all) / answered) };
  });
}
