/**
 * Node fails a request whose socket has unread bytes when the request gets it. On a busy machine, a server can send its part of the
 * handshake, or its session tickets, while the client waits for a core.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { ClientRequest } from 'node:http';
import { createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { machine } from '../../src/platform/host/machine.ts';
import { openResponse, requestJson } from '../../src/platform/http-request.ts';
import { target } from './check-servers.ts';
import { run } from './run-check.ts';

const words = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=localhost'.split(' ');
const pem = execFileSync('openssl', words, { stdio: 'pipe', encoding: 'utf8' });
const limits = { timeoutMs: 30_000, bytesMax: 100 };

/** The server has a thread of its own, so that it responds while the client is blocked. */
async function startServer(context: TestContext): Promise<number> {
  const program = `const { parentPort, workerData: pem } = require('node:worker_threads');
    const server = require('node:https').createServer({ key: pem, cert: pem }, (_, response) => response.end('{}'));
    server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));`;
  const thread = new Worker(program, { eval: true, execArgv: [], workerData: pem });
  context.after(() => thread.terminate());
  return (await once(thread, 'message'))[0];
}

function blockBeforeEachRequest(context: TestContext): void {
  const { onSocket } = ClientRequest.prototype;
  context.mock.method(ClientRequest.prototype, 'onSocket', function (...given) {
    process.nextTick(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500));
    return onSocket.apply(this, given);
  });
}

test('a request to a host name succeeds although the server is faster than the client', async (context) => {
  const port = await startServer(context);
  blockBeforeEachRequest(context);
  assert.equal((await requestJson(machine, `https://localhost:${port}/`, { ...limits, ca: pem })).status, 200);
});

test('so does a health check', async (context) => {
  const port = await startServer(context);
  blockBeforeEachRequest(context);
  assert.equal((await run(target({ type: 'https', port, verifyTls: false, timeoutMs: 30_000 }))).error, null);
});

test('a request to a host name fails with the error of the certificate', async (context) => {
  const port = await startServer(context);
  await assert.rejects(requestJson(machine, `https://localhost:${port}/`, limits), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
});

test('a handshake without an answer is closed by the timeout of its request, and by its signal', async (context) => {
  const server = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
  context.after(() => server.close());
  await once(server, 'listening');
  const ending = new AbortController();
  for (const [options, name] of [
    [{ timeout: 1_000 }, 'TimeoutError'],
    [{ signal: ending.signal }, 'AbortError'],
  ] as const) {
    const rejected = assert.rejects(openResponse(machine.network, `https://localhost:${server.address().port}/`, options), { name });
    const [socket] = await once(server, 'connection');
    const closed = new Promise((resolve) => socket.once('close', resolve));
    if ('signal' in options) socket.once('data', () => ending.abort());
    await Promise.all([rejected, closed]);
  }
});
