/**
 * Networks of clients. The host part of an address is removed before anything is learned, so that neither averages nor reports contain
 * addresses of clients. A network is a key of two words: the first half of an IPv6 address, or a marker and an IPv4 address.
 */
import { canonicalNetwork } from '../../base/values/addresses.ts';

/** The first word of an IPv4 network. No IPv6 client begins with it, because it would be a multicast address. */
const ipv4Marker = 0xffff_ffff;

export interface PrefixLengths {
  /** Bits, at most 28. */
  readonly ipv4: number;
  /** Bits, at most 64. */
  readonly ipv6: number;
}

/** Whether words `at` to `at` + 3 are an IPv4-mapped address, as in `TcpSamples`. */
const isIpv4 = (words: Uint32Array, at: number) => words[at] === 0 && words[at + 1] === 0 && words[at + 2] === 0xffff;

/** The first `bits` bits of a word. */
const maskOf = (bits: number): number => (bits <= 0 ? 0 : (-1 << (32 - Math.min(bits, 32))) >>> 0);

export interface NetworkKeys {
  highOf(words: Uint32Array, at: number): number;
  lowOf(words: Uint32Array, at: number): number;
}

export function networkKeys({ ipv4, ipv6 }: PrefixLengths): NetworkKeys {
  const [mask4, maskHigh, maskLow] = [maskOf(ipv4), maskOf(ipv6), maskOf(ipv6 - 32)];
  return {
    highOf: (words, at) => (isIpv4(words, at) ? ipv4Marker : (words[at]! & maskHigh) >>> 0),
    lowOf: (words, at) => (isIpv4(words, at) ? words[at + 3]! & mask4 : words[at + 1]! & maskLow) >>> 0,
  };
}

/** Loopback and link-local addresses: their distance is the same for every server of the network, or none. */
export function isLocal(words: Uint32Array, at: number): boolean {
  const [first, last] = [words[at]!, words[at + 3]!];
  if (isIpv4(words, at)) return last >>> 24 === 127 || last >>> 16 === 0xa9fe;
  return first >>> 22 === 0xfe80 >>> 6 || (first === 0 && words[at + 1] === 0);
}

/** The network as text, such as `192.0.2.0/24`. */
export function clientNetworkText(high: number, low: number, { ipv4, ipv6 }: PrefixLengths): string {
  if (high === ipv4Marker) return `${[24, 16, 8, 0].map((shift) => (low >>> shift) & 0xff).join('.')}/${ipv4}`;
  const groups = [high >>> 16, high & 0xffff, low >>> 16, low & 0xffff].map((group) => group.toString(16));
  return canonicalNetwork(`${groups.join(':')}::/${ipv6}`)!;
}
