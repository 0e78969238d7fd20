/**
 * Decides which lookup of a peer replaces a failed one of this node. Sites may see different names on purpose, so a denial is neither
 * replaced nor taken.
 *
 *     own query of a family              the first peer whose result leaves an allowed address
 *     answered, or NXDOMAIN for A        is ignored
 *     failed, and addresses are known    gives the addresses of that family, even none
 *     failed, and none is known          gives them if it has any
 */
import { type Family, families, familyOf } from '../../projections/answers/address-family.ts';
import { type AddressLookup, hasAddresses, isNxdomain } from './address-lookup.ts';

export interface PeerLookup {
  readonly peer: string;
  readonly lookup: AddressLookup;
}

function failureOf(own: AddressLookup, family: Family): string | undefined {
  const lookup = own[family];
  return 'failure' in lookup && !isNxdomain(lookup) && !isNxdomain(own.A) ? lookup.failure : undefined;
}

/** Undefined: the resolver has answered. */
export const resolverFailure = (own: AddressLookup): string | undefined => failureOf(own, 'A') ?? failureOf(own, 'AAAA');

/** `usable` applies the limits of this node on addresses. */
export function takenLookup(
  own: AddressLookup,
  ofPeers: readonly PeerLookup[],
  known: readonly string[],
  usable: (lookup: AddressLookup) => AddressLookup,
): PeerLookup | undefined {
  const failed = families.filter((family) => failureOf(own, family) !== undefined);
  for (const { peer, lookup: theirs } of ofPeers) {
    const lookup = usable({ ...own, ...Object.fromEntries(failed.map((family) => [family, theirs[family]])) });
    const helps = (family: Family) =>
      hasAddresses(lookup[family]) || ('addresses' in lookup[family] && known.some((address) => familyOf(address) === family));
    if (failed.some(helps) && Object.values(lookup).some(hasAddresses)) return { peer, lookup };
  }
  return undefined;
}
