/** Previews: how events would change the answers, without a change of the state. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewEvent } from '../../../src/events/event.ts';
import { answerText } from '../../../src/projections/answers/answer-text.ts';
import { answerOf } from '../../../src/projections/answers/answers.ts';
import { digest } from '../../../src/projections/digest.ts';
import { evolve } from '../../../src/projections/evolve.ts';
import { preview } from '../../../src/projections/preview.ts';
import { serversOf } from '../../../src/projections/servers/registry.ts';
import type { State } from '../../../src/projections/state.ts';
import {
  a,
  agent1,
  app,
  applied,
  at,
  b,
  believing,
  c,
  checked,
  claimed,
  claims,
  cleared,
  configurationOf,
  configured,
  cpuPolicy,
  deregistered,
  drained,
  draining,
  events,
  fingerprintOf,
  heartbeat,
  mapped,
  measuring,
  oneDomain,
  overridden,
  pinned,
  received,
  registered,
  requested,
  started,
  stateOf,
  times,
  unmapped,
  updated,
} from '../../support/given.ts';

const other = 'other.example.com';
const known = () =>
  stateOf(
    at(0, ...configured(oneDomain([a, b]))),
    at(10, checked(a, 'ok'), checked(b, 'ok'), checked(a, 'failed'), requested(overridden(b, 'drain', { until: 500 }), 'key')),
  );

const everything: Readonly<Record<string, readonly NewEvent[]>> = {
  'an override': [overridden(a, 'down')],
  'a cleared override': [cleared(b)],
  'an override that has already expired': [overridden(b, 'up', { until: 5 })],
  'checks that change the status': times(2, checked(a, 'failed')),
  'a registration': [registered('192.0.2.9'), checked('192.0.2.9', 'ok')],
  'an update': [updated(a, { weight: 0 })],
  'a deregistration': [deregistered(a)],
  'another configuration': configured(oneDomain([a, '192.0.2.9'], { answers: 'all' })),
  'a configuration without the service': [applied(configurationOf({}))],
  'a command with an idempotency key': [requested(overridden(a, 'down'), 'key', 'other body')],
  'an event without a service': [started()],
};

/** An agent that drains the first of its two servers and has a high CPU load, and one that has sent nothing yet. */
const withAgents = () =>
  stateOf(
    at(0, ...configured(oneDomain([a, b, c], { routing_algorithm: 'weighted' }, believing)), pinned(), pinned('web-2')),
    at(10, received(heartbeat(1, { claims: { ...claims(a, b), predictive: cpuPolicy }, signals: measuring(95) }))),
    at(10, updated(a, { agent: agent1 }), updated(b, { agent: agent1 }), updated(c, { agent: 'web-2' }), draining(a)),
  );
const revoked: NewEvent = { type: 'agent.revoked', data: { agent: agent1, fingerprint: fingerprintOf(agent1), reason: 'stolen' } };

const aboutAgents: Readonly<Record<string, readonly NewEvent[]>> = {
  'a drain': [draining(b)],
  'the end of a drain': [drained(a)],
  'the removal of a draining server': [deregistered(a)],
  'the assignment of a draining server to another agent': [updated(a, { agent: 'web-2' })],
  'a heartbeat with other claims and signals': [
    received(heartbeat(2, { claims: claims(claimed(b, { healthy: false })), signals: measuring(10) })),
  ],
  'the first heartbeat of an agent': [received(heartbeat(1, { agent: 'web-2', claims: claims(claimed(c, { healthy: false })) }))],
  'a leave': [{ type: 'agent.left', data: { agent: agent1, boot: 1, sequence: 2 } }],
  'a revocation': [revoked],
  'another certificate': [pinned(agent1, { fingerprint: fingerprintOf('web-3') })],
};

const servers = [
  { address: a, region: 'eu' },
  { address: b, region: 'us' },
];
const withRegions = () =>
  stateOf(at(0, ...configured(oneDomain(servers, { routing_algorithm: 'geolocation' })), mapped('10.0.0.0/8', 'eu')));

const aboutRegions: Readonly<Record<string, readonly NewEvent[]>> = {
  'a network in another region': [mapped('10.0.0.0/8', 'us')],
  'the removal of a network': [unmapped('10.0.0.0/8')],
};

function answersAfter(state: State, facts: readonly NewEvent[]): string | undefined {
  for (const event of events(at(state.at, ...facts))) evolve(state, { ...event, position: state.position + 1 });
  const answer = answerOf(state, app);
  return answer && answerText(answer);
}

describe('preview', () => {
  const cases = [
    ...Object.entries(everything).map(([name, facts]) => ({ name, facts, given: known })),
    ...Object.entries(aboutAgents).map(([name, facts]) => ({ name, facts, given: withAgents })),
    ...Object.entries(aboutRegions).map(([name, facts]) => ({ name, facts, given: withRegions })),
  ];
  for (const { name, facts, given } of cases) {
    it(`of ${name} equals the actual result and leaves the state unchanged`, () => {
      const state = given();
      const before = digest(state);
      const heap = structuredClone(state.deadlines);
      const changes = [...preview(state, facts)];
      assert.equal(digest(state), before);
      assert.deepEqual(state.deadlines, heap);
      const change = changes.find(({ service }) => service === app);
      const expected = answersAfter(given(), facts);
      if (change !== undefined) assert.equal(change.after && answerText(change.after), expected);
      else assert.equal(expected, answersAfter(given(), []));
    });
  }

  it('leaves the servers of a large service unchanged', () => {
    const addresses = Array.from({ length: 40 }, (_, index) => `192.0.2.${index + 1}`);
    const state = stateOf(at(0, ...configured(oneDomain(addresses))));
    const before = digest(state);
    Array.from(preview(state, [deregistered('192.0.2.7'), updated('192.0.2.8', { weight: 0 }), registered('192.0.2.99')]));
    assert.equal(digest(state), before);
    assert.deepEqual(
      [...serversOf(state.registry, app)].map(({ address }) => address),
      addresses,
    );
  });

  it('lists each changed service once, with its answers before and after', () => {
    const [change, ...others] = preview(known(), [overridden(a, 'down'), overridden(b, 'down')]);
    assert.deepEqual(others, []);
    assert.equal(change?.service, app);
    assert.equal(change?.before?.families.A?.tier, 'healthy');
    assert.equal(change?.after?.families.A?.tier, undefined);
  });

  it('lists the services of the old and the new configuration', () => {
    const next = configurationOf({ regions: [{ name: 'eu' }], domains: [{ name: other, regions: ['eu'] }] });
    const changes = [...preview(known(), [applied(next)])];
    assert.deepEqual(
      changes.map(({ service, before, after }) => [service, before !== undefined, after !== undefined]),
      [
        [app, true, false],
        [other, false, true],
      ],
    );
  });

  it('lists no service if the events change none', () => {
    assert.deepEqual([...preview(known(), [started()])], []);
  });
});
