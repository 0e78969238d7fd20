/** The judge notices a product that is broken on purpose: its DNS stops changing or lies, its state changes by itself, or its messages are lost. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import { dataFolder } from '../../src/simulation/node-configurations.ts';
import { reportText } from '../../src/simulation/report-text.ts';
import { scenario as schema } from '../../src/simulation/scenario.ts';
import type { ScenarioOverwatch } from '../../src/simulation/scenario-overwatch.ts';
import { simulate } from '../../src/simulation/simulation.ts';

const service = 'app.example.com';
const configuration = configurationSchema.parse({
  overwatch: { validation: { check_interval: '3s', check_timeout: '1s' } },
  dns: { return_last_healthy: true, zones: [{ name: 'example.com', nameservers: [{ name: 'ns.example.net' }] }] },
  regions: [{ name: 'eu', servers: ['10.0.0.1', '10.0.0.2'].map((address) => ({ service, address })) }],
  domains: [{ name: service, regions: ['eu'], ttl: 5 }],
});
const agents = [{ name: 'web-1', region: 'eu', backends: [{ service, address: '10.0.0.3', port: 80 }] }];

type Sabotage = (overwatch: ScenarioOverwatch) => void;

function changeDns({ machine }: ScenarioOverwatch, change: (responses: readonly Buffer[], question: string) => readonly Buffer[]): void {
  const real = machine.dns();
  const probe = { version: real.version, ask: (packet, ...rest) => change(real.ask(packet, ...rest), packet.toString('hex')) };
  Object.assign(machine, { dns: () => probe });
}

/** From then on, each question gets the responses that it got first. */
const freeze: Sabotage = (overwatch) => {
  const first = new Map<string, readonly Buffer[]>();
  changeDns(overwatch, (responses, question) => first.get(question) ?? first.set(question, responses).get(question));
};

const withRcode =
  (rcode: number): Sabotage =>
  (overwatch) =>
    changeDns(overwatch, () => [Buffer.from([0, 1, 0x84, rcode, 0, 0, 0, 0, 0, 0, 0, 0])]);

const withOneAddress: Sabotage = (overwatch) => changeDns(overwatch, (responses) => responses.slice(0, 1));

/** The address 10.0.0.1 becomes 10.0.0.2, under the old signature. */
const withForgedAddress: Sabotage = (overwatch) =>
  changeDns(overwatch, (responses) =>
    responses.map((each) => Buffer.from(each.toString('hex').replace('00040a000001', '00040a000002'), 'hex')),
  );

/** The state changes without an event. */
const corrupt: Sabotage = ({ state }) => Object.assign(state().health.get(service).get('10.0.0.2:80'), { status: 'unhealthy' });

const withCommand =
  (change: (args: readonly string[]) => readonly string[]): Sabotage =>
  ({ machine }) => {
    const { spawn } = machine;
    Object.assign(machine, { spawn: (args) => spawn(change(args)) });
  };

/** The command reports a revocation, but the token stays. */
const revokingAnother: Sabotage = ({ machine }) => {
  const { spawn } = machine;
  spawn(['tokens', 'create', 'other', '--role', 'viewer']);
  Object.assign(machine, { spawn: (args) => spawn(args[1] === 'revoke' ? ['tokens', 'revoke', 'other'] : args) });
};

/** The next start finds no keys of the identity provider. */
const losingKeys: Sabotage = ({ machine }) => machine.disk.files.rmSync(`${dataFolder}/issuer-keys.json`);

const withoutWebhooks: Sabotage = ({ state }) => Object.assign(state().configuration.configuration, { webhooks: [] });

const withoutProvider = [
  { at: '5s', leave: { name: 'carol', on: 'ow-1', jwt: 'block' } },
  { at: '25s', partition: ['identity-provider', 'overwatches'] },
  { at: '30s', for: '2s', crash: 'ow-1' },
];

const run = (at: string, command: string) => ({ at, run: { on: 'ow-1', command } });
const blind = { at: '40s', block: { from: 'ow-1', to: ['servers'], only: 'checks' } };
const toFirst = { from: 'ow-1', to: ['10.0.0.1'] };
const down = { at: '10s', for: '30s', down: '10.0.0.1' };

const cases: readonly (readonly [guarantee: string, scenario: object, atSeconds: number, sabotage: Sabotage])[] = [
  ['answer-while-available', {}, 30, withRcode(2)],
  ['answer-while-available', { steps: [run('25s', 'freeze --for 10m --reason test')] }, 30, withRcode(2)],
  ['working-server-returns', { steps: [down] }, 30, freeze],
  ['servers-return', { agents, steps: [{ ...down, down: '10.0.0.3' }] }, 30, freeze],
  ['failed-server-leaves', { steps: [down] }, 5, freeze],
  ['failed-server-leaves', { steps: [{ at: '10s', slow_link: { ...toFirst, by: '600ms' } }] }, 5, freeze],
  ['failed-server-leaves', { steps: [down, { at: '8s', lossy_link: { ...toFirst, share: '40%' } }] }, 5, freeze],
  ['working-server-returns', { steps: [down, { at: '8s', slow_link: { ...toFirst, by: '200ms' } }] }, 30, freeze],
  ['blindness-keeps-answers', { steps: [blind] }, 60, withOneAddress],
  ['existing-name-is-not-denied', {}, 30, withRcode(3)],
  ['answer-validates', { duration: '8s' }, 3, withForgedAddress],
  ['person-decides', { steps: [run('20s', `overrides set ${service} 10.0.0.1 down --reason test`)] }, 5, freeze],
  ['drain-arrives', { agents, steps: [{ at: '20s', drain: 'web-1' }] }, 10, freeze],
  ['last-file-holds', { steps: [{ at: '20s', apply: { node: 'ow-1', ttl: 9 } }] }, 5, freeze],
  ['later-change-wins', { steps: ['1', '2'].map((last) => run(`${last}0s`, `records set www.example.com A 10.0.8.${last}`)) }, 15, freeze],
  [
    'restart-keeps-answers',
    {
      steps: [
        { at: '10s', override: { server: '10.0.0.1', action: 'up' } },
        { at: '11s', for: '5s', crash: 'ow-1' },
      ],
    },
    10,
    corrupt,
  ],
  ['revocation-holds', { steps: [{ at: '5s', for: '15s', leave: { name: 'carol', on: 'ow-1' } }] }, 10, revokingAnother],
  [
    'revocation-holds',
    { steps: [{ at: '5s', for: '15s', leave: { name: 'carol', on: 'ow-1', jwt: 'block' } }] },
    10,
    withCommand((args) => (args[1] === 'block' ? args.with(2, 'other') : args)),
  ],
  ['access-stays', { steps: withoutProvider }, 28, losingKeys],
  // The costly checks of a node run after 60 and 90 s, and would end the simulation before its replay.
  ['replay-agrees', { duration: '80s' }, 80, corrupt],
  ['safe-to-stop-is-true', { steps: [run('20s', 'drain 10.0.0.1 --reason test --wait')] }, 5, freeze],
  ['last-server-is-reported', { steps: [{ at: '10s', down: '10.0.0.1' }] }, 5, withoutWebhooks],
  ['outage-is-reported', { steps: [{ at: '10s', down: 'all' }] }, 5, withCommand(() => ['version', '--json'])],
];

/** Outlier detection may keep or hold a server behind a bad link, so only the thresholds give the judge a certain answer there. */
const byThresholds = {
  ...configuration,
  overwatch: { ...configuration.overwatch, validation: { ...configuration.overwatch.validation, outlier_detection: false } },
};

for (const [guarantee, written, atSeconds, sabotage] of cases) {
  test(`${guarantee} holds for the product, and is violated by a broken one`, async () => {
    const scenario = schema.parse({ overwatches: 1, duration: '90s', ...written });
    const hasBadLink = scenario.steps.some((step) => step.slow_link ?? step.lossy_link);
    const options = { scenario, configuration: hasBadLink ? byThresholds : configuration, seed: 1, commandLine: runCommandLine };
    assert.deepEqual((await simulate(options)).violations, []);
    const onSecond = (afterMs: number, [overwatch]: readonly ScenarioOverwatch[]) => afterMs === 1_000 * atSeconds && sabotage(overwatch);
    const { violations } = await simulate({ ...options, onSecond });
    assert(
      violations.some((violation) => violation.guarantee === guarantee),
      JSON.stringify(violations),
    );
  });
}

const withDetection = (steps: readonly object[], duration: string, domain = {}) => ({
  scenario: schema.parse({ overwatches: 1, duration, steps }),
  configuration: configurationSchema.parse({
    ...configuration,
    overwatch: { validation: { ...configuration.overwatch.validation, outlier_detection: true } },
    domains: [{ name: service, regions: ['eu'], ttl: 5, ...domain }],
  }),
  seed: 1,
  commandLine: runCommandLine,
});

const withoutDetection: Sabotage = ({ state }) =>
  Object.assign(state().configuration.configuration.overwatch.validation, { outlier_detection: false });
const slow = (server: string, by: string) => ({ at: '40s', slow: { server, by } });
const failing = (server: string, share: string) => ({ at: '40s', failing: { server, share } });
const twoOutages = ['20s', '55s'].map((at) => ({ at, for: '15s', down: '10.0.0.1' }));

function withThird(options, settings = {}) {
  const [region] = options.configuration.regions;
  const servers = [...region.servers, { service, address: '10.0.0.3' }];
  return {
    ...options,
    configuration: configurationSchema.parse({ ...options.configuration, regions: [{ ...region, servers, ...settings }] }),
  };
}

const strict = { when_all_unhealthy: 'servfail' };

const [slowFirst, leaves] = [slow('10.0.0.1', '900ms'), ['ill-server-leaves']];
const standbyDies = withDetection([...twoOutages, { at: '90s', down: '10.0.0.2' }], '170s', { routing_algorithm: 'failover' });
const allDie = withDetection([slow('all', '3s'), { at: '70s', down: 'all' }], '110s', strict);

for (const [situation, guarantees, options, atSeconds, sabotage] of [
  ['a slow server', [...leaves, 'illness-is-reported'], withDetection([slowFirst], '110s'), 35, withoutDetection],
  ['enough capacity', leaves, withThird(withDetection([slowFirst], '110s'), { capacity: '150%' }), 35, withoutDetection],
  ['rare errors', leaves, withDetection([failing('10.0.0.1', '20%')], '7m'), 35, freeze],
  ['frequent errors', leaves, withDetection([failing('10.0.0.1', '90%')], '4m'), 35, freeze],
  ['two ill servers', leaves, withThird(withDetection([failing('10.0.0.1', '70%'), failing('10.0.0.2', '30%')], '6m')), 35, freeze],
  ['late servers', ['ill-servers-stay', 'illness-is-reported'], withDetection([slow('all', '3s')], '110s', strict), 35, withoutDetection],
  ['late servers that die', ['failed-server-leaves'], allDie, 65, freeze],
  ['a standby that dies during a hold', ['moves-do-no-harm'], standbyDies, 85, freeze],
  ['an illness that ends', ['working-server-returns'], withDetection([{ ...slowFirst, for: '30s' }], '37m'), 80, freeze],
] as const)
  test(`with outlier detection and ${situation}, the product keeps ${guarantees.join(' and ')}, and a broken one does not`, async () => {
    assert.deepEqual((await simulate(options)).violations, []);
    const onSecond = (afterMs: number, [overwatch]: readonly ScenarioOverwatch[]) => afterMs === 1_000 * atSeconds && sabotage(overwatch);
    const violated = (await simulate({ ...options, onSecond })).violations.map(({ guarantee }) => guarantee);
    for (const guarantee of guarantees) assert(violated.includes(guarantee), `${guarantee} is not among ${violated}`);
  });

test('judges a server by the check of its name, which a broken product ignores', async () => {
  const own = configurationSchema.parse({
    ...configuration,
    regions: [{ ...configuration.regions[0], health_check: { failure_threshold: 50 } }],
    domains: [{ ...configuration.domains[0], health_check: { failure_threshold: 2 } }],
  });
  const scenario = schema.parse({ overwatches: 1, duration: '60s', steps: [{ at: '10s', down: '10.0.0.1' }] });
  const options = { scenario, configuration: own, seed: 1, commandLine: runCommandLine };
  assert.deepEqual((await simulate(options)).violations, []);
  function onSecond(afterMs: number, [{ state }]: readonly ScenarioOverwatch[]): void {
    if (afterMs !== 5_000) return;
    // The configuration is replaced, because checks that miss a change in place would break I15 before any law.
    const active = state().configuration;
    const domains = new Map(active.domains).set(service, { ...active.domains.get(service), health_check: undefined });
    Object.assign(state(), { configuration: { ...active, domains } });
  }
  assert((await simulate({ ...options, onSecond })).violations.some(({ guarantee }) => guarantee === 'failed-server-leaves'));
});

function withPrimary(settings: object, steps: readonly object[]) {
  const serversAt = (...addresses: string[]) => addresses.map((address) => ({ service, address }));
  const regions = [
    { name: 'eu', servers: serversAt('10.0.0.1', '10.0.0.3') },
    { name: 'us', servers: serversAt('10.0.0.2', '10.0.0.4') },
  ];
  const domain = { name: service, regions: ['eu', 'us'], routing_algorithm: 'failover', failback: 'manual', failover_between: 'regions' };
  return {
    scenario: schema.parse({ overwatches: 1, duration: '220s', steps }),
    configuration: configurationSchema.parse({ ...configuration, regions, domains: [{ ...domain, ...settings }] }),
    seed: 1,
    commandLine: runCommandLine,
  };
}

async function violatedByLateForgery(options): Promise<readonly string[]> {
  const { violations } = await simulate({ ...options, onSecond: (afterMs, [first]) => afterMs === 210_000 && withForgedAddress(first) });
  assert(
    violations.every(({ at }) => at >= Date.UTC(2026, 0, 1) + 210_000),
    JSON.stringify(violations),
  );
  return violations.map(({ guarantee }) => guarantee);
}

for (const [excuse, settings] of Object.entries({
  'min-healthy-share': { min_healthy_share: 0.6 },
  overflow: { overflow: 'proportional' },
}))
  test(`${excuse} excuses a move only while the region of the primary is weakened`, async () => {
    assert((await violatedByLateForgery(withPrimary(settings, []))).includes('primary-stays'));
    const report = await simulate(withPrimary(settings, [{ at: '110s', down: '10.0.0.3' }]));
    assert.deepEqual(report.violations, []);
    const { checked, [excuse]: excused } = report.judgements['primary-stays'];
    const percent = ((100 * excused) / (checked + excused)).toFixed(1);
    assert.match(reportText(report, ''), new RegExp(`${excuse} +primary-stays +${checked + excused} +${excused} \\(${percent} %`));
  });

test('the judge sees a product that forgets the chosen standby after its failure', async () => {
  const outage = { at: '30s', for: '30s', down: '10.0.0.2' };
  const steps = [run('20s', `failover ${service} --to us`), outage, { ...outage, down: '10.0.0.4' }];
  const options = { ...withPrimary({ failback: 'auto' }, []), scenario: schema.parse({ overwatches: 1, duration: '100s', steps }) };
  assert.deepEqual((await simulate(options)).violations, []);
  const { violations } = await simulate({ ...options, onSecond: (afterMs, [first]) => afterMs === 55_000 && first.state().shifts.clear() });
  assert(violations.some(({ guarantee }) => guarantee === 'chosen-standby-is-answered'));
});

test('a freeze excuses no move of a working primary', async () => {
  assert((await violatedByLateForgery(withPrimary({}, [run('100s', 'freeze --for 10m --reason test')]))).includes('primary-stays'));
});

const withVotes = (steps: readonly object[], duration: string) => ({
  ...withPrimary({ failover_between: 'servers' }, []),
  scenario: schema.parse({ overwatches: 3, peers: true, duration, steps }),
});

/** The overwatch no longer knows its peers as voters. */
const withoutVotes: Sabotage = ({ state }) => Object.assign(state().configuration.configuration.overwatch, { peers: [] });
const losesPrimary = (from: string, at: string) => ({ at, block: { ...toFirst, from } });
const missedOutage = [
  { at: '40s', for: '35s', pause: 'ow-1' },
  { ...down, at: '45s', for: '20s' },
];

for (const [guarantee, state, options, sabotage] of [
  ['votes-keep-primary', 'votes keep the primary', withVotes([losesPrimary('ow-1', '100s')], '120s'), withoutVotes],
  [
    'takeover-is-followed',
    'a takeover is followed after a vote',
    withVotes([losesPrimary('ow-2', '100s'), losesPrimary('ow-3', '100s')], '130s'),
    freeze,
  ],
  ['takeover-is-followed', 'a takeover is followed after an absence', withVotes(missedOutage, '95s'), freeze],
  [
    'failed-server-leaves',
    'a takeover is decided alone',
    withVotes(
      [
        { at: '50s', block: { from: 'ow-1', to: ['overwatches'] } },
        { ...down, at: '80s' },
      ],
      '105s',
    ),
    freeze,
  ],
] as const)
  test(`${state}, and a broken product violates ${guarantee}`, async () => {
    const { violations, reached } = await simulate(options);
    assert.deepEqual([violations, reached.has(state)], [[], true]);
    const broken = await simulate({ ...options, onSecond: (afterMs, [first]) => afterMs === 30_000 && sabotage(first) });
    assert(
      broken.violations.some((violation) => violation.guarantee === guarantee),
      JSON.stringify(broken.violations),
    );
  });

test('a server that was safe to stop stays out when the others fail', async () => {
  const drain = run('20s', 'drain 10.0.0.2 --reason test --wait');
  assert((await violatedByLateForgery(withPrimary({}, [drain]))).includes('safe-to-stop-is-true'));
  const { violations, judgements } = await simulate(withPrimary({}, [drain, { ...down, at: '150s' }]));
  assert.deepEqual([violations, Object.keys(judgements['safe-to-stop-is-true'])], [[], ['checked']]);
});

test('a lossy uplink fails checks and delays a change, which breaks no law', async () => {
  const steps = [
    { at: '10s', for: '60s', lossy_link: { from: 'ow-2', share: '80%' } },
    run('20s', 'records set www.example.com A 10.0.8.1'),
  ];
  const scenario = schema.parse({ duration: '100s', steps });
  const { violations, timeline } = await simulate({ scenario, configuration, seed: 1, commandLine: runCommandLine });
  assert.deepEqual(violations, []);
  assert.deepEqual(new Set(timeline.filter(({ from }) => from).map(({ overwatch }) => overwatch)), new Set(['ow-2']));
});

test('the judge sees that a latency group decides', async () => {
  const regions = ['eu', 'us'].map((name, index) => ({ name, servers: [{ service, address: `10.0.${index}.1` }] }));
  const domains = [{ name: service, regions: ['eu', 'us'], routing_algorithm: 'learned_latency' }];
  const latency = { on: 'ow-1', networks: [4, 5, 6].map((number) => `198.19.${number}.0/24`), nearest: ['eu', 'us'] };
  const scenario = schema.parse({ overwatches: 1, duration: '30s', steps: [{ at: '2s', for: '25s', latency }] });
  const own = configurationSchema.parse({ overwatch: configuration.overwatch, regions, domains });
  const { violations, reached } = await simulate({ scenario, configuration: own, seed: 1, commandLine: runCommandLine });
  assert.deepEqual([violations, reached.has('a latency group decided an answer')], [[], true]);
});

test('latency-is-followed holds for a provider that agents have measured once, and is violated by a product that ignores it', async () => {
  const regions = [{ name: 'eu' }, { name: 'us', countries: ['MA'] }];
  const geolocation = { database_path: '/country.mmdb' };
  const overwatch = { ...configuration.overwatch, geolocation };
  const domains = [{ name: service, regions: ['eu', 'us'], routing_algorithm: 'learned_latency' }];
  const networks = [0, 1, 2].map((number) => `198.18.${128 + number}.0/24`);
  const scenario = schema.parse({
    overwatches: 1,
    duration: '80s',
    agents: regions.map(({ name }, index) => ({ name, region: name, backends: [{ service, address: `10.0.${index}.1`, port: 80 }] })),
    providers: [{ asn: 64500, country: 'MA', networks: ['198.19.128.0/24', '198.18.128.0/20'] }],
    steps: [{ at: '15s', connections: { networks, nearest: ['eu', 'us'], once: true } }],
  });
  const options = {
    scenario,
    configuration: configurationSchema.parse({ overwatch, regions, domains }),
    seed: 1,
    commandLine: runCommandLine,
  };
  const { violations, reached } = await simulate(options);
  assert.deepEqual([violations, reached.has('agents have moved a provider')], [[], true]);
  const broken = await simulate({ ...options, onSecond: (afterMs, [first]) => afterMs === 10_000 && freeze(first) });
  assert(broken.violations.some(({ guarantee }) => guarantee === 'latency-is-followed'));
});

test("the judge sees a team's file, and a product that lets the team change another name", async () => {
  const names = [service, 'pay.example.com'];
  const servers = names.flatMap((name) => ['10.0.0.1', '10.0.0.2'].map((address) => ({ service: name, address })));
  const domains = names.map((name) => ({ name, regions: ['eu'], ttl: 5 }));
  const team = { on: 'ow-1', name: service, ttl: 9, force: true };
  const steps = [
    { at: '10s', team: { ...team, without: '10.0.0.2' } },
    { at: '20s', team: { ...team, also: names[1] } },
  ];
  const options = {
    scenario: schema.parse({ overwatches: 1, duration: '60s', steps }),
    configuration: configurationSchema.parse({ ...configuration, regions: [{ name: 'eu', servers }], domains }),
    seed: 1,
    commandLine: runCommandLine,
  };
  const { violations, reached } = await simulate(options);
  assert.deepEqual([violations, reached.has('a team has applied its file')], [[], true]);
  // Without its token, the command has all rights.
  const withoutToken = withCommand((args) => args);
  const broken = await simulate({ ...options, onSecond: (afterMs, [first]) => afterMs === 15_000 && withoutToken(first) });
  assert(
    broken.violations.some((violation) => violation.service === names[1]),
    JSON.stringify(broken.violations),
  );
});
