/**
 * The nearest regions of client networks, as a hash table in one block of the answer table. Entries are changed in place: a
 * reader may see the regions of one network before and after a change together, and both are valid. The regions of providers and wider
 * prefixes are in a block of address ranges, which is replaced as a whole.
 */
import { randomInt } from 'node:crypto';
import { spanOf, wordsOfNumber } from '../../base/client-networks.ts';
import { createMemo } from '../../base/memoize.ts';
import { mixBits } from '../../base/mix-bits.ts';
import { runSteps, type Steps } from '../../base/steps.ts';
import type { NetworkLatency } from '../../projections/clients/latencies.ts';
import type { LatencyGroups } from '../../projections/clients/latency-groups.ts';
import { type GroupRanges, groupRangesOf } from '../geography/group-ranges.ts';
import type { BlockBuilder } from './block-buffer.ts';
import { blockOfWords, clientsBlockWords } from './block-builder.ts';
import { clientsBlock, groupResult, latencyBlock, ruleNumbers } from './layout.ts';

/** The first word of IPv4 networks. No IPv6 client has it, because it would be a multicast address. */
const ipv4Marker = -1;
/** The regions of a network that has none: a number that no region has. 0 marks a free entry. */
const noRegions = 0xffff;
const entriesMin = 1_024;

type RegionNumbers = (region: string) => number;
type Latencies = ReadonlyMap<string, NetworkLatency>;

export function buildLatencyBlock(latencies: Latencies, regionNumberOf: RegionNumbers): BlockBuilder {
  const words = emptyBlock(latencies.size, randomInt(2 ** 32) | 0);
  for (const [network, latency] of latencies) setLatency(words, 0, network, latency, regionNumberOf);
  return blockOfWords(words);
}

/**
 * A block with the same networks and room for more. Parsing the networks, or writing them to random places, would stall the thread. With
 * the same seed, neighbours stay neighbours.
 */
export function enlargeLatencyBlock(from: Int32Array, block: number): BlockBuilder {
  const first = block + latencyBlock.first;
  const end = first + latencyBlock.words * (from[block + latencyBlock.mask]! + 1);
  const isUsed = (at: number) => from[at + latencyBlock.regions] !== 0 && from[at + latencyBlock.regions] !== noRegions;
  let networks = 0;
  for (let at = first; at < end; at += latencyBlock.words) if (isUsed(at)) networks += 1;
  const words = emptyBlock(networks, from[block + latencyBlock.seed]!);
  words[latencyBlock.entries] = networks;
  for (let at = first; at < end; at += latencyBlock.words) {
    if (!isUsed(at)) continue;
    const to = entryOf(words, 0, from[at]!, from[at + 1]!);
    for (let word = 0; word < latencyBlock.words; word += 1) words[to + word] = from[at + word]!;
  }
  return blockOfWords(words);
}

function emptyBlock(networks: number, seed: number): Int32Array {
  const entries = 2 ** Math.ceil(Math.log2(Math.max(entriesMin, 4 * networks)));
  const words = new Int32Array(latencyBlock.first + latencyBlock.words * entries);
  words[latencyBlock.mask] = entries - 1;
  words[latencyBlock.seed] = seed;
  return words;
}

/** The block of groups without the numbers of regions, which belong to one table. */
interface PreparedGroups extends Pick<GroupRanges, 'results'> {
  readonly words: Int32Array;
}

const prepared = createMemo<LatencyGroups, PreparedGroups>();

/** Does in steps what would stall the thread in `buildGroupBlock`: the groups of a large service have hundreds of thousands of networks. */
export function* prepareGroupBlock(groups: LatencyGroups): Steps<PreparedGroups> {
  const known = prepared.get(groups);
  if (known !== undefined) return known;
  const { ranges, results } = yield* groupRangesOf(groups);
  const wordOf = (number: number) => (number === 0 ? 0 : resultAt(number - 1));
  return prepared.keep(groups, { results, words: yield* clientsBlockWords(ranges, wordOf, groupResult.words * results.length) });
}

const resultAt = (index: number): number => clientsBlock.data + groupResult.words * index;

export function buildGroupBlock(groups: LatencyGroups, regionNumberOf: RegionNumbers): BlockBuilder {
  const { results, words } = runSteps(prepareGroupBlock(groups));
  const builder = blockOfWords(words);
  for (const [index, { prefix, regions, candidate }] of results.entries()) {
    builder.setWord(resultAt(index) + groupResult.rule, prefix === null ? ruleNumbers.provider : ruleNumbers.prefix);
    builder.setWord(resultAt(index) + groupResult.candidate, candidate === null ? 0 : regionNumberOf(candidate));
    for (const [at, word] of regionWords(regions.map(regionNumberOf)).entries())
      builder.setWord(resultAt(index) + groupResult.regions + at, word);
  }
  return builder;
}

const regionWords = ([a = noRegions, b = 0, c = 0, d = 0]: readonly number[]): [number, number] => [a | (b << 16), c | (d << 16)];

/** Returns false if the table is half full: it must be enlarged. `latency`: undefined: none was measured. */
export function setLatency(
  words: Int32Array,
  block: number,
  network: string,
  latency: NetworkLatency | undefined,
  regionNumberOf: RegionNumbers,
): boolean {
  const [first = 0, second] = wordsOfNumber(spanOf(network)[0]);
  const [high, low] = second === undefined ? [ipv4Marker, first | 0] : [first | 0, second | 0];
  const at = entryOf(words, block, high, low);
  const [nearer, further] = regionWords(latency?.regions.map(({ region }) => regionNumberOf(region)) ?? []);
  if (words[at + latencyBlock.regions] === 0) {
    const entries = words[block + latencyBlock.entries]! + 1;
    if (2 * entries > words[block + latencyBlock.mask]!) return false;
    words[block + latencyBlock.entries] = entries;
    words[at] = high;
    words[at + 1] = low;
  }
  words[at + latencyBlock.regions + 1] = further;
  Atomics.store(words, at + latencyBlock.regions, nearer);
  return true;
}

/** The entry of a client network, or the free one where it would be. `high`, `low`: the first words of an IPv6 network. */
function entryOf(words: Int32Array, block: number, high: number, low: number): number {
  const mask = words[block + latencyBlock.mask]!;
  // Agents choose the networks, so the seed must affect every step.
  const hash = mixBits(high ^ mixBits((low + words[block + latencyBlock.seed]!) | 0));
  for (let entry = hash & mask; ; entry = (entry + 1) & mask) {
    const at = block + latencyBlock.first + latencyBlock.words * entry;
    // Not atomic, because that would take most of the time. A reader that sees half of a new entry finds no measurement yet.
    if (words[at + latencyBlock.regions] === 0 || (words[at] === high && words[at + 1] === low)) return at;
  }
}

/** The position of the regions of a client, two in each word; 0: none was measured. `client`: the words of its address. */
export function regionsOfClient(words: Int32Array, block: number, client: Int32Array, isIpv4: boolean): number {
  const at = isIpv4
    ? entryOf(words, block, ipv4Marker, client[0]! & 0xffff_ff00)
    : entryOf(words, block, client[0]!, client[1]! & 0xffff_0000);
  return words[at + latencyBlock.regions] === 0 ? 0 : at + latencyBlock.regions;
}
