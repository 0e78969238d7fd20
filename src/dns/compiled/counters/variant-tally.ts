/**
 * Counts of answer variants for one consumer, by period of time. They are kept by counter number in flat arrays, so that periodic
 * work on hundreds of thousands of variants allocates nothing. Decisions are looked up only when the counts are read.
 */
import type { Decision, DecisionTally } from '../../protocol/reply.ts';

interface VariantTally extends DecisionTally {
  /** Adds to the current period. */
  add(number: number, count: number): void;
  /** The number is about to be reused: its counts are kept with their decision until the next `gather`. */
  release(number: number, decision: Decision): void;
}

export interface TallySource {
  /** Numbers are below this. */
  capacity(): number;
  /** Adds what readers counted since the last call to all tallies. */
  drain(): void;
  /** The name whose current answer has this number. */
  nameAt(number: number): string | undefined;
  /** Reports the decision of each number with a count above 0. */
  resolve(countOf: (number: number) => number, report: (decision: Decision, count: number) => void): void;
}

const noCounts = new Float64Array(0);

export function createVariantTally(periods: number, source: TallySource): VariantTally {
  /** By period, then by number. */
  const counts = new Array<Float64Array>(periods).fill(noCounts);
  let current = 0;
  const released: [decision: Decision, count: number, period: number][] = [];

  const sumOf = (number: number): number => {
    let sum = 0;
    for (const ofPeriod of counts) if (number < ofPeriod.length) sum += ofPeriod[number]!;
    return sum;
  };

  return {
    add(number, count) {
      if (number >= counts[current]!.length) {
        const larger = new Float64Array(source.capacity());
        larger.set(counts[current]!);
        counts[current] = larger;
      }
      counts[current]![number]! += count;
    },
    release(number, decision) {
      for (const [period, ofPeriod] of counts.entries()) {
        const count = ofPeriod[number] ?? 0;
        if (count === 0) continue;
        released.push([decision, count, period]);
        ofPeriod[number] = 0;
      }
    },
    gather(onReplaced) {
      source.drain();
      for (const replaced of released.splice(0)) onReplaced(...replaced);
    },
    read: (report) => source.resolve(sumOf, report),
    readNames(report) {
      const end = Math.max(...counts.map(({ length }) => length));
      for (let number = 0; number < end; number += 1) {
        const count = sumOf(number);
        const name = count === 0 ? undefined : source.nameAt(number);
        if (name !== undefined) report(name, count);
      }
    },
    begin(period) {
      current = period;
      counts[period]!.fill(0);
    },
  };
}
