import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRecipient, dueOf, groupWaitMs, skipSuspension, timerOf } from '../../../../src/outputs/notifications/cause-recipient.ts';

test('reports an outage that keeps spreading after three times the wait', () => {
  const recipient = createRecipient('ns1', {});
  const isDue = (now, key, level) =>
    dueOf(recipient, [{ key, level }], [], { now, groupMs: 30, peerMs: 10, holdMs: 60, rank: 0 }) !== undefined;
  const found = [isDue(0, 'server', 1), isDue(25, 'host', 1), isDue(50, 'region', 1), isDue(75, 'region', 2), isDue(90, 'region', 2)];
  assert.deepEqual(found, [false, false, false, false, true]);
});

test('a wait goes on over a suspension of the machine, and begins again after a pause of its problem', () => {
  const recipient = createRecipient('ns1', {});
  function sinceAt(now: number): number {
    skipSuspension(recipient, now);
    return timerOf(recipient, 'peer', now).since;
  }
  assert.deepEqual([sinceAt(0), sinceAt(3_600_000)], [0, 0]);
  for (let now = 3_602_000; now < 3_610_000; now += 2_000) skipSuspension(recipient, now);
  assert.equal(sinceAt(3_610_000), 3_610_000);
});

test('waits twice the longest check interval of the names and their regions, and at most the default interval', () => {
  const regions = Object.entries({ fast: '5s', slow: '8s', plain: undefined }).map(([name, interval]) => ({
    name,
    health_check: { interval },
  }));
  const waitMs = (...domains) => groupWaitMs({ overwatch: { validation: { check_interval: '30s' } }, regions, domains });
  const own = { regions: ['plain'], health_check: { interval: '3s' } };
  const found = [
    waitMs(own),
    waitMs(own, { regions: ['fast'] }),
    waitMs({ regions: ['fast', 'slow'] }),
    waitMs(own, { regions: ['plain'] }),
  ];
  assert.deepEqual(found, [6_000, 10_000, 16_000, 30_000]);
});
