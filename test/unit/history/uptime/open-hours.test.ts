import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Event } from '../../../../src/events/event.ts';
import { evolveOpenHours, type OpenHours, timelinesBefore } from '../../../../src/history/uptime/open-hours.ts';
import { phaseMeansMs } from '../../../../src/history/uptime/timings.ts';
import { monitor, monitorChecked, monitorDefined } from '../../../support/given-monitors.ts';

const defined = (second: number, interval: string, grace: string) => ({
  type: 'monitor.defined',
  at: second * 1_000,
  data: { settings: monitor({ url: 'push:', token: '0123456789abcdef', interval, grace }) },
});
const called = (second: number, result: 'ok' | 'failed' = 'ok') => ({
  ...monitorChecked(result, { scheduledAt: second * 1_000 }),
  at: second * 1_000,
});

function openHoursOf(...events: readonly object[]): OpenHours {
  const open: OpenHours = { from: 0, tracks: new Map() };
  for (const event of events) evolveOpenHours(open, event as Event);
  return open;
}

/** The changes of state, each with its second. */
function statesOf(...events: readonly object[]): string {
  const open = openHoursOf(...events);
  const [timeline] = [...open.tracks.values()].map(timelinesBefore(open, 7_200_000));
  return timeline!.map(([at, state]) => `${at / 1_000}${state}`).join(' ');
}

test('the result of a push monitor stands until the next call or the deadline', () => {
  assert.equal(statesOf(defined(0, '10s', '5s'), called(1), called(12, 'failed'), called(20)), '1u 12d 20u 35-');
});

test('new settings of a push monitor move the end of its result, and leave the past', () => {
  assert.equal(statesOf(defined(0, '10s', '5s'), called(1), defined(4, '1h', '5s')), '1u 3606-');
  assert.equal(statesOf(defined(0, '10s', '5s'), called(1), defined(4, '10s', '1m')), '1u 71-');
  assert.equal(statesOf(defined(0, '1h', '5s'), called(1), defined(4, '10s', '5s')), '1u 16-');
  assert.equal(statesOf(defined(0, '1h', '5s'), called(1), defined(100, '10s', '5s')), '1u 100-');
  assert.equal(statesOf(defined(0, '10s', '5s'), called(1), defined(100, '1h', '5s')), '1u 16-');
});

test('a result that arrives after a newer one changes no state', () => {
  assert.equal(statesOf(defined(0, '10s', '5s'), called(12), { ...called(2, 'failed'), at: 13_000 }), '12u 27-');
});

test('a new URL ends the result of the old one, and another setting does not', () => {
  const polled = (second: number, words = {}) => ({ ...monitorDefined({ cron: '0 * * * *', ...words }), at: second * 1_000 });
  assert.equal(statesOf(polled(0), called(0), polled(20, { url: 'https://shop.example.com/ready' })), '0u 20-');
  assert.equal(statesOf(polled(0), called(0), polled(20, { timeout: '2s' })), '0u 3600-');
});

test('response times are those of successful checks only', () => {
  const failed = { ...monitorChecked('failed', { scheduledAt: 2_000, firstByteUs: 900_000 }), at: 2_000 };
  const [{ timings }] = openHoursOf(defined(0, '10s', '5s'), called(1), failed).tracks.values();
  assert.equal(phaseMeansMs(timings[0][1]).first_byte, 40);
});
