/**
 * The host names of the simulated world. They are in one table, and no packet is sent for them. The world has no resolver, so a DNS query
 * for any other name fails as it does on a machine without one.
 */
import { isIP } from 'node:net';
import type { Network, Resolver } from '../../../platform/host/network.ts';
import type { Lifetime } from '../lifetime.ts';
import { socketError } from './ports.ts';

export interface Names {
  set(name: string, addresses: readonly string[] | undefined): void;
  /** An address stands for itself. */
  addressesOf(host: string): readonly string[];
  lookupsFor(lifetime: Lifetime): Pick<Network, 'lookup' | 'createResolver'>;
}

const ttl = 60;

const keyOf = (name: string) => name.toLowerCase().replace(/\.$/, '');

export function createNames(): Names {
  const table = new Map<string, readonly string[] | undefined>([['localhost', ['127.0.0.1', '::1']]]);
  const addressesOf = (host: string) => (isIP(host) === 0 ? (table.get(keyOf(host)) ?? []) : [host]);

  /** `family`: 0 for records that are not addresses. */
  function query(syscall: string, name: string, family: number): readonly string[] {
    const known = table.get(keyOf(name));
    if (known === undefined || known.length === 0) throw socketError(syscall, known ? 'ENOTFOUND' : 'ECONNREFUSED', name);
    const addresses = known.filter((address) => isIP(address) === family);
    if (addresses.length === 0) throw socketError(syscall, 'ENODATA', name);
    return addresses;
  }

  function lookupsFor(lifetime: Lifetime): ReturnType<Names['lookupsFor']> {
    const answered = () => new Promise<void>((resolve) => lifetime.after(1, resolve));
    const resolve = (syscall: string, family: number) => async (name: string, options?: { readonly ttl: boolean }) => {
      await answered();
      return query(syscall, name, family).map((address) => (options?.ttl ? { address, ttl } : address));
    };
    const queries = {
      resolve4: resolve('queryA', 4),
      resolve6: resolve('queryAaaa', 6),
      resolveNs: resolve('queryNs', 0),
      resolveCname: resolve('queryCname', 0),
    };
    return {
      async lookup(name) {
        await answered();
        if (addressesOf(name).length === 0) throw socketError('getaddrinfo', 'ENOTFOUND', name);
        return addressesOf(name).map((address) => ({ address, family: isIP(address) }));
      },
      createResolver: () => ({ ...queries, getServers: () => ['127.0.0.1'], setServers() {}, cancel() {} }) as Resolver,
    };
  }

  return { set: (name, addresses) => void table.set(keyOf(name), addresses), addressesOf, lookupsFor };
}
