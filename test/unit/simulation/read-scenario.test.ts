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
