/** The status of an agent: one row for each row of the table of `agent-status.ts`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { NewEvent } from '../../../../src/events/event.ts';
import { agentStatusOf } from '../../../../src/projections/agents/agent-status.ts';
import type { Pin } from '../../../../src/projections/agents/trust.ts';
import { agent1, at, heartbeat, pinned, received, stateOf } from '../../../support/given.ts';

const attested: NewEvent = { type: 'node.attested', data: { answers: '0'.repeat(64) } };
const left: NewEvent = { type: 'agent.left', data: { agent: agent1, boot: 1, sequence: 9 } };
const revoked: NewEvent = { type: 'agent.revoked', data: { agent: agent1, fingerprint: null, reason: 'stolen' } };
const heard = received(heartbeat(1));

for (const [status, facts, now] of [
  ['unknown', [], 90_000],
  ['healthy', [heard], 30_999],
  ['stale', [heard], 31_000],
  ['left', [heard, left], 1_000],
  ['left', [heard, left], 90_000],
  ['revoked', [heard, revoked], 1_000],
] as const) {
  it(`returns ${status} after ${facts.map(({ type }) => type).join(', ') || 'no events'}, at ${now} ms`, () => {
    const state = stateOf(at(1_000, pinned(), ...facts), at(now, attested));
    assert.equal(agentStatusOf(state, state.trust.get(agent1) as Pin), status);
  });
}
