/**
 * The randomness of a simulated process. A seed always leads to the same keys, and to the same signatures of certificates, because
 * fingerprints decide which node acts first. The keys are public, so they are useless outside of a simulation.
 */
import { createECDH, createHash, createPrivateKey, type KeyObject } from 'node:crypto';
import type { Curve, Randomness } from '../../platform/host/randomness.ts';
import { seededRandom } from './seeded-random.ts';

const curves = { 'P-256': { name: 'prime256v1', bytes: 32 }, 'P-384': { name: 'secp384r1', bytes: 48 } } as const;

/** The order of the base point of P-256. */
const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

const numberOf = (bytes: Uint8Array) => BigInt(`0x${Buffer.from(bytes).toString('hex')}`);
const hashed = (...parts: readonly (string | Uint8Array)[]) => {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return hash.digest();
};

/** `use`: names the sequence. */
export function seededRandomness(seed: number, use: string): Randomness {
  const number = seededRandom(seed, use);
  let draws = 0;
  const bytes = (count: number): Buffer => createHash('shake256', { outputLength: count }).update(`${seed} ${use} ${draws++}`).digest();
  return {
    number,
    integer: (below) => Math.floor(number() * below),
    bytes,
    uuid: () =>
      bytes(15)
        .toString('hex')
        .replace(/^(.{8})(.{4})(.{3})(.{3})(.{12})$/, '$1-$2-4$3-8$4-$5'),
    privateKey: (curve) => keyOf(curve, bytes(curves[curve].bytes)),
    signature: (signed, privateKey) => sign(Buffer.from(privateKey.export({ format: 'jwk' }).d as string, 'base64url'), signed),
  };
}

function keyOf(curve: Curve, secret: Buffer): KeyObject {
  const pair = createECDH(curves[curve].name);
  pair.setPrivateKey(secret);
  const point = pair.getPublicKey().subarray(1);
  const [d, x, y] = [secret, point.subarray(0, secret.length), point.subarray(secret.length)].map((part) => part.toString('base64url')) as [
    string,
    string,
    string,
  ];
  return createPrivateKey({ format: 'jwk', key: { kty: 'EC', crv: curve, d, x, y } });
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
