/** The DNS responses of an overwatch. They follow from its answer table and the selection alone (I7), so the judge asks again only after an update. */
import { type Answer, DNSSEC_OK, encode, type Packet, type RecordType } from 'dns-packet';
import { type DnsResponse, decodeQueryResult } from '../../dns/resolution/query-server.ts';
import type { DnsProbe } from '../world/simulated-dns-workers.ts';
import type { PublicKey } from './dnssec/validator.ts';

/** What the responses to one question contain, over all selections. */
export interface Responses {
  /** Of the first response. */
  readonly rcode: string;
  /** The data of the records of the type, sorted. Of a DNSKEY record, its key tag. */
  readonly data: readonly string[];
  /** The data of the first record of the type, for each selection that has one. */
  readonly selected: readonly string[];
  readonly ttlSeconds: number | undefined;
  readonly hasCname: boolean;
  /** The tags of the keys that have signed them. */
  readonly signers: readonly string[];
  /** Whether each response has an extended error (RFC 8914). */
  readonly isExplained: boolean;
  /** The distinct packets, as Latin-1. */
  readonly packets: readonly string[];
}

export type Ask = (name: string, type: RecordType, client: string, selections: number) => Responses;

export const anyClient = '198.19.0.1';
const extendedErrorOption = 15;

/** `onResponses`: called once for each question and version of the answer table. */
export function createAsker(onResponses: (name: string, responses: Responses) => void): (probe: DnsProbe) => Ask {
  let known: { readonly probe: DnsProbe; readonly version: string; readonly responses: Map<string, Responses> } | undefined;
  return (probe) => {
    if (known?.probe !== probe || known.version !== probe.version()) known = { probe, version: probe.version(), responses: new Map() };
    const { responses } = known;
    return (name, type, client, selections) =>
      responses.getOrInsertComputed(`${name} ${type} ${client} ${selections}`, () => {
        const received = summarize(type, probe.ask(queryFor(name, type), client, selections));
        onResponses(name, received);
        return received;
      });
  };
}

function queryFor(name: string, type: RecordType): Buffer {
  const opt = { type: 'OPT', name: '.', udpPayloadSize: 4_096, flags: DNSSEC_OK };
  return encode({ type: 'query', id: 1, questions: [{ name, type }], additionals: [opt] } as Packet);
}

function summarize(type: RecordType, packets: readonly Buffer[]): Responses {
  const all = packets.map((packet) => packet.toString('latin1'));
  const distinct = [...new Set(all)];
  const byPacket = new Map(distinct.map((packet) => [packet, decoded(packet)]));
  const responses = [...byPacket.values()].flat();
  const records = responses.flatMap(({ answers }) => answers);
  const own = records.filter((record) => record.type === type);
  const firstIn = (packet: string) => byPacket.get(packet)?.[0]?.answers.find((record) => record.type === type) ?? [];
  return {
    rcode: responses[0]?.rcode ?? 'no response',
    data: [...new Set(own.map(dataText))].sort(),
    selected: all.flatMap(firstIn).map(dataText),
    ttlSeconds: own.flatMap((record) => ('ttl' in record ? [record.ttl] : []))[0],
    hasCname: records.some((record) => record.type === 'CNAME'),
    signers: [...new Set(records.flatMap((record) => (record.type === 'RRSIG' ? [String(record.data.keyTag)] : [])))],
    isExplained: responses.every(({ additionals }) => additionals.some(hasExtendedError)),
    packets: distinct,
  };
}

const dataText = (record: Answer): string => (record.type === 'DNSKEY' ? tagOfKey(record.data) : String('data' in record && record.data));

const hasExtendedError = (record: Answer): boolean =>
  record.type === 'OPT' && record.options.some(({ code }) => Number(code) === extendedErrorOption);

function decoded(packet: string): readonly DnsResponse[] {
  const result = decodeQueryResult(Buffer.from(packet, 'latin1'));
  return 'failure' in result ? [] : [result];
}

export function keysIn({ packets }: Responses): readonly PublicKey[] {
  const records = packets.flatMap(decoded).flatMap(({ answers }) => answers);
  return records.flatMap((record) => (record.type === 'DNSKEY' ? { ...record.data, keyTag: Number(tagOfKey(record.data)) } : []));
}

/** RFC 4034, appendix B. */
export function tagOfKey({ flags, algorithm, key }: { readonly flags: number; readonly algorithm: number; readonly key: Buffer }): string {
  const sum = key.reduce((total, byte, index) => total + (index % 2 === 0 ? byte << 8 : byte), flags + (3 << 8) + algorithm);
  return String((sum + (sum >> 16)) & 0xffff);
}
