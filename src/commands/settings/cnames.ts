/**
 * Validates domains that may answer with a CNAME, by a server with `answer: cname` or by `fallback_cname`. A CNAME excludes all other
 * records at its name (RFC 1034 section 3.6.2, RFC 2181 section 10.1):
 *
 *     the domain or one of its aliases                problem
 *     is the apex of a zone, or has other records     error
 *     routes its address families independently       error: a resolver applies the CNAME of one family to the other
 *     is reached again from its `fallback_cname`      error: a loop
 *     is `behind` a wildcard                          warning: DNS answers with the proxies
 *     is published as records to another provider     warning: publishers write only addresses
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { publishedZones } from '../../events/settings/publishers.ts';
import { areFamiliesIndependent } from '../../projections/answers/family-groups.ts';
import { isInZone, namesOf, zoneOfDomain } from '../../projections/configuration/configuration.ts';
import { ownerName } from '../../projections/configuration/record-sets.ts';
import { domainBehind } from './dns-names.ts';
import { type ConfigurationPath, type ConfigurationProblem, error, warning } from './problem.ts';

export function* cnameProblems(configuration: Configuration): Iterable<ConfigurationProblem> {
  const { regions, domains } = configuration;
  /** Service -> the setting of one of its CNAME servers. */
  const ofServers = new Map<string, ConfigurationPath>();
  /** By service and DNS name. */
  const answers = new Map<string, string>();
  for (const [regionIndex, { servers }] of regions.entries()) {
    for (const [index, { service, dns_name: name, answer = 'addresses' }] of servers.entries()) {
      if (name === undefined && answer === 'addresses') continue;
      const path = ['regions', regionIndex, 'servers', index, 'answer'];
      const key = `${service} ${name}`;
      if (name === undefined) yield error(path, 'a CNAME needs a name as its target', 'write dns_name instead of address');
      else if ((answers.get(key) ?? answer) !== answer)
        yield error(path, `${service} has ${name} both as a CNAME and with its addresses`, 'use the same answer for both servers');
      else if (answer === 'cname') ofServers.set(service, path);
      answers.set(key, answer);
    }
  }
  const byName = new Map<string, ConfigurationPath>();
  for (const [index, domain] of domains.entries()) {
    const ofServer = ofServers.get(domain.name);
    if (domain.fallback_cname === undefined && ofServer === undefined) continue;
    const path = domain.fallback_cname === undefined ? (ofServer as ConfigurationPath) : ['domains', index, 'fallback_cname'];
    for (const name of namesOf(domain)) byName.set(name, path);
    if (domain.behind !== undefined) {
      yield warning(path, `ignored: DNS answers for ${domain.name} with the proxies of ${domain.behind}`, 'remove it');
    } else if (ofServer !== undefined && areFamiliesIndependent(configuration, domain)) {
      const message = `${domain.name} has a CNAME server, which applies to both address families`;
      yield error(['domains', index, 'address_families'], message, 'set address_families: together', ofServer);
    }
    yield* nameProblems(configuration, domain, index, path);
  }
  if (byName.size === 0) return;
  yield* recordProblems(configuration, byName);
  yield* loops(configuration);
}

function* nameProblems(
  { dns, publishers }: Configuration,
  domain: Domain,
  index: number,
  path: ConfigurationPath,
): Iterable<ConfigurationProblem> {
  for (const name of namesOf(domain)) {
    if (dns.zones.length === 0 ? zoneOfDomain(name) === name : dns.zones.some((zone) => zone.name === name)) {
      const remedy =
        dns.zones.length === 0 ? 'add the zone above it to dns.zones' : 'use a name below it, or a load-balanced name with addresses';
      const at = ['domains', index, name === domain.name ? 'name' : 'aliases'];
      yield error(at, `${name} is the apex of a zone, which cannot answer with a CNAME`, remedy, path);
    }
    if (publishedZones(publishers).some(({ settings }) => isInZone(name, settings.zone) && (settings.names?.includes(name) ?? true))) {
      const message = `publishers write no CNAME for ${name}: they use the addresses of CNAME servers, and ignore fallback_cname`;
      yield warning(path, message, 'delegate the name to the overwatches, unless this is intended');
    }
  }
}

/** `names`: with the setting that makes them a CNAME. */
function* recordProblems({ dns }: Configuration, names: ReadonlyMap<string, ConfigurationPath>): Iterable<ConfigurationProblem> {
  for (const [zoneIndex, zone] of dns.zones.entries()) {
    for (const [index, record] of zone.records.entries()) {
      const path = ['dns', 'zones', zoneIndex, 'records', index];
      const owner = ownerName(record.name, zone.name);
      if (names.has(owner) && owner !== zone.name) {
        const message = `${owner} may answer with a CNAME, which excludes all other records`;
        yield error([...path, 'type'], message, 'remove the record, or the CNAME of the name', names.get(owner));
      }
      if ((record.type === 'MX' || record.type === 'NS' || record.type === 'SRV') && names.has(record.target)) {
        const message = `${record.target} may answer with a CNAME, but the target of ${record.type} records must not be an alias`;
        yield warning([...path, 'target'], message, 'use a name that always has addresses', names.get(record.target));
      }
    }
  }
}

/** The targets of servers never lead to a domain: `dns-names.ts`. */
function* loops(configuration: Configuration): Iterable<ConfigurationProblem> {
  const nameBehind = domainBehind(configuration);
  const domains = new Map(configuration.domains.flatMap((domain) => namesOf(domain).map((name) => [name, domain] as const)));
  const next = ({ fallback_cname: target }: Domain) => (target === undefined ? undefined : domains.get(nameBehind(target) ?? ''));
  for (const [index, domain] of configuration.domains.entries()) {
    const { name, fallback_cname: target } = domain;
    if (target === undefined) continue;
    const path = ['domains', index, 'fallback_cname'];
    if (/(?:^|\.)\d+$/.test(target))
      yield error(
        path,
        `a CNAME needs a name, but ${target} is an address`,
        'write a DNS name, or add the address as a server of the last region',
      );
    else if (!target.includes('.'))
      yield error(path, `targets must be fully qualified, but ${target} has only one label`, 'write it with its zone');
    const seen = new Set<Domain>();
    for (let each = next(domain); each !== undefined && !seen.has(each); each = next(each)) seen.add(each);
    if (seen.has(domain)) yield error(path, `${target} leads back to ${name}, so resolvers would loop`, 'use a name with other servers');
  }
}
