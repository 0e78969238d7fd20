/** The deadlines and results of the job of a push monitor. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { afterCall, afterDeadline, type Job, newJob, type Outage, type Signal } from '../../../../src/inputs/monitors/push-job.ts';
import { monitor } from '../../../support/given-monitors.ts';

const hourly = monitor({ url: 'push:', interval: '1h', grace: '10m' });
const onTheHour = monitor({ url: 'push:', cron: '0 * * * *', grace: '10m' });
const at = (time: string) => Date.parse(`2026-12-01T${time}Z`);
const timeOf = (ms: number) => new Date(ms).toISOString().slice(11, 16);

/** The results from 00:30 to 03:20, with a poll each second. */
function run(settings: typeof hourly, calls: Readonly<Record<string, Signal>>, outages: readonly Outage[] = []): Job['pending'] {
  const signals = new Map(Object.entries(calls).map(([time, signal]) => [at(time), signal]));
  let job = newJob(at('00:30'));
  for (let now = at('00:30'); now <= at('03:20'); now += 1_000) {
    const signal = signals.get(now);
    if (signal !== undefined) job = afterCall(job, settings, signal, now);
    if (outages.some(({ from, to }) => from < now && now < to)) continue;
    job = afterDeadline(
      job,
      settings,
      outages.filter(({ to }) => to <= now),
      now,
    );
  }
  return job.pending;
}

const outage = (from: string, to: string) => ({ from: at(from), to: at(to) });

for (const [name, settings, calls, expected, outages] of [
  ['fails for each interval without a call', hourly, {}, '01:40 failed, 02:40 failed'],
  ['counts an interval from the last end', hourly, { '01:39': 0, '02:48': 0 }, '01:39 ok, 02:48 ok'],
  ['fails for each time of cron without a call', onTheHour, { '02:09': 0 }, '01:10 failed, 02:09 ok, 03:10 failed'],
  ['accepts a call of a host whose clock is ahead', onTheHour, { '00:59:58': 0, '02:00': 0, '03:00': 0 }, '00:59 ok, 02:00 ok, 03:00 ok'],
  [
    'takes no earlier run for the scheduled one',
    onTheHour,
    { '00:59': 0, '02:00': 0, '03:00': 0 },
    '00:59 ok, 01:10 failed, 02:00 ok, 03:00 ok',
  ],
  ['fails once for a run that does not end', onTheHour, { '01:01': 'start', '02:00': 0, '03:00': 0 }, '01:10 failed, 02:00 ok, 03:00 ok'],
  ['gives no more time for a repeated start', hourly, { '00:40': 'start', '00:45': 'start' }, '00:50 failed, 01:40 failed, 02:40 failed'],
  ['waits after an outage', onTheHour, { '02:39': 0, '03:00': 0 }, '02:39 ok, 03:00 ok', [outage('00:55', '02:30')]],
  ['fails once after a long outage', onTheHour, {}, '02:40 failed, 03:10 failed', [outage('00:55', '02:30')]],
  [
    'does not wait for an earlier outage',
    onTheHour,
    { '02:00': 0, '03:00': 0 },
    '01:10 failed, 02:00 ok, 03:00 ok',
    [outage('00:35', '00:45')],
  ],
  [
    'waits only once',
    onTheHour,
    { '02:00': 0, '03:00': 0 },
    '01:19 failed, 02:00 ok, 03:00 ok',
    [outage('01:00', '01:09'), outage('01:15', '01:16')],
  ],
] as const) {
  test(name, () => {
    const results = run(settings, calls, outages).map(({ at, error }) => `${timeOf(at)} ${error === null ? 'ok' : 'failed'}`);
    assert.equal(results.join(', '), expected);
  });
}

test('names the cause of each failure, and keeps the duration of a late end', () => {
  const results = run(hourly, { '00:31': 'fail', '00:32': 3, '00:40': 'start', '00:55': 0 }, [outage('01:50', '01:56')]).slice(0, 5);
  assert.deepEqual(
    results.map(({ error, durationMs }) => error?.replaceAll(/2026-12-01T|:00.000Z/g, '') ?? durationMs),
    [
      'the job reported a failure',
      'the job ended with exit code 3',
      'the job started at 00:40 and did not end by 00:50',
      900_000,
      'no call by 02:05; calls to a node that was unavailable until 01:56 may have been lost',
    ],
  );
});
