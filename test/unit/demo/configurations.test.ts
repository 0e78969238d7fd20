import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { machineAgentText, machineOverwatchText } from '../../../src/demo/configurations.ts';
import { generateSecrets, listedMachines, loopbackMachines, ttlSeconds } from '../../../src/demo/machines.ts';
import { freePorts } from '../../../src/demo/ports.ts';
import { readConfiguration } from '../../../src/inputs/configuration/read.ts';
import { machine as realMachine } from '../../../src/platform/host/machine.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-configurations-'));
after(() => rmSync(folder, { recursive: true, force: true }));

const { overwatches, webs } = loopbackMachines;
const ports = { web: 20_001, dns: 20_002, api: 20_003, gossip: 20_004 };
const secrets = generateSecrets();

function read(text: string, mode: 'agent' | 'overwatch') {
  const path = join(folder, 'config.yaml');
  writeFileSync(path, text, { mode: 0o600 });
  return readConfiguration(realMachine, { path, mode, environment: {} });
}

test('configures an overwatch without static servers', () => {
  const { configuration, warnings } = read(machineOverwatchText(overwatches[0], { ports, secrets, validates: true }), 'overwatch');
  assert.deepEqual(configuration.overwatch.agent_tokens, { 'app.demo.local': secrets.token });
  assert.deepEqual(
    configuration.regions.flatMap(({ servers }) => servers),
    [],
  );
  assert.deepEqual(warnings, []);
});

test('lists the web servers if they have no agents', () => {
  const text = machineOverwatchText(listedMachines.overwatches[0], { ...listedMachines, ports, secrets, validates: true });
  const { configuration, warnings } = read(text, 'overwatch');
  const [domain] = configuration.domains;
  assert.deepEqual([domain?.ttl, domain?.answers], [ttlSeconds, 'all']);
  assert.deepEqual(
    configuration.regions[0]?.servers.map(({ address, port }) => [address, port]),
    listedMachines.webs.map(({ address }) => [address, ports.web]),
  );
  assert.deepEqual(warnings, []);
});

test('configures an agent for each web server', () => {
  for (const machine of webs) {
    const { configuration, warnings } = read(machineAgentText(machine, { ports, secrets, overwatches }), 'agent');
    const { agent } = configuration;
    assert.deepEqual(
      agent?.backends.map(({ address, port }) => [address, port]),
      [[machine.address, ports.web]],
    );
    assert.equal(agent?.gossip.bind_address, `${machine.address}:${ports.gossip}`);
    assert.deepEqual(agent?.gossip.overwatch_nodes, [`${overwatches[0].address}:${ports.gossip}`]);
    assert.deepEqual(warnings, []);
  }
});

test('chooses different ports', async () => {
  const chosen = Object.values(await freePorts(['web', 'dns', 'api', 'gossip'], ['127.0.0.1']));
  assert.equal(new Set(chosen).size, 4);
});
