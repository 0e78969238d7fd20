/** Which servers each setting for certificate authorities trusts, with real TLS and certificates from openssl. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { z } from 'zod';
import { createClient } from '../../src/cli/client/client.ts';
import { readAuthorities } from '../../src/cli/commands/set-up/token-rules.ts';
import { readCaFile } from '../../src/cli/contexts/settings-file.ts';
import { machineIo } from '../../src/cli/machine-io.ts';
import { createKubernetesClient } from '../../src/inputs/discovery/kubernetes/api-client.ts';
import { fetchKeys } from '../../src/inputs/issuers/fetch-keys.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { requestJson } from '../../src/platform/http-request.ts';
import { createClientContext } from '../../src/platform/tls-files.ts';
import { missing } from '../support/programs.ts';

describe('a file of authorities', { skip: missing('openssl') }, () => {
  let folder: string;
  const read = (name: string) => readFileSync(join(folder, name), 'utf8');
  const openssl = (line: string) => execFileSync('openssl', line.split(' '), { cwd: folder, stdio: 'pipe' });

  function issue(name: string, issuer: string, ...extensions: readonly string[]): void {
    const signer = issuer === name ? '' : ` -CA ${issuer}.crt -CAkey ${issuer}.key`;
    const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout ${name}.key`;
    openssl(`req -x509 ${key} -subj /CN=${name} -days 2 -out ${name}.crt${signer} -addext ${extensions.join(' -addext ')}`);
  }

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'opengslb-anchors-'));
    for (const name of ['token', 'namespace']) writeFileSync(join(folder, name), 'opengslb');
    const [authority, leaf] = ['basicConstraints=critical,CA:TRUE', 'basicConstraints=CA:FALSE'];
    issue('root', 'root', authority);
    for (const name of ['cluster', 'sibling']) issue(name, 'root', authority);
    issue('clients', 'root', authority, 'extendedKeyUsage=clientAuth');
    issue('leaf', 'root', leaf);
    for (const name of ['cluster', 'sibling', 'clients', 'leaf']) issue(`of-${name}`, name, leaf, 'subjectAltName=IP:127.0.0.1');
    issue('elsewhere', 'cluster', leaf, 'subjectAltName=IP:127.0.0.2');
    openssl(`req -new -key cluster.key -subj /CN=cluster -addext ${authority} -out expired.csr`);
    openssl('x509 -req -in expired.csr -copy_extensions copy -CA root.crt -CAkey root.key -days 0 -out expired.crt');
  });
  after(() => rmSync(folder, { recursive: true }));

  /** Returns whether a request has reached the server. */
  async function isTrusted(anchors: readonly string[], chain: readonly string[]): Promise<boolean> {
    const pem = (names: readonly string[]) => names.map((name) => read(`${name}.crt`)).join('');
    writeFileSync(join(folder, 'ca.crt'), pem(anchors));
    const server = createServer({ cert: pem(chain), key: read(`${chain[0]}.key`) }, (_request, response) => response.end('true'));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const origin = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    try {
      return await createKubernetesClient(machine, { origin, serviceAccountDir: folder }).request({ path: '/' }, z.boolean());
    } catch (error) {
      assert.equal((error as { code: string }).code, 'kubernetes-untrusted', String(error));
      return false;
    } finally {
      server.close().closeAllConnections();
    }
  }

  const cases: readonly (readonly [what: string, anchors: readonly string[], chain: readonly string[], isTrusted: boolean])[] = [
    ['a root', ['root'], ['of-cluster', 'cluster'], true],
    ['an intermediate authority', ['cluster'], ['of-cluster'], true],
    ['the second of two intermediate authorities', ['sibling', 'cluster'], ['of-cluster', 'cluster', 'root'], true],
    ['another authority of the same root', ['cluster'], ['of-sibling', 'sibling', 'root'], false],
    ['a certificate for another address', ['cluster'], ['elsewhere'], false],
    ['an expired authority', ['expired'], ['of-cluster'], false],
    ['an authority for clients', ['clients'], ['of-clients'], false],
    ['an issuer that is no authority', ['leaf'], ['of-leaf'], false],
    ['any server if the file is empty', [], ['of-cluster', 'cluster', 'root'], false],
  ];
  for (const [what, anchors, chain, expected] of cases) {
    test(`${expected ? 'trusts' : 'rejects'} ${what}`, async () => {
      assert.equal(await isTrusted(anchors, chain), expected);
    });
  }

  const damaged = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
  const files: readonly (readonly [what: string, content: () => string | Buffer, isTrusted: boolean])[] = [
    ['a root', () => read('root.crt'), true],
    ['an intermediate', () => read('cluster.crt'), true],
    ['a whole chain', () => read('cluster.crt') + read('root.crt'), true],
    ['UTF-16 with CRLF', () => Buffer.from(`\ufeff${read('root.crt').replaceAll('\n', '\r\n')}`, 'utf16le'), true],
    ['a comment in Latin-1, and a key', () => Buffer.from(`Zürich\n${read('root.key')}${read('root.crt')}`, 'latin1'), true],
    ['indented lines', () => read('root.crt').replaceAll(/^/gm, '  '), true],
    ['a root after a damaged certificate', () => damaged + read('root.crt'), true],
    ['the old label', () => read('root.crt').replaceAll('CERTIFICATE', 'X509 CERTIFICATE'), true],
    ['a mark of trust', () => openssl('x509 -in root.crt -addtrust serverAuth'), true],
    ['a mark of rejection', () => read('sibling.crt') + openssl('x509 -in root.crt -addreject serverAuth'), false],
    ['another intermediate', () => read('sibling.crt'), false],
    ['an expired intermediate', () => read('expired.crt'), false],
  ];
  for (const [what, content, expected] of files) {
    test(`every setting ${expected ? 'trusts' : 'rejects'} a server by ${what}`, async (context) => {
      const caPath = join(folder, 'ca.crt');
      writeFileSync(caPath, content());
      const credentials = { cert: read('of-cluster.crt') + read('cluster.crt'), key: read('of-cluster.key') };
      const server = createServer(credentials, (_request, response) => response.end('{"keys":[]}'));
      context.after(() => server.close().closeAllConnections());
      await once(server.listen(0, '127.0.0.1'), 'listening');
      const origin = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
      const timeoutMs = 30_000;
      const withPath = { secureContext: createClientContext(machine, { caPath }), agent: false, timeoutMs, bytesMax: 100 } as const;
      const rule = { issuer: origin, keys_url: origin, ca: readAuthorities(machineIo, caPath) };
      const results = await Promise.allSettled([
        createKubernetesClient(machine, { origin, serviceAccountDir: folder }).request({ path: '/' }, z.unknown()),
        requestJson(machine, origin, withPath),
        createClient(machineIo, { endpoint: origin, ca: readCaFile(machineIo, caPath), timeoutMs }).send({ path: '/' }),
        fetchKeys({ ...machine, env: {} }, rule, new AbortController().signal),
      ]);
      assert.deepEqual(
        results.map(({ status }) => status === 'fulfilled'),
        Array(4).fill(expected),
      );
    });
  }

  test('trusts the certificate of the server itself', async () => assert(await isTrusted(['of-cluster'], ['of-cluster'])));
});
