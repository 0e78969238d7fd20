/** The events that follow from the claims of an agent: one row for each row of the truth table of `claims.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ReceiveClaims } from '../../../../../src/commands/agents/agent-commands.ts';
import { heartbeatNeedsCommand } from '../../../../../src/commands/agents/claims.ts';
import { decide } from '../../../../../src/commands/decide.ts';
import { serversMax } from '../../../../../src/commands/servers/servers.ts';
import type { Heartbeat } from '../../../../../src/events/agents/heartbeats.ts';
import type { NewEvent } from '../../../../../src/events/event.ts';
import type { State } from '../../../../../src/projections/state.ts';
import {
  a,
  agent1,
  app,
  applied,
  at,
  b,
  believing,
  byRule,
  c,
  claimed,
  claims,
  configured,
  deregistered,
  drained,
  draining,
  heartbeat,
  joined,
  oneDomain,
  pinned,
  received,
  registered,
  stateOf,
  updated,
} from '../../../../support/given.ts';

const agent = { kind: 'agent', name: agent1 } as const;
const attested: NewEvent = { type: 'node.attested', data: { answers: '0'.repeat(64) } };
const left: NewEvent = { type: 'agent.left', data: { agent: 'web-2', boot: 1, sequence: 2 } };
const revoked = (of: string): NewEvent => ({ type: 'agent.revoked', data: { agent: of, fingerprint: null, reason: 'stolen' } });

function given(facts: readonly NewEvent[], later: readonly NewEvent[] = []): State {
  return stateOf(at(1_000, ...configured(oneDomain([], {}, believing)), ...facts), at(40_000, ...later));
}

function order(words: Partial<Heartbeat>): ReceiveClaims {
  return { kind: 'receiveClaims', heartbeat: heartbeat(9, words) };
}

/** The events that follow from the heartbeat, without the agent as their actor. */
function follows(state: State, words: Partial<Heartbeat>): readonly Omit<NewEvent, 'actor'>[] {
  const ruling = decide({ command: order(words), actor: agent }, state);
  assert.ok('facts' in ruling, JSON.stringify(ruling));
  const [first, ...others] = ruling.facts.map(({ actor, ...fact }) => (actor === agent ? fact : { ...fact, actor }));
  assert.equal(first?.type, 'heartbeat.received');
  return others;
}

const rejected = (reason: string, address: string = a): unknown => ({
  type: 'agent.rejected',
  data: { agent: agent1, reason, address: `${app} ${address}:80`, count: 1 },
});
const own = (address: string, words = {}) => registered(address, { source: 'agent', agent: agent1, ...words });
const others = joined('web-2', a);
const twoRegions = oneDomain([], { regions: ['eu', 'us'] }, { ...believing, regions: [{ name: 'eu' }, { name: 'us' }] });

describe('a claimed backend', () => {
  for (const [name, state, claim, facts] of [
    [
      'of a service without a token proof is rejected',
      given([pinned(agent1, { services: [] })]),
      claimed(a),
      [rejected('service-not-proven')],
    ],
    [
      'of a service outside the configuration is rejected',
      given([pinned(agent1, { services: ['old.example.com'] })]),
      claimed(a, { service: 'old.example.com' }),
      [{ type: 'agent.rejected', data: { agent: agent1, reason: 'unknown-service', address: `old.example.com ${a}:80`, count: 1 } }],
    ],
    [
      'in a region that the domain does not use is rejected',
      given([pinned(agent1, { region: 'mars' })]),
      claimed(a),
      [rejected('region-unknown')],
    ],
    [
      'in a region that the domain no longer uses is rejected, and its server stays',
      given([...joined(agent1, a), pinned(agent1, { region: 'mars' })]),
      claimed(a, { weight: 7 }),
      [rejected('region-unknown')],
    ],
    [
      'of the agent moves with it to another region',
      stateOf(at(1_000, ...configured(twoRegions), ...joined(agent1, a), pinned(agent1, { region: 'us' }))),
      claimed(a),
      [updated(a, { region: 'us', agent: agent1 })],
    ],
    ['adds a new server', given([pinned()]), claimed(a, { weight: 7 }), [own(a, { weight: 7 })]],
    ['adds a new server and its drain', given([pinned()]), claimed(a, { draining: 'deploy' }), [own(a), draining(a)]],
    [
      'of a server in the configuration is accepted from its host, without its region and weight',
      given([pinned(agent1, { region: 'mars', address: `${a}:7946` }), registered(a, { source: 'static', weight: 3, host: 'web' })]),
      claimed(a, { weight: 7 }),
      [updated(a, { weight: 3, host: 'web', agent: agent1 })],
    ],
    [
      'of a server in the configuration is rejected from another host',
      given([pinned(), registered(a, { source: 'static' })]),
      claimed(a, { draining: 'mine' }),
      [rejected('address-held')],
    ],
    [
      'of a server in the configuration ends its drain when it is rejected',
      given([pinned(), registered(a, { source: 'static', agent: agent1 }), draining(a)]),
      claimed(a, { draining: 'deploy' }),
      [rejected('address-held'), byRule('address-held', updated(a))],
    ],
    [
      'outside the networks that agents may use is rejected',
      given([pinned()]),
      claimed('169.254.1.1'),
      [rejected('address-not-allowed', '169.254.1.1')],
    ],
    ['of the agent changes nothing when repeated', given(joined(agent1, a)), claimed(a), []],
    ['of the agent updates its weight', given(joined(agent1, a)), claimed(a, { weight: 7 }), [updated(a, { weight: 7, agent: agent1 })]],
    ['starts a drain', given(joined(agent1, a)), claimed(a, { draining: 'deploy' }), [draining(a)]],
    [
      'updates the reason of a drain',
      given([...joined(agent1, a), draining(a)]),
      claimed(a, { draining: 'x' }),
      [draining(a, { reason: 'x' })],
    ],
    ['keeps an unchanged drain', given([...joined(agent1, a), draining(a)]), claimed(a, { draining: 'deploy' }), []],
    ['ends a drain', given([...joined(agent1, a), draining(a)]), claimed(a), [drained(a)]],
    ['of a server of an active agent is rejected', given([pinned(), ...others]), claimed(a), [rejected('address-held')]],
    ['of a server of a stale agent is rejected', given([pinned(), ...others], [attested]), claimed(a), [rejected('address-held')]],
    ['of a server of an agent that left takes it over', given([pinned(), ...others, left]), claimed(a), [updated(a, { agent: agent1 })]],
    [
      'of a server of a revoked agent takes it over',
      given([pinned(), ...others, revoked('web-2')]),
      claimed(a),
      [updated(a, { agent: agent1 })],
    ],
    [
      'of a legacy agent is rejected for a server of a pinned agent, also a stale one',
      given([pinned(agent1, { legacy: true }), ...others], [attested]),
      claimed(a),
      [rejected('address-held')],
    ],
  ] as const) {
    it(name, () => assert.deepEqual(follows(state, { claims: claims(claim) }), facts));
  }

  it('removes its server when it is withdrawn, unless the server was registered otherwise', () => {
    assert.deepEqual(follows(given(joined(agent1, a, b)), { claims: claims(b) }), [deregistered(a)]);
    const fromFile = given([pinned(), registered(a, { source: 'static', agent: agent1 }), received(heartbeat(1, { claims: claims(a) }))]);
    assert.deepEqual(follows(fromFile, { claims: claims() }), [updated(a)]);
  });

  it('of a service without a token or without a new proof is removed', () => {
    const noToken = applied(oneDomain([], {}, { overwatch: { ...believing.overwatch, agent_tokens: {} } }));
    const state = given([...joined(agent1, a), noToken]);
    assert.deepEqual(follows(state, { claims: claims(a) }), [rejected('unknown-service'), byRule('unknown-service', deregistered(a))]);
    assert.deepEqual(
      [heartbeatNeedsCommand(state, heartbeat(9)), follows(state, {})],
      [true, [rejected('unknown-service'), byRule('unknown-service', deregistered(a))]],
      'also in a heartbeat without claims',
    );
    assert.equal(heartbeatNeedsCommand(given([...joined(agent1, a), noToken, deregistered(a)]), heartbeat(9)), false, 'only once');
    const back = given([...joined(agent1, a), noToken, deregistered(a), applied(oneDomain([], {}, believing))]);
    assert.deepEqual(follows(back, {}), [own(a)], 'added again with the token');
    const fewer = given([...joined(agent1, a), pinned(agent1, { services: ['old.example.com'] })]);
    assert.deepEqual(follows(fewer, {}), [rejected('service-not-proven'), byRule('service-not-proven', deregistered(a))]);
    const legacy = given([...joined(agent1, a), pinned(agent1, { legacy: true }), noToken]);
    assert.deepEqual(follows(legacy, { claims: claims(a) }), [], 'a legacy agent has no token');
    const ofAnother = given([pinned(), ...others, noToken]);
    assert.deepEqual(follows(ofAnother, { claims: claims(a) }), [rejected('unknown-service')]);
  });

  it('is rejected with one event per reason', () => {
    const far = Array.from({ length: 1_000 }, (_, index) => claimed(`169.254.${index >> 8}.${index & 255}`));
    assert.deepEqual(follows(given([pinned(), ...others]), { claims: claims(...far, a) }), [
      { type: 'agent.rejected', data: { agent: agent1, reason: 'address-not-allowed', address: `${app} 169.254.0.0:80`, count: 1_000 } },
      rejected('address-held'),
    ]);
  });

  it('does not affect servers of other agents when it is withdrawn', () => {
    const state = given([...joined(agent1, a, b), updated(a, { agent: 'web-2' })]);
    assert.deepEqual(follows(state, { claims: claims(b) }), []);
  });
});

describe('an agent at the server limit', () => {
  /** Registers all servers up to the limit except `room`, `a` of the agent among them. */
  const full = (room: number, later: readonly NewEvent[] = []) => {
    const others = Array.from({ length: serversMax - 1 - room }, (_, index) => registered(`10.0.${index >> 8}.${index & 255}`));
    return given([...joined(agent1, a), ...others], later);
  };
  const drains = { draining: 'deploy' } as const;

  it('adds servers up to the limit, and rejects each further one without its drain', () => {
    const more = claims(a, claimed(b, drains), claimed(c, drains));
    assert.deepEqual(follows(full(1), { claims: more }), [own(b), draining(b), rejected('too-many-servers', c)]);
    assert.deepEqual(follows(full(2), { claims: more }), [own(b), draining(b), own(c), draining(c)]);
  });

  it('can still drain and remove its own servers', () => {
    assert.deepEqual(follows(full(0), { claims: claims(claimed(a, drains), b) }), [draining(a), rejected('too-many-servers', b)]);
    assert.deepEqual(follows(full(0), { claims: claims(b) }), [rejected('too-many-servers', b), deregistered(a)]);
  });

  it('adds no server beyond the limit with a heartbeat without claims', () => {
    assert.deepEqual(follows(full(0, [received(heartbeat(2, { claims: claims(a, b) }))]), {}), []);
  });
});

describe('a server outside the networks that a new configuration allows', () => {
  const inNetworks = (...networks: string[]) =>
    applied(oneDomain([], {}, { overwatch: { agent_tokens: { [app]: { token: 'a token, long enough', networks } } } }));

  it('is removed once at the next heartbeat, with a reason', () => {
    const facts = [...joined(agent1, a, b), inNetworks(`${b}/32`)];
    assert.deepEqual(follows(given(facts), {}), [rejected('address-not-allowed'), byRule('address-not-allowed', deregistered(a))]);
    assert.deepEqual(follows(given([...facts, deregistered(a)]), {}), []);
  });

  it('is kept if its address is listed for its agent', () => {
    const agent_tokens = { [app]: { token: 'a token, long enough', networks: ['10.0.0.0/8'], addresses: { [agent1]: [a] } } };
    const listed = applied(oneDomain([], {}, { overwatch: { agent_tokens } }));
    assert.deepEqual(follows(given([...joined(agent1, a), listed]), {}), []);
  });

  it('is reported in one rejection with all removed servers', () => {
    const facts = follows(given([...joined(agent1, a, b), inNetworks('10.0.0.0/8')]), {});
    assert.deepEqual(
      facts.map(({ type, data }) => [type, 'count' in data && data.count]),
      [
        ['agent.rejected', 2],
        ['server.deregistered', false],
        ['server.deregistered', false],
      ],
    );
  });
});

describe('the command', () => {
  it('records nothing for an old or repeated heartbeat', () => {
    const state = given([...joined(agent1, a), received(heartbeat(9))]);
    assert.deepEqual(decide({ command: order({ claims: claims() }), actor: agent }, state), { facts: [] });
  });

  it('is rejected for an unknown or revoked agent', () => {
    for (const state of [given([]), given([pinned(), revoked(agent1)])]) {
      const ruling = decide({ command: order({ claims: claims(a) }), actor: agent }, state);
      assert.equal('rejected' in ruling && ruling.rejected, 'unknown-agent');
    }
  });

  it('is not subject to the guard, even if no healthy server remains', () => {
    assert.deepEqual(follows(given(joined(agent1, a)), { claims: claims(claimed(a, { draining: 'deploy' })) }), [draining(a)]);
  });

  it('records the agent as the actor', () => {
    const ruling = decide({ command: order({ claims: claims(a) }), actor: agent }, given([pinned()]));
    assert.ok('facts' in ruling && ruling.facts.length === 2 && ruling.facts.every(({ actor }) => actor === agent));
  });
});

describe('a heartbeat', () => {
  it('requires a command if it has claims, or if earlier claims are not applied', () => {
    const settled = given(joined(agent1, a));
    assert.equal(heartbeatNeedsCommand(settled, heartbeat(9)), false);
    assert.equal(heartbeatNeedsCommand(settled, heartbeat(9, { claims: claims(a) })), true);
    const forgotten = given([...joined(agent1, a), deregistered(a)]);
    assert.equal(heartbeatNeedsCommand(forgotten, heartbeat(9)), true);
    assert.deepEqual(follows(forgotten, {}), [own(a)]);
    assert.equal(heartbeatNeedsCommand(given([]), heartbeat(9)), false, 'an unknown agent');
  });

  it('does not repeat rejected claims until they can be accepted', () => {
    const facts = [...others, pinned(), received(heartbeat(1, { claims: claims(a) }))];
    assert.equal(heartbeatNeedsCommand(given(facts), heartbeat(9)), false);
    assert.deepEqual(follows(given(facts), {}), []);
    const free = given(facts, [left]);
    assert.equal(heartbeatNeedsCommand(free, heartbeat(9)), true);
    assert.deepEqual(follows(free, {}), [updated(a, { agent: agent1 })]);
  });
});
