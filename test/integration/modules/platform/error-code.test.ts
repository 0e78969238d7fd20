import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { connectionErrorCode, errorCode } from '../../../../src/platform/error-code.ts';

const server = createServer((_request, response) => response.end());
before(() => once(server.listen(0, '127.0.0.1'), 'listening'));
after(() => server.close());

test('a server without TLS has one code, whether a write or a read notices it', async () => {
  const { port } = server.address() as AddressInfo;
  for (const body of ['', 'x'.repeat(100_000)]) {
    const client = request({ host: '127.0.0.1', port, method: 'POST' });
    client.end(body);
    const [error] = await once(client, 'error').catch((thrown: unknown) => [thrown]);
    assert.equal(connectionErrorCode(error), 'ERR_SSL_WRONG_VERSION_NUMBER');
  }
});

test('other errors keep their code, or have their name', () => {
  assert.equal(connectionErrorCode(Object.assign(new Error('write EPROTO'), { code: 'EPROTO' })), 'EPROTO');
  assert.equal(connectionErrorCode(Object.assign(new Error('refused'), { code: 'ECONNREFUSED' })), 'ECONNREFUSED');
  assert.equal(connectionErrorCode(new TypeError('x')), 'TypeError');
  assert.equal(connectionErrorCode('x'), 'unknown');
});

test('returns undefined for an error without a code', () => {
  assert.equal(errorCode(new Error('x')), undefined);
  assert.equal(errorCode({ code: 'EIO' }), undefined);
  assert.equal(errorCode(Object.assign(new Error('x'), { code: 1 })), undefined);
});
