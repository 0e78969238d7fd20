/**
 * Checks that the served answer table, which was updated piece by piece, equals a freshly compiled table. The check compares the answers of
 * both tables, and then the bytes of their responses. It costs more than a start of the node, so only tests and simulations run the check.
 * Nothing that the node serves or counts is changed.
 */

import { isDeepStrictEqual } from 'node:util';
import { type AddressLength, networkBits, wordsOf } from '../../base/network-bits.ts';
import { clientRegionsOf, servicesByRegion } from '../../projections/clients/geo-mappings.ts';
import type { State } from '../../projections/state.ts';
import type { AnswerSource, ZoneSigningSource } from '../authority/records-at.ts';
import { answer } from '../compiled/answer.ts';
import { isSameAnswer } from '../compiled/answer-table.ts';
import { packetBufferOf } from '../compiled/parsed-query.ts';
import { beginReading, createTableReader } from '../compiled/table-reader.ts';
import { createTableWriter, type TableWriter } from '../compiled/table-writer.ts';
import { createSignatureStore, type SignatureStore } from '../dnssec/signatures.ts';
import { types } from '../protocol/codes.ts';
import { type Name, textOf } from '../protocol/names.ts';
import { plainQuery, questionBytes } from '../protocol/wire.ts';
import { closestZone, type ZoneNode } from '../zones/zone.ts';
import type { AnswerPublisher } from './published-answers.ts';

export interface PublishedTable {
  readonly state: State;
  readonly publisher: AnswerPublisher;
  readonly writer: TableWriter;
  readonly signed: ZoneSigningSource & { readonly signatures: SignatureStore };
}

/** Mapped networks from which the names of services are queried, as many with a latency, and as many latency groups. */
const networksMax = 8;
/** Selections of a variant for each of those queries. */
const drawsMax = 4;

/** In sentences. Undefined: changes are still being published. Call it only while no keys or signatures are being replaced. */
export function tableDifferences({ state, publisher, writer, signed }: PublishedTable): readonly string[] | undefined {
  if (!publisher.isSettled()) return undefined;
  const ownSignatures: Uint8Array[] = [];
  const expected = createTableWriter(publisher.tableFromNothing(withoutRenewals(signed, state.at, ownSignatures)), { workers: 1 });
  const [askServed, askExpected] = [askerOf(writer), askerOf(expected)];
  const differences: string[] = [];
  const placesOf = ({ clients: { regions, layers, groups } }: AnswerSource) => [regions, layers, groups];
  // While no service uses them, the publisher does not follow their changes.
  if (servicesByRegion(state).length > 0 && !isDeepStrictEqual(placesOf(writer), placesOf(expected)))
    differences.push('the regions of clients differ');
  const clients = clientsOf(state);
  for (const name of new Set([...writer.names(), ...expected.names()])) {
    const nodes = [writer, expected].flatMap(({ zones }) => closestZone(zones.zones, name)?.nodes.get(name) ?? []);
    if (nodes.some(({ service }) => service !== undefined && !haveSameAnswer(writer, expected, service)))
      differences.push(`${textOf(name)} has another answer`);
    for (const query of queriesAbout(name, nodes, clients)) {
      if (isSameResponse(askServed(query), askExpected(query), ownSignatures)) continue;
      differences.push(`${textOf(query.name)} has another response to type ${query.type}${query.dnssecOk ? ' with DNSSEC' : ''}`);
      break;
    }
  }
  return differences;
}

function haveSameAnswer(one: AnswerSource, other: AnswerSource, service: string): boolean {
  const [first, second] = [one.answerOf(service), other.answerOf(service)];
  return first === undefined || second === undefined ? first === second : isSameAnswer(first, second);
}

/** Uses the signatures of the node. Those that are due or missing there are made aside, and added to `own`. */
function withoutRenewals(signed: PublishedTable['signed'], now: number, own: Uint8Array[]): ZoneSigningSource {
  const aside = createSignatureStore({ signingOf: signed.signingOf, now: () => now, random: () => 0 });
  const signaturesOver: SignatureStore['signaturesOver'] = (zone, rrset) => {
    if (signed.signatures.tasksFor(zone, rrset).length === 0) return signed.signatures.signaturesOver(zone, rrset);
    const made = aside.signaturesOver(zone, rrset);
    own.push(...made);
    return made;
  };
  return { ...signed, signatures: { signaturesOver } };
}

/** The type, algorithm, labels and TTL with which an RRSIG begins (RFC 4034 section 3.1). */
const rrsigHeadBytes = 8;

/** Ignores the times and the value of signatures that were made aside. */
function isSameResponse(served: Buffer, expected: Buffer, ownSignatures: readonly Uint8Array[]): boolean {
  if (served.equals(expected)) return true;
  if (served.length !== expected.length) return false;
  for (const rdata of ownSignatures) {
    const at = expected.indexOf(rdata);
    if (at >= 0) expected.copy(served, at + rrsigHeadBytes, at + rrsigHeadBytes, at + rdata.length);
  }
  return served.equals(expected);
}

interface Query {
  readonly name: Name;
  readonly type: number;
  readonly dnssecOk: boolean;
  /** Its address; empty: unknown. */
  readonly client: Uint8Array;
  readonly draw: number;
}

const unknownClient = new Uint8Array(0);
const usualTypes = [types.A, types.AAAA, types.TXT, types.SOA, types.DNSKEY, types.CDS];
const nameBytesMax = 255;

/** For the name, and for one below it that only a wildcard or a denial answers. */
function* queriesAbout(name: Name, nodes: readonly ZoneNode[], clients: readonly Uint8Array[]): Generator<Query> {
  const below = `\x01-${name}` as Name;
  const plain = { name, client: unknownClient, draw: 0 };
  for (const dnssecOk of [false, true]) {
    for (const type of new Set([...usualTypes, ...nodes.flatMap(({ rrsets }) => [...rrsets.keys()])])) yield { ...plain, type, dnssecOk };
    if (below.length <= nameBytesMax) yield { ...plain, name: below, type: types.A, dnssecOk };
  }
  if (nodes.every(({ service }) => service === undefined)) return;
  for (const client of [unknownClient, ...clients]) {
    for (let draw = 0; draw < drawsMax; draw += 1)
      for (const type of [types.A, types.AAAA]) yield { name, type, dnssecOk: true, client, draw };
  }
}

function clientsOf(state: State): readonly Uint8Array[] {
  const mapped = clientRegionsOf(state).networks.map(({ cidr }) => cidr);
  const ofGroups = state.latencyGroups.slice(-networksMax).flatMap(({ networks }) => networks.slice(0, 1).map(networkBits));
  const networks = [...mapped.slice(0, networksMax), ...[...state.latencies.keys()].slice(-networksMax)].map(networkBits);
  return [
    ...[...networks, ...ofGroups].map(({ bits, first }) => bytesOf(bits, first)),
    // The first address of a group may have a latency or a mapping of its own.
    ...ofGroups.map(({ bits, first, prefix }) => bytesOf(bits, first + (1n << BigInt(bits - prefix)) - 1n)),
  ];
}

function bytesOf(bits: AddressLength, value: bigint): Uint8Array {
  const address = Buffer.alloc(bits / 8);
  for (const [index, word] of wordsOf(bits, value).entries()) address.writeUInt32BE(word >>> 0, 4 * index);
  return address;
}

/** More than the longest response over TCP. */
const roomBytes = 70_000;

/** Reads the table with a control buffer and counters of its own. The writer must not run meanwhile. */
function askerOf(writer: TableWriter): (query: Query) => Buffer {
  const buffers = writer.buffers();
  const [control, counters] = [writer.control.slice(0), new SharedArrayBuffer(buffers.counters.byteLength)];
  const reader = createTableReader({ control, workers: writer.workers, worker: 0 }, { ...buffers, counters }, () => 0);
  beginReading(reader, () => undefined);
  const room = Buffer.alloc(roomBytes);
  const buffer = packetBufferOf(room);
  return (query) => {
    const { name, type, dnssecOk, client, draw } = query;
    const packet = plainQuery(questionBytes(name, type), { edns: { udpSizeBytes: 0, dnssecOk } });
    Object.assign(reader, { peer: client, peerAt: 0, peerBytes: client.length });
    const selector = { sequence: () => draw, random: (total: number) => Math.floor((total * (draw + 0.5)) / drawsMax) };
    return Buffer.from(room.subarray(0, answer(buffer, packet.copy(room), { transport: 'tcp' }, reader, selector)));
  };
}
