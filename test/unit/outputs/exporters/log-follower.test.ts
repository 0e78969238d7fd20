import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startLogExport } from '../../../../src/outputs/exporters/log-follower.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';

test('an export fails after 15 s without a response, before its request times out', async () => {
  const clock = virtualClock(0);
  const target = { name: 'events', readCheckpoint: () => new Promise(() => {}) };
  const log = { synced: { position: 1 }, oldest: { position: 1 } };
  const follower = startLogExport({ log, target, clock, random: () => 1, logger: { info() {}, warn() {} }, onGap() {} } as never);
  await clock.moveTo(14_000);
  assert.equal(follower.statistics().error, undefined);
  await clock.moveTo(15_000);
  assert.equal(follower.statistics().error, 'no response for 15 s');
});
