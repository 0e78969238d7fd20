/**
 * Defines the answer set, which every routing algorithm builds: a list of answer variants, each with a weight. For each query, a number
 * selects one variant. So the selection is simple arithmetic, and every variant can be encoded and signed in advance.
 *
 *     answer set  [a]:1 [b]:1 [c]:1  value 0 -> a, 1 -> b, 2 -> c, 3 -> a, ...
 *     answer set  [a]:3 [b]:1        value 0, 1, 2 -> a, 3 -> b, 4 -> a, ...
 */

import { answerAddressesMax } from '../../base/values/vocabulary.ts';
import { weightedPlaces } from './weighted-places.ts';

export interface AnswerVariant {
  /** The addresses of this answer in the order of the response. None: NODATA, because the selected region lacks the family. */
  readonly addresses: readonly string[];
  /** The response is a CNAME to this name. `addresses` are not sent then: they are those of the name that were checked, if any. */
  readonly cname?: string;
  /** A whole number, at least 1. */
  readonly weight: number;
  /** In an answer set with `leaders`: the group that the variant belongs to. */
  readonly group?: number;
}

/** An address by which `sticky` assigns clients to a group of servers, such as a region. Its server may be out. */
export interface Leader {
  readonly address: string;
  /** A whole number, at least 1. */
  readonly weight: number;
  /** A small whole number from 0 on. Each group has at least one variant, or detours for all its clients. */
  readonly group: number;
}

/** Sends clients of the leaders of a group to another one. The first detour of that group applies whose limit is above the client's draw. */
export interface Detour {
  readonly from: number;
  readonly to: number;
  /** From 0 to 1. */
  readonly limit: number;
}

export interface AnswerSet {
  readonly variants: readonly AnswerVariant[];
  /**
   * The source of the number that selects a variant: `sequence` counts the queries for the name, `random` is a random value, and
   * `client` is the network of the client (see sticky.ts).
   */
  readonly selection: 'sequence' | 'random' | 'client';
  /** Without variants: whether the response is NODATA; otherwise it is SERVFAIL. */
  readonly isNodata?: true;
  /** With the selection `client`: the client selects a leader, then a variant of its group. Both families have the same leaders. */
  readonly leaders?: readonly Leader[];
  /** With `leaders`: the share of the clients that selects group 0 instead of a leader, because it is the target of a shift. */
  readonly shifted?: number;
  /** With `leaders`: the overflow. */
  readonly detours?: readonly Detour[];
}

export const nodataSet: AnswerSet = { variants: [], selection: 'sequence', isNodata: true };

/** Whether some or all queries get NODATA. */
export function hasNodata({ isNodata, variants }: AnswerSet): boolean {
  return isNodata === true || variants.some((variant) => contentsOf(variant).length === 0);
}

/** What a response contains: the target of its CNAME, or its addresses. */
export function contentsOf({
  cname,
  addresses,
}: {
  readonly cname?: string | undefined;
  readonly addresses: readonly string[];
}): readonly string[] {
  return cname === undefined ? addresses : [cname];
}

/** Whether every query gets a CNAME. */
export function hasOnlyCnames({ variants }: AnswerSet): boolean {
  return variants.length > 0 && variants.every(({ cname }) => cname !== undefined);
}

export function isSameAnswerSet(one: AnswerSet | undefined, other: AnswerSet | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  if (one.selection !== other.selection || one.isNodata !== other.isNodata || one.variants.length !== other.variants.length) return false;
  if (one.shifted !== other.shifted) return false;
  if (one.detours !== other.detours && JSON.stringify(one.detours) !== JSON.stringify(other.detours)) return false;
  if (one.leaders !== other.leaders && JSON.stringify(one.leaders) !== JSON.stringify(other.leaders)) return false;
  return one.variants.every(({ weight, addresses, group, cname }, index) => {
    const variant = other.variants[index];
    return (
      variant !== undefined &&
      variant.weight === weight &&
      variant.group === group &&
      variant.cname === cname &&
      variant.addresses.length === addresses.length &&
      addresses.every((address, position) => address === variant.addresses[position])
    );
  });
}

export interface WeightedAddress {
  readonly address: string;
  /** A whole number, at least 0. */
  readonly weight: number;
}

/** The answer set for clients of one region, instead of the default one. */
export interface RegionAnswerSet {
  readonly region: string;
  readonly answerSet: AnswerSet;
}

/** `size` addresses of the ring from `start` on, each at most once and never more than `answerAddressesMax`. */
export function rotatedAddresses(ring: readonly WeightedAddress[], start: number, size: number): readonly string[] {
  const length = Math.min(size, ring.length, answerAddressesMax);
  const addresses = new Array<string>(length);
  for (let step = 0; step < length; step += 1) addresses[step] = (ring[(start + step) % ring.length] as WeightedAddress).address;
  return addresses;
}

/** One variant for each candidate: it comes first, and the next ones follow. */
export function rotatedAnswerSet(candidates: readonly WeightedAddress[], size: number): AnswerSet {
  const variants = candidates.map((_, start) => ({ addresses: rotatedAddresses(candidates, start, size), weight: 1 }));
  return { selection: 'sequence', variants };
}

/** A candidate of weight 0 is never selected, unless all have weight 0: then all have equal weight. */
export function selectable(candidates: readonly WeightedAddress[]): readonly WeightedAddress[] {
  const weighty = candidates.filter(({ weight }) => weight > 0);
  return weighty.length > 0 ? weighty : candidates.map(({ address }) => ({ address, weight: 1 }));
}

/** Selects at random, every place in proportion to the weights. An answer of all addresses (`size` is infinite) can only order them. */
export function weightedAnswerSet(candidates: readonly WeightedAddress[], size: number): AnswerSet {
  const ring = selectable(candidates);
  if (size > 1 && Number.isFinite(size) && !isEven(ring)) {
    return { selection: 'random', variants: mixedVariants([{ variants: weightedPlaces(ring, size), share: 1 }]) };
  }
  return { selection: 'random', variants: ring.map(({ weight }, start) => ({ addresses: rotatedAddresses(ring, start, size), weight })) };
}

function isEven(candidates: readonly WeightedAddress[]): boolean {
  return candidates.every(({ weight }) => weight === candidates[0]?.weight);
}

/** The sum of the weights of mixed variants, before rounding. */
export const mixedWeight = 10_000_000;

/** The variants of several lists, each list with its share of all answers. Equal variants become one. */
export function mixedVariants(lists: readonly { readonly variants: readonly AnswerVariant[]; readonly share: number }[]): AnswerVariant[] {
  const mixed = new Map<string, AnswerVariant>();
  for (const { variants, share } of lists) {
    const total = variants.reduce((sum, { weight }) => sum + weight, 0);
    for (const variant of variants) {
      const key = `${variant.group} ${variant.addresses.join()}`;
      mixed.set(key, { ...variant, weight: (mixed.get(key)?.weight ?? 0) + (share * variant.weight) / total });
    }
  }
  return Array.from(mixed.values(), (variant) => ({ ...variant, weight: Math.max(1, Math.round(variant.weight * mixedWeight)) }));
}

/** Candidates in turn if their weights are equal; otherwise by weight. */
export function sharedAnswerSet(candidates: readonly WeightedAddress[], size: number): AnswerSet {
  return isEven(candidates) ? rotatedAnswerSet(candidates, size) : weightedAnswerSet(candidates, size);
}

/** The variant that a whole number from 0 on selects, in turn or at random; undefined if the answer set is empty. */
export function variantAt(answerSet: AnswerSet, value: number): AnswerVariant | undefined {
  let total = 0;
  for (const variant of answerSet.variants) total += variant.weight;
  if (total === 0) return undefined;
  let rest = value % total;
  for (const variant of answerSet.variants) {
    rest -= variant.weight;
    if (rest < 0) return variant;
  }
  return undefined;
}

/** What a routing algorithm decides: the default answer set, and other ones for clients of some regions. */
export interface Route {
  readonly answerSet: AnswerSet;
  /** Without those that equal the default; omitted if all clients get the same. */
  readonly regionAnswerSets?: readonly RegionAnswerSet[];
  /** Client regions that use the answer set of another region; omitted if there are none. */
  readonly substitutes?: readonly Substitute[];
}

/** Clients of `region` receive the answer set of the region `by`. */
export interface Substitute {
  readonly region: string;
  readonly by: string;
}
