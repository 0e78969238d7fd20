import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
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

test('keeps the young generation small while the heap is small, and lets it grow with a large one', async () => {
  const script = `
    import { setTimeout } from 'node:timers/promises';
    import { getHeapSpaceStatistics } from 'node:v8';
    import { adaptMemoryToLoad } from './src/platform/host/release-memory.ts';
    const young = () => getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size;
    const kept = [];
    function youngMebibytesAfter(count) {
      for (let index = 0; index < count; index += 1) kept.push(new Array(100).fill(index));
      return young() / 2 ** 20;
    }
    adaptMemoryToLoad();
    const small = youngMebibytesAfter(150_000);
    await setTimeout(1_100);
    console.log(JSON.stringify([small <= 4, youngMebibytesAfter(150_000) >= 16]));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--no-allocation-site-pretenuring', '--input-type=module', '-e', script]);
  assert.equal(stdout, '[true,true]\n');
});

test('compiles lukewarm code unless the process has allocated little for ten seconds', async () => {
  // The tag changes with the flags of the compilers.
  const script = `
    import { mock } from 'node:test';
    import { cachedDataVersionTag } from 'node:v8';
    import { adaptMemoryToLoad } from './src/platform/host/release-memory.ts';
    mock.timers.enable({ apis: ['setInterval'] });
    adaptMemoryToLoad();
    const busy = cachedDataVersionTag();
    function isIdleAfter(seconds, arrays) {
      for (let second = 0; second < seconds; second += 1) {
        for (let index = 0; index < arrays; index += 1) globalThis.last = new Array(1_000).fill(index);
        mock.timers.tick(1_000);
      }
      return cachedDataVersionTag() !== busy;
    }
    console.log(JSON.stringify([isIdleAfter(5, 10), isIdleAfter(30, 10), isIdleAfter(5, 500), isIdleAfter(60, 500), isIdleAfter(5, 0), isIdleAfter(10, 0)]));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script]);
  assert.equal(stdout, '[false,true,true,false,false,true]\n');
});
