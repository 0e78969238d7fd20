/** Enrollment, rotation, revocation and removal of agents: one row for each row of the truth tables of `agents.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PinAgent } from '../../../../src/commands/agents/agent-commands.ts';
import type { Command } from '../../../../src/commands/command.ts';
import { decide } from '../../../../src/commands/decide.ts';
import type { NewEvent, NewEventOf } from '../../../../src/events/event.ts';
import { agentsMax, type Pin } from '../../../../src/projections/agents/trust.ts';
import { answerOf, hasHealthyServer } from '../../../../src/projections/answers/answers.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import type { State } from '../../../../src/projections/state.ts';
import {
  a,
  a6,
  agent1,
  app,
  at,
  b,
  b6,
  c,
  checked,
  claims,
  configured,
  deregistered,
  events,
  failing,
  fingerprintOf,
  heartbeat,
  joined,
  oneDomain,
  order,
  overridden,
  pinned,
  received,
  registered,
  stateOf,
  unchecked,
  updated,
} from '../../../support/given.ts';

const attested: NewEvent = { type: 'node.attested', data: { answers: '0'.repeat(64) } };
const revoked: NewEvent = { type: 'agent.revoked', data: { agent: agent1, fingerprint: fingerprintOf(agent1), reason: 'stolen' } };
const another = { fingerprint: fingerprintOf('another'), certificate: 'BBBB' };
const legacy = { fingerprint: null, certificate: null, legacy: true };
const rotation = { agent: agent1, fingerprint: fingerprintOf('new'), previous: fingerprintOf(agent1), certificate: 'CCCC' };
const rotated: NewEvent = { type: 'agent.rotated', data: rotation };
const never = { overwatch: { agents: { replace_lost_certificate: 'never' } } } as const;

/** Agents send heartbeats at 1 000, and are stale at 40 000 if there are later events. */
function given(facts: readonly NewEvent[], later: readonly NewEvent[] = [], rest = {}): State {
  return stateOf(at(1_000, ...configured(oneDomain([], {}, rest)), ...facts), ...(later.length > 0 ? [at(40_000, ...later)] : []));
}

function pinning(words: Partial<PinAgent> = {}): PinAgent {
  return { kind: 'pinAgent', ...pinned().data, ...words };
}

/** The event types, or the reason of the rejection. */
function ruled(command: Command, state: State): string | readonly string[] {
  const ruling = decide(order(command), state);
  if ('rejected' in ruling) return ruling.rejected;
  return 'facts' in ruling ? ruling.facts.map(({ type }) => type) : 'executed';
}

describe('enrolling an agent', () => {
  const held = [pinned(), received(heartbeat(1))];
  for (const [name, command, state, expected] of [
    ['accepts a new agent', pinning(), given([]), ['agent.pinned']],
    ['rejects an agent without a proven service', pinning({ services: [] }), given([]), 'no-service-proven'],
    ['records nothing if nothing changed', pinning(), given([pinned()]), []],
    ['records other services', pinning({ services: [app, 'b.example.com'] }), given([pinned()]), ['agent.pinned']],
    ['records another address', pinning({ address: '192.0.2.51:7946' }), given([pinned()]), ['agent.pinned']],
    ['records another region', pinning({ region: 'us' }), given([pinned()]), ['agent.pinned']],
    [
      'ignores the order of services',
      pinning({ services: ['b.example.com', app] }),
      given([pinned(agent1, { services: [app, 'b.example.com'] })]),
      [],
    ],
    ['rejects another certificate while the agent sends heartbeats', pinning(another), given(held), 'agent-name-taken'],
    ['rejects another certificate before the first heartbeat', pinning(another), given([pinned()]), 'agent-name-taken'],
    ['accepts another certificate when the agent is stale', pinning(another), given(held, [attested]), ['agent.pinned']],
    [
      'rejects another certificate of a stale agent if the configuration forbids it',
      pinning(another),
      given(held, [attested], never),
      'agent-name-taken',
    ],
    ['rejects a legacy agent with the name of a pinned one', pinning(legacy), given(held, [attested]), 'agent-name-taken'],
    ['accepts a certificate for the name of a legacy agent', pinning(), given([pinned(agent1, legacy)]), ['agent.pinned']],
    ['rejects a revoked agent', pinning(), given([pinned(), revoked]), 'agent-revoked'],
    ['accepts another certificate for a revoked agent', pinning(another), given([pinned(), revoked], [], never), ['agent.pinned']],
    ['rejects a former certificate of the agent', pinning(), given([pinned(), rotated]), 'certificate-superseded'],
    [
      'rejects a certificate that was revoked under another name',
      pinning(),
      given([pinned(), revoked, pinned(agent1, another)]),
      'certificate-superseded',
    ],
  ] as const) {
    it(name, () => assert.deepEqual(ruled(command, state), expected));
  }
});

it('rejects a new agent at the agent limit unless an inactive one can be replaced', () => {
  const state = given([pinned('stolen'), { type: 'agent.revoked', data: { agent: 'stolen', fingerprint: null, reason: 'x' } }]);
  const stolen = state.trust.get('stolen') as Pin;
  for (let index = 1; index < agentsMax - 1; index++) state.trust.set(`stolen-${index}`, stolen);
  assert.deepEqual(ruled(pinning(), state), ['agent.pinned']);
  state.trust.set('one more', stolen);
  assert.equal(ruled(pinning(), state), 'too-many-agents');
  state.trust.set('one more', { ...stolen, agent: 'one more', revokedAt: null });
  assert.deepEqual(ruled(pinning(), state), ['agent.pinned'], 'replaces an agent that never sent a heartbeat');
});

it('sorts the services of a pin', () => {
  const ruling = decide(order(pinning({ services: ['b.example.com', app] })), given([]));
  assert('facts' in ruling);
  assert.deepEqual(
    ruling.facts.map(({ type, data }) => ({ type, data })),
    [pinned(agent1, { services: [app, 'b.example.com'] })],
  );
});

describe('rotating a certificate', () => {
  const rotate = { kind: 'rotateAgent', ...rotation } as const;
  for (const [name, command, state, expected] of [
    ['accepts the successor of the pinned certificate', rotate, given([pinned()]), ['agent.rotated']],
    ['twice', rotate, given([pinned(), rotated]), []],
    [
      'rejects the successor of another certificate',
      { ...rotate, previous: fingerprintOf('x') },
      given([pinned()]),
      'certificate-superseded',
    ],
    [
      'rejects a former certificate',
      { ...rotate, previous: fingerprintOf('new'), fingerprint: fingerprintOf(agent1) },
      given([pinned(), rotated]),
      'certificate-superseded',
    ],
    ['rejects a revoked agent', rotate, given([pinned(), revoked]), 'unknown-agent'],
    ['rejects an unknown agent', rotate, given([]), 'unknown-agent'],
  ] as const) {
    it(name, () => assert.deepEqual(ruled(command, state), expected));
  }
});

describe('revoking an agent', () => {
  const revoke = { kind: 'revokeAgent', agent: agent1, reason: 'stolen', force: false } as const;
  it('records one event, once', () => {
    assert.deepEqual(ruled(revoke, given([pinned()])), ['agent.revoked']);
    assert.deepEqual(ruled(revoke, given([pinned(), revoked])), []);
    assert.equal(ruled(revoke, given([])), 'unknown-agent');
  });

  it('is rejected when it would leave a service without healthy servers, unless forced', () => {
    const only = given(joined(agent1, a), [], unchecked);
    assert.equal(ruled(revoke, only), 'would-empty-service');
    const withServer = ['agent.revoked', 'server.deregistered'];
    assert.deepEqual(ruled({ ...revoke, force: true }, only), withServer);
    assert.deepEqual(ruled(revoke, given([...joined(agent1, a), ...joined('web-2', b)], [], unchecked)), withServer);
  });

  const servers = (state: State) => {
    const ruling = decide(order({ ...revoke, force: true }), state);
    assert('facts' in ruling, JSON.stringify(ruling));
    return ruling.facts.slice(1).map(({ type, data }) => ({ type, data }));
  };

  it('removes the servers that the agent added, also when health checks find them healthy', () => {
    const state = given([...joined(agent1, a), checked(a, 'ok'), ...joined('web-2', b), checked(b, 'ok')]);
    assert.deepEqual(servers(state), [deregistered(a)]);
  });

  it('keeps a server of the configuration, and ends its drain', () => {
    const state = given([
      ...joined(agent1),
      registered(a, { source: 'static', agent: agent1 }),
      received(heartbeat(2, { claims: claims(a) })),
    ]);
    assert.deepEqual(servers(state), [updated(a)]);
  });
});

describe('an agent that leaves', () => {
  const leave = { kind: 'agentLeft', agent: agent1, boot: 1, sequence: 5 } as const;
  it('is recorded once, without the guard', () => {
    assert.deepEqual(ruled(leave, given(joined(agent1, a), [], unchecked)), ['agent.left']);
    assert.deepEqual(ruled(leave, given([pinned(), received(heartbeat(5))])), []);
    assert.equal(ruled(leave, given([])), 'unknown-agent');
  });
});

describe('removing the servers of a stale agent', () => {
  const forget = { kind: 'forgetAgent', agent: agent1 } as const;
  /** Stale since 1 000, for longer than five minutes; another agent sends heartbeats. */
  const stale = (facts: readonly NewEvent[], later: readonly NewEvent[], rest = {}) =>
    stateOf(at(1_000, ...configured(oneDomain([], {}, rest)), ...facts), at(400_000, attested, ...later));
  const activeAgent = (sequence: number) => received(heartbeat(sequence, { agent: 'web-2' }));
  const both = [...joined(agent1, a), ...joined('web-2', b)];
  const euAndUs = { ...unchecked, regions: [{ name: 'eu' }, { name: 'us' }], domains: [{ name: app, regions: ['eu', 'us'] }] };
  const inUs = (...servers: readonly NewEventOf<'server.registered'>[]) =>
    servers.map((server): NewEvent => ({ ...server, data: { ...server.data, region: 'us' } }));

  it('is rejected until the agent is stale for long enough', () => {
    assert.equal(ruled(forget, given(joined(agent1, a))), 'agent-not-stale');
    const until = (moment: number) =>
      stateOf(at(1_000, ...configured(oneDomain([], {}, unchecked)), ...both), at(moment, attested, activeAgent(9)));
    assert.equal(ruled(forget, until(300_999)), 'agent-not-stale');
    assert.deepEqual(ruled(forget, until(301_000)), ['server.deregistered']);
    assert.equal(ruled(forget, given([])), 'unknown-agent');
  });

  for (const [name, state, facts] of [
    ["removes a server if another agent's server remains", stale(both, [activeAgent(9)], unchecked), [deregistered(a)]],
    ['removes a server that health checks find unhealthy', stale(both, [activeAgent(9), checked(a, 'failed')]), [deregistered(a)]],
    ['keeps a server that health checks find healthy', stale(both, [activeAgent(9), checked(a, 'ok')]), []],
    ['keeps a server whose latest health check succeeded', stale([...both, checked(a, 'ok')], [activeAgent(9)]), []],
    [
      'removes a server whose later health check failed',
      stale([...both, checked(a, 'ok'), checked(b, 'ok')], [activeAgent(9), checked(a, 'failed')]),
      [deregistered(a)],
    ],
    ['keeps the last server of a service', stale(joined(agent1, a), [], unchecked), []],
    ['keeps the last server of an address family', stale([...joined(agent1, a6), ...joined('web-2', b)], [activeAgent(9)], unchecked), []],
    [
      'keeps a server if the only other one is in a region that the domain does not use',
      stale([...joined(agent1, a), registered(b, { region: 'us' })], [], unchecked),
      [],
    ],
    [
      'keeps a server if one port of the only other one is down',
      stale([...joined(agent1, a), registered(b), registered(b, { port: 81 }), overridden(b, 'down', { port: 81 })], [], unchecked),
      [],
    ],
    [
      'keeps a server if the only other one of its family is in a region whose other family is down',
      stale(
        [...joined(agent1, a), registered(a6), ...inUs(registered(b, { weight: 0 }), registered(b6)), overridden(b6, 'down')],
        [],
        euAndUs,
      ),
      [],
    ],
    [
      'keeps a server if the only other one is draining and failed its health checks',
      stale([...joined(agent1, a), registered(b), checked(a, 'ok')], [checked(a, 'failed'), ...failing(b), overridden(b, 'drain')]),
      [],
    ],
    [
      'keeps the last server that clients with `allowed_regions` may receive',
      stale([...joined(agent1, a), ...inUs(registered(b))], [], {
        ...euAndUs,
        regions: [{ name: 'eu', allowed_regions: ['eu'] }, { name: 'us' }],
      }),
      [],
    ],
    [
      'removes all but one of several servers in each address family',
      stale([...joined(agent1, a, b, c), ...joined('web-2', a6, b6)], [activeAgent(9)], unchecked),
      [deregistered(a), deregistered(b)],
    ],
    ['keeps one of the last two servers', stale(joined(agent1, a, b), [], unchecked), [deregistered(a)]],
    [
      'keeps a server of the configuration, which would count as healthy without claims',
      stale([pinned(), registered(a, { source: 'static', agent: agent1 }), received(heartbeat(1, { claims: claims(a) }))], [], unchecked),
      [],
    ],
  ] as const) {
    it(name, () => {
      const ruling = decide(order(forget), state);
      assert.ok('facts' in ruling, JSON.stringify(ruling));
      assert.deepEqual(
        ruling.facts.map(({ type, data }) => ({ type, data })),
        facts,
      );
    });
  }

  it('never leaves a service without an answer', () => {
    for (const rest of [{}, unchecked]) {
      const state = stale([...joined(agent1, a, b), checked(a, 'ok')], [checked(a, 'failed')], rest);
      const ruling = decide(order(forget), state);
      assert.ok('facts' in ruling && ruling.facts.length > 0);
      for (const event of events(at(400_000, ...ruling.facts))) evolve(state, { ...event, position: state.position + 1 });
      const answer = answerOf(state, app);
      assert.ok(answer?.families.A?.tier !== undefined && answer.candidates.length === 1 && !hasHealthyServer(answer));
    }
  });
});
