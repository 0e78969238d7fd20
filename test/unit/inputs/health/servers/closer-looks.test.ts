import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createCloserLooks } from '../../../../../src/inputs/health/servers/closer-looks.ts';
import { validationTargets } from '../../../../../src/inputs/health/servers/scheduled-checks.ts';
import { createUsualTimes } from '../../../../../src/inputs/health/servers/usual-times.ts';
import { createSharedChecks } from '../../../../../src/inputs/health/shared-checks.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { backendKey } from '../../../../../src/projections/agents/claims.ts';
import { a, app, b, c, checked, oneDomain, overridden } from '../../../../support/given.ts';
import { detecting, illInstallation } from '../../../../support/ill-servers.ts';

const d = '192.0.2.4';

/** `respond` gives the milliseconds and the outcome of a request. A request that takes too long fails at its timeout. */
function looking(servers, respond, { validation = {}, logError = undefined, openMax = 256 } = {}) {
  const { state, record, pass } = illInstallation(oneDomain(servers, {}, detecting(validation)));
  const time = virtualClock(state.at);
  let stalledUntil = 0;
  function schedule(at, callback) {
    let cancel = time.schedule(at, () => (time.now() < stalledUntil ? (cancel = schedule(stalledUntil, callback)) : callback()));
    return () => cancel();
  }
  const clock = { ...time, schedule };
  const targets = validationTargets(state, () => new Map())();
  const shared = createSharedChecks({ clock, left() {}, removed() {} });
  shared.replace(targets);
  const [started, events] = [[], []];
  const check = (target) =>
    new Promise((resolve) => {
      started.push(target.address);
      const [ms, ok, words] = respond(target.address);
      const afterMs = Math.min(ms, target.timeoutMs);
      const { data } = checked(target.address, ok && ms < target.timeoutMs ? 'ok' : 'failed', { totalUs: 1_000 * afterMs, ...words });
      const dueAt = clock.now() + afterMs;
      clock.schedule(dueAt, () => resolve({ ...data, totalUs: data.totalUs + 1_000 * (clock.now() - dueAt) }));
    });
  const observe = (...observed) => {
    events.push(...observed.map(({ data }) => data));
    record(...observed);
  };
  const checkOf = (server) => shared.backends.get(backendKey(server))?.check;
  const engine = { state, observe, logError };
  const looks = createCloserLooks({
    engine,
    clock,
    checks: check,
    checkOf,
    targets: () => targets,
    openMax,
    recordLater() {},
  });
  return {
    started,
    /** The process does not run for this time, so all its timers fire late. */
    stall(ms) {
      stalledUntil = clock.now() + ms;
    },
    events,
    record,
    count: (address) => started.filter((each) => each === address).length,
    scheduled(address, outcome, totalUs = 1_000, words = {}) {
      const event = checked(address, outcome, { totalUs, ...words });
      const counts = looks.notice([event.data], checkOf(event.data));
      record(event);
      return counts;
    },
    async wait(seconds) {
      for (let step = 0; step < 20 * seconds; step += 1) {
        await clock.moveTo(clock.now() + 50);
        pass(50);
        for (let turn = 0; turn < 3; turn += 1) await undefined;
      }
    },
  };
}

const well = () => [1, true];
const timedOut = { status: null, error: 'no answer within 5s (waiting for the answer)' };

describe('a closer look', () => {
  it('counts no response as slow that only waited for this process, but one that is slow by itself', async () => {
    const node = looking([a, b], (address) => [address === a ? 300 : 2_500, true]);
    for (const address of [a, b]) node.scheduled(address, 'ok', 300_000);
    node.scheduled(a, 'failed');
    node.scheduled(a, 'ok', 300_000);
    for (let turn = 0; turn < 10; turn += 1) {
      await node.wait(1.35);
      node.stall(900);
      await node.wait(0.9);
    }
    const slow = node.events.filter(({ totalUs }) => totalUs > 900_000).map(({ address }) => address);
    assert.deepEqual(new Set(slow), new Set([b]));
    const [ofOwnDelay, ofServer] = [1_000_000, 3_000_000].map((totalUs) => {
      const before = node.count(a);
      return { counts: node.scheduled(a, 'ok', totalUs), repetitions: node.count(a) - before };
    });
    assert.deepEqual([ofOwnDelay, ofServer.repetitions], [{ counts: false, repetitions: 0 }, 1]);
  });

  it('checks the server and two siblings every second for 30 s after a failure', async () => {
    const node = looking([a, b, c, d], well);
    node.scheduled(b, 'ok');
    await node.wait(2);
    assert.deepEqual(node.started, []);
    node.scheduled(b, 'failed');
    await node.wait(40);
    assert.deepEqual([a, b, c, d].map(node.count), [0, 30, 30, 30]);
  });

  it('follows a slow check, but not a distant one, also at a short interval', async () => {
    const node = looking([a, b], well, { validation: { check_interval: '1s' } });
    for (const totalUs of [400_000, 900_000]) node.scheduled(a, 'ok', totalUs);
    await node.wait(1);
    assert.deepEqual(node.started, []);
    node.scheduled(a, 'ok', 3_000_000);
    await node.wait(1);
    assert.deepEqual([node.started, node.events[0].usualUs], [[a, b], 400_000]);
  });

  it('waits beyond the timeout, with one check open at a time', async () => {
    const node = looking([a, b], (address) => [address === a ? 7_000 : 1, true]);
    node.scheduled(a, 'failed', 5e6, timedOut);
    await node.wait(15);
    const late = node.events.filter((each) => each.late).map(({ address }) => address);
    assert.deepEqual([node.count(a), late], [3, [a, a]]);
  });

  it('ends at a dead server, and begins again when it returns', async () => {
    let hasReturned = false;
    const node = looking([a, b], (address) => [1, address !== a || hasReturned]);
    node.scheduled(a, 'failed');
    await node.wait(40);
    const before = node.count(a);
    node.scheduled(a, 'failed');
    await node.wait(5);
    assert.equal(node.count(a), before);
    hasReturned = true;
    node.scheduled(a, 'ok');
    await node.wait(1);
    assert.equal(node.count(a), before + 1);
  });

  for (const [sibling, response, stage, expected] of [
    ['late', [7_000, true], 'waiting for the answer', 1],
    ['dead', [1, false], 'waiting for the answer', 1],
    ['well', [1, true], 'waiting for the answer', 0],
    ['late', [7_000, true], 'connecting', 0],
  ]) {
    it(`is taken ${expected} times at a dead server that times out while ${stage}, beside a ${sibling} sibling`, async () => {
      const node = looking([a, b], (address) => (address === a ? [1, false] : response));
      node.scheduled(a, 'failed');
      if (sibling !== 'well') node.scheduled(b, 'failed', 1_000, sibling === 'late' ? timedOut : {});
      await node.wait(45);
      const before = node.count(a);
      const firstByteUs = stage === 'connecting' ? null : 5e6;
      node.scheduled(a, 'failed', 5e6, { status: null, error: `no answer within 5s (${stage})`, firstByteUs });
      await node.wait(20);
      assert.equal(node.count(a) - before, expected);
    });
  }

  it('leaves half of the open looks to living servers when many dead servers hang', async () => {
    let responseMs = 1;
    const node = looking([a, b, c, d], () => [responseMs, false], { openMax: 4 });
    for (const address of [a, b, c, d]) node.scheduled(address, 'failed');
    await node.wait(45);
    const before = node.started.length;
    responseMs = 60_000;
    for (const address of [a, b, c, d]) node.scheduled(address, 'failed', 5e6, timedOut);
    await node.wait(5);
    assert.equal(node.started.length - before, 2);
  });

  it('is not taken at a drained server, without the setting, or without a disk', async () => {
    const nodes = [{}, { validation: { outlier_detection: false } }, { logError: new Error('full') }].map((each) =>
      looking([a, b], well, each),
    );
    nodes[0].record(overridden(a, 'drain'));
    for (const node of nodes) {
      node.scheduled(a, 'failed');
      await node.wait(2);
      assert.deepEqual(node.started, []);
    }
  });

  it('slows down at a server that keeps failing in part', async () => {
    let requests = 0;
    const node = looking([a], () => [1, requests++ % 2 === 0]);
    node.scheduled(a, 'failed');
    await node.wait(300);
    const before = node.count(a);
    await node.wait(60);
    assert.deepEqual([before, node.count(a) - before], [281, 20]);
  });

  it('leaves time between expensive checks, and omits those that would delay a scheduled one', async () => {
    const node = looking([a, b], (address) => [address === a ? 2_000 : 3_000, true]);
    node.scheduled(a, 'ok', 2_000_000);
    node.scheduled(b, 'ok', 3_000_000);
    node.scheduled(a, 'failed');
    await node.wait(30);
    assert.deepEqual([a, b].map(node.count), [4, 0]);
  });

  it('ends at a rate limit, whose status then counts as no failure', async () => {
    const limited = { status: 429 };
    const [node, unseen] = [1, 2].map(() => looking([a, b], (address) => [1, address === b, address === a && limited]));
    node.scheduled(a, 'failed');
    await node.wait(10);
    node.scheduled(b, 'failed');
    await node.wait(10);
    assert.deepEqual([node.started, node.events.map(({ address }) => address)], [[a, b], [b]]);
    assert.deepEqual(
      [node, unseen].map((each) => each.scheduled(a, 'failed', 1_000, limited)),
      [false, true],
    );
  });

  it('makes a scheduled failure wait, unless one failure removes the server', async () => {
    const nodes = [2, 1].map((failure_threshold) => looking([a, b], well, { validation: { failure_threshold } }));
    for (const node of nodes) {
      node.scheduled(a, 'failed');
      await node.wait(3);
    }
    assert.deepEqual(
      nodes.map((node) => node.scheduled(b, 'failed')),
      [false, true],
    );
  });

  it('shares a budget with all others, in turn', async () => {
    const servers = Array.from({ length: 250 }, (_, index) => `198.51.100.${index + 1}`);
    const node = looking(servers, well);
    for (const address of servers) node.scheduled(address, 'failed');
    await node.wait(5);
    assert.deepEqual([node.started.length, new Set(servers.map(node.count))], [500, new Set([2])]);
  });
});

describe('the usual time', () => {
  const target = { service: app };
  function usualAfter(firstUs, thenUs, minutes) {
    const times = createUsualTimes();
    times.add(target, firstUs, 0, () => undefined);
    let isSlow = false;
    for (let at = 5_000; at <= minutes * 60_000; at += 5_000) isSlow = times.add(target, thenUs, at, () => undefined);
    return { isSlow, usualUs: times.get(target) };
  }

  it('follows a lasting change within an hour, unless that is as bad as a failure', () => {
    assert.deepEqual(
      [usualAfter(10_000, 900_000, 5), usualAfter(10_000, 900_000, 60), usualAfter(10_000, 3_000_000, 600)].map(({ isSlow }) => isSlow),
      [true, false, true],
    );
  });

  it('forgets a slow first check within minutes', () => {
    assert.ok(usualAfter(2_000_000, 10_000, 5).usualUs < 20_000);
  });

  it('begins with the recorded one', () => {
    assert.equal(
      createUsualTimes().add(target, 3_000_000, 0, () => 10_000),
      true,
    );
  });
});
