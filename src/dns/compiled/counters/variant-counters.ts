/**
 * Counts how often each answer variant was sent. Variants of a service have consecutive numbers; each reader counts by
 * number in its own part of a shared buffer. Numbers of replaced answers are reused once no reader can count under them.
 * There may be hundreds of thousands of variants, so per variant there are only numbers in flat arrays; their meaning is
 * looked up in the service's answer.
 */
import { type Family, families } from '../../../projections/answers/address-family.ts';
import type { Decision, DecisionTally } from '../../protocol/reply.ts';
import type { InitialSizes } from '../table-memory.ts';
import { createCounterBuffer } from './counter-buffer.ts';
import { type CounterRanges, createCounterRanges, noNumber, noOwner } from './counter-ranges.ts';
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

export function createVariantCounters(options: VariantCountersOptions): VariantCounters {
  const { readers, expected, sizes, decisionsOf, onGrown } = options;
  const retired: Retired[] = [];
  const tallies: CountSink[] = [];
  const numbers = Math.max(sizes.counters, expected);
  const buffer = createCounterBuffer({
    readers,
    capacity: numbers,
    onGrown,
    onCount(number, count) {
      for (const tally of tallies) tally.add(number, count);
    },
  });
  const ranges = createCounterRanges({ numbers, owners: sizes.countedFamilies }, buffer.grow);
  const drain = (): void => buffer.drain(0, ranges.end());
  const nameAt = (number: number): string | undefined =>
    ranges.ownerAt(number) === noOwner ? undefined : serviceOfOwner(ranges.ownerAt(number), options);

  function resolve(countOf: (number: number) => number, report: Report): void {
    resolveRetired(retired, countOf, report);
    resolveCurrent(ranges, options, countOf, report);
  }

  function release({ first, size, decisions }: Retired): void {
    buffer.drain(first, first + size);
    for (const tally of tallies) for (const [variant, decision] of decisions.entries()) tally.release(first + variant, decision);
    buffer.clear(first, first + size);
    ranges.free(first, size);
  }

  function openTally(periods: number): DecisionTally {
    const tally = createVariantTally(periods, { capacity: buffer.capacity, drain, nameAt, resolve });
    tallies.push(tally);
    return tally;
  }

  const uncollected = openTally(1);
  return {
    get buffer() {
      return buffer.shared();
    },
    counterOf({ service, family }, variant) {
      const owner = ownerOf(service, family, options);
      return variant < ranges.sizeOf(owner) ? ranges.firstOf(owner) + variant : noNumber;
    },
    reassign(service, before, epoch) {
      const now = decisionsOf(service);
      for (const family of families) {
        const owner = ownerOf(service, family, options);
        const size = ranges.sizeOf(owner);
        if (size > 0) retired.push({ first: ranges.firstOf(owner), size, decisions: before.get(family) ?? [], epoch });
        ranges.assign(owner, now.get(family)?.length ?? 0);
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
      buffer.reclaim(isPast, ranges.end());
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
        capacity: buffer.capacity,
        drain,
        retired,
        nameAt,
        decisionsAround(number) {
          const owner = ranges.ownerAt(number);
          return { first: ranges.firstOf(owner), decisions: decisionsOfOwner(owner, options) };
        },
      });
      tallies.push(tally);
      return tally;
    },
  };
}

/* The owner of a range of numbers is a family of a service. */

type Services = Pick<VariantCountersOptions, 'numberOf' | 'serviceOf' | 'decisionsOf'>;

function ownerOf(service: string, family: Family, { numberOf }: Services): number {
  return families.length * numberOf(service) + families.indexOf(family);
}

function serviceOfOwner(owner: number, { serviceOf }: Services): string {
  return serviceOf(Math.floor(owner / families.length));
}

function decisionsOfOwner(owner: number, services: Services): readonly Decision[] {
  return services.decisionsOf(serviceOfOwner(owner, services)).get(families[owner % families.length] as Family) ?? [];
}

function resolveRetired(retired: readonly Retired[], countOf: (number: number) => number, report: Report): void {
  for (const { first, decisions } of retired) {
    for (const [variant, decision] of decisions.entries()) {
      const count = countOf(first + variant);
      if (count > 0) report(decision, count);
    }
  }
}

function resolveCurrent(ranges: CounterRanges, services: Services, countOf: (number: number) => number, report: Report): void {
  // The numbers of an owner are consecutive.
  let decisionsOwner = noOwner;
  let decisions: readonly Decision[] | undefined;
  for (let number = 0; number < ranges.end(); number += 1) {
    const owner = ranges.ownerAt(number);
    const count = owner === noOwner ? 0 : countOf(number);
    if (count === 0) continue;
    if (owner !== decisionsOwner) decisions = decisionsOfOwner(owner, services);
    decisionsOwner = owner;
    const decision = decisions?.[number - ranges.firstOf(owner)];
    if (decision !== undefined) report(decision, count);
  }
}
