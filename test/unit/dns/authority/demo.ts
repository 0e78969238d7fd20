/** Shared by DNS tests: a zone with every kind of record, an answer table for it, and short forms of queries. */
import { type DecodedPacket, type Answer as DnsRecord, decode } from 'dns-packet';
import type { ZoneSigningSource } from '../../../../src/dns/authority/records-at.ts';
import { createResponder, type Outcome } from '../../../../src/dns/authority/responder.ts';
import { type AnswerTable, createAnswerTable } from '../../../../src/dns/compiled/answer-table.ts';
import { type ClientMap, clientMapOf } from '../../../../src/dns/geography/client-map.ts';
import { zoneSet } from '../../../../src/dns/zones/zones.ts';
import { type Configuration, configuration } from '../../../../src/events/settings/configuration.ts';
import { nodataAnswer, type ServiceAnswer } from '../../../../src/projections/answers/answers.ts';
import { type ClientRegions, type Mapping, noAssignments } from '../../../../src/projections/clients/geo-mappings.ts';
import type { AnswerVariant } from '../../../../src/projections/routing/answer-variants.ts';
import { createVariantSelector } from '../../../support/variant-selector.ts';

/** DS records of one key, from RFC 4034 section 5.4 and RFC 4509 section 2.3. */
const demoDs = [
  { key_tag: 60_485, algorithm: 5, digest_type: 1, digest: '2BB183AF5F22588179A53B0A 98631FAD1A475118' },
  { key_tag: 60_485, algorithm: 5, digest_type: 2, digest: 'D4B7D520E7BB5F0F67674A0CCEB1E3E0614B93C4F9E99B8383F6A1E4469DA50A' },
];

const demoZone = {
  name: 'demo.local',
  nameservers: [
    { name: 'ns1.demo.local', address: '192.0.2.53' },
    { name: 'ns1.demo.local', address: '2001:db8::53' },
    { name: 'ns.elsewhere.example' },
  ],
  records: [
    { type: 'MX', preference: 10, target: 'mail.demo.local' },
    { type: 'TXT', text: 'v=spf1 -all' },
    { type: 'CAA', tag: 'issue', value: 'ca.example' },
    { name: 'mail', type: 'A', address: '192.0.2.25', ttl: 120 },
    { name: 'mail', type: 'AAAA', address: '2001:db8::25' },
    { name: '_https._tcp', type: 'SRV', port: 443, target: 'app.demo.local' },
    { name: '_acme-challenge.app', type: 'TXT', text: 'token' },
    { name: 'www', type: 'CNAME', target: 'app.demo.local' },
    { name: 'far', type: 'CNAME', target: 'www.demo.local' },
    { name: 'out', type: 'CNAME', target: 'www.example.com' },
    { name: 'broken', type: 'CNAME', target: 'nowhere.demo.local' },
    { name: 'empty', type: 'CNAME', target: 'mail.deep.demo.local' },
    { name: 'dark', type: 'CNAME', target: 'down.demo.local' },
    { name: 'loop-a', type: 'CNAME', target: 'loop-b.demo.local' },
    { name: 'loop-b', type: 'CNAME', target: 'loop-a.demo.local' },
    { name: 'into-cut', type: 'CNAME', target: 'www.cut.demo.local' },
    { name: 'mail.deep', type: 'TXT', text: 'below an empty non-terminal' },
    { name: 'cut', type: 'NS', target: 'ns.cut.demo.local' },
    { name: 'cut', type: 'NS', target: 'ns.elsewhere.example' },
    { name: 'ns.cut', type: 'A', address: '192.0.2.99' },
    { name: 'safe', type: 'NS', target: 'ns.safe.demo.local' },
    { name: 'ns.safe', type: 'A', address: '192.0.2.98' },
    ...demoDs.map((ds) => ({ name: 'safe', type: 'DS', ...ds })),
    { name: 'wide', type: 'NS', target: 'ns.wide.demo.local' },
    ...Array.from({ length: 20 }, (_, index) => ({ name: 'ns.wide', type: 'AAAA', address: `2001:db8::${index + 1}` })),
    { name: 'mixed', type: 'TXT', text: 'before its addresses' },
    { name: 'mixed', type: 'A', address: '192.0.2.77' },
    { name: 'big', type: 'TXT', text: Array.from({ length: 10 }, (_, index) => `${index}`.repeat(200)) },
    { name: 'middle', type: 'TXT', text: Array.from({ length: 4 }, (_, index) => `${index}`.repeat(200)) },
    ...Array.from({ length: 10 }, (_, index) => ({ name: `hop${index}`, type: 'CNAME', target: `hop${index + 1}.demo.local` })),
    { name: 'hop10', type: 'A', address: '192.0.2.10' },
    { name: '*.pages', type: 'CNAME', target: 'app.demo.local' },
    { name: '*.notes', type: 'TXT', text: 'for every name' },
    { name: 'own.notes', type: 'A', address: '192.0.2.11' },
    { name: 'a.deep.notes', type: 'A', address: '192.0.2.12' },
    { name: 'cut.notes', type: 'NS', target: 'ns.elsewhere.example' },
    { name: 'web', type: 'HTTPS', params: { alpn: ['h3', 'h2'], port: 8443 } },
    { name: '_dns', type: 'SVCB', priority: 2, target: 'mail.demo.local', params: { mandatory: ['alpn'], alpn: ['dot'] } },
    { name: '_443._tcp.web', type: 'TLSA', usage: 3, selector: 1, matching_type: 1, certificate: 'ab'.repeat(32) },
    { name: 'pointer', type: 'PTR', target: 'mail.demo.local' },
    { name: 'generic', type: 'TYPE65280', data: '\\# 4 0a000001' },
  ],
};

export function configure(dns: object, domains: readonly string[] = []): Configuration {
  return configuration.parse({
    regions: [{ name: 'here' }],
    domains: domains.map((name) => ({ name, regions: ['here'] })),
    dns,
  });
}

export const demoConfiguration = configure({ listen_address: '192.0.2.53:53', zones: [demoZone, 'inner.demo.local'] }, [
  'app.demo.local',
  'v4.demo.local',
  'down.demo.local',
  'silent.demo.local',
  '*.shops.demo.local',
]);

const variants = (addresses: readonly string[]): readonly AnswerVariant[] =>
  addresses.map((address) => ({ addresses: [address], weight: 1 }));

type Addresses = readonly string[] | 'nodata';

/** The answer of a service. A missing family has no servers; an empty one has servers, but none is available: SERVFAIL, or `nodata`. */
export function serviceAnswer(service: string, families: { A?: Addresses; AAAA?: Addresses }): ServiceAnswer {
  const family = (addresses: Addresses | undefined) => {
    if (addresses === undefined) return undefined;
    if (addresses === 'nodata') return nodataAnswer;
    const tier = addresses.length > 0 ? ('healthy' as const) : undefined;
    return { tier, answerSet: { variants: variants(addresses), selection: 'sequence' as const } };
  };
  return {
    service,
    ttlSeconds: 20,
    algorithm: 'round-robin',
    families: { A: family(families.A), AAAA: family(families.AAAA) },
    candidates: [],
  };
}

/** Client regions of an answer. The table has the networks for all services: see `clientsOf`. */
export function clientRegions(usesSubnet = true, networks: readonly Mapping[] = []): ClientRegions {
  return { ...noAssignments, usesSubnet, explorations: 100, networks };
}

export function clientsOf(networks: readonly Mapping[]): ClientMap {
  return clientMapOf(clientRegions(true, networks), undefined);
}

export const demoSerial = 1_700_000_000;

export function demoTable(signed?: ZoneSigningSource): AnswerTable {
  const table = createAnswerTable(zoneSet(demoConfiguration, demoConfiguration.dns.listen_address), signed, () => demoSerial);
  table.publish([
    serviceAnswer('app.demo.local', { A: ['192.0.2.1', '192.0.2.2', '192.0.2.3'], AAAA: ['2001:db8::1', '2001:db8::2'] }),
    serviceAnswer('v4.demo.local', { A: ['192.0.2.4'] }),
    serviceAnswer('down.demo.local', { A: [], AAAA: [] }),
    serviceAnswer('*.shops.demo.local', { A: ['192.0.2.6', '192.0.2.7'] }),
  ]);
  return table;
}

export interface Asked {
  readonly type?: number;
  readonly class?: number;
  readonly id?: number;
  readonly flags?: number;
  /** Counts of question, answer, authority and additional records. */
  readonly counts?: readonly [number, number, number, number];
  /** UDP size, version, flags and options of an OPT record. */
  readonly edns?: { readonly size?: number; readonly version?: number; readonly flags?: number; readonly options?: Buffer };
  /** Bytes after all records. */
  readonly tail?: Buffer;
}

/** An encoded query. Labels are separated by dots and keep their case. */
export function query(name: string, asked: Asked = {}): Buffer {
  const words = (...values: number[]) => Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));
  const counts = asked.counts ?? [1, 0, 0, asked.edns === undefined ? 0 : 1];
  const labels = name.split('.').filter((label) => label !== '');
  const wire = Buffer.concat([
    ...labels.map((label) => Buffer.concat([Buffer.from([label.length]), Buffer.from(label, 'latin1')])),
    Buffer.from([0]),
  ]);
  return Buffer.concat([
    words(asked.id ?? 4711, asked.flags ?? 0x0100, ...counts),
    wire,
    words(asked.type ?? 1, asked.class ?? 1),
    asked.edns === undefined ? Buffer.alloc(0) : optRecord(asked.edns),
    asked.tail ?? Buffer.alloc(0),
  ]);
}

export function optRecord({ size = 4096, version = 0, flags = 0, options = Buffer.alloc(0) }: NonNullable<Asked['edns']>): Buffer {
  const fixed = Buffer.alloc(11);
  fixed.writeUInt16BE(41, 1);
  fixed.writeUInt16BE(size, 3);
  fixed.writeUInt8(version, 6);
  fixed.writeUInt16BE(flags, 7);
  fixed.writeUInt16BE(options.length, 9);
  return Buffer.concat([fixed, options]);
}

/** An encoded client subnet option. */
export function subnetOption(family: number, source: number, scope: number, address: readonly number[]): Buffer {
  return Buffer.from([0, 8, 0, 4 + address.length, 0, family, source, scope, ...address]);
}

export type Ask = (name: string, asked?: Asked, transport?: 'udp' | 'tcp') => Outcome;

/** Sends all queries to one responder with one variant selector. */
export function asker(table: AnswerTable = demoTable()): Ask {
  const responder = createResponder(table);
  const selector = createVariantSelector(() => 0.5);
  return (name, asked, transport = 'udp') =>
    responder.respond(query(name, asked), { address: '198.51.100.7', port: 5353, transport }, selector);
}

/** A cookie option: the client's 8 bytes, or more with the server's. */
export function cookieOption(cookie: Uint8Array): Buffer {
  return Buffer.from([0, 10, 0, cookie.length, ...cookie]);
}

/** The message as dns-packet decodes it; its types omit some header fields. */
export interface Decoded extends DecodedPacket {
  readonly rcode: string;
  readonly answers: DnsRecord[];
  readonly authorities: DnsRecord[];
  readonly additionals: DnsRecord[];
}

export function read(outcome: Outcome): Decoded {
  if (outcome.reply === null) throw new Error(`no reply: ${outcome.reason}`);
  return decode(outcome.reply) as Decoded;
}

/** Records as `name type data` without OPT; data with several fields is joined. */
export function lines(records: readonly DnsRecord[]): string[] {
  return records.flatMap((record) => {
    if (record.type === 'OPT') return [];
    const { data } = record as { readonly data: unknown };
    const parts =
      typeof data === 'object' ? Object.values(data ?? {}).map((part) => (Buffer.isBuffer(part) ? part.toString('hex') : part)) : [];
    const fields = typeof data === 'object' ? parts.join(' ') : data;
    const shown = Array.isArray(data) || Buffer.isBuffer(data) ? String(data) : fields;
    return [`${record.name} ${record.type} ${shown}`];
  });
}
