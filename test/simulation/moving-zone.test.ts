/** Scenarios with a zone that moves, and with the targets of aliases and servers. They keep the laws, and reach what the search must reach. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import { scenario as schema } from '../../src/simulation/scenario.ts';
import { simulate } from '../../src/simulation/simulation.ts';
import { responsesOf } from './observations.ts';

const [zone, service] = ['example.com', 'app.example.com'];
const configuration = configurationSchema.parse({
  dns: { zones: [zone], apex_ttl: 3 },
  overwatch: { dnssec: { dnskey_ttl: '3s' } },
  regions: [{ name: 'eu', servers: [{ service, address: '10.0.1.1' }] }],
  domains: [{ name: service, regions: ['eu'], ttl: 5 }],
});

/** Returns the steps of the operator. */
async function play(written: object, states: readonly string[], options: object = {}): Promise<readonly string[]> {
  const scenario = schema.parse({ installation: 'init', overwatches: 1, ...written });
  const { violations, reached, timeline } = await simulate({ scenario, configuration, seed: 1, commandLine: runCommandLine, ...options });
  assert.deepEqual([violations, states.filter((state) => !reached.has(state))], [[], []]);
  return timeline.flatMap(({ step = '' }) => /the operator (?:does the step )?((?:takes back )?\w+-[\w-]+)$/.exec(step)?.[1] ?? []);
}

/** Collects the distinct answers of all running overwatches for each name, from its second on. */
function watchAnswers(fromSeconds: Readonly<Record<string, number>>) {
  const answers: Record<string, Set<string>> = {};
  function onSecond(afterMs: number, overwatches): void {
    for (const overwatch of overwatches.filter((each) => each.runningSince() !== undefined))
      for (const [name, seconds] of Object.entries(fromSeconds))
        if (afterMs >= 1_000 * seconds) (answers[name] ??= new Set()).add(responsesOf(overwatch, name).data.join(' '));
  }
  return { answers, onSecond };
}

test('a signed zone moves in and out, with a step that is taken back', async () => {
  const delegation = { parent_ns_ttl: 3, ds_ttl: 3, provider_ns_ttl: 3, provider_dnskey_ttl: 3 };
  const steps = [
    { at: '1s', move: { on: 'ow-1', to: 'overwatches' } },
    { at: '11s', step_back: true },
    { at: '80s', move: { on: 'ow-1', to: 'provider' } },
  ];
  const states = ['signed zone moves in', 'zone has moved out', 'moving-zone-validates', 'moving-zone-is-served', 'no-false-alarm'];
  const [before, after] = [
    ['publish-key-there', 'publish-key-here', 'add-ds'],
    ['change-ns', 'remove-old-ds', 'remove-old-key'],
  ];
  const expected = [...before, 'takes back add-ds', 'add-ds', ...after, ...before, ...after];
  assert.deepEqual(await play({ duration: '160s', delegation, steps }, states), expected);
});

test('a zone leaves by the unsigned way, with keys that outlast its DS record', async () => {
  const delegation = { parent_ns_ttl: 3, ds_ttl: 3, provider_ns_ttl: 3, provider_keys: 0 };
  const steps = [
    { at: '1s', move: { on: 'ow-1', to: 'overwatches' } },
    { at: '80s', move: { on: 'ow-1', to: 'provider' } },
  ];
  const dnssec = { ...configuration.overwatch.dnssec, dnskey_ttl: '25s' };
  const longKeys = { ...configuration, overwatch: { ...configuration.overwatch, dnssec } };
  const done = await play({ duration: '180s', delegation, steps }, ['zone has moved out', 'moving-zone-validates'], {
    configuration: longKeys,
  });
  assert.deepEqual(done.slice(-2), ['remove-ds', 'change-ns']);
});

test('aliases and a server with a DNS name follow their targets, and keep their addresses', async () => {
  const [balancer, host, named] = ['lb.example.net', 'host.example.net', 'named.example.com'];
  const commands = [
    `records set ${zone} ALIAS ${balancer}`,
    `records set shop.${zone} ALIAS ${service}`,
    `records set typo.${zone} ALIAS missing.${zone} --force --reason test`,
    `domains add ${named} regions=eu`,
    `servers add ${named} ${host}:80 --region eu`,
  ];
  const scenario = {
    duration: '170s',
    outside_names: [
      { name: balancer, addresses: ['203.0.113.1'] },
      { name: host, addresses: ['10.0.9.2'] },
    ],
    spare_servers: ['10.0.9.2', '10.0.9.3'].map((address) => ({ service: named, address, port: 80 })),
    steps: [
      ...commands.map((command, index) => ({ at: `${index + 1}s`, run: { on: 'ow-1', command } })),
      { at: '20s', resolves: { name: balancer, to: 'nxdomain' } },
      { at: '20s', resolves: { name: host, to: ['10.0.9.3'] } },
      { at: '40s', for: '2s', power_cut: 'ow-1' },
    ],
  };
  const states = ['alias of a load-balanced name', 'server follows its DNS name'];
  // A server follows its DNS name within 135 s.
  const { answers, onSecond } = watchAnswers({ [zone]: 10, [named]: 20 + 135 });
  await play(scenario, [...states, 'outage-is-reported', 'failure-is-explained'], { onSecond });
  assert.deepEqual(answers, { [zone]: new Set(['203.0.113.1']), [named]: new Set(['10.0.9.3']) });
});

test('an overwatch with a silent resolver follows its peer, and an alias outlasts a missing new target', async () => {
  const [host, missing, named] = ['host.example.net', 'missing.example.net', 'named.example.com'];
  const commands = [
    `records set ${zone} ALIAS lb.example.net`,
    `domains add ${named} regions=eu`,
    `servers add ${named} ${host}:80 --region eu`,
  ];
  const scenario = {
    overwatches: 2,
    duration: '190s',
    outside_names: [
      { name: 'lb.example.net', addresses: ['203.0.113.1'] },
      { name: missing, addresses: ['203.0.113.2'] },
      { name: host, addresses: ['10.0.9.2'] },
    ],
    spare_servers: ['10.0.9.2', '10.0.9.3'].map((address) => ({ service: named, address, port: 80 })),
    steps: [
      ...commands.map((command, index) => ({ at: `${index + 1}s`, run: { on: 'ow-1', command } })),
      { at: '15s', resolver_fails: { on: 'ow-2', silent: true } },
      { at: '20s', resolves: { name: missing, to: 'nxdomain' } },
      { at: '20s', resolves: { name: host, to: ['10.0.9.3'] } },
      { at: '30s', run: { on: 'ow-2', command: `records set ${zone} ALIAS ${missing}` } },
    ],
  };
  // An overwatch whose resolver fails follows its peer 20 s later.
  const { answers, onSecond } = watchAnswers({ [zone]: 15, [named]: 20 + 135 + 20 });
  await play(scenario, ['target is followed through a peer'], { onSecond });
  assert.deepEqual(answers, { [zone]: new Set(['203.0.113.1']), [named]: new Set(['10.0.9.3']) });
});
