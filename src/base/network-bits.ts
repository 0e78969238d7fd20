/** Addresses and networks as integers, so that containment and prefix length are simple arithmetic. */
import ipaddr from 'ipaddr.js';

export type AddressLength = 32 | 128;

export interface AddressBits {
  readonly bits: AddressLength;
  readonly value: bigint;
}

export interface NetworkBits {
  readonly bits: AddressLength;
  readonly prefix: number;
  /** Its first address. */
  readonly first: bigint;
}

/** Prefix lengths of client networks. Resolvers send client subnets of at most /24 and /56 (RFC 7871 section 11.1). */
export const clientPrefixes: Readonly<Record<AddressLength, number>> = { 32: 24, 128: 48 };

/** Parses an address in canonical text. A zone index (`%eth0`) is ignored. */
export function addressBits(address: string): AddressBits {
  return bitsOf(ipaddr.parse(address.split('%')[0] ?? address).toByteArray());
}

/** Parses an address in network byte order, 4 or 16 bytes. */
export function bitsOf(bytes: readonly number[] | Uint8Array): AddressBits {
  let value = 0n;
  for (const byte of bytes) value = (value << 8n) | BigInt(byte);
  return { bits: bytes.length === 4 ? 32 : 128, value };
}

/** The 32-bit words of an address, in network order: one for IPv4, four for IPv6. */
export function wordsOf(bits: AddressLength, value: bigint): number[] {
  const words: number[] = [];
  for (let shift = bits - 32; shift >= 0; shift -= 32) words.push(Number((value >> BigInt(shift)) & 0xffff_ffffn));
  return words;
}

/** Parses a network in canonical text. */
export function networkBits(cidr: string): NetworkBits {
  const [address = '', prefix = ''] = cidr.split('/');
  const { bits, value } = addressBits(address);
  return { bits, prefix: Number(prefix), first: value };
}

/** The number of leading bits that two addresses of equal length share. */
export function sharedBits(bits: AddressLength, one: bigint, other: bigint): number {
  return one === other ? bits : bits - (one ^ other).toString(2).length;
}

export function isWithin(network: NetworkBits, { bits, value }: AddressBits): boolean {
  const hostBits = BigInt(network.bits - network.prefix);
  return network.bits === bits && value >> hostBits === network.first >> hostBits;
}

const mappedPrefixBits = 96;
const isMapped = (bits: AddressLength, value: bigint) => bits === 128 && value >> 32n === 0xffffn;

/** A connection to an IPv4-mapped IPv6 address (`::ffff:192.0.2.7`) goes to the IPv4 address in it (RFC 4291, section 2.5.5.2). */
export function unmappedAddress(address: AddressBits): AddressBits {
  return isMapped(address.bits, address.value) ? { bits: 32, value: address.value & 0xffff_ffffn } : address;
}

/** A network of mapped addresses is the IPv4 network in it: `::ffff:10.0.0.0/104` is `10.0.0.0/8`. */
export function unmappedNetwork(network: NetworkBits): NetworkBits {
  const { bits, prefix, first } = network;
  if (prefix < mappedPrefixBits || !isMapped(bits, first)) return network;
  return { bits: 32, prefix: prefix - mappedPrefixBits, first: first & 0xffff_ffffn };
}

/** The network with this prefix that contains the address, in canonical text. */
export function networkText({ bits, value }: AddressBits, prefix: number): string {
  const hostBits = BigInt(bits - prefix);
  const first = (value >> hostBits) << hostBits;
  const bytes = Array.from({ length: bits / 8 }, (_, index) => Number((first >> BigInt(bits - 8 - 8 * index)) & 0xffn));
  return `${ipaddr.fromByteArray(bytes).toString()}/${prefix}`;
}
