import assert from 'node:assert/strict';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { closedPort, silentPort, target, tcpServer } from './check-servers.ts';
import { run } from './run-check.ts';

test('an accepting port is healthy, measured, and closed without sending data', async (context) => {
  let heard = 0;
  const server = await tcpServer(context, (socket) => socket.on('data', (bytes) => (heard += bytes.length)));
  const result = await run(target({ type: 'tcp', port: server.port }));
  assert.equal(result.error, null);
  assert.equal(result.status, null);
  assert.ok(result.connectUs !== null && result.connectUs > 0);
  assert.equal(result.tlsUs, null);
  assert.equal(result.firstByteUs, null);
  await server.allClosed();
  assert.equal(server.accepted(), 1);
  assert.equal(heard, 0);
});

test('a held connection fails if it is closed or reset without a byte', async (context) => {
  const rows: readonly (readonly [talk: (socket: Socket) => void, holdMs: number, error: string | null])[] = [
    [(socket) => socket.end(), 60_000, 'connection closed at once'],
    [(socket) => socket.resetAndDestroy(), 60_000, 'connection closed at once'],
    [(socket) => setTimeout(() => socket.resetAndDestroy(), 20), 60_000, 'connection closed at once'],
    [(socket) => socket.end('220 ready\r\n'), 60_000, null],
    [() => {}, 20, null],
  ];
  for (const [talk, holdMs, error] of rows) {
    const server = await tcpServer(context, talk);
    assert.equal((await run(target({ type: 'tcp', port: server.port, holdMs }))).error, error);
    await server.allClosed();
  }
});

test('closes in order, also where the server has sent a greeting or a body that the check does not need', async (context) => {
  const body = Buffer.alloc(300_000, 'a');
  const answer = (waitMs: number, status: number) => (socket: Socket) => {
    socket.once('data', () => {
      socket.write(`HTTP/1.1 ${status} Status\r\nContent-Length: ${body.length}\r\n\r\n`);
      setTimeout(() => socket.end(body), waitMs);
    });
  };
  const rows: readonly (readonly ['tcp' | 'http', talk: (socket: Socket) => void, error: string | null])[] = [
    ['tcp', (socket) => socket.write('220 mail.example.com ready\r\n'), null],
    ['tcp', () => {}, null],
    ['http', answer(0, 200), null],
    ['http', answer(5, 200), null],
    ['http', answer(5, 503), 'status 503, expected 200-299'],
  ];
  for (const [type, talk, error] of rows) {
    const errors: Error[] = [];
    const server = await tcpServer(context, (socket) => {
      socket.on('error', (failure) => errors.push(failure));
      talk(socket);
    });
    assert.equal((await run(target({ type, port: server.port }))).error, error);
    await server.allClosed();
    assert.deepEqual(errors, []);
  }
});

test('a server that keeps the connection open delays the end of a check for a short time only', async (context) => {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    context.after(() => socket.destroy());
    socket.on('error', () => {}).resume();
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  context.after(() => server.close());
  const startedAt = performance.now();
  const result = await run(target({ type: 'tcp', port: (server.address() as AddressInfo).port, timeoutMs: 60_000 }));
  assert.equal(result.error, null);
  assert.ok(result.totalUs < 200_000, `${result.totalUs}`);
  assert.ok(performance.now() - startedAt < 5_000);
});

test('IPv6 is supported', async (context) => {
  const server = await tcpServer(context, () => {}, '::1');
  const result = await run(target({ type: 'tcp', address: '::1', port: server.port }));
  assert.equal(result.error, null);
});

test('a closed port is unhealthy', async () => {
  const result = await run(target({ type: 'tcp', port: await closedPort() }));
  assert.equal(result.error, 'connection refused');
  assert.ok(result.connectUs !== null);
});

test('a server that never accepts fails with a timeout while connecting', async (context) => {
  const port = await silentPort(context);
  const result = await run(target({ type: 'tcp', port, timeoutMs: 100 }));
  assert.equal(result.error, 'no answer within 100ms (connecting)');
  assert.ok(result.totalUs >= 99_000, `${result.totalUs}`);
});

test('host names are not resolved, and an invalid port is reported as a result', async () => {
  const name = await run(target({ type: 'tcp', address: 'localhost', port: 80 }));
  assert.equal(name.error, 'address of the check is not an IP address');
  const port = await run(target({ type: 'tcp', port: 70_000 }));
  assert.equal(port.error, 'port of the check is not a port');
});

test('a cancelled check ends immediately, or does not start', async (context) => {
  const server = await tcpServer(context, () => {});
  const cancelled = await run(target({ type: 'tcp', port: server.port }), AbortSignal.abort());
  assert.deepEqual([cancelled.error, cancelled.connectUs, cancelled.totalUs], ['cancelled', null, 0]);
  const controller = new AbortController();
  const running = run(target({ type: 'http', port: server.port, timeoutMs: 60_000 }), controller.signal);
  controller.abort();
  assert.equal((await running).error, 'cancelled');
  await server.allClosed();
});
