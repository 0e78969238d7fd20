/** The API over TLS: trusted responses, plain HTTP on the same port, and invalid settings. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { ApiTlsError, readTls } from '../../src/api/http/server.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { a, oneDomain, unchecked } from '../support/given.ts';
import { runApi } from '../support/running-api.ts';

const fixture = (name: string) => fileURLToPath(new URL(`../fixtures/tls/${name}`, import.meta.url));
const tls = { cert_path: fixture('valid.crt'), key_path: fixture('valid.key') };
const configuration = oneDomain([a], {}, unchecked);

describe('API with a certificate', () => {
  it('answers over TLS', async (test) => {
    const { port } = await runApi(test, { configuration, tls });
    const body = await new Promise<string>((resolve, reject) => {
      const options = { host: '127.0.0.1', port, path: '/api/v1/live', ca: readFileSync(tls.cert_path), agent: false };
      const asked = request(options, (response) => void response.setEncoding('utf8').on('data', resolve));
      asked.on('error', reject).end();
    });
    assert.equal(body, '{"alive":true}');
  });

  it('uses a renewed certificate from the next connection on', async (test) => {
    const folder = await mkdtemp(join(tmpdir(), 'opengslb-tls-'));
    test.after(() => rm(folder, { recursive: true }));
    const paths = { cert_path: join(folder, 'api.crt'), key_path: join(folder, 'api.key') };
    const install = (name: string, path: string) => copyFile(fixture(name), path);
    await Promise.all([install('valid.crt', paths.cert_path), install('valid.key', paths.key_path)]);
    const { port, logged } = await runApi(test, { configuration, tls: paths });
    const served = async () => {
      const socket = connectTls({ host: '127.0.0.1', port, rejectUnauthorized: false });
      await once(socket, 'secureConnect');
      const { raw } = socket.getPeerCertificate();
      socket.destroy();
      return ['valid', 'expired'].find((name) => new X509Certificate(readFileSync(fixture(`${name}.crt`))).raw.equals(raw));
    };
    assert.equal(await served(), 'valid');
    await install('expired.crt', paths.cert_path);
    assert.equal(await served(), 'valid', 'the key was not replaced yet');
    assert.match(logged[0] ?? '', /does not match certificate/);
    await install('expired.key', paths.key_path);
    assert.equal(await served(), 'expired');
  });

  it('closes plain HTTP connections and continues', async (test) => {
    const { port, logged } = await runApi(test, { configuration, tls });
    for (let turn = 0; turn < 2; turn += 1) {
      const socket = connect(port, '127.0.0.1', () => socket.write('GET /api/v1/live HTTP/1.1\r\nhost: 127.0.0.1\r\n\r\n'));
      let received = '';
      socket.setEncoding('latin1').on('data', (chunk: string) => {
        received += chunk;
      });
      await new Promise((resolve) => socket.on('error', resolve).on('close', resolve));
      assert(!received.includes('alive'), received);
    }
    assert.deepEqual(logged, []);
  });
});

describe('unusable certificate', () => {
  const missing = '/nonexistent/file.pem';
  for (const [title, paths, code, sentence] of [
    ['is missing', { ...tls, cert_path: missing }, 'api-tls-unreadable', /^cannot read api\.tls\.cert_path: ENOENT.*nonexistent/],
    ['has a missing key', { ...tls, key_path: missing }, 'api-tls-unreadable', /^cannot read api\.tls\.key_path/],
    ['is not PEM', { ...tls, cert_path: tls.key_path }, 'api-tls-invalid', /valid\.key contains no PEM certificate/],
    ['has a key that is not PEM', { ...tls, key_path: tls.cert_path }, 'api-tls-invalid', /valid\.crt contains no PEM private key/],
    [
      'has the key of another certificate',
      { ...tls, key_path: fixture('expired.key') },
      'api-tls-invalid',
      /expired\.key does not match certificate .*valid\.crt/,
    ],
  ] as const) {
    it(`is rejected if it ${title}`, () => {
      assert.throws(
        () => readTls(machine.files, paths),
        (error: unknown) => {
          assert(error instanceof ApiTlsError);
          assert.equal(error.code, code);
          assert.match(error.message, sentence);
          assert.match(error.remedy, /api\.tls|set both/);
          return true;
        },
      );
    });
  }

  it('is rejected if a file is empty', async (test) => {
    const folder = await mkdtemp(join(tmpdir(), 'opengslb-tls-'));
    test.after(() => rm(folder, { recursive: true }));
    const empty = join(folder, 'empty.pem');
    await writeFile(empty, '');
    assert.throws(() => readTls(machine.files, { ...tls, cert_path: empty }), { code: 'api-tls-invalid' });
    assert.throws(() => readTls(machine.files, { ...tls, key_path: empty }), { code: 'api-tls-invalid' });
  });
});
