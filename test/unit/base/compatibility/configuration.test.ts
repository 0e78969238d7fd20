/** The old name of a setting, the setting `compatibility`, and the defaults that it restores. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import { deployCommand } from '../../../../src/cli/commands/run/deploy.ts';
import { machineIo } from '../../../../src/cli/machine-io.ts';
import { addCompatibility } from '../../../../src/cli/terminal/compatibility.ts';
import { serverNetworkProblem } from '../../../../src/commands/servers/server-networks.ts';
import { monitorConfiguration } from '../../../../src/inputs/configuration/monitor-environment.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import type { ActiveConfiguration } from '../../../../src/projections/configuration/configuration.ts';
import { at, configured, stateOf } from '../../../support/given.ts';
import { complaintsOf, readText, valid } from '../../inputs/configuration/folder.ts';

const environment = { OPENGSLB_COMPATIBILITY: '2026-12-17' };

test('reads guards.min_fit_servers as the current setting, without a warning', (t) => {
  const expected = readText(t, `${valid}guards: { min_healthy_servers: 3 }`).configuration;
  for (const guards of ['min_fit_servers: 3', 'min_fit_servers: 3, min_healthy_servers: 3']) {
    const { configuration, warnings } = readText(t, `${valid}guards: { ${guards} }`);
    assert.deepEqual([configuration, warnings], [expected, []]);
  }
});

test('rejects both names with different values', (t) => {
  assert.deepEqual(complaintsOf(t, `${valid}guards:\n  min_fit_servers: 3\n  min_healthy_servers: 2`), [
    '9:20 guards.min_fit_servers: is the old name of min_healthy_servers, which has another value at main.yaml:10:24; keep only min_healthy_servers',
  ]);
});

test('the setting and the variable have the same effect; without them nothing is stored', (t) => {
  const { configuration } = readText(t, `${valid}compatibility: 2026-12-17`);
  assert.equal(configuration.compatibility, '2026-12-17');
  assert.deepEqual(readText(t, valid, { environment }).configuration, configuration);
  assert(!('compatibility' in readText(t, valid).configuration));
  assert.match(complaintsOf(t, `${valid}compatibility: 2026-12-18`).join(), /^8:16 compatibility: .*2026-12-17/);
});

test('restores old defaults with a warning each, and opens no special address', (t) => {
  const { configuration, warnings } = readText(t, `${valid}metrics: { enabled: true }`, { environment });
  assert.equal(configuration.metrics.address, ':9090');
  assert.deepEqual(
    warnings.map((warning) => warning.split(' ')[0]),
    ['metrics.address', 'overwatch.server_networks'],
  );
  const active = stateOf(at(1_000, ...configured(configuration))).configuration as ActiveConfiguration;
  const allowed = ['10.0.0.1', '198.51.100.1', '2001:db8::1', '127.0.0.1', '169.254.0.1', 'fe80::1'].filter(
    (address) => serverNetworkProblem(active, address) === undefined,
  );
  assert.deepEqual(allowed, ['10.0.0.1', '198.51.100.1', '2001:db8::1']);
});

test('keeps written values, also those that equal the current default', (t) => {
  const text = `${valid}metrics: { enabled: true, address: "127.0.0.1:9090" }\noverwatch: { server_networks: [10.0.0.0/8] }`;
  const { configuration, warnings } = readText(t, text, { environment });
  assert.deepEqual([configuration, warnings], [{ ...readText(t, text).configuration, compatibility: '2026-12-17' }, []]);
});

test('warns that a monitor node ignores the setting', (t) => {
  const text = 'mode: monitor\nmonitor: { datacenter: eu, monitors: [{ id: a, url: "http://192.0.2.1" }] }\ncompatibility: 2026-12-17';
  assert.match(readText(t, text).warnings.join(), /compatibility: ignored: that release had no monitor nodes/);
});

const second = { OPENGSLB_COMPATIBILITY: '2026-12-25' };

test('2026-12-25 restores its defaults of an overwatch, which 2026-12-17 leaves as 0.2.0 had them', (t) => {
  const defaultsOf = (text: string, environment: Record<string, string>) => {
    const { dns, overwatch, metrics } = readText(t, text, { environment }).configuration;
    return [dns.address_families, overwatch.geolocation.use_coordinates, overwatch.validation.max_concurrent, metrics.address];
  };
  const current = [undefined, undefined, 0, '127.0.0.1:9090'];
  assert.deepEqual(defaultsOf(valid, {}), current);
  assert.deepEqual(defaultsOf(valid, environment), current);
  assert.deepEqual(defaultsOf(valid, second), ['independent', false, 256, '127.0.0.1:9090']);
  assert.deepEqual(defaultsOf(`${valid}compatibility: 2026-12-25`, environment), defaultsOf(valid, second));
  const written = `${valid}overwatch: { validation: { max_concurrent: 0 }, geolocation: { use_coordinates: true } }`;
  assert.deepEqual(defaultsOf(written, second), ['independent', true, 0, '127.0.0.1:9090']);
  assert.deepEqual(readText(t, valid, { environment: second }).warnings, []);
});

test('2026-12-25 gives monitors and webhooks no proxy, no retries, and the server name of their URL', (t) => {
  const text = `mode: monitor
api: { enabled: true }
webhooks: [{ name: chat, url: "https://chat.test/hook" }]
monitor:
  datacenter: eu
  monitors:
    - { id: a, url: "https://origin.test/", headers: { host: www.test }, interval: 10m }
    - { id: b, url: "https://127.0.0.1/", headers: { Host: www.test }, cron: "0 3 * * *", proxy: environment }
    - { id: c, url: "tcp://db.test:5432", interval: 10m, retry_interval: 1m }
    - { id: d, url: "push:", token: ${'a'.repeat(32)}, interval: 24h }`;
  const read = (environment: Record<string, string>) => {
    const { configuration, warnings } = readText(t, text, { environment });
    const { monitor, webhooks } = configuration;
    const monitors = monitor?.monitors.map(({ proxy, retry_interval, server_name }) => [proxy, retry_interval, server_name].join());
    return [monitor?.max_concurrent, webhooks[0]?.proxy, monitors, warnings];
  };
  assert.deepEqual(read({}), [0, undefined, [',,', 'environment,,', ',1m,', ',,'], []]);
  assert.deepEqual(read(second), [2_500, 'none', ['none,600000ms,origin.test', 'environment,366d,', ',1m,', ',,'], []]);
  const withoutFile = (more: object) =>
    monitorConfiguration(machine, { DB_CONN_STRING: 'postgres://db.test/monitors', DATACENTER_ID: '1', ...more });
  assert.deepEqual([withoutFile({})?.monitor?.max_concurrent, withoutFile(second)?.monitor?.max_concurrent], [0, 2_500]);
});

test('2026-12-25 ignores DOCKER_HOST in an agent, and in deploy unless it has --socket', async (t) => {
  const [chosen, usual] = ['unix:///run/other.sock', '/var/run/docker.sock'];
  const text = `mode: agent
agent:
  identity: { region: eu, service_token: ${'a'.repeat(32)} }
  docker: { domain: example.test }
  gossip: { encryption_key: "${Buffer.alloc(32, 1).toString('base64')}", overwatch_nodes: ["127.0.0.1:7946"] }`;
  const ofAgent = (more: object) =>
    readText(t, text, { environment: { DOCKER_HOST: chosen, ...more } }).configuration.agent?.docker?.socket;
  assert.deepEqual([ofAgent({}), ofAgent(second)], [chosen, usual]);

  const before = process.env;
  t.after(() => void (process.env = before));
  async function ofDeploy(more: object, ...flags: readonly string[]): Promise<unknown> {
    process.env = { ...before, DOCKER_HOST: chosen, ...more };
    // Without its action, it connects to no engine.
    const deploy = deployCommand().action(() => {});
    const root = new Command().addCommand(deploy);
    addCompatibility({ ...machineIo, env: process.env }, root, [root, deploy]);
    await root.parseAsync(['deploy', 'services.ts', ...flags], { from: 'user' });
    return deploy.opts().socket;
  }
  assert.deepEqual([await ofDeploy(second), await ofDeploy(second, '--socket', '/a.sock'), await ofDeploy({})], [usual, '/a.sock', chosen]);
});

test('2026-12-26 changes nothing in a node, and a file with that value gets a warning', (t) => {
  const { configuration } = readText(t, valid);
  const byVariable = readText(t, valid, { environment: { OPENGSLB_COMPATIBILITY: '2026-12-26' } });
  assert.deepEqual([byVariable.configuration, byVariable.warnings], [configuration, []]);
  const bySetting = readText(t, `${valid}compatibility: 2026-12-26`);
  assert.deepEqual(bySetting.configuration, configuration);
  assert.match(bySetting.warnings.join(), /no effect on a node/);
});

test('an overwatch stores 2026-12-29 without other defaults, and a monitor node ignores it', (t) => {
  const byVariable = readText(t, valid, { environment: { OPENGSLB_COMPATIBILITY: '2026-12-29' } });
  assert.deepEqual(byVariable.configuration, { ...readText(t, valid).configuration, compatibility: '2026-12-29' });
  const monitor = readText(
    t,
    'mode: monitor\ncompatibility: 2026-12-29\nmonitor: { datacenter: eu, monitors: [{ id: a, url: "tcp://192.0.2.1:80" }] }',
  );
  assert.equal(monitor.configuration.compatibility, undefined);
  assert.match(monitor.warnings.join(), /no effect on an agent or a monitor node/);
});
