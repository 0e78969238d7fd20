/**
 * Compares what each nameserver of a zone serves with what this node serves. Pure. Silence is no difference: it may be a fault of the
 * network of this node.
 *
 *     the name of a nameserver                                  finding
 *     has no known address, or the resolver fails               address-unknown
 *     is an alias                                               nameserver-alias; only-aliases if all are
 *     is outside the zone, and has no or other addresses        nameserver-address-differs
 *
 *     one of its addresses                                      finding
 *     responds over neither UDP nor TCP                         address-unreachable; nameserver-unreachable if none responds
 *     responds without authority, or with an error              nameserver-lame
 *     responds over one of them                                 nameserver-without-udp, nameserver-without-tcp
 *     has other NS records, or other addresses for them         nameserver-other-records
 *     lacks the active key of a signed zone                     nameserver-other-key
 */
import { isInZone } from '../../projections/configuration/configuration.ts';
import { activeKeyOf } from '../../projections/keys/key-rotation.ts';
import { firstOf } from '../../projections/problems/words.ts';
import type { Finding } from './findings.ts';
import { foundAddresses, type Observation, type Served } from './observe.ts';
import { addressesIn, type Nameserver, type OwnZone } from './own-zones.ts';
import { addressRecords } from './record-texts.ts';

export function compareNameservers(zone: OwnZone, { lookups, aliases, served }: Observation): readonly Finding[] {
  const notAsked = { failure: 'not asked, because the zone has too many addresses' };
  return zone.nameservers.flatMap((nameserver) => {
    const addresses = [...new Set([...nameserver.addresses, ...foundAddresses(lookups, nameserver.name)])];
    const responses = addresses.map((address) => ({ address, ...(served.get(address) ?? { udp: notAsked, tcp: notAsked }) }));
    const isSilent = responses.every(({ udp, tcp }) => 'failure' in udp && 'failure' in tcp);
    return [
      ...compareAlias(zone, nameserver.name, aliases),
      ...compareName(zone, nameserver, lookups),
      ...responses.flatMap(({ address, udp, tcp }) => compareAddress(zone, `${nameserver.name} (${address})`, udp, tcp, isSilent)),
    ];
  });
}

/** RFC 2181 section 10.3. */
function compareAlias(zone: OwnZone, name: string, aliases: Observation['aliases']): readonly Finding[] {
  const target = aliases.get(name);
  if (target === undefined) return [];
  const areAll = zone.nameservers.every((nameserver) => aliases.has(nameserver.name));
  return [
    {
      kind: areAll ? 'only-aliases' : 'nameserver-alias',
      message: `${name} is an alias of ${target}, so resolvers such as BIND ${areAll ? 'find no nameserver for the zone' : 'do not ask it'}`,
      remedy: `replace the CNAME record of ${name} by its addresses, or use ${target} as the name of the nameserver`,
    },
  ];
}

function compareName(zone: OwnZone, { name, addresses }: Nameserver, lookups: Observation['lookups']): readonly Finding[] {
  if (isInZone(name, zone.name)) {
    const remedy = 'set it in dns.zones[].nameservers';
    return addresses.length > 0 ? [] : [{ kind: 'address-unknown', message: `the zone has no static address for ${name}`, remedy }];
  }
  const found = lookups.get(name) ?? { failure: 'the zone has too many nameservers' };
  if ('failure' in found)
    return [{ kind: 'address-unknown', message: `cannot resolve ${name}: ${found.failure}`, remedy: 'repair the resolver of this node' }];
  const missing = addresses.filter((address) => !found.includes(address));
  if (found.length > 0 && missing.length === 0) return [];
  const instead = addresses.length === 0 ? '' : `, instead of ${firstOf(addresses)}`;
  return [
    {
      kind: 'nameserver-address-differs',
      message: `${name} resolves to ${firstOf(found) || 'no address'}${instead}`,
      remedy: `set the address of ${name} in the zone that contains this name`,
      add: addressRecords(name, missing, zone.ttlSeconds),
    },
  ];
}

function compareAddress(zone: OwnZone, server: string, udp: Served, tcp: Served, isSilent: boolean): readonly Finding[] {
  if ('failure' in udp && 'failure' in tcp) {
    const remedy = 'start that nameserver, open its port 53, or check from a node that can reach the address';
    return [{ kind: isSilent ? 'nameserver-unreachable' : 'address-unreachable', message: `cannot ask ${server}: ${udp.failure}`, remedy }];
  }
  const [lame] = [udp, tcp].flatMap((response) => ('lame' in response ? [response.lame] : []));
  if (lame !== undefined) {
    const remedy = 'add the zone there, or correct the address in the configuration; an overwatch answers SERVFAIL until it has the key';
    return [{ kind: 'nameserver-lame', message: `${server} does not serve the zone: ${lame}`, remedy }];
  }
  const findings: Finding[] = [];
  const without = (transport: string, failure: string): Omit<Finding, 'kind'> => ({
    message: `${server} does not respond over ${transport}: ${failure}`,
    remedy: `open ${transport} port 53 in the firewalls in front of it`,
  });
  if ('failure' in udp) findings.push({ kind: 'nameserver-without-udp', ...without('UDP', udp.failure) });
  if ('failure' in tcp) findings.push({ kind: 'nameserver-without-tcp', ...without('TCP', tcp.failure) });
  const answers = [udp, tcp].flatMap((response) => ('keys' in response ? [response] : []));
  const other = answers.find(({ nameservers }) => !hasOwnRecords(zone, nameservers));
  if (other !== undefined) {
    const listed = other.nameservers.map(({ name, addresses }) => [name, ...addresses].join(' '));
    const remedy = 'give all overwatches the same dns.zones; "opengslb status --all" shows how they differ';
    findings.push({ kind: 'nameserver-other-records', message: `${server} serves other nameservers: ${firstOf(listed)}`, remedy });
  }
  const key = zone.isSigned ? activeKeyOf(zone.keys) : undefined;
  if (key !== undefined && answers.some(({ keys }) => !keys.some(({ publicKey }) => publicKey === key.publicKey))) {
    const remedy = 'make the overwatches peers, so that they share one key; see "opengslb dnssec status" on each';
    findings.push({
      kind: 'nameserver-other-key',
      message: `${server} does not serve key ${key.keyTag}, which signs on this node`,
      remedy,
    });
  }
  return findings;
}

/** A server may omit the addresses. */
function hasOwnRecords(zone: OwnZone, served: readonly Nameserver[]): boolean {
  const isOwn = ({ name, addresses }: Nameserver): boolean =>
    zone.nameservers.some((own) => own.name === name) &&
    (!isInZone(name, zone.name) || addresses.every((address) => addressesIn(zone.nameservers, name).includes(address)));
  return served.length === zone.nameservers.length && served.every(isOwn);
}
