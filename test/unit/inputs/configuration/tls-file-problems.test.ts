/** TLS files of health checks are read with the configuration, and a wrong one is a problem with its location. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { complaints, folderWith, readIn } from './folder.ts';

const fixture = (name: string) => fileURLToPath(new URL(`../../../fixtures/tls/${name}`, import.meta.url));
const [certificate, key] = [fixture('valid.crt'), fixture('valid.key')];

const written = (region: string, server = '{}') => `
regions:
  - name: eu
    health_check: { ${region} }
    servers: [{ service: app.example.com, address: 192.0.2.1, health_check: ${server} }]
domains: [{ name: app.example.com, regions: [eu] }]
`;

const etcd = (settings: string, scheme = 'https') => `${written('')}etcd: { endpoints: ['${scheme}://192.0.2.2:2379'], ${settings} }`;

const rows: readonly (readonly [what: string, text: string, problem: RegExp | undefined])[] = [
  ['valid files', written(`ca_path: ${certificate}, client_cert_path: ${certificate}, client_key_path: ${key}`), undefined],
  ['valid files of etcd', etcd(`ca_path: ${certificate}, client_cert_path: ${certificate}, client_key_path: ${key}`), undefined],
  ['a missing file of etcd', etcd('ca_path: /nonexistent'), /etcd\.ca_path: cannot read the file/],
  ['a certificate of etcd alone', etcd(`client_cert_path: ${certificate}`), /etcd\.client_cert_path: requires client_key_path/],
  ['a key of etcd alone', etcd(`client_key_path: ${key}`), /etcd\.client_key_path: requires client_cert_path/],
  ['files of etcd without TLS', etcd(`ca_path: ${certificate}`, 'http'), /etcd\.endpoints\[0\]: http:\/\/ does not use/],
  ['a missing file', written('ca_path: /nonexistent'), /^4:\d+ regions\[0\]\.health_check\.ca_path: cannot read the file: ENOENT.*; grant/],
  ['a key as authority', written(`ca_path: ${key}`), /health_check\.ca_path: .*valid\.key contains no PEM certificate/],
  [
    'a certificate as key',
    written(`client_cert_path: ${certificate}, client_key_path: ${certificate}`),
    /health_check\.client_key_path: .*valid\.crt contains no PEM private key/,
  ],
  [
    'a pair of region and server that does not match',
    written(`client_cert_path: ${certificate}, client_key_path: ${key}`, `{ client_key_path: ${fixture('expired.key')} }`),
    /^5:\d+ regions\[0\]\.servers\[0\]\.health_check\.client_key_path: private key .*expired\.key does not match certificate .*valid\.crt/,
  ],
];

for (const [what, text, problem] of rows) {
  test(what, (context) => {
    const folder = folderWith(context, { 'main.yaml': text });
    if (problem === undefined) return assert.deepEqual(readIn(folder).warnings, []);
    const found = complaints(() => readIn(folder));
    assert.equal(found.length, 1, found.join('\n'));
    assert.match(found[0] ?? '', problem);
  });
}

test('reports each problem once, however many servers use the file', (context) => {
  const folder = folderWith(context, { 'main.yaml': written('ca_path: /nonexistent', '{ path: /ready }') });
  assert.equal(complaints(() => readIn(folder)).length, 1);
});

test('an overwatch does not read the files of the agent settings in the same configuration', (context) => {
  const agent = `
agent:
  identity: { service_token: "a token of the right length" }
  backends: [{ service: app.example.com, address: 192.0.2.1, port: 80, health_check: { ca_path: /nonexistent } }]
  gossip: { encryption_key: "${Buffer.alloc(32, 7).toString('base64')}", overwatch_nodes: ["192.0.2.9:7946"] }
`;
  const folder = folderWith(context, { 'main.yaml': `${written('')}${agent}` });
  assert.deepEqual(readIn(folder, { mode: 'overwatch' }).warnings, []);
  assert.match(complaints(() => readIn(folder, { mode: 'agent' })).join(), /agent\.backends\[0\]\.health_check\.ca_path: cannot read/);
});
