/**
 * The judge notices a product that is broken on purpose: its DNS stops changing or lies, or its state changes by itself. A breach of a rule
 * at rest costs ten simulated minutes, and one of the return an hour, so most trials have one overwatch.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import type { GuaranteeId } from '../../src/simulation/judge/laws.ts';
import { dataFolder } from '../../src/simulation/node-configurations.ts';
import { reportText } from '../../src/simulation/report-text.ts';
import { scenario as schema } from '../../src/simulation/scenario.ts';
import { simulate } from '../../src/simulation/simulation.ts';
import { assertNoticed, freeze, type Sabotage, withCommand, withForgedAddress, withOneAddress, withRcode } from './sabotages.ts';
import { optionsOf, unseenFailures } from './shared-hosts.ts';

const service = 'app.example.com';
const serversAt = (...addresses: string[]) => addresses.map((address) => ({ service, address }));
const configuration = configurationSchema.parse({
  overwatch: { validation: { check_interval: '3s', check_timeout: '1s' } },
  dns: { return_last_healthy: true, zones: [{ name: 'example.com', nameservers: [{ name: 'ns.example.net' }] }] },
  regions: [{ name: 'eu', servers: serversAt('10.0.0.1', '10.0.0.2') }],
  domains: [{ name: service, regions: ['eu'], ttl: 5 }],
});
const agents = [{ name: 'web-1', region: 'eu', backends: [{ service, address: '10.0.0.3', port: 80 }] }];

const trialOf = (written: object, own = configuration) => ({
  scenario: schema.parse({ overwatches: 1, duration: '45s', ...written }),
  configuration: own,
});
const play = (trial, options = {}) => simulate({ ...trial, seed: 1, commandLine: runCommandLine, ...options });

function withPrimary(written: object, settings: object = {}) {
  const regions = [
    { name: 'eu', servers: serversAt('10.0.0.1', '10.0.0.3') },
    { name: 'us', servers: serversAt('10.0.0.2', '10.0.0.4') },
  ];
  const domain = { name: service, regions: ['eu', 'us'], routing_algorithm: 'failover', failback: 'manual', failover_between: 'regions' };
  return trialOf(written, configurationSchema.parse({ ...configuration, regions, domains: [{ ...domain, ...settings }] }));
}

/** The state changes without an event. */
const corrupt: Sabotage = ({ state }) => Object.assign(state().health.get(service).get('10.0.0.2:80'), { status: 'unhealthy' });

/** The command reports a revocation, but the token stays. */
const revokingAnother: Sabotage = ({ machine }) => {
  const { spawn } = machine;
  spawn(['tokens', 'create', 'other', '--role', 'viewer']);
  Object.assign(machine, { spawn: (args) => spawn(args[1] === 'revoke' ? ['tokens', 'revoke', 'other'] : args) });
};
const blockingAnother = withCommand((args) => (args[1] === 'block' ? args.with(2, 'other') : args));

/** The next start finds no keys of the identity provider. */
const losingKeys: Sabotage = ({ machine }) => machine.disk.files.rmSync(`${dataFolder}/issuer-keys.json`);

/** The overwatch no longer knows its peers as voters. */
const withoutVotes: Sabotage = ({ state }) => Object.assign(state().configuration.configuration.overwatch, { peers: [] });

const run = (at: string, command: string) => ({ at, run: { on: 'ow-1', command } });
const withSteps = (...steps: readonly object[]) => trialOf({ steps });
const leave = (more: object = {}) => ({ at: '5s', for: '15s', leave: { name: 'carol', on: 'ow-1', ...more } });
const down = { at: '10s', down: '10.0.0.1' };

const restart = withSteps({ at: '10s', override: { server: '10.0.0.1', action: 'up' } }, { at: '11s', for: '5s', crash: 'ow-1' });
const withoutProvider = withSteps(
  { at: '5s', leave: { name: 'carol', on: 'ow-1', jwt: 'block' } },
  { at: '25s', partition: ['identity-provider', 'overwatches'] },
  { at: '30s', for: '2s', crash: 'ow-1' },
);
const badPath = withPrimary(
  { overwatches: 3, peers: true, duration: '120s', steps: [{ at: '100s', block: { from: 'ow-1', to: ['10.0.0.1'] } }] },
  { failover_between: 'servers' },
);
const movingTarget = trialOf({
  outside_names: [{ name: 'lb.example.net', addresses: ['203.0.113.1'] }],
  steps: [
    run('5s', 'records set example.com ALIAS lb.example.net'),
    { at: '20s', resolves: { name: 'lb.example.net', to: ['203.0.113.2'] } },
  ],
});
const closedHost = optionsOf({
  scenario: { ...unseenFailures['a firewall closes the site of the primary'].scenario, duration: '1m', delegation: undefined },
});

type Case = readonly [situation: string, guarantees: readonly GuaranteeId[], trial: object, atSeconds: number, sabotage: Sabotage];

const cases: Readonly<Record<string, readonly Case[]>> = {
  'at once': [
    ['NXDOMAIN', ['existing-name-is-not-denied'], withSteps(), 30, withRcode(3)],
    ['a forged address', ['answer-validates'], trialOf({ duration: '8s' }), 3, withForgedAddress],
    ['an ignored override', ['person-decides'], withSteps(run('20s', `overrides set ${service} 10.0.0.1 down --reason test`)), 5, freeze],
    ['an ignored wait', ['safe-to-stop-is-true'], withSteps(run('20s', 'drain 10.0.0.1 --reason test --wait')), 5, freeze],
    ['a restart with another state', ['restart-keeps-answers'], restart, 10, corrupt],
    ['a state without its event', ['replay-agrees'], withSteps(), 45, corrupt],
    ['a token that stays', ['revocation-holds'], withSteps(leave()), 10, revokingAnother],
    ['a JWT that stays', ['revocation-holds'], withSteps(leave({ jwt: 'block' })), 10, blockingAnother],
    ['lost keys of an issuer', ['access-stays'], withoutProvider, 28, losingKeys],
    ['a move of a working primary', ['primary-stays'], withPrimary({}), 40, withForgedAddress],
    [
      'such a move in a freeze',
      ['primary-stays'],
      withPrimary({ steps: [run('20s', 'freeze --for 10m --reason test')] }),
      40,
      withForgedAddress,
    ],
    ['a takeover without a vote', ['votes-keep-primary'], badPath, 30, withoutVotes],
  ],
  'at rest': [
    ['SERVFAIL', ['answer-while-available', 'blindness-keeps-answers', 'failure-is-explained'], withSteps(), 30, withRcode(2)],
    ['a failed server that stays', ['failed-server-leaves'], withSteps(down), 5, freeze],
    ['a closed host that stays', ['closed-host-leaves'], closedHost, 45, freeze],
    [
      'a smaller answer in blindness',
      ['blindness-keeps-answers'],
      withSteps({ at: '20s', block: { from: 'ow-1', to: ['servers'], only: 'checks' } }),
      40,
      withOneAddress,
    ],
    ['an ignored drain of an agent', ['drain-arrives'], trialOf({ agents, steps: [{ at: '20s', drain: 'web-1' }] }), 10, freeze],
    [
      'an ignored record',
      ['later-change-wins'],
      withSteps(...['1', '2'].map((last) => run(`${last}0s`, `records set www.example.com A 10.0.8.${last}`))),
      15,
      freeze,
    ],
    ['an alias that stays behind', ['target-is-followed'], movingTarget, 15, freeze],
  ],
  'after the repair': [
    [
      'a server that stays out, and an ignored file',
      ['working-server-returns', 'last-file-holds'],
      trialOf({ heal: '10s', steps: [down, { at: '40s', apply: { node: 'ow-1', ttl: 9 } }] }),
      30,
      freeze,
    ],
    [
      'a forgotten choice of a standby',
      ['chosen-standby-is-answered'],
      withPrimary(
        {
          heal: '10s',
          steps: [run('10s', `failover ${service} --to us`), ...['10.0.0.2', '10.0.0.4'].map((address) => ({ at: '20s', down: address }))],
        },
        { failback: 'auto' },
      ),
      40,
      freeze,
    ],
  ],
};

for (const [when, group] of Object.entries(cases))
  describe(`the judge notices ${when}`, () => {
    for (const [situation, guarantees, trial, atSeconds, sabotage] of group)
      test(`${situation}: ${guarantees.join(', ')}`, () => assertNoticed(trial, guarantees, atSeconds, sabotage));
  });

test('a server that stays out is not judged without `heal`, and the report says so', async () => {
  const onSecond = (afterMs: number, [first]) => afterMs === 30_000 && freeze(first);
  const report = await play(withSteps({ ...down, for: '25s' }), { onSecond });
  assert.deepEqual([report.violations, report.to - report.from], [[], 45_000]);
  assert.match(reportText(report, ''), /The return of servers and the end of alerts were not judged/);
});

for (const settings of [{ min_healthy_share: 0.6 }, { overflow: 'proportional' }])
  test(`${Object.keys(settings)} allows a move only while the region of the primary is weakened`, async () => {
    await assertNoticed(withPrimary({}, settings), ['primary-stays'], 40, withForgedAddress);
    assert.deepEqual((await play(withPrimary({ steps: [{ at: '20s', down: '10.0.0.3' }] }, settings))).violations, []);
  });

test('the report states the share of judgements that an exception has excused', async () => {
  const report = await play(withPrimary({ steps: [{ at: '20s', down: '10.0.0.3' }] }, { overflow: 'proportional' }));
  const { checked, 'moved-by-setting': excused } = report.judgements['primary-stays'];
  const percent = ((100 * excused) / (checked + excused)).toFixed(1);
  assert.match(reportText(report, ''), new RegExp(`moved-by-setting +primary-stays +${checked + excused} +${excused} \\(${percent} %`));
});

test('a server that was safe to stop stays out when the others fail', async () => {
  const steps = [run('20s', 'drain 10.0.0.2 --reason test --wait'), { ...down, at: '150s' }];
  const { violations, judgements } = await play(withPrimary({ duration: '220s', steps }));
  assert.deepEqual([violations, Object.keys(judgements['safe-to-stop-is-true'])], [[], ['checked']]);
});

test('a lossy uplink fails checks and delays a change, which breaks no law', async () => {
  const steps = [
    { at: '10s', for: '60s', lossy_link: { from: 'ow-2', share: '80%' } },
    run('20s', 'records set www.example.com A 10.0.8.1'),
  ];
  const { violations, timeline } = await play(trialOf({ overwatches: 2, duration: '100s', steps }));
  assert.deepEqual(violations, []);
  assert.deepEqual(new Set(timeline.filter(({ from }) => from).map(({ overwatch }) => overwatch)), new Set(['ow-2']));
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
  const trial = trialOf({ steps }, configurationSchema.parse({ ...configuration, regions: [{ name: 'eu', servers }], domains }));
  const { violations, reached } = await play(trial);
  assert.deepEqual([violations, reached.has('a team has applied its file')], [[], true]);
  // Without its token, the command has all rights.
  const withoutToken = withCommand((args) => args);
  const broken = await play(trial, { onSecond: (afterMs, [first]) => afterMs === 15_000 && withoutToken(first) });
  assert(
    broken.violations.some((violation) => violation.service === names[1]),
    JSON.stringify(broken.violations),
  );
});
