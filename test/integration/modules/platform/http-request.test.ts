/** Requests to a real server on loopback. */
import assert from 'node:assert/strict';
import { getEventListeners, once } from 'node:events';
import { Agent, createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { it, type TestContext } from 'node:test';
import { z } from 'zod';
import { createEtcdClient } from '../../../../src/cluster/leases/etcd-client.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { isTimeout, openResponse, parseRetryAfter, requestJson } from '../../../../src/platform/http-request.ts';

const limits = { timeoutMs: 30_000, bytesMax: 1_000 };

async function serve(t: TestContext, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('sends a value or a buffer as JSON, also with DELETE', async (t) => {
  const url = await serve(t, async (request, response) => {
    response.writeHead(201).end(JSON.stringify([request.headers['content-type'], request.headers.authorization, await text(request)]));
  });
  for (const body of [{ name: 'ä' }, Buffer.from('{"name":"ä"}')]) {
    const { status, json } = await requestJson(machine, url, { method: 'DELETE', headers: { authorization: 'secret' }, body, ...limits });
    assert.deepEqual([status, json()], [201, ['application/json', 'secret', '{"name":"ä"}']]);
  }
});

it('returns a redirect without following it', async (t) => {
  const url = await serve(t, (_, response) => response.writeHead(307, { location: '/other' }).end('moved'));
  const { status, headers, bytes, json } = await requestJson(machine, url, limits);
  assert.deepEqual([status, headers.location, String(bytes), json()], [307, '/other', 'moved', undefined]);
});

it('reads a body up to the limit, and no further', async (t) => {
  const url = await serve(t, (request, response) => (request.url === '/' ? response.end('1234') : response.write('12345')));
  assert.equal((await requestJson(machine, url, { ...limits, bytesMax: 4 })).json(), 1234);
  assert.equal((await requestJson(machine, `${url}/endless`, { ...limits, bytesMax: 4 })).bytes, undefined);
});

for (const [name, listener] of Object.entries<RequestListener>({
  'a missing header': () => {},
  'an incomplete body': (_, response) => response.write('1'),
  'a body that ends with its connection': ({ socket }) => socket.write('HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n1'),
})) {
  it(`times out with ${name}`, async (t) => {
    await assert.rejects(requestJson(machine, await serve(t, listener), { ...limits, timeoutMs: 100 }), isTimeout);
  });
}

it('ends when the signal aborts, sends nothing afterwards, and leaves no listener', async (t) => {
  const stop = new AbortController();
  const listener = t.mock.fn(() => stop.abort());
  const url = await serve(t, listener);
  for (const _ of [1, 2]) await assert.rejects(requestJson(machine, url, { ...limits, signal: stop.signal }), { name: 'AbortError' });
  assert.equal(listener.mock.callCount(), 1);
  assert.deepEqual(getEventListeners(stop.signal, 'abort'), []);
});

it('fails before the body if onResponse throws', async (t) => {
  const url = await serve(t, (_, response) => response.write('1'));
  await assert.rejects(requestJson(machine, url, { ...limits, onResponse: () => assert.fail('unknown peer') }), /unknown peer/);
});

it('limits the time without data of a stream', async (t) => {
  await assert.rejects(openResponse(machine.network, await serve(t, () => {}), { timeout: 50 }), isTimeout);
});

it('keeps its timeout while an agent is still connecting', async () => {
  const agent = Object.assign(new Agent(), { createConnection: () => undefined });
  await assert.rejects(requestJson(machine, 'http://127.0.0.1:1', { ...limits, agent, timeoutMs: 20 }), isTimeout);
});

it('limits the answers of etcd, and asks the next member', async (t) => {
  const large = await serve(t, (_, response) => response.end(JSON.stringify({ value: 'x'.repeat(16 * 1_048_576) })));
  const small = await serve(t, (_, response) => response.end('{"value":"x"}'));
  const ask = (...endpoints: string[]) => createEtcdClient(machine, { endpoints, timeoutMs: 30_000 })('/v3/kv/txn', {}, z.unknown());
  await assert.rejects(ask(large), { code: 'etcd-unreachable', message: `no answer from etcd: ${large}: the answer is too large` });
  assert.deepEqual((await ask(large, small)).body, { value: 'x' });
});

it('parses Retry-After as seconds or as a date, up to an hour', () => {
  const date = 'Thu, 01 Jan 1970 00:01:00 GMT';
  assert.deepEqual(
    ['0', '7', '86400', date, 'soon', undefined].map((value) => parseRetryAfter(value, 20_000)),
    [0, 7_000, 3_600_000, 40_000, undefined, undefined],
  );
  assert.equal(parseRetryAfter(date, 90_000), 0);
  assert.equal(parseRetryAfter(date), undefined);
});
