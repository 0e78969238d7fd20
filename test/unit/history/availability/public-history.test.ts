import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { correctionOf, publicHistory, timelinesIn } from '../../../../src/history/availability/public-history.ts';
import { withDiscovered } from '../../../../src/projections/configuration/discovered-domains.ts';

const timelineOf = (grades: string) => Array.from(grades, (grade, index) => [10 * index, grade]);

for (const [own, ofPeer, cutOffAt, strip, status, uptime] of [
  ['ud-d', 'uuus', Infinity, 'uuuu', 'up', 1],
  ['uudd', 'dud-', Infinity, 'uudd', 'down', 0.5],
  ['dudd', 'du--', 15, 'du--', 'unknown', 0.5],
  ['uuss', 'uu--', 15, 'uuuu', 'up', 1],
]) {
  test(`shows ${own} beside ${ofPeer} of a peer as ${strip}`, () => {
    const seen = { own: timelineOf(own), ofPeers: [timelineOf(ofPeer)], cutOffAt, corrections: [], incidents: [] };
    assert.deepEqual(publicHistory(seen, [0, 40], 4, 39), { strip, status, uptime });
  });
}

for (const [harm, own, ofPeer, status] of [
  [undefined, 's', '-', 'up'],
  [undefined, 'd', '-', 'up'],
  ['critical', 'd', 'd', 'down'],
  ['critical', 'd', 'u', 'degraded'],
  ['critical', 'm', '-', 'maintenance'],
  ['critical', '-', '-', 'unknown'],
  ['critical', undefined, '-', 'down'],
  ['critical', 'u', 'u', 'down'],
  ['warning', 'u', 'u', 'degraded'],
]) {
  test(`shows the harm ${harm} with the grade ${own}, and ${ofPeer} of a peer, as ${status}`, () => {
    const corrections = [[5, correctionOf(harm, own)]];
    const seen = { own: timelineOf(own ?? '-'), ofPeers: [timelineOf(ofPeer)], cutOffAt: Infinity, corrections, incidents: [] };
    assert.equal(publicHistory(seen, [0, 40], 4, 39).status, status);
  });
}

test('a step with errors for a minute is not green, and one with an ordinary failover is', () => {
  const time = (at: number) => new Date(at).toISOString();
  const incidents = [25, 95, 95].map((seconds, step) => ({ from: time(10 * step), to: time(10 * step + 5), error_seconds: seconds }));
  const seen = { own: timelineOf('uudu'), ofPeers: [], cutOffAt: Infinity, corrections: [], incidents };
  assert.deepEqual(publicHistory(seen, [0, 40], 4, 39), { strip: 'usdu', status: 'up', uptime: 0.75 });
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
