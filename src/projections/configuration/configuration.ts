/** The active configuration, with lookup tables by name. */
import { createHash } from 'node:crypto';
import { createMemo, memoize } from '../../base/memoize.ts';
import { isSame, sorted } from '../../base/plain-data.ts';
import { runSteps, type Steps } from '../../base/steps.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { Region } from '../../events/settings/regions.ts';
import { type Neighbours, neighboursOf } from '../routing/nearest.ts';
import { type Endpoint, endpointText } from '../servers/endpoint.ts';
import { compactConfiguration, withoutServers } from './compact-configuration.ts';

export interface ActiveConfiguration {
  readonly configuration: Configuration;
  readonly digest: string;
  /** The event that applied it. */
  readonly position: number;
  readonly at: number;
  readonly domains: ReadonlyMap<string, Domain>;
  /** The domains that are derived from a wildcard, and not configured: `discovered-domains.ts`. */
  readonly derived: ReadonlySet<string>;
  /** alias -> the name of its domain. */
  readonly aliases: ReadonlyMap<string, string>;
  readonly regions: ReadonlyMap<string, Region>;
  /** The names of the served zones: the configured ones, or each domain as its own zone. */
  readonly zones: ReadonlySet<string>;
  /** The number of servers in the configuration. */
  readonly staticServers: number;
  /** service -> its servers in file order; see `fileOrderIn`. */
  readonly listed: ReadonlyMap<string, string>;
  /** service -> its servers with a DNS name, in file order, then the shared ones. Their addresses are in the state: `dns-names.ts`. */
  readonly named: ReadonlyMap<string, readonly NamedServer[]>;
  /** The names of the record sets that were set at run time: `record-sets.ts`. */
  readonly changedRecords: readonly string[];
  /** The same for the configuration file alone, without changes at run time: `runtime-changes.ts`. */
  readonly file: LookupTables;
}

type StaticServer = Region['servers'][number];

/** A server with a DNS name instead of an address. */
export interface NamedServer extends StaticServer {
  readonly dns_name: string;
  readonly region: string;
  /** Set if it was added at run time: `commands/servers/shared-names.ts`. */
  readonly isShared?: true;
}

/** The services of a configuration; none without a configuration. */
export function servicesOf(active: ActiveConfiguration | undefined): Iterable<string> {
  return active === undefined ? [] : active.domains.keys();
}

/** Adds the lookup tables to a configuration. */
export function activeConfigurationOf(applied: AppliedConfiguration): ActiveConfiguration {
  return runSteps(activeConfigurationInSteps(applied));
}

type AppliedConfiguration = Pick<ActiveConfiguration, 'configuration' | 'digest' | 'position' | 'at'>;

export function* activeConfigurationInSteps({ configuration, digest, position, at }: AppliedConfiguration): Steps<ActiveConfiguration> {
  const file = yield* lookupTablesOf(configuration);
  return { ...file, file, digest, position, at };
}

/** The names that DNS answers with the servers of a domain: its own, and its aliases. None behind a wildcard, which answers instead. */
export function namesOf({ name, aliases = [], behind }: Pick<Domain, 'name' | 'aliases' | 'behind'>): readonly string[] {
  return behind === undefined ? [name, ...aliases] : [];
}

/** Whether the name is the zone's own, or below it. */
export function isInZone(name: string, zone: string): boolean {
  return name === zone || name.endsWith(`.${zone}`);
}

/** The zone of a domain if no zones are configured. */
export function zoneOfDomain(domain: string): string {
  return domain.replace(/^\*\./, '');
}

/** Data that is derived from the configuration alone. */
export type LookupTables = Omit<ActiveConfiguration, 'digest' | 'position' | 'at' | 'file'>;

/** A configuration is validated before it is applied. The second step reuses the lookup tables of the first. */
const lookupTablesCache = createMemo<Configuration, LookupTables>();

function* lookupTablesOf(configuration: Configuration): Steps<LookupTables> {
  const known = lookupTablesCache.get(configuration);
  if (known !== undefined) return known;
  const compact = yield* compactConfiguration(configuration);
  const lookupTables: LookupTables = {
    ...namesIn(compact),
    staticServers: configuration.regions.reduce((sum, { servers }) => sum + servers.length, 0),
    listed: yield* listedIn(configuration.regions, compact.domains),
    named: yield* namedIn(configuration.regions),
    changedRecords: [],
    derived: new Set(),
  };
  return lookupTablesCache.keep(configuration, lookupTables);
}

/** The tables by name. */
export function namesIn(configuration: Configuration): Pick<LookupTables, 'configuration' | 'domains' | 'aliases' | 'regions' | 'zones'> {
  const { domains, regions, dns } = configuration;
  const [byName, aliases] = [new Map<string, Domain>(), new Map<string, string>()];
  for (const domain of domains) {
    byName.set(domain.name, domain);
    if (domain.aliases !== undefined) for (const alias of domain.aliases) aliases.set(alias, domain.name);
  }
  return {
    configuration,
    domains: byName,
    aliases,
    regions: new Map(regions.map((region) => [region.name, region])),
    zones: new Set(dns.zones.length > 0 ? dns.zones.map(({ name }) => name) : domains.flatMap(namesOf).map(zoneOfDomain)),
  };
}

/** Whether both have the same tables of names, which only changes of records at run time keep. */
export function differInRecordsOnly(one: ActiveConfiguration | undefined, other: ActiveConfiguration): boolean {
  return one?.domains === other.domains;
}

interface Change {
  readonly before: ReadonlyMap<string, Domain> | undefined;
  readonly services: readonly string[];
}

/** The last comparison of each configuration, for the same reason. */
const knownChanges = createMemo<Configuration, Change>();

/**
 * The services whose answers may change with another configuration. Changes of servers are excluded, because they have
 * their own events.
 */
export function servicesChanged(before: ActiveConfiguration | undefined, after: ActiveConfiguration): readonly string[] {
  return runSteps(servicesChangedInSteps(before, after));
}

/** The same in small steps. Applying the configuration afterwards reuses the result. */
export function* servicesChangedInSteps(before: ActiveConfiguration | undefined, after: ActiveConfiguration): Steps<readonly string[]> {
  if (differInRecordsOnly(before, after)) return [];
  const known = knownChanges.get(after.configuration);
  if (known !== undefined && known.before === before?.domains) return known.services;
  const services = yield* compare(before, after);
  knownChanges.keep(after.configuration, { before: before?.domains, services });
  return services;
}

/**
 *     difference                                 services
 *     a setting outside of regions and domains   all
 *     how clients of regions are served          all
 *     a setting of a region                      those with the region
 *     the domain, or its list of servers         the domain's service
 */
function* compare(before: ActiveConfiguration | undefined, after: ActiveConfiguration): Steps<readonly string[]> {
  const services = [...new Set([...(before?.domains.keys() ?? []), ...after.domains.keys()])];
  if (before === undefined || !haveSameSettings(before, after)) return services;
  const [regionsBefore, regions] = [regionTexts(before.configuration), regionTexts(after.configuration)];
  const isRegionSame = (name: string) => regionsBefore.get(name) === regions.get(name);
  // Servers are listed with the number of their region in the file.
  const [namesBefore, names] = [[...before.file.regions.keys()], [...after.file.regions.keys()]];
  const areNumbersSame = namesBefore.every((name, number) => names[number] === name || names[number] === undefined);
  const serversText = (text: string | undefined, regionNames: readonly string[]) =>
    areNumbersSame ? text : text?.replace(/@(\d+)/g, (_, number) => `@${JSON.stringify(regionNames[Number(number)])}`);
  const changed: string[] = [];
  for (const name of services) {
    const domain = after.domains.get(name);
    const isUnchanged =
      domain?.regions.every(isRegionSame) &&
      isSame(domain, before.domains.get(name)) &&
      isSame(cnameTargetsOf(before, name), cnameTargetsOf(after, name)) &&
      serversText(before.listed.get(name), namesBefore) === serversText(after.listed.get(name), names);
    if (!isUnchanged) changed.push(name);
    yield;
  }
  return changed;
}

/** Everything but domains and regions, except the settings of regions that concern clients of any service. */
function haveSameSettings(one: ActiveConfiguration, other: ActiveConfiguration): boolean {
  // Records that change at run time affect no service.
  const ofFile = ({ file }: ActiveConfiguration) => ({ ...file.configuration, domains: undefined, regions: undefined });
  const textOf = (active: ActiveConfiguration): string => {
    const { regions, dns } = active.configuration;
    const forClients = regions.map(({ name, allowed_regions, nearest, coordinates }) => ({ name, allowed_regions, nearest, coordinates }));
    const isUsed = forClients.some(({ allowed_regions, nearest, coordinates }) => allowed_regions ?? nearest ?? coordinates);
    const settings = one.file === other.file ? undefined : ofFile(active);
    return JSON.stringify(sorted({ settings, zones: dns.zones.map(({ name }) => name), ...(isUsed && { forClients }) }));
  };
  return textOf(one) === textOf(other);
}

/** By name, everything but the servers, as text. */
function regionTexts({ regions }: Configuration): ReadonlyMap<string, string> {
  return new Map(
    regions.map((region) => {
      return [region.name, JSON.stringify(sorted(withoutServers(region)))];
    }),
  );
}

/**
 * One string per service, ` ENDPOINT@REGION` for each server, with the index of the region, and ` DNS_NAME:PORT@REGION` for servers with
 * a DNS name. Maps would need ten times the memory.
 */
function* listedIn(regions: readonly Region[], domains: readonly Domain[]): Steps<ReadonlyMap<string, string>> {
  const names = new Map(domains.map(({ name }) => [name, name]));
  const listed = new Map<string, string[]>();
  for (const [number, { servers }] of regions.entries()) {
    for (const { service, address, dns_name: dnsName = '', port } of servers) {
      listed.getOrInsertComputed(names.get(service) ?? service, () => []).push(` ${endpointText(address ?? dnsName, port)}@${number}`);
      yield;
    }
  }
  // `join` creates a flat string; concatenation would keep the parts in memory.
  const texts = new Map<string, string>();
  for (const [service, endpoints] of listed) {
    texts.set(service, endpoints.concat(' ').join(''));
    yield;
  }
  return texts;
}

function* namedIn(regions: readonly Region[]): Steps<ReadonlyMap<string, readonly NamedServer[]>> {
  const named = new Map<string, NamedServer[]>();
  for (const { name: region, servers } of regions) {
    for (const server of servers) {
      const { service, dns_name } = server;
      if (dns_name !== undefined) named.getOrInsertComputed(service, () => []).push({ ...server, dns_name, region });
    }
    yield;
  }
  return named;
}

const noTargets: readonly string[] = [];

/** The DNS names of a service's servers with `answer: cname`. */
export function cnameTargetsOf({ named }: ActiveConfiguration, service: string): readonly string[] {
  return named.get(service)?.flatMap(({ dns_name: name, answer }) => (answer === 'cname' ? [name] : [])) ?? noTargets;
}

/** The servers of a service that the configuration lists with their addresses, as `endpointText`. */
export function listedEndpoints({ listed }: ActiveConfiguration, service: string): ReadonlySet<string> {
  return new Set((listed.get(service) ?? '').split(' ').map((text) => text.slice(0, text.lastIndexOf('@'))));
}

/**
 * Returns the position of a server in the file, among the servers of its service; undefined: the file does not list it in that region.
 * The addresses of a DNS name share its position.
 */
export function fileOrderIn(
  { listed, file }: ActiveConfiguration,
  service: string,
): (server: Endpoint & ServerLocation & { readonly dnsName?: string | undefined }) => number | undefined {
  const endpoints = new Map<string, { readonly index: number; readonly region: string | undefined }>();
  for (const [index, text] of (listed.get(service) ?? '').trim().split(' ').entries()) {
    const at = text.lastIndexOf('@');
    endpoints.set(text.slice(0, at), { index, region: file.configuration.regions[Number(text.slice(at + 1))]?.name });
  }
  return ({ address, dnsName, port, region }) => {
    const found = endpoints.get(endpointText(dnsName ?? address, port));
    return found?.region === region ? found?.index : undefined;
  };
}

const listedAddresses = memoize((active: ActiveConfiguration): ReadonlySet<string> => new Set(addressesIn(active)));

/** Whether the configuration lists a server at this address, for any service and port. */
export function listsAddress(active: ActiveConfiguration, address: string): boolean {
  return listedAddresses(active).has(address);
}

function* addressesIn({ listed }: ActiveConfiguration): Iterable<string> {
  for (const endpoints of listed.values()) {
    for (const [, bracketed, plain] of endpoints.matchAll(/ (?:\[([^\]]+)\]|([^:\s]+)):/g)) yield bracketed ?? plain ?? '';
  }
}

interface ServerLocation {
  readonly service: string;
  readonly region: string;
}

const neighboursAmong = memoize((regions: readonly Region[]) => neighboursOf(regions));

/** The regions that answer for clients of a region without available servers. */
export function neighboursIn({ configuration: { regions } }: ActiveConfiguration): Neighbours {
  return neighboursAmong(regions);
}

/** TTL of a domain's answers in seconds. */
export function ttlSecondsOf(configuration: Configuration, domain: Domain): number {
  return domain.ttl ?? configuration.dns.default_ttl;
}

/** The policy when no server is healthy, draining or unknown. */
export function fallbackPolicyOf(configuration: Configuration, domain: Domain): NonNullable<Domain['when_all_unhealthy']> {
  return (
    domain.when_all_unhealthy ??
    (configuration.dns.return_last_healthy && domain.fallback_cname === undefined ? 'last_healthy' : 'servfail')
  );
}

/** Whether `when_all_unhealthy` answers with failed servers. */
export function hasFallbackAddresses(configuration: Configuration, domain: Domain): boolean {
  return ['last_healthy', 'all'].includes(fallbackPolicyOf(configuration, domain));
}

/** The digest of a configuration: equal digests mean equal configurations. The input must not contain secrets. */
export function configurationDigest(configuration: Configuration): string {
  const hash = createHash('sha256');
  let text = '';
  const write = (piece: string): void => {
    text += piece;
    if (text.length < hashedAtOnce) return;
    hash.update(text);
    text = '';
  };
  writeSorted(write, configuration, 0);
  return hash.update(text).digest('hex');
}

/** Depth from which values are encoded as a whole; regions and domains are encoded one by one. */
const encodedWholeFrom = 4;
/** Characters: a call of the hash costs more than a short piece. */
const hashedAtOnce = 16_384;

/** As JSON with the keys of each object sorted. */
function writeSorted(write: (piece: string) => void, value: unknown, depth: number): void {
  if (depth === encodedWholeFrom || typeof value !== 'object' || value === null) write(JSON.stringify(sorted(value)));
  else if (Array.isArray(value)) {
    for (const [index, inner] of value.entries()) {
      write(index === 0 ? '[' : ',');
      writeSorted(write, inner, depth + 1);
    }
    write(value.length === 0 ? '[]' : ']');
  } else {
    // Numeric keys come first in any object, and therefore also in JSON.
    const entries = Object.entries(Object.fromEntries(sortedEntries(value)));
    for (const [index, [key, inner]] of entries.entries()) {
      write(`${index === 0 ? '{' : ','}${JSON.stringify(key)}:`);
      writeSorted(write, inner, depth + 1);
    }
    write(entries.length === 0 ? '{}' : '}');
  }
}

function sortedEntries(value: object): [string, unknown][] {
  const entries = Object.entries(value).filter(([, inner]) => inner !== undefined);
  return entries.sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Without the ACME keys that only this overwatch has. */
export function withoutLocalKeys(configuration: Configuration): Configuration {
  const { acme_keys: keys = [], ...dns } = configuration.dns;
  const shared = keys.filter(({ local }) => !local);
  return { ...configuration, dns: shared.length === 0 ? dns : { ...dns, acme_keys: shared } };
}
