/** How many of the recent queries a change would move to other servers. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { shiftIn } from '../../../../src/commands/guard.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import type { Configuration } from '../../../../src/events/settings/configuration.ts';
import type { AnsweredQueries } from '../../../../src/projections/clients/query-mix.ts';
import { preview } from '../../../../src/projections/preview.ts';
import {
  a,
  a6,
  app,
  applied,
  at,
  b,
  c,
  cleared,
  configurationOf,
  configured,
  oneDomain,
  overridden,
  stateOf,
  unchecked,
} from '../../../support/given.ts';

const down = overridden(a, 'down');
const answered = (address: string, queries: number, region?: string | null): AnsweredQueries => ({ address, region, queries });
const evenly = [answered(a, 40), answered(b, 30), answered(c, 30)];
const three = oneDomain([a, b, c], {}, unchecked);
const weighted = oneDomain(
  [
    { address: a, weight: 80 },
    { address: b, weight: 20 },
  ],
  { routing_algorithm: 'weighted' },
  unchecked,
);
const regional = oneDomain([a, { address: b, region: 'us' }], { routing_algorithm: 'geolocation' }, unchecked);
const toEu = [answered(a, 30, 'eu'), answered(b, 50, 'us'), answered(a, 20, null)];

interface Row {
  readonly name: string;
  readonly configuration: Configuration;
  readonly before?: readonly NewEvent[];
  readonly change: NewEvent;
  readonly queries: readonly AnsweredQueries[];
  /** Percent, at least and at most. */
  readonly moved: readonly [number, number];
}

const table: readonly Row[] = [
  { name: 'one of three servers', configuration: three, change: down, queries: evenly, moved: [33, 33] },
  {
    name: 'the same with all addresses in each answer',
    configuration: oneDomain([a, b, c], { answers: 'all' }, unchecked),
    change: down,
    queries: evenly,
    moved: [33, 33],
  },
  { name: 'a server that returns', configuration: three, before: [down], change: cleared(a), queries: [answered(b, 100)], moved: [33, 33] },
  { name: 'a server with most of the weight', configuration: weighted, change: down, queries: evenly, moved: [80, 80] },
  {
    name: 'a standby',
    configuration: oneDomain([b, a], { routing_algorithm: 'failover' }, unchecked),
    change: down,
    queries: evenly,
    moved: [0, 0],
  },
  { name: 'the last server', configuration: oneDomain([a], {}, unchecked), change: down, queries: evenly, moved: [100, 100] },
  {
    name: 'a server of a name without an answer',
    configuration: oneDomain([a], {}, unchecked),
    before: [down],
    change: cleared(a),
    queries: evenly,
    moved: [0, 0],
  },
  { name: 'a removed name', configuration: three, change: applied(configurationOf(unchecked)), queries: evenly, moved: [100, 100] },
  {
    name: 'a server of one address family',
    configuration: oneDomain([a, b, a6], {}, unchecked),
    change: down,
    queries: [answered(a, 50), answered(a6, 50)],
    moved: [25, 25],
  },
  {
    name: 'the server of a region',
    configuration: regional,
    change: overridden(b, 'down'),
    queries: [answered(a, 50, 'eu'), answered(b, 50, 'us')],
    moved: [50, 50],
  },
];

for (const { name, configuration, before = [], change, queries, moved } of table) {
  it(`${name}: moves ${moved[0]} to ${moved[1]} %`, () => {
    const state = stateOf(at(0, ...configured(configuration), ...before));
    const total = queries.reduce((sum, each) => sum + each.queries, 0);
    const shift = shiftIn(state, { seconds: 300, queries: total, names: new Map([[app, queries]]) });
    for (const each of preview(state, [change])) shift.add(each);
    const { movedAtLeast, moved: most } = shift.total();
    assert.deepEqual([Math.round(100 * movedAtLeast), Math.round(100 * most)], moved);
  });
}

it('gives bounds if clients of a region that returns cannot be distinguished', () => {
  const state = stateOf(at(0, ...configured(regional), overridden(b, 'down')));
  const shift = shiftIn(state, { seconds: 300, queries: 100, names: new Map([[app, toEu]]) });
  for (const each of preview(state, [cleared(b)])) shift.add(each);
  assert.deepEqual(shift.total(), { seconds: 300, queries: 100, movedAtLeast: 0.5, moved: 0.7 });
});

it('includes the queries for aliases, and all queries of other names in the total', () => {
  const state = stateOf(at(0, ...configured(oneDomain([a, b], { aliases: ['www.example.com'] }, unchecked))));
  const names = new Map([
    [app, [answered(a, 10)]],
    ['www.example.com', [answered(b, 10)]],
    ['other.example.com', [answered(c, 80)]],
  ]);
  const shift = shiftIn(state, { seconds: 300, queries: 100, names });
  for (const each of preview(state, [down])) shift.add(each);
  assert.equal(shift.total().moved, 0.1);
});
