/**
 * Decides which addresses of a DNS name are used after a lookup. A failing resolver never removes an address: health checks decide
 * about the known ones.
 *
 *     query of a family  of the other family  addresses                                       problem
 *     answered           answered             those of both answers                           -
 *     answered           failed               those of the answer, and the known other ones   if there are known other ones
 *     failed             failed               the known ones                                  yes
 *     any                any                  none by the rows above: the known ones          yes
 *
 * Some names return a different part of their addresses each time, such as those of large load balancers. They rotate: several answers in
 * a row differ, and omitted addresses return. One return is none: a change may have been undone.
 *
 *     answers                                         name rotates
 *     a, a, b, b, a, a                                no
 *     a, b, a                                         no
 *     a, b, a, b                                      yes, from the last one on
 *     for `rotationMs`, no omitted address returned   no longer
 *
 *     address                          name rotates  used
 *     in the answer                    any           yes
 *     omitted                          no            no
 *     omitted, was in one answer only  yes           no
 *     omitted for up to `rotationMs`   yes           yes
 *     omitted for longer               yes           no
 *
 * If these are too many, omitted addresses are left out first, beginning with the oldest. So a single forged answer has no effect after the
 * next one, and repeated ones displace no current address.
 */
import { families, familyOf } from '../../projections/answers/address-family.ts';
import type { AddressLookup } from './address-lookup.ts';
import { resolutionLimits } from './limits.ts';

export interface LookupResult {
  /** Sorted as text. Empty: none were ever known. */
  readonly addresses: readonly string[];
  readonly rotates: boolean;
  /** Why the addresses may be outdated or incomplete; undefined: they are not. */
  readonly reason: string | undefined;
  /** Undefined: a query failed and should be repeated soon. */
  readonly ttlSeconds: number | undefined;
}

/** The addresses in recent answers of a name. */
export interface RecentAddresses {
  /** Address -> when it was last in an answer, and whether it was in several; the oldest first. */
  readonly seen: Map<string, { readonly at: number; readonly isRepeated: boolean }>;
  answeredAt: number;
  /** How many answers in a row differed from the one before. */
  changes: number;
  rotates: boolean;
  /** When an omitted address last returned while the name rotated. */
  returnedAt: number;
}

export function noRecentAddresses(): RecentAddresses {
  return { seen: new Map(), answeredAt: 0, changes: 0, rotates: false, returnedAt: 0 };
}

/** For a name that rotated before a restart. */
export function rotatingAddresses(known: readonly string[], now: number): RecentAddresses {
  const seen = new Map(known.map((address) => [address, { at: now, isRepeated: true }]));
  return { seen, answeredAt: now, changes: 0, rotates: true, returnedAt: now };
}

/** `known`: the addresses that are used now. Updates `recent`. */
export function usedAddresses(lookup: AddressLookup, known: readonly string[], recent: RecentAddresses, now: number): LookupResult {
  const failures: string[] = [];
  const ttls: number[] = [];
  let failure: string | undefined;
  const found = families.flatMap((family) => {
    const ofFamily = lookup[family];
    if (!('failure' in ofFamily)) {
      ttls.push(ofFamily.ttlSeconds);
      return ofFamily.addresses;
    }
    failures.push(ofFamily.failure);
    const others = known.filter((address) => familyOf(address) === family);
    if (others.length > 0) failure = ofFamily.failure;
    return others;
  });
  if (found.length === 0 || ttls.length === 0) {
    const reason = failures[0] ?? 'the name has no addresses';
    return { addresses: known, rotates: recent.rotates, reason, ttlSeconds: undefined };
  }
  found.sort();
  const all = [...found, ...omittedAddresses(found, recent, now)];
  const used = families.map((family) => all.filter((address) => familyOf(address) === family));
  const { addressesMax } = resolutionLimits;
  const isBeyond = used.some(({ length }) => length > addressesMax);
  return {
    addresses: used.flatMap((addresses) => addresses.slice(0, addressesMax)).sort(),
    rotates: recent.rotates,
    reason: failure ?? (isBeyond ? `more than ${addressesMax} addresses, of which ${addressesMax} are used` : undefined),
    ttlSeconds: failure === undefined ? Math.min(...ttls) : undefined,
  };
}

/** The omitted addresses that are used, the newest first. Implements the second and the third table. */
function omittedAddresses(found: readonly string[], recent: RecentAddresses, now: number): readonly string[] {
  const { seen, answeredAt } = recent;
  const before = new Set([...seen].flatMap(([address, { at }]) => (at === answeredAt ? [address] : [])));
  const current = new Set(found);
  const isSame = before.size === current.size && found.every((address) => before.has(address));
  recent.changes = isSame || before.size === 0 ? 0 : recent.changes + 1;
  const returns = found.some((address) => seen.has(address) && !before.has(address));
  if (returns && (recent.rotates || recent.changes >= resolutionLimits.rotationChanges)) {
    recent.rotates = true;
    recent.returnedAt = now;
  } else if (now - recent.returnedAt > resolutionLimits.rotationMs) recent.rotates = false;
  for (const address of found) {
    const isRepeated = seen.delete(address);
    seen.set(address, { at: now, isRepeated });
  }
  recent.answeredAt = now;
  for (const [address, { at }] of seen) {
    if (now - at > resolutionLimits.rotationMs || seen.size > resolutionLimits.rememberedMax) seen.delete(address);
  }
  if (!recent.rotates) return [];
  return [...seen].flatMap(([address, { isRepeated }]) => (isRepeated && !current.has(address) ? [address] : [])).reverse();
}
