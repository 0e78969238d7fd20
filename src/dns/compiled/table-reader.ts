/**
 * One reader's view of the table: a worker's, or the main thread's for TCP. Frequently used numbers are plain fields. The table is
 * only read between `beginReading` and `endReading`, and no reference to it is kept longer.
 */

import assert from 'node:assert/strict';
import { columnOf } from '../protocol/codes.ts';
import { createServerCookies, type ServerCookies } from '../protocol/cookies.ts';
import type { Sign } from '../update/signed-query.ts';
import {
  answeredWords,
  type Control,
  controlOf,
  cookieSecretsIn,
  countsAt,
  droppedAt,
  enterEpoch,
  generationOf,
  knownTypes,
  labelOfType,
  leaveEpoch,
  rcodeStride,
  typeLabels,
} from './control.ts';
import { directoryBlock, header, noCounter, ruleNumbers, tableFormat } from './layout.ts';
import { createParsedQuery, type PacketBuffer, type ParsedQuery, packetBufferOf } from './parsed-query.ts';

/** The shared buffers that the writer sends to readers. */
export interface TableBuffers {
  readonly generation: number;
  readonly table: SharedArrayBuffer;
  readonly counters: SharedArrayBuffer;
}

/** The control buffer and the reader's number, which never change; table buffers follow separately. */
export interface ReaderSlot {
  readonly control: SharedArrayBuffer;
  readonly workers: number;
  /** Number of this reader: 0, 1, 2, ... */
  readonly worker: number;
}

export interface TableReader {
  readonly control: Control;
  readonly worker: number;
  generation: number;
  words: Int32Array;
  memory: PacketBuffer;
  doubles: Float64Array;
  /** Of the directory, as of the beginning of the batch. */
  indexAt: number;
  indexMask: number;
  zonesAt: number;
  /** Counts by answer variant, and the start of this reader's part. */
  counters: Int32Array;
  countersAt: number;
  /** Number of counters. A variant that is newer than the buffer is not counted in this batch. */
  counterCapacity: number;
  /** Counts by type and rcode, in the control buffer. */
  readonly counts: Int32Array;
  readonly countsAt: number;
  /** For the last reply: its rcode, the number of the service with the queried name, and the selection; -1: none. */
  lastRcode: number;
  lastService: number;
  lastSelection: number;
  /** For the last reply: its default answer set and the number of its client's region, or 0; the counter of its variant. */
  lastAnswerSet: number;
  lastClient: number;
  /** Signs the last response again, after a change; undefined: its query had no TSIG. */
  lastSign: Sign | undefined;
  lastCounter: number;
  /** What selected the region of the last reply under `learned_latency`: one of `ruleNumbers`. */
  lastRule: number;
  /** Hash of the name whose records are in the last reply: for names that do not exist, the closest existing one above. */
  lastName: number;
  /** The current query; overwritten by the next. */
  readonly query: ParsedQuery;
  /** Address of the client: 4 or 16 bytes in network order; 0 bytes: unknown, default region. */
  peer: Uint8Array;
  peerAt: number;
  peerBytes: number;
  readonly cookies: ServerCookies;
  /** Whether the query had a valid server cookie, if it had a cookie. */
  isCookieValid: boolean;
  /** The client address or subnet that determines the answer, in words in network order. */
  readonly client: Int32Array;
  /** Its prefix length, and the bits before it in the IPv6 address that contained it. */
  clientPrefix: number;
  clientOffset: number;
  /** The prefix around it within which the last search has the same result. */
  rangeScope: number;
  /** The client layers, the latencies, the restricted clients and the groups, as of the beginning of the batch; an atomic load for each query would cost more than the search. */
  readonly clientBlocks: Int32Array;
  /** The number of the client's network, if it selects the answer. */
  clientNumber: number;
}

/** `wallMs`: time since 1970, which cookies share with other servers. */
export function createTableReader(slot: ReaderSlot, buffers: TableBuffers, wallMs: () => number = Date.now): TableReader {
  const control = controlOf(slot.control, slot.workers);
  const reader: TableReader = {
    control,
    worker: slot.worker,
    generation: 0,
    words: new Int32Array(0),
    memory: packetBufferOf(new Uint8Array(0)),
    doubles: new Float64Array(0),
    indexAt: 0,
    indexMask: 0,
    zonesAt: 0,
    counters: new Int32Array(0),
    countersAt: 0,
    counterCapacity: 0,
    counts: control.words,
    countsAt: countsAt(control, slot.worker),
    lastRcode: 0,
    lastService: -1,
    lastSelection: -1,
    lastAnswerSet: 0,
    lastClient: 0,
    lastSign: undefined,
    lastCounter: noCounter,
    lastRule: ruleNumbers.none,
    lastName: 0,
    query: createParsedQuery(),
    peer: new Uint8Array(0),
    peerAt: 0,
    peerBytes: 0,
    cookies: createServerCookies(cookieSecretsIn(control), wallMs),
    isCookieValid: false,
    client: new Int32Array(4),
    clientPrefix: 0,
    clientOffset: 0,
    rangeScope: 0,
    clientBlocks: new Int32Array(1 + header.groups - header.clientLayers),
    clientNumber: 0,
  };
  adopt(reader, buffers);
  return reader;
}

/** Switches to the buffers that are now active. */
function adopt(reader: TableReader, { generation, table, counters }: TableBuffers): void {
  const words = new Int32Array(table);
  assert.equal(words[header.format], tableFormat, 'the table has the format that this reader knows');
  reader.words = words;
  reader.memory = packetBufferOf(new Uint8Array(table));
  reader.doubles = new Float64Array(table);
  reader.counters = new Int32Array(counters);
  reader.counterCapacity = reader.counters.length / reader.control.workers;
  reader.countersAt = reader.worker * reader.counterCapacity;
  reader.generation = generation;
  readDirectory(reader);
}

function readDirectory(reader: TableReader): void {
  const { words } = reader;
  const directory = Atomics.load(words, header.directory);
  reader.indexAt = directory + directoryBlock.index;
  reader.indexMask = words[directory + directoryBlock.indexMask]!;
  reader.zonesAt = directory + words[directory + directoryBlock.zonesAt]!;
}

/**
 * Called before a batch of queries. `receive` returns the next buffers from the writer, which were sent before their generation
 * became active.
 */
export function beginReading(reader: TableReader, receive: () => TableBuffers | undefined): void {
  enterEpoch(reader.control, reader.worker);
  while (reader.generation !== generationOf(reader.control)) {
    const next = receive();
    if (next === undefined) break;
    adopt(reader, next);
  }
  const { clientBlocks, words } = reader;
  readDirectory(reader);
  for (let index = 0; index < clientBlocks.length; index += 1) clientBlocks[index] = Atomics.load(words, header.clientLayers + index);
}

/** Called after a batch, before the thread blocks. */
export function endReading(reader: TableReader): void {
  leaveEpoch(reader.control, reader.worker);
}

/* Counts responses and dropped packets in this reader's part of the control buffer, which has no other writer. */

const otherLabel = typeLabels.indexOf('other');
const noLabel = typeLabels.indexOf('none');

function labelOf(type: number): number {
  if (type < 0) return noLabel;
  return type < knownTypes ? labelOfType[type]! : otherLabel;
}

/** `type`: -1: no question was parsed. */
export function countResponse(table: TableReader, overTcp: boolean, type: number, rcode: number): void {
  table.lastRcode = rcode;
  const label = labelOf(type);
  const column = columnOf(rcode);
  table.counts[table.countsAt + (overTcp ? answeredWords : 0) + rcodeStride * label + column]! += 1;
}

/** `reason`: 0 too short, 1 a response. */
export function countDropped(table: TableReader, overTcp: boolean, reason: 0 | 1): 0 {
  table.counts[table.countsAt + droppedAt + (overTcp ? 2 : 0) + reason]! += 1;
  return 0;
}
