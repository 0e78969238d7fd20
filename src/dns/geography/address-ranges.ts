/**
 * Sorted address ranges that cover every address once, as columns of numbers. Client networks and the places of regions have this form, so
 * one binary search finds what an address belongs to, and copying them into the DNS answer table is simple.
 */
import { partitionPoint } from '../../base/lists.ts';
import { type AddressBits, type AddressLength, type NetworkBits, sharedBits, wordsOf } from '../../base/network-bits.ts';

/** Ranges of one address length. Each ends where the next one begins. */
export interface AddressRanges {
  /** First address of each range: one word for IPv4, four for IPv6, in network order. The first range begins at address 0. */
  readonly firsts: Uint32Array;
  /** What the addresses belong to; 0: nothing. */
  readonly numbers: Uint32Array;
}

export type RangesByLength = Readonly<Record<AddressLength, AddressRanges>>;

/** The bits of the number of a range of clients (`client-map.ts`). */
export const rangeBits = {
  /** n: `regions[n - 1]`; 0: none. */
  region: 0xffff,
  /** In a network without a place, and in no mapping within that. The region is that of a wider mapping. */
  placeless: 0x1_0000,
  /** The region, or else the default region, has `allowed_regions`. */
  restricted: 0x2_0000,
  /** A database is missing that could assign the addresses to a region with `allowed_regions`. */
  undetermined: 0x4_0000,
} as const;

/** Builds ranges in ascending order. Neighbours with the same number are merged. */
export interface RangeBuilder {
  /** `first`: one word or four. Replaces a range that begins at the same address. */
  add(first: readonly number[] | Uint32Array, number: number): void;
  build(): AddressRanges;
}

export function createRangeBuilder(length: AddressLength): RangeBuilder {
  const words = length / 32;
  let firsts = new Uint32Array(64 * words);
  let numbers = new Uint32Array(64);
  let count = 0;
  const doubled = (column: Uint32Array) => {
    const larger = new Uint32Array(2 * column.length);
    larger.set(column);
    return larger;
  };
  return {
    add(first, number) {
      if (count > 0 && compareFirsts(words, firsts, count - 1, first, 0) === 0) count -= 1;
      if (count > 0 && numbers[count - 1] === number) return;
      if (count === numbers.length) [firsts, numbers] = [doubled(firsts), doubled(numbers)];
      for (let word = 0; word < words; word += 1) firsts[words * count + word] = first[word]!;
      numbers[count++] = number;
    },
    build: () => ({ firsts: firsts.subarray(0, words * count), numbers: numbers.subarray(0, count) }),
  };
}

function compareFirsts(words: number, one: ArrayLike<number>, oneIndex: number, other: ArrayLike<number>, otherIndex: number): number {
  let word = 0;
  while (word < words - 1 && one[words * oneIndex + word] === other[words * otherIndex + word]) word += 1;
  return one[words * oneIndex + word]! - other[words * otherIndex + word]!;
}

/** All addresses have this number. */
export function uniformRanges(length: AddressLength, number: number): AddressRanges {
  return { firsts: new Uint32Array(length / 32), numbers: Uint32Array.of(number) };
}

/** Each address gets a number made of those that it has in `upper` and in `lower`. */
export function combined(
  length: AddressLength,
  upper: AddressRanges,
  lower: AddressRanges,
  combine: (upper: number, lower: number) => number,
): AddressRanges {
  const words = length / 32;
  const builder = createRangeBuilder(length);
  // The next range of each.
  for (let up = 0, low = 0, last = -1; up < upper.numbers.length || low < lower.numbers.length;) {
    const order = compareNext(words, upper, up, lower, low);
    if (order <= 0) up += 1;
    if (order >= 0) low += 1;
    const number = combine(upper.numbers[up - 1]!, lower.numbers[low - 1]!);
    if (number === last) continue;
    last = number;
    const end = words * (order <= 0 ? up : low);
    builder.add((order <= 0 ? upper : lower).firsts.subarray(end - words, end), number);
  }
  return builder.build();
}

/** Negative if the range `up` of `upper` begins first. A list that has ended comes last. */
function compareNext(words: number, upper: AddressRanges, up: number, lower: AddressRanges, low: number): number {
  if (up === upper.numbers.length) return 1;
  return low === lower.numbers.length ? -1 : compareFirsts(words, upper.firsts, up, lower.firsts, low);
}

/** The ranges of networks that may contain each other: the longest prefix that contains an address decides, then the later one. */
export function rangesOfNetworks(networks: readonly (NetworkBits & { readonly number: number })[]): RangesByLength {
  return { 32: rangesOf(32, networks), 128: rangesOf(128, networks) };
}

function rangesOf(length: AddressLength, all: readonly (NetworkBits & { readonly number: number })[]): AddressRanges {
  const networks = all.filter(({ bits }) => bits === length);
  // A wider network comes before those within it.
  networks.sort((a, b) => {
    if (a.first === b.first) return a.prefix - b.prefix;
    return a.first < b.first ? -1 : 1;
  });
  const builder = createRangeBuilder(length);
  const end = 1n << BigInt(length);
  const begin = (first: bigint, number: number) => {
    if (first < end) builder.add(wordsOf(length, first), number);
  };
  begin(0n, 0);
  /** The networks that contain the current address, the longest prefix last. */
  const open: { readonly until: bigint; readonly number: number }[] = [];
  const closeUntil = (address: bigint) => {
    for (let last = open.at(-1); last !== undefined && last.until <= address; last = open.at(-1)) {
      open.pop();
      begin(last.until, open.at(-1)?.number ?? 0);
    }
  };
  for (const { first, prefix, number } of networks) {
    closeUntil(first);
    begin(first, number);
    open.push({ until: first + (1n << BigInt(length - prefix)), number });
  }
  closeUntil(end);
  return builder.build();
}

export interface RangeMatch {
  /** What the address belongs to; 0: nothing. */
  readonly number: number;
  /** The shortest prefix around the address within which every address is in its range. */
  readonly prefix: number;
  /** The first address of its range. */
  readonly first: bigint;
  /** That of the next range; undefined: there is none. */
  readonly next: bigint | undefined;
}

export function findRange({ firsts, numbers }: AddressRanges, { bits, value }: AddressBits): RangeMatch {
  const words = bits / 32;
  const firstOf = (index: number): bigint => {
    let first = 0n;
    for (let word = 0; word < words; word += 1) first = (first << 32n) | BigInt(firsts[words * index + word] as number);
    return first;
  };
  const low = Math.max(0, partitionPoint(numbers.length, (index) => firstOf(index) <= value) - 1);
  // One bit more than the prefix shared with the nearest address of another range excludes that address.
  const before = low === 0 ? -1 : sharedBits(bits, value, firstOf(low) - 1n);
  const next = low === numbers.length - 1 ? undefined : firstOf(low + 1);
  const behind = next === undefined ? -1 : sharedBits(bits, value, next);
  return { number: numbers[low] as number, prefix: Math.max(before, behind) + 1, first: firstOf(low), next };
}
