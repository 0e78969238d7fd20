import assert from 'node:assert/strict';
import { test } from 'node:test';
import { releaseUnusedMemory } from '../../../../src/platform/host/release-memory.ts';

test('returns the memory of the start to the system', async () => {
  let taken: unknown[] | undefined = Array.from({ length: 500_000 }, (_, index) => ({ index, text: `text ${index}` }));
  // Spread over all pages, so that the heap must be compacted.
  const kept = taken.filter((_, index) => index % 50 === 0);
  const before = process.memoryUsage().heapTotal;
  taken = undefined;
  await releaseUnusedMemory();
  const returnedMiB = (before - process.memoryUsage().heapTotal) / 2 ** 20;
  assert(returnedMiB > 30, `${returnedMiB.toFixed(0)} MiB were returned`);
  assert.equal(kept.length, 10_000);
});
