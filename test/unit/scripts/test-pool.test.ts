/** How many test processes run at once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runPool } from '../../../scripts/test-pool.mjs';
import { until } from '../../support/until.ts';

test('runs one item for each core, and more up to the limit while a core is idle', async () => {
  const ends = new Map<string, () => void>();
  let [idle, samples] = [0.5, 0];
  const idleCores = () => {
    samples += 1;
    return idle;
  };
  const started = async () => {
    const enough = samples + 5;
    await until(() => samples >= enough);
    return [...ends.keys()].join('');
  };
  const run = (item: string) => new Promise<void>((resolve) => ends.set(item, resolve));
  const pool = runPool([...'abcdef'], run, { least: 2, most: 4, idleCores, sampleMs: 1 });
  assert.equal(await started(), 'ab');
  idle = 1;
  assert.equal(await started(), 'abcd');
  idle = 0;
  for (const item of 'ab') ends.get(item)?.();
  assert.equal(await started(), 'abcd');
  ends.get('c')?.();
  assert.equal(await started(), 'abcde');
  for (const item of 'de') ends.get(item)?.();
  assert.equal(await started(), 'abcdef');
  ends.get('f')?.();
  await pool;
});
