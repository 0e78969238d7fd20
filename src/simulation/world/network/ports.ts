/** The ports and addresses of one simulated machine, with the errors that its kernel would report. */
import { isIPv6 } from 'node:net';
import { isLoopbackAddress, type Listener, type Ports, type PortTable, type Receiver, type Station } from './station.ts';

/** The range of Linux. */
const freePorts = { first: 32_768, count: 28_232 };

export const isAnyAddress = (address: string): boolean => address === '::' || address === '0.0.0.0';
const covers = (bound: string, address: string) => bound === address || bound === '::' || (bound === '0.0.0.0' && !isIPv6(address));

export function createPorts(addresses: readonly string[], natAddress?: string): Ports {
  const tcp = createPortTable<Listener>(addresses, natAddress);
  const udp = createPortTable<Receiver>(addresses, natAddress);
  let taken = 0;
  function nextFree(): number {
    const port = freePorts.first + (taken++ % freePorts.count);
    return tcp.isUsed(port) || udp.isUsed(port) ? nextFree() : port;
  }
  return { tcp, udp, paths: new Map(), traffic: new Map([[53, 'dns']]), nextFree };
}

function createPortTable<Owner>(addresses: readonly string[], natAddress: string | undefined): PortTable<Owner> {
  const ports = new Map<number, Map<string, Owner>>();
  return {
    bind(address, port, owner) {
      if (!isAnyAddress(address) && !isLoopbackAddress(address) && !addresses.includes(address)) return 'EADDRNOTAVAIL';
      const owners = ports.getOrInsertComputed(port, () => new Map<string, Owner>());
      if ([...owners.keys()].some((other) => covers(other, address) || covers(address, other))) return 'EADDRINUSE';
      owners.set(address, owner);
      return () => {
        owners.delete(address);
        if (owners.size === 0) ports.delete(port);
      };
    },
    find(destination, port) {
      const address = destination === natAddress ? (addresses[0] as string) : destination;
      for (const [bound, owner] of ports.get(port) ?? []) if (covers(bound, address)) return owner;
      return undefined;
    },
    isUsed: (port) => ports.has(port),
  };
}

/** The address from which a machine sends to another one. Undefined: it has none of that family. */
export function sourceAddress({ addresses }: Station, to: string): string | undefined {
  if (isLoopbackAddress(to)) return isIPv6(to) ? to : '127.0.0.1';
  return addresses.includes(to) ? to : addresses.find((address) => isIPv6(address) === isIPv6(to));
}

/** The source address that the receiver of a packet sees. */
export function translatedSource({ addresses, natAddress }: Station, source: string, to: string): string {
  return source === addresses[0] && !addresses.includes(to) ? (natAddress ?? source) : source;
}

/** A socket of both families reports IPv4 addresses as mapped ones. */
export const reportedOn = (bound: string, address: string): string => (bound === '::' && !isIPv6(address) ? `::ffff:${address}` : address);

export const familyName = (address: string): 'IPv4' | 'IPv6' => (address.includes(':') ? 'IPv6' : 'IPv4');

/** An error in the form of Node's, such as `connect ECONNREFUSED 192.0.2.1:80`. */
export function socketError(syscall: string, code: string, where?: string): Error {
  return Object.assign(new Error([syscall, code, where].filter(Boolean).join(' ')), { code, syscall });
}
