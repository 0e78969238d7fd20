/** The fallback follows evidence: blindness changes nothing, and reports remove addresses from those that were healthy last. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { forgetAgent } from '../../../../src/commands/agents/agents.ts';
import { decidingEvents } from '../../../../src/history/deciding-events.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { digest } from '../../../../src/projections/digest.ts';
import { advance, evolve } from '../../../../src/projections/evolve.ts';
import { explainCandidate } from '../../../../src/projections/explain/candidates.ts';
import { initialState } from '../../../../src/projections/state.ts';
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
  claimed,
  claims,
  configurationOf,
  configured,
  events,
  failing,
  heartbeat,
  joined,
  joinedWithContainer,
  type Moment,
  oneDomain,
  overridden,
  received,
  registered,
  restated,
  server_networks,
  started,
  stateOf,
  times,
  unchecked,
} from '../../../support/given.ts';

const [second, minute, hour] = [1_000, 60_000, 3_600_000];
const lastHealthy = { when_all_unhealthy: 'last_healthy' } as const;
const up = (...addresses: readonly string[]) => addresses.flatMap((address) => times(2, checked(address, 'ok')));
const down = (...addresses: readonly string[]) => addresses.flatMap((address) => failing(address));
const file = (servers: Parameters<typeof oneDomain>[0], domain = {}, rest = {}) =>
  configured(oneDomain(servers, { ...lastHealthy, ...domain }, { overwatch: { server_networks }, ...rest }));

const agentOf = { [a]: 'web-1', [b]: 'web-2', [c]: 'web-3' };
const agents = [a, b, c].flatMap((address) => joined(agentOf[address], address));
const says = (address: string, healthy: boolean, sequence = 2) =>
  received(heartbeat(sequence, { agent: agentOf[address], claims: claims(claimed(address, { healthy })) }));
const peersSay = (results: Readonly<Record<string, boolean>>) => ({
  type: 'peers.reported',
  data: {
    service: app,
    addresses: Object.entries(results).map(([address, ok]) => ({ address, passes: ok ? ['ns2'] : [], fails: ok ? [] : ['ns2', 'ns3'] })),
  },
});

const addressesOf = (answer) => [...new Set(answer?.answerSet.variants.flatMap(({ addresses }) => addresses))].sort();
const answered = (...moments: readonly Moment[]) => addressesOf(answerOf(stateOf(...moments), app)?.families.A);

describe('the loss of all servers', () => {
  test('keeps servers whose agents became stale before their checks failed', () => {
    const oneByOne = [a, b, c].map((address, index) => at(40 * second + index, checked(address, 'failed')));
    const moments = [at(0, ...file([]), ...agents, ...up(a, b, c)), ...oneByOne];
    assert.deepEqual(answered(...moments), [a, b, c]);
    assert.deepEqual(answered(...moments, at(2 * minute, ...down(a))), [a, b, c]);
    assert.deepEqual(answered(...moments, at(2 * minute, ...down(a)), at(3 * minute, ...down(b, c)), at(hour, started())), [a, b, c]);
  });
  test('keeps the servers of agents that become stale one after another, without checks', () => {
    const given = at(0, ...file([], {}, unchecked), ...agents);
    assert.deepEqual(answered(given, at(9 * second, says(c, true)), at(hour)), [a, b, c]);
    assert.deepEqual(answered(given, at(5 * second, says(b, false)), at(hour, started())), [a, c]);
  });
  test('keeps an address whose ports have different intervals', () => {
    const slow = { address: a, port: 81, health_check: { interval: '5m' } };
    const given = at(0, ...file([a, slow, b]), ...up(a, b), checked(a, 'ok', { port: 81 }));
    assert.deepEqual(answered(given, at(4 * minute, ...up(a, b)), at(6 * minute, ...down(a, b))), [a, b]);
  });
  test('keeps a standby with weight 0 that had the clients, and gives none to one that had not', () => {
    const given = at(0, ...file([a, { address: b, weight: 0 }]), ...up(a, b));
    assert.deepEqual(answered(given, at(minute, ...down(a)), at(hour, ...up(b)), at(hour + minute, ...down(b))), [b]);
    assert.deepEqual(answered(given, at(minute, ...down(a, b))), [a]);
  });
  test('keeps a family that this overwatch never reached', () => {
    const noRoute = { status: null, error: 'network unreachable' };
    const given = at(0, ...file([a, a6, b6]), ...up(a), ...failing(a6, noRoute), ...failing(b6, noRoute));
    const { A, AAAA } = answerOf(stateOf(given, at(minute, ...down(a))), app).families;
    assert.deepEqual([addressesOf(A), addressesOf(AAAA)], [[a], [a6, b6]]);
  });
  test('keeps a server that only the vantage points had reached', () => {
    const vantage_points = [{ name: 'fra', url: 'https://192.0.2.200:8080', token: 'x'.repeat(32) }];
    const voted = (address: string, ok: boolean) => [
      checked(address, 'failed'),
      { type: 'vote.recorded', data: { service: app, address, port: 80, votes: [{ site: 'fra', ok, error: null }] } },
    ];
    const given = at(0, ...file([a, b], {}, { overwatch: { validation: { vantage_points } } }), ...up(a, b));
    const lost = [1, 2, 3].map((round) => at(hour + round * 30 * second, ...voted(a, false), ...voted(b, false)));
    assert.deepEqual(answered(given, at(hour, ...voted(a, true), ...up(b)), ...lost), [a, b]);
  });

  const blind = [at(0, ...file([a, b]), ...up(a, b)), at(minute, ...down(a, b))];
  test('does not prefer a server that has never passed, nor a drained one whose agent is silent', () => {
    assert.deepEqual(answered(...blind, at(2 * minute, registered(c))), [a, b]);
    const drained = at(2 * minute, ...joined(agent1, c), ...up(c), overridden(c, 'drain'));
    assert.deepEqual(answered(...blind, drained), [c]);
    assert.deepEqual(answered(...blind, drained, at(3 * minute, checked(c, 'failed'))), [a, b]);
  });
  test('keeps the others if only one server was seen for a moment, also after a checkpoint', () => {
    const seen = [...blind, at(hour, ...up(a))];
    for (const before of [seen, [at(hour, restated(stateOf(...seen)))]]) {
      assert.deepEqual(answered(...before), [a]);
      assert.deepEqual(answered(...before, at(hour + minute, ...down(a))), [a, b]);
      assert.deepEqual(answered(...before, at(hour + minute, ...up(a)), at(hour + 2 * minute, ...down(a))), [a]);
    }
  });
  test('leaves an unconfirmed container out, until its agent confirms it', () => {
    const moments = [at(0, ...file([b]), ...joinedWithContainer(claimed(a)), ...up(a, b)), at(second, ...down(a, b))];
    assert.deepEqual(answered(...moments), [b]);
    assert.deepEqual(answered(...moments, at(2 * second, received(heartbeat(2)))), [a, b]);
  });
});

describe('reports, while no server passes', () => {
  const blindWith = (domain = {}) => [at(0, ...file([], domain), ...agents, ...up(a, b, c)), at(second, ...down(a, b, c))];
  const freeze = { type: 'freeze.started', data: { reason: 'firewall work', until: 2 * hour } };
  const rows = [
    ['an agent removes its server', [says(a, false)], [b, c]],
    ['the server returns with the next claim', [says(a, false), says(a, true, 3)], [a, b, c]],
    ['a peer removes a server, whatever its agent claims', [peersSay({ [a]: false, [b]: true })], [b, c]],
    ['the server returns when a peer sees it work', [peersSay({ [a]: false }), peersSay({ [a]: true })], [a, b, c]],
    ['the check of a peer vetoes an agent', [says(a, false), peersSay({ [a]: true })], [a, b, c]],
    ['that veto ends when the peer is blind too', [says(a, false), peersSay({ [a]: true }), peersSay({})], [b, c]],
    ['the silence of peers brings no failed server back', [peersSay({ [a]: false }), peersSay({})], [b, c]],
    ['a later claim does', [says(a, false), peersSay({ [a]: false }), peersSay({}), says(a, true, 3)], [a, b, c]],
    ['so does a later check', [peersSay({ [a]: false }), peersSay({}), checked(a, 'ok')], [a, b, c]],
    ['all addresses stay if all are reported', [says(a, false), says(b, false), peersSay({ [c]: false })], [a, b, c]],
    ['a freeze ignores later claims', [says(a, false), freeze, says(b, false)], [b, c]],
  ] as const;
  for (const [name, reports, expected] of rows)
    test(name, () => assert.deepEqual(answered(...blindWith(), ...reports.map((each, index) => at((2 + index) * second, each))), expected));

  test('add no address', () => {
    const moments = [at(0, ...file([a, b, c]), ...up(a, b), ...down(c)), at(second, ...down(a, b))];
    assert.deepEqual(answered(...moments, at(2 * second, peersSay({ [a]: false, [b]: false, [c]: true }))), [a, b]);
  });
  test('do not apply to a chosen `all`', () => {
    assert.deepEqual(answered(...blindWith({ when_all_unhealthy: 'all' }), at(2 * second, says(a, false))), [a, b, c]);
  });
  test('of a silent agent last, unless a check has refuted them', () => {
    assert.deepEqual(answered(...blindWith(), at(2 * second, says(a, false)), at(hour)), [b, c]);
    const refuted = [at(0, ...file([]), ...agents, says(a, false)), at(second, ...up(a, b, c))];
    assert.deepEqual(answered(...refuted, at(minute, ...down(a, b, c))), [a, b, c]);
  });
  test('of peers end with the blindness', () => {
    const reported = [...blindWith(), at(2 * second, peersSay({ [a]: false }))];
    assert.deepEqual(answered(...reported, at(3 * second, ...up(b)), at(4 * second, ...down(b))), [a, b, c]);
  });
  test('apply to restricted clients while other clients have a healthy server', () => {
    const servers = (...addresses) => addresses.map((address) => ({ service: app, address, port: 80 }));
    const regions = [
      { name: 'eu', allowed_regions: ['eu'], servers: servers(a, b) },
      { name: 'us', servers: servers(c) },
    ];
    const given = configured(configurationOf({ regions, domains: [{ name: app, regions: ['eu', 'us'], ...lastHealthy }] }));
    const state = stateOf(at(0, ...given, ...up(a, b, c)), at(second, ...down(a, b), peersSay({ [a]: false })));
    const { A } = answerOf(state, app).families;
    assert.deepEqual([A, ...A.views.map(({ answer }) => answer)].map(addressesOf).sort(), [[b], [c]]);
  });
  test('are explained with their events, also after a checkpoint', () => {
    const moments = [...blindWith(), at(2 * second, says(a, false), peersSay({ [b]: false }))];
    const all = [...moments, at(3 * second, restated(stateOf(...moments)))];
    const restored = initialState();
    evolve(restored, events(...all).at(-1));
    assert.equal(digest(restored), digest(stateOf(...all)));
    const answer = answerOf(restored, app);
    const [ofAgent, ofPeers] = answer.candidates.map((candidate) => explainCandidate(restored, candidate, answer));
    assert.match(ofAgent, /^excluded: .*; agent web-1 reported that it fails$/);
    assert.match(ofPeers, /^excluded: .*; peers ns2, ns3 reported that it fails$/);
    assert(decidingEvents(restored, answer).includes(events(...moments).at(-1).position));
  });
});

describe('the servers of an agent that has been silent for `remove_after`', () => {
  const isRemoved = (...moments: readonly Moment[]) =>
    forgetAgent({ kind: 'forgetAgent', agent: agentOf[a] }, stateOf(...moments)).length > 0;
  const blindWith = (domain = {}) => [at(0, ...file([], domain), ...agents, ...up(a, b, c)), at(minute, ...down(a, b, c))];

  test('stay while no other server works, unless the policy returns none of them', () => {
    const policies = ['last_healthy', 'all', 'servfail'];
    const removed = policies.map((when_all_unhealthy) => isRemoved(...blindWith({ when_all_unhealthy }), at(hour, checked(a, 'failed'))));
    assert.deepEqual(removed, [false, false, true]);
  });
  test('stay under that policy too if they are the primary with failback: manual', () => {
    const manual = { when_all_unhealthy: 'servfail', routing_algorithm: 'failover', failback: 'manual' };
    assert.equal(isRemoved(...blindWith(manual), at(hour, checked(a, 'failed'))), false);
  });
  test('are decided without reading the other servers again, until the state changes', (t) => {
    const state = stateOf(...blindWith(), at(hour, checked(a, 'failed')));
    const removes = (address: string) => forgetAgent({ kind: 'forgetAgent', agent: agentOf[address] }, state).length > 0;
    const reads = t.mock.method(state.registry, 'get');
    assert(!removes(a));
    const first = reads.mock.callCount();
    assert(!removes(b));
    assert.equal(reads.mock.callCount() - first, first - 1);
    for (const event of events(at(hour, ...up(b)), at(hour + 5 * minute, ...up(b)))) {
      advance(state, event.at);
      evolve(state, { ...event, position: state.position + 1 });
    }
    assert(removes(a));
  });
  test('stay while the others are only not yet known to fail', () => {
    assert.equal(isRemoved(at(0, ...file([]), ...agents, ...up(a, b, c)), at(hour, ...down(a))), false);
  });
  test('stay for as long again after another server has returned', () => {
    assert.equal(isRemoved(...blindWith(), at(hour, ...up(b)), at(hour + 4 * minute, ...up(b))), false);
    assert.equal(isRemoved(...blindWith(), at(hour, ...up(b)), at(hour + 5 * minute, ...up(b))), true);
  });
  test('stay while only another family works, unless their failure is confirmed', () => {
    const given = at(0, ...file([a6]), ...agents, ...up(a, b, c, a6));
    const failed = (words) => at(hour, ...[a, b, c].flatMap((address) => failing(address, words)), ...up(a6));
    assert.deepEqual(
      [isRemoved(given, failed({ status: null, error: 'network unreachable' })), isRemoved(given, failed({}))],
      [false, true],
    );
  });
  test('stay while some clients have no other server', () => {
    const regions = [
      { name: 'eu', allowed_regions: ['eu'] },
      { name: 'us', servers: [{ service: app, address: '192.0.2.9', port: 80 }] },
    ];
    const domains = [{ name: app, regions: ['eu', 'us'], ...lastHealthy }];
    const given = at(0, ...configured(configurationOf({ overwatch: { server_networks }, regions, domains })), ...agents, ...up(a, b, c));
    assert.equal(isRemoved(given, at(hour, ...down(a, b, c), ...up('192.0.2.9'))), false);
    assert.equal(isRemoved(given, at(hour, ...down(a, b), ...up(c, '192.0.2.9'))), true);
  });
  test('stay if they are drained, but have not left the answers', () => {
    const given = at(0, ...file([]), started(), ...agents, ...up(a, b, c));
    const drain = (...addresses) => at(second, ...addresses.map((address) => overridden(address, 'drain')));
    const blind = [at(minute, ...down(a, b, c)), at(hour, checked(a, 'failed'))];
    assert.equal(isRemoved(given, drain(b, c, a), ...blind), false);
    assert.equal(isRemoved(given, drain(a), ...blind), true);
  });
  test('are removed if the agent has left in order', () => {
    const left = { type: 'agent.left', data: { agent: agentOf[a], boot: 1, sequence: 2 } };
    assert.equal(isRemoved(...blindWith(), at(2 * minute, left), at(hour, checked(a, 'failed'))), true);
  });
});
