/** How the dashboard summarizes and orders monitors. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conditionOf, type Monitor, monitorSectionsOf, monitorsHeadline } from '../../../../src/dashboard/parts/monitor-list.ts';
import { stripRuns, uptimeText } from '../../../../src/history/uptime/uptime-strip.ts';

const monitor = (name: string, more: Partial<Monitor> = {}) =>
  ({
    id: name,
    name,
    url: 'tcp://db:1',
    group: null,
    labels: {},
    status: 'up',
    failing: false,
    maintenance: false,
    pause: null,
    ...more,
  }) as Monitor;

const monitors = [
  monitor('lone'),
  monitor('web10', { group: 'Web', labels: { team: 'shop' } }),
  monitor('web9', { group: 'Web' }),
  monitor('flaky', { group: 'Web', failing: true }),
  monitor('mail', { group: 'Mail', status: 'down', failing: true }),
  monitor('relay', { group: 'Mail', status: 'down', maintenance: true }),
];
const shown = (search: string, isCurrent = true) =>
  monitorSectionsOf(monitors, isCurrent, search).map(
    (section) => `${section.title}: ${section.monitors.map(({ name }) => name).join(' ')}`,
  );

test('lists the problems of all groups first, then each group', () => {
  assert.deepEqual(shown(''), ['Problems: mail flaky', 'Mail: relay', 'Web: web9 web10', 'Other monitors: lone']);
});

test('finds monitors by every word of the search', () => {
  assert.deepEqual(shown('WEB team=shop'), ['Web: web10']);
  assert.deepEqual(shown('failing'), ['Problems: flaky']);
});

test('shows no status of a node that runs no checks', () => {
  assert.deepEqual(new Set(monitors.map((one) => conditionOf(one, false))), new Set(['stale']));
  assert.deepEqual(shown('mail', false), ['Mail: mail relay']);
});

test('says "all up" only if no newest check failed', () => {
  assert.equal(monitorsHeadline(monitors.slice(0, 3)), '3 monitors, all up');
  assert.equal(monitorsHeadline(monitors), '1 down, 1 failing, 1 in maintenance, 3 up');
});

test('never rounds an uptime up', () => {
  assert.deepEqual([1, 0.999_999_999_99, 0.9995, 0.57, 0, null].map(uptimeText), [
    '100 %',
    '99.99 %',
    '99.95 %',
    '57.00 %',
    '0.00 %',
    'no data',
  ]);
});

test('draws equal steps of a strip as one line', () => {
  const runs = stripRuns('--uuudm').map(({ state, from, to }) => `${state} ${from}-${to}`);
  assert.deepEqual(runs, ['no-data 0-2', 'up 2-5', 'down 5-6', 'maintenance 6-7']);
});
