/** Connections to a name with two addresses. The first one takes a second to connect, and the second one refuses. */
import assert from 'node:assert/strict';
import dns from 'node:dns/promises';
import { once } from 'node:events';
import net from 'node:net';
import { type TestContext, test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { machine } from '../../src/platform/host/machine.ts';
import { openResponse, requestJson } from '../../src/platform/http-request.ts';
import { until } from '../support/until.ts';
import { silentPort } from './check-servers.ts';

const name = 'far.example.test';

/** While the queue of this server is full, the kernel drops the first packet of a connection. The client repeats it after a second. */
const lateServer = `
  const { parentPort, workerData } = require('node:worker_threads');
  const server = require('node:http').createServer((request, response) => response.end(request.headers.host));
  server.listen({ port: 0, host: '127.0.0.1', backlog: 1 }, () => {
    parentPort.postMessage(server.address().port);
    Atomics.wait(workerData, 0, 0);
  });`;

function resolveTo(context: TestContext, ...addresses: readonly string[]): void {
  context.mock.method(dns, 'lookup', async () => addresses.map((address) => ({ address, family: 4 })));
}

test('a request reaches an address that connects after the next one has failed', async (context) => {
  const gate = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(lateServer, { eval: true, workerData: gate });
  context.after(() => worker.terminate());
  const [port] = await once(worker, 'message');
  for (let queued = 0; queued < 2; queued++) {
    const socket = net.connect(port, '127.0.0.1').on('error', () => {});
    context.after(() => socket.destroy());
    await once(socket, 'connect');
  }
  resolveTo(context, '127.0.0.1', '127.0.0.2');
  const connections = context.mock.method(net, 'connect');
  const response = requestJson(machine, `http://${name}:${port}`, { agent: false, timeoutMs: 10_000, bytesMax: 100 });
  await until(() => connections.mock.callCount() === 2);
  Atomics.store(gate, 0, 1);
  Atomics.notify(gate, 0);
  assert.equal(String((await response).bytes), `${name}:${port}`);
});

const openSockets = () => process.getActiveResourcesInfo().filter((resource) => resource === 'TCPSocketWrap').length;

for (const [what, limit] of [
  ['its signal', () => ({ signal: AbortSignal.timeout(400) })],
  ['its timeout', () => ({ timeout: 400 })],
] as const)
  test(`a request to a silent host ends with ${what}, and leaves no connection`, async (context) => {
    await until(() => openSockets() === 0);
    const port = await silentPort(context);
    const before = openSockets();
    resolveTo(context, '127.0.0.1', '127.0.0.2');
    await assert.rejects(openResponse(machine.network, `https://${name}:${port}`, limit()), { name: /^(Abort|Timeout)Error$/ });
    await until(() => openSockets() === before);
  });

test('the error is that of an address with a route', async (context) => {
  resolveTo(context, '224.0.0.1', '127.0.0.2');
  await assert.rejects(machine.network.dial({ host: name, port: 1 }, {}), { code: 'ECONNREFUSED' });
});
