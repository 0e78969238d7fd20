/** Executed commands are kept for exactly one day. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { advance } from '../../../src/projections/evolve.ts';
import { rememberedMs } from '../../../src/projections/executed-commands.ts';
import { a, at, b, overridden, requested, stateOf } from '../../support/given.ts';

describe('idempotency key', () => {
  it('refers to the digest of its command and the positions of its events', () => {
    const facts = [overridden(a, 'down'), overridden(b, 'down'), overridden(b, 'up')].map((fact) => requested(fact, 'key'));
    const state = stateOf(at(5, overridden(b, 'up'), ...facts));
    assert.deepEqual(state.executedCommands.get('key'), { digest: 'body', first: 2, last: 4, until: 5 + rememberedMs });
  });

  it('expires after exactly 24 hours', () => {
    assert.equal(rememberedMs, 86_400_000);
    const state = stateOf(at(5, requested(overridden(a, 'down'), 'key')));
    advance(state, 5 + rememberedMs - 1);
    assert.equal(state.executedCommands.has('key'), true);
    assert.deepEqual(advance(state, 5 + rememberedMs), []);
    assert.equal(state.executedCommands.has('key'), false);
  });

  it('refers to the latest command if it is reused', () => {
    const state = stateOf(at(5, requested(overridden(a, 'down'), 'key', 'one')), at(6, requested(overridden(a, 'up'), 'key', 'two')));
    assert.deepEqual(state.executedCommands.get('key'), { digest: 'two', first: 2, last: 2, until: 6 + rememberedMs });
    advance(state, 5 + rememberedMs);
    assert.equal(state.executedCommands.has('key'), true);
  });

  it('needs one deadline for any number of events', () => {
    const state = stateOf(at(5, ...Array.from({ length: 500 }, () => requested(overridden(a, 'down'), 'key'))));
    assert.equal(state.deadlines.heap.length, 1);
  });
});
