import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

/** In a process of its own, because the flags apply to all threads. Each step keeps so many arrays of 800 bytes, and returns whether the young generation has grown. */
async function growsAfter(...steps: readonly (readonly [servers: number | null, arrays: number])[]) {
  const script = `
    import { mock } from 'node:test';
    import { getHeapSpaceStatistics } from 'node:v8';
    import { saveMemoryWhileSmall } from './src/platform/host/save-memory.ts';
    mock.timers.enable({ apis: ['setInterval'] });
    const [kept, results] = [[], []];
    let servers;
    saveMemoryWhileSmall(() => ({ countServers: () => servers ?? 0, hasStarted: servers > 0 }));
    for (const [count, arrays] of ${JSON.stringify(steps)}) {
      servers = count;
      mock.timers.tick(1_000);
      for (let index = 0; index < arrays; index += 1) kept.push(new Array(100).fill(index));
      // While V8 marks the old generation, it lets the young one exceed its size. A collection ends that.
      gc();
      gc({ type: 'minor' });
      results.push(getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size > 2 ** 23);
    }
    console.log(JSON.stringify(results));`;
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--expose-gc',
    '--no-allocation-site-pretenuring',
    '--input-type=module',
    '-e',
    script,
  ]);
  return JSON.parse(stdout);
}

test('keeps the young generation small at the start and with few servers, but not with many', async () => {
  assert.deepEqual(await growsAfter([null, 25_000], [50, 25_000], [51, 50_000]), [false, false, true]);
});

test('lets it grow with a large heap', async () => {
  assert.deepEqual(await growsAfter([2, 120_000], [2, 50_000]), [false, true]);
});
