/** Law 7 for the webhook of a new chat: each guarantee holds for the product, and the judge notices a product that is broken on purpose. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import { scenario as schema } from '../../src/simulation/scenario.ts';
import type { ScenarioOverwatch } from '../../src/simulation/scenario-overwatch.ts';
import { simulate } from '../../src/simulation/simulation.ts';

const service = 'app.example.com';
const configuration = configurationSchema.parse({
  overwatch: { validation: { check_interval: '10s', check_timeout: '2s', outlier_detection: true } },
  regions: ['eu', 'us'].map((name, index) => ({ name, servers: [{ service, address: `10.0.${index}.1` }] })),
  domains: [{ name: service, regions: ['eu', 'us'], routing_algorithm: 'failover' }],
  webhooks: [{ name: 'chat', url: 'https://hooks.example.com/' }],
});

type Sabotage = (overwatch: ScenarioOverwatch) => void;

const withWebhook =
  (settings: object): Sabotage =>
  ({ state }) => {
    const own = state().configuration.configuration;
    Object.assign(own, { webhooks: own.webhooks.map((webhook) => ({ ...webhook, ...settings })) });
  };
const onlyCritical = withWebhook({ min_severity: 'critical' });
const withoutWebhooks: Sabotage = ({ state }) => Object.assign(state().configuration.configuration, { webhooks: [] });

const withCommand =
  (change: (args: readonly string[]) => readonly string[]): Sabotage =>
  ({ machine }) => {
    const { spawn } = machine;
    Object.assign(machine, { spawn: (args) => spawn(change(args)) });
  };
const mutingFor = (time: string) => withCommand((args) => (args[0] === 'mute' ? args.with(-1, time) : args));

const down = { at: '70s', for: '130s', down: '10.0.0.1' };
const muted = [
  { at: '30s', run: { on: 'ow-1', command: `mute ${service} --for 2m` } },
  { ...down, for: '4m' },
];
const outlier = { at: '70s', slow: { server: '10.0.0.1', by: '900ms' } };
const missed = [
  { at: '65s', for: '6m', block: { from: 'receiver' } },
  { ...down, for: '150s' },
];
const pair = [
  { ...down, for: '5m' },
  { at: '150s', for: '100s', down: '10.0.1.1' },
];
const away = (time: string) => ({ overwatches: 2, peers: true, steps: [{ at: '70s', for: time, stop: 'ow-2' }] });

const cases: readonly (readonly [name: string, guarantee: string, scenario: object, atSeconds: number, sabotage: Sabotage])[] = [
  ['a second fault', 'last-message-is-true', { steps: pair, duration: '250s' }, 140, withoutWebhooks],
  ['the end of a second fault', 'last-message-is-true', { steps: pair, duration: '360s' }, 240, withoutWebhooks],
  ['an outlier', 'trouble-is-sent', { steps: [outlier] }, 5, onlyCritical],
  ['a lost overwatch', 'trouble-is-sent', { ...away('1h'), duration: '18m' }, 5, onlyCritical],
  ['the end of a mute', 'last-message-is-true', { steps: muted }, 5, mutingFor('1h')],
  ['a mute', 'mute-is-silent', { steps: muted, duration: '140s' }, 5, mutingFor('1s')],
  ['a failover', 'one-message-per-incident', { steps: [down], duration: '3m' }, 5, withWebhook({ repeat_interval: '30s' })],
  ['a failover', 'recovery-is-sent', { steps: [down], duration: '7m' }, 190, withoutWebhooks],
  ['an unreachable receiver', 'missed-incident-is-sent', { steps: missed, duration: '13m' }, 5, onlyCritical],
  [
    'an unreachable receiver of overwatches that are no peers',
    'missed-incident-is-sent',
    { overwatches: 2, peers: false, steps: missed, duration: '13m' },
    5,
    onlyCritical,
  ],
  ['a restart', 'planned-work-is-silent', { ...away('3m'), duration: '4m' }, 5, withWebhook({ problems: true })],
];

for (const [name, guarantee, written, atSeconds, sabotage] of cases) {
  test(`${name}: ${guarantee} holds for the product, and is violated by a broken one`, async () => {
    const scenario = schema.parse({ overwatches: 1, duration: '5m', ...written });
    const options = { scenario, configuration, seed: 1, commandLine: runCommandLine };
    const { violations, reached } = await simulate(options);
    assert.deepEqual([violations, reached.has(guarantee)], [[], true]);
    const onSecond = (afterMs: number, [first, ...others]: readonly ScenarioOverwatch[]) =>
      afterMs === 1_000 * atSeconds && [first, ...(scenario.peers ? [] : others)].forEach(sabotage);
    const violated = (await simulate({ ...options, onSecond })).violations.map((violation) => violation.guarantee);
    assert(violated.includes(guarantee), `${guarantee} is not among ${violated}`);
  });
}
