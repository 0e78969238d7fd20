/**
 * Configurations of the original, by its documented settings: what changes, and that the result is valid. Comments stay.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { migrateConfiguration } from '../../../../../src/inputs/configuration/migration/migrate.ts';
import type { ReadConfiguration } from '../../../../../src/inputs/configuration/read.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { folderWith, readIn } from '../folder.ts';

const key = Buffer.alloc(32, 1).toString('base64');
const site = `
regions:
  - name: eu
    servers: [{ address: 192.0.2.1, service: app.example.com }]
domains: [{ name: app.example.com, regions: [eu] }]
`;
const agent = `
mode: agent
agent:
  identity: { service_token: a token of the service }
  backends: [{ service: app.example.com, address: 192.0.2.1, port: 80 }]
  gossip: { encryption_key: ${key}, overwatch_nodes: ["192.0.2.53:7946"], bind_address: ":7946" }
`;

function migrated(
  t: TestContext,
  files: Readonly<Record<string, string>>,
): ReadConfiguration & { text: string; changes: readonly string[] } {
  const folder = folderWith(t, files);
  const { text, changes } = migrateConfiguration(machine, join(folder, 'main.yaml'));
  writeFileSync(join(folder, 'main.yaml'), text);
  const again = migrateConfiguration(machine, join(folder, 'main.yaml')).changes.filter(({ action }) => action !== 'check');
  assert.deepEqual(again, [], 'a second migration changes nothing');
  const shown = changes.map(({ path, action, after }) => `${action} ${path}${after === undefined ? '' : ` ${after}`}`);
  return { ...readIn(folder), text, changes: shown.filter((line) => line !== 'check overwatch.validation.enabled') };
}

const rows: readonly (readonly [what: string, text: string, changes: readonly string[]])[] = [
  ['a valid configuration', site, []],
  ['a valid agent', agent, []],
  ['an agent without a mode', agent.replace('mode: agent\n', ''), ['set mode "agent"']],
  [
    'servers without a service, in a region of two domains',
    `
regions: [{ name: eu, servers: [{ address: 192.0.2.1 }, { address: 192.0.2.2 }] }, { name: us, servers: [{ address: 192.0.2.3 }] }]
domains: [{ name: a.example.com, regions: [eu] }, { name: b.example.com, regions: [eu] }]`,
    [
      'set regions[0].servers[0].service "a.example.com"',
      'set regions[0].servers[2]',
      'set regions[0].servers[1].service "a.example.com"',
      'set regions[0].servers[3]',
      'removed regions[1].servers[0]',
    ],
  ],
  [
    'a server that is listed twice',
    site.replace('servers: [', 'servers: [{ address: 192.0.2.1, port: 80, service: app.example.com }, '),
    ['removed regions[0].servers[1]'],
  ],
  [
    'zeros and empty texts, which mean the default',
    `${site.replace('192.0.2.1,', '192.0.2.1, weight: 0, host: "",')}dns: { default_ttl: 0 }\noverwatch: { stale: { threshold: 0s } }\n`,
    [
      'removed regions[0].servers[0].weight',
      'removed regions[0].servers[0].host',
      'removed dns.default_ttl',
      'removed overwatch.stale.threshold',
    ],
  ],
  [
    'settings of the algorithm latency with another one',
    site.replace('regions: [eu]', 'regions: [eu], latency_config: { min_samples: 3 }'),
    ['removed domains[0].latency_config'],
  ],
  ['unknown keys', `${site}api: { enable_cors: true }\nlatency_config: {}\n`, ['removed api.enable_cors', 'removed latency_config']],
  [
    'words for booleans',
    `${site}api: { enabled: yes }\nmetrics: { enabled: Off }\n`,
    ['set api.enabled true', 'set metrics.enabled false'],
  ],
  ['text that would be a variable', `${site}overwatch: { identity: { region: "\${eu}" } }\n`, ['set overwatch.identity.region "$${eu}"']],
  ['zones without the domains', `${site}dns: { zones: [gslb.example.org] }\n`, ['removed dns.zones']],
  [
    'DNSSEC without the exact acknowledgment',
    `${site}overwatch: { dnssec: { enabled: false, security_acknowledgment: I understand, algorithm: ED25519 } }\n`,
    ['removed overwatch.dnssec.enabled', 'removed overwatch.dnssec.security_acknowledgment', 'removed overwatch.dnssec.algorithm'],
  ],
  [
    'key sync without fingerprints',
    `${site}overwatch: { dnssec: { key_sync: { peers: ["https://192.0.2.54:8080"] } } }\n`,
    ['lost overwatch.dnssec.key_sync'],
  ],
  ['gossip without a key', `${site}overwatch: { gossip: { bind_address: ":7946" } }\n`, ['removed overwatch.gossip']],
  [
    'gossip with tokens of other names',
    `${site}overwatch: { gossip: { encryption_key: ${key} }, agent_tokens: { webapp: a token of the service } }\n`,
    ['set overwatch.gossip.legacy_agents "accept"', 'check overwatch.agent_tokens'],
  ],
  [
    'regions that do not exist',
    `${site}overwatch: { geolocation: { default_region: us, custom_mappings: [{ cidr: 10.0.0.0/8, region: us }] } }\n`,
    ['removed overwatch.geolocation.default_region', 'removed overwatch.geolocation.custom_mappings[0]'],
  ],
  [
    'a country in two regions',
    site.replace('domains:', '  - { name: us, countries: [de] }\n  - { name: ap, countries: [JP, DE] }\ndomains:'),
    ['removed regions[2].countries[1]'],
  ],
  ['trusted proxies without tokens', `${site}api: { enabled: true, trust_proxy_headers: true }\n`, ['lost api.trust_proxy_headers']],
  [
    'thresholds as shares, and a loopback address',
    `${agent.replace('192.0.2.1', '127.0.0.1').replace(', bind_address: ":7946"', '')}  predictive: { cpu: { threshold: 0.85 } }\n`,
    ['set agent.predictive.cpu.threshold 85', 'check agent.backends[0].address', 'check agent.gossip.bind_address'],
  ],
];

for (const [what, text, expected] of rows) {
  test(`converts ${what}`, (t) => assert.deepEqual(migrated(t, { 'main.yaml': text }).changes, expected));
}

test('merges included files, whose servers may need domains of other files', (t) => {
  const { configuration, changes } = migrated(t, {
    'main.yaml': 'includes: ["conf.d/**/*.yaml", none.yaml]\ndomains: [{ name: app.example.com, regions: [eu, us] }]\n',
    'conf.d/eu.yaml': 'regions: [{ name: eu, servers: [{ address: 192.0.2.1 }] }]\ndns: { default_ttl: 5 }\n',
    'conf.d/far/us.yaml': 'regions: [{ name: us, servers: [{ address: 192.0.2.2 }] }]\n',
  });
  assert.deepEqual(changes.slice(0, 3), ['check dns', 'check includes', 'removed includes']);
  assert.deepEqual(
    configuration.regions.map(({ name, servers }) => [name, servers[0]?.service]),
    [
      ['eu', 'app.example.com'],
      ['us', 'app.example.com'],
    ],
  );
  assert.equal(configuration.dns.default_ttl, 60, 'the original ignores other settings of included files');
});

test('keeps what aliases and merge keys refer to', (t) => {
  const text = `x-server: &server { address: 192.0.2.1, weight: 0, port: 81 }
regions: [{ name: eu, servers: [*server, { <<: *server, port: 82 }] }]
domains: [{ name: app.example.com, regions: [eu] }]
---
`;
  const servers = migrated(t, { 'main.yaml': text }).configuration.regions[0]?.servers;
  assert.deepEqual(
    servers?.map(({ address, port, weight }) => `${address}:${port} ${weight}`),
    ['192.0.2.1:81 100', '192.0.2.1:82 100'],
  );
});

test('rejects what a node would misread, and files past the limits', (t) => {
  const levels = Array.from({ length: 9 }, (_, level) => `l${level + 1}: &l${level + 1} [${Array(10).fill(`*l${level}`)}]\n`);
  assert.throws(() => migrated(t, { 'main.yaml': `l0: &l0 x\n${levels.join('')}` }), /the aliases of this file repeat more/);
  assert.throws(() => migrated(t, { 'main.yaml': '['.repeat(9_000) }), /nests deeper than 64 levels/);
  assert.throws(() => migrated(t, { 'main.yaml': `${site}dns: { default_ttl:5 }` }), /has no space after its colon/);
});

test('keeps comments, also those above a removed setting, and shows no secrets', (t) => {
  const comments = ['# our site', '# the old one', '# from the browser team', '# keep the logs short'];
  const text = `${comments[0]}
regions:
  - name: eu
    servers:
      ${comments[1]}
      - address: 192.0.2.1
api:
  ${comments[2]}
  enable_cors: true
  enabled: true
logging: { level: warn } ${comments[3]}
domains: [{ name: app.example.com, regions: [eu] }]
overwatch: { agent_tokens: { app.example.com: "\${a secret token}" } }
`;
  const folder = folderWith(t, { 'main.yaml': text });
  const { text: result, changes } = migrateConfiguration(machine, join(folder, 'main.yaml'));
  for (const comment of comments) assert(result.includes(comment), `${comment} is missing in\n${result}`);
  assert(changes.some(({ path }) => path.includes('agent_tokens')));
  assert(!JSON.stringify(changes).includes('secret token'));
  assert.equal(readFileSync(join(folder, 'main.yaml'), 'utf8'), text, 'the original file is unchanged');
});
