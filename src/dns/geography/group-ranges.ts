/** Turns the networks of latency groups into sorted address ranges, so that one binary search finds the narrowest group of a client. */
import { familySpans, lastAtOrBelow, lengthOfNumber, wordsOfNumber } from '../../base/client-networks.ts';
import type { Steps } from '../../base/steps.ts';
import { boundsOf, type LatencyGroup, type LatencyGroups } from '../../projections/clients/latency-groups.ts';
import { createRangeBuilder, type RangesByLength } from './address-ranges.ts';

export interface GroupRanges {
  /** The number n stands for `results[n - 1]`; 0: no group. */
  readonly ranges: RangesByLength;
  /** One group for all that have the same kind, regions and candidate. */
  readonly results: readonly LatencyGroup[];
}

const rangesPerStep = 2_048;

export function* groupRangesOf(groups: LatencyGroups): Steps<GroupRanges> {
  const bounds: Float64Array[] = [];
  for (const { networks } of groups) bounds.push(yield* boundsOf(networks));
  const starts = yield* sortedStarts(bounds);
  const numbers = new Uint32Array(starts.length);
  const results: LatencyGroup[] = [];
  const resultNumbers = new Map<string, number>();
  // A narrower group comes later, and overwrites the groups around it.
  for (const [index, group] of groups.entries()) {
    const number = resultNumbers.getOrInsertComputed(JSON.stringify([group.prefix === null, group.regions, group.candidate]), () =>
      results.push(group),
    );
    const own = bounds[index]!;
    for (let at = 0; at < own.length; at += 2) numbers.fill(number, lastAtOrBelow(starts, own[at]!), lastAtOrBelow(starts, own[at + 1]!));
    yield;
  }
  // Of equal starts, the last one has the number, and it replaces the others.
  const builders = { 32: createRangeBuilder(32), 128: createRangeBuilder(128) };
  for (let at = 0; at < starts.length && starts[at]! < familySpans[128][1]; at += 1) {
    builders[lengthOfNumber(starts[at]!)].add(wordsOfNumber(starts[at]!), numbers[at]!);
    if (at % rangesPerStep === 0) yield;
  }
  return { ranges: { 32: builders[32].build(), 128: builders[128].build() }, results };
}

/** All bounds and the first number of each family, some of them repeated. One sort of all would stall the thread, so each part is a step. */
function* sortedStarts(bounds: readonly Float64Array[]): Steps<Float64Array> {
  const partOf = (number: number) => (lengthOfNumber(number) === 32 ? number >> 20 : 16 + Math.floor(number / 2 ** 38));
  const parts: number[][] = [];
  let count = 0;
  for (const own of [[familySpans[32][0], familySpans[128][0]], ...bounds]) {
    for (const number of own) (parts[partOf(number)] ??= []).push(number);
    count += own.length;
    yield;
  }
  const starts = new Float64Array(count);
  let at = 0;
  for (const part of Object.values(parts)) {
    starts.set(Float64Array.from(part).sort(), at);
    at += part.length;
    yield;
  }
  return starts;
}
