/**
 * Validates zones, their records and the domains in them against each other (RFC 1034 sections 3.6.2 and 4.2.1, RFC
 * 2181 sections 5.2 and 10). Names are compared as text here. The server builds its zones by the same rules and
 * rejects any remaining problem.
 */

import { shellCommand } from '../../base/shell-command.ts';
import { hasSymbols, isRecordName } from '../../base/values/dns-name.ts';
import { genericTypeNumber } from '../../base/values/record-data.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { StaticRecord, Zone } from '../../events/settings/zones.ts';
import { isInZone, namesOf, zoneOfDomain } from '../../projections/configuration/configuration.ts';
import { closestZoneName, ownerName } from '../../projections/configuration/record-sets.ts';
import { recordBytes, setBytesMax } from './changed-records.ts';
import { wrongDigestLength } from './ds-digest.ts';
import { genericTypeProblem } from './generic-types.ts';
import { type ConfigurationPath, type ConfigurationProblem, domainNames, error, warning } from './problem.ts';
import { serviceBindingProblems } from './service-bindings.ts';
import { fingerprintProblems, rewriteProblems } from './values/record-lengths.ts';

export function* zoneProblems({ dns, domains }: Configuration): Iterable<ConfigurationProblem> {
  // A domain behind a wildcard has no records.
  const served = new Set(domains.flatMap(namesOf));
  const names = domainNames(domains).filter(({ key }) => served.has(key));
  if (dns.zones.length === 0) {
    for (const { key, path } of names) yield* lengthProblems(zoneOfDomain(key), path);
    return;
  }
  const apexes = new Set(dns.zones.map(({ name }) => name));
  const domainsByZone = new Map<string, Map<string, ConfigurationPath>>();
  for (const { key: name, path } of names) {
    const zone = closestZoneName(apexes, name);
    if (zone !== undefined) domainsByZone.getOrInsertComputed(zone, () => new Map()).set(name, path);
    else {
      const remedy = `add its zone to dns.zones or with "opengslb zones add", or use a name in ${[...apexes].slice(0, 5).join(', ')}`;
      yield error(path, `${name} is not in any zone`, remedy);
    }
  }
  const aliases = aliasesIn(dns.zones);
  const allNames = new Set(names.map(({ key }) => key));
  for (const [index, zone] of dns.zones.entries()) {
    yield* lengthProblems(zone.name, ['dns', 'zones', index, 'name']);
    yield* problemsIn({
      zone,
      path: ['dns', 'zones', index],
      apexes,
      aliases,
      domainNames: allNames,
      domains: domainsByZone.get(zone.name) ?? new Map(),
    });
  }
}

/** The SOA record of each zone contains `hostmaster.ZONE`, which must be a valid name as well. */
const zoneCharactersMax = 253 - 'hostmaster.'.length;

function* lengthProblems(zone: string, path: ConfigurationPath): Iterable<ConfigurationProblem> {
  if (zone.length <= zoneCharactersMax) return;
  const message = `the name of a zone has at most ${zoneCharactersMax} characters, and this one has ${zone.length}`;
  yield error(path, message, 'use a shorter name, or add a zone above it to dns.zones');
}

/** The owner names of all CNAME records, of all zones. */
function aliasesIn(zones: readonly Zone[]): ReadonlySet<string> {
  const owners = zones.flatMap(({ name, records }) =>
    records.flatMap((record) => (record.type === 'CNAME' ? [ownerOf(record.name, name)] : [])),
  );
  return new Set(owners.flatMap((owner) => ('name' in owner ? [owner.name] : [])));
}

/** One zone, and the data of other zones that affects it. */
interface ZoneContext {
  readonly zone: Zone;
  readonly path: ConfigurationPath;
  readonly apexes: ReadonlySet<string>;
  readonly aliases: ReadonlySet<string>;
  readonly domainNames: ReadonlySet<string>;
  /** The domains whose closest zone this is, with their paths in the configuration. */
  readonly domains: ReadonlyMap<string, ConfigurationPath>;
}

/** A record with its full owner name. */
interface RecordWithOwner {
  readonly record: StaticRecord;
  readonly owner: string;
  readonly path: ConfigurationPath;
}

function* problemsIn(context: ZoneContext): Iterable<ConfigurationProblem> {
  const { zone, path } = context;
  const records: RecordWithOwner[] = [];
  for (const [index, record] of zone.records.entries()) {
    const at = [...path, 'records', index];
    const owner = ownerOf(record.name, zone.name);
    if ('message' in owner) yield { ...owner, path: [...at, 'name'], severity: 'error' };
    else {
      records.push({ record, owner: owner.name, path: at });
      yield* serviceBindingProblems(record, at, owner.name, zone.name, (name) => context.domainNames.has(name));
    }
    yield* valueProblems(record, at, zone.name);
    yield* aliasProblems(record, at, context);
  }
  const byName = Map.groupBy(records, (entry) => entry.owner);
  for (const [name, records] of byName) yield* problemsAt(name, records, context);
  yield* nameserverProblems(context, byName);
  yield* delegationProblems(context, records);
}

type Owner = { readonly name: string } | { readonly message: string; readonly remedy: string };

/** `@` is the zone itself, `www` is relative to it, `www.example.com.` is absolute. */
export function ownerOf(text: string, zone: string): Owner {
  if (text === '@') return { name: zone };
  const whole = text.endsWith('.');
  const name = ownerName(text, zone);
  if (!isRecordName(name)) {
    const remedy =
      'use labels of up to 63 letters, digits, -, _, / and +, at most 253 characters with the zone; the first label may be *, and @ is the zone itself';
    return { message: `is not a valid DNS name in ${zone}`, remedy };
  }
  if (whole) return isInZone(name, zone) ? { name } : { message: `is outside of the zone ${zone}`, remedy: 'move it to its zone' };
  if (isInZone(text, zone)) {
    const short = text === zone ? '@' : text.slice(0, -zone.length - 1);
    return { message: `is relative to the zone and expands to ${name}`, remedy: `write ${short}, or ${text}. with a final dot` };
  }
  return { name };
}

/** Targets must not be aliases, because resolvers may not follow a CNAME there (RFC 2181 section 10.3, RFC 2782). */
function* aliasProblems(record: StaticRecord, path: ConfigurationPath, { zone, aliases }: ZoneContext): Iterable<ConfigurationProblem> {
  if (record.type !== 'MX' && record.type !== 'NS' && record.type !== 'SRV') return;
  const target = record.target === '@' ? zone.name : record.target;
  if (!aliases.has(target)) return;
  const message = `${target} is a CNAME, but the target of ${record.type} records must not be an alias`;
  yield warning([...path, 'target'], message, 'use the target of the CNAME');
}

/** Bytes of the digest in a TLSA record, by matching type (RFC 6698 section 2.1.3). */
const digestBytes: ReadonlyMap<number, number> = new Map([
  [1, 32],
  [2, 64],
]);

/** Validates the value of a single record. */
function* valueProblems(record: StaticRecord, path: ConfigurationPath, zone: string): Iterable<ConfigurationProblem> {
  if ('target' in record && record.target !== '@' && record.target !== '.' && !record.target.includes('.')) {
    const remedy = `write ${record.target}.${zone}`;
    yield error([...path, 'target'], `targets must be fully qualified, but ${record.target} has only one label`, remedy);
  }
  if (record.type === 'ALIAS' && /\.\d+$/.test(record.target))
    yield error([...path, 'target'], `an ALIAS needs a name, but ${record.target} is an address`, 'use an A record');
  const wrong = record.type === 'DS' ? wrongDigestLength(record) : undefined;
  if (record.type === 'DS' && wrong !== undefined) {
    const message = `a digest of type ${record.digest_type} has ${wrong.expected} bytes, and this one has ${wrong.bytes}`;
    yield error([...path, 'digest'], message, 'copy the complete digest and its digest_type');
  }
  const certificateBytes = record.type === 'TLSA' ? digestBytes.get(record.matching_type) : undefined;
  if (record.type === 'TLSA' && certificateBytes !== undefined && record.certificate.length !== 2 * certificateBytes) {
    const message = `a digest of matching_type ${record.matching_type} has ${certificateBytes} bytes, and this one has ${record.certificate.length / 2}`;
    yield error([...path, 'certificate'], message, 'copy the complete digest and its matching_type');
  }
  if (record.type === 'SSHFP') yield* fingerprintProblems(record, path);
  if (record.type === 'NAPTR') yield* rewriteProblems(record, path);
  const generic = 'data' in record ? genericTypeProblem(genericTypeNumber(record.type)) : undefined;
  if (generic !== undefined) yield error([...path, 'type'], generic.message, generic.remedy);
  if (record.type === 'TXT' && recordBytes([record], zone) > setBytesMax)
    yield error([...path, 'text'], `a text of more than ${setBytesMax} bytes does not fit into a DNS message`, 'shorten it');
}

const addressTypes: ReadonlySet<StaticRecord['type']> = new Set(['A', 'AAAA']);

/** Validates the records of one name against each other. */
function* problemsAt(name: string, records: readonly RecordWithOwner[], { zone, domains }: ZoneContext): Iterable<ConfigurationProblem> {
  const domain = domains.get(name);
  const ttls = new Map<StaticRecord['type'], RecordWithOwner>();
  for (const { record, path } of records) {
    const { type } = record;
    const at = [...path, 'type'];
    if (domain !== undefined && (addressTypes.has(type) || type === 'CNAME' || type === 'ALIAS')) {
      yield error(
        at,
        `${name} is a load-balanced name, whose addresses are its servers`,
        `add a server with "${shellCommand`opengslb add ${name} ADDRESS`}"; for a new name, "opengslb add URL ADDRESS..." replaces such records without a gap; in a file, replace the record in the same edit`,
        domain,
      );
    } else if (type === 'CNAME' && name === zone.name) {
      yield error(at, 'the zone itself cannot be a CNAME', 'make it a load-balanced name, or give it an ALIAS, or A and AAAA records');
    } else if (type === 'CNAME' && records.length > 1) {
      const other = records.find(({ path: beside }) => beside !== path);
      yield error(at, `${name} has a CNAME, which excludes all other records`, 'keep the CNAME or the other records', other?.path);
    } else if (type === 'ALIAS' && hasSymbols(name)) {
      yield error(at, `${name} contains / or +, and cannot have an ALIAS`, 'use a CNAME, or A and AAAA records');
    } else if (type === 'ALIAS') {
      const other = records.find((each) => each.path !== path && (each.record.type === type || addressTypes.has(each.record.type)));
      const message = `${name} has an ALIAS, which excludes A and AAAA records and a second ALIAS`;
      if (other !== undefined) yield error(at, message, 'keep one ALIAS, or the addresses', other.path);
    }
    if (type === 'NS' && name === zone.name) {
      yield error(at, 'NS records of the zone itself are not allowed', 'use nameservers: of the zone');
    }
    if (type === 'NS' && name.startsWith('*.')) yield error(at, 'a wildcard cannot be delegated', 'add NS records for each name');
    const first = ttls.get(type);
    if (first === undefined) ttls.set(type, { record, owner: name, path });
    else if (first.record.ttl !== record.ttl) {
      const message = `the ${type} records of ${name} have different TTLs, and the lowest applies to all`;
      yield warning([...path, 'ttl'], message, 'use the same TTL', [...first.path, 'ttl']);
    }
  }
}

function* nameserverProblems(
  { zone, path, apexes, domains }: ZoneContext,
  records: ReadonlyMap<string, readonly RecordWithOwner[]>,
): Iterable<ConfigurationProblem> {
  for (const [index, { name, address }] of zone.nameservers.entries()) {
    const at = [...path, 'nameservers', index, 'name'];
    const types = new Set(records.get(name)?.map(({ record }) => record.type));
    if (domains.has(name))
      yield error(
        at,
        `${name} is a load-balanced name, and a nameserver requires a fixed address`,
        'use another name for the nameserver',
        domains.get(name),
      );
    else if (types.has('CNAME')) yield error(at, `${name} is a CNAME, which a nameserver cannot be`, 'give it A or AAAA records instead');
    else if (types.has('ALIAS'))
      yield error(at, `${name} is an ALIAS, and a nameserver requires a fixed address`, 'give it A or AAAA records instead');
    else if (closestZoneName(apexes, name) === zone.name && address === undefined && !types.has('A') && !types.has('AAAA')) {
      yield error(at, `${name} is inside the zone and requires a glue address`, 'add its address');
    }
  }
}

/**
 * At and below an NS record, or the apex of another zone of this node, another server is queried:
 *
 *     at or below the cut      allowed
 *     NS, at the highest cut   yes: it makes the delegation
 *     DS, at the same name     yes, except for zones of this node: generated
 *     A, AAAA                  yes: glue
 *     any other record         no
 *     domain, nameserver       no
 *
 * Anywhere else a DS record has no function and is rejected.
 */
function* delegationProblems(
  { zone, path, apexes, domains }: ZoneContext,
  records: readonly RecordWithOwner[],
): Iterable<ConfigurationProblem> {
  const cuts = new Map<string, ConfigurationPath | undefined>();
  for (const apex of apexes) if (apex !== zone.name && isInZone(apex, zone.name)) cuts.set(apex, undefined);
  for (const { record, owner, path: at } of records) if (record.type === 'NS' && owner !== zone.name) cuts.set(owner, at);
  const cutAbove = (name: string) => [...ancestorsOf(name)].findLast((ancestor) => cuts.has(ancestor));

  for (const { record, owner, path: at } of records) {
    const cut = cutAbove(owner);
    if (record.type === 'NS' && owner !== zone.name && apexes.has(owner)) {
      const message = `${owner} is a zone of this node, which is delegated to its own nameservers: this record is not used`;
      yield warning(at, message, 'remove it');
    }
    if (record.type === 'DS' && (cut === undefined || cut === owner)) {
      yield* dsProblems(owner, [...at, 'name'], zone, apexes, cut);
      continue;
    }
    if (cut === undefined || addressTypes.has(record.type) || (record.type === 'NS' && owner === cut)) continue;
    const message = `${owner} is in the delegated zone ${cut}, so this record would never be returned`;
    yield error([...at, 'name'], message, 'move it to that zone', cuts.get(cut));
  }
  for (const [name, at] of domains) {
    const cut = cutAbove(name);
    if (cut === undefined) continue;
    yield error(
      at,
      `${name} is at or below the NS record of ${cut}, so queries go to other nameservers`,
      'remove the NS record or the name',
      cuts.get(cut),
    );
  }
  for (const [index, { name }] of zone.nameservers.entries()) {
    const cut = closestZoneName(apexes, name) === zone.name ? cutAbove(name) : undefined;
    if (cut === undefined) continue;
    const message = `${name} is at or below the NS record of ${cut}, so it cannot be resolved`;
    yield error([...path, 'nameservers', index, 'name'], message, 'use another name for the nameserver', cuts.get(cut));
  }
}

/** Why a DS record is not allowed at a name; `cut` is that name if it is delegated. */
function* dsProblems(
  owner: string,
  path: ConfigurationPath,
  zone: Zone,
  apexes: ReadonlySet<string>,
  cut: string | undefined,
): Iterable<ConfigurationProblem> {
  if (owner === zone.name) {
    const remedy = 'remove it, and publish the output of `opengslb dnssec ds` in the parent zone';
    yield error(path, `the DS record of ${owner} belongs in its parent zone`, remedy);
  } else if (apexes.has(owner)) {
    yield error(path, `${owner} is a zone of this node, whose DS record is generated from its keys`, 'remove the DS record');
  } else if (cut === undefined) {
    const message = `${owner} has no NS record, so its DS record has no delegation`;
    yield error(path, message, 'add the NS records of that zone, or remove the DS record');
  }
}

/** The name itself, its parent, and so on. */
export function* ancestorsOf(name: string): Iterable<string> {
  for (let start = 0; ;) {
    yield name.slice(start);
    const dot = name.indexOf('.', start);
    if (dot === -1) return;
    start = dot + 1;
  }
}
