/**
 * New tokens and a new gossip key for one agent. The thief of an overwatch can read the gossip, so they are encrypted again: with
 * AES-256-GCM, under a key that is derived from the shared key of this agent and this overwatch (`proofs.ts`).
 *
 *     nonce, 12 random bytes   encrypted JSON   tag, 16 bytes
 */
import { createCipheriv, createDecipheriv, createHash, hkdfSync } from 'node:crypto';
import { z } from 'zod';
import { rekeyStages } from '../../base/values/vocabulary.ts';
import type { Randomness } from '../../platform/host/randomness.ts';

/** `replaces`: the ids of earlier tokens. */
export const newTokens = z.array(z.object({ token: z.string(), replaces: z.array(z.string()) }));

const credentials = z.object({
  /** Of the change that began the stage; a later one compares as greater. */
  version: z.string().max(255),
  stage: z.enum(rekeyStages),
  gossipKey: z.string(),
  tokens: newTokens,
});
export type Credentials = z.output<typeof credentials>;

const label = 'opengslb agent credentials v1';
const [nonceBytes, tagBytes] = [12, 16];

/** `digest`: the SHA-256 of a token, as in the intent. */
export const tokenIdOfDigest = (digest: string): string => digest.slice(0, 16);
export const tokenIdOf = (token: string): string => tokenIdOfDigest(createHash('sha256').update(token).digest('hex'));

const keyOf = (sharedKey: Uint8Array): Buffer => Buffer.from(hkdfSync('sha256', sharedKey, '', label, 32));

export function encryptCredentials(randomness: Randomness, plain: Credentials, sharedKey: Uint8Array): Uint8Array {
  const nonce = randomness.bytes(nonceBytes);
  const cipher = createCipheriv('aes-256-gcm', keyOf(sharedKey), nonce);
  return new Uint8Array(Buffer.concat([nonce, cipher.update(JSON.stringify(plain)), cipher.final(), cipher.getAuthTag()]));
}

/** Undefined: they are for another pair, changed, or invalid. */
export function decryptCredentials(encrypted: Uint8Array, sharedKey: Uint8Array): Credentials | undefined {
  try {
    const decipher = createDecipheriv('aes-256-gcm', keyOf(sharedKey), encrypted.subarray(0, nonceBytes), { authTagLength: tagBytes });
    decipher.setAuthTag(encrypted.subarray(-tagBytes));
    const plain = Buffer.concat([decipher.update(encrypted.subarray(nonceBytes, -tagBytes)), decipher.final()]);
    return credentials.parse(JSON.parse(plain.toString()));
  } catch {
    return undefined;
  }
}
