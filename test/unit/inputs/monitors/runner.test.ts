/** The checks of monitors by a virtual clock: one test for each row of the table of `runner.ts`, and the change of leases. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewEventOf } from '../../../../src/events/event.ts';
import type { FullResult } from '../../../../src/inputs/health/check.ts';
import { lateMsMax, type ScheduledMonitor } from '../../../../src/inputs/monitors/monitor-scheduler.ts';
import { createRunner, type RunnerTerm } from '../../../../src/inputs/monitors/runner.ts';
import { checkTargetOfMonitor } from '../../../../src/inputs/monitors/scheduled-monitors.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { intervalMsOf, scheduleOf } from '../../../../src/projections/monitors/schedule.ts';
import { monitor, monitorChecked } from '../../../support/given-monitors.ts';

const { monitor: _monitor, scheduledAt: _scheduled, startedAt: _started, token: _token, ...success } = monitorChecked('ok').data;
const begin = Date.UTC(2026, 0, 1);
const firstTerm: RunnerTerm = { token: 1, beganAt: begin };

interface Behaviour extends Partial<FullResult> {
  readonly takesMs?: number;
}

/** A runner whose checks take 5 ms and succeed, where nothing else is said. */
function world({ maxConcurrent = 8, behaviour = () => ({}) }: { maxConcurrent?: number; behaviour?: (id: string) => Behaviour } = {}) {
  const clock = virtualClock(begin);
  const events: NewEventOf<'monitor.checked' | 'monitor.missed'>[] = [];
  const running = new Set<string>();
  const runner = createRunner({
    clock,
    maxConcurrent,
    record: (event) => events.push(event),
    checks: ({ address }, signal) => {
      assert.ok(!running.has(address), `the check of ${address} runs twice at once`);
      running.add(address);
      const { takesMs = 5, ...result } = behaviour(address);
      return new Promise((resolve) => {
        const end = (more: Partial<FullResult>) => {
          running.delete(address);
          signal.removeEventListener('abort', abort);
          resolve({ ...success, ...result, ...more });
        };
        const cancel = clock.schedule(clock.now() + takesMs, () => end({}));
        const abort = () => {
          cancel();
          end({ ok: false, error: 'cancelled' });
        };
        signal.addEventListener('abort', abort);
      });
    },
  });
  /** `monitor 1000 ok`, or `monitor 1000-3000 missed 3`, with times since the beginning. */
  const story = () =>
    events.map(({ type, data }) =>
      type === 'monitor.checked'
        ? `${data.monitor} ${data.scheduledAt - begin} ${data.ok ? 'ok' : data.error}`
        : `${data.monitor} ${data.from - begin}-${data.to - begin} missed ${data.checks}: ${data.reason}`,
    );
  return { clock, runner, events, story };
}

/** Scheduled every second, at full seconds. */
function everySecond(id: string, words: Partial<ScheduledMonitor> = {}, critical = {}): ScheduledMonitor {
  const settings = monitor({ id, url: `tcp://${id}:80`, cron: '* * * * * *', critical });
  const target = checkTargetOfMonitor(settings, new Map());
  assert.ok(target !== undefined);
  return {
    id,
    settings,
    target,
    schedule: scheduleOf(settings),
    intervalMs: intervalMsOf(settings),
    doneUntil: begin,
    definedAt: begin,
    newest: null,
    passes: false,
    ...words,
  };
}

describe('extra checks', () => {
  const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000];
  const checked = { at: begin, isConfirmed: true, certificateExpiresAt: null };
  /** Scheduled at midnight, and so not before the second day. */
  function daily(id: string, words: Partial<ScheduledMonitor> = {}, more = {}): ScheduledMonitor {
    const settings = monitor({ id, url: `tcp://${id}:443`, cron: '0 0 * * *', ...more });
    const timing = { schedule: scheduleOf(settings), intervalMs: intervalMsOf(settings) };
    return { ...everySecond(id), settings, target: checkTargetOfMonitor(settings, new Map()), ...timing, ...words };
  }
  const refused = { ok: false, error: 'refused' };
  const noMemory = 'this machine has no memory left';
  const dated = { ...checked, certificateExpiresAt: begin + 2 * hourMs };
  interface Row {
    readonly monitors: readonly ScheduledMonitor[];
    readonly result?: Behaviour;
    readonly term?: Partial<RunnerTerm>;
    /** Times since the beginning. */
    readonly from?: number;
    readonly until?: number;
  }
  const table: readonly (readonly [name: string, given: Row, story: readonly string[]])[] = [
    ['checks new monitors soon, one after the other', { monitors: [daily('a'), daily('b')] }, ['a 1 ok', 'b 11 ok']],
    ['adds none shortly before a scheduled check', { monitors: [daily('a', {}, { cron: '30 0 0 * * *' })] }, ['a 30000 ok']],
    ['adds none after a restart', { monitors: [daily('a', { newest: checked })] }, []],
    [
      'checks rare monitors after a takeover',
      { monitors: [daily('a'), daily('b')], term: { othersUntil: begin + 1 } },
      ['a 1 ok', 'b 11 ok'],
    ],
    [
      'leaves frequent ones after a takeover',
      { monitors: [daily('a', {}, { cron: '*/4 * * * *' })], term: { othersUntil: begin + 1 }, until: minuteMs },
      [],
    ],
    [
      'adds one if the timeout is as long as the interval',
      { monitors: [daily('a', {}, { cron: undefined, interval: '24h', timeout: '24h' })], until: 1_000 },
      ['a 1 ok'],
    ],
    ['confirms a failure', { monitors: [daily('a')], result: refused }, ['a 1 refused', 'a 60001 refused', 'a 120001 refused']],
    ['confirms a recovery', { monitors: [daily('a', { availability: 'unhealthy' })] }, ['a 1 ok', 'a 60001 ok']],
    [
      'confirms nothing if checks are frequent',
      { monitors: [daily('a', { newest: checked }, { cron: '*/4 * * * *' })], result: refused, until: 7 * minuteMs },
      ['a 240000 refused'],
    ],
    ['continues to confirm after a restart', { monitors: [daily('a', { newest: { ...checked, isConfirmed: false } })] }, ['a 1 ok']],
    ['replaces an outdated result', { monitors: [daily('a', { newest: { ...checked, at: begin - dayMs } })] }, ['a 1 ok']],
    [
      'replaces an outdated result after a takeover',
      { monitors: [daily('a', { newest: { ...checked, at: begin - dayMs } })], term: { othersUntil: begin + 1 } },
      ['a 1 ok'],
    ],
    [
      'follows a check that was too late',
      { monitors: [daily('a', { newest: checked })], from: dayMs + hourMs, until: dayMs + 2 * hourMs },
      ['a 86400000-86400000 missed 1: the node was stopped or busy', 'a 90000000 ok'],
    ],
    [
      'repeats a check that could not run',
      { monitors: [daily('a')], result: { ok: false, error: noMemory }, until: 2 * minuteMs },
      [`a 1-1 missed 1: ${noMemory}`, `a 60006-60006 missed 1: ${noMemory}`],
    ],
    [
      'records that a secret is missing',
      { monitors: [daily('a', { target: undefined })], until: 1_000 },
      ['a 1-1 missed 1: this machine lacks a secret of the monitor: it is loaded when the database is reachable'],
    ],
    [
      'checks when the warning begins and when the certificate expires',
      {
        monitors: [daily('a', { newest: dated }, { certificate_expiry: '1h' })],
        result: { certificateExpiresAt: dated.certificateExpiresAt },
      },
      ['a 3601000 ok', 'a 7201000 ok'],
    ],
  ];
  for (const [name, { monitors, result = {}, term, from = 0, until = 12 * hourMs }, expected] of table) {
    it(name, async () => {
      const { clock, runner, story } = world({ behaviour: () => result });
      await clock.moveTo(begin + from);
      runner.setMonitors(monitors);
      runner.setTerm({ ...firstTerm, ...term });
      await clock.moveTo(begin + until);
      assert.deepEqual(story(), expected);
    });
  }
});

describe('runner', () => {
  it('runs each check at its scheduled time, with the token of the lease', async () => {
    const { clock, runner, events, story } = world();
    runner.setMonitors([everySecond('a'), everySecond('b')]);
    runner.setTerm(firstTerm);
    await clock.moveTo(begin + 2_500);
    assert.deepEqual(story(), ['a 1000 ok', 'b 1000 ok', 'a 2000 ok', 'b 2000 ok']);
    assert.deepEqual(
      events.map(({ data }) => 'token' in data && [data.token, data.startedAt - data.scheduledAt]),
      Array.from({ length: 4 }, () => [1, 0]),
    );
  });

  it('retries until the status changes, if the timeout ends before the next scheduled check', async () => {
    const { clock, runner, story } = world({ behaviour: () => ({ ok: false, error: 'refused' }) });
    const retried = (id: string, timeoutMs: number, availability: 'healthy' | 'unhealthy'): ScheduledMonitor => {
      const settings = monitor({ id, cron: '*/10 * * * * *', retry_interval: '2s' });
      const { target, ...others } = everySecond(id);
      return { ...others, settings, schedule: scheduleOf(settings), target: { ...target, timeoutMs }, availability };
    };
    runner.setMonitors([retried('up', 1_000, 'healthy'), retried('slow', 7_000, 'healthy'), retried('down', 1_000, 'unhealthy')]);
    runner.setTerm(firstTerm);
    await clock.moveTo(begin + 29_000);
    const secondsOf = (id: string) => story().flatMap((line) => (line.startsWith(id) ? [Number(line.split(' ')[1]) / 1_000] : []));
    assert.deepEqual(['up', 'slow', 'down'].map(secondsOf), [
      [10, 12, 14, 20],
      [10, 12, 20],
      [10, 20],
    ]);
  });

  it('records a check above a critical limit as failed, with the limit', async () => {
    const { clock, runner, story } = world({ behaviour: (id) => ({ totalUs: id === 'slow' ? 200_001 : 200_000 }) });
    const limits = { total: '200ms' };
    runner.setMonitors([everySecond('slow', {}, limits), everySecond('fast', {}, limits)]);
    runner.setTerm(firstTerm);
    await clock.moveTo(begin + 1_500);
    assert.deepEqual(story(), ['slow 1000 check took 201ms, limit 200ms', 'fast 1000 ok']);
  });

  it('runs nothing without the lease, and begins with the term', async () => {
    const { clock, runner, story } = world();
    runner.setMonitors([everySecond('a')]);
    await clock.moveTo(begin + 5_500);
    runner.setTerm({ token: 7, beganAt: begin + 5_400 });
    await clock.moveTo(begin + 6_500);
    runner.setTerm(undefined);
    await clock.moveTo(begin + 9_500);
    assert.deepEqual(story(), ['a 6000 ok']);
  });

  it('begins with the term for a monitor that is added later', async () => {
    const { clock, runner, story } = world();
    await clock.moveTo(begin + 5_500);
    runner.setTerm({ token: 7, beganAt: begin + 5_400 });
    runner.setMonitors([everySecond('a')]);
    await clock.moveTo(begin + 6_500);
    assert.deepEqual(story(), ['a 6000 ok']);
  });

  it('starts no check that waited for a slot when the lease was lost', async () => {
    const { clock, runner, story } = world({ maxConcurrent: 2, behaviour: () => ({ takesMs: 300 }) });
    runner.setMonitors(['a', 'b', 'c', 'd'].map((id) => everySecond(id, { passes: true })));
    runner.setTerm(firstTerm);
    await clock.moveTo(begin + 1_100);
    runner.setTerm(undefined);
    await clock.moveTo(begin + 3_000);
    // One of the two slots is for checks that fail.
    assert.deepEqual(story(), ['a 1000 ok']);
  });

  it('records what was missed while the node was stopped, once, and continues', async () => {
    const { clock, runner, story } = world();
    await clock.moveTo(begin + 10_200);
    runner.setMonitors([everySecond('a', { doneUntil: begin + 3_000 })]);
    runner.setTerm(firstTerm);
    await clock.moveTo(begin + 11_500);
    assert.deepEqual(story(), ['a 4000-9000 missed 6: the node was stopped or busy', 'a 10000 ok', 'a 11000 ok']);
  });

  it('misses the checks for which no slot is free, and those alone', async () => {
    const slow = { takesMs: 900, ok: false, error: 'no answer' };
    const { clock, runner, events } = world({ maxConcurrent: 4, behaviour: (id) => (id.startsWith('slow') ? slow : {}) });
    runner.setMonitors([...Array.from({ length: 12 }, (_, index) => everySecond(`slow${index}`)), everySecond('fast', { passes: true })]);
    runner.setTerm(firstTerm);
    await clock.moveTo(begin + 20_000);
    const missed = events.filter(({ type }) => type === 'monitor.missed');
    assert.ok(missed.length > 0);
    assert.deepEqual(
      runner.delays().map(({ cause }) => cause),
      ['slots'],
    );
    for (const { data } of missed) assert.match('reason' in data ? `${data.monitor} ${data.reason}` : '', /^slow\d+ too many checks/);
    // Each scheduled time has one event: a result, or it was missed.
    const times = new Map<string, number>();
    for (const { type, data } of events)
      times.set(data.monitor, (times.get(data.monitor) ?? 0) + (type === 'monitor.missed' ? data.checks : 1));
    assert.equal(times.get('fast'), 19);
    for (const [id, count] of times) assert.ok(count >= 17 && count <= 20, `${id} has ${count} times in 20 s`);
  });

  const ofThisMachine = [
    ['the process stalled', { ok: false, error: 'no answer', isStalled: true }, 'the process stalled during the check'],
    ['this machine lacks a resource', { ok: false, error: 'this machine has too many open files' }, 'this machine has too many open files'],
  ] as const;
  for (const [name, result, reason] of ofThisMachine) {
    it(`counts no failure because ${name}`, async () => {
      const { clock, runner, story } = world({ behaviour: () => result });
      runner.setMonitors([everySecond('a')]);
      runner.setTerm(firstTerm);
      await clock.moveTo(begin + 1_500);
      assert.deepEqual(story(), [`a 1000-1000 missed 1: ${reason}`]);
      assert.deepEqual(runner.delays(), [{ cause: 'isStalled' in result ? 'busy' : 'resources', delayMs: 1_000, subject: 'a' }]);
    });
  }

  it('cancels the check of a changed monitor, and keeps the schedule of the others', async () => {
    const { clock, runner, story } = world({ behaviour: () => ({ takesMs: 600 }) });
    const [a, b] = [everySecond('a'), everySecond('b')];
    runner.setMonitors([a, b]);
    runner.setTerm(firstTerm);
    await clock.moveTo(begin + 1_300);
    runner.setMonitors([a, everySecond('b', { doneUntil: begin + 1_300 })]);
    await clock.moveTo(begin + 2_700);
    assert.deepEqual(story(), ['b 1000-1000 missed 1: the monitor changed during the check', 'a 1000 ok', 'a 2000 ok', 'b 2000 ok']);
  });

  it('lets running checks end when it stops, but not forever', async () => {
    const { clock, runner, story } = world({ behaviour: (id) => ({ takesMs: id === 'quick' ? 500 : 60_000 }) });
    runner.setMonitors([everySecond('quick'), everySecond('slow')]);
    runner.setTerm(firstTerm);
    await clock.moveTo(begin + 1_100);
    const stopped = runner.stop();
    runner.setTerm({ token: 2, beganAt: begin + 1_100 });
    await clock.moveTo(begin + 30_000);
    await stopped;
    assert.deepEqual(story(), ['quick 1000 ok', 'slow 1000-1000 missed 1: the node stopped during the check']);
  });

  it('starts no check that is later than the limit', async () => {
    const { clock, runner, story } = world();
    await clock.moveTo(begin + 3_600_000 + lateMsMax);
    const timing = { id: 'hourly', cron: '0 * * * *' };
    runner.setMonitors([everySecond('hourly', { schedule: scheduleOf(timing), intervalMs: intervalMsOf(timing) })]);
    runner.setTerm(firstTerm);
    assert.deepEqual(story(), ['hourly 3600000-3600000 missed 1: the node was stopped or busy']);
  });
});
