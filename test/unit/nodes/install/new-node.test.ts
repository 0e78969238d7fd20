import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { readSettingsFile } from '../../../../src/cli/contexts/settings-file.ts';
import { addContext } from '../../../../src/cli/contexts/use-context.ts';
import { machineIo } from '../../../../src/cli/machine-io.ts';
import { readConfiguration } from '../../../../src/inputs/configuration/read.ts';
import { redactSecrets } from '../../../../src/inputs/configuration/secrets.ts';
import { sharedSettings } from '../../../../src/inputs/configuration/shared-settings.ts';
import { agentFiles } from '../../../../src/nodes/install/agent-files.ts';
import { containerHostFiles, withWildcard } from '../../../../src/nodes/install/container-host.ts';
import { checkHost, type NewNode, writeFiles } from '../../../../src/nodes/install/new-node.ts';
import { firstOverwatch, overwatchFiles } from '../../../../src/nodes/install/overwatch-files.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { comparedSettings } from '../../../../src/projections/drift/compared-settings.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-install-'));
after(() => rmSync(folder, { recursive: true }));

function nodeNamed(name: string, address = '192.0.2.53', listen = address): NewNode {
  const ports = { dns: 53, api: 8080, peer: 8443, gossip: 7946 };
  return { name, address, listen, ports, config: join(folder, name, 'etc', 'config.yaml'), dataDir: join(folder, name, 'data') };
}

test('writes a configuration without warnings for IPv4, IPv6 and a host behind NAT', () => {
  for (const node of [nodeNamed('v4'), nodeNamed('v6', '2001:db8::53'), nodeNamed('nat', '192.0.2.53', '10.0.0.5')]) {
    writeFiles(machine.files, node, overwatchFiles(machine.randomness, node, firstOverwatch(machine.randomness, 'example.com', undefined)));
    const { configuration, warnings } = readConfiguration(machine, { path: node.config, environment: {} });
    assert.deepEqual([warnings, configuration.overwatch.nameserver_address], [[], node.address]);
    const { retry_interval: retry, recheck_region_after: failures } = configuration.overwatch.validation;
    assert.deepEqual([retry, failures, configuration.dns.return_last_healthy], ['2s', 3, true]);
    assert.equal(configuration.dns.address_families, 'ipv4_first');
    assert.equal(configuration.overwatch.validation.tls_resumption, true);
    assert.equal(statSync(node.config).mode & 0o777, 0o644);
  }
});

test('gives each backend of an agent its check', () => {
  const [node, service] = [nodeNamed('agent'), 'app.example.com'];
  const gossip = { key: Buffer.alloc(32, 7).toString('base64'), overwatches: ['192.0.2.54:7946'] };
  const backends = [80, 443].map((port) => ({ service, port }));
  writeFiles(
    machine.files,
    node,
    agentFiles(node, { role: 'agent', region: 'eu', backends, tokens: [[service, 'a-token-of-the-service']], gossip }),
  );
  const { agent } = readConfiguration(machine, { path: node.config, environment: {} }).configuration;
  const timing = { interval: '5s' };
  assert.deepEqual(
    agent?.backends.map(({ health_check: check }) => check),
    [timing, { type: 'https', host: service, ...timing }],
  );
});

test('overwrites nothing, and leaves no part behind', async () => {
  const node = nodeNamed('twice');
  writeFiles(machine.files, node, { configuration: 'mine', secrets: new Map() });
  await assert.rejects(checkHost(machine, node, []), /config\.yaml already exists/);
  assert.throws(
    () =>
      writeFiles(
        machine.files,
        node,
        overwatchFiles(machine.randomness, node, firstOverwatch(machine.randomness, 'example.com', undefined)),
      ),
    /EEXIST/,
  );
  assert.deepEqual([readFileSync(node.config, 'utf8'), existsSync(join(node.dataDir, 'credentials', 'api.key'))], ['mine', false]);
  await assert.rejects(checkHost(machine, { ...node, config: join(folder, 'other.yaml'), dataDir: folder }, []), /is not empty/);
});

test("copies the inviter's settings with their secrets, and names what stays behind", () => {
  const path = join(folder, 'inviter.yaml');
  const text = `
dns: { zones: [{ name: example.com, records: [{ type: TXT, text: "$\${file:CREDENTIALS/x} $\${HOME}" }] }], default_ttl: 7, return_last_healthy: true }
regions:
  - name: eu
    health_check: { path: "/health?token=0123456789abcdef", headers: { Authorization: Bearer secret } }
    servers: [{ service: app.example.com, address: 10.0.0.1, weight: 3 }]
domains: [{ name: app.example.com, regions: [eu] }]
metrics: { enabled: true, address: "10.0.0.53:9090" }
overwatch:
  gossip: { encryption_key: ${Buffer.alloc(32, 7).toString('base64')} }
  validation: { retry_interval: 2s, recheck_region_after: 3 }
  agent_tokens: { app.example.com: a-token-of-the-service }
  geolocation: { database_path: /srv/countries.mmdb }
`;
  for (const mode of ['', 'compatibility: 2026-12-17']) {
    writeFileSync(path, mode + text, { mode: 0o600 });
    const file = readConfiguration(machine, { path, environment: {} }).configuration;
    const { configuration: redacted, secrets } = redactSecrets(file, new Uint8Array(32));
    const shared = sharedSettings(redacted, (digest) => secrets.get(digest) as string);
    const node = nodeNamed(`joiner${mode.length}`);
    writeFiles(machine.files, node, overwatchFiles(machine.randomness, node, { ...shared, peers: [] }));
    const copy = readConfiguration(machine, { path: node.config, environment: {} }).configuration;
    const compared = ({ dns, regions, domains, overwatch }: typeof file) => [
      { ...dns, listen_address: '' },
      regions,
      domains,
      [overwatch.agent_tokens, overwatch.validation, overwatch.server_networks, overwatch.geolocation, overwatch.gossip?.encryption_key],
    ];
    assert.deepEqual(compared(copy), compared(file));
    assert.doesNotMatch(readFileSync(node.config, 'utf8'), /Bearer|0123456789abcdef|a-token-of|compatibility/);
    assert.match(shared.notes.join('\n'), /not copied.*: metrics\n.*\/srv\/countries\.mmdb/);
  }
});

test('adds a context under a free name, and keeps the default and the comments', () => {
  const path = join(folder, 'cli.yaml');
  writeFileSync(path, '# mine\ncontexts:\n  ns1: { endpoints: ["http://127.0.0.1:1"] }\n', { mode: 0o600 });
  assert.deepEqual(addContext(machineIo, path, 'ns1', { endpoints: ['https://127.0.0.1:2'], ca_file: 'api.crt' }, {}), {
    name: 'ns1-2',
    isDefault: false,
  });
  const { current, contexts, text } = readSettingsFile(machineIo, path, {});
  assert.deepEqual([current, contexts.get('ns1-2')?.caFile, text.includes('# mine')], ['ns1', join(folder, 'api.crt'), true]);
});

test('writes the files of a host of containers, whose ACME key stays on it', () => {
  const node = nodeNamed('containers', '192.0.2.1', '10.0.0.5');
  writeFiles(
    machine.files,
    node,
    containerHostFiles(
      machine.randomness,
      node,
      withWildcard(machine.randomness, firstOverwatch(machine.randomness, 'example.com', undefined), 'example.com'),
      '100.64.0.1',
    ),
  );
  const [overwatch, agent] = ['config', 'agent'].map((name) =>
    readConfiguration(machine, { path: join(folder, 'containers/etc', `${name}.yaml`), environment: {} }),
  );
  assert.deepEqual([overwatch.warnings, agent.warnings], [[], []]);
  const { configuration } = overwatch;
  const { identity, gossip, host } = agent.configuration.agent;
  assert.deepEqual(identity.tokens, { '*.example.com': configuration.overwatch.agent_tokens['*.example.com'].token });
  assert.deepEqual([gossip.encryption_key, gossip.overwatch_nodes], [configuration.overwatch.gossip.encryption_key, ['10.0.0.5:7946']]);
  assert.deepEqual([host.public_addresses, host.private_address], [['192.0.2.1'], '100.64.0.1']);

  const [key] = configuration.dns.acme_keys;
  const ofTraefik = ['name', 'secret', 'server'].map((name) => readFileSync(`${node.dataDir}-traefik/rfc2136.${name}`, 'utf8'));
  assert.deepEqual(ofTraefik, [key.name, key.secret, '10.0.0.5:53']);
  assert.doesNotMatch(JSON.stringify([sharedSettings(configuration, String), comparedSettings(configuration)]), /acme_keys/);
});
