import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configuration } from '../../../../../src/events/settings/configuration.ts';
import type { CheckResult, CheckTarget, Measured } from '../../../../../src/inputs/health/check.ts';
import { reasonOf, reasonOfCode } from '../../../../../src/inputs/health/failure-reasons.ts';
import { createHealthChecker, type HealthChecker } from '../../../../../src/inputs/health/health-checker.ts';
import { capacityProblems } from '../../../../../src/inputs/health/scheduling/capacity.ts';
import type { ScheduledCheck, ServerCheckResult } from '../../../../../src/inputs/health/shared-checks.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';

/** The behaviour of a backend during a check: its response time and health. */
interface Behaviour {
  readonly takesMs: number;
  readonly ok: boolean;
  /** Whether this process is stalled during the check. */
  readonly isStalled?: boolean;
  readonly error?: string;
  /** The part of `takesMs` in which it waits in a thread. */
  readonly waitedMs?: number;
  readonly hasThreadFailed?: true;
}
const live: Behaviour = { takesMs: 5, ok: true };
const dead: Behaviour = { takesMs: 1_000, ok: false };

/** Lets running work continue until cancelled checks have ended; no time passes. */
async function turn() {
  for (let round = 0; round < 3; round++) await new Promise((resolve) => setImmediate(resolve));
}

/** A health checker with scripted backends, identified by their ports. */
function world(maxConcurrent: number, behaviour: (port: number, at: number) => Behaviour) {
  const clock = virtualClock(0);
  const started: { readonly port: number; readonly at: number }[] = [];
  const cancelled: number[] = [];
  const running = new Set<string>();
  const recorded: ServerCheckResult[] = [];
  const most = { running: 0, timers: 0 };
  const discarded: number[] = [];
  let timers = 0;
  /** How late the checker's timers fire, as in a busy process. */
  const skew = { ms: 0 };
  const check = ({ port, path }: CheckTarget, signal: AbortSignal): Promise<Measured> => {
    const name = `${port}${path}`;
    assert.ok(!running.has(name), `the check of ${name} runs twice at once`);
    started.push({ port, at: clock.now() });
    running.add(name);
    most.running = Math.max(most.running, running.size);
    const { takesMs, ok, isStalled = false, error = 'no', waitedMs = 0, hasThreadFailed } = behaviour(port, clock.now());
    return new Promise((resolve) => {
      const end = (isOk: boolean) => {
        running.delete(name);
        signal.removeEventListener('abort', abort);
        resolve({
          ok: isOk,
          status: null,
          error: isOk ? null : error,
          dnsUs: null,
          connectUs: null,
          tlsUs: null,
          firstByteUs: null,
          totalUs: (takesMs - waitedMs) * 1_000,
          waitedMs,
          hasThreadFailed,
          isStalled,
        });
      };
      const cancel = clock.schedule(clock.now() + takesMs, () => end(ok));
      const abort = () => {
        cancel();
        cancelled.push(port);
        setImmediate(() => end(false));
      };
      signal.addEventListener('abort', abort);
    });
  };
  const validator = createHealthChecker({
    clock: {
      ...clock,
      schedule(at, wake) {
        timers += 1;
        most.timers = Math.max(most.timers, timers);
        const cancel = clock.schedule(at + skew.ms, () => {
          timers -= 1;
          wake();
        });
        return () => {
          timers -= 1;
          cancel();
        };
      },
    },
    checks: check,
    maxConcurrent,
    record: (validations) => recorded.push(...validations),
    discarded: () => discarded.push(clock.now()),
  });
  const startsOf = (port: number) => started.filter((start) => start.port === port).map((start) => start.at);
  return { clock, validator, started, cancelled, running, recorded, discarded, most, startsOf, skew };
}

function target(port: number, intervalMs = 1_000, path = '/'): ScheduledCheck {
  const address = '192.0.2.1';
  const how: CheckTarget = {
    type: 'tcp',
    address,
    port,
    timeoutMs: 1_000,
    path,
    method: 'GET',
    headers: {},
    expectedStatus: [],
    verifyTls: true,
  };
  return { service: 'app.example.com', address, port, intervalMs, check: how };
}
const targets = (count: number, intervalMs = 1_000) => Array.from({ length: count }, (_, index) => target(index + 1, intervalMs));

function counts<T>(values: readonly T[]): ReadonlyMap<T, number> {
  const counted = new Map<T, number>();
  for (const value of values) counted.set(value, (counted.get(value) ?? 0) + 1);
  return counted;
}

test('records a result, and starts the next check one interval after the last start', async () => {
  const { clock, validator, recorded, startsOf } = world(4, () => live);
  validator.setChecks([target(80)]);
  await clock.moveTo(3_500);
  assert.deepEqual(startsOf(80), [0, 1_000, 2_000, 3_000]);
  assert.equal(recorded.length, 4);
  assert.deepEqual(recorded[0], {
    service: 'app.example.com',
    address: '192.0.2.1',
    port: 80,
    ok: true,
    status: null,
    error: null,
    dnsUs: null,
    connectUs: null,
    tlsUs: null,
    firstByteUs: null,
    totalUs: 5_000,
  });
});

test('spreads many checks over shared ticks, and keeps each exactly one interval apart', async () => {
  const { clock, validator, started, startsOf } = world(Number.POSITIVE_INFINITY, () => live);
  await clock.moveTo(37);
  validator.setChecks(targets(400, 5_000));
  await clock.moveTo(25_000);
  const ticks = counts(started.slice(400).map(({ at }) => at));
  assert.deepEqual(new Set([...ticks].map(([at, checks]) => `${at % 100} ${checks}`)), new Set(['0 8', '0 16']));
  assert.deepEqual(startsOf(1), [37, 5_000, 10_000, 15_000, 20_000, 25_000]);
  assert.deepEqual(startsOf(400), [37, 1_400, 6_400, 11_400, 16_400, 21_400]);
});

test('keeps an interval that is no multiple of the longest tick', async () => {
  const { clock, validator, startsOf } = world(4, () => live);
  validator.setChecks([target(1, 1_250), target(2, 1_001)]);
  await clock.moveTo(3_800);
  assert.deepEqual([1, 2].map(startsOf), [
    [0, 1_250, 2_500, 3_750],
    [0, 1_001, 2_002, 3_003],
  ]);
});

test('starts a large number of checks in many turns of the event loop, without delay', async () => {
  const { clock, validator, started } = world(Number.POSITIVE_INFINITY, () => dead);
  validator.setChecks(targets(1_000));
  await turn();
  assert.equal(started.length, 64);
  await clock.moveTo(0);
  assert.equal(started.length, 1_000);
});

test('a check that exceeds the interval is followed immediately, and never runs twice at once', async () => {
  const { clock, validator, startsOf } = world(4, () => ({ takesMs: 700, ok: true }));
  validator.setChecks([target(80, 200)]);
  await clock.moveTo(2_500);
  assert.deepEqual(startsOf(80), [0, 700, 1_400, 2_100]);
});

test('checks many new targets in order, in half of the slots', async () => {
  const { clock, validator, started, most } = world(8, () => ({ takesMs: 10, ok: true }));
  validator.setChecks(targets(12, 60_000));
  await clock.moveTo(100);
  assert.deepEqual(
    started.map(({ port, at }) => [port, at]),
    targets(12).map(({ port }, index) => [port, Math.floor(index / 4) * 10]),
  );
  assert.equal(most.running, 4);
});

test('unresponsive servers take at most half of the slots, and others keep their interval', async () => {
  const isDead = (port: number) => port > 10;
  const { clock, validator, startsOf, started, most } = world(16, (port) => (isDead(port) ? dead : live));
  validator.setChecks(targets(10, 200));
  await clock.moveTo(1_000);
  validator.setChecks([...targets(10, 200), ...targets(210, 200).slice(10)]);
  await clock.moveTo(61_000);
  for (let port = 1; port <= 10; port++) {
    const starts = startsOf(port).slice(1);
    assert.deepEqual(
      starts,
      starts.map((_, index) => (starts[0] as number) + index * 200),
    );
    assert.equal(starts.length, 305);
  }
  assert.ok(most.running <= 16);
  // Eight at a time, a second each, in turn: each of the 200 once in 25 s.
  const round = started.filter(({ port, at }) => isDead(port) && at >= 1_000 && at < 26_000).map(({ port }) => port);
  assert.deepEqual([round.length, new Set(round).size], [200, 200]);
});

test('a recovered backend returns to the proven lane', async () => {
  const { clock, validator, startsOf } = world(4, (port, at) => (port > 1 || at < 5_000 ? dead : live));
  validator.setChecks(targets(20, 200));
  await clock.moveTo(60_000);
  const starts = startsOf(1);
  const recovered = starts.find((at) => at >= 5_000) as number;
  const after = starts.filter((at) => at >= recovered);
  assert.deepEqual(
    after,
    after.map((_, index) => recovered + index * 200),
  );
});

test('keeps the schedule of unchanged checks, and starts new and changed ones immediately', async () => {
  const { clock, validator, startsOf } = world(8, () => live);
  validator.setChecks([target(1), target(2), target(3)]);
  await clock.moveTo(1_500);
  validator.setChecks([target(1), target(2, 1_000, '/other'), target(4)]);
  await clock.moveTo(3_200);
  assert.deepEqual([1, 2, 3, 4].map(startsOf), [
    [0, 1_000, 2_000, 3_000],
    [0, 1_000, 1_500, 2_500],
    [0, 1_000],
    [1_500, 2_500],
  ]);
});

test('cancels a running check whose target is removed or changed', async () => {
  const { clock, validator, startsOf, cancelled, recorded } = world(8, () => dead);
  validator.setChecks([target(1), target(2), target(3)]);
  await clock.moveTo(500);
  validator.setChecks([target(2, 1_000, '/other'), target(3)]);
  await turn();
  await clock.moveTo(1_600);
  assert.deepEqual(cancelled, [1, 2]);
  assert.deepEqual([1, 2, 3].map(startsOf), [[0], [0, 500, 1_500], [0, 1_000]]);
  assert.deepEqual(
    recorded.map(({ port }) => port),
    [3, 2],
  );
});

test('treats a backend as new if it returns while its old check ends', async () => {
  const { clock, validator, startsOf, recorded } = world(8, () => dead);
  validator.setChecks([target(1)]);
  await clock.moveTo(1_500);
  validator.setChecks([]);
  assert.deepEqual(await validator.checkNow(({ port }) => port === 1), []);
  validator.setChecks([target(1)]);
  assert.deepEqual(startsOf(1), [0, 1_000]);
  await turn();
  await clock.moveTo(2_600);
  assert.deepEqual(startsOf(1), [0, 1_000, 1_500, 2_500]);
  assert.equal(recorded.length, 2);
});

test('a backend with a changed target returns to the lane of unchecked servers', async () => {
  const { clock, validator, startsOf } = world(4, () => live);
  validator.setChecks(targets(4));
  await clock.moveTo(500);
  validator.setChecks(targets(4).map(({ port }) => target(port, 1_000, '/other')));
  await clock.moveTo(600);
  assert.deepEqual(
    [1, 2, 3, 4].map((port) => startsOf(port)[1]),
    [500, 500, 505, 505],
  );
});

test('a check on demand runs before scheduled ones, and resolves with the recorded result', async () => {
  const { clock, validator, startsOf, recorded } = world(2, () => dead);
  validator.setChecks(targets(30, 60_000));
  await clock.moveTo(500);
  const answer = validator.checkNow(({ port }) => port === 30);
  await clock.moveTo(2_100);
  const validations = await answer;
  assert.deepEqual(startsOf(30), [1_000]);
  assert.deepEqual(
    validations.map(({ port, ok }) => [port, ok]),
    [[30, false]],
  );
  assert.ok(recorded.includes(validations[0] as ServerCheckResult));
});

test('a check on demand starts immediately, and the schedule stays', async () => {
  const { clock, validator, startsOf } = world(4, () => ({ takesMs: 200, ok: true }));
  validator.setChecks([target(1), target(2)]);
  await clock.moveTo(900);
  const answer = validator.checkNow();
  await clock.moveTo(2_000);
  assert.equal((await answer).length, 2);
  assert.deepEqual(startsOf(1), [0, 900, 1_100, 2_000]);
});

test('a check on demand during a running check starts another one, for all callers', async () => {
  const { clock, validator, startsOf, recorded } = world(4, () => dead);
  validator.setChecks([target(1, 60_000)]);
  await clock.moveTo(500);
  const answers = Promise.all([validator.checkNow(), validator.checkNow()]);
  await clock.moveTo(2_500);
  assert.deepEqual(startsOf(1), [0, 1_000]);
  assert.deepEqual(await answers, [[recorded[1]], [recorded[1]]]);
});

test('a check on demand omits removed backends, and returns the new result of changed ones', async () => {
  const { clock, validator, recorded } = world(8, () => dead);
  validator.setChecks([target(1, 60_000), target(2, 60_000), target(3, 60_000)]);
  await clock.moveTo(500);
  const runsAlready = validator.checkNow();
  await clock.moveTo(1_100);
  const waitsNoMore = validator.checkNow(({ port }) => port === 1);
  validator.setChecks([target(2, 60_000, '/other'), target(3, 60_000)]);
  await turn();
  await clock.moveTo(3_500);
  assert.deepEqual(await waitsNoMore, []);
  assert.deepEqual(
    (await runsAlready).map(({ port }) => port),
    [2, 3],
  );
  assert.deepEqual(
    recorded.map(({ port }) => port),
    [1, 2, 3, 3, 2],
  );
});

test('never records a failure for lack of file descriptors, and repeats the check after the interval', async () => {
  const error = reasonOf(Object.assign(new Error(), { code: 'EMFILE' }));
  const { clock, validator, startsOf, recorded, discarded } = world(4, () => ({ takesMs: 0, ok: false, error }));
  validator.setChecks([target(1)]);
  await clock.moveTo(4_500);
  assert.deepEqual(startsOf(1), [0, 1_000, 2_000, 3_000, 4_000]);
  assert.deepEqual([recorded, discarded.length], [[], 5]);
  const answer = validator.checkNow();
  await clock.moveTo(4_600);
  assert.equal((await answer)[0]?.error, error);
});

test('discards a failure during a stall and repeats the check immediately', async () => {
  const { clock, validator, startsOf, recorded, discarded } = world(4, (_, at) => (at < 1_500 ? { ...dead, isStalled: true } : live));
  validator.setChecks([target(1)]);
  const answer = validator.checkNow();
  await clock.moveTo(3_500);
  assert.deepEqual(
    [startsOf(1), discarded],
    [
      [0, 1_000, 2_000, 3_000],
      [1_000, 2_000],
    ],
  );
  assert.deepEqual(await answer, [recorded[0]]);
  assert.deepEqual(
    recorded.map(({ ok }) => ok),
    [true, true],
  );
  assert.ok(!('isStalled' in (recorded[0] as ServerCheckResult)));
});

test('repeats a discarded check before those that wait for a slot', async () => {
  const behaviour = (port: number, at: number) => {
    if (port !== 1) return dead;
    return at === 0 ? { ...dead, isStalled: true } : live;
  };
  const { clock, validator, startsOf } = world(2, behaviour);
  validator.setChecks([1, 2, 3, 4].map((port) => target(port)));
  await clock.moveTo(1_500);
  assert.deepEqual(startsOf(1), [0, 1_000]);
});

test('records a success during a stall', async () => {
  const { clock, validator, recorded, discarded } = world(4, () => ({ ...live, isStalled: true }));
  validator.setChecks([target(1)]);
  await clock.moveTo(3_500);
  assert.deepEqual([recorded.length, discarded.length], [4, 0]);
});

test('records failures if the process always stalls', async () => {
  const { clock, validator, recorded, discarded } = world(4, (_, at) => ({ ...dead, isStalled: at !== 10_000 }));
  validator.setChecks([target(1)]);
  await clock.moveTo(14_500);
  assert.deepEqual(discarded, [1_000, 2_000, 12_000, 13_000]);
  assert.equal(recorded.length, 10);
});

/** A backend of another service at port 80, with the same check unless the path differs. */
const named = (service: string, path = '/', intervalMs = 1_000): ScheduledCheck => ({ ...target(80, intervalMs, path), service });
const servicesOf = (validations: readonly ServerCheckResult[]) => validations.map(({ service }) => service);

test('shares one check between backends with the same target and settings', async () => {
  const { clock, validator, startsOf, recorded } = world(4, () => live);
  const names = Array.from({ length: 300 }, (_, index) => `n${index}.example.com`);
  validator.setChecks(names.map((name) => named(name)));
  await clock.moveTo(1_500);
  assert.deepEqual(startsOf(80), [0, 1_000]);
  assert.deepEqual(servicesOf(recorded), [...names, ...names]);
  assert.equal(validator.distinctChecks().length, 1);
});

test('does not share checks with another path, header or interval', async () => {
  const { clock, validator, started, recorded } = world(8, () => live);
  const withHeader = named('header.example.com');
  validator.setChecks([
    ...[named('a.example.com'), named('b.example.com'), named('path.example.com', '/other')],
    { ...withHeader, check: { ...withHeader.check, path: '/header', headers: { 'x-check': '1' } } },
    { ...withHeader, service: 'c.example.com', check: { ...withHeader.check, path: '/header', headers: { 'x-check': '2' }, port: 81 } },
  ]);
  await clock.moveTo(500);
  assert.deepEqual([started.length, recorded.length], [4, 5]);
});

test('keeps each interval with a separate check', async () => {
  const { clock, validator, recorded } = world(8, (_, at) => ({ takesMs: at === 0 ? 0 : 5, ok: true }));
  validator.setChecks([named('often.example.com', '/a'), named('seldom.example.com', '/b', 3_000)]);
  await clock.moveTo(6_500);
  const count = (name: string) => servicesOf(recorded).filter((service) => service === name).length;
  assert.deepEqual([count('often.example.com'), count('seldom.example.com')], [7, 3]);
});

test('records a shared check for the backends that share it when it ends', async () => {
  const { clock, validator, cancelled, startsOf, recorded } = world(4, () => dead);
  validator.setChecks([named('a.example.com'), named('b.example.com'), named('changed.example.com')]);
  await clock.moveTo(500);
  validator.setChecks([named('a.example.com'), named('changed.example.com', '/other'), named('new.example.com')]);
  await clock.moveTo(1_100);
  assert.deepEqual(servicesOf(recorded), ['a.example.com', 'new.example.com']);
  assert.deepEqual([cancelled, startsOf(80).slice(0, 2)], [[], [0, 500]]);
});

test('runs a waiting check immediately when a backend joins it', async () => {
  const { clock, validator, startsOf } = world(4, () => live);
  validator.setChecks([named('a.example.com')]);
  await clock.moveTo(400);
  validator.setChecks([named('a.example.com'), named('b.example.com')]);
  await clock.moveTo(1_500);
  assert.deepEqual(startsOf(80), [0, 400, 1_400]);
});

test('a check on demand resolves with one backend, and is recorded for all that share it', async () => {
  const { clock, validator, recorded } = world(4, () => live);
  validator.setChecks([named('a.example.com'), named('b.example.com')]);
  await clock.moveTo(400);
  const answer = validator.checkNow(({ service }) => service === 'b.example.com');
  await clock.moveTo(500);
  assert.deepEqual(servicesOf(await answer), ['b.example.com']);
  assert.deepEqual(servicesOf(recorded.slice(2)), ['a.example.com', 'b.example.com']);
});

test('limits a shared check to a thousand backends', async () => {
  const { clock, validator, startsOf, recorded } = world(2, () => live);
  validator.setChecks(Array.from({ length: 2_500 }, (_, index) => named(`n${index}.example.com`)));
  await clock.moveTo(500);
  assert.deepEqual([startsOf(80), recorded.length], [[0, 5, 10], 2_500]);
});

/** Four workers with 100 ms per request: forty responses per second, in order; a request times out after a second. */
function slowServer() {
  const freeAt = [0, 0, 0, 0];
  return (_: number, at: number): Behaviour => {
    const worker = freeAt.indexOf(Math.min(...freeAt));
    const doneAt = Math.max(at, freeAt[worker] as number) + 100;
    freeAt[worker] = doneAt;
    return doneAt - at > 1_000 ? dead : { takesMs: doneAt - at, ok: true };
  };
}
const paths = (count: number, of = '') =>
  Array.from({ length: count }, (_, index) => named(`n${index}.example.com`, `/${of}${index}`, 10_000));

test('three hundred different checks do not overload one server', async () => {
  const { clock, validator, recorded, started } = world(256, slowServer());
  validator.setChecks(paths(300));
  await clock.moveTo(11_000);
  assert.equal(recorded.length >= 300, true, `${recorded.length} of 300 in the first round`);
  assert.ok(started.filter(({ at }) => at < 100).length <= 10);
  await clock.moveTo(40_000);
  // Checks that are all due at once, as after a pause.
  const all = validator.checkNow();
  await clock.moveTo(60_000);
  assert.equal((await all).length, 300);
  validator.setChecks(paths(300, 'changed'));
  await clock.moveTo(90_000);
  assert.deepEqual(
    recorded.filter(({ ok }) => !ok),
    [],
  );
});

test('spreads the first checks of one server over the interval', async () => {
  const { clock, validator, started } = world(256, () => live);
  validator.setChecks(paths(300));
  await clock.moveTo(10_000);
  const seconds = Array.from({ length: 10 }, (_, second) => started.filter(({ at }) => Math.floor(at / 1_000) === second).length);
  assert.deepEqual([seconds[0], ...new Set(seconds.slice(1, 9))], [33, 30]);
  assert.equal(started.filter(({ at }) => at === 0).length, 4);
});

for (const [count, intervalMs] of [
  [2_000, 2_500],
  [100, 30_000],
] as const) {
  test(`detects a failed server with ${count} different checks within two intervals and one timeout`, async () => {
    const failsAt = intervalMs + 1_010;
    const { clock, validator, recorded } = world(Number.POSITIVE_INFINITY, (_, at) => (at < failsAt ? live : dead));
    validator.setChecks(paths(count).map((each) => ({ ...each, intervalMs })));
    await clock.moveTo(failsAt + 2 * intervalMs + 1_000);
    const failures = counts(servicesOf(recorded.filter(({ ok }) => !ok)));
    assert.equal([...failures.values()].filter((each) => each >= 2).length, count);
  });
}

const causesOf = ({ delays }: HealthChecker) => delays().map(({ cause }) => cause);

test('reports checks that wait for a slot, until a minute after the last late one', async () => {
  const { clock, validator } = world(2, (_, at) => (at < 10_000 ? { ...dead, takesMs: 4_000 } : live));
  validator.setChecks(targets(3, 5_000));
  await clock.moveTo(1_000);
  assert.deepEqual(validator.delays(), []);
  await clock.moveTo(3_000);
  assert.deepEqual(validator.delays(), [{ cause: 'slots', delayMs: 3_000, subject: '192.0.2.1:2' }]);
  await clock.moveTo(70_000);
  assert.deepEqual(causesOf(validator), ['slots']);
  await clock.moveTo(73_000);
  assert.deepEqual(validator.delays(), []);
});

for (const [name, checks, behaviour, causes] of [
  ['the window of an endpoint', paths(300), { takesMs: 600, ok: true }, ['endpoint']],
  ['a lack of resources', targets(1), { takesMs: 0, ok: false, error: 'this machine has too many open files' }, ['resources']],
  ['results that are discarded after a stall', targets(1), { ...dead, takesMs: 3_000, isStalled: true }, ['busy']],
  ['nothing if checks take longer than their interval', targets(1), { ...dead, takesMs: 3_000 }, []],
] as const) {
  test(`reports as cause of late checks ${name}`, async () => {
    const { clock, validator } = world(Number.POSITIVE_INFINITY, () => behaviour);
    validator.setChecks(checks);
    await clock.moveTo(10_000);
    assert.deepEqual(causesOf(validator), causes);
  });
}

test('reports a missing permission to ping as such', async () => {
  const error = reasonOfCode('OPENGSLB_ICMP_NOT_PERMITTED');
  const { clock, validator } = world(Number.POSITIVE_INFINITY, () => ({ takesMs: 0, ok: false, error }));
  validator.setChecks(targets(1));
  await clock.moveTo(10_000);
  assert.equal(validator.delays()[0].withoutIcmp, error);
});

test('reports a busy process, but not during the first checks', async () => {
  const { clock, validator, skew } = world(Number.POSITIVE_INFINITY, () => live);
  skew.ms = 3_000;
  validator.setChecks(targets(100, 10_000));
  skew.ms = 0;
  await clock.moveTo(4_000);
  assert.deepEqual(causesOf(validator), []);
  skew.ms = 2_000;
  await clock.moveTo(10_000);
  assert.deepEqual(causesOf(validator), ['busy']);
});

test('reports checks that wait in their thread, but not the first ones', async () => {
  const { clock, validator } = world(Number.POSITIVE_INFINITY, () => ({ takesMs: 2_005, waitedMs: 2_000, ok: true }));
  validator.setChecks(targets(1, 10_000));
  await clock.moveTo(9_000);
  assert.deepEqual(causesOf(validator), []);
  await clock.moveTo(13_000);
  assert.deepEqual(causesOf(validator), ['busy']);
});

test('names a thread that failed as the cause of the checks that it delayed', async () => {
  const { clock, validator } = world(Number.POSITIVE_INFINITY, () => ({
    takesMs: 2_005,
    waitedMs: 2_000,
    hasThreadFailed: true,
    ok: true,
  }));
  validator.setChecks(targets(1, 10_000));
  await clock.moveTo(13_000);
  assert.deepEqual(causesOf(validator), ['thread']);
});

test('no check is late with the max_concurrent that a configuration is advised to use', async () => {
  const servers = targets(1_000).map(({ service, address, port }) => ({ service, address, port }));
  const validation = { check_interval: '5s', check_timeout: '1s', max_concurrent: 256 };
  const [problem] = capacityProblems(configuration.parse({ overwatch: { validation }, regions: [{ name: 'r', servers }] }), 65_536);
  const { clock, validator, started } = world(Number(problem?.remedy?.split(' ').at(-1)), (_, at) => (at < 5_000 ? live : dead));
  validator.setChecks(targets(1_000, 5_000));
  await clock.moveTo(16_000);
  assert.deepEqual(new Set(started.filter(({ at }) => at >= 5_000).map(({ at }) => at % 100)), new Set([0]));
  assert.equal(started.filter(({ at }) => at >= 10_000 && at < 15_000).length, 1_000);
  assert.deepEqual(validator.delays(), []);
});

for (const [name, more, regionFailures] of [
  ['retries', {}, undefined],
  ['retries and rechecks', { recheck_region_after: 3 }, 3],
] as const) {
  test(`no check is late with the advised max_concurrent and ${name}`, async () => {
    const retries = { intervalMs: 1_000, thresholds: { failure: 3, success: 2 }, region: 'r', regionFailures };
    const fleet = targets(1_000, 10_000).map((each, index) => ({ ...each, address: `10.0.${index >> 8}.${index & 255}`, retries }));
    const servers = fleet.map(({ service, address, port }) => ({ service, address, port }));
    const validation = { check_interval: '10s', check_timeout: '1s', retry_interval: '1s', max_concurrent: 16, ...more };
    const [problem] = capacityProblems(configuration.parse({ overwatch: { validation }, regions: [{ name: 'r', servers }] }), 65_536);
    const { clock, validator } = world(Number(problem?.remedy?.split(' ').at(-1)), (_, at) => (at < 30_000 ? live : dead));
    validator.setChecks(fleet);
    await clock.moveTo(60_000);
    assert.deepEqual(validator.delays(), []);
  });
}

test('stop cancels running checks and waits for their end', async () => {
  const { clock, validator, running, recorded, cancelled, started } = world(4, () => dead);
  validator.setChecks(targets(5));
  await clock.moveTo(500);
  const asked = validator.checkNow();
  const stopped = validator.stop();
  assert.deepEqual(cancelled, [1, 2]);
  await stopped;
  assert.equal(running.size, 0);
  assert.deepEqual(await asked, []);
  await validator.stop();
  validator.setChecks(targets(5));
  assert.deepEqual(await validator.checkNow(), []);
  await clock.moveTo(10_000);
  assert.deepEqual([recorded.length, started.length], [0, 2]);
});

test('accepts a changed list of checks while a result is recorded', async () => {
  const { clock, validator, recorded, startsOf } = world(4, () => live);
  const push = recorded.push.bind(recorded);
  recorded.push = (validation) => {
    validator.setChecks([target(2)]);
    return push(validation);
  };
  validator.setChecks([target(1)]);
  await clock.moveTo(1_500);
  assert.deepEqual([startsOf(1), startsOf(2)], [[0], [5, 1_000]]);
});

test('continues if the clock does not advance', async () => {
  let wake = () => {};
  let count = 0;
  const result: CheckResult = {
    ok: true,
    status: null,
    error: null,
    dnsUs: null,
    connectUs: null,
    tlsUs: null,
    firstByteUs: null,
    totalUs: 1,
  };
  const check = () => Promise.resolve(result);
  const validator = createHealthChecker({
    clock: {
      ...virtualClock(0),
      schedule(_at, due) {
        wake = due;
        return () => {};
      },
    },
    checks: check,
    maxConcurrent: 2,
    record: () => (count += 1),
  });
  validator.setChecks([target(1)]);
  for (let turns = 1; turns <= 3; turns++) {
    await turn();
    assert.equal(count, turns);
    wake();
  }
});

test('checks ten thousand backends with one timer and limited concurrency', async () => {
  const { clock, validator, started, most, recorded } = world(256, (port) => (port % 100 === 0 ? dead : live));
  validator.setChecks(targets(10_000, 1_800_000));
  await clock.moveTo(3_600_000);
  assert.ok(started.length >= 20_000 && started.length <= 30_000, `${started.length}`);
  assert.ok(recorded.length >= 20_000);
  assert.equal(most.timers, 1);
  assert.ok(most.running <= 256);
  await validator.stop();
});
