/**
 * The same two hosts, set up in each way that the manual offers. Their effective settings differ from those of an empty file only in facts
 * about the installation, and in the exceptions that are listed here. A protection belongs in the defaults, and not in what `init` writes.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { readConfiguration } from '../../src/inputs/configuration/read.ts';
import { read } from '../house/source.ts';
import { kubernetesPath, programsMissing } from '../support/kubernetes/programs.ts';
import { addresses, blocksOf, type HostName, sectionsOf, zone } from './installation.ts';
import { configFile, createOperator, type Operator } from './operator.ts';

/** Each entry is a setting with all that is below it: addresses, names, secrets, files, and the parts that this node has. */
const facts = `regions, domains, dns.listen_address, dns.zones, dns.acme_keys, publishers.traefik,
  api.enabled, api.address, api.allowed_networks, api.tls, api.tokens, metrics.enabled, metrics.address,
  overwatch.identity, overwatch.data_dir, overwatch.nameserver_address, overwatch.peer_address, overwatch.peers, overwatch.agent_tokens,
  overwatch.dnssec.bootstrap, overwatch.gossip.bind_address, overwatch.gossip.advertise_address, overwatch.gossip.encryption_key,
  agent.identity, agent.state_dir, agent.gossip.bind_address, agent.gossip.advertise_address, agent.gossip.encryption_key,
  agent.gossip.overwatch_nodes, agent.backends.0.service, agent.backends.0.address, agent.backends.0.port,
  agent.backends.0.health_check.path`.split(/,\s+/);

/** SERVFAIL is the default of the original, and the other defaults are stricter than what `init` writes. */
const ofInit = {
  'dns.return_last_healthy': true,
  'metrics.required': false,
  'overwatch.public_servers': true,
  'overwatch.validation.tls_resumption': true,
};

const key = Buffer.alloc(32, 7).toString('base64');
const environment = {
  ...Object.fromEntries(['ADMIN', 'APP', 'SERVICE'].map((name) => [`OPENGSLB_${name}_TOKEN`, `the token of ${name} in a test`])),
  ...{ OPENGSLB_GOSSIP_KEY: key, DOMAIN: zone, HOST: 'host1', HOST1: addresses.ns1, HOST2: addresses.ns2, HOST3: addresses.ns3 },
};
const smallest = {
  overwatch: `dns: { zones: [example.com] }\noverwatch: { gossip: { encryption_key: "${key}" } }`,
  agent: `mode: agent
agent:
  identity: { region: eu, service_token: a-token-of-the-service }
  backends: [{ service: app.example.com, address: 192.0.2.10, port: 80 }]
  gossip: { encryption_key: "${key}", overwatch_nodes: ["192.0.2.53:7946"] }`,
};

function flattened(value: unknown, path = ''): readonly (readonly [string, unknown])[] {
  if (value === undefined || facts.includes(path)) return [];
  if (typeof value !== 'object' || value === null) return [[path, value]];
  return Object.entries(value).flatMap(([name, inner]) => flattened(inner, path === '' ? name : `${path}.${name}`));
}

/** The effective settings of the file that are no facts and no defaults. */
const behaviorOf = (operator: Operator, host: HostName, path = configFile) =>
  operator.hosts[host].call(async (io) => {
    const effective = (file: string) => readConfiguration(io, { path: file, environment }).configuration;
    const configuration = effective(path);
    operator.write(host, 'smallest.yaml', smallest[configuration.mode]);
    const [own, defaults] = [configuration, effective('smallest.yaml')].map((each) => new Map(flattened(each)));
    const differing = [...own.keys(), ...defaults.keys()].filter((name) => own.get(name) !== defaults.get(name));
    return Object.fromEntries(differing.map((name) => [name, own.get(name)]));
  });

function behaviorOfText(text: string, operator = createOperator(1), host: HostName = 'ns1') {
  operator.write(host, 'written.yaml', text);
  return behaviorOf(operator, host, 'written.yaml');
}

/** Sets up ns1 by `init` and ns2 by `join`, with these further flags. */
async function twoHosts(flags = ''): Promise<Operator> {
  const operator = createOperator(1);
  await operator.run('ns1', `init --zone ${zone} --address ${addresses.ns1} --no-start ${flags}`.trim());
  await operator.start('ns1');
  await operator.run('ns1', 'invite overwatch');
  await operator.run('ns2', `join TOKEN --address ${addresses.ns2} --no-start ${flags}`.trim());
  return operator;
}

test('init and join write no behavior but the exceptions, also for an agent', async () => {
  const operator = await twoHosts();
  for (const host of ['ns1', 'ns2'] as const) assert.deepEqual(await behaviorOf(operator, host), ofInit, host);
  await operator.start('ns2');
  await operator.eventually(() => operator.run('ns1', `add http://app.${zone}/health ${addresses.web2}`));
  await operator.run('ns1', `invite agent --name app.${zone}:80`);
  await operator.run('web1', `join TOKEN --address ${addresses.web1} --no-start`);
  assert.deepEqual(await behaviorOf(operator, 'web1', '/etc/opengslb/agent.yaml'), {});
});

test('init states that it returns the servers that were healthy last', async () => {
  const output = await createOperator(1).run('ns1', `init --zone ${zone} --address ${addresses.ns1} --no-start`);
  assert.match(output, /^If all servers of a name fail, .*dns\.return_last_healthy: true/m);
});

test('the files of deployment.md have the defaults', async () => {
  const ofOverwatch = blocksOf(sectionsOf('docs/deployment.md', 'Configure the overwatches'), 'yaml');
  const first = ofOverwatch.replace(/FINGERPRINT_(\d)/g, (_, digit) => digit.repeat(64));
  const agent = blocksOf(sectionsOf('docs/deployment.md', 'Install an agent'), 'yaml');
  for (const text of [first, first.replace('bootstrap: true', 'bootstrap: false'), agent]) assert.deepEqual(await behaviorOfText(text), {});
});

test('the overwatches of Compose have the defaults, or the exceptions of init', async () => {
  assert.deepEqual(await behaviorOfText(read('config/docker-overwatch.yaml')), {});
  assert.match(read('docker-compose.containers.yml'), /OPENGSLB_CONTAINERS: "true"/);
  const operator = await twoHosts('--containers');
  for (const host of ['ns1', 'ns2'] as const) assert.deepEqual(await behaviorOf(operator, host), ofInit, host);
});

test('config migrate adds only the acceptance of the agents of the original', async () => {
  const operator = createOperator(1);
  const regions = ['web1', 'web3'].map((name) => ({ name, servers: [{ address: addresses[name], port: 80 }] }));
  const domains = [{ name: `app.${zone}`, regions: ['web1', 'web3'] }];
  operator.write('ns1', 'original.yaml', JSON.stringify({ overwatch: { gossip: { encryption_key: key } }, regions, domains }));
  const migrated = await operator.run('ns1', 'config migrate original.yaml');
  assert.deepEqual(await behaviorOfText(migrated, operator), { 'overwatch.gossip.legacy_agents': 'accept' });
});

/** Runs the script of the chart in a folder that stands for the root of its pod, on a volume that `init` or `join` has set up. */
function withValuesOfChart(root: string, host: HostName, values: string, initial: string): string {
  const set = `image.repository=opengslb,agent.enabled=false,overwatch.enabled=true,overwatch.name=${host},overwatch.address=${addresses[host]}`;
  const words = ['template', 'gslb', 'config/helm/opengslb', '--set', `${set},${values}`];
  const objects = parseAllDocuments(execFileSync('helm', words, { env: { PATH: kubernetesPath }, encoding: 'utf8' }));
  const { data } = objects.map((document) => document.toJS()).find((object) => object?.data?.['set-up.mjs'] !== undefined);
  for (const folder of ['etc/opengslb', 'etc/opengslb-chart', 'var/lib/opengslb/node/data/log'])
    mkdirSync(join(root, folder), { recursive: true });
  for (const [name, text] of Object.entries<string>(data)) {
    const moved = text.replace('/opt/opengslb/', join(process.cwd(), '/')).replace(/(?<=['`])(?=\/(?:etc|var)\/)/g, root);
    writeFileSync(join(root, 'etc/opengslb-chart', name), moved);
  }
  writeFileSync(join(root, 'var/lib/opengslb/node/initial.yaml'), initial);
  execFileSync(process.execPath, [join(root, 'etc/opengslb-chart/set-up.mjs')], { env: { PATH: kubernetesPath }, stdio: 'pipe' });
  return readFileSync(join(root, 'etc/opengslb/config.yaml'), 'utf8');
}

test('the Helm chart adds no behavior to init and join', { skip: programsMissing('helm') }, async (context) => {
  const root = mkdtempSync(join(tmpdir(), 'opengslb-chart-'));
  context.after(() => rmSync(root, { recursive: true }));
  const operator = await twoHosts();
  for (const [host, values] of [
    ['ns1', `overwatch.zone=${zone}`],
    ['ns2', 'overwatch.token=secret'],
  ] as const) {
    const text = withValuesOfChart(join(root, host), host, values, operator.filesOf(host).readFileSync(configFile, 'utf8'));
    assert.deepEqual(await behaviorOfText(text, operator, host), ofInit, host);
  }
});
