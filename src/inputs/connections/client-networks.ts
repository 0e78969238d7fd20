/** Addresses as words, and the networks (/24, /48) from which the clients of one backend connect. No address is stored. */
import ipaddr from 'ipaddr.js';
import { canonicalNetwork } from '../../base/values/addresses.ts';
import { type ConnectionCounts, connectionNetworksMax } from '../../events/agents/connections.ts';
import type { AddressWords } from '../../native/socket-watch.ts';

export function addressWordsOf(address: string): AddressWords {
  const bytes = Buffer.from(ipaddr.parse(address).toByteArray());
  const word = (index: number) => bytes.readUInt32BE(4 * index);
  return bytes.length === 4 ? [0, 0, 0xffff, word(0)] : [word(0), word(1), word(2), word(3)];
}

export const isSameAddress = (a: AddressWords, b: AddressWords): boolean =>
  a[3] === b[3] && a[2] === b[2] && a[1] === b[1] && a[0] === b[0];

const isIpv4 = (words: AddressWords) => words[0] === 0 && words[1] === 0 && words[2] === 0xffff;

export const isUnspecified = (words: AddressWords): boolean => (isIpv4(words) ? words[3] === 0 : words.every((word) => word === 0));

/** Whether a socket that is bound to `bound` receives what is sent to `address`. `::` may receive IPv4 too. */
export function receivesAt(bound: AddressWords, address: AddressWords): boolean {
  return isSameAddress(bound, address) || (isUnspecified(bound) && (!isIpv4(bound) || isIpv4(address)));
}

/** Returns a test for addresses in any of these networks. */
export function networkMatcher(networks: readonly string[]): (address: AddressWords) => boolean {
  const prefixes = networks.map((network) => {
    const [address = '', length] = network.split('/');
    const bits = Number(length) + (address.includes(':') ? 0 : 96);
    const masks = [0, 32, 64, 96].map((start) => (bits <= start ? 0 : -1 << Math.max(0, start + 32 - bits)));
    return { words: addressWordsOf(address), masks };
  });
  return (address) => prefixes.some(({ words, masks }) => masks.every((mask, at) => ((words[at]! ^ address[at]!) & mask) === 0));
}

/** The network of an address as one number: negative for IPv4. */
export const networkOf = (words: AddressWords): number => (isIpv4(words) ? -1 - (words[3] >>> 8) : words[0] * 0x1_0000 + (words[1] >>> 16));

function networkText(network: number): string {
  if (network < 0) return `${[16, 8, 0].map((shift) => ((-1 - network) >>> shift) & 0xff).join('.')}.0/24`;
  const groups = [2 ** 32, 2 ** 16, 1].map((unit) => (Math.floor(network / unit) % 0x1_0000).toString(16));
  return canonicalNetwork(`${groups.join(':')}::/48`) as string;
}

export interface ClientNetworks {
  /** Counts a new connection. */
  add(network: number, now: number): void;
  /** The networks with the most open connections fill up to half of the list, because old downloads matter; then the latest ones. */
  list(open: ReadonlyMap<number, number>, now: number): ConnectionCounts['networks'];
}

const periodMs = 60_000;
/** Networks of one period (I9). A full period ends early. */
const networksMax = 4_096;

export function createClientNetworks(): ClientNetworks {
  /** New connections by network, the latest network last. */
  let [previous, current] = [new Map<number, number>(), new Map<number, number>()];
  let endsAt = 0;

  function rotate(now: number): void {
    if (now < endsAt && current.size < networksMax) return;
    [previous, current] = [now < endsAt + periodMs ? current : new Map(), new Map()];
    endsAt = now + periodMs;
  }

  return {
    add(network, now) {
      rotate(now);
      const count = current.get(network) ?? 0;
      current.delete(network);
      current.set(network, count + 1);
    },
    list(open, now) {
      rotate(now);
      const busiest = [...open].sort((a, b) => b[1] - a[1]).map(([network]) => network);
      const latest = [...previous.keys(), ...current.keys()].slice(-2 * connectionNetworksMax).reverse();
      const listed = new Set([...busiest.slice(0, connectionNetworksMax / 2), ...latest, ...busiest.slice(0, connectionNetworksMax)]);
      return [...listed].slice(0, connectionNetworksMax).map((network) => ({
        network: networkText(network),
        new: (previous.get(network) ?? 0) + (current.get(network) ?? 0),
        open: open.get(network) ?? 0,
      }));
    },
  };
}
