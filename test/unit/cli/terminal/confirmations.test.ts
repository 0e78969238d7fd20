import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mergeReports } from '../../../../src/cli/comparison/confirmations.ts';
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
    const overwatches = await waitForAll(async () => [on('a', 'missing'), on('b', reads++ === 0 ? status : 'applied')], 1_000);
    assert.throws(() => requireApplied(overwatches, ''), { exitCode: 1, message: `the change is missing on a, ${status} on b` });
  });
}
