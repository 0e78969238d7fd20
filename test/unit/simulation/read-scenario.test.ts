/** Errors in scenario files name the place and the remedy. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { readConfiguration } from '../../../src/inputs/configuration/read.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { readScenario } from '../../../src/simulation/read-scenario.ts';

const { configuration } = readConfiguration(machine, { path: 'config/minimal.yaml', environment: {} });
let folder: string;
before(() => {
  folder = mkdtempSync(join(tmpdir(), 'opengslb-scenario-'));
});
after(() => rmSync(folder, { recursive: true }));

const cases = [
  ['duration: 5', '1:11: duration: expected a duration with its unit: write 5s if seconds are meant (got 5)'],
  ['steps: [{ at: 1m, dwn: all }]', '1:19: steps[0].dwn: unknown key; did you mean down?'],
  ['steps: [{ at: 1m }]', 'steps[0]: expected one action: down, slow,'],
  ['steps: [{ at: 1m, down: all, crash: ow-1 }]', 'steps[0]: expected one action: down, slow,'],
  ['steps: [{ at: 1m, failing: { server: all, share: 40 } }]', '1:50: steps[0].failing.share: expected a share such as 30% (got 40)'],
  ['steps: [{ at: 1m, down: 127.0.0.9 }]', '1:25: steps[0].down: unknown server (got "127.0.0.9"); did you mean 127.0.0.1?'],
  ['steps: [{ at: 1m, crash: ow-3 }]', 'steps[0].crash: unknown node (got "ow-3"); did you mean ow-1?'],
  ['steps: [{ at: 1m, partition: [ow-1, server] }]', 'steps[0].partition: unknown party (got "server"); did you mean servers?'],
  ['steps: [{ at: 1m, container_stopped: 127.0.0.1 }]', 'steps[0].container_stopped: unknown container (got "127.0.0.1"); use the address'],
  ['steps: [{ at: 1m, engine_down: ow-1 }]', 'steps[0].engine_down: unknown host of containers (got "ow-1"); use the name'],
  ['steps: [{ at: 1m, latency: { on: ow-1, networks: [10.1.0.0/16], nearest: [eu] } }]', 'expected a /24 of IPv4 or a /48 of IPv6'],
  ['steps: [{ at: 1m, latency: { on: ow-1, networks: [10.1.0.0/24], nearest: [eu] } }]', 'steps[0].latency: needs a name with'],
  ['steps: [{ at: 1m, stall: { part: disk } }]', 'set "of" to one of overwatches, ow-1, ow-2'],
  ['steps: [{ at: 1m, stall: { part: lease-store } }]', 'the scenario has no lease-store'],
  ['steps: [{ at: 1m, redirect: 127.0.0.9 }]', 'steps[0].redirect: unknown server (got "127.0.0.9")'],
  ['steps: [{ at: 1m, login: 127.0.0.9 }]', 'steps[0].login: unknown server (got "127.0.0.9")'],
  ['steps: [{ at: 1m, bot_protection: 127.0.0.9 }]', 'steps[0].bot_protection: unknown server (got "127.0.0.9")'],
  ['steps: [{ at: 1m, certificate: { server: 127.0.0.9, expires_in: 0s } }]', 'steps[0].certificate: unknown server (got "127.0.0.9")'],
  [
    'steps: [{ at: 1m, certificate: { server: all, expires_in: 5 } }]',
    'steps[0].certificate.expires_in: expected a duration with its unit',
  ],
  ['steps: [{ at: 1m, no_ipv6: ow-3 }]', 'steps[0].no_ipv6: unknown overwatch (got "ow-3"); did you mean ow-1?'],
  ['steps: [{ at: 1m, deploy: { replace: [127.0.0.1] } }]', 'steps[0].deploy.replace: expected two values'],
  [
    'steps: [{ at: 1m, deploy: { replace: [127.0.0.9, 127.0.0.3] } }]',
    'steps[0].deploy: unknown value of the regions and domains (got "127.0.0.9")',
  ],
  ['steps: [{ at: 1m, deploy: { without: api.example.com } }]', '(got "api.example.com"); did you mean app.example.com?'],
  ['steps: [{ at: 1m, deploy: { replace: [127.0.0.1, no address] } }]', 'steps[0].deploy: makes regions[0].servers[0].address invalid'],
  ['{ installation: init, steps: [{ at: 1m, deploy: {} }] }', 'installation: must be "file" for the step "deploy"'],
  ['steps: [{ at: 1m, new_secret: { name: api.example.com, of: check } }]', 'steps[0].new_secret: unknown domain (got "api.example.com")'],
  [
    'steps: [{ at: 1m, new_secret: { name: app.example.com, of: agents } }]',
    'steps[0].new_secret: needs an agent with a backend of this name',
  ],
  [
    '{ installation: init, steps: [{ at: 1m, new_secret: { name: app.example.com, of: check } }] }',
    'must be "file" for the step "new_secret"',
  ],
  ['heal: 5', '1:7: heal: expected a duration with its unit'],
  ['clients: { second_adress: true }', 'clients.second_adress: unknown key; did you mean second_address?'],
] as const;

for (const [text, expected] of cases) {
  test(`rejects ${text}`, () => {
    const file = join(folder, 'scenario.yaml');
    writeFileSync(file, text);
    assert.throws(
      () => readScenario(file).validate(configuration),
      ({ message }: Error) => {
        assert.ok(message.includes(expected), message);
        assert.match(message, /^the scenario has /);
        return true;
      },
    );
  });
}

test('validates scenarios of the package against other configurations', () => {
  readScenario('wrong-override').validate(configuration);
  assert.throws(
    () => readScenario('agents-cut-off').validate(configuration),
    /copy .*agents-cut-off\.yaml and name your own in it, or omit --config/,
  );
});

test('lists the scenarios of the package if there is none with the name', () => {
  assert.throws(() => readScenario('all-unhealty'), /the scenarios are .*all-unhealthy, /);
});

test('reads the settings of a scenario as a file: with its defaults, and without retired settings', () => {
  const file = join(folder, 'scenario.yaml');
  const settings = ['dns: { return_drained: true }', 'overwatch: { validation: { outside_checks: true } }', 'compatibility: 2026-12-25'];
  const names = ['regions: [{ name: eu }]', 'domains: [{ name: app.example.com, regions: [eu] }]'];
  writeFileSync(file, ['configuration:', ...settings, ...names].join('\n  '));
  const { configuration: own, warnings } = readScenario(file);
  const { retry_interval: retry, outlier_detection: detects } = own.overwatch.validation;
  assert.deepEqual([retry, detects, own.dns.address_families], ['2s', true, 'independent']);
  assert.deepEqual(
    warnings.map((line) => /:(\d+):\d+: (\S+): is retired/.exec(line)?.slice(1).join(' ')),
    ['2 configuration.dns.return_drained', '4 configuration.compatibility'],
  );
});
