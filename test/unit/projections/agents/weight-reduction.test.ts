/** Signals and weights: one row for each row of both truth tables of `weight-reduction.ts`, and the steps in both directions. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Heartbeat } from '../../../../src/events/agents/heartbeats.ts';
import { reducedWeight, remainingTenths } from '../../../../src/projections/agents/weight-reduction.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { dueAt } from '../../../../src/projections/deadlines.ts';
import { advance, evolve } from '../../../../src/projections/evolve.ts';
import type { State } from '../../../../src/projections/state.ts';
import {
  a,
  agent1,
  app,
  at,
  b,
  claims,
  configured,
  cpuPolicy,
  events,
  heartbeat,
  joined,
  measuring,
  oneDomain,
  overridden,
  received,
  stateOf,
} from '../../../support/given.ts';

const policy = { claims: { ...claims(a), predictive: cpuPolicy } };

/** Two servers of a `weighted` service. The first has an agent with a policy and regular heartbeats, so it is never stale. */
function given(): State {
  const domain = { routing_algorithm: 'weighted' } as const;
  const unchecked = { overwatch: { validation: { enabled: false } } };
  return stateOf(at(0, ...configured(oneDomain([b], domain, unchecked)), ...joined(agent1, a), received(heartbeat(2, policy))));
}

let sequence = 2;
function receive(state: State, moment: number, words: Partial<Heartbeat>): void {
  sequence += 1;
  const [event] = events(at(moment, received(heartbeat(sequence, words))));
  if (event !== undefined) evolve(state, { ...event, position: state.position + 1 });
}

const measure = (state: State, moment: number, signals: Heartbeat['signals'] & {}) => receive(state, moment, { signals });
const badIn = (state: State) => state.weightReductions.get(agent1)?.bad ?? [];
const weightOf = (state: State) => answerOf(state, app)?.candidates.find(({ address }) => address === a);

it('weight is reduced step by step to 0, however often the same signals are received', () => {
  const state = given();
  for (const moment of [1_000, 1_500, 1_999]) measure(state, moment, measuring(95));
  advance(state, 2_000);
  assert.equal(weightOf(state)?.weight, 90);
  advance(state, 11_000);
  measure(state, 11_500, measuring(95));
  assert.deepEqual([weightOf(state)?.weight, dueAt(state.deadlines, 'weight-step', agent1)], [0, undefined]);
});

describe('signal', () => {
  for (const [name, values, bad] of [
    ['good, below the threshold: good', [89.9], []],
    ['good, at the threshold: bad', [90], ['cpu']],
    ['good, not measured: good', [null], []],
    ['bad, above the recovery threshold: bad', [95, 80.1], ['cpu']],
    ['bad, at the recovery threshold: good', [95, 80], []],
    ['bad, not measured: good', [95, null], []],
  ] as const) {
    it(name, () => {
      const state = given();
      for (const [index, value] of values.entries()) measure(state, index + 1, measuring(value));
      assert.deepEqual(badIn(state), bad);
    });
  }

  it('remains unchanged if a heartbeat does not contain it', () => {
    const state = given();
    measure(state, 1, measuring(95));
    receive(state, 2, {});
    assert.deepEqual(badIn(state), ['cpu']);
  });

  it('has no effect without a policy', () => {
    const state = given();
    measure(state, 1, measuring(95));
    receive(state, 2, { claims: claims(a), signals: measuring(99) });
    assert.deepEqual(badIn(state), []);
  });
});

describe('reduced weight', () => {
  it('decreases by a tenth per step, is draining at 0, and increases by the same steps', () => {
    const state = given();
    measure(state, 1_000, measuring(95));
    const down = Array.from({ length: 11 }, (_, step) => {
      advance(state, 1_000 + step * 1_000);
      return weightOf(state)?.weight;
    });
    assert.deepEqual(down, [100, 90, 80, 70, 60, 50, 40, 30, 20, 10, 0]);
    assert.equal(weightOf(state)?.tier, 'draining');
    measure(state, 12_000, measuring(10));
    const up = Array.from({ length: 11 }, (_, step) => {
      advance(state, 12_000 + step * 1_000);
      return weightOf(state)?.weight;
    });
    assert.deepEqual(up, [0, 10, 20, 30, 40, 50, 60, 70, 80, 90, 100]);
    assert.equal(state.weightReductions.size, 0);
  });

  it('does not change faster with more heartbeats', () => {
    const state = given();
    for (const moment of [1_000, 1_300, 1_600, 1_999]) measure(state, moment, measuring(95));
    assert.equal(weightOf(state)?.weight, 100);
    advance(state, 2_000);
    assert.equal(weightOf(state)?.weight, 90);
  });

  it('changes immediately with a duration of 0, and otherwise by the fastest bad signal', () => {
    const state = given();
    measure(state, 1_000, measuring(95, 1_000));
    advance(state, 1_500);
    assert.equal(weightOf(state)?.weight, 90, 'memory is reduced over 5 s');
    measure(state, 1_600, measuring(95, 0, 1_000));
    assert.equal(weightOf(state)?.weight, 0);
    measure(state, 1_700, measuring(0));
    assert.equal(weightOf(state)?.weight, 100);
  });

  it('increases while the agent is stale, because missing heartbeats are no drain', () => {
    const state = given();
    measure(state, 1_000, measuring(95));
    advance(state, 30_999);
    assert.equal(weightOf(state)?.weight, 0);
    advance(state, 31_000 + 3_000);
    assert.equal(remainingTenths(state.weightReductions, agent1), 3);
    receive(state, 34_500, {});
    advance(state, 35_500);
    assert.equal(remainingTenths(state.weightReductions, agent1), 2, 'heartbeats resume, and the signal is still bad');
  });

  for (const authority of ['human', 'tool'] as const) {
    it(`is restored by a ${authority} override`, () => {
      const state = given();
      measure(state, 1_000, measuring(95));
      const [event] = events(at(20_000, overridden(a, 'up', { authority })));
      if (event !== undefined) evolve(state, { ...event, position: state.position + 1 });
      assert.deepEqual([weightOf(state)?.weight, weightOf(state)?.tier], [100, 'healthy']);
    });
  }

  it('is at least 1 until the last step', () => {
    assert.deepEqual(
      [reducedWeight(3, 10), reducedWeight(3, 5), reducedWeight(3, 1), reducedWeight(3, 0), reducedWeight(0, 5)],
      [3, 1, 1, 0, 0],
    );
  });
});
