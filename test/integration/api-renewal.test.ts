/** The certificate that a node issues below the authority of `init` and `join`, as OpenSSL, GnuTLS and Node judge it. */
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import { pino } from 'pino';
import { servedCertificate } from '../../src/api/http/issued-certificate.ts';
import { readTls } from '../../src/api/http/server.ts';
import { issueServerCertificate, makeAuthority } from '../../src/cluster/identity/certificate.ts';
import { keyPem, pemOf } from '../../src/cluster/identity/own-certificate.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { program } from '../e2e/overwatch-process.ts';
import { a, oneDomain, unchecked } from '../support/given.ts';
import { missing } from '../support/programs.ts';
import { runApi } from '../support/running-api.ts';

const day = 86_400_000;
const today = Date.now();

function credentials(context: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-authority-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const paths = { cert_path: join(folder, 'api.crt'), key_path: join(folder, 'api.key') };
  const authority = makeAuthority(machine.randomness, 'ns1', ['2001:db8::53', '127.0.0.1']);
  writeFileSync(paths.cert_path, pemOf(authority));
  writeFileSync(paths.key_path, keyPem(authority.privateKey));
  return {
    folder,
    paths,
    authority,
    served(now: number, systemNow = now, path = join(folder, 'issued.crt')) {
      const clock = { ...virtualClock(now), systemNow: () => systemNow };
      return servedCertificate(machine, readTls(machine.files, paths), {
        path,
        clock,
        logger: pino({ level: 'silent' }),
      })().cert.toString();
    },
    /** As a client with a copy of `api.crt`. */
    verify(input: string, at: number, address = '127.0.0.1') {
      const words = ['-purpose', 'sslserver', '-attime', String(Math.floor(at / 1_000)), '-verify_ip', address];
      const { stdout, stderr } = spawnSync('openssl', ['verify', '-CAfile', paths.cert_path, ...words], { input, encoding: 'utf8' });
      return `${stdout}${stderr}`.trim();
    },
  };
}

/** Runs `opengslb config` for a node with these credentials, and returns the exit code. */
function configure(folder: string, line: string): number | null {
  writeFileSync(join(folder, 'node.yaml'), 'api: { address: "127.0.0.1:8080", tls: { cert_path: api.crt, key_path: api.key } }');
  const options = { cwd: folder, env: { XDG_CONFIG_HOME: folder } };
  return spawnSync(process.execPath, [program, 'config', ...line.split(' '), '--config', 'node.yaml'], options).status;
}

const replaceAuthority = (folder: string) => assert.equal(configure(folder, 'certificate 192.0.2.54 ns1.example.com'), 0);

function writeWithOpenssl(folder: string, options: string): void {
  const words = `req -x509 -key api.key -out api.crt -addext subjectAltName=IP:127.0.0.1 ${options}`;
  execFileSync('openssl', words.split(' '), { cwd: folder, stdio: 'pipe' });
}

test('the API renews its certificate for clients that keep api.crt, each time for at most 825 days', async (context) => {
  const { paths, verify } = credentials(context);
  const { port, clock } = await runApi(context, { configuration: oneDomain([a], {}, unchecked), tls: paths });
  const serials: string[] = [];
  for (const days of [0, 100, 500, 5_000]) {
    const now = today + days * day;
    context.mock.method(clock, 'systemNow', () => now);
    context.mock.method(clock, 'now', () => now);
    const socket = connect({ host: '127.0.0.1', port, ca: readFileSync(paths.cert_path), rejectUnauthorized: days === 0 });
    await once(socket, 'secureConnect');
    const served = socket.getPeerX509Certificate()!;
    socket.destroy();
    assert.ok(Date.parse(served.validTo) - Date.parse(served.validFrom) < 825 * day);
    assert.deepEqual([served.ca, served.keyUsage], [false, ['1.3.6.1.5.5.7.3.1']]);
    assert.equal(verify(served.toString(), now, '2001:db8::53'), 'stdin: OK');
    serials.push(served.serialNumber);
  }
  context.mock.restoreAll();
  assert.deepEqual(
    serials.map((serial) => serials.indexOf(serial)),
    [0, 0, 2, 3],
  );
});

const gnutls = { skip: missing('certtool', 'gnutls-bin') };

/** As a client with GnuTLS that trusts the file. */
function isTrustedByGnutls(input: string, trusted: string, address = '127.0.0.1'): boolean {
  const words = ['--verify', '--load-ca-certificate', trusted, '--verify-hostname', address, '--verify-purpose', '1.3.6.1.5.5.7.3.1'];
  return spawnSync('certtool', words, { input }).status === 0;
}

test('wget reaches the API with a copy of api.crt', { skip: missing('wget') }, async (context) => {
  const { paths } = credentials(context);
  const { port, clock } = await runApi(context, { configuration: oneDomain([a], {}, unchecked), tls: paths });
  context.mock.method(clock, 'systemNow', () => today);
  context.mock.method(clock, 'now', () => today);
  const words = ['--no-config', '--no-hsts', '--no-proxy', '--tries=1', '--output-document=-', `--ca-certificate=${paths.cert_path}`];
  const { stderr } = await promisify(execFile)('wget', [...words, `https://127.0.0.1:${port}/api/v1/live`]);
  context.mock.restoreAll();
  assert.match(stderr, /200 OK/);
});

test('a stored certificate without a DNS name is replaced once, with the same key', gnutls, (context) => {
  const { served, verify, folder, paths } = credentials(context);
  const words = `req -x509 -key api.key -CA api.crt -CAkey api.key -subj /CN=opengslb-api -days 800 -addext basicConstraints=CA:false -addext extendedKeyUsage=serverAuth -addext subjectAltName=IP:2001:db8::53,IP:127.0.0.1`;
  const earlier = execFileSync('openssl', words.split(' '), { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
  writeFileSync(join(folder, 'issued.crt'), earlier);
  assert.equal(isTrustedByGnutls(earlier, paths.cert_path), false);
  // The stored certificate is in the middle of its life then, so it is not due for a renewal.
  const chain = served(today + 100 * day);
  assert.deepEqual([isTrustedByGnutls(chain, paths.cert_path), verify(chain, today)], [true, 'stdin: OK']);
  assert.ok(new X509Certificate(chain).publicKey.equals(new X509Certificate(earlier).publicKey));
  assert.equal(served(today + 101 * day), chain);
});

test('GnuTLS trusts a node that doubts its clock, and one with a new address', gnutls, (context) => {
  const { served, folder, paths } = credentials(context);
  assert.equal(isTrustedByGnutls(served(today, day), paths.cert_path), true);
  replaceAuthority(folder);
  assert.equal(isTrustedByGnutls(served(today), paths.cert_path, '192.0.2.54'), true);
  assert.equal(isTrustedByGnutls(served(today), paths.cert_path, '192.0.2.55'), false);
  assert.equal(isTrustedByGnutls(served(today), paths.cert_path, 'ns1.example.com'), true);
});

test('a restart keeps the certificate, and needs no file for it', (context) => {
  const { served, verify, folder } = credentials(context);
  assert.equal(served(today), served(today + day));
  writeFileSync(join(folder, 'issued.crt'), 'damaged');
  assert.equal(verify(served(today), today), 'stdin: OK');
  assert.equal(verify(served(today, today, '/dev/null/issued.crt'), today), 'stdin: OK');
});

test('a node with a wrong clock is reached from its own host and from others', (context) => {
  const { served, verify } = credentials(context);
  for (const wrong of [day, today - 170 * day, today + 170 * day, today + 3_650 * day])
    for (const at of [today, wrong]) assert.equal(verify(served(today, wrong), at), 'stdin: OK', `${wrong} at ${at}`);
});

test('a node whose peers show another year serves one certificate that is valid at any time', (context) => {
  const { paths, verify } = credentials(context);
  const files = readTls(machine.files, paths);
  const trust = { possibleTimes: () => [today, today + 400 * day] } as never;
  const clock = { ...virtualClock(today + 400 * day), trust };
  const served = servedCertificate(machine, files, { path: undefined, clock, logger: pino({ level: 'silent' }) });
  assert.equal(served(), served());
  for (const at of [day, today, today + 36_500 * day]) assert.equal(verify(served().cert.toString(), at), 'stdin: OK');
});

test('the authority certifies no other address and no name', (context) => {
  const { authority, verify, folder, paths } = credentials(context);
  const { privateKey } = authority;
  const own = issueServerCertificate(machine.randomness, new X509Certificate(authority.der), privateKey, today - day, today + day);
  assert.equal(verify(own.toString(), today), 'stdin: OK');
  for (const other of ['IP:192.0.2.1', 'IP:2001:db8::1', 'DNS:example.com']) {
    const words = `req -x509 -key api.key -CA ${paths.cert_path} -CAkey api.key -subj /CN=other -addext subjectAltName=IP:127.0.0.1,${other}`;
    const issued = execFileSync('openssl', words.split(' '), { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
    assert.match(verify(issued, Date.now()), /permitted subtree violation/, other);
  }
});

test('`config certificate` makes an authority too', (context) => {
  const { served, verify, folder } = credentials(context);
  served(today);
  replaceAuthority(folder);
  const chain = served(today);
  assert.deepEqual([new X509Certificate(chain).ca, verify(chain, Date.now(), '192.0.2.54')], [false, 'stdin: OK']);
});

for (const [origin, options] of [
  ['`init` of 0.2.0', '-subj /CN=opengslb-overwatch-ns1 -addext basicConstraints=CA:false'],
  ['the manual of 0.3.0', '-subj /CN=opengslb-authority -addext nameConstraints=permitted;DNS:invalid'],
])
  test(`a move replaces a certificate as from ${origin}`, (context) => {
    const { served, verify, folder } = credentials(context);
    writeWithOpenssl(folder, options);
    assert.equal(configure(folder, 'set-address 127.0.0.1 127.0.0.2'), 0);
    assert.equal(verify(served(today), today, '127.0.0.2'), 'stdin: OK');
  });

test("no command replaces the operator's certificate", (context) => {
  const { folder, paths } = credentials(context);
  writeWithOpenssl(folder, '-subj /CN=ns1.example.com');
  const before = readFileSync(paths.cert_path, 'utf8');
  assert.deepEqual([configure(folder, 'set-address 127.0.0.1 127.0.0.2'), configure(folder, 'certificate')], [0, 1]);
  assert.equal(readFileSync(paths.cert_path, 'utf8'), before);
});
