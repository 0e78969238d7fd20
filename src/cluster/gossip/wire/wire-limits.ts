/**
 * Limits on data from other members, and the reasons for rejecting it (I9). Data beyond a limit is rejected and counted under
 * the reason given beside it; no memory is allocated for a claimed length or count. A rejection is a value; data from a peer
 * never causes an exception.
 */
export const wireLimits = {
  /** Maximum size of a compound datagram, which all usual networks transport without fragmentation. */
  datagramBytesMax: 1400,
  /** Decompressed data of one datagram, all parts together; `too-long`. */
  datagramDecompressedBytesMax: 65_536,
  /** Compound and compression layers around a message; members use at most two. `too-deep`. */
  layersMax: 4,
  /** Parts of one compound message: its count is one byte. */
  compoundPartsMax: 255,
  /** Accepted and rejected messages of one datagram; `too-many-parts`. */
  datagramMessagesMax: 1024,
  /** Encrypted frame of a stream, checked before any byte is buffered; `too-long`. */
  streamBytesMax: 20 * 1024 * 1024,
  /** Decompressed data of a stream; `too-long`. */
  streamDecompressedBytesMax: 40 * 1024 * 1024,
  /** Members in one push/pull; `too-long`. */
  pushPullNodesMax: 65_536,
  /** Application state of a push/pull, and a reliable application message; `too-long`. */
  userBytesMax: 20 * 1024 * 1024,
  /** Name of a member, in bytes of UTF-8; `bad-field`. */
  nameBytesMax: 255,
  /** Metadata of a member; `bad-field`. */
  metaBytesMax: 512,
  /** Text of an error message, which is truncated. */
  errorBytesMax: 1024,
  /** One msgpack map. Members use at most seven keys and no nesting; an array is bytes, as some encoders write them. `malformed`. */
  map: { mapEntriesMax: 32, nestingMax: 2, arrayLengthMax: 512 },
  /** Keys of a key ring: all are tried for a packet that cannot be decrypted. */
  keysMax: 8,
} as const;

/** A closed list, so that each reason can be counted. The texts complete the sentence "response rejected: ...". */
export const rejectionMessages = {
  short: 'shorter than the smallest encrypted packet',
  'unknown-version': 'unknown encryption version, or not encrypted',
  undecryptable: 'encrypted with an unknown gossip key',
  padding: 'invalid padding after decryption',
  'not-encrypted': 'not encrypted',
  labelled: 'labelled packet, but this cluster has no label',
  checksum: 'checksum mismatch',
  empty: 'empty packet',
  'unknown-type': 'unknown message type',
  'wrong-carrier': 'message type not allowed over this transport',
  malformed: 'malformed msgpack',
  truncated: 'truncated',
  'bad-field': 'field missing or out of range',
  'bad-versions': 'member without the six version numbers',
  compression: 'invalid compressed data',
  'too-deep': 'too many compound or compression layers',
  'too-many-parts': 'too many messages in one datagram',
  'too-long': 'larger than the limit',
} as const;

export type RejectionReason = keyof typeof rejectionMessages;

export interface Rejection {
  readonly rejected: RejectionReason;
}

export function isRejectedPacket(value: object): value is Rejection {
  return 'rejected' in value;
}
