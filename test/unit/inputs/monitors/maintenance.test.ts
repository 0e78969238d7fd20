/** Maintenance windows as time goes on: the kept answer ends with each window, and when the next one begins. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMaintenance } from '../../../../src/inputs/monitors/maintenance.ts';
import { monitor } from '../../../support/given-monitors.ts';

test('a monitor is in maintenance during each of its windows only', () => {
  let now = 0;
  const isInMaintenance = createMaintenance({ now: () => now });
  const settings = monitor({ maintenance: [{ cron: '0 3 * * *', time_zone: 'UTC', duration: '1h' }] });
  const times = ['01T02:59:59', '01T03:00:00', '01T03:59:59', '01T04:00:00', '02T02:59:59', '02T03:00:00', '02T04:00:00'];
  const found = times.map((time) => {
    now = Date.parse(`2026-12-${time}Z`);
    return isInMaintenance({ settings });
  });
  assert.deepEqual(found, [false, true, true, false, false, true, false]);
  assert.equal(isInMaintenance({ settings: monitor() }), false);
});

test('a monitor is in maintenance until its pause expires', () => {
  const paused = { settings: monitor(), pause: { reason: 'deployment', until: 1_000, by: null } };
  const at = (now: number) => createMaintenance({ now: () => now })(paused);
  assert.deepEqual([at(999), at(1_000)], [true, false]);
});
