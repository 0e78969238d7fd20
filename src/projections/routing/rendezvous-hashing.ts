/**
 * Selects a candidate by the network of the client, so that the clients of one network get the same server while that server is available.
 * The method is rendezvous hashing: each candidate has a score for the network, and the highest score wins. If a candidate leaves, only the
 * clients of that candidate move. A candidate that joins n others gets about 1/(n+1) of the clients of each other candidate.
 *
 *     candidates      client network    selected
 *     a b c           192.0.2.0/24      always b, for example; and c while b is not available
 *     a:3 b:1         any               a for three quarters of all client networks
 */

import { mixBits } from '../../base/mix-bits.ts';
import { type AnswerSet, type AnswerVariant, rotatedAddresses, selectable, type WeightedAddress } from './answer-variants.ts';

/** Further places of an answer go to addresses of the same weight, so that shares hold behind resolvers that shuffle. */
export function stickyAnswerSet(candidates: readonly WeightedAddress[], size: number): AnswerSet {
  const rings = Map.groupBy(selectable(candidates), ({ weight }) => (size > 1 && Number.isFinite(size) ? weight : 0));
  const variants = [...rings.values()].flatMap((ring) =>
    ring.map(({ weight }, start) => ({ addresses: rotatedAddresses(ring, start, size), weight })),
  );
  return { selection: 'client', variants };
}

/** The number of a client network, from 0 to 2^32 - 1: a /24, or a /48 of IPv6. `first`, `second`: the first words of an address in it. */
export function clientNumber(first: number, second: number, isIpv4: boolean): number {
  return (isIpv4 ? mixBits(first & 0xffff_ff00) : mixBits(mixBits(first) ^ (second & 0xffff_0000))) >>> 0;
}

/** The number of an address among the candidates. */
export function candidateNumber(address: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < address.length; at += 1) hash = Math.imul(hash ^ address.charCodeAt(at), 0x01000193);
  return hash >>> 0;
}

export function scoreOf(client: number, candidate: number, weight: number): number {
  return weight / negativeLog(mixBits(Math.imul(client, 0x9e3779b1) + candidate) >>> 0 || 1);
}

const twoByLn2 = 2.885390081777927;

/** -log2(value / 2^32) for whole numbers from 1 on, by a series: the last bits of `Math.log2` may differ between versions of Node. */
function negativeLog(value: number): number {
  const halvings = Math.clz32(value);
  const share = ((value << halvings) >>> 0) / 2 ** 32;
  const x = (1 - share) / (1 + share);
  const square = x * x;
  return halvings + twoByLn2 * x * (1 + square * (1 / 3 + square * (1 / 5 + square * (1 / 7 + square * (1 / 9 + square / 11)))));
}

/** Independent of all scores, so that no failure moves a client to or from the target of a shift. */
export function isShiftedClient(client: number, share: number): boolean {
  return mixBits(client ^ 0x5bd1e995) >>> 0 < share * 2 ** 32;
}

/** From 0 to below 1, for the detours. Independent of all scores and of a shift. */
export function detourDraw(client: number): number {
  return (mixBits(client ^ 0x27d4eb2f) >>> 0) / 2 ** 32;
}

/** The variant whose first address has the highest score for the client, in the group of its leader; undefined if there is none. */
export function variantForClient(
  { variants, leaders = [], shifted = 0, detours = [] }: AnswerSet,
  client: number,
): AnswerVariant | undefined {
  const led = highest(leaders, client, ({ address }) => address)?.group;
  const detour = detours.find(({ from, limit }) => from === led && detourDraw(client) < limit);
  const selected = isShiftedClient(client, shifted) ? 0 : (detour?.to ?? led);
  const own = selected === undefined ? variants : variants.filter(({ group }) => group === selected);
  return highest(own, client, ({ cname, addresses }) => cname ?? addresses[0] ?? '');
}

function highest<T extends { readonly weight: number }>(all: readonly T[], client: number, addressOf: (each: T) => string): T | undefined {
  let best: { readonly each: T; readonly score: number } | undefined;
  for (const each of all) {
    const score = scoreOf(client, candidateNumber(addressOf(each)), each.weight);
    if (best === undefined || score > best.score) best = { each, score };
  }
  return best?.each;
}
