/** Networks whose addresses say nothing about a place by themselves (RFC 6890; RFC 7871 sections 10 and 11.3). */
import { type AddressBits, isWithin, type NetworkBits, networkBits } from '../../base/network-bits.ts';

/** IPv6 networks whose addresses contain one of IPv4. `offset`: the bits before it. */
export const embeddingNetworks: readonly (NetworkBits & { readonly offset: number; readonly isInverted: boolean })[] = [
  // IPv4-mapped (RFC 4291), NAT64 (RFC 6052), 6to4 (RFC 3056) and Teredo (RFC 4380).
  { ...networkBits('::ffff:0:0/96'), offset: 96, isInverted: false },
  { ...networkBits('64:ff9b::/96'), offset: 96, isInverted: false },
  { ...networkBits('2002::/16'), offset: 16, isInverted: false },
  { ...networkBits('2001::/32'), offset: 96, isInverted: true },
];

/**
 * Unspecified, private, shared, loopback, link-local, benchmarking, multicast and reserved networks, and those above. The networks for
 * documentation are not among them: in examples and tests they stand for public ones. No prefix is longer than 32 bits.
 */
export const placelessNetworks: readonly NetworkBits[] = [
  ...['0.0.0.0/8', '10.0.0.0/8', '100.64.0.0/10', '127.0.0.0/8', '169.254.0.0/16', '172.16.0.0/12', '192.0.0.0/24', '192.168.0.0/16'],
  ...['198.18.0.0/15', '224.0.0.0/3', '::/8', '2001::/32', '2002::/16', 'fc00::/6'],
].map(networkBits);

export function isPlaceless(address: AddressBits): boolean {
  return placelessNetworks.some((network) => isWithin(network, address));
}
