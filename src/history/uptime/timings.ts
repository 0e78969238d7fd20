/**
 * Response times of successful checks, in a form that can be merged: a histogram with logarithmic bins, and sums for the means of the
 * phases. A percentile is within 2% of the exact one (Masson et al., "DDSketch", VLDB 2019).
 */
import { partitionPoint } from '../../base/lists.ts';
import type { MonitorResult } from '../../projections/monitors/monitors.ts';

export interface Timings {
  /** Pairs of a bin and its count, ordered by bin. Bin `n` counts durations up to `growth ** n` microseconds. */
  readonly bins: number[];
  /** For each phase, a pair of the checks that had it and their microseconds. */
  readonly phases: number[];
}

const growth = 1.04;
const phaseFields = ['dnsUs', 'connectUs', 'tlsUs', 'firstByteUs', 'transferUs'] as const;

export const noTimings = (): Timings => ({ bins: [], phases: new Array<number>(2 * phaseFields.length).fill(0) });

function addToBin(bins: number[], bin: number, count: number): void {
  const at = 2 * partitionPoint(bins.length / 2, (index) => bins[2 * index]! < bin);
  if (bins[at] === bin) bins[at + 1]! += count;
  else bins.splice(at, 0, bin, count);
}

export function addResultTimings({ bins, phases }: Timings, result: MonitorResult): void {
  addToBin(bins, Math.ceil(Math.log(Math.max(1, result.totalUs)) / Math.log(growth)), 1);
  for (let index = 0; index < phaseFields.length; index++) {
    const us = result[phaseFields[index]!];
    if (us === null) continue;
    phases[2 * index]! += 1;
    phases[2 * index + 1]! += us;
  }
}

export function addTimings(sum: Timings, { bins, phases }: Timings): Timings {
  for (let index = 0; index < bins.length; index += 2) addToBin(sum.bins, bins[index]!, bins[index + 1]!);
  for (let index = 0; index < phases.length; index++) sum.phases[index]! += phases[index]!;
  return sum;
}

/** The smallest duration that this share of the checks did not exceed. There must be a check. */
export function percentileMs({ bins }: Timings, share: number): number {
  let total = 0;
  for (let index = 1; index < bins.length; index += 2) total += bins[index]!;
  let index = 0;
  for (let seen = bins[1]!; seen < share * total; seen += bins[index + 1]!) index += 2;
  return Math.round((2 * growth ** bins[index]!) / (1 + growth)) / 1_000;
}

/** null: no check had the phase. */
export type PhaseMeans = Record<'dns' | 'connect' | 'tls' | 'first_byte' | 'transfer', number | null>;

export function phaseMeansMs({ phases }: Timings): PhaseMeans {
  const mean = (index: number) => (phases[2 * index] === 0 ? null : Math.round(phases[2 * index + 1]! / phases[2 * index]!) / 1_000);
  return { dns: mean(0), connect: mean(1), tls: mean(2), first_byte: mean(3), transfer: mean(4) };
}
