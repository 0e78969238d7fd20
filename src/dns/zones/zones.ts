/**
 * Builds the authoritative zones from the configuration; without configured zones, each service has its own. Pure:
 * problems are returned, and the caller rejects a configuration that has any.
 */
import ipaddr from 'ipaddr.js';
import { createMemo, memoize } from '../../base/memoize.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Zone as ZoneConfiguration } from '../../events/settings/zones.ts';
import { type ListenSetting, listenSettings, parseListenAddress } from '../../platform/listen.ts';
import { namesOf, zoneOfDomain } from '../../projections/configuration/configuration.ts';
import { challengePrefix } from '../../projections/intent/challenges.ts';
import { types } from '../protocol/codes.ts';
import { dnsLimits } from '../protocol/limits.ts';
import { isWildcard, type Name, nameOf, parentOf, suffixesOf, textOf } from '../protocol/names.ts';
import { encodeRdata } from '../protocol/rdata.ts';
import type { RRset } from '../protocol/reply.ts';
import { closestZone, cutAbove, nameserverHostsOf, type Zone, type ZoneNode, type ZoneSet } from './zone.ts';
import { type Problem, type ServedRecord, type ZoneRecord, zoneRecord } from './zone-records.ts';

interface NodeDraft {
  rrsets: ReadonlyMap<number, RRset>;
  service: string | undefined;
}
interface ZoneDraft extends Zone {
  readonly nodes: Map<Name, NodeDraft>;
  serviceTtlSeconds?: number;
  expectsChallenges?: boolean;
}
interface Diagnostics {
  readonly problems: string[];
  readonly warnings: string[];
}

export type ZoneSettings = Pick<Configuration, 'dns' | 'domains'>;

/** `listenAddress`: of this server, for zones without configured nameservers. */
export function zoneSet(configuration: ZoneSettings, listenAddress: ListenSetting): ZoneSet {
  const set = checkedZoneSet(configuration, listenAddress);
  const diagnostics: Diagnostics = { problems: [...set.problems], warnings: [...set.warnings] };
  for (const zone of set.zones.values()) {
    diagnostics.problems.push(...zoneProblems(zone));
    warnOfMissingGlue(zone, diagnostics);
  }
  return { ...set, ...diagnostics };
}

/** The same without checking the records of each zone, which takes a third of the time. For configurations that are already validated. */
export function checkedZoneSet(configuration: ZoneSettings, listenAddress: ListenSetting): ZoneSet {
  const ownAddresses = listenSettings(listenAddress).flatMap(addressIn);
  const diagnostics: Diagnostics = { problems: [], warnings: [] };
  const zones = new Map<Name, ZoneDraft>();
  const own = configuration.dns.zones.length === 0;
  const configured = own
    ? configuration.domains.flatMap((domain, index) =>
        namesOf(domain).map((name) => ({ path: `domains[${index}]`, zone: { name: zoneOfDomain(name), nameservers: [], records: [] } })),
      )
    : configuration.dns.zones.map((zone, index) => ({ path: `dns.zones[${index}]`, zone }));

  for (const { path, zone } of configured) {
    const draft = draftZone(zone, path, configuration.dns, ownAddresses, diagnostics);
    if (draft === undefined) continue;
    if (!zones.has(draft.apex)) zones.set(draft.apex, draft);
    else if (!own) diagnostics.problems.push(`${path}: ${zone.name} is configured twice; keep one`);
  }
  for (const { service, name, index, ttl = configuration.dns.default_ttl } of servicesOf(configuration.domains)) {
    const zone = name === undefined ? undefined : closestZone(zones, name);
    if (name !== undefined && zone !== undefined) attachService(zone, name, service, ttl);
    else diagnostics.problems.push(`domains[${index}]: ${service} is in none of dns.zones, so its queries would be rejected; add its zone`);
  }
  markChallengeZones(zones, configuration.dns.acme_keys?.flatMap(({ names }) => names) ?? []);
  for (const zone of zones.values()) delegateFromParent(zones, zone, diagnostics);
  for (const zone of zones.values()) fillNonTerminals(zone);
  return { zones, ...diagnostics };
}

function draftZone(
  zone: ZoneConfiguration,
  path: string,
  { default_ttl: defaultTtlSeconds, apex_ttl: apexTtlSeconds, soa_mailbox: mailbox }: Configuration['dns'],
  ownAddresses: readonly string[],
  diagnostics: Diagnostics,
): ZoneDraft | undefined {
  const apex = nameOf(zone.name);
  if (apex === undefined || nameOf(`hostmaster.${zone.name}`) === undefined) {
    diagnostics.problems.push(`${path}: "${zone.name}" is not a valid zone name, or too long for names in it; use a shorter name`);
    return undefined;
  }
  const nameservers = zone.nameservers.length > 0 ? zone.nameservers : defaultNameserver(zone.name, ownAddresses);
  const primary = nameservers[0]?.name ?? zone.name;
  const draft: ZoneDraft = { name: zone.name, apex, primary, mailbox, apexTtlSeconds, nodes: new Map() };
  nodeAt(draft, apex);
  for (const nameserver of nameservers) addNameserver(draft, nameserver);

  zone.records.forEach((configured, index) => {
    // Its records depend on the state: `alias-nodes.ts`.
    if (configured.type === 'ALIAS') return;
    const record = encodedRecord(configured, apex, defaultTtlSeconds);
    if ('problem' in record) diagnostics.problems.push(`${path}.records[${index}]: ${record.problem}`);
    else if (record.type === types.NS && record.owner === apex) {
      diagnostics.problems.push(
        `${path}.records[${index}]: an NS record at the apex is not allowed; set the zone's nameservers in ${path}.nameservers`,
      );
    } else if (record.type === types.DS && record.owner === apex) {
      diagnostics.problems.push(
        `${path}.records[${index}]: the DS of ${zone.name} belongs to the parent zone; send it to the operator of the parent zone`,
      );
    } else addRecord(draft, record, record.alone);
  });
  return draft;
}

interface EncodedRecord extends ZoneRecord {
  readonly apex: Name;
  readonly defaultTtlSeconds: number;
  /** The RRsets of a name with only this record. */
  readonly alone: NodeDraft['rrsets'];
}

/** A change at run time keeps the objects of all other records. So they are not encoded again, and their nodes compare by identity. */
const encodedRecords = createMemo<ServedRecord, EncodedRecord>();

function encodedRecord(configured: ServedRecord, apex: Name, defaultTtlSeconds: number): EncodedRecord | Problem {
  const known = encodedRecords.get(configured);
  if (known?.apex === apex && known.defaultTtlSeconds === defaultTtlSeconds) return known;
  const record = zoneRecord(configured, apex, defaultTtlSeconds);
  if ('problem' in record) return record;
  const { owner, type, ttlSeconds, rdata } = record;
  const alone = new Map([[type, { owner, type, ttlSeconds, rdata: [rdata] }]]);
  return encodedRecords.keep(configured, { owner, type, ttlSeconds, rdata, apex, defaultTtlSeconds, alone });
}

interface Nameserver {
  readonly name: string;
  readonly address?: string | undefined;
}

/** None where it is a wildcard. */
function addressIn(listenAddress: string): readonly string[] {
  const host = canonicalAddress(parseListenAddress(listenAddress)?.host ?? '');
  return host === undefined || ipaddr.parse(host).range() === 'unspecified' ? [] : [host];
}

/** `ns1.ZONE` at each of the addresses. */
function defaultNameserver(zone: string, ownAddresses: readonly string[]): readonly Nameserver[] {
  const name = `ns1.${zone}`;
  return ownAddresses.length === 0 ? [{ name }] : ownAddresses.map((address) => ({ name, address }));
}

function addNameserver(zone: ZoneDraft, nameserver: Nameserver): void {
  const host = nameOf(nameserver.name);
  if (host === undefined) return;
  addRecord(zone, {
    owner: zone.apex,
    type: types.NS,
    ttlSeconds: zone.apexTtlSeconds,
    rdata: encodeRdata({ type: 'NS', data: nameserver.name }),
  });
  // The address of a host in another zone belongs to that zone.
  if (nameserver.address === undefined || !contains(zone, host)) return;
  const type = nameserver.address.includes(':') ? 'AAAA' : 'A';
  addRecord(zone, {
    owner: host,
    type: types[type],
    ttlSeconds: zone.apexTtlSeconds,
    rdata: encodeRdata({ type, data: nameserver.address }),
  });
}

function contains(zone: Zone, name: Name): boolean {
  return closestZone(new Map([[zone.apex, zone]]), name) !== undefined;
}

function nodeAt(zone: ZoneDraft, name: Name): NodeDraft {
  return zone.nodes.getOrInsertComputed(name, () => ({ rrsets: noRecords, service: undefined }));
}

/** Shared, because most names have no records. */
const noRecords: ReadonlyMap<number, RRset> = new Map();

function addRRset(node: NodeDraft, rrset: RRset): void {
  node.rrsets = new Map([...node.rrsets, [rrset.type, rrset]]);
}

/** An RRset has one TTL, the shortest configured one, and no duplicates (RFC 2181 section 5). */
function addRecord(zone: ZoneDraft, record: ZoneRecord, alone?: NodeDraft['rrsets']): void {
  const node = nodeAt(zone, record.owner);
  if (alone !== undefined && node.rrsets === noRecords) {
    node.rrsets = alone;
    return;
  }
  const before = node.rrsets.get(record.type);
  const others = before?.rdata.filter((rdata) => !record.rdata.equals(rdata)) ?? [];
  addRRset(node, {
    owner: record.owner,
    type: record.type,
    ttlSeconds: Math.min(record.ttlSeconds, before?.ttlSeconds ?? record.ttlSeconds),
    rdata: [...others, record.rdata],
  });
}

interface Service {
  readonly service: string;
  readonly name: Name | undefined;
  /** Of its domain. */
  readonly index: number;
  readonly ttl: number | undefined;
}

/** The answers of an alias are published under its own name. A change of records keeps the list of domains. */
const servicesOf = memoize((domains: Configuration['domains']): readonly Service[] =>
  domains.flatMap((domain, index) => namesOf(domain).map((service) => ({ service, name: nameOf(service), index, ttl: domain.ttl }))),
);

function attachService(zone: ZoneDraft, name: Name, service: string, ttlSeconds: number): void {
  nodeAt(zone, name).service = service;
  zone.serviceTtlSeconds = Math.min(ttlSeconds, zone.serviceTtlSeconds ?? ttlSeconds);
}

/** `names`: of certificates. `*.NAME` also permits challenges in the zones below NAME. */
function markChallengeZones(zones: ReadonlyMap<Name, ZoneDraft>, names: readonly string[]): void {
  for (const name of names) {
    const owner = nameOf(challengePrefix + zoneOfDomain(name));
    const zone = owner && closestZone(zones, owner);
    if (zone) zone.expectsChallenges = true;
  }
  const subtrees = new Set(names.filter((name) => name.startsWith('*.')).map((name) => nameOf(zoneOfDomain(name))));
  if (subtrees.size === 0) return;
  for (const zone of zones.values()) if (suffixesOf(zone.apex).some((suffix) => subtrees.has(suffix))) zone.expectsChallenges = true;
}

/** Delegates a nested zone in its parent zone, to the same nameservers. Its DS records follow from its own keys. */
function delegateFromParent(zones: ReadonlyMap<Name, ZoneDraft>, child: ZoneDraft, diagnostics: Diagnostics): void {
  const above = parentOf(child.apex);
  const parent = above === undefined ? undefined : closestZone(zones, above);
  const nameservers = child.nodes.get(child.apex)?.rrsets.get(types.NS);
  if (parent === undefined || nameservers === undefined) return;
  const node = nodeAt(parent, child.apex);
  addRRset(node, nameservers);
  if (!node.rrsets.has(types.DS)) return;
  diagnostics.problems.push(
    `zone ${parent.name}: the DS of ${child.name} is created from its keys on this node; remove its DS records from ${parent.name}`,
  );
}

function fillNonTerminals(zone: ZoneDraft): void {
  // The loop also reaches the names that it adds.
  for (const name of zone.nodes.keys()) {
    const parentBytes = name.length - 1 - name.charCodeAt(0);
    if (parentBytes > zone.apex.length) nodeAt(zone, parentOf(name) as Name);
  }
}

function warnOfMissingGlue(zone: Zone, diagnostics: Diagnostics): void {
  const nameservers = zone.nodes.get(zone.apex)?.rrsets.get(types.NS);
  for (const host of nameservers === undefined ? [] : nameserverHostsOf(nameservers)) {
    if (!contains(zone, host) || cutAbove(zone, host) !== undefined) continue;
    const node = zone.nodes.get(host);
    if (node?.rrsets.has(types.A) || node?.rrsets.has(types.AAAA)) continue;
    diagnostics.warnings.push(
      `zone ${zone.name}: nameserver ${textOf(host)} has no address, so resolvers cannot find it; set it in dns.zones[].nameservers`,
    );
  }
}

/*
 * Rules for records within a zone (RFC 1034 section 3.6.2, RFC 2181 section 10). Commands apply the same rules to the
 * configuration file; this is the last check before serving, with defaults and nested zones included.
 */

/** Glue types, which are allowed below a delegation. */
const glueTypes: ReadonlySet<number> = new Set([types.A, types.AAAA]);
/** Records of the parent zone at a delegation. */
const cutTypes: ReadonlySet<number> = new Set([types.NS, types.DS]);

interface Rule {
  readonly broken: (node: ZoneNode, name: Name, zone: Zone) => boolean;
  readonly sentence: string;
}

const rules: readonly Rule[] = [
  {
    broken: (node) => (node.rrsets.get(types.CNAME)?.rdata.length ?? 0) > 1,
    sentence: 'has more than one CNAME; keep one',
  },
  {
    broken: (node, name, zone) =>
      node.rrsets.has(types.CNAME) && (node.rrsets.size > 1 || node.service !== undefined || name === zone.apex),
    sentence: 'has a CNAME beside other records, a load-balanced name or the apex of a zone; use another name for the CNAME',
  },
  {
    broken: (node) => node.service !== undefined && [...glueTypes].some((type) => node.rrsets.has(type)),
    sentence:
      'is a load-balanced name, whose addresses are its servers, and has A or AAAA records; add these addresses as servers of a region',
  },
  {
    broken: (node, name, zone) => node.service !== undefined && cutAbove(zone, name) !== undefined,
    sentence: 'is a load-balanced name at or below an NS record, which delegates it to other nameservers; remove the NS record or the name',
  },
  {
    broken: (node, name, zone) => {
      const cut = cutAbove(zone, name);
      if (cut === undefined) return false;
      return [...node.rrsets.keys()].some((type) => !glueTypes.has(type) && !(name === cut && cutTypes.has(type)));
    },
    sentence:
      'is delegated by an NS record or a nested zone, so only addresses of its nameservers are allowed here; move its other records to that zone',
  },
  {
    broken: (node, name, zone) => node.rrsets.has(types.DS) && cutAbove(zone, name) === undefined,
    sentence: 'has a DS record but no delegation; add NS records, or remove the DS record',
  },
  {
    broken: (node, name) => isWildcard(name) && node.rrsets.has(types.NS),
    sentence: 'is a wildcard, which cannot be delegated; add NS records for each name',
  },
  {
    broken: (node) => [...node.rrsets.values()].some((rrset) => bytesOf(rrset.rdata) > dnsLimits.rrsetBytesMax),
    sentence: `has more than ${dnsLimits.rrsetBytesMax} bytes of records of one type, which do not fit into a DNS message; remove some of them`,
  },
];

function bytesOf(rdata: readonly Uint8Array[]): number {
  // Each record has up to twelve more bytes: pointer, type, class, TTL, length.
  return rdata.reduce((sum, bytes) => sum + bytes.length + 12, 0);
}

function zoneProblems(zone: Zone): string[] {
  const problems: string[] = [];
  for (const [name, node] of zone.nodes) {
    for (const rule of rules) {
      if (rule.broken(node, name, zone)) problems.push(`zone ${zone.name}: ${textOf(name)} ${rule.sentence}`);
    }
  }
  return problems;
}
