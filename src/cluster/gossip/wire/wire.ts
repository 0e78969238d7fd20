/**
 * Encodes and decodes packets. A datagram is encrypted and contains an optional checksum, then optional compression, then one
 * message or a compound of several. A stream carries one encrypted frame in each direction, `10 || length || ciphertext`, with
 * one message. Unencrypted and labelled packets are always rejected. Decoding returns validated messages and counted rejections;
 * it never throws (I9), and never allocates beyond wire-limits.ts.
 */

import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import { decrypt, encrypt, encryptionBytes, type KeyRing } from './key-ring.ts';
import { decompress } from './lzw.ts';
import { decode, encode, type Message } from './messages.ts';
import { bytesOf, readMap } from './msgpack.ts';
import { isRejectedPacket, type Rejection, type RejectionReason, wireLimits } from './wire-limits.ts';

const compoundType = 7;
export const compressType = 9;
const encryptType = 10;
const checksumType = 12;
const labelType = 244;

const compoundHeaderBytes = 2;
const partLengthBytes = 2;
const checksumBytes = 5;
const streamHeaderBytes = 5;
const noBytes = new Uint8Array(0);

export interface DecodedDatagram {
  readonly messages: readonly Message[];
  /** One reason for each rejected part. The valid parts of a compound are accepted. */
  readonly rejected: readonly RejectionReason[];
}

/** Result of one datagram so far, and the remaining limit for decompressed data. */
interface DecodeContext {
  readonly messages: Message[];
  readonly rejected: RejectionReason[];
  decompressedBytesLeft: number;
}

export function decodeDatagram(datagram: Uint8Array, ring: KeyRing): DecodedDatagram {
  const context: DecodeContext = { messages: [], rejected: [], decompressedBytesLeft: wireLimits.datagramDecompressedBytesMax };
  const plain = datagram[0] === labelType ? { rejected: 'labelled' as const } : decrypt(ring, noBytes, datagram);
  const verified = isRejectedPacket(plain) ? plain : verifyChecksum(plain);
  if (isRejectedPacket(verified)) context.rejected.push(verified.rejected);
  else decodeLayer(verified, 0, context);
  return { messages: context.messages, rejected: context.rejected };
}

/** The checksum is optional: members send it only to members that support it. */
function verifyChecksum(plain: Uint8Array): Uint8Array | Rejection {
  if (plain[0] !== checksumType) return plain;
  if (plain.length < checksumBytes) return { rejected: 'truncated' };
  const message = plain.subarray(checksumBytes);
  return readU32(plain, 1) === crc32(message) ? message : { rejected: 'checksum' };
}

/**
 * | first byte   | action                                     |
 * |--------------|--------------------------------------------|
 * | 7, compound  | decode each part as the next layer         |
 * | 9, compress  | decompress, and decode as the next layer   |
 * | any other    | decode as a message                        |
 */
function decodeLayer(bytes: Uint8Array, depth: number, context: DecodeContext): void {
  const isWrapped = bytes[0] === compoundType || bytes[0] === compressType;
  if (isWrapped && depth >= wireLimits.layersMax) context.rejected.push('too-deep');
  else if (bytes[0] === compoundType) decodeCompound(bytes, depth, context);
  else if (bytes[0] === compressType) decodeCompressed(bytes, depth, context);
  else {
    const message = decode(bytes);
    if (isRejectedPacket(message)) context.rejected.push(message.rejected);
    else context.messages.push(message);
  }
}

/** Complete parts are decoded even if a later part is truncated. */
function decodeCompound(bytes: Uint8Array, depth: number, context: DecodeContext): void {
  const count = bytes[1] ?? 0;
  let at = compoundHeaderBytes + count * partLengthBytes;
  if (bytes.length < at) return void context.rejected.push('truncated');
  if (count === 0) return void context.rejected.push('empty');
  for (let index = 0; index < count; index += 1) {
    if (context.messages.length + context.rejected.length >= wireLimits.datagramMessagesMax) {
      if (context.rejected.at(-1) !== 'too-many-parts') context.rejected.push('too-many-parts');
      return;
    }
    const end = at + readU16(bytes, compoundHeaderBytes + index * partLengthBytes);
    if (end > bytes.length) return void context.rejected.push('truncated');
    decodeLayer(bytes.subarray(at, end), depth + 1, context);
    at = end;
  }
}

/** Only other programs compress their messages. */
function decodeCompressed(bytes: Uint8Array, depth: number, context: DecodeContext): void {
  const inner = decompressMessage(bytes, context.decompressedBytesLeft);
  if (isRejectedPacket(inner)) return void context.rejected.push(inner.rejected);
  context.decompressedBytesLeft -= inner.length;
  decodeLayer(inner, depth + 1, context);
}

function decompressMessage(bytes: Uint8Array, bytesMax: number): Uint8Array | Rejection {
  const map = readMap(bytes, 1);
  if (map === 'more') return { rejected: 'truncated' };
  if (map === 'malformed') return { rejected: 'malformed' };
  const compressed = bytesOf(map.fields.Buf);
  const algorithm = map.fields.Algo ?? 0;
  if (algorithm !== 0 || compressed === undefined) return { rejected: 'compression' };
  const inner = decompress(compressed, bytesMax);
  if (inner === 'too-long') return { rejected: 'too-long' };
  if (inner === 'malformed') return { rejected: 'compression' };
  return inner;
}

export interface DatagramOptions {
  /** Whether to add a checksum. Only for receivers that support it. */
  readonly crc: boolean;
}

/** Encodes one datagram of 1 to 255 messages. `nonce`: 12 random bytes, never reused. */
export function encodeDatagram(messages: readonly Message[], ring: KeyRing, nonce: Uint8Array, options: DatagramOptions): Uint8Array {
  const plain = compound(messages.map((message) => encode(message)));
  return encrypt(ring, nonce, noBytes, options.crc ? withChecksum(plain) : plain);
}

/** A single message has no compound header. */
function compound(parts: readonly Uint8Array[]): Uint8Array {
  const [first] = parts;
  assert(first !== undefined && parts.length <= wireLimits.compoundPartsMax, `a datagram has 1 to 255 messages, not ${parts.length}`);
  if (parts.length === 1) return first;
  const header = Buffer.allocUnsafe(compoundHeaderBytes + parts.length * partLengthBytes);
  header.writeUInt8(compoundType, 0);
  header.writeUInt8(parts.length, 1);
  for (const [index, part] of parts.entries()) header.writeUInt16BE(part.length, compoundHeaderBytes + index * partLengthBytes);
  return Buffer.concat([header, ...parts]);
}

function withChecksum(message: Uint8Array): Uint8Array {
  const header = Buffer.allocUnsafe(checksumBytes);
  header.writeUInt8(checksumType, 0);
  header.writeUInt32BE(crc32(message), 1);
  return Buffer.concat([header, message]);
}

export type StreamResult =
  /** The frame is not complete yet. */
  | { readonly type: 'more' }
  | { readonly type: 'message'; readonly message: Message }
  | { readonly type: 'rejected'; readonly reason: RejectionReason };

export interface StreamReader {
  /** Adds received bytes, in chunks of any size. Bytes after the first message or rejection are ignored. */
  push(bytes: Uint8Array): StreamResult;
}

const more: StreamResult = { type: 'more' };
const rejected = (reason: RejectionReason): StreamResult => ({ type: 'rejected', reason });

export function createStreamReader(ring: KeyRing): StreamReader {
  // One growing buffer instead of a list of chunks, because a peer may send single bytes.
  let buffer = Buffer.alloc(0);
  let length = 0;
  let result: StreamResult = more;

  function append(bytes: Uint8Array): void {
    const needed = length + bytes.length;
    if (needed > buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(needed, 2 * buffer.length));
      buffer.copy(larger, 0, 0, length);
      buffer = larger;
    }
    buffer.set(bytes, length);
    length = needed;
  }

  function read(): StreamResult {
    const header = buffer.subarray(0, Math.min(length, streamHeaderBytes));
    const reason = headerRejection(header);
    if (reason !== undefined) return rejected(reason);
    if (header.length < streamHeaderBytes) return more;
    const frameBytes = streamHeaderBytes + readU32(header, 1);
    return length < frameBytes ? more : decodeFrame(ring, header, buffer.subarray(streamHeaderBytes, frameBytes));
  }

  return {
    push(bytes) {
      if (result.type !== 'more') return result;
      append(bytes);
      result = read();
      if (result.type !== 'more') buffer = Buffer.alloc(0);
      return result;
    },
  };
}

/**
 * | header                                  | rejection       |
 * |-----------------------------------------|-----------------|
 * | empty                                   | none            |
 * | starts with 244                         | `labelled`      |
 * | does not start with 10                  | `not-encrypted` |
 * | shorter than 5 bytes                    | none            |
 * | length above 20 MiB                     | `too-long`      |
 * | length below the encryption overhead    | `short`         |
 * | any other length                        | none            |
 */
function headerRejection(header: Uint8Array): RejectionReason | undefined {
  if (header.length === 0) return undefined;
  if (header[0] === labelType) return 'labelled';
  if (header[0] !== encryptType) return 'not-encrypted';
  if (header.length < streamHeaderBytes) return undefined;
  const length = readU32(header, 1);
  if (length > wireLimits.streamBytesMax) return 'too-long';
  return length < encryptionBytes ? 'short' : undefined;
}

/** The header is authenticated too. Compression wraps the whole message, at most once. */
function decodeFrame(ring: KeyRing, header: Uint8Array, encrypted: Uint8Array): StreamResult {
  const plain = decrypt(ring, header, encrypted);
  if (isRejectedPacket(plain)) return rejected(plain.rejected);
  const inner = plain[0] === compressType ? decompressMessage(plain, wireLimits.streamDecompressedBytesMax) : plain;
  const message = isRejectedPacket(inner) ? inner : decode(inner, 'stream');
  return isRejectedPacket(message) ? rejected(message.rejected) : { type: 'message', message };
}

/** Encodes the frame of one message. `nonce`: 12 random bytes, never reused. */
export function encodeStream(message: Message, ring: KeyRing, nonce: Uint8Array): Uint8Array {
  const inner = encode(message, 'stream');
  const length = inner.length + encryptionBytes;
  assert(length <= wireLimits.streamBytesMax, `a frame has at most ${wireLimits.streamBytesMax} bytes, not ${length}`);
  const header = Buffer.allocUnsafe(streamHeaderBytes);
  header.writeUInt8(encryptType, 0);
  header.writeUInt32BE(length, 1);
  return Buffer.concat([header, encrypt(ring, nonce, header, inner)]);
}

const readU16 = (bytes: Uint8Array, at: number) => ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);
const readU32 = (bytes: Uint8Array, at: number) => ((readU16(bytes, at) << 16) | readU16(bytes, at + 2)) >>> 0;
