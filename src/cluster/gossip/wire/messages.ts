/**
 * Messages of the memberlist protocol as typed values, with msgpack bodies. All inbound fields are validated first: a message
 * is either valid or a counted rejection, and decoding never throws (I9). Decoded bytes are copies, so that stored values do
 * not keep the packet in memory. Compound messages, compression, checksums and encryption are in wire.ts.
 */
import { assertNever } from '../../../base/assert-never.ts';
import { createFieldReader, type FieldReader, outgoing } from './message-fields.ts';
import { encodeMap, readMap } from './msgpack.ts';
import { isRejectedPacket, type Rejection, wireLimits } from './wire-limits.ts';

/** Reply address of a ping, if it is not the source address. */
export interface Source {
  /** 4 or 16 bytes. */
  readonly sourceAddr?: Uint8Array;
  /** 1 to 65535. */
  readonly sourcePort?: number;
  readonly sourceNode?: string;
}

export interface Ping extends Source {
  readonly type: 'ping';
  readonly seqNo: number;
  /** Name of the target; empty: any member at that address. */
  readonly node: string;
}
export interface IndirectPing extends Source {
  readonly type: 'indirectPing';
  readonly seqNo: number;
  readonly target: Uint8Array;
  readonly port: number;
  readonly node: string;
  /** Whether the requester expects a nack if the target does not answer. */
  readonly nack: boolean;
}
export interface Ack {
  readonly type: 'ack';
  readonly seqNo: number;
  readonly payload: Uint8Array;
}
export interface Nack {
  readonly type: 'nack';
  readonly seqNo: number;
}
export interface Suspect {
  readonly type: 'suspect';
  readonly incarnation: number;
  readonly node: string;
  readonly from: string;
}
export interface Dead {
  readonly type: 'dead';
  readonly incarnation: number;
  readonly node: string;
  readonly from: string;
}
/** Fields that alive messages and push/pull records have in common. */
export interface MemberDescription {
  readonly incarnation: number;
  /** 4 bytes for IPv4, 16 for IPv6; never IPv4-mapped IPv6. */
  readonly addr: Uint8Array;
  /** 0: the same port as the receiver. */
  readonly port: number;
  /** At most 512 bytes. */
  readonly meta: Uint8Array;
  /** Protocol and application versions: `[min, max, current, min, max, current]`. */
  readonly vsn: Uint8Array;
}
export interface Alive extends MemberDescription {
  readonly type: 'alive';
  readonly node: string;
}
export interface User {
  readonly type: 'user';
  readonly bytes: Uint8Array;
}
export interface NodeRecord extends MemberDescription {
  readonly name: string;
  readonly state: NodeState;
}
export interface PushPull {
  readonly type: 'pushPull';
  readonly join: boolean;
  readonly nodes: readonly NodeRecord[];
  readonly userState: Uint8Array;
  /** Number of records that were skipped because of an invalid field. Inbound only; absent if 0. */
  readonly rejectedRecords?: number;
}
export interface Err {
  readonly type: 'err';
  readonly error: string;
}

export type Message = Ping | IndirectPing | Ack | Nack | Suspect | Dead | Alive | User | PushPull | Err;

/** Each index is the number on the wire. */
export const nodeStates = ['alive', 'suspect', 'dead', 'left'] as const;
export type NodeState = (typeof nodeStates)[number];

/** An application message has a header on a stream and none in a datagram. */
export type Carrier = 'datagram' | 'stream';

/** The first byte of each message. The types of layers (7, 9, 10, 12 and 244) are in wire.ts. */
const typeBytes: Readonly<Record<Message['type'], number>> = {
  ping: 0,
  indirectPing: 1,
  ack: 2,
  suspect: 3,
  alive: 4,
  dead: 5,
  pushPull: 6,
  user: 8,
  nack: 11,
  err: 13,
};
export const messageTypes = Object.keys(typeBytes) as readonly Message['type'][];
const typeNames = new Map(Object.entries(typeBytes).map(([name, byte]) => [byte, name as Message['type']]));

/**
 * | message                          | datagram | stream |
 * |----------------------------------|----------|--------|
 * | ping, ack, user                  | yes      | yes    |
 * | indirectPing, nack               | yes      | no     |
 * | suspect, alive, dead             | yes      | no     |
 * | pushPull, err                    | no       | yes    |
 */
const carriers: Readonly<Record<Message['type'], readonly Carrier[]>> = {
  ping: ['datagram', 'stream'],
  ack: ['datagram', 'stream'],
  user: ['datagram', 'stream'],
  indirectPing: ['datagram'],
  nack: ['datagram'],
  suspect: ['datagram'],
  alive: ['datagram'],
  dead: ['datagram'],
  pushPull: ['stream'],
  err: ['stream'],
};

/** The message with its type byte. */
export function encode(message: Message, carrier: Carrier = 'datagram'): Uint8Array {
  const type = Uint8Array.of(typeBytes[message.type]);
  if (message.type === 'pushPull') return Buffer.concat([type, ...pushPullParts(message)]);
  if (message.type !== 'user') return Buffer.concat([type, encodeMap(fieldsOf(message))]);
  const header = carrier === 'stream' ? encodeMap({ UserMsgLen: message.bytes.length }) : new Uint8Array(0);
  return Buffer.concat([type, header, message.bytes]);
}

function fieldsOf(message: Exclude<Message, User | PushPull>): Parameters<typeof encodeMap>[0] {
  switch (message.type) {
    case 'ping':
      return { SeqNo: message.seqNo, Node: outgoing.nameOrEmpty(message.node), ...sourceFields(message) };
    case 'indirectPing':
      return {
        SeqNo: message.seqNo,
        Target: outgoing.address(message.target),
        Port: outgoing.port(message.port),
        Node: outgoing.nameOrEmpty(message.node),
        Nack: message.nack,
        ...sourceFields(message),
      };
    case 'ack':
      return { SeqNo: message.seqNo, Payload: outgoing.bytes(message.payload, wireLimits.datagramDecompressedBytesMax) };
    case 'nack':
      return { SeqNo: message.seqNo };
    case 'suspect':
    case 'dead':
      return { Incarnation: message.incarnation, Node: outgoing.name(message.node), From: outgoing.name(message.from) };
    case 'alive':
      return { Node: outgoing.name(message.node), ...descriptionFields(message) };
    case 'err':
      return { Error: outgoing.text(message.error, wireLimits.errorBytesMax) };
    default:
      return assertNever(message);
  }
}

/** Omits zero and empty values, and values that could not be decoded again. */
function sourceFields({ sourceAddr, sourcePort, sourceNode }: Source): Parameters<typeof encodeMap>[0] {
  return {
    SourceAddr: sourceAddr === undefined || sourceAddr.length === 0 ? undefined : outgoing.address(sourceAddr),
    SourcePort: sourcePort === undefined || sourcePort === 0 ? undefined : outgoing.port(sourcePort),
    SourceNode: sourceNode === undefined || sourceNode === '' ? undefined : outgoing.name(sourceNode),
  };
}

function descriptionFields({ incarnation, addr, port, meta, vsn }: MemberDescription): Parameters<typeof encodeMap>[0] {
  return {
    Incarnation: incarnation,
    Addr: outgoing.address(addr),
    Port: outgoing.port(port),
    Meta: outgoing.bytes(meta, wireLimits.metaBytesMax),
    Vsn: outgoing.versions(vsn),
  };
}

function pushPullParts({ join, nodes, userState }: PushPull): readonly Uint8Array[] {
  return [
    encodeMap({ Nodes: nodes.length, UserStateLen: userState.length, Join: join }),
    ...nodes.map((node) =>
      encodeMap({ Name: outgoing.name(node.name), State: nodeStates.indexOf(node.state), ...descriptionFields(node) }),
    ),
    userState,
  ];
}

/**
 * | first byte                            | result          |
 * |---------------------------------------|-----------------|
 * | none                                  | `empty`         |
 * | unknown                               | `unknown-type`  |
 * | type not allowed on this carrier      | `wrong-carrier` |
 * | any other                             | decode the body |
 *
 * Bytes after the body are ignored, as in memberlist.
 */
export function decode(bytes: Uint8Array, carrier: Carrier = 'datagram'): Message | Rejection {
  const first = bytes[0];
  if (first === undefined) return { rejected: 'empty' };
  const type = typeNames.get(first);
  if (type === undefined) return { rejected: 'unknown-type' };
  if (!carriers[type].includes(carrier)) return { rejected: 'wrong-carrier' };
  if (type === 'user' && carrier === 'datagram') return { type, bytes: new Uint8Array(bytes.subarray(1)) };

  const map = readCompleteMap(bytes, 1);
  if (isRejectedPacket(map)) return map;
  const read = createFieldReader(map.fields);
  if (type === 'pushPull') return readPushPull(read, bytes, map.end);
  if (type === 'user') return readUser(read, bytes, map.end);
  const message = readBody(type, read);
  return read.error() ?? message;
}

/** Reads a map that must be complete. */
function readCompleteMap(bytes: Uint8Array, at: number): Exclude<ReturnType<typeof readMap>, string> | Rejection {
  const map = readMap(bytes, at);
  if (map === 'more') return { rejected: 'truncated' };
  return map === 'malformed' ? { rejected: 'malformed' } : map;
}

function readBody(type: Exclude<Message['type'], 'user' | 'pushPull'>, read: FieldReader): Message {
  switch (type) {
    case 'ping':
      return { type, seqNo: read.u32('SeqNo'), node: read.nameOrEmpty('Node'), ...readSource(read) };
    case 'indirectPing':
      return {
        type,
        seqNo: read.u32('SeqNo'),
        target: read.address('Target'),
        port: read.port('Port'),
        node: read.nameOrEmpty('Node'),
        nack: read.boolean('Nack'),
        ...readSource(read),
      };
    case 'ack':
      return { type, seqNo: read.u32('SeqNo'), payload: read.bytes('Payload', wireLimits.datagramDecompressedBytesMax) };
    case 'nack':
      return { type, seqNo: read.u32('SeqNo') };
    case 'suspect':
    case 'dead':
      return { type, incarnation: read.u32('Incarnation'), node: read.name('Node'), from: read.name('From') };
    case 'alive':
      return { type, node: read.name('Node'), ...readDescription(read) };
    case 'err':
      return { type, error: read.text('Error', wireLimits.errorBytesMax) };
    default:
      return assertNever(type);
  }
}

function readSource(read: FieldReader): Source {
  const [sourceAddr, sourcePort, sourceNode] = [read.addressOrEmpty('SourceAddr'), read.port('SourcePort'), read.nameOrEmpty('SourceNode')];
  return {
    ...(sourceAddr.length > 0 && { sourceAddr }),
    ...(sourcePort > 0 && { sourcePort }),
    ...(sourceNode !== '' && { sourceNode }),
  };
}

function readDescription(read: FieldReader): MemberDescription {
  return {
    incarnation: read.u32('Incarnation'),
    addr: read.address('Addr'),
    port: read.port('Port'),
    meta: read.bytes('Meta', wireLimits.metaBytesMax),
    vsn: read.versions('Vsn'),
  };
}

function readUser(read: FieldReader, bytes: Uint8Array, at: number): Message | Rejection {
  const length = read.integer('UserMsgLen', wireLimits.userBytesMax, 'too-long');
  const rejection = read.error();
  if (rejection !== undefined) return rejection;
  if (at + length > bytes.length) return { rejected: 'truncated' };
  return { type: 'user', bytes: new Uint8Array(bytes.subarray(at, at + length)) };
}

/**
 * A record with an invalid field is skipped and counted; the others are still accepted, because one broken member would
 * otherwise block every push/pull. A record that cannot be parsed ends the decoding, because the start of the next one is
 * unknown.
 */
function readPushPull(header: FieldReader, bytes: Uint8Array, at: number): Message | Rejection {
  const count = header.integer('Nodes', wireLimits.pushPullNodesMax, 'too-long');
  const length = header.integer('UserStateLen', wireLimits.userBytesMax, 'too-long');
  const join = header.boolean('Join');
  const rejection = header.error();
  if (rejection !== undefined) return rejection;
  // Each record has at least one byte, so an impossible count is rejected before the first record is read.
  if (at + count + length > bytes.length) return { rejected: 'truncated' };

  const nodes: NodeRecord[] = [];
  let next = at;
  for (let index = 0; index < count; index += 1) {
    const map = readCompleteMap(bytes, next);
    if (isRejectedPacket(map)) return map;
    const record = readRecord(createFieldReader(map.fields));
    if (record !== undefined) nodes.push(record);
    next = map.end;
  }
  if (next + length > bytes.length) return { rejected: 'truncated' };
  const userState = new Uint8Array(bytes.subarray(next, next + length));
  const rejectedRecords = count - nodes.length;
  return { type: 'pushPull', join, nodes, userState, ...(rejectedRecords > 0 && { rejectedRecords }) };
}

function readRecord(read: FieldReader): NodeRecord | undefined {
  const state = nodeStates[read.integer('State', nodeStates.length - 1)] ?? 'dead';
  const record = { name: read.name('Name'), state, ...readDescription(read) };
  return read.error() === undefined ? record : undefined;
}
