/** The query log: one line for each sampled query, with the returned addresses and what `opengslb explain` needs to explain them. */

import ipaddr from 'ipaddr.js';
import { peerAddressAt, peerFamily, peerPort } from '../../native/kernel-address.ts';
import type { RandomSource } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { publicationOf } from '../compiled/control.ts';
import type { TableReader } from '../compiled/table-reader.ts';
import { rcodes, types, typeText } from '../protocol/codes.ts';
import { escapedTextOf, nameOfWire } from '../protocol/names.ts';
import { locateRecords } from '../protocol/records.ts';
import type { Transport } from '../protocol/statistics.ts';
import { type ReaderCounts, words } from './reader-counts.ts';

export interface QueryLog {
  /** A sample of this thread. */
  write(sample: QuerySample): void;
  /** A sample received from a worker; it leaves the queue. */
  writeFromWorker(worker: number, sample: QuerySample): void;
}

const rcodeTexts: ReadonlyMap<number, string> = new Map(Object.entries(rcodes).map(([name, number]) => [number, name]));

/** `counts`: counters of the workers. */
export function createQueryLog(logger: Pick<Logger, 'info'>, counts: readonly ReaderCounts[]): QueryLog {
  const write = ({ name, type, rcode, ...rest }: QuerySample): void => {
    const queryName = name === undefined ? null : printableName(name);
    logger.info(
      { name: queryName, type: type === undefined ? null : typeText(type), rcode: rcodeTexts.get(rcode) ?? String(rcode), ...rest },
      'query',
    );
  };
  return {
    write,
    writeFromWorker(worker, sample) {
      const ofWorker = counts[worker];
      if (ofWorker !== undefined) Atomics.sub(ofWorker.words, words.samplesWaiting, 1);
      write(sample);
    },
  };
}

/** Clients choose names, so control characters are escaped as in a master file (RFC 1035 section 5.1). `name`: in wire form. */
export const printableName = (name: Uint8Array): string => escapedTextOf(nameOfWire(Buffer.from(name)), /[^!-~]|\\/g);

/*
 * Samples queries with equal probability by counting down to the next one, so that the others cost one subtraction.
 * Workers send samples to the main thread; the queue is bounded and drops are counted (I9).
 */

export interface QuerySample {
  readonly transport: Transport;
  /** Number of the reader that answered. */
  readonly worker: number;
  readonly client: string;
  /** Client subnet of the query. */
  readonly subnet: string | undefined;
  /** In wire format and lower case; undefined: the question may not have been parsed. */
  readonly name: Uint8Array | undefined;
  readonly type: number | undefined;
  readonly rcode: number;
  /** Of the A or AAAA records in the answer; undefined: none. */
  readonly addresses: readonly string[] | undefined;
  /** The value that selected an answer variant; undefined: no selection. */
  readonly selection: number | undefined;
  /** The latest publication at the time of the answer. */
  readonly publication: number;
  readonly position: number;
}

/** Limit for the queued samples of one reader. */
const samplesWaitingMax = 256;

/** Number of queries to skip until the next sample, for the sampling probability `share`. */
export function gapBefore(share: number, random: RandomSource): number {
  if (share >= 1) return 0;
  // Inverse of the geometric distribution. The random value is never 1.
  return Math.floor(Math.log1p(-random()) / Math.log1p(-share));
}

/** Returns a function that is true for sampled queries. `share` 0: never. */
export function sampling(share: number, random: RandomSource): () => boolean {
  if (share === 0) return () => false;
  let skip = gapBefore(share, random);
  return () => {
    if (skip > 0) {
      skip -= 1;
      return false;
    }
    skip = gapBefore(share, random);
    return true;
  };
}

/** Rcodes of replies to packets that may have no valid question. */
const mayLackQuestion: ReadonlySet<number> = new Set([rcodes.FORMERR, rcodes.NOTIMP, rcodes.BADVERS, rcodes.NOTAUTH]);

/** The sample of `reply`, the last one; undefined if the queue is full. */
export function sampleOf(
  reader: TableReader,
  counts: ReaderCounts,
  transport: Transport,
  reply: Uint8Array,
  client: () => string,
): QuerySample | undefined {
  if (Atomics.load(counts.words, words.samplesWaiting) >= samplesWaitingMax) {
    counts.words[words.samplesDropped]! += 1;
    return undefined;
  }
  Atomics.add(counts.words, words.samplesWaiting, 1);
  const { query, lastRcode, lastSelection, worker } = reader;
  const { number, position } = publicationOf(reader.control);
  return {
    transport,
    worker,
    client: client(),
    rcode: lastRcode,
    addresses: addressesIn(reply),
    publication: number,
    position,
    name: mayLackQuestion.has(lastRcode) ? undefined : query.name.slice(0, query.nameBytes),
    type: mayLackQuestion.has(lastRcode) ? undefined : query.type,
    subnet: mayLackQuestion.has(lastRcode) || query.subnetBytes === 0 ? undefined : subnetText(query.subnet.bytes, query.subnetBytes),
    selection: lastSelection < 0 ? undefined : lastSelection,
  };
}

/** The addresses in the answer section of a reply. */
function addressesIn(reply: Uint8Array): readonly string[] | undefined {
  const bytes = Buffer.from(reply.buffer, reply.byteOffset, reply.byteLength);
  const addresses = (locateRecords(bytes)?.records ?? [])
    .filter(({ section, type }) => section === 0 && (type === types.A || type === types.AAAA))
    .map(({ dataAt, end }) => ipaddr.fromByteArray([...bytes.subarray(dataAt, end)]).toString());
  return addresses.length === 0 ? undefined : addresses;
}

/** Formats a validated option: family, source prefix, scope, then as much of the address as the prefix needs. */
function subnetText(option: Uint8Array, length: number): string {
  const bytes = new Uint8Array(option[1] === 2 ? 16 : 4);
  bytes.set(option.subarray(4, length));
  return `${ipaddr.fromByteArray([...bytes]).toString()}/${option[2]}`;
}

/** The source address of a datagram as text. */
export function peerText(peers: Uint8Array, slot: number): string {
  const at = peerAddressAt(peers, slot);
  const bytes = peers.slice(at, at + (peerFamily(peers, slot) === 4 ? 4 : 16));
  return endpointText(ipaddr.fromByteArray([...bytes]).toString(), peerPort(peers, slot));
}
