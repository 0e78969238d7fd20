/**
 * Finds the region of a client by binary search in the client layers of the table, with the same result and scope as
 * geography/client-map.ts. Allocates nothing.
 */
import { clientPrefixes } from '../../projections/network-bits.ts';
import { exploredRegion } from '../../projections/routing/learned-latency.ts';
import { clientNumber } from '../../projections/routing/sticky.ts';
import { regionsOfClient } from './latency-block.ts';
import { answerSetPart, clientLayersMax, clientsBlock, rangesPart, regionsPart, selectionKind, usesLatency, usesSubnet } from './layout.ts';
import type { TableReader } from './table-reader.ts';
import type { TableVariantSelector } from './table-variant-selector.ts';

/** The answer set for the client of the current query; stores the scope. `at`: the default answer set. */
export function answerSetForClient(table: TableReader, selector: TableVariantSelector, block: number, at: number): number {
  const { words } = table;
  const regionsAt = block + words[at + answerSetPart.regions]!;
  // Family, source prefix and scope prefix come before the address, which all clients share if it is empty.
  const isSubnet = (words[regionsAt + regionsPart.flags]! & usesSubnet) !== 0 && table.query.subnetBytes > 4;
  const addressWords = isSubnet ? readSubnet(table) : readPeer(table);
  table.clientNumber = 0;
  const views = words[regionsAt + regionsPart.views]!;
  if (views === 0 || addressWords === 0) return answerSetInView(table, selector, block, at, addressWords, isSubnet);
  const firstView = words[regionsAt + regionsPart.regions]! + words[regionsAt + regionsPart.substitutes]!;
  const view = answerSetOf(words, regionsAt, firstView, views, regionOfClient(table, addressWords, isSubnet));
  return answerSetInView(table, selector, block, view === 0 ? at : block + view, addressWords, isSubnet);
}

/** `at`: the default answer set of the client's view. `addressWords`: 1 for IPv4, 4 for IPv6, 0 if the client is unknown. */
function answerSetInView(
  table: TableReader,
  selector: TableVariantSelector,
  block: number,
  at: number,
  addressWords: number,
  isSubnet: boolean,
): number {
  const { words } = table;
  if (words[at + answerSetPart.regions] === 0) return at;
  const regionsAt = block + words[at + answerSetPart.regions]!;
  const regions = words[regionsAt + regionsPart.regions]!;
  const isIpv4 = addressWords === 1;
  const isByClient = words[at + answerSetPart.selection] === selectionKind.client;
  if (addressWords !== 0 && isByClient) {
    table.clientNumber = clientNumber(table.client[0]!, table.client[1]!, isIpv4);
    if (isSubnet) extendScope(table, clientPrefixes[isIpv4 ? 32 : 128]);
  }
  if (isByClient || regions === 0) return at;
  const explored = exploredRegion(words[regionsAt + regionsPart.explorations]!, regions, selector.random);
  let found = 0;
  if (addressWords !== 0 && (words[regionsAt + regionsPart.flags]! & usesLatency) !== 0) {
    if (isSubnet) extendScope(table, clientPrefixes[isIpv4 ? 32 : 128]);
    found = nearestAnswerSet(table, regionsAt, isIpv4);
  }
  if (addressWords !== 0 && found === 0) {
    const pairs = regions + words[regionsAt + regionsPart.substitutes]!;
    found = answerSetOf(words, regionsAt, 0, pairs, regionOfClient(table, addressWords, isSubnet));
  }
  if (explored !== undefined) {
    found = words[regionsAt + regionsPart.first + regionsPart.words * explored + 1]!;
    table.hasExplored = true;
  }
  return found === 0 ? at : block + found;
}

function extendScope({ query }: TableReader, prefix: number): void {
  if (prefix > query.scope) query.scope = prefix;
}

/* Both make an address the client, and return its words: 1 for IPv4, 4 for IPv6, 0 if it is unknown. */

/** The first address of the client subnet. */
function readSubnet({ client, query: { subnet } }: TableReader): number {
  const addressWords = subnet.bytes[1] === 1 ? 1 : 4;
  for (let word = 0; word < addressWords; word += 1) {
    const prefix = subnet.bytes[2]! - 32 * word;
    // Behind the prefix, the buffer may have bytes of an earlier query.
    const mask = prefix >= 32 ? -1 : prefix <= 0 ? 0 : -1 << (32 - prefix);
    client[word] = subnet.view.getInt32(4 + 4 * word) & mask;
  }
  return addressWords;
}

/** The sender. */
function readPeer({ client, peer, peerAt, peerBytes }: TableReader): number {
  for (let at = 0; at < peerBytes; at += 4) {
    const from = peerAt + at;
    client[at >> 2] = (peer[from]! << 24) | (peer[from + 1]! << 16) | (peer[from + 2]! << 8) | peer[from + 3]!;
  }
  return peerBytes >> 2;
}

/** The answer set of a region among `count` pairs from the pair `first` on, relative to the block; 0: it has none. */
export function answerSetOf(words: Int32Array, regionsAt: number, first: number, count: number, region: number): number {
  if (region === 0) return 0;
  const begin = regionsAt + regionsPart.first + regionsPart.words * first;
  const end = begin + regionsPart.words * count;
  for (let pair = begin; pair < end; pair += regionsPart.words) if (words[pair] === region) return words[pair + 1]!;
  return 0;
}

/** The answer set of the nearest region by latency that has one. */
function nearestAnswerSet({ words, client, clientBlocks }: TableReader, regionsAt: number, isIpv4: boolean): number {
  const latencies = clientBlocks[clientLayersMax]!;
  const at = latencies === 0 ? 0 : regionsOfClient(words, latencies, client, isIpv4);
  if (at === 0) return 0;
  for (let index = 0; index < 4; index += 1) {
    const region = (words[at + (index >> 1)]! >>> (16 * (index & 1))) & 0xffff;
    const found = answerSetOf(words, regionsAt, 0, words[regionsAt + regionsPart.regions]!, region);
    if (found !== 0 || region === 0) return found;
  }
  return 0;
}

/** The number of the client's region in the first layer that has one; 0: none. `addressWords`: 1 for IPv4, 4 for IPv6. */
function regionOfClient(table: TableReader, addressWords: number, needsScope: boolean): number {
  const { words, client, clientBlocks } = table;
  for (let layer = 0; layer < clientLayersMax; layer += 1) {
    const clients = clientBlocks[layer]!;
    if (clients === 0) return 0;
    const part = clients + (addressWords === 1 ? clientsBlock.ipv4 : clientsBlock.ipv6);
    const first = clients + words[part + rangesPart.first]!;
    const index = rangeOf(table, slotOf(words, clients, part, client[0]!), first, addressWords);
    const range = first + (addressWords + 1) * index;
    if (needsScope) {
      const next = index === words[part + rangesPart.ranges]! - 1 ? 0 : range + addressWords + 1;
      const scope = addressWords === 1 ? scopeOf4(words, range, next, client[0]!) : scopeOf6(words, range, next, client);
      extendScope(table, scope);
    }
    const region = words[range + addressWords]!;
    if (region !== 0) return region;
  }
  return 0;
}

/** Position of the index entry for an address that begins with this word. `part`: `rangesPart` in the block `clients`. */
export function slotOf(words: Int32Array, clients: number, part: number, address: number): number {
  const from = words[part + rangesPart.slotsFrom]! >>> 0;
  const value = address >>> 0;
  const slot = value < from ? 0 : (value - from) >>> words[part + rangesPart.slotBits]!;
  return clients + words[part + rangesPart.index]! + Math.min(slot, words[part + rangesPart.slots]! - 1);
}

/** The number of the last range that begins at or before the client. `at`: its index entry. */
function rangeOf({ words, client }: TableReader, at: number, first: number, addressWords: number): number {
  let low = words[at]!;
  let high = words[at + 1]!;
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if (beginsBehind(words, first + (addressWords + 1) * middle, client, addressWords)) high = middle - 1;
    else low = middle;
  }
  return low;
}

function beginsBehind(words: Int32Array, at: number, client: Int32Array, addressWords: number): boolean {
  let word = 0;
  while (word < addressWords - 1 && words[at + word] === client[word]) word += 1;
  return words[at + word]! >>> 0 > client[word]! >>> 0;
}

/*
 * The scope: one bit more than the prefix shared with the nearest address of another range. `next`: the range behind; 0: none.
 */

function scopeOf4(words: Int32Array, range: number, next: number, client: number): number {
  const begins = words[range]!;
  const before = begins === 0 ? -1 : Math.clz32(client ^ (begins - 1));
  const behind = next === 0 ? -1 : Math.clz32(client ^ words[next]!);
  return Math.max(before, behind) + 1;
}

function scopeOf6(words: Int32Array, range: number, next: number, client: Int32Array): number {
  return Math.max(sharedWithBefore(words, range, client), next === 0 ? -1 : sharedBits(words, next, client, -1)) + 1;
}

/** Bits shared with the last address before the range; -1: the range is the first. */
function sharedWithBefore(words: Int32Array, range: number, client: Int32Array): number {
  let borrows = 3;
  while (borrows >= 0 && words[range + borrows] === 0) borrows -= 1;
  return borrows < 0 ? -1 : sharedBits(words, range, client, borrows);
}

/** Subtracts one from the range's first address at the word `borrows`, so that all later words become full; -1: subtracts nothing. */
function sharedBits(words: Int32Array, at: number, client: Int32Array, borrows: number): number {
  for (let word = 0; word < 4; word += 1) {
    const own = words[at + word]!;
    const other = borrows < 0 || word < borrows ? own : word === borrows ? own - 1 : -1;
    const differs = client[word]! ^ other;
    if (differs !== 0) return 32 * word + Math.clz32(differs);
  }
  return 128;
}
