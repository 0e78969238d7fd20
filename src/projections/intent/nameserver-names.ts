/**
 * The names `nsN.ZONE` that zones without `nameservers` give to the overwatches, and whatever else claims one of them. Resolvers need
 * their addresses for the whole zone. Commands reject a new claim (`commands/configuration/nameserver-guard.ts`). One that a stored
 * entry has, a file has at a start, or a join has overtaken, is left out of the served zones.
 *
 * Such a name is directly below its apex and exists, so neither a delegation above it nor a wildcard can take it.
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { StaticRecord, Zone } from '../../events/settings/zones.ts';
import { type ActiveConfiguration, namesOf } from '../configuration/configuration.ts';
import { hasRecordSet, recordsOfOwners } from '../configuration/record-sets.ts';
import type { Subject } from './intent.ts';
import { type Membership, membersOf } from './peers.ts';

export interface NameserverClaim extends Subject {
  /** The name of the nameserver, and its zone. */
  readonly host: string;
  readonly zone: string;
}

/** With those that are reserved for joining members. */
export function nameserverLabels(state: Membership): readonly string[] {
  const members = state.configuration?.configuration.overwatch.nameserver_address === undefined ? [] : membersOf(state);
  const labels = members.flatMap(({ nameserver }) => nameserver ?? []);
  return members.some(({ nameserver, address }) => nameserver && address) ? labels : [...new Set(['ns1', ...labels])];
}

export function nameserverClaims(active: ActiveConfiguration, labels: readonly string[]): readonly NameserverClaim[] {
  const { zones } = active.configuration.dns;
  return zones
    .filter(({ nameservers }) => nameservers.length === 0)
    .flatMap(({ name: zone }) => labels.map((label) => ({ host: `${label}.${zone}`, zone })))
    .flatMap((nameserver) => [...subjectsAt(nameserver.host, active)].map((subject) => ({ ...subject, ...nameserver })));
}

function* subjectsAt(host: string, { domains, aliases, zones, configuration }: ActiveConfiguration): Iterable<Subject> {
  const domain = domains.get(aliases.get(host) ?? host);
  if (domain !== undefined && namesOf(domain).includes(host)) yield { section: 'domain', name: domain.name };
  if (zones.has(host)) yield { section: 'zone', name: host };
  for (const name of [`${host} ALIAS`, `${host} CNAME`, `${host} NS`])
    if (hasRecordSet(configuration.dns.zones, name)) yield { section: 'record', name };
}

type Names = Pick<Configuration, 'dns' | 'domains'>;

/** A DS record has no function without its delegation. */
const claimingTypes: ReadonlySet<string> = new Set(['CNAME', 'NS', 'DS']);

/** The names in which the nameservers have their addresses. `served`: with the nameservers of the members. */
export function withoutClaims(served: Names, active: ActiveConfiguration, labels: readonly string[]): Names {
  const unlisted = active.configuration.dns.zones.filter(({ nameservers }) => nameservers.length === 0);
  const hosts = new Set(unlisted.flatMap(({ name }) => labels.map((label) => `${label}.${name}`)));
  if (hosts.size === 0) return served;
  const isClaiming = ({ name, aliases }: Names['domains'][number]) => hosts.has(name) || aliases?.some((alias) => hosts.has(alias));
  const claiming = served.domains.some(isClaiming) ? served.domains : undefined;
  const domains = claiming?.flatMap((domain) => {
    if (!namesOf(domain).some((each) => hosts.has(each))) return [domain];
    const [name, ...aliases] = namesOf(domain).filter((each) => !hosts.has(each));
    return name === undefined ? [] : [{ ...domain, name, aliases }];
  });
  const zones = served.dns.zones.map((zone) => {
    const claims = recordsOfOwners(zone, hosts).filter(({ type }) => claimingTypes.has(type));
    const added = hosts.has(zone.name) ? apexAddresses(zone.name, served.dns.zones) : [];
    if (claims.length + added.length === 0) return zone;
    return { ...zone, records: [...zone.records.filter((record) => !claims.includes(record)), ...added] };
  });
  return { dns: { ...served.dns, zones }, domains: domains ?? served.domains };
}

/** A zone with the name of a nameserver stays, and has its address. */
function apexAddresses(host: string, zones: readonly Zone[]): readonly StaticRecord[] {
  return zones
    .flatMap(({ nameservers }) => nameservers)
    .flatMap(({ name, address }) => (name === host && address !== undefined ? [address] : []))
    .map((address) => ({ name: '@', type: address.includes(':') ? 'AAAA' : 'A', address }));
}
