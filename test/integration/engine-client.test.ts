/** Requests to an engine that is missing, stopped, slow or talks too much. `containers.test.ts` uses a real one. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { type AddressInfo, createServer as createSocketServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { z } from 'zod';
import { lockDeployment } from '../../src/cli/deployment/deployment-lock.ts';
import { createEngineClient, engineLimits } from '../../src/inputs/discovery/docker/engine-client.ts';
import { streamOf } from '../../src/inputs/discovery/docker/execute.ts';
import { machine } from '../../src/platform/host/machine.ts';

function socketPath(context: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-engine-'));
  context.after(() => rmSync(folder, { recursive: true }));
  return join(folder, 'engine.sock');
}

async function engineWith(context: TestContext, listener: RequestListener) {
  const socket = socketPath(context);
  const server = createServer(listener).listen(socket);
  await once(server, 'listening');
  context.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return createEngineClient(machine, socket);
}

test('names the remedy if the socket is missing, or no engine listens', async (context) => {
  const socket = socketPath(context);
  const engine = createEngineClient(machine, socket);
  await assert.rejects(engine.bytes({ path: '/_ping' }), { code: 'engine-socket-missing', remedy: /start Docker/ });
  // The kernel keeps a socket file whose program was killed.
  const server = createSocketServer().listen(socket);
  await once(server, 'listening');
  renameSync(socket, `${socket}.left`);
  server.close();
  await assert.rejects(createEngineClient(machine, `${socket}.left`).bytes({ path: '/_ping' }), {
    code: 'engine-stopped',
    remedy: /start it/,
  });
});

test('reports the message and status of a rejected request', async (context) => {
  const engine = await engineWith(context, (_, response) => response.writeHead(404).end('{"message":"No such container: shop"}'));
  const expected = { code: 'engine-request-rejected', status: 404, message: /No such container: shop/ };
  await assert.rejects(engine.request({ path: '/containers/shop/json' }, z.unknown()), expected);
});

test('limits the time and the size of an answer, and rejects another form', async (context) => {
  const engine = await engineWith(context, ({ url = '' }, response) => {
    if (url.startsWith('/large')) response.end(Buffer.alloc(engineLimits.answerBytesMax + 1));
    else if (url.startsWith('/other')) response.end('[]');
    else response.write('{');
  });
  await assert.rejects(engine.bytes({ path: '/hangs', timeoutMs: 100 }), { code: 'engine-timeout' });
  await assert.rejects(engine.bytes({ path: '/large' }), { code: 'engine-answer-invalid', message: /too large/ });
  await assert.rejects(engine.request({ path: '/other' }, z.object({ Id: z.string() })), { code: 'engine-answer-invalid' });
});

test('reads lines as they arrive, until the signal', async (context) => {
  const engine = await engineWith(context, (_, response) => void response.write('{"n":1}\n{"n"'));
  const abort = new AbortController();
  const seen: number[] = [];
  for await (const { n } of engine.lines({ path: '/events', signal: abort.signal }, z.object({ n: z.number() }))) {
    seen.push(n);
    abort.abort();
  }
  assert.deepEqual(seen, [1]);
});

test('separates the output of a command', () => {
  const frame = (stream: number, text: string) => Buffer.concat([Buffer.from([stream, 0, 0, 0, 0, 0, 0, text.length]), Buffer.from(text)]);
  const output = Buffer.concat([frame(1, 'one '), frame(2, 'error'), frame(1, 'two'), Buffer.from([1, 0, 0, 0, 0, 0, 1, 0, 65])]);
  assert.deepEqual([streamOf(output, 1), streamOf(output, 2)], ['one twoA', 'error']);
});

test('locks a deployment for each engine, also if its ID changes as in Podman', { skip: process.platform !== 'linux' }, async (context) => {
  const podman = (DockerRootDir: string) =>
    engineWith(context, (_, response) => response.end(JSON.stringify({ ID: randomUUID(), Name: 'host', DockerRootDir })));
  const name = randomUUID();
  await lockDeployment(await podman('/one'), name);
  await lockDeployment(await podman('/other'), name);
  await assert.rejects(lockDeployment(await podman('/one'), name), /another process deploys/);
});

test('sends requests over TCP, and names TLS, SSH and a closed port as causes', async (context) => {
  const server = createServer(({ url = '' }, response) =>
    url.startsWith('/tls') ? response.writeHead(400).end('Client sent an HTTP request to an HTTPS server.\n') : response.end('1\n'),
  ).listen(0, '127.0.0.1');
  context.after(() => server.close());
  await once(server, 'listening');
  const engine = createEngineClient(machine, `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`);
  assert.equal(await engine.request({ path: '/info' }, z.number()), 1);
  assert.equal((await engine.lines({ path: '/events' }, z.number()).next()).value, 1);
  await assert.rejects(engine.bytes({ path: '/tls' }), { code: 'engine-address-invalid', message: /requires TLS/ });
  await assert.rejects(createEngineClient(machine, 'ssh://127.0.0.1').bytes({ path: '/info' }), {
    code: 'engine-address-invalid',
    remedy: /ssh -L/,
  });
  server.close();
  await assert.rejects(engine.bytes({ path: '/info' }), { code: 'engine-stopped', remedy: /proxy/ });
});
