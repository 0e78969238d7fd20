/**
 * Certificates of simulated nodes. A seed always leads to the same key, and to the same signature: events contain the certificates of agents.
 * The keys are public, so they are useless outside of a simulation.
 */
import { createECDH, createHash, createPrivateKey } from 'node:crypto';
import { makeCertificate, type Role } from '../../cluster/identity/certificate.ts';
import type { OwnIdentity } from '../../cluster/identity/own-certificate.ts';

/** The order of the base point of P-256. */
const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

const numberOf = (bytes: Uint8Array) => BigInt(`0x${Buffer.from(bytes).toString('hex')}`);
const hashed = (...parts: readonly (string | Uint8Array)[]) => {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return hash.digest();
};

/** `now`: milliseconds since 1970. */
export function simulatedIdentity(role: Role, id: string, seed: number, now: number): OwnIdentity {
  const secret = hashed(`${role} ${id} ${seed}`);
  const keyPair = createECDH('prime256v1');
  keyPair.setPrivateKey(secret);
  const point = keyPair.getPublicKey();
  const [x, y] = [point.subarray(1, 33).toString('base64url'), point.subarray(33).toString('base64url')];
  const privateKey = createPrivateKey({ format: 'jwk', key: { kty: 'EC', crv: 'P-256', d: secret.toString('base64url'), x, y } });
  const repeatable = { serial: secret.subarray(0, 16), sign: (bytes: Uint8Array) => sign(secret, bytes) };
  return { certificate: makeCertificate({ role, id, now, privateKey, repeatable }), rotation: null };
}

/** ECDSA (FIPS 186-5) with SHA-256 and a nonce that depends on the key and the message only, in DER. */
function sign(secret: Uint8Array, bytes: Uint8Array): Uint8Array {
  const digest = hashed(bytes);
  const nonce = hashed(secret, digest);
  const pair = createECDH('prime256v1');
  pair.setPrivateKey(nonce);
  const r = numberOf(pair.getPublicKey().subarray(1, 33)) % order;
  const s = (inverse(numberOf(nonce)) * (numberOf(digest) + r * numberOf(secret))) % order;
  const parts = Buffer.concat([derInteger(r), derInteger(s)]);
  return Buffer.concat([Buffer.from([0x30, parts.length]), parts]);
}

/** By Fermat's little theorem. */
function inverse(value: bigint): bigint {
  let [result, base, exponent] = [1n, value % order, order - 2n];
  for (; exponent > 0n; exponent >>= 1n) {
    if (exponent & 1n) result = (result * base) % order;
    base = (base * base) % order;
  }
  return result;
}

function derInteger(value: bigint): Uint8Array {
  const digits = value.toString(16);
  const bytes = Buffer.from(digits.length % 2 === 0 ? digits : `0${digits}`, 'hex');
  const positive = (bytes[0] as number) >= 0x80 ? Buffer.concat([Buffer.from([0]), bytes]) : bytes;
  return Buffer.concat([Buffer.from([0x02, positive.length]), positive]);
}
