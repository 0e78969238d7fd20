/** Checks whether addresses and networks are loopback. */

import { isWithin, networkBits, unmappedNetwork } from '../../base/network-bits.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';

export function isLoopback(host: string): boolean {
  const canonical = canonicalAddress(host) ?? host;
  return canonical === 'localhost' || canonical === '::1' || canonical.startsWith('127.');
}

const loopbackNetworks = ['127.0.0.0/8', '::1/128'].map(networkBits);

/** Whether all addresses of a CIDR are loopback. */
export function isLoopbackNetwork(cidr: string): boolean {
  const { bits, prefix, first } = unmappedNetwork(networkBits(cidr));
  return loopbackNetworks.some((loopback) => prefix >= loopback.prefix && isWithin(loopback, { bits, value: first }));
}
