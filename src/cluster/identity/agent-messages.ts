/**
 * Messages between agents and overwatches, inside memberlist user messages: their fields in wire order, their encoding, and the
 * checks of a received message. Decoding returns a validated message or a reason, never an exception (I9). `isAuthentic` and
 * `checkReplay` must follow, because only the decoded message identifies the key.
 *
 *     hello      agent -> overwatch   starts the enrollment                                  TCP
 *     challenge  overwatch -> agent   certificate and nonce                                  TCP
 *     enroll     agent -> overwatch   certificate and token proofs                           TCP, authenticated
 *     accept     overwatch -> agent   token proofs of the overwatch                          TCP, authenticated
 *     reject     overwatch -> agent   rejection reason; not authenticated, a hint only       TCP
 *     heartbeat  agent -> overwatch   liveness, and the claims if they changed               UDP if it fits, authenticated
 *     ack        overwatch -> agent   the claims are stored on disk                          UDP, authenticated
 *     leave      agent -> overwatch   the agent stops                                        TCP, authenticated
 *     latency    agent -> overwatch   latencies to client networks                           UDP, authenticated
 *     loss       agent -> overwatch   sent and retransmitted segments of client networks     UDP if it fits, authenticated
 *     peers      overwatch -> agent   the other overwatches, and removed ones                UDP if it fits, authenticated
 *     peers-ack  agent -> overwatch   the list is stored; the gossip keys of the agent       UDP, authenticated
 *     unserved   overwatch -> agent   backends whose labels cannot apply there               UDP or TCP, authenticated
 *     connections  agent -> overwatch   counts of the connections of backends                UDP, authenticated
 *     checks     overwatch -> agent   source ports of its checks, and draining backends      UDP or TCP, authenticated
 *     credentials  overwatch -> agent   new tokens and a gossip key, encrypted             UDP if it fits, authenticated
 *     credentials-ack  agent -> overwatch   they are stored                                UDP, authenticated
 *     names      agent -> overwatch   changed names of a Kubernetes cluster                  UDP or TCP, authenticated
 *     names-ack  overwatch -> agent   they are stored; the names that are not served         UDP or TCP, authenticated
 *     requests   agent -> overwatch   requests and errors in its access logs                 UDP or TCP, authenticated
 *     request-names  overwatch -> agent   the names that the host of the agent serves      UDP or TCP, authenticated
 *
 *     0x4f 'O'   version 1   type   MessagePack array: the fields by position   [MAC, 16 bytes, over all before it]
 */

import { Decoder, Encoder } from '@msgpack/msgpack';
import { tryOr } from '../../base/try-or.ts';
import { agentRejectionReasons } from '../../base/values/vocabulary.ts';
import { reportedNetworksMax } from '../../events/clients/latency.ts';
import { clusterLimits } from '../../events/kubernetes/clusters.ts';
import { namesFields, unservedNames } from './cluster-fields.ts';
import { checkedEndpoint, measuredEndpoint } from './connection-fields.ts';
import { claims, signals } from './heartbeat-fields.ts';
import { identityLimits } from './limits.ts';
import { computeMac, type Direction, macBytes, nonceBytes, proofBytes, verifyMac } from './proofs.ts';
import { loggedNamesMax, requestNamesFields, requestsFields } from './request-fields.ts';
import {
  address,
  boolean,
  bytes,
  type Field,
  integer,
  invalid,
  isWellFormed,
  listOf,
  network,
  nullable,
  oneOf,
  optional,
  type RecordOf,
  service,
  text,
  type ValueOf,
  wireRecord,
} from './wire-fields.ts';

const { agentBytesMax, overwatchBytesMax, labelBytesMax, certificateBytesMax, servicesMax, backendsMax } = identityLimits;

const agent = text(1, agentBytesMax);
const overwatch = text(1, overwatchBytesMax);
const label = text(0, labelBytesMax);
const nonce = bytes(nonceBytes);
const certificate = bytes(1, certificateBytesMax);
const proofs = listOf(wireRecord({ service, proof: bytes(proofBytes) }), servicesMax);
/** The previous certificate, and the signature (ECDSA in DER) of its key over the present one. */
const rotation = nullable(wireRecord({ previousCertificate: certificate, signature: bytes(1, 80) }));
const count = integer(0, Number.MAX_SAFE_INTEGER);

/** Average round-trip time in microseconds, and the number of measurements. */
const networkLatency = wireRecord(
  { network, rttUs: integer(0, 60_000_000), samples: integer(1, Number.MAX_SAFE_INTEGER) },
  { isEarly: optional(boolean) },
);

/** The first 16 hex digits of a digest. */
const shortDigest = text(16, 16);
/** Identifies a peer by the fingerprint with which it became a member. It authenticates nothing. */
export const peerIdOf = (fingerprint: string): string => fingerprint.slice(0, 16);

/** `address`: host and port of its gossip. `overwatch`: null: it has not responded since the start of the sender. */
const peer = wireRecord({
  id: shortDigest,
  overwatch: nullable(wireRecord({ name: overwatch, address: text(3, 300), fingerprint: bytes(32) })),
});

export const unservedMax = 32;
/** Client networks in a `loss` message. With usual counts, so many fit a datagram. */
export const lossNetworksMax = 100;

/** See `inputs/latency/segment-counts.ts`. */
const networkSegments = wireRecord({ hash: integer(0, 2 ** 32 - 1), sent: count, retransmitted: count });

const layouts = {
  hello: { agent, agentNonce: nonce },
  challenge: { overwatch, certificate, rotation, agentNonce: nonce, overwatchNonce: nonce },
  enroll: {
    agent,
    region: label,
    version: label,
    certificate,
    rotation,
    agentNonce: nonce,
    overwatchNonce: nonce,
    boot: count,
    sequence: count,
    proofs,
  },
  accept: {
    overwatch,
    agentNonce: nonce,
    accepted: proofs,
    declined: listOf(wireRecord({ service, reason: oneOf(agentRejectionReasons) }), servicesMax),
  },
  reject: { overwatch, agentNonce: nonce, reason: oneOf(agentRejectionReasons) },
  heartbeat: {
    agent,
    boot: count,
    sequence: count,
    intervalMs: integer(1, identityLimits.intervalMsMax),
    signals: nullable(signals),
    claims: nullable(claims),
  },
  /** `ttlSeconds`: the longest TTL of answers with backends of the agent; null: no answer contains them. */
  ack: { overwatch, boot: count, sequence: count, ttlSeconds: nullable(integer(0, 2 ** 31 - 1)) },
  leave: { agent, boot: count, sequence: count },
  latency: { agent, boot: count, sequence: count, networks: listOf(networkLatency, reportedNetworksMax) },
  'latency-ack': { overwatch, boot: count, sequence: count },
  /** The segments since the previous message. */
  loss: { agent, boot: count, sequence: count, networks: listOf(networkSegments, lossNetworksMax) },
  /** With the mark of the heartbeat that it answers. */
  peers: {
    overwatch,
    boot: count,
    sequence: count,
    digest: shortDigest,
    members: listOf(peer, identityLimits.peersMax),
    removed: listOf(shortDigest, identityLimits.removedPeersMax),
  },
  /** `gossipKeys`: fingerprints, the primary key first. */
  'peers-ack': { agent, boot: count, sequence: count, digest: shortDigest, gossipKeys: nullable(listOf(shortDigest, 64)) },
  /** The first backends that get no requests because of their labels. It answers each heartbeat of an agent that has sent labels. */
  unserved: {
    overwatch,
    boot: count,
    sequence: count,
    backends: listOf(
      wireRecord({ service, address, port: integer(1, 65_535), reason: text(1, 2_000), remedy: text(1, 2_000) }),
      unservedMax,
    ),
  },
  connections: { agent, boot: count, sequence: count, endpoints: listOf(measuredEndpoint, backendsMax) },
  /** With the mark of the latest `connections` message. */
  checks: { overwatch, boot: count, sequence: count, endpoints: listOf(checkedEndpoint, backendsMax) },
  /** With the mark of the heartbeat that it answers. See `credentials.ts`. */
  credentials: { overwatch, boot: count, sequence: count, encrypted: bytes(1, identityLimits.credentialsBytesMax) },
  'credentials-ack': { agent, boot: count, sequence: count, version: label },
  names: { agent, boot: count, sequence: count, ...namesFields },
  'names-ack': { overwatch, boot: count, sequence: count, unserved: unservedNames },
  requests: { agent, boot: count, sequence: count, ...requestsFields },
  /** With the mark of the `requests` message that it answers. */
  'request-names': { overwatch, boot: count, sequence: count, ...requestNamesFields },
} as const;

const flag = optional(boolean);

/** Fields at the end that a sender may omit; null then. */
const added = {
  /** No agent of this release reads these flags, but it would reject the message of an overwatch that sends them: see `former-fields.ts`. */
  accept: { flag1: flag, flag2: flag, flag3: flag, flag4: flag, flag5: flag, flag6: flag, flag7: flag },
  /** The names that no line of the logs has, although those show the checks of other names. */
  requests: { unlogged: optional(listOf(service, loggedNamesMax)) },
  /** In a poll: the load balancers that its checks bypass. */
  names: { bypassed: optional(listOf(address, clusterLimits.bypassedMax)) },
  ack: {
    /** The first backend whose claim has no effect, and why. */
    rejected: nullable(wireRecord({ reason: oneOf(agentRejectionReasons), service, address })),
    /** Derived names of the agent that another application has too. */
    contested: optional(listOf(service, backendsMax)),
  },
} as const;

type Layouts = typeof layouts;
type Added = typeof added;
export type MessageType = keyof Layouts;
export type MessageOf<T extends MessageType> = { readonly type: T } & RecordOf<Layouts[T] & (T extends keyof Added ? Added[T] : unknown)>;
export type AgentMessage = { [T in MessageType]: MessageOf<T> }[MessageType];
export type Claims = ValueOf<typeof claims>;
export type Signals = ValueOf<typeof signals>;
export type Rotation = NonNullable<ValueOf<typeof rotation>>;

const firstByte = 0x4f;
const version = 1;
const headBytes = 3;

/** The type byte, whose numbers are never reused, and the direction of the MAC; null: the message has none. */
const kinds: Readonly<Record<MessageType, readonly [code: number, direction: Direction | null]>> = {
  hello: [1, null],
  challenge: [2, null],
  enroll: [3, 'from-agent'],
  accept: [4, 'from-overwatch'],
  reject: [5, null],
  heartbeat: [6, 'from-agent'],
  ack: [7, 'from-overwatch'],
  leave: [8, 'from-agent'],
  latency: [9, 'from-agent'],
  'latency-ack': [10, 'from-overwatch'],
  peers: [11, 'from-overwatch'],
  'peers-ack': [12, 'from-agent'],
  unserved: [13, 'from-overwatch'],
  connections: [14, 'from-agent'],
  checks: [15, 'from-overwatch'],
  credentials: [16, 'from-overwatch'],
  'credentials-ack': [17, 'from-agent'],
  names: [18, 'from-agent'],
  'names-ack': [19, 'from-overwatch'],
  loss: [20, 'from-agent'],
  requests: [21, 'from-agent'],
  'request-names': [22, 'from-overwatch'],
};

/** Whether messages of the type end with a MAC. */
export const isAuthenticated = (type: MessageType): boolean => kinds[type][1] !== null;

const types = Object.keys(layouts) as MessageType[];
const typeOf = new Map(types.map((type) => [kinds[type][0], type]));
const fieldsOf = Object.fromEntries(
  types.map((type) => [type, wireRecord(layouts[type], type in added ? added[type as keyof Added] : undefined)]),
) as unknown as Record<MessageType, Field<Record<string, unknown>>>;
const encoder = new Encoder();
const decoder = new Decoder({ useBigInt64: false });

/** Encodes a message without a MAC. */
export function encodePlain(message: AgentMessage): Uint8Array {
  if (isAuthenticated(message.type)) throw new Error(`a ${message.type} message needs a MAC`);
  return encodeBody(message);
}

/** Encodes a message with a MAC under the shared key. */
export function encodeAuthenticated(message: AgentMessage, key: Uint8Array): Uint8Array {
  const [, direction] = kinds[message.type];
  if (direction === null) throw new Error(`a ${message.type} message has no MAC`);
  const body = encodeBody(message);
  return new Uint8Array(Buffer.concat([body, computeMac(key, direction, body)]));
}

/** Outgoing fields must be valid: anything else is an internal error, and throws. */
function encodeBody(message: AgentMessage): Uint8Array {
  const fields = fieldsOf[message.type];
  const values = fields.write(message as unknown as Record<string, unknown>);
  const encoded = new Uint8Array(Buffer.concat([Uint8Array.of(firstByte, version, kinds[message.type][0]), encoder.encode(values)]));
  const isReadable = encoded.length <= identityLimits.messageBytesMax - macBytes && readBody(message.type, encoded) !== invalid;
  if (!isReadable) throw new Error(`a ${message.type} message has invalid fields`);
  return encoded;
}

/** Whether the bytes start like one of these messages, not like the JSON of an original agent. */
export function isAgentMessage(received: Uint8Array): boolean {
  return received[0] === firstByte;
}

/** Whether the message fits into a datagram. */
export function fitsDatagram(encoded: Uint8Array): boolean {
  return encoded.length <= identityLimits.datagramBytesMax;
}

/** The authenticated bytes, and the MAC. */
export interface MessageMac {
  readonly over: Uint8Array;
  readonly mac: Uint8Array;
}

export type Decoded =
  | { readonly message: AgentMessage; readonly mac: MessageMac | undefined }
  | { readonly rejected: 'malformed' | 'too-large' | 'unknown-version' };

/**
 *     bytes                                     result
 *     longer than any message                   too-large
 *     another first byte, or an unknown type    malformed
 *     another version                           unknown-version
 *     invalid fields, or trailing bytes         malformed
 *     anything else                             a message, with its MAC if it has one
 */
export function decodeAgentMessage(received: Uint8Array): Decoded {
  if (received.length > identityLimits.messageBytesMax) return { rejected: 'too-large' };
  if (received.length <= headBytes || received[0] !== firstByte) return { rejected: 'malformed' };
  if (received[1] !== version) return { rejected: 'unknown-version' };
  const type = typeOf.get(received[2] ?? 0);
  if (type === undefined) return { rejected: 'malformed' };

  const over = isAuthenticated(type) ? received.subarray(0, Math.max(received.length - macBytes, 0)) : received;
  const fields = readBody(type, over);
  if (fields === invalid) return { rejected: 'malformed' };
  const message = { type, ...fields } as AgentMessage;
  return { message, mac: over === received ? undefined : { over, mac: received.subarray(over.length) } };
}

function readBody(type: MessageType, message: Uint8Array): Record<string, unknown> | typeof invalid {
  const body = message.subarray(headBytes);
  if (!isWellFormed(body, identityLimits.nestingMax)) return invalid;
  return tryOr(() => fieldsOf[type].read(decoder.decode(body)), invalid);
}

/** Whether the MAC is valid. A message without a MAC is not authenticated. */
export function isAuthentic(
  { message, mac }: { readonly message: AgentMessage; readonly mac: MessageMac | undefined },
  key: Uint8Array,
): boolean {
  const direction = kinds[message.type][1];
  return mac !== undefined && direction !== null && verifyMac(key, direction, mac.over, mac.mac);
}

/**
 * Position of a message among all messages of its agent: ordered by boot, then by sequence. A receiver stores the highest
 * accepted mark, so no message is accepted twice or after a later one. A stored mark never decreases: boot numbers rise even
 * after the agent lost its boot number.
 */
export interface Mark {
  /** Number of the agent's start. */
  readonly boot: number;
  /** Number of the message since that start. */
  readonly sequence: number;
}

/**
 *     stored mark       boot of the message   sequence           result
 *     none              any                   any                newer
 *     any               lower                 any                too-old-boot
 *     any               higher                any                newer
 *     any               the same              higher             newer
 *     any               the same              the same or lower  replayed
 */
export function checkReplay(mark: Mark | undefined, { boot, sequence }: Mark): 'newer' | 'too-old-boot' | 'replayed' {
  if (mark === undefined) return 'newer';
  if (boot < mark.boot) return 'too-old-boot';
  if (boot > mark.boot) return 'newer';
  return sequence > mark.sequence ? 'newer' : 'replayed';
}

/** The higher of both. */
export function highestMark(mark: Mark | undefined, to: Mark): Mark {
  return mark === undefined || checkReplay(mark, to) === 'newer' ? { boot: to.boot, sequence: to.sequence } : mark;
}
