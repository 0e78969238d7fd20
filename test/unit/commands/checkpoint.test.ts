/** Taking a checkpoint: one event, or a rejection when it would be too large to read. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { takeCheckpoint } from '../../../src/commands/checkpoint.ts';
import { decide } from '../../../src/commands/decide.ts';
import { initialState } from '../../../src/projections/state.ts';
import { a, at, configured, oneDomain, order, restated, stateOf } from '../../support/given.ts';

const state = stateOf(at(10, ...configured(oneDomain([a]))));

it('records one event with the complete state and the actor', () => {
  const ruling = decide(order({ kind: 'takeCheckpoint' }), state);
  assert.deepEqual(ruling, { facts: [{ ...restated(state), actor: order({ kind: 'takeCheckpoint' }).actor }] });
  assert.deepEqual(takeCheckpoint(initialState()), [restated(initialState())]);
});

it('rejects a checkpoint that exceeds the limit', () => {
  const characters = JSON.stringify({ ...restated(state).data, intent: undefined }).length;
  assert.deepEqual(takeCheckpoint(state, characters), [restated(state)]);
  assert.deepEqual(takeCheckpoint(state, characters - 1), {
    rejected: 'checkpoint-too-large',
    error: `the checkpoint would have ${characters} characters, the maximum is ${characters - 1}`,
    remedy: 'remove unused servers or monitors; until then, old events cannot be deleted',
  });
});
