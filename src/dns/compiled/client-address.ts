/** Determines which address of a query counts as the client, by the tables of dns/authority/client-address.ts. Allocates nothing. */

import { clientPrefixes, wordsOf } from '../../base/network-bits.ts';
import { rangeBits } from '../geography/address-ranges.ts';
import { embeddingNetworks, placelessNetworks } from '../geography/special-networks.ts';
import { findClient, firstRestricted } from './client-ranges.ts';
import type { TableReader } from './table-reader.ts';

const { placeless } = rangeBits;
const { 32: ipv4Prefix, 128: ipv6Prefix } = clientPrefixes;

/** The `rangeBits` of the client; extends the scope. */
export function locateClientInTable(table: TableReader, isSubnet: boolean, hasViews: boolean): number {
  if (isSubnet) {
    const addressWords = readSubnet(table);
    const first = findClient(table, addressWords, true);
    extendScope(table, table.rangeScope);
    const found = (hasViews && table.rangeScope > table.clientPrefix && firstRestricted(table, addressWords)) || first;
    if ((found & placeless) === 0) return found;
  }
  const addressWords = readSender(table);
  return addressWords === 0 ? 0 : findClient(table, addressWords, false);
}

function extendScope({ query, clientOffset }: TableReader, prefix: number): void {
  if (clientOffset + prefix > query.scope) query.scope = clientOffset + prefix;
}

/* These make an address the client, and return its words: 1 for IPv4, 4 for IPv6, 0 if it is unknown. */

/** The network by which the client sticks to a server, or has a latency; extends the scope. */
export function readNetwork(table: TableReader, isSubnet: boolean): number {
  if (!isSubnet) return readSender(table);
  const addressWords = readSubnet(table);
  extendScope(table, addressWords === 1 ? ipv4Prefix : ipv6Prefix);
  if (!isPlaceless(table, addressWords)) return addressWords;
  const senderWords = readSender(table);
  const isForeign = senderWords !== 0 && !isPlaceless(table, senderWords);
  readSubnet(table);
  if (!isForeign) return addressWords;
  const found = findClient(table, addressWords, true);
  extendScope(table, table.rangeScope);
  return (found & placeless) === 0 ? addressWords : readSender(table);
}

/** The first address of the client subnet. */
function readSubnet(table: TableReader): number {
  const { client } = table;
  const { subnet } = table.query;
  const addressWords = subnet.bytes[1] === 1 ? 1 : 4;
  table.clientPrefix = subnet.bytes[2]!;
  table.clientOffset = 0;
  // Behind the prefix, the buffer may have bytes of an earlier query.
  for (let word = 0; word < addressWords; word += 1)
    client[word] = subnet.view.getInt32(4 + 4 * word) & maskOf(table.clientPrefix - 32 * word);
  return addressWords === 1 ? 1 : unwrap(table, true);
}

function maskOf(prefix: number): number {
  if (prefix >= 32) return -1;
  return prefix <= 0 ? 0 : -1 << (32 - prefix);
}

function readSender(table: TableReader): number {
  const { client, peer, peerAt, peerBytes } = table;
  for (let at = 0; at < peerBytes; at += 4) {
    const from = peerAt + at;
    client[at >> 2] = (peer[from]! << 24) | (peer[from + 1]! << 16) | (peer[from + 2]! << 8) | peer[from + 3]!;
  }
  table.clientPrefix = 128;
  return peerBytes === 16 ? unwrap(table, false) : peerBytes >> 2;
}

const embeddings = embeddingNetworks.map(({ first, prefix, offset, isInverted }) => {
  const words = Int32Array.from(wordsOf(128, first));
  return { words, masks: words.map((_, word) => maskOf(prefix - 32 * word)), offset, inversion: isInverted ? -1 : 0 };
});

/** Replaces an IPv6 address by the IPv4 address in it. */
function unwrap(table: TableReader, isSubnet: boolean): number {
  const { client } = table;
  for (let index = isPlaceless(table, 4) ? 0 : embeddings.length; index < embeddings.length; index += 1) {
    const { words, masks, offset, inversion } = embeddings[index]!;
    let word = 0;
    while (word < 4 && (client[word]! & masks[word]!) === words[word]) word += 1;
    if (word < 4 || table.clientPrefix <= offset) continue;
    const found = findClient(table, 4, isSubnet);
    if (isSubnet && table.rangeScope > table.query.scope) table.query.scope = table.rangeScope;
    if ((found & placeless) === 0) return 4;
    table.clientPrefix -= offset;
    table.clientOffset = offset;
    client[0] = ((offset === 96 ? client[3]! : (client[0]! << 16) | (client[1]! >>> 16)) ^ inversion) & maskOf(table.clientPrefix);
    return 1;
  }
  return 4;
}

/** By the first byte of an address, those of IPv6 behind those of IPv4: pairs of the first word and the mask of networks without a place. */
const placelessByByte = Array.from({ length: 512 }, (_, index) => {
  const networks = placelessNetworks.filter(({ bits }) => bits === (index < 256 ? 32 : 128));
  const pairs = networks.map(({ bits, first, prefix }) => [wordsOf(bits, first)[0]! | 0, maskOf(prefix)] as const);
  return Int32Array.from(pairs.filter(([first, mask]) => (((index << 24) ^ first) & mask & maskOf(8)) === 0).flat());
});

function isPlaceless({ client }: TableReader, addressWords: number): boolean {
  const pairs = placelessByByte[(addressWords === 1 ? 0 : 256) + (client[0]! >>> 24)]!;
  for (let at = 0; at < pairs.length; at += 2) if ((client[0]! & pairs[at + 1]!) === pairs[at]) return true;
  return false;
}
