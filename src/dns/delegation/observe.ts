/** Asks the servers of the parent for the delegation of a zone, and each nameserver what it serves. It judges nothing: see `compare.ts`. */
import type { Answer } from 'dns-packet';
import { canonicalAddress } from '../../base/values/addresses.ts';
import { deadlineSignal } from '../../platform/deadline-signal.ts';
import type { Host } from '../../platform/host/host.ts';
import { isInZone } from '../../projections/configuration/configuration.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { type DsSet, queryDs } from '../dnssec/keys/ds-query.ts';
import {
  type ConfiguredParents,
  dnsPort,
  findParent,
  type ParentResolver,
  resolveServer,
  systemResolver,
} from '../dnssec/keys/parent-check.ts';
import { type DnsResponse, type QueryResult, queryServer, type ServerAddress } from '../resolution/query-server.ts';
import { delegationLimits } from './limits.ts';
import type { Nameserver, OwnZone } from './own-zones.ts';

export interface Failure {
  readonly failure: string;
}

/** What one address of the parent publishes. */
export interface ParentView {
  readonly from: string;
  /** With their glue. None: the zone is not delegated. */
  readonly nameservers: readonly Nameserver[];
  /** The server answers for the zone itself, and these are the records of its copy. */
  readonly servesZone: boolean;
  /** The target of a CNAME in place of the delegation. */
  readonly alias?: string | undefined;
  readonly ds: DsSet | Failure;
}

export interface ObservedParent {
  /** Undefined: it was not found. */
  readonly zone: string | undefined;
  readonly views: readonly ParentView[];
  /** Why the parent was not found, or one of its nameservers has no address that responds. */
  readonly failures: readonly string[];
}

/** The response of a nameserver over one transport. `keys`: public keys in base64. */
export type Served =
  | Failure
  | { readonly lame: string }
  | { readonly nameservers: readonly Nameserver[]; readonly keys: readonly string[] };

export interface ObservedDelegation {
  readonly parent: ObservedParent;
  /** By name, for nameservers outside the zone: the addresses that the resolver returns. */
  readonly lookups: ReadonlyMap<string, readonly string[] | Failure>;
}

export interface Observation extends ObservedDelegation {
  /** By address. Those beyond the limit are missing. */
  readonly served: ReadonlyMap<string, { readonly udp: Served; readonly tcp: Served }>;
}

export interface ObserveOptions {
  readonly parents: ConfiguredParents;
  readonly resolver: ParentResolver;
  /** Queries that it cancels have failed. */
  readonly signal: AbortSignal;
}

/** Runs queries with the current resolvers of the host. All of them fail after `timeoutMs`, or at `stop`. */
export async function withQueries<T>(
  host: Host,
  parents: ConfiguredParents,
  timeoutMs: number,
  stop: AbortSignal,
  run: (options: ObserveOptions) => Promise<T>,
): Promise<T> {
  const signal = deadlineSignal(host.time, timeoutMs, stop);
  const system = systemResolver(host.network);
  const cancel = (): void => system.cancel();
  const unlessAborted = (method: keyof ParentResolver) => async (name: string) => {
    if (signal.aborted) throw new Error('no response in time');
    return system[method](name);
  };
  const resolver = { resolveNs: unlessAborted('resolveNs'), resolve4: unlessAborted('resolve4'), resolve6: unlessAborted('resolve6') };
  signal.addEventListener('abort', cancel);
  try {
    return await run({ parents, resolver, signal });
  } finally {
    signal.removeEventListener('abort', cancel);
  }
}

/** Where the parent sends resolvers. Never rejects. */
export async function observeDelegation(host: Host, zone: OwnZone, options: ObserveOptions): Promise<ObservedDelegation> {
  const parent = await observeParent(host, zone.name, options);
  const names = new Set(allNameservers(zone, parent).map(({ name }) => name));
  const outside = [...names].filter((name) => !isInZone(name, zone.name)).slice(0, delegationLimits.nameserversMax);
  return { parent, lookups: await mapOf(outside, (name) => lookUp(name, options.resolver)) };
}

function allNameservers(zone: OwnZone, { views }: ObservedParent): readonly Nameserver[] {
  return [zone, ...views].flatMap(({ nameservers }) => nameservers);
}

/** The same, with what each of the nameservers serves. Never rejects. */
export async function observe(host: Host, zone: OwnZone, options: ObserveOptions): Promise<Observation> {
  const { parent, lookups } = await observeDelegation(host, zone, options);
  const addresses = new Set(
    allNameservers(zone, parent).flatMap(({ name, addresses }) => [...addresses, ...foundAddresses(lookups, name)]),
  );
  const served = await mapOf([...addresses].slice(0, delegationLimits.addressesMax), async (address) => {
    const over = (overTcp: boolean): Promise<Served> => observeNameserver(host, address, zone.name, overTcp, options.signal);
    const [udp, tcp] = await Promise.all([over(false), over(true)]);
    return { udp, tcp };
  });
  return { parent, lookups, served };
}

export function foundAddresses(lookups: Observation['lookups'], name: string): readonly string[] {
  const found = lookups.get(name) ?? [];
  return 'failure' in found ? [] : found;
}

async function mapOf<T>(keys: readonly string[], read: (key: string) => Promise<T>): Promise<ReadonlyMap<string, T>> {
  return new Map(await Promise.all(keys.map(async (key) => [key, await read(key)] as const)));
}

async function lookUp(name: string, resolver: ParentResolver): Promise<readonly string[] | Failure> {
  try {
    return (await resolveServer(name, dnsPort, resolver)).flatMap(({ address }) => canonicalAddress(address) ?? []);
  } catch (error) {
    return { failure: (error as Error).message };
  }
}

/** A nameserver fails only if all its addresses fail, because this machine may lack IPv4 or IPv6. */
async function observeParent(host: Host, zone: string, { parents, resolver, signal }: ObserveOptions): Promise<ObservedParent> {
  const parent = await findParent(zone, parents, resolver).catch((error: Error): Failure => ({ failure: error.message }));
  if ('failure' in parent) return { zone: undefined, views: [], failures: [parent.failure] };
  const views: ParentView[] = [];
  const failures: string[] = [];
  const responses = parent.servers.map(({ addresses }) => Promise.all(addresses.map((server) => queryParent(host, server, zone, signal))));
  for (const [index, results] of (await Promise.all(responses)).entries()) {
    const usable = results.flatMap((result) => ('failure' in result ? [] : [result]));
    views.push(...usable);
    if (usable.length > 0) continue;
    const [first] = results;
    failures.push(first !== undefined && 'failure' in first ? first.failure : `${parent.servers[index]?.name}: no address`);
  }
  // Resolvers rotate the nameservers.
  return { zone: parent.zone, views: views.sort((a, b) => (a.from < b.from ? -1 : 1)), failures: failures.sort() };
}

async function queryParent(host: Host, server: ServerAddress, zone: string, signal: AbortSignal): Promise<ParentView | Failure> {
  const [response, ds] = await Promise.all([
    queryServer(host, server, { type: 'NS', name: zone }, { signal }),
    queryDs(host, server, zone, { signal }),
  ]);
  const from = endpointText(server.address, server.port);
  const referral = 'failure' in response ? response : referralOf(response, zone);
  if (!('failure' in referral)) return { from, ...referral, ds };
  return { failure: referral.failure.startsWith(from) ? referral.failure : `${from}: ${referral.failure}` };
}

/**
 *     response to the query for NS records          result
 *     rcode other than NOERROR, NXDOMAIN            failure
 *     authoritative, with NS records of the zone    the server has the zone itself
 *     authoritative, without                        not delegated
 *     a referral to the zone                        its nameservers and glue
 *     a referral to another zone                    failure: this is not the parent
 *     any other                                     failure, because it may come from a cache
 */
export function referralOf(response: DnsResponse, zone: string): Omit<ParentView, 'from' | 'ds'> | Failure {
  const { rcode, isAuthoritative, answers, authorities, additionals } = response;
  if (rcode !== 'NOERROR' && rcode !== 'NXDOMAIN') return { failure: `response code ${rcode}` };
  if (isAuthoritative) {
    const nameservers = nameserversIn(answers, additionals, zone);
    const [alias] = answers.flatMap((record) => (record.type === 'CNAME' && isAt(record, zone) ? [record.data] : []));
    return { nameservers, servesZone: nameservers.length > 0, alias };
  }
  const nameservers = answers.length > 0 ? [] : nameserversIn(authorities, additionals, zone);
  if (nameservers.length > 0) return { nameservers, servesZone: false };
  const other = authorities.find((record) => record.type === 'NS' && !isAt(record, zone));
  return { failure: other === undefined ? 'response is not authoritative' : `it is not the parent, and refers to ${other.name}` };
}

async function observeNameserver(host: Host, address: string, zone: string, overTcp: boolean, signal: AbortSignal): Promise<Served> {
  const query = (type: 'NS' | 'DNSKEY'): Promise<QueryResult> =>
    queryServer(host, { address, port: dnsPort }, { type, name: zone }, { signal, overTcp });
  const [ns, dnskey] = await Promise.all([query('NS'), query('DNSKEY')]);
  if ('failure' in ns) return ns;
  if (ns.rcode !== 'NOERROR') return { lame: `response code ${ns.rcode}` };
  const nameservers = nameserversIn(ns.answers, ns.additionals, zone);
  if (!ns.isAuthoritative || nameservers.length === 0) return { lame: 'the response is not authoritative for it' };
  if ('failure' in dnskey) return dnskey;
  const keys = dnskey.answers.flatMap((record) => (record.type === 'DNSKEY' ? [record.data.key.toString('base64')] : []));
  return { nameservers, keys };
}

const isAt = (record: Answer, name: string): boolean => record.name.toLowerCase() === name;

function nameserversIn(records: readonly Answer[], additionals: readonly Answer[], zone: string): readonly Nameserver[] {
  const names = records.flatMap((record) => (record.type === 'NS' && isAt(record, zone) ? [record.data.toLowerCase()] : []));
  const glueOf = (name: string): readonly string[] =>
    additionals.flatMap((record) =>
      (record.type === 'A' || record.type === 'AAAA') && isAt(record, name) ? [canonicalAddress(record.data) ?? record.data] : [],
    );
  return [...new Set(names)].sort().map((name) => ({ name, addresses: glueOf(name).toSorted() }));
}
