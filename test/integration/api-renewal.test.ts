/** The certificate that a node issues below the authority of `init` and `join`, as OpenSSL and Node judge it. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { connect } from 'node:tls';
import { pino } from 'pino';
import { servedCertificate } from '../../src/api/http/issued-certificate.ts';
import { readTls } from '../../src/api/http/server.ts';
import { issueServerCertificate, makeAuthority } from '../../src/cluster/identity/certificate.ts';
import { keyPem, pemOf } from '../../src/cluster/identity/own-certificate.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { a, oneDomain, unchecked } from '../support/given.ts';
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

test('a node whose peers show another year serves the authority itself', (context) => {
  const files = readTls(machine.files, credentials(context).paths);
  const trust = { possibleTimes: () => [today, today + 400 * day] } as never;
  const clock = { ...virtualClock(today + 400 * day), trust };
  assert.equal(servedCertificate(machine, files, { path: undefined, clock, logger: pino({ level: 'silent' }) })(), files);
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

test("the manual's command for a new address makes an authority too", (context) => {
  const { served, verify, folder } = credentials(context);
  served(today);
  const [command = ''] = /openssl req -x509 -key .*/.exec(readFileSync('docs/remote-api.md', 'utf8')) ?? [];
  execFileSync('sh', ['-c', command.replaceAll('/var/lib/opengslb/credentials', folder)], { stdio: 'pipe' });
  const chain = served(today);
  assert.deepEqual([new X509Certificate(chain).ca, verify(chain, Date.now(), '192.0.2.54')], [false, 'stdin: OK']);
});
