/**
 * NSEC records: each name of a zone lists the next name and its own types (RFC 4034 section 4, RFC 4035 section 2.3).
 * The chain follows the configuration, never health. The one exception (`without`) is sent when an address family is
 * denied while the other is served: it lists the other family, so that aggressive caches (RFC 8198) deny nothing that
 * exists. Names below a delegation and empty non-terminals have no record.
 *
 *     demo. ──> app.demo. ──> cut.demo. ──> x.deep.demo. ──┐         deep.demo. has names below it and nothing at it;
 *       ^                     (NS only)                    │         ns.cut.demo. is glue
 *       └──────────────────────────────────────────────────┘
 */

import { partitionPoint } from '../../base/lists.ts';
import { createMemo } from '../../base/memoize.ts';
import { types } from '../protocol/codes.ts';
import { isAtOrBelow, type Name, wildcardBelow, writeName } from '../protocol/names.ts';
import type { RRset } from '../protocol/reply.ts';
import { cutAbove, denialTtlOf, type Zone } from '../zones/zone.ts';

/** Names with an NSEC record. They change with the configuration only. */
export interface NsecRing {
  readonly ttlSeconds: number;
  /** In canonical order; the first is the apex. */
  readonly owners: readonly Name[];
  /** Sort keys of the labels below the apex, in the same order. */
  readonly orders: readonly CanonicalOrder[];
}

export interface NsecChain {
  /** All names with an NSEC record, in canonical order. */
  readonly owners: readonly Name[];
  /** The record of the name, or of the last one before it: it proves which types `name` has, or that it does not exist. */
  atOrBefore(name: Name): RRset;
  /** The record of the name without a type that it has at other times, for one reply only. */
  without(name: Name, type: number): RRset;
}

export function nsecRing(zone: Zone): NsecRing {
  const entries = entriesOf(
    [...zone.nodes.keys()].filter((name) => hasNsec(zone, name)),
    zone,
  );
  return { ttlSeconds: denialTtlOf(zone), owners: entries.map(({ name }) => name), orders: entries.map(({ order }) => order) };
}

function hasNsec(zone: Zone, name: Name): boolean {
  const node = zone.nodes.get(name);
  if (node === undefined) return false;
  const cut = cutAbove(zone, name);
  return cut === undefined ? node.rrsets.size > 0 || node.service !== undefined || name === zone.apex : cut === name;
}

function entriesOf(names: readonly Name[], { apex }: Zone): { readonly name: Name; readonly order: CanonicalOrder }[] {
  return names.map((name) => ({ name, order: orderBelow(name, apex) })).sort((one, other) => compareCanonical(one.order, other.order));
}

/** The ring of another version of a zone, and all names that may have gained or lost their record since. */
export interface EarlierRing {
  readonly ring: NsecRing;
  readonly changed: Iterable<Name>;
}

/** The ring depends on the zone alone, so it is cached per zone. */
const rings = createMemo<Zone, NsecRing>();

/** `earlier` saves sorting all names. */
export function cachedNsecRing(zone: Zone, earlier?: EarlierRing): NsecRing {
  return rings.get(zone) ?? rings.keep(zone, earlier === undefined ? nsecRing(zone) : ringAfter(zone, earlier));
}

function ringAfter(zone: Zone, { ring, changed }: EarlierRing): NsecRing {
  const toggled = [...changed].filter((name) => hasNsec(zone, name) !== (rankIn(ring, name) !== undefined));
  if (toggled.length === 0) return { ...ring, ttlSeconds: denialTtlOf(zone) };
  const [owners, orders]: [Name[], CanonicalOrder[]] = [[], []];
  let copied = 0;
  const copyUntil = (end: number): void => {
    for (; copied < end; copied += 1) {
      owners.push(ring.owners[copied] as Name);
      orders.push(ring.orders[copied] as CanonicalOrder);
    }
  };
  for (const { name, order } of entriesOf(toggled, zone)) {
    const rank = lastAtOrBefore(ring.orders, order);
    const isRemoved = ring.owners[rank] === name;
    copyUntil(isRemoved ? rank : rank + 1);
    if (isRemoved) copied += 1;
    else {
      owners.push(name);
      orders.push(order);
    }
  }
  copyUntil(ring.owners.length);
  return { ttlSeconds: denialTtlOf(zone), owners, orders };
}

/** Index of the name of the zone, or of the last one before it. */
export function rankAtOrBefore({ owners, orders }: NsecRing, name: Name): number {
  return lastAtOrBefore(orders, orderBelow(name, owners[0] as Name));
}

/** Index of any name; undefined: it has no record. */
export function rankIn(ring: NsecRing, name: Name): number | undefined {
  if (!isAtOrBelow(name, ring.owners[0] as Name)) return undefined;
  const rank = rankAtOrBefore(ring, name);
  return ring.owners[rank] === name ? rank : undefined;
}

/** All names of a zone have the same suffix, so the labels before it determine the order. */
function orderBelow(name: Name, apex: Name): CanonicalOrder {
  return canonicalOrderOf(`${name.slice(0, name.length - apex.length)}\0` as Name);
}

/** `typesAt`: the current types at a name, without NSEC and RRSIG, which every name has. */
export function nsecChain(ring: NsecRing, typesAt: (name: Name) => readonly number[]): NsecChain {
  const { owners } = ring;
  const recordAt = (index: number, existing: (owner: Name) => readonly number[]): RRset => {
    const owner = owners[index] as Name;
    const next = owners[(index + 1) % owners.length] as Name;
    const bitmap = typeBitmap([...existing(owner), types.RRSIG, types.NSEC]);
    const rdata = Buffer.allocUnsafe(next.length + bitmap.length);
    rdata.set(bitmap, writeName(rdata, 0, next));
    return { owner, type: types.NSEC, ttlSeconds: ring.ttlSeconds, rdata: [rdata] };
  };
  return {
    owners,
    atOrBefore: (name) => recordAt(rankAtOrBefore(ring, name), typesAt),
    without: (name, type) => recordAt(rankAtOrBefore(ring, name), (owner) => typesAt(owner).filter((each) => each !== type)),
  };
}

/** The apex is the first name of its zone. */
function lastAtOrBefore(orders: readonly CanonicalOrder[], order: CanonicalOrder): number {
  return Math.max(0, partitionPoint(orders.length, (index) => compareCanonical(orders[index] as CanonicalOrder, order) <= 0) - 1);
}

/** Types as bits, in windows of 256 that end with their last bit (RFC 4034 section 4.1.2). */
export function typeBitmap(existing: readonly number[]): Buffer {
  const bytes: number[] = [];
  /** Position of the current window: its number, its length, then its bits. */
  let start = 0;
  for (const type of existing.toSorted((a, b) => a - b)) {
    if (bytes[start] !== type >> 8) start = bytes.push(type >> 8, 0) - 2;
    const at = start + 2 + ((type & 0xff) >> 3);
    while (bytes.length <= at) bytes.push(0);
    bytes[at] = (bytes[at] as number) | (0x80 >> (type & 7));
    bytes[start + 1] = at - start - 1;
  }
  return Buffer.from(bytes);
}

/**
 * The NSEC records that prove a negative answer (RFC 4035 section 3.1.3):
 *
 * | proof                        | record at or before                                            |
 * |------------------------------|----------------------------------------------------------------|
 * | the type is not at the name  | the name, or for an empty non-terminal the name before it      |
 * | an unavailable family        | the name, for this reply only without the type (`without`) |
 * | no DS at a delegation        | the delegation                                                 |
 * | no such name                 | the name, and the wildcard that would match it; one record may prove both |
 * | an answer from a wildcard    | the name, which does not exist itself                          |
 */
export function typeDenial(chain: NsecChain, name: Name): readonly RRset[] {
  return [chain.atOrBefore(name)];
}

/** `encloser`: the closest existing ancestor of the name. */
export function nameDenial(chain: NsecChain, name: Name, encloser: Name): readonly RRset[] {
  const [nameRecord, wildcardRecord] = [chain.atOrBefore(name), chain.atOrBefore(wildcardBelow(encloser))];
  return nameRecord.owner === wildcardRecord.owner ? [nameRecord] : [nameRecord, wildcardRecord];
}

/*
 * The canonical order of names and records (RFC 4034 section 6), in which signatures and denials are made. Names and rdata of zones
 * are already lower case, complete and uncompressed.
 */

declare const ordered: unique symbol;
/** A name as a string whose ordinary order is the canonical one of names. */
export type CanonicalOrder = string & { readonly [ordered]: true };

/**
 * Labels from the root down, each terminated by the lowest character, with all bytes incremented by one:
 *
 *     \x01z\x07example\x00   ->   "fybnqmf\0{\0"
 *
 * So a name sorts directly before the names below it, and a label before longer ones that begin with it.
 */
export function canonicalOrderOf(name: Name): CanonicalOrder {
  const codes = new Array<number>(name.length - 1).fill(0);
  for (let at = 0, length = name.charCodeAt(0); length > 0; at += 1 + length, length = name.charCodeAt(at)) {
    const start = codes.length - at - length - 1;
    for (let index = 0; index < length; index += 1) codes[start + index] = name.charCodeAt(at + 1 + index) + 1;
  }
  // This creates a flat string; concatenation would keep the parts in memory, for each name.
  return String.fromCharCode(...codes) as CanonicalOrder;
}

/** Negative if `one` comes first. Compares code units, independent of the locale. */
export function compareCanonical(one: CanonicalOrder, other: CanonicalOrder): number {
  if (one < other) return -1;
  return one > other ? 1 : 0;
}

/** The records of an RRset in canonical order: by bytes, a prefix first. */
export function canonicalRdata(rdata: readonly Uint8Array[]): readonly Uint8Array[] {
  return rdata.length < 2 ? rdata : [...rdata].sort(Buffer.compare);
}
