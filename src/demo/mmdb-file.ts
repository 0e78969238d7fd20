/** Writes a database in MaxMind format (version 2.0 of the specification), with any records and record size. */
import { networkBits } from '../base/network-bits.ts';

export interface MmdbOptions {
  readonly ipVersion?: 4 | 6;
  readonly recordBits?: 24 | 28 | 32;
  readonly type?: string;
  readonly builtAt?: number;
  /** Whether equal subtrees are stored once. */
  readonly isShared?: boolean;
  /** Networks that refer to the subtree of IPv4. */
  readonly aliases?: readonly string[];
}

type Node = [left: Node | string | undefined, right: Node | string | undefined];
const marker = Buffer.from('ABCDEF4D61784D696E642E636F6D', 'hex');

/** `networks`: records by network; a longer prefix comes after the one that contains it. */
export function mmdbFile(networks: Readonly<Record<string, object>>, options: MmdbOptions = {}): Buffer {
  const { ipVersion = 6, recordBits = 24, type = 'Test-Country', builtAt = 1_700_000_000 } = options;
  const root: Node = [undefined, undefined];
  for (const [cidr, record] of Object.entries(networks)) {
    const { bits, prefix, first } = networkBits(cidr);
    // IPv4 is at ::/96.
    const length = ipVersion === 6 ? 128 : 32;
    insert(root, first, length, prefix + length - bits, JSON.stringify(record));
  }
  let ipv4 = root;
  for (let depth = 0; depth < 96 && options.aliases !== undefined; depth += 1) ipv4 = ipv4[0] as Node;
  for (const { first, prefix } of options.aliases?.map(networkBits) ?? []) insert(root, first, 128, prefix, ipv4);
  if (options.isShared) shareSubtrees(root, new Map());
  const nodes: Node[] = [];
  const numbers = new Map<Node, number>();
  const number = (node: Node): void => {
    if (numbers.has(node)) return;
    numbers.set(node, nodes.push(node) - 1);
    for (const child of node) if (Array.isArray(child)) number(child);
  };
  number(root);
  const data = new Map<string, number>();
  const encoded: Buffer[] = [];
  let dataBytes = 0;
  const recordOf = (child: Node[number]): number => {
    if (child === undefined) return nodes.length;
    if (Array.isArray(child)) return numbers.get(child) as number;
    let at = data.get(child);
    if (at === undefined) {
      const bytes = encode(JSON.parse(child));
      encoded.push(bytes);
      at = dataBytes;
      dataBytes += bytes.length;
      data.set(child, at);
    }
    return nodes.length + 16 + at;
  };
  const tree = nodes.map(([left, right]) => encodeNode(recordOf(left), recordOf(right), recordBits));
  const metadata = encode({
    node_count: nodes.length,
    record_size: recordBits,
    ip_version: ipVersion,
    database_type: type,
    languages: ['en'],
    binary_format_major_version: 2,
    binary_format_minor_version: 0,
    build_epoch: builtAt,
    description: { en: 'test' },
  });
  return Buffer.concat([...tree, Buffer.alloc(16), ...encoded, marker, metadata]);
}

function shareSubtrees(node: Node, known: Map<string, Node>): Node {
  for (const [side, child] of node.entries()) if (Array.isArray(child)) node[side] = shareSubtrees(child, known);
  const text = JSON.stringify(node);
  if (!known.has(text)) known.set(text, node);
  return known.get(text) as Node;
}

function insert(root: Node, first: bigint, length: number, prefix: number, record: Node | string): void {
  let node = root;
  for (let depth = 0; depth < prefix; depth += 1) {
    const side = Number((first >> BigInt(length - 1 - depth)) & 1n);
    if (depth === prefix - 1) {
      node[side] = record;
      return;
    }
    const child = node[side];
    // A record that contains the network is split.
    const next: Node = Array.isArray(child) ? child : [child, child];
    node[side] = next;
    node = next;
  }
}

function encodeNode(left: number, right: number, recordBits: 24 | 28 | 32): Buffer {
  const node = Buffer.alloc(recordBits / 4);
  if (recordBits === 28) {
    node.writeUIntBE(left & 0xff_ffff, 0, 3);
    node.writeUInt8(((left >>> 24) << 4) | (right >>> 24), 3);
    node.writeUIntBE(right & 0xff_ffff, 4, 3);
    return node;
  }
  const bytes = recordBits / 8;
  node.writeUIntBE(left, 0, bytes);
  node.writeUIntBE(right, bytes, bytes);
  return node;
}

/** Texts, numbers, lists and maps. */
function encode(value: unknown): Buffer {
  if (typeof value === 'string') return Buffer.concat([control(2, Buffer.byteLength(value)), Buffer.from(value)]);
  if (typeof value === 'number' && value !== value >>> 0) {
    const bytes = Buffer.alloc(8);
    bytes.writeDoubleBE(value);
    return Buffer.concat([control(3, 8), bytes]);
  }
  if (typeof value === 'number') {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32BE(value);
    return Buffer.concat([control(6, 4), bytes]);
  }
  if (Array.isArray(value)) return Buffer.concat([Buffer.from([value.length, 11 - 7]), ...value.map(encode)]);
  const entries = Object.entries(value as object);
  return Buffer.concat([control(7, entries.length), ...entries.flatMap(([key, entry]) => [encode(key), encode(entry)])]);
}

function control(type: number, size: number): Buffer {
  return size < 29 ? Buffer.from([(type << 5) | size]) : Buffer.from([(type << 5) | 29, size - 29]);
}
