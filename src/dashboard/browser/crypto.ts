/** The part of `node:crypto` that projections use. SHA-256 of the browser is asynchronous, and not available in pages from plain HTTP. */
import { sha256 } from '@noble/hashes/sha2.js';
import { Bytes } from './buffer.ts';

export class Hash {
  readonly #hash = sha256.create();

  update(data: string | Uint8Array): this {
    this.#hash.update(typeof data === 'string' ? new TextEncoder().encode(data) : data);
    return this;
  }

  digest(): Bytes;
  digest(encoding: 'hex'): string;
  digest(encoding?: 'hex'): Bytes | string {
    const digest = new Bytes(this.#hash.digest());
    return encoding === undefined ? digest : digest.toString(encoding);
  }
}

export function createHash(_algorithm: 'sha256'): Hash {
  return new Hash();
}
