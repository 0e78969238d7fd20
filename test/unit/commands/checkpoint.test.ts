/** Taking a checkpoint: one event, or one with parts for a large state. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runSteps } from '../../../src/base/steps.ts';
import { takeCheckpoint } from '../../../src/commands/checkpoint.ts';
import { decide } from '../../../src/commands/decide.ts';
import { initialState } from '../../../src/projections/state.ts';
import { a, at, b, checked, configured, failing, oneDomain, order, restated, stateOf } from '../../support/given.ts';

const state = stateOf(at(10, ...configured(oneDomain([a, b]))));
const plenty = { wholeBytesMax: 1e6, observedBytesMax: 1e6, partBytesMax: 300 };

it('records one event with the complete state and the actor', () => {
  const ruling = decide(order({ kind: 'takeCheckpoint' }), state);
  assert.deepEqual(ruling, { facts: [{ ...restated(state), actor: order({ kind: 'takeCheckpoint' }).actor }] });
  assert.deepEqual(runSteps(takeCheckpoint(initialState(), plenty)), [restated(initialState())]);
  assert.deepEqual(runSteps(takeCheckpoint(state, plenty)), [restated(state)]);
});

for (const limit of ['wholeBytesMax', 'observedBytesMax']) {
  it(`moves the rest of a long list to a part beyond ${limit}`, () => {
    const [first, second] = restated(state).data.registry;
    const [checkpoint, ...parts] = runSteps(takeCheckpoint(state, { ...plenty, [limit]: 1_000 }));
    assert.deepEqual([checkpoint.type, checkpoint.data.parts, checkpoint.data.registry], ['log.checkpoint', parts.length, [first]]);
    assert.deepEqual(parts.find(({ data }) => data.path[0] === 'registry').data.elements, [second]);
  });
}

it('keeps the failure of a server only while it counts towards flapping', () => {
  const failed = [at(10, ...configured(oneDomain([a, b])), checked(a, 'ok'), checked(b, 'ok')), at(20, ...failing(a))];
  const recordsAt = (moment) => runSteps(takeCheckpoint(stateOf(...failed, at(moment, checked(b, 'ok')))))[0].data.serverRecords;
  assert.deepEqual(recordsAt(600_000)?.[0].removals, [20]);
  assert.deepEqual(recordsAt(600_020), []);
});
