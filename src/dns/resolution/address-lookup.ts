/** Looks up the IPv4 and IPv6 addresses of a DNS name with the resolvers of the host, or with others. */

import { canonicalAddress } from '../../base/values/addresses.ts';
import { errorCode } from '../../platform/error-code.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Resolver } from '../../platform/host/resolver-fallback.ts';
import { type Family, familyOf } from '../../projections/answers/address-family.ts';
import { resolutionLimits } from './limits.ts';

/** No addresses: the name has none of this family (NODATA). At most one more than are used, which shows that there are others. */
export type FamilyLookup = { readonly addresses: readonly string[]; readonly ttlSeconds: number } | { readonly failure: string };
export type AddressLookup = Readonly<Record<Family, FamilyLookup>>;

/** Failures by error code of c-ares. */
const failures: Readonly<Record<string, string>> = {
  ENOTFOUND: 'NXDOMAIN',
  ESERVFAIL: 'SERVFAIL',
  EREFUSED: 'REFUSED',
  ECONNREFUSED: 'the resolver refuses connections',
  ETIMEOUT: 'no response in time',
  ECANCELLED: 'no response in time',
};

export const hasAddresses = (lookup: FamilyLookup): boolean => 'addresses' in lookup && lookup.addresses.length > 0;
const isEmpty = (lookup: FamilyLookup): boolean => 'addresses' in lookup && lookup.addresses.length === 0;
export const isNxdomain = (lookup: FamilyLookup): boolean => 'failure' in lookup && lookup.failure === 'NXDOMAIN';

export interface AddressLookups {
  /**
   * `resolvers`: as `ADDRESS:PORT`; undefined: those of the host. They are read for each lookup, so a changed `/etc/resolv.conf`
   * applies. Never rejects.
   */
  lookUp(name: string, resolvers: readonly string[] | undefined): Promise<AddressLookup>;
  /** Cancels all lookups. */
  cancel(): void;
}

export function createAddressLookups(host: Host, lookupMs: number = resolutionLimits.lookupMs): AddressLookups {
  const active = new Set<() => void>();
  return {
    async lookUp(name, resolvers) {
      const opened: Resolver[] = [];
      function open(servers: readonly string[] | undefined): Resolver {
        const resolver = host.network.createResolver({ timeout: lookupMs / 4, tries: 2 });
        opened.push(resolver);
        if (servers !== undefined) resolver.setServers(servers);
        return resolver;
      }
      function cancel(): void {
        for (const resolver of opened) resolver.cancel();
      }
      active.add(cancel);
      const timer = host.time.setTimeout(cancel, lookupMs);
      const lookup = await firstWithAddresses(name, open(resolvers), open);
      host.time.clear(timer);
      active.delete(cancel);
      return lookup;
    },
    cancel() {
      for (const cancel of active) cancel();
    },
  };
}

/**
 * A resolver that does not recurse responds with a referral, which c-ares reports as NODATA. So each resolver is asked before a name
 * counts as having no address at all. One empty family is usual, and causes no further query.
 */
async function firstWithAddresses(name: string, ofAll: Resolver, open: (servers: readonly string[]) => Resolver): Promise<AddressLookup> {
  const first = await bothFamilies(name, ofAll);
  const servers = Object.values(first).every(isEmpty) ? ofAll.getServers() : [];
  if (servers.length < 2) return first;
  const lookups = await Promise.all(servers.map((server) => bothFamilies(name, open([server]))));
  return lookups.find((lookup) => Object.values(lookup).some(hasAddresses)) ?? first;
}

async function bothFamilies(name: string, resolver: Resolver): Promise<AddressLookup> {
  const [A, AAAA] = await Promise.all([
    familyLookup('A', resolver.resolve4(name, { ttl: true })),
    familyLookup('AAAA', resolver.resolve6(name, { ttl: true })),
  ]);
  return { A, AAAA };
}

async function familyLookup(
  family: Family,
  records: Promise<readonly { readonly address: string; readonly ttl?: number }[]>,
): Promise<FamilyLookup> {
  try {
    const found = await records;
    // A response can have thousands, and each costs more than this.
    const texts = found.map(({ address }) => address).sort();
    const first = texts.slice(0, resolutionLimits.addressesMax + 1);
    // IPv4-mapped addresses in AAAA records are unusable.
    const addresses = first.flatMap((text) => canonicalAddress(text) ?? []).filter((address) => familyOf(address) === family);
    // Node returns the TTL of the first 256 records only.
    return { addresses, ttlSeconds: Math.min(...found.flatMap(({ ttl }) => ttl ?? [])) };
  } catch (error) {
    const code = errorCode(error) ?? '';
    return code === 'ENODATA' ? { addresses: [], ttlSeconds: Number.POSITIVE_INFINITY } : { failure: failures[code] ?? code };
  }
}
