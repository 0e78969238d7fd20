/** The sections of a checkpoint, which restates the whole state. General properties are in the property tests. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { logCheckpoint } from '../../../src/events/checkpoint.ts';
import type { Event, NewEvent } from '../../../src/events/event.ts';
import { checkpointOf } from '../../../src/projections/checkpoint.ts';
import { digest } from '../../../src/projections/digest.ts';
import { evolve } from '../../../src/projections/evolve.ts';
import { initialState, type State } from '../../../src/projections/state.ts';
import {
  a,
  a6,
  agent1,
  app,
  at,
  b,
  c,
  checked,
  claims,
  configured,
  cpuPolicy,
  draining,
  events,
  failing,
  fingerprintOf,
  heartbeat,
  joined,
  keyMade,
  mapped,
  measuring,
  oneDomain,
  overridden,
  pinned,
  received,
  requested,
  restated,
  someone,
  stateOf,
} from '../../support/given.ts';

/** Properties of the event itself, or derived from others. */
const withoutSection = ['position', 'at', 'checkpoint', 'attested', 'deadlines', 'networkOwners', 'removedNetworks'];

function rich() {
  return stateOf(
    at(
      10,
      ...configured(oneDomain([a, { address: b, host: 'web', health_check: { path: '/up' } }], { when_all_unhealthy: 'last_healthy' })),
    ),
    at(20, checked(a, 'ok'), checked(b, 'ok'), checked(b, 'failed')),
    at(
      25,
      ...joined(agent1, c),
      draining(c),
      received(heartbeat(2, { signals: measuring(99), claims: { ...claims(c), predictive: cpuPolicy } })),
    ),
    at(30, requested({ ...overridden(a, 'drain', { until: 5_000 }), actor: someone }, 'key')),
  );
}

describe('checkpoint', () => {
  it('has one section for each field of the state', () => {
    const stored = Object.keys(initialState()).map((field) => (field === 'frozenServices' ? 'holds' : field));
    const fields = stored.filter((field) => !withoutSection.includes(field));
    const geoDatabase = { type: 'GeoLite2-Country', builtAt: 0, digest: '0'.repeat(64), position: 1, at: 1 };
    assert.deepEqual(
      Object.keys(checkpointOf({ ...initialState(), geoDatabase, version: '1.2.3' })).sort(),
      ['previous', ...fields].sort(),
    );
    assert.deepEqual(Object.keys(logCheckpoint.data.shape).sort(), ['previous', 'parts', ...fields].sort());
  });

  it('contains the current state and its origin', () => {
    const data = checkpointOf(rich());
    assert.deepEqual(logCheckpoint.data.parse(data), data);
    assert.equal(data.previous, null);
    assert.deepEqual([data.configuration?.position, data.configuration?.at], [1, 10]);
    const [first, second] = data.registry;
    assert.deepEqual([first?.address, first?.position, first?.registeredAt], [a, 2, 10]);
    assert.deepEqual([second?.host, second?.health_check, second?.source], ['web', { path: '/up' }, 'static']);
    assert.deepEqual(
      data.health.map(({ last, status, decidedBy, against }) => [last.address, status, decidedBy, against]),
      [
        [a, 'healthy', [4], []],
        [b, 'healthy', [5], [6]],
      ],
    );
    assert.deepEqual(
      data.overrides.map(({ address, action, until, position, actor }) => [address, action, until, position, actor]),
      [[a, 'drain', 5_000, 12, someone]],
    );
    assert.deepEqual(data.executedCommands, [{ key: 'key', digest: 'body', first: 12, last: 12, until: 86_400_030 }]);
    assert.deepEqual(data.failoverStates[0]?.lastHealthy.A, [b]);
    assert.deepEqual(data.changedAt, [{ service: app, at: 30 }]);
    assert.equal(data.livedAt, 30);
    assert.deepEqual(
      data.trust?.map(({ agent, boot, sequence, position }) => [agent, boot, sequence, position]),
      [[agent1, 1, 2, 7]],
    );
    assert.deepEqual(
      data.liveness?.map(({ agent, heardAt, until }) => [agent, heardAt, until]),
      [[agent1, 25, 30_025]],
    );
    assert.deepEqual(
      data.claims?.map(({ agent, backends }) => [agent, backends.map(({ address, position }) => [address, position])]),
      [[agent1, [[c, 8]]]],
    );
    assert.deepEqual(data.agentDrains, [{ service: app, endpoint: `${c}:80`, agent: agent1, reason: 'deploy', at: 25, position: 10 }]);
    assert.deepEqual(
      data.weightReductions?.map(({ agent, bad, nextAt }) => [agent, bad, nextAt]),
      [[agent1, ['cpu'], 1_025]],
    );
  });

  it('restores its state, replacing any earlier state', () => {
    const left: NewEvent = { type: 'agent.left', data: { agent: 'web-2', boot: 1, sequence: 9 } };
    const zones = [app, 'example.com'].flatMap((zone) => [keyMade(1, { zone }), keyMade(2, { zone, successorOf: 1, waitSeconds: 60 })]);
    const facts: readonly NewEvent[] = [
      ...joined('web-2', '192.0.2.9', a6),
      checked('192.0.2.9', 'ok'),
      ...failing(a6),
      draining('192.0.2.9', { agent: 'web-2' }),
      overridden('192.0.2.9', 'up', { until: 90_000 }),
      {
        type: 'agent.rotated',
        data: { agent: agent1, fingerprint: fingerprintOf('x'), previous: fingerprintOf(agent1), certificate: 'BBBB' },
      },
      ...zones,
      mapped('10.0.0.0/8', 'eu', 'offices'),
      mapped('10.1.0.0/16', 'eu'),
      left,
    ];
    const reloaded = configured(oneDomain([a, b], { when_all_unhealthy: 'last_healthy', ttl: 1 }));
    const state = rich();
    for (const event of events(at(2_000, ...facts), at(3_000, reloaded[0] as NewEvent)))
      evolve(state, { ...event, position: event.position + 50 });
    const checkpoint = { ...restated(state), position: 100, at: state.at, node: 'test', v: 1 } as Event;
    const other = stateOf(
      at(1, overridden(c, 'down', { until: 9_000 }), mapped('192.0.2.0/24', 'us'), pinned('web-3'), keyMade(7, { zone: 'x.test' })),
    );
    const held = (of: State) => digest({ ...of, position: 0, at: 0, checkpoint: undefined });
    for (const after of [initialState(), other]) {
      evolve(after, checkpoint);
      assert.equal(held(after), held(state));
      assert.deepEqual(after.deadlines.until, state.deadlines.until);
    }
  });

  it('contains the position of the previous checkpoint', () => {
    const state = rich();
    evolve(state, { ...restated(state), position: 13, at: 40, node: 'test', v: 1 } as Event);
    assert.deepEqual(state.checkpoint, { position: 13, at: 40 });
    assert.deepEqual(checkpointOf(state).previous, { position: 13, at: 40 });
  });
});
