/** One row for each row of the truth table of `cordons.ts`, and what a cordon survives. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Command } from '../../../../src/commands/command.ts';
import { decide } from '../../../../src/commands/decide.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { answerText } from '../../../../src/projections/answers/answer-text.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { effectiveStatusOf } from '../../../../src/projections/servers/effective-status.ts';
import { serverOf } from '../../../../src/projections/servers/registry.ts';
import type { State } from '../../../../src/projections/state.ts';
import {
  a,
  agent1,
  app,
  at,
  b,
  claims,
  configured,
  cordoned,
  fingerprintOf,
  heartbeat,
  joined,
  oneDomain,
  order,
  pinned,
  received,
  registered,
  requested,
  restated,
  stateOf,
  unchecked,
  uncordoned,
} from '../../../support/given.ts';

const revoked: NewEvent = { type: 'agent.revoked', data: { agent: agent1, fingerprint: fingerprintOf(agent1), reason: 'stolen' } };
const cordon = { kind: 'cordonAgent', agent: agent1, reason: 'new disk', force: false } as const;
const uncordon = { kind: 'uncordonAgent', agent: agent1, reason: 'done', force: false } as const;

function given(...facts: readonly NewEvent[]): State {
  return stateOf(at(1_000, ...configured(oneDomain([], {}, unchecked)), ...facts));
}

/** The event types, or the reason of the rejection. */
function ruled(command: Command, state: State): string | readonly string[] {
  const ruling = decide(order(command), state);
  if ('rejected' in ruling) return ruling.rejected;
  return 'facts' in ruling ? ruling.facts.map(({ type }) => type) : 'executed';
}

const both = [...joined(agent1, a), ...joined('web-2', b)];

for (const [name, command, state, expected] of [
  ['cordon of an unknown agent', cordon, given(), 'unknown-agent'],
  ['cordon of a revoked agent', cordon, given(pinned(), revoked), 'unknown-agent'],
  ['cordon of an agent', cordon, given(...both), ['agent.cordoned']],
  ['second cordon for the same reason', cordon, given(...both, cordoned()), []],
  ['second cordon for another reason', { ...cordon, reason: 'new fans' }, given(...both, cordoned()), ['agent.cordoned']],
  ['cordon of the last healthy server', cordon, given(...joined(agent1, a)), 'would-empty-service'],
  ['forced cordon of the last healthy server', { ...cordon, force: true }, given(...joined(agent1, a)), ['agent.cordoned']],
  ['cordon of the second of two agents', { ...cordon, agent: 'web-2' }, given(...both, cordoned()), 'would-empty-service'],
  ['uncordon of an unknown agent', uncordon, given(), 'unknown-agent'],
  ['uncordon of an agent that is not cordoned', uncordon, given(...both), []],
  ['uncordon of a cordoned agent', uncordon, given(...both, cordoned()), ['agent.uncordoned']],
] as const) {
  it(`${name}: ${typeof expected === 'string' ? expected : (expected[0] ?? 'nothing')}`, () => {
    assert.deepEqual(ruled(command, state), expected);
  });
}

it('has one effect when it is repeated with its idempotency key', () => {
  const decision = decide(order(cordon, 'k1'), given(...both));
  assert('facts' in decision);
  const [event] = decision.facts;
  assert(event?.request !== undefined);
  const state = given(...both, requested(event, event.request.key, event.request.digest), uncordoned());
  assert('executed' in decide(order(cordon, 'k1'), state), 'a late repetition does not cordon the agent again');
});

describe('a cordon', () => {
  const statusOf = (state: State, address: string) => {
    const server = serverOf(state.registry, app, address, 80);
    return server && effectiveStatusOf(state, server).decidedBy;
  };
  const attested: NewEvent = { type: 'node.attested', data: { answers: '0'.repeat(64) } };
  const anotherCertificate = pinned(agent1, { fingerprint: fingerprintOf('another'), certificate: 'BBBB' });

  it('removes all servers of the agent from the answer, also those that it adds later', () => {
    const later = received(heartbeat(2, { claims: claims(a, '192.0.2.7') }));
    const state = given(...both, cordoned(), later, registered('192.0.2.7', { source: 'agent', agent: agent1 }));
    const answer = answerOf(state, app);
    assert(answer !== undefined);
    assert.match(answerText(answer), /192\.0\.2\.2/);
    assert.doesNotMatch(answerText(answer), /192\.0\.2\.[17]/);
    assert.equal(statusOf(state, '192.0.2.7'), 'cordon');
  });

  for (const [name, state] of [
    ['a stale agent', stateOf(at(1_000, ...configured(oneDomain([], {}, unchecked)), ...both, cordoned()), at(90_000, attested))],
    ['another certificate', given(...both, cordoned(), anotherCertificate)],
    ['a checkpoint', stateOf(at(2_000, restated(given(...both, cordoned()))))],
    ['new claims', given(...both, cordoned(), received(heartbeat(2, { claims: claims(a) })))],
  ] as const) {
    it(`survives ${name}`, () => assert.equal(statusOf(state, a), 'cordon'));
  }

  it('ends when the agent is revoked, so that another host can use the name', () => {
    const state = given(...both, cordoned(), revoked, anotherCertificate, received(heartbeat(1, { claims: claims(a) })));
    assert.equal(statusOf(state, a), 'agent-claim');
  });
});
