/** `simulate` does what its manual says. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parse } from 'yaml';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { exportLines } from '../../src/engine/log/export.ts';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import { readConfiguration } from '../../src/inputs/configuration/read.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { unsimulatedSettings } from '../../src/simulation/node-configurations.ts';
import { readScenario } from '../../src/simulation/read-scenario.ts';
import { scenario as schema } from '../../src/simulation/scenario.ts';
import { type SimulationReport, simulate as simulateWith } from '../../src/simulation/simulation.ts';
import { mistypedPath } from '../../src/simulation/world/servers.ts';
import { read } from '../house/source.ts';
import { assertLeaves, movesIn } from './observations.ts';

const configurationOf = (path: string) => readConfiguration(machine, { path, environment: {}, hostProblems: () => [] }).configuration;
const configuration = configurationOf('config/scenarios/configuration.yaml');
const service = 'app.example.com';
const simulate = (options) => simulateWith({ ...options, commandLine: runCommandLine });

async function logsOf({ logs }: SimulationReport): Promise<readonly string[]> {
  const texts: string[] = [];
  for (const log of logs) for await (const lines of exportLines(machine.randomness, log, {})) texts.push(...lines);
  return texts;
}

test('the examples of simulation.md keep the guarantees', async () => {
  const pages = read('docs/simulation.md') + read('docs/reference/simulation.md');
  const examples = [...pages.matchAll(/^```yaml\n(.*?)^```/gms)].map(([, example = '']) => example);
  const [first, withPhases, agents, withCluster, withMove, ...others] = examples;
  const withLogs = others.pop();
  assert.equal(others.length, 3);
  async function judged(example: string, file = configuration): Promise<SimulationReport> {
    const scenario = schema.parse(parse(example));
    const report = await simulate({
      scenario,
      configuration: scenario.configuration ? configurationSchema.parse(scenario.configuration) : file,
      seed: 1,
    });
    assert.deepEqual(report.violations, [], example);
    return report;
  }
  await judged(first + agents, configurationOf('config/minimal.yaml'));
  assert.match(linesOf(await judged(withPhases)).join('\n'), /^hold: .*^heal: /ms);
  const withoutPods = await judged(withCluster);
  assertLeaves(withoutPods, '10.0.2.80', 50);
  assert((await judged(withMove)).reached.has('signed zone moves in'));
  for (const example of others) await judged(example);
  assertLeaves(await judged(withLogs), '10.0.1.1', 70 + 30);
});

const linesOf = ({ timeline }: SimulationReport) => timeline.map((entry) => ('step' in entry ? entry.step : entry.cause));
const run = (written: object, own = configuration) => simulate({ scenario: schema.parse(written), configuration: own, seed: 1 });

test('a partition separates one port of an address, also of a loopback address', async () => {
  const servers = [8081, 8082].map((port, index) => ({ service: `n${index}.example.com`, address: '127.0.0.1', port }));
  const domains = servers.map(({ service: name }) => ({ name, regions: ['home'] }));
  const own = configurationSchema.parse({ regions: [{ name: 'home', servers }], domains });
  const report = await run({ duration: '3m', steps: [{ at: '10s', partition: ['ow-1', '127.0.0.1:8082'] }] }, own);
  const changes = report.timeline.flatMap((entry) => ('step' in entry || entry.from === null ? [] : [[entry.overwatch, entry.service]]));
  assert.deepEqual([changes, report.violations], [[['ow-1', 'n1.example.com']], []]);
});

test('the timeline says when overwatches reject a change', async () => {
  const steps = [
    { at: '10s', mistyped_check: 'all' },
    { at: '20s', disk_full: 'ow-1' },
    { at: '21s', apply: { node: 'ow-1', ttl: 5 } },
    { at: '22s', apply: { node: 'ow-2', ttl: 6 } },
  ];
  assert.deepEqual(
    linesOf(await run({ duration: '30s', steps })).filter((line) => /reject|accept/.test(line)),
    ['ow-1 rejects the change: check-fails', 'ow-2 rejects the change: check-fails', 'ow-1 does not accept the file'],
  );
});

test('an overwatch starts again on a full disk, with a clock that was set back', async () => {
  const steps = [
    { at: '10s', disk_full: 'ow-1' },
    { at: '20s', clock_step: { node: 'ow-1', by: '-2h' } },
    { at: '30s', for: '10s', crash: 'ow-1' },
    { at: '50s', down: 'any' },
  ];
  const report = await run({ duration: '2m', overwatches: 1, steps });
  assert.deepEqual(report.violations, []);
  assert.match(linesOf(report).at(-1) ?? '', /connection refused/);
});

test('drains of one agent may overlap', async () => {
  const agents = [{ name: 'web-1', region: 'europe', backends: [{ service, address: '10.0.0.1', port: 80 }] }];
  const steps = ['5s', '10s'].map((at) => ({ at, for: '10s', drain: 'web-1' }));
  assert.deepEqual((await run({ duration: '30s', overwatches: 1, agents, steps })).violations, []);
});

describe('the configuration of a user', () => {
  const secret = 'a secret of this user';
  const check = { type: 'https', ca_path: '/missing/ca.pem', headers: { Authorization: secret } };
  const servers = [
    { service, address: '198.18.0.1' },
    { service, dns_name: 'origin.example.net' },
    { service: 'v6.example.com', address: '2001:db8::1' },
    { service: '*.wild.example.com', address: '192.0.2.1' },
  ];
  const own = configurationSchema.parse({
    postgres: { url: 'postgres://user:password@db.example.net/opengslb', events: true },
    webhooks: [{ name: 'chat', url: 'https://hooks.example.net/outage' }],
    publishers: { cloudflare: [{ zone: 'example.com', policy: 'sync', token: secret }] },
    api: { enabled: true, address: '203.0.113.1:8443', tls: { cert_path: '/missing/api.crt', key_path: '/missing/api.key' } },
    metrics: { enabled: true, address: '203.0.113.1:9090' },
    dns: { listen_address: ['203.0.113.1:53'], cookies: { secret: '0'.repeat(32) }, dnstap: { socket: '/missing/dnstap' } },
    overwatch: {
      identity: { node_id: 'ns1' },
      peers: [{ url: 'https://203.0.113.2:8443', fingerprint: 'a'.repeat(64) }],
      peer_address: '203.0.113.1:8444',
      gossip: { bind_address: '203.0.113.1:7000', advertise_address: '203.0.113.9:7000', encryption_key: secret, preset: 'wan' },
      agent_tokens: { [service]: { token: secret } },
      lease: { store: 'postgres' },
      leader: { on_gained: ['/missing/hook'] },
      geolocation: { database_path: '/missing/countries.mmdb' },
    },
    regions: [{ name: 'europe', countries: ['DE'], health_check: check, servers }],
    domains: [...new Set(servers.map((server) => server.service))].map((name) => ({ name, regions: ['europe'] })),
  });

  test('is told what is left out', () => {
    assert.deepEqual(unsimulatedSettings(configuration), []);
    const sections = ['postgres', 'webhooks', 'publishers.cloudflare', 'dns.dnstap', 'overwatch.leader'];
    const others = ['overwatch.geolocation.database_path', 'servers with a dns_name', 'TLS files of health checks'];
    assert.deepEqual(unsimulatedSettings(own), [...sections, ...others]);
  });

  test('runs with agents, peers and a published zone, and no log depends on its secrets', async () => {
    const agents = [{ name: 'web-1', region: 'europe', backends: [{ service, address: '10.0.0.1', port: 80 }] }];
    const scenario = { duration: '130s', agents, publish: { zone: 'example.com' }, steps: [{ at: '5s', apply: { node: 'ow-2', ttl: 5 } }] };
    const report = await run(scenario, own);
    assert.deepEqual(report.violations, []);
    assert.deepEqual(
      report.clients.map(({ failed, unresolved }) => failed + unresolved),
      [0, 0, 0],
    );
    const other = JSON.parse(JSON.stringify(own).replaceAll(secret, 'another secret of a user'));
    assert.deepEqual(await logsOf(await run(scenario, other)), await logsOf(report));
  });
});

test('a mistyped check that is forced removes all servers', async () => {
  const domains = configuration.domains.map((domain) => ({ ...domain, when_all_unhealthy: 'servfail' }));
  const steps = configuration.regions.map(({ name }) => ({
    at: '10s',
    run: { on: 'ow-1', command: `regions set ${name} health_check.path=${mistypedPath} --force --reason typo` },
  }));
  const scenario = schema.parse({ duration: '2m', overwatches: 1, steps });
  const { violations } = await simulate({ scenario, configuration: { ...configuration, domains }, seed: 1 });
  assert.ok(violations.some(({ guarantee }) => guarantee === 'answer-while-available'));
});

describe('the servers that were healthy last', () => {
  async function clientsOf(name: string, returnsLast: boolean) {
    const domains = configuration.domains.map(({ when_all_unhealthy: _policy, ...domain }) => domain);
    const own = { ...configuration, domains, dns: { ...configuration.dns, return_last_healthy: returnsLast } };
    const { clients } = await simulate({ scenario: { ...readScenario(name).scenario, publish: undefined }, configuration: own, seed: 1 });
    return clients[0];
  }

  test('keep all clients served while every check fails falsely', async () => {
    const [kept, lost] = [await clientsOf('false-alarm', true), await clientsOf('false-alarm', false)];
    assert.deepEqual([kept.failed, kept.unresolved], [0, 0]);
    assert.ok(lost.unresolved > lost.requests / 4, `${lost.unresolved} of ${lost.requests}`);
  });

  test('include one that fails later on an overwatch that is cut off and has no peer, where SERVFAIL sends resolvers to the other one', async () => {
    const [old, referred] = [await clientsOf('partition', true), await clientsOf('partition', false)];
    const lasted = ({ firstFailure, lastFailure }) => (lastFailure - firstFailure) / 60_000;
    assert.ok(lasted(old) > 5 && lasted(referred) < 1.5, `requests failed for ${lasted(old)} and ${lasted(referred)} minutes`);
    assert.equal(referred.unresolved, 0);
  });
});

test('one seed leads to the same events, byte for byte, and another seed to others', async () => {
  const { scenario } = readScenario('restart');
  const logsWith = async (seed: number) => logsOf(await simulate({ scenario, configuration, seed }));
  const first = await logsWith(5);
  assert.deepEqual(await logsWith(5), first);
  assert.notDeepEqual(await logsWith(6), first);
});

describe('2,000 servers hang at once', () => {
  const services = Array.from({ length: 100 }, (_, index) => `n${index}.example.com`);
  const servers = services.flatMap((name, index) =>
    Array.from({ length: 20 }, (_, host) => ({ service: name, address: `10.0.${index}.${host + 1}`, port: 80 })),
  );
  /** Returns the number of names that have no address left after two checks and one timeout. */
  const emptied = async (limit: object) => {
    const fleet = configurationSchema.parse({
      overwatch: { validation: { check_interval: '5s', check_timeout: '2s', failure_threshold: 2, ...limit } },
      regions: [{ name: 'europe', servers }],
      domains: services.map((name) => ({ name, regions: ['europe'], fallback_cname: 'sorry.example.net' })),
    });
    const scenario = schema.parse({ overwatches: 1, duration: '13s', steps: [{ at: '1s', slow: { server: 'all', by: '1m' } }] });
    const moves = movesIn(await simulate({ scenario, configuration: fleet, seed: 1, isJudged: false }));
    return [...new Map(moves.map((move) => [move.service, move.to])).values()].filter((answer) => answer.includes('sorry')).length;
  };

  test('they leave in time', async () => assert.equal(await emptied({}), services.length));
  test('they leave late with 256 slots', async () => assert((await emptied({ max_concurrent: 256 })) < services.length));
});

describe('an outdated update arrives after its server has failed again', () => {
  /** Returns the seconds for which the server is published, from one minute after that failure until its repair. */
  async function publishedSeconds(isConditional: boolean): Promise<number> {
    const { scenario } = readScenario('delayed-writer');
    const publish = { zone: 'example.com', conditional_updates: isConditional };
    let [seconds, stage] = [0, undefined];
    function onSecond(afterMs: number): void {
      const { zone, endpoints, any } = stage;
      const isPublished = endpoints.some((each) => zone.addressesOf(each.service).includes(any.address));
      if (afterMs >= 9 * 60_000 && isPublished) seconds += 1;
    }
    const onStage = (given) => (stage = given);
    await simulate({
      scenario: { ...scenario, publish, duration: 18 * 60_000 },
      configuration,
      seed: 1,
      isJudged: false,
      onStage,
      onSecond,
    });
    return seconds;
  }

  test('a provider with conditional updates rejects it', async () => assert.equal(await publishedSeconds(true), 0));

  test('another provider executes it, and the writer repairs that', async () => {
    const seconds = await publishedSeconds(false);
    assert(seconds > 0 && seconds <= 120, `the failed server is published for ${seconds} s`);
  });
});

test('names the drain of an agent as the cause, and not the claim that arrives with it', async () => {
  const { scenario, configuration: path } = readScenario('agents-cut-off');
  const drain = { ...scenario, duration: 30_000, steps: schema.parse({ steps: [{ at: '10s', drain: 'web-3' }] }).steps };
  const lines = linesOf(await simulate({ scenario: drain, configuration: configurationOf(path), seed: 1 }));
  assert.match(lines.at(-1) ?? '', /started to drain/);
});
