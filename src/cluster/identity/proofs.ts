/**
 * Cryptography between agents and overwatches. A service token is never sent: an HMAC with the token over both certificate
 * fingerprints and both nonces proves it, so a proof is valid only for this pair and this handshake. The two key pairs give one
 * shared key, which authenticates all messages. Each label ends with its version.
 */

import { createHmac, diffieHellman, hkdfSync, type KeyObject, sign, timingSafeEqual, verify } from 'node:crypto';
import { tryOr } from '../../base/try-or.ts';

export const proofBytes = 32;
export const macBytes = 16;
export const nonceBytes = 16;
/** Nonce of `reject` messages that do not answer an enrollment. */
export const noNonce = new Uint8Array(nonceBytes);

/** Input of a proof. Everything but the service has a fixed length, so no two inputs give the same bytes. */
export interface Transcript {
  /** Lower-case hexadecimal SHA-256. */
  readonly agentFingerprint: string;
  readonly overwatchFingerprint: string;
  readonly agentNonce: Uint8Array;
  readonly overwatchNonce: Uint8Array;
}

const agentLabel = 'opengslb agent proof v1';
/** A different label, so that a reflected proof is invalid. */
const overwatchLabel = 'opengslb overwatch proof v1';
const macLabel = 'opengslb agent mac v1';
const nonceLabel = 'opengslb greeting nonce v1';
const addressLabel = 'opengslb greeting address v1';
const rotationLabel = 'opengslb certificate rotation v1';

/** Proof that the agent knows the service's token. */
export function agentProof(token: string, transcript: Transcript, service: string): Uint8Array {
  return tokenProof(agentLabel, token, transcript, service);
}

/** Proof that the overwatch knows the token. */
export function overwatchProof(token: string, transcript: Transcript, service: string): Uint8Array {
  return tokenProof(overwatchLabel, token, transcript, service);
}

function tokenProof(label: string, token: string, transcript: Transcript, service: string): Uint8Array {
  const { agentFingerprint, overwatchFingerprint, agentNonce, overwatchNonce } = transcript;
  const hmac = createHmac('sha256', Buffer.from(token)).update(`${label}\0`);
  hmac.update(Buffer.from(agentFingerprint, 'hex')).update(Buffer.from(overwatchFingerprint, 'hex'));
  return new Uint8Array(hmac.update(agentNonce).update(overwatchNonce).update(service).digest());
}

/** Shared key of an agent and an overwatch; both derive the same one. */
export function deriveSharedKey(privateKey: KeyObject, peersPublicKey: KeyObject, fingerprints: readonly [string, string]): Uint8Array {
  const shared = diffieHellman({ privateKey, publicKey: peersPublicKey });
  const salt = Buffer.from([...fingerprints].sort().join(''), 'hex');
  return new Uint8Array(hkdfSync('sha256', shared, salt, macLabel, 32));
}

export type Direction = 'from-agent' | 'from-overwatch';
/** Separates the directions, so that a message cannot be reflected to its sender. */
const directionBytes = { 'from-agent': Uint8Array.of(1), 'from-overwatch': Uint8Array.of(2) } as const;

export function computeMac(key: Uint8Array, direction: Direction, message: Uint8Array): Uint8Array {
  const digest = createHmac('sha256', key).update(directionBytes[direction]).update(message).digest();
  return new Uint8Array(digest.subarray(0, macBytes));
}

export function verifyMac(key: Uint8Array, direction: Direction, message: Uint8Array, mac: Uint8Array): boolean {
  return isEqual(computeMac(key, direction, message), mac);
}

/** Constant-time comparison. */
export function isEqual(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && timingSafeEqual(one, other);
}

/**
 * Nonce for a `hello` message, derived from that message, so that nothing is stored for unfinished enrollments; `period` is
 * the number of the nonce period.
 */
export function challengeNonce(key: Uint8Array, agent: string, agentNonce: Uint8Array, period: number): Uint8Array {
  const hmac = createHmac('sha256', key).update(`${nonceLabel}\0${period}\0`).update(agentNonce).update(agent);
  return new Uint8Array(hmac.digest().subarray(0, nonceBytes));
}

/**
 * Nonce key for one address: a node that returns such a nonce receives messages at that address, or got it from one that does.
 * Members announce their own addresses, so nothing else proves them.
 */
export function nonceKeyFor(key: Uint8Array, address: string): Uint8Array {
  return new Uint8Array(createHmac('sha256', key).update(`${addressLabel}\0${address}`).digest());
}

/** Signature of the old key over the new certificate. */
export function signRotation(previousKey: KeyObject, previousFingerprint: string, fingerprint: string): Uint8Array {
  return new Uint8Array(sign('sha256', rotationStatement(previousFingerprint, fingerprint), previousKey));
}

export function verifyRotation(previousKey: KeyObject, previousFingerprint: string, fingerprint: string, signature: Uint8Array): boolean {
  return tryOr(() => verify('sha256', rotationStatement(previousFingerprint, fingerprint), previousKey, signature), false);
}

function rotationStatement(previousFingerprint: string, fingerprint: string): Buffer {
  return Buffer.from(`${rotationLabel}\0${previousFingerprint}\0${fingerprint}`);
}
