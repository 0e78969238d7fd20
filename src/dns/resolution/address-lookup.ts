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
  const active = new Set<Resolver>();
  return {
    async lookUp(name, resolvers) {
      const resolver = host.network.createResolver({ timeout: lookupMs / 4, tries: 2 });
      active.add(resolver);
      if (resolvers !== undefined) resolver.setServers(resolvers);
      const timer = host.time.setTimeout(() => resolver.cancel(), lookupMs);
      const [A, AAAA] = await Promise.all([
        familyLookup('A', resolver.resolve4(name, { ttl: true })),
        familyLookup('AAAA', resolver.resolve6(name, { ttl: true })),
      ]);
      host.time.clear(timer);
      active.delete(resolver);
      return { A, AAAA };
    },
    cancel() {
      for (const resolver of active) resolver.cancel();
    },
  };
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
