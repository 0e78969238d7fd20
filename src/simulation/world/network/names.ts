/**
 * The host names of the simulated world. They are in one table, and no packet is sent for them. The world has no resolver, so a DNS query
 * for any other name fails as it does on a machine without one.
 */
import { isIP } from 'node:net';
import type { Network } from '../../../platform/host/network.ts';
import type { Resolver } from '../../../platform/host/resolver-fallback.ts';
import type { Lifetime } from '../lifetime.ts';
import { socketError } from './ports.ts';

/** The resolver of one machine responds with SERVFAIL for a name, or not at all. */
interface ResolverFault {
  readonly machine: string;
  readonly name: string;
  readonly isSilent: boolean;
}

export interface Names {
  /** Returns a function that ends the fault. */
  breakResolver(fault: ResolverFault): () => void;
  set(name: string, addresses: readonly string[] | undefined): void;
  /** An address stands for itself. */
  addressesOf(host: string): readonly string[];
  lookupsFor(lifetime: Lifetime, machine: string): Pick<Network, 'lookup' | 'createResolver'>;
}

const ttl = 60;
const timeoutMs = 30_000;

const keyOf = (name: string) => name.toLowerCase().replace(/\.$/, '');

export function createNames(): Names {
  const table = new Map<string, readonly string[] | undefined>([['localhost', ['127.0.0.1', '::1']]]);
  const faults = new Set<ResolverFault>();
  const addressesOf = (host: string) => (isIP(host) === 0 ? (table.get(keyOf(host)) ?? []) : [host]);

  /** `family`: 0 for records that are not addresses. */
  function query(syscall: string, name: string, family: number): readonly string[] {
    const known = table.get(keyOf(name));
    if (known === undefined || known.length === 0) throw socketError(syscall, known ? 'ENOTFOUND' : 'ECONNREFUSED', name);
    const addresses = known.filter((address) => isIP(address) === family);
    if (addresses.length === 0) throw socketError(syscall, 'ENODATA', name);
    return addresses;
  }

  function resolverOf(lifetime: Lifetime, machine: string): Resolver {
    const unanswered: (() => void)[] = [];
    const resolve = (syscall: string, family: number) => async (name: string, options?: { readonly ttl: boolean }) => {
      const fault = [...faults].findLast((each) => each.machine === machine && each.name === keyOf(name));
      await new Promise<void>((end) => {
        lifetime.after(fault?.isSilent ? timeoutMs : 1, end);
        if (fault?.isSilent) unanswered.push(end);
      });
      if (fault !== undefined) throw socketError(syscall, fault.isSilent ? 'ETIMEOUT' : 'ESERVFAIL', name);
      return query(syscall, name, family).map((address) => (options?.ttl ? { address, ttl } : address));
    };
    return {
      resolve4: resolve('queryA', 4),
      resolve6: resolve('queryAaaa', 6),
      resolveNs: resolve('queryNs', 0),
      resolveCname: resolve('queryCname', 0),
      getServers: () => ['127.0.0.1'],
      setServers() {},
      cancel() {
        for (const end of unanswered.splice(0)) end();
      },
    } as Resolver;
  }

  function lookupsFor(lifetime: Lifetime, machine: string): ReturnType<Names['lookupsFor']> {
    return {
      async lookup(name) {
        await new Promise<void>((resolve) => lifetime.after(1, resolve));
        if (addressesOf(name).length === 0) throw socketError('getaddrinfo', 'ENOTFOUND', name);
        return addressesOf(name).map((address) => ({ address, family: isIP(address) }));
      },
      createResolver: () => resolverOf(lifetime, machine),
    };
  }

  function breakResolver(fault: ResolverFault): () => void {
    faults.add(fault);
    return () => void faults.delete(fault);
  }

  return { breakResolver, set: (name, addresses) => void table.set(keyOf(name), addresses), addressesOf, lookupsFor };
}
