/** Trusted agents, and message numbers that only increase: one row for each row of the truth table of `trust.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewEvent } from '../../../../src/events/event.ts';
import { isNewer, trusted } from '../../../../src/projections/agents/trust.ts';
import { digest } from '../../../../src/projections/digest.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import type { State } from '../../../../src/projections/state.ts';
import {
  a,
  agent1,
  at,
  claimed,
  claims,
  configured,
  events,
  fingerprintOf,
  heartbeat,
  joined,
  oneDomain,
  pinned,
  received,
  stateOf,
} from '../../../support/given.ts';

function given(...facts: readonly NewEvent[]): State {
  return stateOf(at(1_000, ...configured(oneDomain([])), ...facts));
}

const markOf = (state: State) => {
  const { boot, sequence } = trusted(state.trust, agent1) ?? {};
  return [boot, sequence];
};
const revoked: NewEvent = { type: 'agent.revoked', data: { agent: agent1, fingerprint: fingerprintOf(agent1), reason: 'stolen' } };
const rotated: NewEvent = {
  type: 'agent.rotated',
  data: { agent: agent1, fingerprint: fingerprintOf('new'), previous: fingerprintOf(agent1), certificate: 'BBBB' },
};

describe('last message number of an agent', () => {
  for (const [name, facts, mark] of [
    ['starts at zero with its pin', [pinned()], [0, 0]],
    ['increases with each message', [pinned(), received(heartbeat(7, { boot: 2 }))], [2, 7]],
    ['is kept when the same certificate is pinned again', [pinned(), received(heartbeat(7)), pinned(agent1, { services: [] })], [1, 7]],
    ['restarts with another certificate', [pinned(), received(heartbeat(7)), pinned(agent1, { fingerprint: fingerprintOf('b') })], [0, 0]],
    ['is kept when the certificate is rotated', [pinned(), received(heartbeat(7)), rotated], [1, 7]],
    ['increases when the agent leaves', [pinned(), { type: 'agent.left', data: { agent: agent1, boot: 3, sequence: 4 } }], [3, 4]],
  ] as const satisfies readonly (readonly [string, readonly NewEvent[], readonly number[]])[]) {
    it(name, () => assert.deepEqual(markOf(given(...facts)), mark));
  }

  it('compares boot numbers before sequence numbers', () => {
    const mark = { boot: 2, sequence: 5 };
    for (const [boot, sequence, newer] of [
      [2, 6, true],
      [3, 0, true],
      [2, 5, false],
      [2, 4, false],
      [1, 9, false],
    ] as const) {
      assert.equal(isNewer({ boot, sequence }, mark), newer, `${boot} ${sequence}`);
    }
  });
});

describe('old message', () => {
  const old = claims(claimed(a, { healthy: false }));
  for (const [boot, sequence] of [
    [1, 5],
    [1, 4],
    [0, 99],
  ] as const) {
    it(`is ignored: boot ${boot}, sequence ${sequence} after boot 1, sequence 5`, () => {
      const facts = [...joined(agent1, a), received(heartbeat(5))];
      const [again, honest] = [given(...facts), given(...facts)];
      const late = [
        received(heartbeat(sequence, { boot, claims: old })),
        { type: 'agent.left', data: { agent: agent1, boot, sequence } } as const,
      ];
      for (const event of events(at(9_000, ...late))) evolve(again, { ...event, position: again.position + 1 });
      for (const event of events(at(9_000, received(), received()))) evolve(honest, { ...event, position: honest.position + 1 });
      assert.equal(digest(again), digest(honest));
    });
  }
});

describe('trusted agents', () => {
  it('exclude agents that were never pinned', () => {
    const state = given(received(heartbeat(1, { agent: 'stranger', claims: claims(a) })));
    assert.deepEqual([state.trust.size, state.liveness.size, state.claims.size], [0, 0, 0]);
  });

  it('exclude revoked agents and their earlier claims', () => {
    const state = given(...joined(agent1, a), revoked, received(heartbeat(9, { claims: claims(a) })));
    assert.equal(trusted(state.trust, agent1), undefined);
    assert.deepEqual([state.liveness.size, state.claims.size], [0, 0]);
    assert.deepEqual(state.trust.get(agent1)?.past, [fingerprintOf(agent1)]);
  });

  it('are identified by their newest certificate, and earlier ones are stored', () => {
    const pin = trusted(given(pinned(), rotated).trust, agent1);
    assert.deepEqual([pin?.fingerprint, pin?.certificate, pin?.past], [fingerprintOf('new'), 'BBBB', [fingerprintOf(agent1)]]);
    const replaced = trusted(given(pinned(), pinned(agent1, { fingerprint: fingerprintOf('b') })).trust, agent1);
    assert.deepEqual(replaced?.past, [fingerprintOf(agent1)]);
  });

  it('include a revoked agent that was enrolled again', () => {
    const state = given(pinned(), revoked, pinned(agent1, { fingerprint: fingerprintOf('b') }));
    assert.equal(trusted(state.trust, agent1)?.fingerprint, fingerprintOf('b'));
    assert.deepEqual(trusted(state.trust, agent1)?.past, [fingerprintOf(agent1)]);
  });
});
