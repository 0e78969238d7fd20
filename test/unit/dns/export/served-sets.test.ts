import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { createAnswerTable } from '../../../../src/dns/compiled/answer-table.ts';
import { servedZoneOf } from '../../../../src/dns/export/served-sets.ts';
import { zoneFileText } from '../../../../src/dns/export/zone-file-text.ts';
import { wireNameOf } from '../../../../src/dns/protocol/names.ts';
import { zoneSet } from '../../../../src/dns/zones/zones.ts';
import { a, app, oneDomain } from '../../../support/given.ts';

const zones = zoneSet(oneDomain([a], {}, { dns: { zones: ['example.com'] } }), '127.0.0.1:53');
const zone = zones.zones.get(wireNameOf('example.com'))!;
const setOf = (...variants: readonly object[]) => ({
  selection: 'random',
  variants: variants.map((each) => ({ addresses: [], weight: 1, ...each })),
});
const [one, two, cname] = [{ addresses: ['192.0.2.1'] }, { addresses: ['192.0.2.2'] }, { cname: 'lb.example.net' }];

for (const [title, usual, regional, expected] of [
  ['the addresses of clients without a region', [one], [two], ['A\t192.0.2.1', 'instead: A 192.0.2.2']],
  ['addresses in place of a CNAME that only some queries get', [cname, one], [], ['A\t192.0.2.1', 'instead: CNAME lb.example.net.']],
  ['one CNAME', [cname, { cname: 'b.example.net' }], [], ['CNAME\tlb.example.net.', 'instead: CNAME b.example.net.']],
  ['the addresses of regions if other clients get none', [], [two], ['A\t192.0.2.2']],
  ['no record if no client gets one', [], [], []],
] as const) {
  test(`exports ${title}`, () => {
    const A = { answerSet: setOf(...usual), regionAnswerSets: [{ region: 'eu', answerSet: setOf(...regional) }] };
    const source = { ...createAnswerTable(zones), answerOf: () => ({ service: app, ttlSeconds: 5, families: { A } }) };
    const sets = runSteps(servedZoneOf(zone, source, new Map())).sets.filter(({ name }) => name === `${app}.`);
    assert.deepEqual(zoneFileText('example.com', sets, 'now').match(/(?<=\tIN\t).*|instead: .*/g) ?? [], expected);
  });
}

test('does not call the zone of a recovering node complete', () => {
  const isComplete = (set) => runSteps(servedZoneOf(zone, createAnswerTable(set), new Map())).isComplete;
  assert.deepEqual([isComplete(zones), isComplete({ ...zones, withheld: 'denials' })], [true, false]);
});
