import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countedMs, readThreadActivity } from '../../../../src/platform/threads/thread-activity.ts';

for (const [what, after, expected] of [
  ['sleeps', { state: 'S', cpuMs: 5_000 }, 1_000],
  ['spins', { state: 'R', cpuMs: 6_000 }, 1_000],
  ['gets a third of a processor', { state: 'R', cpuMs: 5_330 }, 330],
  ['gets no processor', { state: 'R', cpuMs: 5_000 }, 100],
  ['waits for a disk or swap', { state: 'D', cpuMs: 5_000 }, 0],
  ['spun while the main thread stalled', { state: 'R', cpuMs: 60_000 }, 1_000],
  ['is unknown', undefined, 1_000],
] as const)
  test(`of a second in which a thread ${what}, ${expected} ms count`, () => {
    assert.equal(countedMs(1_000, { state: 'R', cpuMs: 5_000 }, after), expected);
  });

test('reads the state and the CPU time of a thread', { skip: process.platform !== 'linux' && 'needs Linux' }, () => {
  const activity = readThreadActivity(process.pid);
  const { user, system } = process.cpuUsage();
  assert.equal(activity?.state, 'R');
  assert(activity.cpuMs > 0 && activity.cpuMs <= (user + system) / 1_000, `${activity.cpuMs} ms`);
  assert.equal(readThreadActivity(0), undefined);
});
