/**
 * Counts of answer variants by the region of their first address. The region of a variant is looked up once, after it was first sent, so
 * idle names cost nothing and active ones little.
 */
import type { Steps } from '../../../base/steps.ts';
import type { Decision } from '../../protocol/reply.ts';

/** The regions of the servers of a name, by address. */
export type RegionsOf = (name: string) => ReadonlyMap<string, string>;

/** `region`: undefined: the answer had no address of a server. */
export type RegionReport = (name: string, region: string | undefined, count: number) => void;

export interface RegionTally {
  /** Reports the counts since the last call. Answers may change between its steps. */
  take(report: RegionReport): Steps<void>;
  /** Servers may be in other regions now. */
  forgetRegions(): void;
}

/** Consecutive counter numbers. */
export interface NumberedDecisions {
  readonly first: number;
  readonly decisions: readonly Decision[];
}

export interface RegionTallySource {
  /** Numbers are below this. */
  capacity(): number;
  /** Adds what readers counted since the last call to all tallies. */
  drain(): void;
  /** Of replaced answers, until their numbers are released. */
  readonly retired: readonly NumberedDecisions[];
  /** Undefined: the number belongs to no current answer. */
  nameAt(number: number): string | undefined;
  /** Those of the current answer that has this number. */
  decisionsAround(number: number): NumberedDecisions;
}

export interface CountSink {
  add(number: number, count: number): void;
  /** The number is about to be reused. */
  release(number: number, decision: Decision): void;
}

const notLookedUp = 0;

export function createRegionTally(regionsOf: RegionsOf, source: RegionTallySource): RegionTally & CountSink {
  /** By number: the count, and the index of its region in `regions`. */
  let counts = new Float64Array(0);
  let indexes = new Int32Array(0);
  const regions: (string | undefined)[] = [undefined];
  let areRegionsOutdated = false;
  const released: Parameters<RegionReport>[] = [];

  const indexOf = ({ addresses: [address = ''] }: Decision, byAddress: ReadonlyMap<string, string>): number => {
    const region = byAddress.get(address);
    const index = regions.indexOf(region, 1);
    return index > 0 ? index : regions.push(region) - 1;
  };
  const takeReplaced = (number: number, decision: Decision): void => {
    const count = counts[number] ?? 0;
    if (count === 0) return;
    released.push([decision.service, regions[indexes[number] || indexOf(decision, regionsOf(decision.service))], count]);
    counts[number] = 0;
  };

  return {
    add(number, count) {
      if (number >= counts.length) {
        const before = { counts, indexes };
        [counts, indexes] = [new Float64Array(source.capacity()), new Int32Array(source.capacity())];
        counts.set(before.counts);
        indexes.set(before.indexes);
      }
      counts[number]! += count;
    },
    release(number, decision) {
      takeReplaced(number, decision);
      if (indexes[number]) indexes[number] = notLookedUp;
    },
    *take(report) {
      source.drain();
      for (const { first, decisions } of source.retired) decisions.forEach((each, variant) => void takeReplaced(first + variant, each));
      if (areRegionsOutdated) indexes = new Int32Array(indexes.length);
      areRegionsOutdated = false;
      for (let number = 0; number < counts.length; number += 1) {
        const name = counts[number] === 0 ? undefined : source.nameAt(number);
        if (name === undefined) continue;
        if (indexes[number] === notLookedUp) {
          const [{ first, decisions }, byAddress] = [source.decisionsAround(number), regionsOf(name)];
          for (const [variant, decision] of decisions.entries()) indexes[first + variant] = indexOf(decision, byAddress);
        }
        report(name, regions[indexes[number]!], counts[number]!);
        counts[number] = 0;
        yield;
      }
      for (const each of released.splice(0)) yield void report(...each);
    },
    forgetRegions: () => void (areRegionsOutdated = true),
  };
}
