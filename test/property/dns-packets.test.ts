/**
 * Random packets to the answer table and to the reference responder, with random zones and answers: equal bytes, no crash, no
 * byte read outside a packet or written outside a response. `npm run torture -- fuzz` does the same with many more, and a new seed.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { seed, tries } from '../support/tries.ts';
import { playFuzz } from '../torture/fuzz/fuzz.ts';

it('returns the same responses as the reference for random packets, with every kind of cookie and signature', async (test) => {
  const figures = await playFuzz({ seed, packets: tries(250_000).numRuns, packetsPerWorld: 5_000 });
  test.diagnostic(`${JSON.stringify(figures)}, seed ${seed}`);
  const kinds = ['validCookie', 'otherCookie', 'valid', 'malformed', 'BADKEY', 'BADSIG', 'BADTIME', 'BADTRUNC'];
  assert.deepEqual(
    kinds.filter((kind) => !(kind in figures.proofs)),
    [],
  );
});
