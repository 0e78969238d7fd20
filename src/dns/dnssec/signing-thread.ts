/**
 * A signing thread, started by sign-many.ts only: receives chunks and returns signatures in the same order. Private keys
 * are passed as KeyObjects, never as bytes.
 */

import assert from 'node:assert/strict';
import { parentPort } from 'node:worker_threads';
import { beat } from '../../platform/threads/heartbeat.ts';
import type { SignedChunk, SigningChunk } from './sign-many.ts';
import { hashAlgorithmOf, signatureBytes, signData } from './signing-key.ts';

assert(parentPort !== null, 'this file runs in a worker thread');
const port = parentPort;

port.on('message', (chunk: SigningChunk) => {
  // Node handles up to a thousand messages before it runs a timer.
  beat();
  const signatures = signChunk(chunk);
  port.postMessage({ signatures } satisfies SignedChunk, [signatures.buffer as ArrayBuffer]);
});

function signChunk({ keys, keyOf, ends, data }: SigningChunk): Uint8Array {
  const algorithmOf = (index: number) => (keys[keyOf[index] ?? 0] as SigningChunk['keys'][number]).algorithm;
  const signatures = new Uint8Array(ends.reduce((sum, _, index) => sum + signatureBytes[algorithmOf(index)], 0));
  let [start, at] = [0, 0];
  ends.forEach((end, index) => {
    const { privateKey, algorithm } = keys[keyOf[index] ?? 0] as SigningChunk['keys'][number];
    signatures.set(signData(privateKey, hashAlgorithmOf(algorithm), data.subarray(start, end)), at);
    start = end;
    at += signatureBytes[algorithm];
  });
  return signatures;
}
