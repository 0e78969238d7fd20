/** TLS of monitors: STARTTLS, server name, authorities, address family, and the path whose expiry counts. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { rootCertificates, TLSSocket } from 'node:tls';
import { SMTPServer } from 'smtp-server';
import { readDefaultAuthorities, withSystemAuthorities } from '../../src/inputs/health/connection/default-authorities.ts';
import { createTlsContexts, createTrialContexts } from '../../src/inputs/health/connection/tls-contexts.ts';
import { sendMessage } from '../../src/outputs/notifications/send-message.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { postgresMissing, startPostgres } from '../support/postgres-server.ts';
import { monitorFolder, runMonitor as runNode } from '../support/running-monitor.ts';
import { until } from '../support/until.ts';
import { answerWith, certificates, ok, tcpServer, tlsServer } from './check-servers.ts';
import { runMonitor } from './run-monitor.ts';

const files = { client_cert_path: 'test/fixtures/tls/valid.crt', client_key_path: 'test/fixtures/tls/valid.key' };
const pair = { cert: certificates.valid, key: readFileSync(files.client_key_path, 'utf8') };
const valid = [null, Date.UTC(2120, 0, 1)];

async function outcome(url: string, settings: object = {}): Promise<readonly unknown[]> {
  const { error, certificateExpiresAt } = await runMonitor(url, settings);
  return [error, certificateExpiresAt];
}

function temporaryFolder(context: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-tls-'));
  context.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

test('STARTTLS of an SMTP server', async (context) => {
  const start = async (options: object) => {
    const server = new SMTPServer({ ...pair, disableReverseLookup: true, ...options }).on('error', () => {});
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    context.after(() => server.close());
    return `smtp://127.0.0.1:${(server.server.address() as AddressInfo).port}`;
  };
  const url = await start({});
  assert.deepEqual(await outcome(url), valid);
  assert.equal((await outcome(url, { server_name: 'other.example' }))[0], 'certificate is for another host');
  assert.deepEqual(await outcome(await start({ disabledCommands: ['STARTTLS'] })), ['the server does not offer STARTTLS', null]);
});

for (const [scheme, greeting, command, yes, no] of [
  ['imap', '* OK ready', 'a STARTTLS', '* CAPABILITY IMAP4rev2\r\na OK begin', 'a BAD unknown'],
  ['pop3', '+OK ready', 'STLS', '+OK begin', '-ERR unknown'],
] as const) {
  test(`STARTTLS of ${scheme}`, async (context) => {
    const start = async (reply: string) => {
      const talk = (socket: Socket) => {
        socket.write(`${greeting}\r\n`);
        socket.once('data', (line) => {
          socket.write(`${String(line) === `${command}\r\n` ? reply : no}\r\n`);
          new TLSSocket(socket, { isServer: true, ...pair }).on('error', () => {}).resume();
        });
      };
      return `${scheme}://127.0.0.1:${(await tcpServer(context, talk)).port}`;
    };
    assert.deepEqual(await outcome(await start(yes)), valid);
    assert.deepEqual(await outcome(await start(no)), ['the server does not offer STARTTLS', null]);
  });
}

test('a greeting without an end, or none, fails the check', async (context) => {
  const errorAfter = async (talk: (socket: Socket) => void) =>
    (await outcome(`smtp://127.0.0.1:${(await tcpServer(context, talk)).port}`))[0];
  assert.equal(await errorAfter((socket) => socket.write('220-more\r\n'.repeat(2_000))), 'a reply is longer than 16 KiB');
  assert.equal(await errorAfter((socket) => socket.end('220-')), 'connection closed by the server (TLS handshake)');
});

test('TLS of PostgreSQL', { skip: postgresMissing }, async (context) => {
  const server = await startPostgres();
  context.after(() => server.remove());
  const url = `postgres://127.0.0.1:${server.port}`;
  assert.deepEqual(await outcome(url), ['the server does not offer TLS', null]);
  await server.stop();
  writeFileSync(join(server.folder, 'server.crt'), pair.cert);
  writeFileSync(join(server.folder, 'server.key'), pair.key);
  chmodSync(join(server.folder, 'server.key'), 0o600);
  execFileSync('chown', [`--reference=${server.folder}`, join(server.folder, 'server.key')]);
  writeFileSync(join(server.folder, 'postgresql.conf'), 'ssl = on\n', { flag: 'a' });
  await server.start();
  assert.deepEqual(await outcome(url), valid);
});

test('a Host header is the server name; after a redirect, another host gets neither it nor the client certificate', async (context) => {
  const seen: unknown[] = [];
  const start = (answer: string) =>
    tlsServer(context, {
      options: { requestCert: true, rejectUnauthorized: false },
      onSocket: (socket) => {
        seen.push([socket.servername, socket.getPeerX509Certificate() !== undefined]);
        answerWith(answer)(socket);
      },
    });
  const last = await start(ok);
  const first = await start(`HTTP/1.1 302 Found\r\nLocation: https://localhost:${last.port}/\r\nContent-Length: 0\r\n\r\n`);
  await runMonitor(`https://127.0.0.1:${first.port}`, { ...files, verify_tls: false, headers: { host: 'checks.example:8443' } });
  assert.deepEqual(seen, [
    ['checks.example', true],
    ['localhost', false],
  ]);
  assert.equal(
    (await outcome(`https://127.0.0.1:${last.port}`, { headers: { Host: 'other.example' } }))[0],
    'certificate is for another host',
  );
  assert.deepEqual(
    await outcome(`https://127.0.0.1:${last.port}`, { headers: { Host: 'other.example' }, server_name: 'checks.example' }),
    valid,
  );
});

test('system_ca adds the authorities of the system to ca_path', async (context) => {
  const { port } = await tlsServer(context, { onSocket: () => {} });
  const before = process.env.SSL_CERT_FILE;
  context.after(() => (before === undefined ? delete process.env.SSL_CERT_FILE : (process.env.SSL_CERT_FILE = before)));
  process.env.SSL_CERT_FILE = files.client_cert_path;
  const { file, create } = authority(context);
  create('other', 'other', 1);
  assert.equal((await outcome(`tls://127.0.0.1:${port}`, { ca_path: file('other.crt') }))[0], 'certificate self-signed');
  assert.deepEqual(await outcome(`tls://127.0.0.1:${port}`, { ca_path: file('other.crt'), system_ca: true }), valid);
});

test('a monitor node trusts the authorities of the system, which it reads at its start', async (context) => {
  const { port } = await tlsServer(context, { onSocket: () => {} });
  const bundle = join(temporaryFolder(context), 'bundle.pem');
  writeFileSync(bundle, `-----BEGIN CERTIFICATE-----\ndamaged\n-----END CERTIFICATE-----\n${certificates.valid}`);
  const before = process.env.SSL_CERT_FILE;
  context.after(() => (before === undefined ? delete process.env.SSL_CERT_FILE : (process.env.SSL_CERT_FILE = before)));
  process.env.SSL_CERT_FILE = bundle;
  const url = `tls://127.0.0.1:${port}`;
  const monitors = [
    { id: 'default', url },
    { id: 'built-in', url, system_ca: false },
  ];
  const node = await runNode(context, monitorFolder(context), { monitor: { monitors }, api: { enabled: true, address: '127.0.0.1:0' } });
  rmSync(bundle);
  const errorOf = async (id: string) =>
    JSON.parse(await (await fetch(`http://127.0.0.1:${node.apiPort}/api/v1/monitors/${id}/run`, { method: 'POST' })).text()).error;
  assert.deepEqual([await errorOf('default'), await errorOf('built-in')], [null, 'certificate self-signed']);
  await node.stop('the test ended');
});

test('the default authorities include those of Node and of SSL_CERT_DIR, and a useless path is reported', (context) => {
  const folder = temporaryFolder(context);
  for (const name of ['company.pem', '0123abcd.0']) writeFileSync(join(folder, name), certificates.valid);
  const warned: unknown[] = [];
  const environment = { SSL_CERT_FILE: join(folder, 'missing'), SSL_CERT_DIR: folder, NODE_EXTRA_CA_CERTS: 'package.json' };
  const authorities = readDefaultAuthorities(environment, (details) => void warned.push((details as { path: string }).path));
  assert.deepEqual(authorities, [...rootCertificates, certificates.valid.trim()]);
  assert.deepEqual(warned, ['package.json', environment.SSL_CERT_FILE]);
});

test('a new root of the system applies to messages and running checks without a reload, and to a trial at once', async (context) => {
  const { port } = await tlsServer(context, { onSocket: (socket) => socket.once('data', () => socket.end('HTTP/1.1 204 OK\r\n\r\n')) });
  const bundle = join(temporaryFolder(context), 'bundle.pem');
  writeFileSync(bundle, rootCertificates[0]);
  let now = Date.now();
  const given = { ...machine, env: { SSL_CERT_FILE: bundle }, time: { ...machine.time, wall: () => now } };
  const [host, quietHost] = [1, 2].map(() => withSystemAuthorities(given, { warn: assert.fail }));
  const options = { timeoutMs: 10_000, signal: new AbortController().signal, mayStillSend: () => true };
  const send = async (connection = {}) =>
    (await sendMessage(host, { url: `https://127.0.0.1:${port}/`, headers: {}, connection }, options)).kind;
  const running = [host, quietHost].map((each) => createTlsContexts(undefined, each));
  const trusting = () => running.map((each) => each.get({}).options.ca?.includes(certificates.valid.trim()) ?? false);
  assert.deepEqual([await send(), trusting()], ['rejected', [false, false]]);

  writeFileSync(bundle, certificates.valid);
  now += 1_000;
  assert.deepEqual([await send(), trusting()], ['rejected', [false, false]]);
  createTrialContexts(host).get({});
  assert.deepEqual([await send(), await send({ system_ca: false }), trusting()], ['accepted', 'rejected', [true, false]]);
  const before = running[0].get({});
  now += 60_000;
  await until(() => trusting().every(Boolean));
  running[0].reload();
  assert.equal(running[0].get({}), before);
});

test('a trial reads the files of authorities only after a change, also one within a folder', (context) => {
  const folder = temporaryFolder(context);
  writeFileSync(join(folder, 'own.pem'), certificates.expired);
  let [now, reads] = [Date.now(), 0];
  const counted = (...given) => ++reads && machine.files.readFileSync(...given);
  const given = {
    env: { SSL_CERT_DIR: folder },
    files: { ...machine.files, readFileSync: counted },
    time: { ...machine.time, wall: () => now },
  };
  const host = withSystemAuthorities({ ...machine, ...given }, { warn: assert.fail });
  const trusts = () => {
    [now, reads] = [now + 1_000, 0];
    return createTrialContexts(host).get({}).options.ca.includes(certificates.valid.trim());
  };
  assert.deepEqual([trusts(), reads], [false, 0]);
  writeFileSync(join(folder, 'own.pem'), certificates.valid);
  assert.equal(trusts(), true);
  rmSync(join(folder, 'own.pem'));
  writeFileSync(join(folder, 'other.pem'), certificates.expired);
  assert.equal(trusts(), false);
});

test('address_family limits the addresses of a name', async (context) => {
  const { port } = await tcpServer(context, () => {});
  assert.equal((await runMonitor(`tcp://localhost:${port}`, { address_family: 'ipv4' })).address, '127.0.0.1');
  assert.equal((await runMonitor(`tcp://localhost:${port}`, { address_family: 'ipv6' })).ok, false);
});

/** `create` writes `NAME.crt`. With `subject`, it has the name and the key of that certificate. */
function authority(context: TestContext) {
  const folder = temporaryFolder(context);
  const file = (name: string) => join(folder, name);
  const create = (name: string, issuer: string, days: number, subject = name) => {
    const key = subject === name ? `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout ${name}.key` : `-key ${subject}.key`;
    const signer = issuer === name ? '' : ` -CA ${issuer}.crt -CAkey ${issuer}.key`;
    const command = `req -x509 ${key} -subj /CN=${subject} -days ${days} -addext subjectAltName=IP:127.0.0.1 -out ${name}.crt${signer}`;
    execFileSync('openssl', command.split(' '), { cwd: folder, stdio: 'pipe' });
    return readFileSync(file(`${name}.crt`), 'utf8');
  };
  return { file, create };
}

test('the expiry is the first on the path to the trusted authority', async (context) => {
  const { file, create } = authority(context);
  create('root', 'root', 900);
  create('old', 'old', 2);
  const [middle, shop, cross] = [create('middle', 'root', 30), create('shop', 'middle', 90), create('cross', 'old', 5, 'root')];
  const options = { cert: shop + middle + cross, key: readFileSync(file('shop.key')) };
  const { port } = await tlsServer(context, { options, onSocket: () => {} });
  for (const [trusted, first] of [
    ['root', 'middle'],
    ['old', 'old'],
  ]) {
    const expiresAt = Date.parse(new X509Certificate(readFileSync(file(`${first}.crt`))).validTo);
    assert.deepEqual(await outcome(`tls://127.0.0.1:${port}`, { ca_path: file(`${trusted}.crt`) }), [null, expiresAt]);
  }
});
