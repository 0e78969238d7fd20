/** Validating resolvers accept the short TTL of a doubt, whose signature was made for the full one, and ask again when it has expired. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { missing, pathWithServers } from '../support/programs.ts';
import { endOf, startUnbound } from '../support/unbound.ts';
import { until } from '../support/until.ts';
import { freePort, runProgram, startOverwatchProcess, startWebServer } from './overwatch-process.ts';

const [primary, standby, name] = ['127.0.0.71', '127.0.0.72', 'www.example.com'];

const configurationOf = (folder, port) => `
overwatch: { identity: { node_id: ns1 }, data_dir: ${join(folder, 'data')}, validation: { outlier_detection: false } }
dns: { listen_address: "127.0.0.1:0", zones: [{ name: example.com, nameservers: [{ name: ns1.example.com, address: 127.0.0.1 }] }] }
api: { enabled: true, address: "127.0.0.1:0" }
regions:
  - name: eu
    health_check: { type: http, path: /, interval: 1s, timeout: 900ms, failure_threshold: 10, success_threshold: 1 }
    servers: [{ service: ${name}, address: ${primary}, port: ${port} }, { service: ${name}, address: ${standby}, port: ${port} }]
domains: [{ name: ${name}, regions: [eu], ttl: 3600, routing_algorithm: failover }]
`;

async function dig(port, ...words) {
  const { stdout } = await promisify(execFile)('dig', ['@127.0.0.1', '-p', String(port), '+dnssec', '+nosplit', ...words]).catch(
    (error) => error,
  );
  return stdout;
}

async function addressAt(port) {
  const output = await dig(port, name);
  const [, ttl, address] = /^\S+\s+(\d+)\s+IN\s+A\s+(\S+)/m.exec(output) ?? [];
  return { address, ttl: Number(ttl), isSecure: /flags:[^;]* ad/.test(output) };
}

async function startBind(folder, key, upstream) {
  const [port, file] = [await freePort(), join(folder, 'named.conf')];
  const [flags, protocol, algorithm, bytes] = key.split(' ');
  await writeFile(
    file,
    `options { directory "${folder}"; pid-file none; session-keyfile none; listen-on port ${port} { 127.0.0.1; }; listen-on-v6 { none; };
      dnssec-validation yes; forward only; forwarders port ${upstream} { 127.0.0.1; }; };
    controls { };
    trust-anchors { example.com static-key ${flags} ${protocol} ${algorithm} "${bytes}"; };`,
  );
  const child = spawn('named', ['-g', '-n', '1', '-c', file], { env: { PATH: pathWithServers }, stdio: 'ignore' });
  return { port, end: () => endOf(child) };
}

test('unbound and BIND validate an answer in doubt, and follow its failover', {
  skip: missing('unbound') || missing('named', 'bind9') || missing('dig', 'bind9-dnsutils'),
}, async (t) => {
  const [folder, port] = [await mkdtemp(join(tmpdir(), 'opengslb-short-ttl-')), await freePort()];
  const [site, other] = await Promise.all([primary, standby].map((address) => startWebServer(address, port)));
  t.after(() => Promise.all([other.close(), rm(folder, { recursive: true, force: true })]));
  await writeFile(join(folder, 'node.yaml'), configurationOf(folder, port));
  const node = await startOverwatchProcess(join(folder, 'node.yaml'));
  t.after(() => node.end('SIGTERM'));

  const key = await until(
    'the zone is signed',
    async () => /DNSKEY\s+(257 .*)/.exec(await dig(node.dnsPort, 'example.com', 'DNSKEY'))?.[1],
  );
  const resolvers = [
    await startUnbound({ folder, anchor: `example.com. DNSKEY ${key}`, caches: true, stubs: { 'example.com': [node.dnsPort] } }),
    await startBind(folder, key, node.dnsPort),
  ];
  t.after(() => Promise.all(resolvers.map((resolver) => resolver.end())));
  for (const resolver of resolvers)
    await until('the resolver serves', async () => /NOERROR/.test(await dig(resolver.port, 'example.com', 'SOA')));
  await until('the primary is answered', async () => (await addressAt(node.dnsPort)).address === primary);
  assert.equal((await addressAt(node.dnsPort)).ttl, 3_600);

  await site.close();
  await until('a check has failed', async () => (await addressAt(node.dnsPort)).ttl === 5);
  const [explained, ...received] = await Promise.all([
    runProgram('explain', name, '--api', new URL(node.apiUrl).origin),
    ...resolvers.map((resolver) => addressAt(resolver.port)),
  ]);
  for (const { ttl, ...rest } of received) assert.deepEqual([rest, ttl <= 5], [{ address: primary, isSecure: true }, true]);
  assert.match(explained.stdout, /TTL 5 s.*the newest check of 127\.0\.0\.71 has failed, so the TTL is 5 s instead of 3600 s/s);

  for (const resolver of resolvers) {
    await until('the resolver has the standby', async () => (await addressAt(resolver.port)).address === standby, {
      withinMs: 60_000,
      pause: 250,
    });
    const { ttl, isSecure } = await addressAt(resolver.port);
    assert.deepEqual([ttl > 3_000, isSecure], [true, true]);
  }
});
