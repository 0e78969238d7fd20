/** Two states with an in-memory channel, compared as nodes and the command line do. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { runSteps } from '../../../../../src/base/steps.ts';
import { sectionNames } from '../../../../../src/base/values/vocabulary.ts';
import type { NodeClient } from '../../../../../src/cli/client/client.ts';
import { sectionDifferences } from '../../../../../src/cli/client/drift.ts';
import { createDrift } from '../../../../../src/cluster/peers/drift.ts';
import { type Peer, PeerError, type Peers } from '../../../../../src/cluster/peers/operation.ts';
import type { PeerView } from '../../../../../src/cluster/peers/peer-links.ts';
import type { Command, CommandEnvelope } from '../../../../../src/commands/command.ts';
import { decide } from '../../../../../src/commands/decide.ts';
import type { Event, NewEvent } from '../../../../../src/events/event.ts';
import type { Configuration } from '../../../../../src/events/settings/configuration.ts';
import { excerptsOf, remedyOfDifferences } from '../../../../../src/history/node-differences.ts';
import { driftMetrics } from '../../../../../src/nodes/features/drift/metrics.ts';
import { createExposition } from '../../../../../src/outputs/metrics/exposition.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { itemsIn } from '../../../../../src/projections/drift/digests.ts';
import { emptiedNames } from '../../../../../src/projections/drift/emptied-names.ts';
import type { SectionName } from '../../../../../src/projections/drift/sections.ts';
import { advanceOnce, evolve } from '../../../../../src/projections/evolve.ts';
import { allEntries, changesOf, isShared } from '../../../../../src/projections/intent/intent.ts';
import * as given from '../../../../support/given.ts';

const { a, app, b, c, oneDomain, settingOverride } = given;
const overwatch = { ...given.unchecked.overwatch, peers: [{ url: 'https://127.0.0.1:1', fingerprint: 'f'.repeat(64) }] };
const file = (domain = {}, rest = {}, servers: Parameters<typeof oneDomain>[0] = [a, b]) =>
  oneDomain(servers, domain, { overwatch, ...rest });
const withZone = (zone: object) => file({}, { dns: { zones: [{ name: 'example.com', ...zone }] } });
const withRecords = (...records: readonly object[]) => withZone({ records });
const withCheck = (check: object) => file({}, {}, [{ address: a, health_check: check }]);
const withOverwatch = (settings: object) => file({}, { overwatch: { ...overwatch, ...settings } });

function nodeOf(name: string, configuration: Configuration = file()) {
  const state = given.stateOf(given.at(0, ...given.configured(configuration)));
  const clock = virtualClock(0);
  const link = { handle: (_message: never, _peer: Peer): unknown => undefined, views: [] as PeerView[] };
  const channel: Peers = { peers: () => [], serve: (_operation, handle) => void (link.handle = handle) };
  const drift = createDrift(machine.time, { state, clock, channel, exchange: { views: () => link.views } });
  const origin = { node: name, id: Buffer.from(name).toString('hex').padEnd(12, '0') };
  function record(...events: readonly NewEvent[]): void {
    for (const each of events) {
      const event = { ...each, position: state.position + 1, at: state.at, node: name, v: 1 } as Event;
      drift.listener({ cause: { event }, at: state.at, services: evolve(state, event) }, state);
    }
  }
  function run(command: Command, envelope: Partial<CommandEnvelope> = {}): void {
    const decision = decide({ command, actor: given.someone, origin, ...envelope }, state);
    assert('facts' in decision, JSON.stringify(decision));
    record(...decision.facts);
  }
  const receive = (other: { readonly state: typeof state }) =>
    run({ kind: 'mergeIntent', from: 'peer', changes: changesOf([...allEntries(other.state.intent)].filter(isShared)) });
  return { name, state, clock, link, drift, record, run, receive };
}
type Node = ReturnType<typeof nodeOf>;

async function differencesOf(...nodes: readonly Node[]) {
  const described = nodes.map(async ({ name, state, drift }) => {
    const call = async (_operation: unknown, { params, query }: { params: { section: SectionName }; query: { buckets: string } }) => ({
      items: runSteps(itemsIn(state, params.section, new Set(query.buckets.split(',').map(Number)))),
      omitted: 0,
    });
    const sections = sectionNames.map(async (section) => {
      const { digest, count, buckets } = await drift.digest(section);
      return { section, digest, count, buckets: [...buckets] };
    });
    return { client: { endpoint: name, call } as unknown as NodeClient, sections: await Promise.all(sections) };
  });
  return sectionDifferences(await Promise.all(described));
}

const linesOf = async (...nodes: readonly Node[]) =>
  (await differencesOf(...nodes)).map(
    ({ kind, subject, versions, cause }) => `${cause} ${kind} ${subject}: ${versions.map(({ value }) => value).join(' / ')}`,
  );

describe('files', () => {
  const login = { name: 'login', type: 'A', address: a };
  const geolocation = (region: string) => withOverwatch({ geolocation: { custom_mappings: [{ cidr: '10.0.0.0/8', region }] } });
  const failover = { routing_algorithm: 'failover' };
  const token = 'a-token-of-sufficient-length';
  const differing: readonly (readonly [Configuration, Configuration, string])[] = [
    [withRecords(login), withRecords({ ...login, address: b }), `record login.example.com A: ${a} / ${b}`],
    [withRecords(login), withRecords({ ...login, ttl: 5 }), `record login.example.com A: ${a} / ${a} (TTL 5 s)`],
    [withRecords(login), withRecords(), `record login.example.com A: ${a} / none`],
    [withZone({}), withZone({ nameservers: [{ name: 'ns.example.net' }] }), 'zone example.com nameservers: [] / [ns.example.net]'],
    [file(), file({ when_all_unhealthy: 'all' }), `domain ${app} when_all_unhealthy: none / all`],
    [file(), file({}, { dns: { default_ttl: 5 } }), 'configuration dns.default_ttl: 60 / 5'],
    [file(), file({}, { guards: { max_shift: 0.5 } }), 'configuration guards.max_shift: 1 / 0.5'],
    [
      withOverwatch({ agent_tokens: { [app]: token } }),
      withOverwatch({ agent_tokens: { [app]: { token, max_share: 9 } } }),
      `configuration overwatch.agent_tokens.${app}.max_share: none / 9`,
    ],
    [file(), file({}, {}, [a, { address: b, weight: 7 }]), `server ${app} ${b}:80 weight: 100 / 7`],
    [file(), file({}, {}, [a]), `server ${app} ${b}:80: region: eu, weight: 100 / none`],
    [withCheck({ path: '/a' }), withCheck({ path: '/b' }), `server ${app} ${a}:80 health_check.path: /a / /b`],
    [file(failover), file(failover, {}, [b, a]), `server ${app} order: ${a}:80, ${b}:80 / ${b}:80, ${a}:80`],
    [geolocation('eu'), geolocation('us'), 'network 10.0.0.0/8: eu / us'],
  ];
  for (const [one, other, line] of differing) {
    it(`differ in ${line}`, async () => assert.deepEqual(await linesOf(nodeOf('fra', one), nodeOf('ams', other)), [`file ${line}`]));
  }

  const secret = (digit: string) => withCheck({ headers: { authorization: `hmac-sha256:${digit.repeat(64)}` }, ca_path: `/${digit}` });
  const equal: Readonly<Record<string, readonly [Configuration, Configuration]>> = {
    'the order and spelling of records': [
      withRecords(login, { ...login, address: b }, { type: 'AAAA', address: '2001:DB8:0::1' }, { type: 'TXT', text: 'x' }),
      withRecords(
        { type: 'TXT', text: ['x'] },
        { type: 'AAAA', address: '2001:db8::1' },
        { ...login, name: 'login.example.com.', address: b },
        login,
      ),
    ],
    'the order of servers that answer in turn': [file(), file({}, {}, [b, a])],
    'the spelling of durations': [file({ slow_start: '60s' }), file({ slow_start: '1m' })],
    'digests of secrets, and paths of files': [secret('1'), secret('2')],
    'settings of one node': [file(), withOverwatch({ data_dir: '/srv', identity: { node_id: 'ams' } })],
  };
  for (const [what, [one, other]] of Object.entries(equal)) {
    it(`agree despite ${what}`, async () => assert.deepEqual(await linesOf(nodeOf('fra', one), nodeOf('ams', other)), []));
  }

  it('with very many differences are listed in part, and say so', async () => {
    const many = (address: string) =>
      withRecords(...Array.from({ length: 12_000 }, (_, index) => ({ name: `r${index}`, type: 'A', address })));
    const lines = await linesOf(nodeOf('fra', many(a)), nodeOf('ams', many(b)));
    assert(lines.length < 11_000);
    assert.match(lines.at(-1) ?? '', /record \(more than is listed\): 12000 items/);
  });
});

describe('changes at run time', () => {
  const changes: readonly (readonly [NewEvent, string])[] = [
    [given.domainChanged(app, { ttl: 5 }), `domain ${app} ttl: 5 / none`],
    [given.regionChanged('eu', { countries: ['DE'] }), 'region eu countries: [DE] / []'],
    [given.registered(c, { source: 'api' }), `server ${app} ${c}:80: region: eu, weight: 100 / none`],
    [given.updated(a, { weight: 3 }), `server ${app} ${a}:80 weight: 3 / 100`],
    [given.deregistered(a), `server ${app} ${a}:80: none / region: eu, weight: 100`],
    [given.mapped('10.0.0.0/8', 'eu'), 'network 10.0.0.0/8: eu / none'],
    [given.overridden(a, 'down'), `override ${app} ${a} (human override): down / none`],
    [given.cordoned(), 'cordon web-1: cordoned / none'],
    [given.keyMade(7, { zone: app }), `key ${app}: tag 7`],
  ];
  for (const [event, line] of changes) {
    it(`replace the cached digest after ${event.type}`, async () => {
      const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
      assert.deepEqual(await linesOf(fra, ams), []);
      fra.record(event);
      const lines = await linesOf(fra, ams);
      assert(lines.length === 1 && lines[0]?.startsWith(`run-time ${line}`), lines.join('\n'));
    });
  }

  it('replace the cached digest of zones when a nameserver joins', async () => {
    const configuration = file({}, { overwatch: { ...overwatch, nameserver_address: a }, dns: { zones: [{ name: 'example.com' }] } });
    const [fra, ams] = [nodeOf('fra', configuration), nodeOf('ams', configuration)];
    await fra.drift.digest('zone');
    const entries = [{ section: 'peer', name: 'e'.repeat(64), value: { url: 'https://127.0.0.2:1', nameserver: 'ns2', address: b } }];
    fra.run({ kind: 'setEntries', entries, force: false });
    ams.receive(fra);
    assert.deepEqual(await fra.drift.digest('zone'), await ams.drift.digest('zone'));
  });

  it('do not include health and the servers of agents', async () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.record(...given.failing(a), given.pinned(), given.registered(c, { source: 'agent', agent: given.agent1 }));
    assert.deepEqual(await linesOf(fra, ams), []);
  });

  it('end with the expiry of an override', async () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.run(settingOverride(a, 'drain', { expiresInMs: 1_000 }));
    assert.equal((await linesOf(fra, ams)).length, 1);
    const fired = advanceOnce(fra.state, 2_000);
    assert(fired !== undefined);
    fra.drift.listener({ cause: fired, at: fra.state.at, services: fired.services }, fra.state);
    assert.deepEqual(await linesOf(fra, ams), []);
  });

  it('for one node only are neither a difference nor a suspension', async () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.run(settingOverride(a, 'drain'));
    ams.receive(fra);
    ams.run(settingOverride(a, 'up'), { onlyThisNode: true });
    ams.run(settingOverride(b, 'down'), { onlyThisNode: true });
    assert.deepEqual([await linesOf(fra, ams), await ams.drift.suspended()], [[], []]);
  });

  it('are suspended with a reason where they cannot apply', async () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams', withOverwatch({ server_networks: ['198.51.100.0/24'] }))];
    assert.deepEqual(await ams.drift.suspended(), []);
    fra.run({ kind: 'registerServer', service: app, address: c, port: 80, region: 'eu', weight: 100, force: false } as Command);
    ams.receive(fra);
    const [suspended] = await ams.drift.suspended();
    assert.match(`${suspended?.section} ${suspended?.name}: ${suspended?.reason}`, /^server app\S+ 192.0.2.3:80: .*server_networks/);
    assert.match(
      remedyOfDifferences(await differencesOf(fra, ams), { hasSuspended: true, arePeers: true }),
      /files differ.*\n.*is suspended/,
    );
  });

  it('of two nodes are named if they empty a name together', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    const emptied = () => runSteps(emptiedNames(fra.state)).map(({ service, changes: all }) => [service, ...all.map(({ node }) => node)]);
    fra.run(settingOverride(a, 'drain'));
    ams.run(settingOverride(b, 'down'));
    assert.deepEqual(emptied(), []);
    fra.receive(ams);
    assert.deepEqual(emptied(), [[app, 'fra', 'ams']]);
    fra.run(settingOverride(b, 'down', { force: true, reason: 'on purpose' }));
    assert.deepEqual(emptied(), []);
  });
});

it('compares with a peer only after a change or a minute, and exposes no drift without a comparison', async () => {
  const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
  let [requests, isBroken] = [0, false];
  const peerOf = (to: Node, from: Node): Peer => ({
    url: to.name,
    fingerprint: '',
    currentFingerprint: () => '',
    async request(_operation, message) {
      requests += 1;
      if (isBroken) throw new PeerError('broken');
      return to.link.handle(message as never, to.link.views.find(({ name }) => name === from.name)?.peer as Peer) as never;
    },
  });
  const view = { connection: 'connected', error: null, hasRemovedThisNode: false, syncedAt: null, clockOffsetMs: 1_500 } as const;
  fra.link.views = [{ ...view, name: 'ams', peer: peerOf(ams, fra) }];
  ams.link.views = [{ ...view, name: 'fra', peer: peerOf(fra, ams) }];
  const exposition = createExposition(machine);
  driftMetrics(exposition, fra.drift);
  const samples = async () =>
    (await exposition.render()).join('').match(/(?<=^opengslb_peer_)(?:compared|clock|last|drift.*"override").*/gm);
  const expected = (compared: number, ...drift: readonly number[]) => [
    `compared{peer="ams"} ${compared}`,
    'clock_offset_seconds{peer="ams"} 1.5',
    ...drift.map((value) => `drift{peer="ams",section="override"} ${value}`),
  ];
  assert.deepEqual(await samples(), expected(0));

  fra.drift.start();
  await setImmediate();
  await fra.clock.moveTo(30_000);
  assert.deepEqual([requests, await samples()], [1, expected(1, 0)]);
  fra.record(given.overridden(a, 'down'));
  await fra.clock.moveTo(35_000);
  assert.deepEqual([requests, await samples(), ams.drift.peers()[0]?.differs?.get('override')], [2, expected(1, 1), true]);
  await fra.clock.moveTo(95_000);
  assert.deepEqual([requests, [...(fra.drift.peers()[0]?.differsSince ?? [])]], [3, [['override', 35_000]]]);
  isBroken = true;
  await fra.clock.moveTo(155_000);
  assert.deepEqual([requests, await samples(), fra.drift.peers()[0]?.differsSince.size], [4, expected(0), 0]);
});

it('lists the addresses of answers, and renews their digest after a change', async () => {
  const fra = nodeOf('fra');
  const answers = () => runSteps(itemsIn(fra.state, 'answer', new Set(Array(256).keys()))).map(({ name, value }) => `${name} ${value}`);
  const before = await fra.drift.digest('answer');
  assert.deepEqual(answers(), [`${app} ${a}, ${b}`]);
  fra.record(given.overridden(a, 'down'));
  assert.deepEqual(answers(), [`${app} ${b}`]);
  assert.notEqual((await fra.drift.digest('answer')).digest, before.digest);
});

it('shows long values from where they differ', () => {
  const long = (middle: string) => `${'x'.repeat(200)}${middle}${'y'.repeat(200)}`;
  assert.deepEqual(
    excerptsOf([long('1'), long('2')]).map((text) => text.replace(/x+/, 'x').replace(/y+/, 'y')),
    ['...x1y...', '...x2y...'],
  );
});

it('different keys of peers are being copied, and only other nodes need overwatch.peers', () => {
  const remedy = (arePeers: boolean) =>
    remedyOfDifferences([{ kind: 'key', subject: 'example.com', versions: [], cause: 'run-time' }], { hasSuspended: false, arePeers });
  assert.match(remedy(true), /^the peers are still copying DNSSEC keys.*"opengslb dnssec sync".*$/);
  assert.doesNotMatch(remedy(true), /overwatch\.peers/);
  assert.match(remedy(false), /configure overwatch\.peers/);
});
