/** TLS settings of checks: authority, client certificate, server name and version. */
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { TlsOptions } from 'node:tls';
import { fileURLToPath } from 'node:url';
import type { CheckTarget } from '../../src/inputs/health/check.ts';
import { createChecks } from '../../src/inputs/health/checks/check-kinds.ts';
import { createTlsContexts } from '../../src/inputs/health/connection/tls-contexts.ts';
import { answerWith, certificates, ok, target, tlsServer } from './check-servers.ts';
import { run } from './run-check.ts';

const fixture = (name: string) => fileURLToPath(new URL(`../fixtures/tls/${name}`, import.meta.url));
const { signal } = new AbortController();

async function check(context: TestContext, options: TlsOptions, of: Partial<CheckTarget>, checks = createChecks()) {
  let seen: { readonly name: unknown; readonly request: string } = { name: undefined, request: '' };
  const onSocket = answerWith(ok, (request) => (seen = { ...seen, request }));
  const server = await tlsServer(context, {
    options,
    onSocket: (socket) => {
      seen = { ...seen, name: socket.servername };
      onSocket(socket);
    },
  });
  const result = await checks(target({ type: 'https', port: server.port, ...of }), signal);
  await server.allClosed();
  return { ...result, ...seen };
}

test('a server with a certificate of another authority is accepted with the file of that authority', async (context) => {
  assert.equal((await check(context, {}, {})).error, 'certificate self-signed');
  assert.equal((await check(context, {}, { caPath: fixture('valid.crt') })).error, null);
  assert.equal((await check(context, {}, { caPath: fixture('expired.crt') })).error, 'certificate self-signed');
});

test('a server that requires a client certificate receives the configured one', async (context) => {
  const options = { requestCert: true, ca: certificates.valid };
  const own = { clientCertPath: fixture('valid.crt'), clientKeyPath: fixture('valid.key'), verifyTls: false };
  assert.equal((await check(context, options, own)).error, null);
  assert.equal((await check(context, options, { verifyTls: false })).error, 'the server requires a client certificate');
  const { error } = await check(context, { ...options, maxVersion: 'TLSv1.2' }, { verifyTls: false });
  assert.match(error ?? '', /rejected the TLS handshake: it may require client_cert_path/);
});

test('the server name can differ from the Host header', async (context) => {
  const caPath = fixture('valid.crt');
  const { error, name, request } = await check(context, {}, { caPath, host: 'app.example.com', serverName: 'checks.example' });
  assert.deepEqual([error, name], [null, 'checks.example']);
  assert.match(request, /\r\nHost: app\.example\.com\r\n/);
  const other = await check(context, {}, { caPath, host: 'checks.example', serverName: 'other.example' });
  assert.equal(other.error, 'certificate is for another host');
});

test('the lowest accepted TLS version can be raised and lowered', async (context) => {
  const old: TlsOptions = { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' };
  const rows: readonly (readonly [server: TlsOptions, of: Partial<CheckTarget>, isAccepted: boolean])[] = [
    [{ maxVersion: 'TLSv1.2' }, {}, true],
    [{ maxVersion: 'TLSv1.2' }, { minTlsVersion: 'TLSv1.3' }, false],
    [{}, { minTlsVersion: 'TLSv1.3' }, true],
    [old, {}, false],
    [old, { minTlsVersion: 'TLSv1' }, true],
  ];
  for (const [server, of, isAccepted] of rows) {
    const { error } = await check(context, server, { verifyTls: false, ...of });
    assert.equal(error, isAccepted ? null : 'no TLS version in common', JSON.stringify([server, of]));
  }
});

test('files are read again after a reload, and the previous content applies while they are missing', async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-tls-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const caPath = join(folder, 'ca.crt');
  const contexts = createTlsContexts();
  const checks = createChecks(contexts);
  const errorNow = async () => (await check(context, {}, { caPath }, checks)).error;

  assert.equal(await errorNow(), 'a TLS file of the check cannot be read on this machine');
  copyFileSync(fixture('expired.crt'), caPath);
  assert.equal(await errorNow(), 'certificate self-signed');
  copyFileSync(fixture('valid.crt'), caPath);
  assert.equal(await errorNow(), 'certificate self-signed');
  contexts.reload();
  assert.equal(await errorNow(), null);
  rmSync(caPath);
  contexts.reload();
  assert.equal(await errorNow(), null);
});

test('a PROXY header comes before the TLS handshake', async (context) => {
  const { createServer } = await import('node:net');
  let first = '';
  const server = createServer((socket) => {
    socket
      .on('error', () => {})
      .once('data', (bytes) => {
        first = bytes.toString('latin1');
        socket.end();
      });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  context.after(() => server.close());
  const { port } = server.address() as { port: number };
  await run(target({ type: 'https', port, proxyProtocol: 'v1' }));
  assert.match(first, new RegExp(`^PROXY TCP4 127\\.0\\.0\\.1 127\\.0\\.0\\.1 \\d+ ${port}\\r\\n(?:\\x16|$)`));
});
