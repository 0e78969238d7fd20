/**
 * Flattens the search tree of a MaxMind database into the list of its networks. They follow each other without gaps, so a network needs
 * no address: a whole city database has 15 million of them, in four bytes each.
 */

import { type AddressBits, type AddressLength, type NetworkBits, networkBits } from '../../base/network-bits.ts';
import { CodedError } from '../../base/program-error.ts';
import { type AddressRanges, createRangeBuilder, findRange } from './address-ranges.ts';
import { embeddingNetworks } from './special-networks.ts';

export interface NetworkList {
  /** In ascending order: the number of what a network belongs to, times 256, plus its prefix length. In shared memory. */
  readonly networks: Uint32Array;
  /** The first address of every `indexStep` networks, and the number of that step. */
  readonly index: AddressRanges;
}

export interface SearchTree {
  readonly bytes: Buffer;
  readonly nodeCount: number;
  readonly nodeByteSize: number;
  readonly ipVersion: number;
}

const indexStep = 1_024;
/** A few nodes with shared subtrees can describe any number of networks. */
const networksMax = 2 ** 25;

/** A database of IPv6 has IPv4 below ::/96. Clients in the other networks are found by the IPv4 address that theirs contains. */
const ipv4Networks: readonly NetworkBits[] = [networkBits('::/96'), ...embeddingNetworks];
const none: readonly NetworkBits[] = [];

/** `numberOf`: of a record, below 2 to the power of 24; 0: nothing. Throws if the tree is damaged. */
export function networkListOf(length: AddressLength, tree: SearchTree, numberOf: (record: number) => number): NetworkList {
  const { nodeCount, ipVersion } = tree;
  const child = childReader(tree);
  // Enough unless subtrees are shared. Pages that are never written need no memory.
  let networks = sharedWords(Math.min(networksMax, nodeCount + 1_024));
  let count = 0;
  /** For nodes whose addresses all have one number: that number plus 1. A shared subtree is walked again only if it adds networks. */
  const uniform = new Int32Array(nodeCount);
  const add = (number: number, depth: number): number => {
    if (count === networksMax)
      throw new CodedError('country-database-invalid', `more than ${networksMax} networks of one address family`, undefined);
    if (count === networks.length) networks = sharedWords(2 * count, networks);
    networks[count++] = number * 256 + depth;
    return number;
  };
  /** Returns the number of all addresses below; -1: they differ. */
  const join = (left: number, right: number, depth: number): number => {
    if (left !== right || left === -1) return -1;
    count -= 2;
    return add(left, depth);
  };
  const visit = (record: number, depth: number): number => {
    if (record >= nodeCount) return add(record === nodeCount ? 0 : numberOf(record), depth);
    if (uniform[record] !== 0) return add(uniform[record]! - 1, depth);
    if (depth === length) throw new Error('the search tree is damaged');
    const number = join(visit(child(record, 0), depth + 1), visit(child(record, 1), depth + 1), depth);
    uniform[record] = number + 1;
    return number;
  };
  const visitWithout = (omitted: readonly NetworkBits[], record: number, depth: number): number => {
    if (omitted.length === 0) return visit(record, depth);
    if (omitted.some(({ prefix }) => prefix === depth)) return add(0, depth);
    const half = (side: 0 | 1) => {
      const within = omitted.filter(({ first }) => Number((first >> BigInt(127 - depth)) & 1n) === side);
      return visitWithout(within, record < nodeCount ? child(record, side) : record, depth + 1);
    };
    return join(half(0), half(1), depth);
  };
  let root = length === 128 && ipVersion === 4 ? nodeCount : 0;
  if (length === 32 && ipVersion === 6) for (let depth = 0; depth < 96 && root < nodeCount; depth += 1) root = child(root, 0);
  visitWithout(length === 128 ? ipv4Networks : none, root, 0);
  const used = networks.subarray(0, count);
  return { networks: used, index: rangesBy(length, used, (at) => Math.floor(at / indexStep)) };
}

function sharedWords(length: number, first: ArrayLike<number> = []): Uint32Array {
  const words = new Uint32Array(new SharedArrayBuffer(4 * length));
  words.set(first);
  return words;
}

/** Reads the left (0) or right (1) record of a node: 24, 28 or 32 bits. With 28, the middle byte has the high bits of both. */
function childReader({ bytes, nodeByteSize }: SearchTree): (node: number, side: 0 | 1) => number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (nodeByteSize === 8) return (node, side) => view.getUint32(8 * node + 4 * side);
  if (nodeByteSize === 6) return (node, side) => view.getUint32(6 * node + 3 * side) >>> 8;
  return (node, side) => {
    const word = view.getUint32(7 * node + 3 * side);
    return side === 0 ? ((word & 0xf0) << 20) | (word >>> 8) : word & 0x0fff_ffff;
  };
}

/** The networks as ranges with other numbers; `numbers`: by the present number. */
export function rangesOfList(length: AddressLength, { networks }: NetworkList, numbers: Uint32Array): AddressRanges {
  return rangesBy(length, networks, (at) => numbers[networks[at]! >>> 8]!);
}

function rangesBy(length: AddressLength, networks: Uint32Array, numberAt: (at: number) => number): AddressRanges {
  const builder = createRangeBuilder(length);
  const address = new Uint32Array(length / 32);
  let last = -1;
  for (let at = 0; at < networks.length; at += 1) {
    const number = numberAt(at);
    if (number !== last) builder.add(address, number);
    last = number;
    // Adds the size of the network. A word that overflows becomes 0.
    const bit = (networks[at]! & 0xff) - 1;
    for (let word = bit >> 5, size = 1 << (31 - (bit & 31)); word >= 0; word -= 1, size = 1) {
      address[word]! += size;
      if (address[word] !== 0) break;
    }
  }
  return builder.build();
}

/** Whether no address has a place. */
export const hasNoNetworks = ({ networks }: NetworkList): boolean => networks.length === 1 && networks[0] === 0;

/** What the address belongs to; 0: nothing. */
export function numberInList({ networks, index }: NetworkList, address: AddressBits): number {
  const { number: step, first } = findRange(index, address);
  let end = first;
  for (let at = step * indexStep; ; at += 1) {
    end += 1n << BigInt(address.bits - (networks[at]! & 0xff));
    if (address.value < end) return networks[at]! >>> 8;
  }
}
