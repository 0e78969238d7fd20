/** Selects the answer set for a client from the table, as dns/authority/client-answer-set.ts does. Allocates nothing. */

import { exploredRegion } from '../../projections/routing/learned-latency.ts';
import { clientNumber } from '../../projections/routing/rendezvous-hashing.ts';
import { rangeBits } from '../geography/client-map.ts';
import { locateClientInTable, readNetwork } from './client-address.ts';
import { regionsOfClient } from './latency-block.ts';
import { answerSetPart, clientLayersMax, regionsPart, selectionKind, usesLatency, usesSubnet } from './layout.ts';
import type { TableReader } from './table-reader.ts';
import type { TableVariantSelector } from './table-variant-selector.ts';

const { region: regionBits, undetermined } = rangeBits;

/** The answer set for the client of the current query; stores the scope and the client's region. `at`: the default answer set. 0: SERVFAIL. */
export function answerSetForClient(table: TableReader, selector: TableVariantSelector, block: number, at: number): number {
  const { words } = table;
  const regionsAt = block + words[at + answerSetPart.regions]!;
  // Family, source prefix and scope prefix come before the address, which all clients share if it is empty.
  const isSubnet = (words[regionsAt + regionsPart.flags]! & usesSubnet) !== 0 && table.query.subnetBytes > 4;
  table.clientNumber = 0;
  const views = words[regionsAt + regionsPart.views]!;
  if (views === 0) return answerSetInView(table, selector, block, at, -1, isSubnet);
  const found = locateClientInTable(table, isSubnet, true);
  if ((found & undetermined) !== 0) return 0;
  table.lastClient = found & regionBits;
  const firstView = words[regionsAt + regionsPart.regions]! + words[regionsAt + regionsPart.substitutes]!;
  const view = compiledAnswerSetOf(words, regionsAt, firstView, views, found & regionBits);
  return answerSetInView(table, selector, block, view === 0 ? at : block + view, found & regionBits, isSubnet);
}

/** `at`: the default answer set of the client's view. `located`: the region that selected the view; -1: there are no views. */
function answerSetInView(
  table: TableReader,
  selector: TableVariantSelector,
  block: number,
  at: number,
  located: number,
  isSubnet: boolean,
): number {
  const { words } = table;
  if (words[at + answerSetPart.regions] === 0) return at;
  const regionsAt = block + words[at + answerSetPart.regions]!;
  const regions = words[regionsAt + regionsPart.regions]!;
  if (words[at + answerSetPart.selection] === selectionKind.client) {
    const addressWords = readNetwork(table, isSubnet);
    if (addressWords !== 0) table.clientNumber = clientNumber(table.client[0]!, table.client[1]!, addressWords === 1);
    return at;
  }
  if (regions === 0) return at;
  const explored = exploredRegion(words[regionsAt + regionsPart.explorations]!, regions, selector.random);
  const addressWords = (words[regionsAt + regionsPart.flags]! & usesLatency) === 0 ? 0 : readNetwork(table, isSubnet);
  let found = addressWords === 0 ? 0 : nearestAnswerSet(table, regionsAt, addressWords === 1);
  if (found === 0) {
    const region = located === -1 ? locateClientInTable(table, isSubnet, false) & regionBits : located;
    table.lastClient = region;
    found = compiledAnswerSetOf(words, regionsAt, 0, regions + words[regionsAt + regionsPart.substitutes]!, region);
  }
  if (explored !== undefined) {
    found = words[regionsAt + regionsPart.first + regionsPart.words * explored + 1]!;
    table.hasExplored = true;
  }
  return found === 0 ? at : block + found;
}

/** The answer set of a region among `count` pairs from the pair `first` on, relative to the block; 0: it has none. */
export function compiledAnswerSetOf(words: Int32Array, regionsAt: number, first: number, count: number, region: number): number {
  if (region === 0) return 0;
  const begin = regionsAt + regionsPart.first + regionsPart.words * first;
  const end = begin + regionsPart.words * count;
  for (let pair = begin; pair < end; pair += regionsPart.words) if (words[pair] === region) return words[pair + 1]!;
  return 0;
}

/** The answer set of the nearest region by latency that has one. */
function nearestAnswerSet(table: TableReader, regionsAt: number, isIpv4: boolean): number {
  const { words, client, clientBlocks } = table;
  const latencies = clientBlocks[clientLayersMax]!;
  const at = latencies === 0 ? 0 : regionsOfClient(words, latencies, client, isIpv4);
  if (at === 0) return 0;
  for (let index = 0; index < 4; index += 1) {
    const region = (words[at + (index >> 1)]! >>> (16 * (index & 1))) & 0xffff;
    const found = compiledAnswerSetOf(words, regionsAt, 0, words[regionsAt + regionsPart.regions]!, region);
    if (found !== 0) table.lastClient = region;
    if (found !== 0 || region === 0) return found;
  }
  return 0;
}
