/** Each host may be a region, so the work must grow with the regions, not with their pairs. It is counted in steps and in reads. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runSteps, type Steps } from '../../../../../src/base/steps.ts';
import { readinessOf } from '../../../../../src/projections/readiness/readiness.ts';
import { remainingRegions } from '../../../../../src/projections/readiness/region-loads.ts';
import { cachedLosses, serviceLossesOf } from '../../../../../src/projections/readiness/service-losses.ts';
import { worsening } from '../../../../../src/projections/readiness/worsening.ts';
import type { State } from '../../../../../src/projections/state.ts';
import { applied } from '../../../../support/given.ts';
import { type HostWords, healthyHosts, hostFleet } from '../../../../support/readiness.ts';

const judged = (state: State) => runSteps(readinessOf(state, cachedLosses(state), undefined));

/** Counts the lookups in maps, the additions to sets, and the items that the methods of arrays visit. */
function workOf(steps: Steps<unknown>): number {
  let work = 0;
  const counted = [
    [Map.prototype, ['get']],
    [Set.prototype, ['add']],
    [Array.prototype, ['map', 'flatMap', 'filter', 'find', 'some']],
  ] as const;
  const originals = counted.flatMap(([owner, names]) => names.map((name) => ({ owner, name, original: owner[name] })));
  for (const { owner, name, original } of originals)
    owner[name] = function (...parameters) {
      work += this.length ?? 1;
      return original.apply(this, parameters);
    };
  try {
    runSteps(steps);
  } finally {
    for (const { owner, name, original } of originals) owner[name] = original;
  }
  return work;
}

const fleets: readonly (readonly [string, HostWords])[] = [
  ['pairs of hosts', {}],
  ['one standby for all names', { hasOneStandby: true }],
  ['hosts that are all overloaded', { region: { weight: 100, capacity: 50 } }],
];

for (const [name, words] of fleets) {
  it(`judges ${name} with work that grows no faster than they do`, () => {
    const [few = 0, many = 0] = [50, 400].map((names) => {
      const state = healthyHosts(names, words);
      return workOf(readinessOf(state, cachedLosses(state), undefined)) / names;
    });
    assert.ok(many < 1.1 * few, `${few} and ${many} for each name`);
  });

  it(`previews lower capacities of ${name} with such work`, () => {
    const [few = 0, many = 0] = [50, 400].map((names) => {
      const state = healthyHosts(names, words);
      const lower = applied(hostFleet(names, { ...words, region: { weight: 100, capacity: 20 } }));
      return workOf(worsening(state, cachedLosses(state), undefined, [lower])) / names;
    });
    assert.ok(many < 1.1 * few, `${few} and ${many} for each name`);
  });
}

it('keeps a row only for a region that a loss changes, and can still list all', () => {
  const { regions, losses } = judged(healthyHosts(20));
  assert.deepEqual(
    losses.slice(0, 2).map(({ changed }) => changed.map(({ region }) => region)),
    [['standby0'], []],
  );
  const shares = remainingRegions(regions, losses[0] as never).map(({ share }) => Math.round(100 * share));
  assert.deepEqual([shares.length, shares.slice(0, 3)], [39, [5, 5, 0]]);
});

it('counts all overloaded regions, and names the first', () => {
  const { regions, losses } = judged(healthyHosts(20, { region: { weight: 100, capacity: 50 } }));
  for (const loss of losses) assert.equal(loss.overloadedCount, remainingRegions(regions, loss).filter((each) => each.overloaded).length);
  assert.match(losses[0]?.summary ?? '', /^Without host0, standby0 would be at 200 % .*; host4 is at .*; 15 more would be overloaded\.$/);
});

it('takes a step for each region of one name, and ends if the name is removed between them', () => {
  const state = healthyHosts(1);
  assert.equal([...serviceLossesOf(state, 'n0.example.com')].length, 2);
  const steps = serviceLossesOf(state, 'n0.example.com');
  steps.next();
  Object.assign(state, healthyHosts(0));
  assert.equal(runSteps(steps), undefined);
});
