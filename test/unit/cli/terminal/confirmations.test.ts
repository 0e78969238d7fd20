import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mergeReports } from '../../../../src/cli/comparison/confirmations.ts';
import { machineIo } from '../../../../src/cli/machine-io.ts';
import { requireApplied, waitForAll } from '../../../../src/cli/terminal/confirmations.ts';

const on = (node: string, status: string) => ({ node, status });
const list = (fingerprint: string, ...peers: readonly string[]) => ({
  node: '',
  fingerprint,
  peers: peers.map((each) => ({ name: '', url: '', fingerprint: each, connection: '' })),
});

test('identifies overwatches by fingerprint, and prefers their own report', () => {
  const merged = mergeReports([
    { statuses: [on('host', 'applied'), on('https://b', 'missing'), on('host', 'missing')], list: list('a', 'b', 'c') },
    { statuses: [on('b', 'suspended'), on('host', 'missing')], list: list('b', 'a') },
  ]);
  assert.deepEqual(merged, [on('host', 'applied'), on('b', 'suspended'), on('host', 'missing')]);
});

for (const status of ['replaced', 'suspended', 'of a later release']) {
  test(`fails without waiting for a change that is ${status}`, async () => {
    let reads = 0;
    const overwatches = await waitForAll(machineIo, async () => [on('a', 'missing'), on('b', reads++ === 0 ? status : 'applied')], {
      timeoutMs: 1_000,
      isDefault: true,
    });
    assert.throws(() => requireApplied(overwatches, ''), { exitCode: 1, message: `the change is missing on a, ${status} on b` });
  });
}

for (const [behavior, isDefault, leftAt, expected] of [
  ['waits for as long as names are published', true, (read: number) => 100 - read, [100, 'applied']],
  ['ends at a timeout that the user has set, in spite of progress', false, (read: number) => 100 - read, [21, 'missing']],
  ['ends one timeout after the last progress', true, (read: number) => Math.max(70, 100 - read), [50, 'missing']],
  ['does not take a number that rises and falls for progress', true, (read: number) => 5 + (read % 2), [22, 'missing']],
] as const) {
  test(behavior, async () => {
    let [now, reads, shown] = [0, 0, ''];
    const time = { monotonic: () => now, wall: () => now, sleep: async (ms: number) => (now += ms) };
    const io = { ...machineIo, time, stderr: { isTTY: true, write: (text: string) => (shown += text) } };
    const read = async () => [leftAt(++reads) === 0 ? on('a', 'applied') : { ...on('a', 'missing'), names_left: leftAt(reads) }];
    const [last] = await waitForAll(io, read, { timeoutMs: 10_000, isDefault });
    assert.deepEqual([reads, last?.status], expected);
    assert(shown.includes(`waiting for a (names to publish: ${leftAt(10)})`), shown);
  });
}

test('shows why an overwatch has not confirmed, while it waits', async () => {
  let [now, shown] = [0, ''];
  const time = { monotonic: () => now, wall: () => now, sleep: async (ms: number) => (now += ms) };
  const io = { ...machineIo, time, stderr: { isTTY: true, write: (text: string) => (shown += text) } };
  await waitForAll(io, async () => [{ ...on('a', 'unknown'), reason: 'connection refused' }], { timeoutMs: 10_000, isDefault: true });
  assert.match(shown, /waiting for a \(connection refused\): \d+ s left/);
});
