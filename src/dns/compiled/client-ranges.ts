/** Finds an address by binary search in the client layers of the table, with the same result and scope as `locate`. Allocates nothing. */
import { rangeBits } from '../geography/address-ranges.ts';
import { clientLayersMax, clientsBlock, header, rangesPart } from './layout.ts';
import type { TableReader } from './table-reader.ts';

const { region: regionBits, placeless } = rangeBits;

/** The `rangeBits` of `table.client`; stores `table.rangeScope` if it is needed. `addressWords`: 1 for IPv4, 4 for IPv6. */
export function findClient(table: TableReader, addressWords: number, needsScope: boolean, layers = clientLayersMax): number {
  const { words, client, clientBlocks } = table;
  let found = 0;
  let scope = 0;
  for (let layer = 0; layer < layers && (found & regionBits) === 0; layer += 1) {
    const clients = clientBlocks[layer]!;
    if (clients === 0) break;
    const part = clients + (addressWords === 1 ? clientsBlock.ipv4 : clientsBlock.ipv6);
    const first = clients + words[part + rangesPart.first]!;
    const index = rangeOf(table, slotOf(words, clients, part, client[0]!), first, addressWords);
    const range = first + (addressWords + 1) * index;
    if (needsScope) {
      const next = index === words[part + rangesPart.ranges]! - 1 ? 0 : range + addressWords + 1;
      scope = Math.max(scope, addressWords === 1 ? scopeOf4(words, range, next, client[0]!) : scopeOf6(words, range, next, client));
    }
    const number = words[range + addressWords]!;
    found = (number & regionBits) === 0 ? number | (found & placeless) : number;
  }
  table.rangeScope = scope;
  return found;
}

/** The position of the result of the client's latency group; 0: it has none. `groups`: their block. */
export function findGroup(table: TableReader, groups: number, addressWords: number): number {
  const { words, client } = table;
  const part = groups + (addressWords === 1 ? clientsBlock.ipv4 : clientsBlock.ipv6);
  const first = groups + words[part + rangesPart.first]!;
  const index = rangeOf(table, slotOf(words, groups, part, client[0]!), first, addressWords);
  const result = words[first + (addressWords + 1) * index + addressWords]!;
  return result === 0 ? 0 : groups + result;
}

/** The `rangeBits` of the first restricted address in the client's subnet; 0: there is none. */
export function firstRestricted(table: TableReader, addressWords: number): number {
  const { words, client, clientBlocks } = table;
  const clients = clientBlocks[header.restrictedClients - header.clientLayers]!;
  const part = clients + (addressWords === 1 ? clientsBlock.ipv4 : clientsBlock.ipv6);
  const first = clients + words[part + rangesPart.first]!;
  const index = rangeOf(table, slotOf(words, clients, part, client[0]!), first, addressWords);
  const next = first + (addressWords + 1) * (index + 1);
  if (words[next - 1] !== 0 || index === words[part + rangesPart.ranges]! - 1) return words[next - 1]!;
  const shared = addressWords === 1 ? Math.clz32(client[0]! ^ words[next]!) : sharedBits(words, next, client, -1);
  return shared >= table.clientPrefix ? words[next + addressWords]! : 0;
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
    const differs = client[word]! ^ afterBorrow(words[at + word]!, word, borrows);
    if (differs !== 0) return 32 * word + Math.clz32(differs);
  }
  return 128;
}

function afterBorrow(value: number, word: number, borrows: number): number {
  if (borrows < 0 || word < borrows) return value;
  return word === borrows ? value - 1 : -1;
}
