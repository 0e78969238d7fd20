/** The queries of `queries.ts`, as the API receives them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { dayMs, hourMs } from '../../../../src/base/values/duration.ts';
import { createUptime } from '../../../../src/history/uptime/monitor-uptime.ts';

const minute = 60_000;
const now = 30 * dayMs;

/** The monitor `shop` has these changes, all in closed hours. A summary contains its period only. */
function historyOf(...timeline) {
  function read([from, to], part) {
    if (part !== 'timelines') return [];
    const [, ...standing] = timeline.findLast(([at]) => at <= from) ?? [0, '-'];
    return [['shop', [[from, ...standing], ...timeline.filter(([at]) => at > from && at < to)]]];
  }
  return { open: { from: now, tracks: new Map() }, files: { read }, backlog: () => 0, catchUp() {} };
}

const uptimeOf = (history) => createUptime(history, { now: () => now });

async function incidentsOf(history, period = [0, now]) {
  const { incidents } = await uptimeOf(history).incidents('shop', period);
  return incidents.toReversed().map(({ start, end, cause }) => [Date.parse(start), end && Date.parse(end), cause]);
}

describe('an incident', () => {
  const withGap = (gapMs) => historyOf([minute, 'd', 'timeout'], [2 * minute, '-'], [2 * minute + gapMs, 'd', 'refused'], [hourMs, 'u']);

  it('continues across a gap of five minutes', async () => {
    assert.deepEqual(await incidentsOf(withGap(5 * minute)), [[minute, hourMs, 'timeout']]);
  });

  it('ends where a longer gap begins', async () => {
    assert.deepEqual(await incidentsOf(withGap(5 * minute + 1)), [
      [minute, 2 * minute, 'timeout'],
      [7 * minute + 1, hourMs, 'refused'],
    ]);
    assert.deepEqual(await incidentsOf(historyOf([minute, 'd', 'timeout'], [hourMs, '-'])), [[minute, hourMs, 'timeout']]);
  });

  it('has its real start and end, many days outside the period', async () => {
    const history = historyOf([0, 'u'], [2 * dayMs, 'd', 'timeout'], [25 * dayMs, 'u']);
    for (const day of [2, 24])
      assert.deepEqual(await incidentsOf(history, [day * dayMs, day * dayMs + hourMs]), [[2 * dayMs, 25 * dayMs, 'timeout']]);
  });
});

describe('the uptime', () => {
  const history = historyOf([0, 'u'], [10 * minute, 's', 'slow'], [30 * minute, 'd', 'timeout'], [40 * minute, 'm'], [50 * minute, '-']);

  it('counts degraded time as up, and neither maintenance nor gaps', async () => {
    const { uptime, seconds } = await uptimeOf(history).of('shop', [0, hourMs], 1);
    assert.deepEqual(seconds, { up: 600, degraded: 1_200, down: 600, maintenance: 600, no_data: 600 });
    assert.equal(uptime, 0.75);
  });

  it('shows the worst state of each step in a strip', async () => {
    const stripOf = async (period, steps) => (await uptimeOf(history).strips(['shop'], period, steps)).monitors[0].strip;
    assert.equal(await stripOf([0, hourMs], 6), 'ussdm-');
    assert.equal(await stripOf([0, hourMs], 3), 'sdm');
  });

  it('has the results of the node that held the lease, and the maintenance of this one', async () => {
    const shared = {
      ...historyOf([0, 'u'], [20 * minute, 'm'], [30 * minute, 'u']),
      holders: { others: () => [{ from: 10 * minute, to: 50 * minute }] },
      others: historyOf([0, 'd', 'timeout']),
    };
    assert.equal((await uptimeOf(shared).strips(['shop'], [0, hourMs], 6)).monitors[0].strip, 'udmddu');
  });
});
