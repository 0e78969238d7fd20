import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { publicHistory, publicStatusOf, timelinesIn } from '../../../../src/history/availability/public-history.ts';
import { withDiscovered } from '../../../../src/projections/configuration/discovered-domains.ts';

const timelineOf = (grades: string) => Array.from(grades, (grade, index) => [10 * index, grade]);

for (const [own, ofPeer, cutOffAt, strip, uptime] of [
  ['ud-d', 'uuus', Infinity, 'uuuu', 1],
  ['uudd', 'dud-', Infinity, 'uudd', 0.5],
  ['dudd', 'du--', 15, 'du--', 0.5],
  ['uuss', 'uu--', 15, 'uuuu', 1],
]) {
  test(`shows ${own} beside ${ofPeer} of a peer as ${strip}`, () => {
    const seen = { own: timelineOf(own), ofPeers: [timelineOf(ofPeer)], cutOffAt, shown: [], incidents: [], stops: [] };
    assert.deepEqual(publicHistory(seen, [0, 40], 4, 39), { strip, uptime });
  });
}

for (const [services, status] of [
  [[{ effect: 'harmed', isDown: true }], 'down'],
  [[{ effect: 'usual' }, { effect: 'harmed', isDown: true }], 'down'],
  [[{ effect: 'harmed' }], 'degraded'],
  [[{ effect: 'unknown' }], 'unknown'],
  [[{ effect: 'unknown', reason: 'manual-record', isDown: true }], 'unknown'],
  [[{ effect: 'harmed', reason: 'failed', isCertain: false }], 'unknown'],
  [[{ effect: 'moved' }], 'up'],
]) {
  test(`shows ${JSON.stringify(services)} as ${status}`, () => assert.equal(publicStatusOf(services), status));
}

test('keeps the harm that the page has shown, and draws a stop of all nameservers red', () => {
  const incidents = [{ from: new Date(32).toISOString(), to: new Date(38).toISOString(), error_seconds: 1 }];
  const stops = [{ from: 30, to: 38 }];
  const seen = { own: timelineOf('uuu-'), ofPeers: [], cutOffAt: Infinity, shown: timelineOf('ds-'), incidents, stops };
  assert.equal(publicHistory(seen, [0, 40], 4, 39).strip, 'dsud');
});

test('a step with errors for a minute is not green, and one with an ordinary failover is', () => {
  const time = (at: number) => new Date(at).toISOString();
  const incidents = [25, 95, 95].map((seconds, step) => ({ from: time(10 * step), to: time(10 * step + 5), error_seconds: seconds }));
  const seen = { own: timelineOf('uudu'), ofPeers: [], cutOffAt: Infinity, shown: [], incidents, stops: [] };
  assert.deepEqual(publicHistory(seen, [0, 40], 4, 39), { strip: 'usdu', uptime: 0.75 });
});

test('a name is down with its proxies, and has no data while the node did not run', () => {
  const graded = (grades: string) => timelineOf(grades).map(([at, grade]) => ({ at, grade }));
  const grades = new Map(Object.entries({ 'a.test': graded('u'), '*.test': graded('sdu') }));
  const state = { configuration: { domains: new Map([['a.test', { behind: '*.test' }]]) } };
  const record = { from: 0, to: Infinity, grades, gaps: [{ from: 30, to: 40 }] };
  assert.deepEqual(runSteps(timelinesIn([record], ['a.test'], state, 0)), [timelineOf('udu-u')]);
});

test('names below a public wildcard are not public', () => {
  const behind = '*.example.com';
  const active = { domains: new Map([[behind, { name: behind, regions: ['eu'], public: true }]]) };
  for (const isDerived of [true, undefined])
    assert.equal(
      withDiscovered(active, new Map([['a.example.com', { behind, isDerived }]])).domains.get('a.example.com').public,
      undefined,
    );
});
