/**
 * Gossip keys and packet encryption: AES-256-GCM. The primary key encrypts; all keys are tried for decryption, so that keys can
 * be rotated one member at a time. Nonces are an argument, because they are random. A key ring is immutable and contains no plain
 * key bytes that a log could print.
 */
import assert from 'node:assert/strict';
import { createCipheriv, createDecipheriv, createHash, createSecretKey, type KeyObject } from 'node:crypto';
import type { Complaint } from '../../../base/program-error.ts';
import type { Rejection } from './wire-limits.ts';

export interface GossipKey {
  /** First 16 hex digits of a hash of the key. */
  readonly fingerprint: string;
  readonly secret: KeyObject;
}

export interface KeyRing {
  /** The first key is the primary key. No duplicates. */
  readonly keys: readonly [GossipKey, ...GossipKey[]];
}

export const keyBytes = 32;
const versionBytes = 1;
export const nonceBytes = 12;
const tagBytes = 16;
const blockBytes = 16;
/** Encryption overhead of a packet. */
export const encryptionBytes = versionBytes + nonceBytes + tagBytes;

const remedy = 'generate one with `opengslb gossip-key generate`, and configure the same key on every agent and overwatch';

const base64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

/** Validates a key: 32 bytes in base64 with padding. Undefined: it is valid. */
export function keyErrorOf(text: string): Complaint | undefined {
  if (text === '') return { message: 'the gossip key is empty', remedy };
  if (!base64.test(text)) return { message: 'the gossip key is not valid base64', remedy };
  const size = Buffer.from(text, 'base64').length;
  return size === keyBytes ? undefined : { message: `the gossip key has ${size} bytes instead of ${keyBytes}`, remedy };
}

/** Encodes a key of 32 random bytes as text. */
export function keyText(bytes: Uint8Array): string {
  assert(bytes.length === keyBytes, `a key has ${keyBytes} bytes`);
  return Buffer.from(bytes).toString('base64');
}

/** Undefined if `keyErrorOf` returns an error. */
export function parseKey(text: string): GossipKey | undefined {
  return keyErrorOf(text) === undefined ? keyFromBytes(Buffer.from(text, 'base64')) : undefined;
}

function keyFromBytes(bytes: Uint8Array): GossipKey {
  const fingerprint = createHash('sha256').update('opengslb gossip key v1').update(bytes).digest('hex').slice(0, 16);
  return { fingerprint, secret: createSecretKey(bytes) };
}

export const keyRing = (...keys: KeyRing['keys']): KeyRing => ({ keys });

/**
 * Encrypts as version 1: `version || nonce || ciphertext || tag`. `extra` is authenticated, not encrypted. Reusing a nonce with
 * a key would break the encryption, so each nonce is new and random.
 */
export function encrypt(ring: KeyRing, nonce: Uint8Array, extra: Uint8Array, plain: Uint8Array): Uint8Array {
  const cipher = createCipheriv('aes-256-gcm', ring.keys[0].secret, nonce).setAAD(extra);
  return Buffer.concat([Uint8Array.of(1), nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

/**
 * | payload                                            | result            |
 * |----------------------------------------------------|-------------------|
 * | empty                                              | `short`           |
 * | version above 1                                    | `unknown-version` |
 * | version 1 below 29 bytes, or version 0 below 45    | `short`           |
 * | no key of the ring decrypts it                     | `undecryptable`   |
 * | version 0 with invalid PKCS #7 padding             | `padding`         |
 * | any other                                          | the plaintext     |
 *
 * The version byte is not authenticated, so all padding bytes are checked: a changed version byte causes a rejection.
 */
export function decrypt(ring: KeyRing, extra: Uint8Array, encrypted: Uint8Array): Uint8Array | Rejection {
  const version = encrypted[0];
  if (version !== undefined && version > 1) return { rejected: 'unknown-version' };
  if (encrypted.length < encryptionBytes + (version === 0 ? blockBytes : 0)) return { rejected: 'short' };
  for (const { secret } of ring.keys) {
    const plain = decryptWith(secret, extra, encrypted);
    if (plain !== undefined) return version === 0 ? removePadding(plain) : plain;
  }
  return { rejected: 'undecryptable' };
}

function decryptWith(secret: KeyObject, extra: Uint8Array, encrypted: Uint8Array): Uint8Array | undefined {
  const body = versionBytes + nonceBytes;
  const tagAt = encrypted.length - tagBytes;
  const decipher = createDecipheriv('aes-256-gcm', secret, encrypted.subarray(versionBytes, body), { authTagLength: tagBytes });
  decipher.setAAD(extra).setAuthTag(encrypted.subarray(tagAt));
  const plain = decipher.update(encrypted.subarray(body, tagAt));
  try {
    decipher.final();
    return plain;
  } catch {
    // The tag does not match: the packet was encrypted with another key.
    return undefined;
  }
}

function removePadding(plain: Uint8Array): Uint8Array | Rejection {
  const count = plain.at(-1) ?? 0;
  const padding = plain.subarray(plain.length - Math.min(count, plain.length));
  const isValid = plain.length % blockBytes === 0 && count >= 1 && count <= blockBytes && padding.every((byte) => byte === count);
  return isValid ? plain.subarray(0, plain.length - count) : { rejected: 'padding' };
}
