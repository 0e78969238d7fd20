/**
 * Counts how often each answer variant was sent. Variants of a service have consecutive numbers; each reader counts by
 * number in its own part of a shared buffer. Numbers of replaced answers are reused once no reader can count under them.
 * There may be hundreds of thousands of variants, so per variant there are only numbers in flat arrays; their meaning is
 * looked up in the service's answer.
 */
import { type Family, families } from '../../../projections/answers/address-family.ts';
import type { Decision, DecisionTally } from '../../protocol/reply.ts';
import type { InitialSizes } from '../table-memory.ts';
import { type CountSink, createRegionTally, type RegionsOf, type RegionTally } from './region-tally.ts';
import { createVariantTally } from './variant-tally.ts';

/** By family, in the order of the variants. */
export type Decisions = ReadonlyMap<Family, readonly Decision[]>;

export interface VariantCounters {
  /** The buffer that readers count in. */
  readonly buffer: SharedArrayBuffer;
  /** The counter number of a variant. */
  counterOf(selectionKey: { readonly service: string; readonly family: Family }, variant: number): number;
  /** Assigns new numbers to the service's answer. The numbers of the previous answer, `before`, are reused after `epoch`. */
  reassign(service: string, before: Decisions, epoch: number): void;
  /** Makes retired numbers of past epochs available again. */
  reclaim(isPast: (epoch: number) => boolean): void;
  /** Returns the counts since the last call. */
  collect(report: Report): void;
  /** The same for replaced answers only; other counts are kept for `collect`. Call it before a counter can wrap around. */
  gather(report: Report): void;
  /** Counts separately from now on. */
  openTally(periods: number): DecisionTally;
  /** The same by the region of the answered servers. */
  openRegionTally(regionsOf: RegionsOf): RegionTally;
}

export interface VariantCountersOptions {
  readonly readers: number;
  /** Expected number of variants. */
  readonly expected: number;
  readonly sizes: Pick<InitialSizes, 'counters' | 'countedFamilies'>;
  /** The constant number of a service, and its inverse. */
  readonly numberOf: (service: string) => number;
  readonly serviceOf: (number: number) => string;
  /** The decisions of the service's current answer variants. */
  readonly decisionsOf: (service: string) => Decisions;
  /** Called when the buffer was replaced; returns the epoch until which readers may still use the old one. */
  readonly onGrown: () => number;
}

type Report = (decision: Decision, count: number) => void;

/** Numbers of an answer that was replaced. */
interface Retired {
  readonly first: number;
  readonly size: number;
  readonly decisions: readonly Decision[];
  readonly epoch: number;
}

/** A replaced buffer; readers may count in it until the epoch is past. */
interface Outgrown {
  readonly words: Int32Array;
  /** Sum of each number when it was last collected. */
  readonly collected: Int32Array;
  readonly epoch: number;
}

const noNumber = -1;
/** Marks a number without an owner. */
const noOwner = -1;

export function createVariantCounters(options: VariantCountersOptions): VariantCounters {
  const { readers, expected, sizes: initial, numberOf, serviceOf, decisionsOf, onGrown } = options;
  const capacityFor = (numbers: number) => Math.max(initial.counters, numbers);
  let words = new Int32Array(new SharedArrayBuffer(4 * readers * capacityFor(expected)));
  /** By number: the sum of all readers when it was last collected, and the owner, a family of a service. */
  let collected = new Int32Array(words.length / readers);
  let owners = new Int32Array(words.length / readers).fill(noOwner);
  /** By owner: its first number, and how many it has. */
  let firsts = new Int32Array(initial.countedFamilies).fill(noNumber);
  let sizes = new Int32Array(initial.countedFamilies);
  /** The first number that was never used, and the starts of free ranges, by size. */
  let end = 0;
  const free = new Map<number, number[]>();
  const retired: Retired[] = [];
  const outgrown: Outgrown[] = [];
  const tallies: CountSink[] = [];

  const ownerOf = (service: string, family: Family): number => {
    const owner = families.length * numberOf(service) + families.indexOf(family);
    if (owner >= firsts.length) {
      firsts = enlarged(firsts, 2 * (owner + 1), noNumber);
      sizes = enlarged(sizes, 2 * (owner + 1), 0);
    }
    return owner;
  };
  const growTo = (needed: number) => {
    const before = { words, collected };
    const capacity = capacityFor(needed);
    words = new Int32Array(new SharedArrayBuffer(4 * readers * capacity));
    collected = new Int32Array(capacity);
    owners = enlarged(owners, capacity, noOwner);
    outgrown.push({ ...before, epoch: onGrown() });
  };
  const take = (size: number, owner: number): number => {
    const reused = free.get(size)?.pop();
    if (reused === undefined && end + size > collected.length) growTo(2 * (end + size));
    const first = reused ?? end;
    if (reused === undefined) end += size;
    owners.fill(owner, first, first + size);
    return first;
  };
  /** Adds what readers counted for these numbers since the last time to all tallies. */
  const drainBuffer = (from: Int32Array, added: Int32Array, first: number, last: number) => {
    for (let number = first; number < Math.min(last, added.length); number += 1) {
      let sum = 0;
      for (let at = number; at < from.length; at += added.length) sum = (sum + (from[at] as number)) | 0;
      const count = (sum - (added[number] as number)) >>> 0;
      // Unwritten memory is not allocated by the kernel.
      if (count === 0) continue;
      added[number] = sum;
      for (const tally of tallies) tally.add(number, count);
    }
  };
  const drain = (first = 0, last = end) => {
    for (const old of outgrown) drainBuffer(old.words, old.collected, first, last);
    drainBuffer(words, collected, first, last);
  };
  const nameOf = (owner: number): string => serviceOf(Math.floor(owner / families.length));
  const decisionsOfOwner = (owner: number) => decisionsOf(nameOf(owner)).get(families[owner % families.length] as Family) ?? [];
  const resolve = (countOf: (number: number) => number, report: Report) => {
    for (const { first, decisions } of retired) {
      for (const [variant, decision] of decisions.entries()) {
        const count = countOf(first + variant);
        if (count > 0) report(decision, count);
      }
    }
    // The numbers of an owner are consecutive.
    let decisionsOwner = noOwner;
    let decisions: readonly Decision[] | undefined;
    for (let number = 0; number < end; number += 1) {
      const owner = owners[number] as number;
      const count = owner === noOwner ? 0 : countOf(number);
      if (count === 0) continue;
      if (owner !== decisionsOwner) decisions = decisionsOfOwner(owner);
      decisionsOwner = owner;
      const decision = decisions?.[number - (firsts[owner] as number)];
      if (decision !== undefined) report(decision, count);
    }
  };
  const release = ({ first, size, decisions }: Retired) => {
    drain(first, first + size);
    for (const tally of tallies) for (const [variant, decision] of decisions.entries()) tally.release(first + variant, decision);
    for (let number = first; number < first + size; number += 1) {
      collected[number] = 0;
      for (let at = number; at < words.length; at += collected.length) words[at] = 0;
    }
    const ofSize = free.get(size) ?? [];
    ofSize.push(first);
    free.set(size, ofSize);
  };
  const openTally = (periods: number): DecisionTally => {
    const tally = createVariantTally(periods, { capacity: () => collected.length, drain, resolve });
    tallies.push(tally);
    return tally;
  };
  const uncollected = openTally(1);

  return {
    get buffer() {
      return words.buffer as SharedArrayBuffer;
    },
    counterOf({ service, family }, variant) {
      const owner = ownerOf(service, family);
      return variant < (sizes[owner] as number) ? (firsts[owner] as number) + variant : noNumber;
    },
    reassign(service, before, epoch) {
      const now = decisionsOf(service);
      for (const family of families) {
        const owner = ownerOf(service, family);
        const [first, size] = [firsts[owner] as number, sizes[owner] as number];
        if (size > 0) {
          retired.push({ first, size, decisions: before.get(family) ?? [], epoch });
          owners.fill(noOwner, first, first + size);
        }
        const newSize = now.get(family)?.length ?? 0;
        const firstNumber = newSize === 0 ? noNumber : take(newSize, owner);
        firsts[owner] = firstNumber;
        sizes[owner] = newSize;
      }
    },
    reclaim(isPast) {
      let count = 0;
      for (const range of retired) {
        if (!isPast(range.epoch)) break;
        release(range);
        count += 1;
      }
      if (count > 0) retired.splice(0, count);
      while (outgrown[0] !== undefined && isPast(outgrown[0].epoch)) {
        const { words: old, collected: added } = outgrown.shift() as Outgrown;
        drainBuffer(old, added, 0, end);
      }
    },
    collect(report) {
      uncollected.gather(report);
      uncollected.read(report);
      uncollected.begin(0);
    },
    gather: uncollected.gather,
    openTally,
    openRegionTally(regionsOf) {
      const tally = createRegionTally(regionsOf, {
        capacity: () => collected.length,
        drain,
        retired,
        nameAt: (number) => (owners[number] === noOwner ? undefined : nameOf(owners[number] as number)),
        decisionsAround: (number) => ({
          first: firsts[owners[number] as number] as number,
          decisions: decisionsOfOwner(owners[number] as number),
        }),
      });
      tallies.push(tally);
      return tally;
    },
  };
}

function enlarged(before: Int32Array, length: number, rest: number): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(length);
  larger.set(before);
  if (rest !== 0) larger.fill(rest, before.length);
  return larger;
}
