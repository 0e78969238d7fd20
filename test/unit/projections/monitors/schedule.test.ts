/** Scheduled times of monitors: clock changes of cron expressions, the spread over the interval, and maintenance windows. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { countedMax, cronProblem, cronSchedule, maintenanceAt, scheduleOf } from '../../../../src/projections/monitors/schedule.ts';

const [hourMs, dayMs] = [3_600_000, 86_400_000];
const text = (time: number | undefined) => new Date(time ?? 0).toISOString().slice(0, 16);

/** The next times after one, without the year. */
function times(expression: string, zone: string, after: string, count: number): readonly string[] {
  const schedule = cronSchedule(expression, zone);
  let at: number | undefined = Date.parse(after);
  return Array.from({ length: count }, () => {
    at = schedule.next(at as number);
    return text(at).slice(5);
  });
}

describe('cron expressions at clock changes', () => {
  const table = [
    ['one time in a gap', '30 2 * * *', 'Europe/Berlin', '2026-03-28T12:00Z', ['03-29T01:00', '03-30T00:30']],
    ['one time that repeats', '30 2 * * *', 'Europe/Berlin', '2026-10-24T12:00Z', ['10-25T00:30', '10-26T01:30']],
    [
      'several times, of which a gap skips some',
      '*/30 1-3 * * *',
      'Europe/Berlin',
      '2026-03-28T22:00Z',
      ['03-29T00:00', '03-29T00:30', '03-29T01:00', '03-29T01:30', '03-29T23:00'],
    ],
    [
      'several times that repeat',
      '30 * * * *',
      'Europe/Berlin',
      '2026-10-24T23:00Z',
      ['10-24T23:30', '10-25T00:30', '10-25T01:30', '10-25T02:30'],
    ],
    ['no clock changes', '30 2 * * *', 'UTC', '2026-03-28T12:00Z', ['03-29T02:30', '03-30T02:30']],
  ] as const;
  for (const [name, expression, zone, after, expected] of table) {
    it(name, () => assert.deepEqual(times(expression, zone, after, expected.length), expected));
  }
});

describe('cronProblem', () => {
  it('accepts a valid expression', () => assert.equal(cronProblem('*/5 * * * *', 'Europe/Berlin'), undefined));
  it('names an invalid field', () => assert.match(cronProblem('61 * * * *')?.message ?? '', /^invalid cron expression: .*61/));
  it('rejects an unknown time zone', () => {
    assert.deepEqual(cronProblem('* * * * *', 'Mars/Olympus'), { field: 'time_zone', message: 'there is no time zone Mars/Olympus' });
  });
  it('rejects 30 February', () => assert.equal(cronProblem('0 0 30 2 *')?.message, 'this date does not exist'));
});

describe('schedules', () => {
  it('spreads the checks of many monitors over the interval', () => {
    const phases = Array.from({ length: 5_000 }, (_, id) => (scheduleOf({ id: String(id), interval: '30s' }).next(0) ?? 0) % 30_000);
    for (let second = 0; second < 30; second += 1) {
      const count = phases.filter((phase) => Math.floor(phase / 1_000) === second).length;
      assert.ok(count > 110 && count < 230, `${count} checks begin in second ${second}`);
    }
  });

  it('counts a limited number of times of a cron expression', () => {
    const missed = cronSchedule('* * * * *').between(0, 30 * dayMs);
    assert.deepEqual(missed, { first: 60_000, last: 30 * dayMs, count: countedMax });
  });
});

describe('maintenanceAt', () => {
  const nightly = { cron: '0 2 * * *', time_zone: 'UTC', duration: '1h' };
  const long = { cron: '30 2 * * *', time_zone: 'UTC', duration: '2h' };
  const table = [
    ['no window', [], 0, { isActive: false, until: null }],
    ['before a window', [nightly], 2 * hourMs - 1, { isActive: false, until: 2 * hourMs }],
    ['at its beginning', [nightly], 2 * hourMs, { isActive: true, until: 3 * hourMs }],
    ['at its end', [nightly], 3 * hourMs, { isActive: false, until: dayMs + 2 * hourMs }],
    ['in two windows', [nightly, long], 2.75 * hourMs, { isActive: true, until: 4.5 * hourMs }],
  ] as const;
  for (const [name, maintenance, time, expected] of table) {
    it(name, () => assert.deepEqual(maintenanceAt({ maintenance: [...maintenance] }, time), expected));
  }
});
