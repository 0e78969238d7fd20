/**
 * Loads the parts of the table that a batch of queries will read into the processor's cache. In a large table, a query waits for memory
 * several times in a row: index, name, client range, answer set, counters. Here each of these steps is a short loop over the whole batch, so that
 * the waits of its queries overlap (group prefetching). Nothing is validated or changed: a wrong guess costs only time.
 */
import { rangeBits } from '../geography/address-ranges.ts';
import { headerBytes } from '../protocol/wire.ts';
import { answerSetAt } from './answer.ts';
import { slotOf } from './client-ranges.ts';
import { compiledAnswerSetOf } from './client-regions.ts';
import {
  answerSetPart,
  answersPart,
  clientLayersMax,
  clientsBlock,
  firstEntry,
  hashAt,
  indexEntryWords,
  nameBlock,
  rangesPart,
  regionsPart,
} from './layout.ts';
import type { PacketBuffer } from './parsed-query.ts';
import type { TableReader } from './table-reader.ts';

/** Prefetches for the first `count` slots. Call it between `beginReading` and `endReading`. */
export type Prefetch = (count: number) => void;

const lineWords = 16;
/** Cache lines of a name with the plain answers of three servers, or with its regions; and of the answer set of a region. */
const [nameLines, regionLines] = [6, 3];
/** From the end of a name: type and class, an OPT, and the header of its first option. */
const optionAt = 4 + 11;
/** Code and length of a client subnet with three bytes of an address, as resolvers send it for IPv4. */
const subnetHeader = 0x0008_0007;

export interface PrefetchOptions {
  /** The slots of a batch. */
  readonly packets: readonly PacketBuffer[];
  readonly lengthOf: (slot: number) => number;
  /** Read the counters outside the table that an answer increases: of a selection slot, and of a service. */
  readonly readSequence: (slot: number) => number;
  readonly readQueries: (service: number, type: number) => number;
  /** A table with a smaller index stays in the cache, unless it has client ranges. Default: 4096. */
  readonly indexEntriesMin?: number;
}

export function createPrefetch(table: TableReader, options: PrefetchOptions): Prefetch {
  const { packets, lengthOf, readSequence, readQueries, indexEntriesMin = 4096 } = options;
  const bySlot = () => new Int32Array(packets.length);
  /** Of each query: the hash and the end of its name, its type, and the block and answer set for it; block 0: none. */
  const [hashes, ends, types, blocks, answerSets] = [bySlot(), bySlot(), bySlot(), bySlot(), bySlot()];
  /** Of the queries whose answer depends on their client subnet. */
  const [slots, clients, regions, lows, highs] = [bySlot(), bySlot(), bySlot(), bySlot(), bySlot()];
  /** What a step reads. */
  const positions = bySlot();
  /** What was read is stored here, so that the compiler keeps the reads. */
  const sink = new Int32Array(1);

  /** Reads cache lines from each of the positions on. */
  const touch = (words: Int32Array, count: number, lines: number): void => {
    const last = words.length - 1;
    let sum = 0;
    for (let line = 0; line < lines; line += 1) {
      for (let at = 0; at < count; at += 1) sum ^= words[Math.min(last, positions[at]! + line * lineWords)]!;
    }
    sink[0] = sum;
  };

  const findEntries = (count: number): void => {
    const { indexAt, indexMask } = table;
    for (let slot = 0; slot < count; slot += 1) {
      const { bytes, view } = packets[slot]!;
      const limit = lengthOf(slot) - 4;
      let at = headerBytes;
      while (at < limit && bytes[at] !== 0) at += 1 + bytes[at]!;
      const hash = at < limit ? hashAt(view, headerBytes, at + 1) : 0;
      ends[slot] = at + 1;
      types[slot] = at < limit ? view.getUint16(at + 1) : 0;
      hashes[slot] = hash;
      positions[slot] = indexAt + indexEntryWords * firstEntry(hash, indexMask);
    }
  };

  const findBlocks = (count: number): void => {
    const { words, indexAt, indexMask } = table;
    for (let slot = 0; slot < count; slot += 1) {
      const hash = hashes[slot]!;
      let at = positions[slot]!;
      while (words[at] !== hash && words[at + 1] !== 0) at = indexAt + ((at - indexAt + indexEntryWords) & (indexEntryWords * indexMask));
      positions[slot] = blocks[slot] = words[at + 1]!;
    }
  };

  const findAnswerSets = (count: number): void => {
    const { words } = table;
    for (let slot = 0; slot < count; slot += 1) {
      const block = blocks[slot]!;
      if (block === 0) continue;
      const pairs = block + nameBlock.bytes + ((words[block + nameBlock.length]! + 3) >> 2);
      answerSets[slot] = answerSetAt(words, block, block + nameBlock.answers, pairs, types[slot]!);
    }
  };

  /** Returns their number. */
  const findSubnets = (count: number): number => {
    const { words } = table;
    let found = 0;
    for (let slot = 0; slot < count; slot += 1) {
      if (blocks[slot] === 0 || words[answerSets[slot]! + answerSetPart.regions] === 0) continue;
      const { view } = packets[slot]!;
      const option = ends[slot]! + optionAt;
      if (option + 11 > lengthOf(slot) || view.getInt32(option) !== subnetHeader) continue;
      slots[found] = slot;
      clients[found] = view.getInt32(option + 7) << 8;
      regions[found] = 0;
      found += 1;
    }
    return found;
  };

  /** The binary search of client-ranges.ts, one step at a time for all clients. No branch depends on a range, so none waits for it. */
  const findRegions = (count: number, layer: number): void => {
    const { words } = table;
    const part = layer + clientsBlock.ipv4;
    const first = layer + words[part + rangesPart.first]!;
    for (let at = 0; at < count; at += 1) positions[at] = slotOf(words, layer, part, clients[at]!);
    let widest = 0;
    for (let at = 0; at < count; at += 1) {
      lows[at] = words[positions[at]!]!;
      highs[at] = words[positions[at]! + 1]!;
      widest |= highs[at]! - lows[at]!;
    }
    for (; widest > 0; widest >>= 1) {
      for (let at = 0; at < count; at += 1) {
        const low = lows[at]!;
        const high = highs[at]!;
        if (low === high) continue;
        const middle = (low + high + 1) >> 1;
        // All bits are set if the range begins behind the client.
        const isBehind = ((clients[at]! >>> 1) - (words[first + 2 * middle]! >>> 1)) >> 31;
        lows[at] = (low & isBehind) | (middle & ~isBehind);
        highs[at] = ((middle - 1) & isBehind) | (high & ~isBehind);
      }
    }
    for (let at = 0; at < count; at += 1) if (regions[at] === 0) regions[at] = words[first + 2 * lows[at]! + 1]! & rangeBits.region;
  };

  const touchRegions = (count: number): void => {
    const { words, clientBlocks } = table;
    for (let layer = 0; layer < clientLayersMax && clientBlocks[layer] !== 0; layer += 1) findRegions(count, clientBlocks[layer]!);
    for (let at = 0; at < count; at += 1) {
      const slot = slots[at]!;
      const regionsAt = blocks[slot]! + words[answerSets[slot]! + answerSetPart.regions]!;
      const found = compiledAnswerSetOf(words, regionsAt, 0, words[regionsAt + regionsPart.regions]!, regions[at]!);
      if (found !== 0) answerSets[slot] = blocks[slot]! + found;
      positions[at] = answerSets[slot]!;
    }
    touch(words, count, regionLines);
  };

  const touchCounters = (count: number): void => {
    const { words, counters, countersAt, counterCapacity } = table;
    let sum = 0;
    for (let slot = 0; slot < count; slot += 1) {
      const service = blocks[slot] === 0 ? -1 : words[blocks[slot]! + nameBlock.answers + answersPart.service]!;
      if (service < 0) continue;
      const at = answerSets[slot]!;
      const counter = words[at + answerSetPart.firstVariant + 2]!;
      sum ^= readSequence(words[at + answerSetPart.slot]!) ^ readQueries(service, types[slot]!);
      if (counter >= 0 && counter < counterCapacity) sum ^= counters[countersAt + counter]!;
    }
    sink[0] = sum;
  };

  return (count) => {
    const { words, indexMask, clientBlocks } = table;
    const hasClients = clientBlocks[0] !== 0;
    if (count < 2 || (indexMask + 1 < indexEntriesMin && !hasClients)) return;
    findEntries(count);
    touch(words, count, 1);
    findBlocks(count);
    touch(words, count, nameLines);
    findAnswerSets(count);
    if (hasClients) touchRegions(findSubnets(count));
    touchCounters(count);
  };
}
