/** Starts with wrong and right system clocks, on virtual time: one test for each row of the table of `guarded-clock.ts`. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createGuardedClock } from '../../../src/engine/guarded-clock.ts';
import { likelyNow, virtualClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { silentLogger } from '../../../src/platform/logger.ts';
import { setDeadline } from '../../../src/projections/deadlines.ts';
import { initialState } from '../../../src/projections/state.ts';

const [hour, day, year] = [3_600_000, 86_400_000, 365 * 86_400_000];
const last = Date.UTC(2027, 0, 31);

function started(context, systemTime, { state = initialState(), ...options } = {}) {
  const folder = options.folder ?? mkdtempSync(join(tmpdir(), 'opengslb-guarded-'));
  context.after(() => rmSync(folder, { recursive: true, force: true }));
  const elapsed = virtualClock(0);
  const node = { systemTime, state, folder, observed: [], pass: (ms) => elapsed.moveTo(elapsed.now() + ms) };
  const time = {
    wall: () => node.systemTime + elapsed.now(),
    monotonic: elapsed.now,
    setTimeout: (callback, ms) => elapsed.schedule(elapsed.now() + Math.ceil(ms), callback),
    clear: (cancel) => cancel(),
  };
  const { clock, start } = createGuardedClock({ ...machine, time }, { lastEventAt: last, logger: silentLogger, ...options, folder });
  start({ state, waiting: { commands: 0 }, observe: (event) => node.observed.push(event) });
  return Object.assign(node, { clock, trust: clock.trust, lag: () => clock.systemNow() - clock.now() });
}

test('continues from the last event if the system time is before it, and confirms no other node', (context) => {
  const { clock, trust } = started(context, last - 3 * year);
  assert.deepEqual([clock.now(), trust.isPlausible()], [last, false]);
});

test('believes a downtime within the limit, and remembers its end at the next start', (context) => {
  const { clock, trust, folder } = started(context, last + 180 * day);
  assert.deepEqual([clock.now(), trust.isPlausible(), trust.resumedAt()], [last + 180 * day, true, last + 180 * day]);
  assert.equal(started(context, last + hour, { folder, lastEventAt: clock.now() }).trust.resumedAt(), last + 180 * day);
  assert.equal(started(context, last + 60_000).trust.resumedAt(), 0);
});

test('does not follow a clock that is years ahead while a peer contradicts it', async (context) => {
  const { clock, trust, pass } = started(context, last + 3 * year);
  for (let round = 1; round <= 3; round += 1) {
    await pass(10 * hour);
    trust.compare(last + round * 10 * hour);
  }
  assert.ok(clock.now() < last + 31 * hour);
  assert.deepEqual([trust.isPlausible(), trust.resumedAt()], [false, 0]);
});

test('catches up when a peer confirms the time, and records a stall', (context) => {
  const { clock, trust, lag, observed } = started(context, last + 3 * year);
  trust.compare(last + 3 * year + 5_000);
  assert.deepEqual([lag(), trust.resumedAt(), observed], [0, clock.now(), [{ type: 'node.stalled', data: { forMs: 3 * year } }]]);
});

test('catches up after a day without contradiction, counted from the last step', async (context) => {
  const node = started(context, last + 3 * year);
  await node.pass(2 * hour);
  node.systemTime += year;
  await node.pass(23 * hour);
  assert.ok(node.lag() > 3 * year);
  await node.pass(2 * hour);
  assert.equal(node.lag(), 0);
});

test('waits for the end of an override that was set since the start, but not of an older one', (context) => {
  const state = initialState();
  setDeadline(state.deadlines, 'override-expires', 'old', last + day);
  const { trust, lag } = started(context, last + 3 * year, { state });
  setDeadline(state.deadlines, 'override-expires', 'new', last + hour);
  trust.compare(last + 3 * year);
  assert.equal(lag(), 3 * year);
  setDeadline(state.deadlines, 'override-expires', 'new', null);
  trust.compare(last + 3 * year);
  assert.equal(lag(), 0);
});

test('leaves a time before this program existed, at a start and while it runs', async (context) => {
  assert.equal(started(context, last, { lastEventAt: 5_000 }).lag(), 0);
  const node = started(context, 5_000, { lastEventAt: 0 });
  node.systemTime = last;
  await node.pass(120_000);
  assert.equal(node.lag(), 0);
});

test('believes a downtime of up to 180 days, also without peers', (context) => {
  assert.equal(started(context, last + 180 * day).lag(), 0);
  assert.equal(started(context, last + 181 * day).lag(), 181 * day);
});

test('takes the time of a peer in place of a system time that its log contradicts', async (context) => {
  const { trust, pass } = started(context, last + 3 * year);
  let changes = 0;
  trust.onChange(() => (changes += 1));
  assert.deepEqual(trust.possibleTimes(last), [last + 3 * year, last]);
  trust.compare(last + 9 * day, 'ns2');
  await pass(5_000);
  trust.compare(last + 9 * day + 5_000, 'ns2');
  await pass(hour);
  assert.deepEqual([trust.possibleTimes(last + hour), changes], [[last + 9 * day + 5_000 + hour], 1]);
});

test('allows for the time of the last event and the time before a step, until the system time is confirmed', (context) => {
  const node = started(context, last + 10 * day);
  assert.equal(node.trust.earliestTime(), last);
  node.trust.compare(last + 10 * day, 'ns2');
  assert.equal(node.trust.earliestTime(), undefined);
  node.systemTime += year;
  node.clock.now();
  assert.equal(node.trust.earliestTime(), last + 10 * day);
});

test('still allows for the time of a lost peer after a step of a clock that is ahead', async (context) => {
  const wrong = last + 2 * hour;
  const node = started(context, wrong, { lastEventAt: wrong });
  node.trust.compare(last, 'ns2');
  node.systemTime -= 90_000;
  node.clock.now();
  await node.pass(60_000);
  assert.equal(node.trust.earliestTime(), last);
});

test('allows for the time of a peer that doubts it, which confirms nothing', (context) => {
  const { trust } = started(context, last);
  trust.noteDoubted(last - 10 * day);
  trust.noteDoubted(last);
  assert.equal(trust.earliestTime(), last - 10 * day);
});

test('without a log, covers the time of one peer too, and follows two', (context) => {
  const wrong = last + 3 * year;
  const { clock, trust } = started(context, wrong, { lastEventAt: 0 });
  trust.compare(last, 'ns2');
  assert.deepEqual(trust.possibleTimes(wrong), [wrong, wrong, last]);
  assert.equal(likelyNow(clock), wrong);
  trust.compare(last + 1, 'ns3');
  assert.deepEqual(trust.possibleTimes(wrong), [last, last + 1]);
  assert.equal(likelyNow(clock), last);
});

test('keeps a confirmed time against peers, and drops their times soon after a step, which may end a suspension', async (context) => {
  const node = started(context, last);
  node.trust.compare(last, 'ns2');
  node.trust.compare(last + year, 'ns3');
  assert.deepEqual(node.trust.possibleTimes(last), [last]);
  node.systemTime += 10 * day;
  node.clock.now();
  assert.deepEqual(node.trust.possibleTimes(last), [last]);
  await node.pass(11_000);
  assert.deepEqual(node.trust.possibleTimes(last), [last + 10 * day + 11_000, last]);
});
