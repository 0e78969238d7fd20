/**
 * The addresses of the host of an overwatch, and the check of that host behind NAT. Many routers do not forward a connection from inside
 * to the public address (no *hairpinning*, RFC 4787 section 6). So a check of that address also tries the local one:
 *
 *     at the public address    at the local address                     the result, and later checks
 *     passes                   any                                      those of the public address
 *     fails                    passes, and a peer reaches the public    those of the local address
 *     fails                    passes, and no other server does         that of the local address, and both are tried again
 *     fails                    any other                                that of the public address, and both are tried again
 *
 * A router can be replaced, or forward the port elsewhere. So both are also tried again if the server fails here and then passes for a peer.
 */

import { isIP } from 'node:net';
import type { Configuration } from '../../../events/settings/configuration.ts';
import type { Network } from '../../../platform/host/network.ts';
import { parseListenAddress, reachableListenAddresses } from '../../../platform/listen.ts';
import { hostListenersOf } from '../../../projections/configuration/provider-zone.ts';
import { ownAddressesIn } from '../../../projections/intent/peers.ts';
import type { Check, CheckTarget } from '../check.ts';

/** Behind NAT, no interface has the public address. Loopback is left out, because several overwatches can share one machine. */
export function ownAddressesOf(network: Network, configuration: Configuration | undefined): ReadonlySet<string> {
  const external = Object.values(network.interfaces()).flatMap((entries = []) => entries.filter(({ internal }) => !internal));
  return new Set(external.map(({ address }) => address).concat(configuration ? ownAddressesIn(configuration.overwatch) : []));
}

export interface Nat {
  readonly publicAddress: string;
  /** The address on which the overwatch serves DNS. */
  readonly localAddress: string;
}

/** Undefined: the host is not behind NAT. */
export function natOf(network: Network, { overwatch, dns }: Configuration): Nat | undefined {
  const listening = reachableListenAddresses(network, hostListenersOf({ overwatch, dns })).flatMap(
    (text) => parseListenAddress(text)?.host ?? [],
  );
  for (const publicAddress of ownAddressesIn(overwatch)) {
    const isLocal = listening.includes(publicAddress) || ownAddressesOf(network, undefined).has(publicAddress);
    const localAddress = isLocal ? undefined : listening.find((address) => isIP(address) === isIP(publicAddress));
    if (localAddress !== undefined) return { publicAddress, localAddress };
  }
  return undefined;
}

export interface CheckBehindNat {
  readonly check: Check;
  /** Whether checks of this port of the public address do not keep to that address. */
  isUnreached(port: number): boolean;
}

/** Why a success at the local address may count for a port of the public one. Undefined: it may not. */
export type LocalReason = 'peer-reaches' | 'no-alternative' | undefined;

/** Implements the table above. `isRefuted`: whether a server at this port has passed for a peer since it became unhealthy here. */
export function checkBehindNat(
  check: Check,
  nat: () => Nat | undefined,
  reasonFor: (port: number) => LocalReason,
  isRefuted: (port: number) => boolean = () => false,
): CheckBehindNat {
  const ways = new Map<number, 'public' | 'local'>();

  async function atEither(target: CheckTarget, local: CheckTarget, signal: AbortSignal): ReturnType<Check> {
    const atLocal = check(local, signal);
    const [ofPublic, ofLocal] = await Promise.all([check(target, signal), atLocal]);
    if (ofPublic.ok) ways.set(target.port, 'public');
    const reason = ofPublic.ok || !ofLocal.ok ? undefined : reasonFor(target.port);
    // Without a peer, the uplink may only be down, and the router may forward the port to another machine.
    if (reason === 'peer-reaches') ways.set(target.port, 'local');
    return reason === undefined ? ofPublic : ofLocal;
  }

  async function atOne(target: CheckTarget, signal: AbortSignal): ReturnType<Check> {
    const result = await check(target, signal);
    if (!result.ok && isRefuted(target.port)) ways.delete(target.port);
    return result;
  }

  return {
    check(target, signal) {
      const { publicAddress, localAddress } = nat() ?? {};
      if (localAddress === undefined || target.address !== publicAddress) return check(target, signal);
      const local = { ...target, address: localAddress };
      const way = ways.get(target.port);
      return way === undefined ? atEither(target, local, signal) : atOne(way === 'public' ? target : local, signal);
    },
    isUnreached: (port) => ways.get(port) !== 'public',
  };
}
