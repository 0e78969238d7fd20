/**
 * Builds the blocks of the answer table (names, SOA, denials) from plain data. Positions within a block are relative, so
 * the finished block can be copied to any place.
 */

import { mapInSteps, type Steps } from '../../base/steps.ts';
import type { AnswerSet } from '../../projections/routing/answer-variants.ts';
import { candidateNumber } from '../../projections/routing/rendezvous-hashing.ts';
import type { AddressRanges, RangesByLength } from '../geography/address-ranges.ts';
import type { Name } from '../protocol/names.ts';
import { type BlockBuilder, createBlockBuilder } from './block-buffer.ts';
import type {
  CompiledAnswerSet,
  CompiledAnswers,
  CompiledName,
  CompiledRegions,
  CompiledVariant,
  ResponseTemplate,
} from './compiled-name.ts';
import { failureNumbers } from './diagnostic-options.ts';
import {
  additionalNeeded,
  answerSetPart,
  answersPart,
  clientsBlock,
  denialBlock,
  failureShift,
  hashOfName,
  linkPart,
  nameBlock,
  noCounter,
  nsecsShift,
  outageCounter,
  rangesPart,
  regionsPart,
  selectionKind,
  soaBlock,
  soaShift,
  soaUse,
  templatePart,
  usesLatency,
  usesSubnet,
} from './layout.ts';
import type { DenialRecords } from './shared-records.ts';

/** Numbers that the writer assigns. */
export interface TableNumbers {
  zone(apex: string): number;
  service(name: string): number;
  /** Of a client region; at least 1. */
  region(name: string): number;
  selectionSlot(selectionKey: NonNullable<CompiledAnswerSet['selectionKey']>): number;
  counter(selectionKey: NonNullable<CompiledAnswerSet['selectionKey']>, variant: number): number;
  /** Of the NSEC record of the name in a zone; undefined: it has none there. */
  nsec(apex: Name, owner: Name): number | undefined;
}

/** Where a name is. */
export interface NameLocation {
  readonly apex: Name;
  readonly wildcard: number;
  /** Numbers of the services that have the addresses of the name, and of names below that do not exist; -1: none. */
  readonly service: number;
  readonly serviceBelow: number;
}

export const wordsFor = (bytes: number): number => (bytes + 3) >> 2;

/** Builds the block of a name. Frequent answers come first, close to the name. */
export function buildNameBlock(
  builder: BlockBuilder,
  name: string,
  location: NameLocation,
  compiled: CompiledName,
  numbers: TableNumbers,
): void {
  const { entries, otherTypes, below } = compiled;
  const entriesAt = nameBlock.bytes + wordsFor(name.length);
  builder.start(entriesAt + 2 * entries.length);
  builder.setWord(nameBlock.zone, numbers.zone(location.apex));
  builder.setWord(nameBlock.length, name.length);
  builder.setWord(nameBlock.wildcard, location.wildcard);
  builder.setBytes(4 * nameBlock.bytes, Buffer.from(name, 'latin1'));

  const positions = new Map<CompiledAnswerSet, number>();
  const positionOf = (each: CompiledAnswerSet, zoneAbove?: Name): number =>
    positions.getOrInsertComputed(each, () => buildWholeAnswerSet(builder, each, numbers, zoneAbove));
  const setAnswers = (at: number, pairsAt: number, service: number, answers: CompiledAnswers, zoneAbove?: Name): void => {
    answers.entries.forEach(({ type, answerSet }, index) => {
      const answerSetAt = positionOf(answerSet, zoneAbove);
      builder.setWord(pairsAt + 2 * index, type);
      builder.setWord(pairsAt + 2 * index + 1, answerSetAt);
    });
    const othersAt = positionOf(answers.otherTypes, zoneAbove);
    builder.setWord(at + answersPart.service, service);
    builder.setWord(at + answersPart.entries, answers.entries.length);
    builder.setWord(at + answersPart.otherTypes, othersAt);
  };
  // Addresses first, then the answer for most other types.
  for (const { answerSet: each } of entries) if (each.selection !== 'none') positionOf(each);
  positionOf(otherTypes);
  setAnswers(nameBlock.answers, entriesAt, location.service, compiled);
  if (below === undefined) return;
  const belowAt = builder.add(answersPart.pairs + 2 * below.entries.length);
  setAnswers(belowAt, belowAt + answersPart.pairs, location.serviceBelow, below, location.apex);
  builder.setWord(nameBlock.below, belowAt);
}

/** Parts that are built behind all others of an answer set, because few queries read them. */
type Later = (() => void)[];

export function buildWholeAnswerSet(builder: BlockBuilder, set: CompiledAnswerSet, numbers: TableNumbers, zoneAbove?: Name): number {
  const later: Later = [];
  const at = buildAnswerSet(builder, set, numbers, zoneAbove, later);
  for (const build of later) build();
  return at;
}

/** A plain body of this size is stored apart from the signed one that begins with it, close to the name. */
const separateBodyBytes = 64;

/** `zoneAbove`: for names below that do not exist, the apex of their zone. */
function buildAnswerSet(
  builder: BlockBuilder,
  { selection, selectionKey, variants, sticky, link, regions, isOutage, firstCounter = 0 }: CompiledAnswerSet,
  numbers: TableNumbers,
  zoneAbove: Name | undefined,
  later: Later,
): number {
  const at = builder.add(answerSetPart.firstVariant + answerSetPart.variantWords * variants.length);
  const ends = endsOf(variants);
  const isByClient = selection === 'client';
  const isEven = !isByClient && variants.every(({ weight }) => weight === 1);
  const weights = isByClient ? stickyWeights(sticky) : ends;
  const endsAt = isEven ? 0 : builder.add(2 * weights.length);
  if (!isEven) builder.setDoubles(endsAt, weights);
  builder.setWord(at + answerSetPart.selection, selectionKind[selection]);
  builder.setWord(at + answerSetPart.variants, variants.length);
  builder.setWord(at + answerSetPart.slot, selectionKey === undefined ? 0 : numbers.selectionSlot(selectionKey));
  builder.setWord(at + answerSetPart.cumulativeWeights, endsAt);
  builder.setDoubles(at + answerSetPart.totalWeight, [ends.at(-1) ?? 0]);
  builder.setWord(at + answerSetPart.regions, regions === undefined ? 0 : buildRegions(builder, regions, numbers, zoneAbove, later));
  if (link !== undefined) {
    builder.setWord(at + linkPart.service, numbers.service(link.service));
    builder.setWord(at + linkPart.hash, hashOfName(Buffer.from(link.name, 'latin1')));
  }
  const withoutAddress = isOutage ? outageCounter : noCounter;
  variants.forEach(({ decision, plain, signed }, index) => {
    const variantAt = at + answerSetPart.firstVariant + answerSetPart.variantWords * index;
    const build = (template: ResponseTemplate) => buildTemplate(builder, template, numbers, zoneAbove);
    if (decision !== undefined && signed !== plain && plain.body.length <= separateBodyBytes) {
      builder.setWord(variantAt, build(plain));
      later.push(() => builder.setWord(variantAt + 1, build(signed)));
    } else {
      // The signed template first, because the plain one is its beginning.
      const signedAt = build(signed);
      builder.setWord(variantAt, signed === plain ? signedAt : build(plain));
      builder.setWord(variantAt + 1, signedAt);
    }
    builder.setWord(
      variantAt + 2,
      selectionKey === undefined || decision === undefined ? withoutAddress : numbers.counter(selectionKey, firstCounter + index),
    );
  });
  return at;
}

function buildRegions(
  builder: BlockBuilder,
  regions: CompiledRegions,
  numbers: TableNumbers,
  zoneAbove: Name | undefined,
  later: Later,
): number {
  const count = regions.answerSets.length + regions.substitutes.length + regions.views.flatMap(({ clients }) => clients).length;
  const at = builder.add(regionsPart.first + regionsPart.words * count);
  const positionOf = (answerSet: CompiledAnswerSet) => buildAnswerSet(builder, answerSet, numbers, zoneAbove, later);
  const own = new Map(regions.answerSets.map(({ region, answerSet }) => [region, positionOf(answerSet)]));
  const substitutes = regions.substitutes.map(({ region, by }) => [region, own.get(by) ?? 0] as const);
  const views = regions.views.flatMap(({ clients, answerSet }) => {
    const position = positionOf(answerSet);
    return clients.map((client) => [client, position] as const);
  });
  const pairs = [...own, ...substitutes, ...views];
  builder.setWord(at + regionsPart.flags, (regions.usesSubnet ? usesSubnet : 0) | (regions.usesLatency ? usesLatency : 0));
  builder.setWord(at + regionsPart.explorations, regions.explorations);
  builder.setWord(at + regionsPart.regions, own.size);
  builder.setWord(at + regionsPart.substitutes, substitutes.length);
  builder.setWord(at + regionsPart.views, views.length);
  pairs.forEach(([region, position], index) => {
    builder.setWord(at + regionsPart.first + regionsPart.words * index, numbers.region(region));
    builder.setWord(at + regionsPart.first + regionsPart.words * index + 1, position);
  });
  return at;
}

/** `wordOf`: of the number of a range. `leading`: the number of words at the beginning of the data that stay free. */
export function* clientsBlockWords(ranges: RangesByLength, wordOf: (number: number) => number, leading = 0): Steps<Int32Array> {
  const families = yield* mapInSteps([ranges[32], ranges[128]], (ranges) => ({ ...ranges, index: indexOf(ranges) }));
  let at = clientsBlock.data + leading;
  const words = new Int32Array(
    families.reduce((sum, { firsts, numbers, index }) => sum + index.entries.length + firsts.length + numbers.length, at),
  );
  for (const [family, { firsts, numbers, index }] of families.entries()) {
    const part = family === 0 ? clientsBlock.ipv4 : clientsBlock.ipv6;
    const addressWords = firsts.length / numbers.length;
    words[part + rangesPart.ranges] = numbers.length;
    words[part + rangesPart.first] = at + index.entries.length;
    words[part + rangesPart.index] = at;
    words[part + rangesPart.slots] = index.entries.length - 1;
    words[part + rangesPart.slotsFrom] = index.from;
    words[part + rangesPart.slotBits] = index.slotBits;
    words.set(index.entries, at);
    at += index.entries.length;
    for (let range = 0; range < numbers.length; range += 1) {
      for (let word = 0; word < addressWords; word += 1) words[at++] = firsts[addressWords * range + word]!;
      words[at++] = wordOf(numbers[range]!);
      if (range % rangesPerStep === 0) yield;
    }
  }
  return words;
}

const rangesPerStep = 16_384;

/** In memory of its own, because the block may have megabytes. */
export function blockOfWords(words: Int32Array): BlockBuilder {
  const builder = createBlockBuilder(words.length);
  builder.start(words.length);
  builder.setBytes(0, new Uint8Array(words.buffer));
  return builder;
}

/** More slots would need more memory than they save time. */
const slotsMax = 1 << 16;

/** The index of the ranges; see layout.ts. It has at most as many slots as there are ranges. */
function indexOf({ firsts, numbers }: AddressRanges) {
  const words = firsts.length / numbers.length;
  const from = firsts[words] ?? 0;
  const span = firsts[firsts.length - words]! - from;
  let slotBits = 0;
  while (span / 2 ** slotBits >= Math.min(slotsMax, numbers.length)) slotBits += 1;
  const entries = new Uint32Array(Math.floor(span / 2 ** slotBits) + 2);
  let range = 0;
  for (let slot = 0; slot < entries.length; slot += 1) {
    while (range + 1 < numbers.length && firsts[words * (range + 1)]! < from + slot * 2 ** slotBits) range += 1;
    entries[slot] = range;
  }
  return { from, slotBits, entries };
}

/** See `cumulativeWeights` in layout.ts. An empty answer set has one response, so it needs one entry. */
function stickyWeights(
  { leaders = [], shifted = 0, detours = [], variants }: Pick<AnswerSet, 'leaders' | 'shifted' | 'detours' | 'variants'> = {
    variants: [{ addresses: [], weight: 1 }],
  },
): number[] {
  const ofLeaders = leaders.flatMap(({ address, weight, group }) => [candidateNumber(address), weight, group]);
  return [
    shifted,
    leaders.length,
    detours.length,
    ...ofLeaders,
    ...variants.flatMap(({ cname, addresses, weight, group = -1 }) => [candidateNumber(cname ?? addresses[0] ?? ''), weight, group]),
    ...detours.flatMap(({ from, to, limit }) => [from, to, limit]),
  ];
}

function endsOf(variants: readonly CompiledVariant[]): number[] {
  let sum = 0;
  return variants.map(({ weight }) => (sum += weight));
}

function buildTemplate(builder: BlockBuilder, parts: ResponseTemplate, numbers: TableNumbers, zoneAbove: Name | undefined): number {
  const { soa, body, patches, counts } = parts;
  const nsecs = zoneAbove === undefined ? [] : parts.nsecs.flatMap((owner) => numbers.nsec(zoneAbove, owner) ?? []);
  const ownerBytes = soa?.owner.length ?? 0;
  const fixedBytes = ownerBytes + 2 * patches.length + 4 * nsecs.length;
  const shared = builder.findBody(body);
  const at = builder.add(templatePart.data + wordsFor(fixedBytes + (shared === undefined ? body.length : 0)));
  const use = soa === undefined ? soaUse.none : soaUse[soa.use];
  const flags = parts.flags | (parts.additionalNeeded ? additionalNeeded : 0) | (use << soaShift) | (nsecs.length << nsecsShift);
  builder.setWord(at + templatePart.flags, parts.failure === undefined ? flags : flags | (failureNumbers[parts.failure] << failureShift));
  builder.setWord(at + templatePart.counts, counts[0] | (counts[1] << 16));
  builder.setWord(at + templatePart.additionals, counts[2] | (patches.length << 16));
  builder.setWord(at + templatePart.soa, soa === undefined ? 0 : numbers.zone(soa.apex) | (ownerBytes << 24));
  builder.setWord(at + templatePart.sections, parts.answerBytes | (parts.additionalAt << 16));
  builder.setWord(at + templatePart.bytes, body.length);
  const byte = 4 * (at + templatePart.data);
  if (soa !== undefined) builder.setBytes(byte, soa.owner);
  writePatches(builder, byte + ownerBytes, patches);
  nsecs.forEach((nsec, index) => {
    builder.setBytes(byte + ownerBytes + 2 * patches.length + 4 * index, [nsec >>> 24, nsec >> 16, nsec >> 8, nsec]);
  });
  const bodyAt = shared ?? byte + fixedBytes;
  builder.setWord(at + templatePart.body, bodyAt - 4 * at);
  if (shared !== undefined) return at;
  builder.setBody(bodyAt, body);
  return at;
}

function writePatches(builder: BlockBuilder, from: number, patches: readonly number[]): void {
  patches.forEach((patch, index) => {
    builder.setBytes(from + 2 * index, [patch >> 8, patch]);
  });
}

/** `behindOwner`: the SOA, then its signatures, each from its type on. */
export function buildSoaBlock(
  builder: BlockBuilder,
  ttls: { readonly answer: number; readonly denial: number },
  behindOwner: readonly Uint8Array[],
): void {
  const [soa, ...signatures] = behindOwner as readonly [Uint8Array, ...Uint8Array[]];
  const bytesAt = soaBlock.first + signatures.length;
  const all = Buffer.concat(behindOwner);
  builder.start(bytesAt + wordsFor(all.length));
  builder.setWord(soaBlock.answerTtl, ttls.answer);
  builder.setWord(soaBlock.denialTtl, ttls.denial);
  builder.setWord(soaBlock.bytes, soa.length);
  builder.setWord(soaBlock.signatures, signatures.length);
  signatures.forEach((signature, index) => {
    builder.setWord(soaBlock.first + index, signature.length);
  });
  builder.setBytes(4 * bytesAt, all);
}

export function buildDenialBlock(builder: BlockBuilder, { key, records, body, patches }: DenialRecords): void {
  builder.start(denialBlock.data + wordsFor(key.length + body.length + 2 * patches.length));
  builder.setWord(denialBlock.keyBytes, key.length);
  builder.setWord(denialBlock.records, records);
  builder.setWord(denialBlock.bytes, body.length);
  builder.setWord(denialBlock.patches, patches.length);
  builder.setBytes(4 * denialBlock.data, key);
  builder.setBytes(4 * denialBlock.data + key.length, body);
  writePatches(builder, 4 * denialBlock.data + key.length + body.length, patches);
}
