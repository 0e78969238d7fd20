import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { advanceOnce, evolve } from '../../src/projections/evolve.ts';
import { createRankings } from '../../src/projections/problems/rankings.ts';
import { initialState } from '../../src/projections/state.ts';
import { tries } from '../support/tries.ts';
import { names, scenario } from './projections-scenario.ts';

test('rankings that are kept until their services change equal those that are computed anew', () => {
  const property = fc.property(scenario, ({ events }) => {
    const state = initialState();
    const kept = createRankings(state);
    for (const event of events) {
      for (let fired = advanceOnce(state, event.at); fired !== undefined; fired = advanceOnce(state, event.at)) kept.forget(fired.services);
      kept.forget(evolve(state, event));
      assert.deepEqual(names.map(kept.of), names.map(createRankings(state).of), event.type);
    }
  });
  fc.assert(property, tries(100));
});
