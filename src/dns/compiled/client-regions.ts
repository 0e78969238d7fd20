/** Selects the answer set for a client from the table, as dns/authority/client-answer-set.ts does. Allocates nothing. */

import { clientPrefixes } from '../../base/network-bits.ts';
import { exploredRegion } from '../../projections/routing/learned-latency.ts';
import { clientNumber } from '../../projections/routing/rendezvous-hashing.ts';
import { rangeBits } from '../geography/address-ranges.ts';
import { locateClientInTable, readNetwork } from './client-address.ts';
import { findClient, findGroup } from './client-ranges.ts';
import { regionsOfClient } from './latency-block.ts';
import {
  answerSetPart,
  clientLayersMax,
  groupResult,
  header,
  regionsPart,
  ruleNumbers,
  selectionKind,
  usesLatency,
  usesSubnet,
} from './layout.ts';
import type { TableReader } from './table-reader.ts';
import type { TableVariantSelector } from './table-variant-selector.ts';

const { region: regionBits, undetermined } = rangeBits;
const { 32: ipv4Prefix, 128: ipv6Prefix } = clientPrefixes;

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
  let found = addressWords === 0 ? 0 : nearestAnswerSet(table, regionsAt, addressWords);
  const candidate = explored === undefined || addressWords === 0 ? 0 : candidateAnswerSet(table, regionsAt, addressWords);
  if (found === 0) {
    const region = located === -1 ? locateClientInTable(table, isSubnet, false) & regionBits : located;
    table.lastClient = region;
    found = compiledAnswerSetOf(words, regionsAt, 0, regions + words[regionsAt + regionsPart.substitutes]!, region);
  }
  if (explored !== undefined) {
    found = candidate || words[regionsAt + regionsPart.first + regionsPart.words * explored + 1]!;
    table.lastRule = ruleNumbers.exploration;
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

const groupsBlock = header.groups - header.clientLayers;

/** The answer set of the nearest region by latency that has one: of the client's network, or else of its group. Stores the rule. */
function nearestAnswerSet(table: TableReader, regionsAt: number, addressWords: number): number {
  const { words, client, clientBlocks } = table;
  const latencies = clientBlocks[clientLayersMax]!;
  const own = latencies === 0 ? 0 : regionsOfClient(words, latencies, client, addressWords === 1);
  const ofNetwork = own === 0 ? 0 : firstAnswerSet(table, regionsAt, own);
  table.lastRule = ofNetwork === 0 ? ruleNumbers.configuration : ruleNumbers.network;
  const result = ofNetwork === 0 ? groupResultOf(table, addressWords) : 0;
  if (result === 0) return ofNetwork;
  const ofGroup = firstAnswerSet(table, regionsAt, result + groupResult.regions);
  if (ofGroup !== 0) table.lastRule = words[result + groupResult.rule]!;
  return ofGroup;
}

/** The answer set of the candidate of the client's group; 0: it has none, or the client's network has a result of its own. */
function candidateAnswerSet(table: TableReader, regionsAt: number, addressWords: number): number {
  const { words } = table;
  const result = table.lastRule === ruleNumbers.network ? 0 : groupResultOf(table, addressWords);
  if (result === 0) return 0;
  return compiledAnswerSetOf(words, regionsAt, 0, words[regionsAt + regionsPart.regions]!, words[result + groupResult.candidate]!);
}

/** As `groupOfClient`: the position of the group's result; 0: no group applies. */
function groupResultOf(table: TableReader, addressWords: number): number {
  const groups = table.clientBlocks[groupsBlock]!;
  const result = groups === 0 ? 0 : findGroup(table, groups, addressWords);
  return result === 0 || isMappedClient(table, addressWords) ? 0 : result;
}

/** As `isMapped`. The mappings are the first layer. */
function isMappedClient(table: TableReader, addressWords: number): boolean {
  return (findClient(table, addressWords, true, 1) & regionBits) !== 0 || table.rangeScope > (addressWords === 1 ? ipv4Prefix : ipv6Prefix);
}

/** `at`: the position of four regions, two in each word. */
function firstAnswerSet(table: TableReader, regionsAt: number, at: number): number {
  const { words } = table;
  for (let index = 0; index < 4; index += 1) {
    const region = (words[at + (index >> 1)]! >>> (16 * (index & 1))) & 0xffff;
    const found = compiledAnswerSetOf(words, regionsAt, 0, words[regionsAt + regionsPart.regions]!, region);
    if (found !== 0) table.lastClient = region;
    if (found !== 0 || region === 0) return found;
  }
  return 0;
}
