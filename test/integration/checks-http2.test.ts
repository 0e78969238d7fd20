/** HTTP checks and monitors against servers that speak only HTTP/2, and the connections that other servers get. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import {
  constants,
  createSecureServer,
  createServer,
  type IncomingHttpHeaders,
  performServerHandshake,
  type ServerHttp2Stream,
} from 'node:http2';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { afterEach, type TestContext, test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { gzipSync } from 'node:zlib';
import { userAgent } from '../../src/inputs/health/checks/check-kinds.ts';
import { createKeptSocket } from '../../src/inputs/health/checks/kept-socket.ts';
import { createTlsContexts } from '../../src/inputs/health/connection/tls-contexts.ts';
import { readPlainHead } from '../../src/inputs/health/threaded/plain-response.ts';
import { answerWith, certificates, ok, target, tcpServer, tlsServer } from './check-servers.ts';
import { forgetServers, run } from './run-check.ts';
import { runMonitor } from './run-monitor.ts';

type Respond = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void;

const pair = { cert: certificates.valid, key: readFileSync('test/fixtures/tls/valid.key') };
const healthy: Respond = (stream) => {
  stream.respond({ ':status': 200 });
  stream.end('ok');
};

afterEach(forgetServers);

async function nodeServer(context: TestContext, respond: Respond, server = createSecureServer(pair)) {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket));
  server.on('stream', (stream, headers) =>
    respond(
      stream.on('error', () => {}),
      headers,
    ),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  context.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { port: (server.address() as AddressInfo).port, accepted: () => sockets.length };
}

test('a server that rejects HTTP/1.1 with an alert gets the request in HTTP/2, and one connection for each later check', async (context) => {
  let heard = {};
  const server = await nodeServer(context, (stream, headers) => {
    heard = Object.fromEntries(Object.entries(headers));
    healthy(stream, headers);
  });
  const headers = { 'X-Monitor': 'yes', 'user-agent': 'other', Connection: 'close', Host: 'app.example.com' };
  const check = () => run(target({ type: 'https', port: server.port, path: '/a?b=c', headers }));
  assert.deepEqual([(await check()).error, server.accepted()], [null, 2]);
  const pseudo = { ':method': 'GET', ':scheme': 'https', ':authority': 'app.example.com', ':path': '/a?b=c' };
  assert.deepEqual(heard, { ...pseudo, 'user-agent': 'other', accept: '*/*', 'x-monitor': 'yes' });
  const { status, tlsUs, firstByteUs } = await check();
  assert.deepEqual([status, tlsUs > 0, firstByteUs > 0, server.accepted()], [200, true, true, 3]);
});

const refusals = {
  'closes the connection': (socket: Socket) => socket.destroy(),
  'sends its settings': (socket: Socket) => socket.end('\0\0\0\x04\0\0\0\0\0'),
  'responds with 403 as Node does': answerWith('HTTP/1.0 403 Forbidden\r\n\r\nMissing ALPN Protocol, expected `h2` to be available.\n'),
  'responds with 400 as Kestrel does': answerWith(
    'HTTP/1.1 400 Bad Request\r\n\r\nAn HTTP/1.x request was sent to an HTTP/2 only endpoint.',
  ),
  'responds with 426': answerWith('HTTP/1.1 426 Upgrade Required\r\nUpgrade: HTTP/2.0\r\n\r\n'),
  'responds with 505': answerWith('HTTP/1.1 505 HTTP Version Not Supported\r\n\r\n'),
};

for (const [behaviour, refuse] of Object.entries(refusals)) {
  test(`a server that selects no protocol and ${behaviour} is checked in HTTP/2`, async (context) => {
    // Node cannot select no protocol while it supports one, so the first connection has a server of its own.
    const onSocket = (socket: TLSSocket) => performServerHandshake(socket).on('stream', healthy);
    const servers = [
      await tlsServer(context, { onSocket: (socket) => refuse(socket.on('error', () => {})) }),
      await tlsServer(context, { options: { ALPNProtocols: ['h2'] }, onSocket }),
    ];
    const front = await tcpServer(context, (socket) => {
      const back = connect(servers.shift().port, '127.0.0.1').on('error', () => socket.destroy());
      socket.pipe(back).pipe(socket);
    });
    const { error, status } = await run(target({ type: 'https', port: front.port }));
    assert.deepEqual([error, status, front.accepted()], [null, 200, 2]);
  });
}

test('a server without TLS is checked in HTTP/2 after it has refused HTTP/1.1', async (context) => {
  const { port } = await nodeServer(context, healthy, createServer());
  assert.equal((await run(target({ type: 'http', port, expectedBody: 'ok' }))).error, null);
  const kestrel = 'HTTP/1.1 400 Bad Request\r\n\r\nAn HTTP/1.x request was sent to an HTTP/2 only endpoint.';
  assert.deepEqual([readPlainHead(kestrel, false), readPlainHead('\0\0\0\x04\0\0\0\0\0', false)], ['unusual', 'unusual']);
});

test('a server with both protocols gets one connection of HTTP/1.1, also if it drops the request', async (context) => {
  const options = { ALPNProtocols: ['h2', 'http/1.1'] };
  for (const [onSocket, error] of [
    [answerWith(ok), null],
    [answerWith('HTTP/1.1 403 Forbidden\r\n\r\n'), 'status 403, expected 200-299'],
    [answerWith(''), 'connection closed by the server (waiting for the answer)'],
  ] as const) {
    const server = await tlsServer(context, { options, onSocket });
    assert.deepEqual([(await run(target({ type: 'https', port: server.port }))).error, server.accepted()], [error, 1]);
  }
});

test('a server without HTTP/2 keeps the reason and the status of its failure', async (context) => {
  const refuse = refusals['responds with 505'];
  for (const [type, { port }] of [
    ['https', await tlsServer(context, { onSocket: refuse })],
    ['http', await tcpServer(context, refuse)],
  ] as const) {
    const { error, status } = await run(target({ type, port }));
    assert.deepEqual([error, status], ['status 505, expected 200-299', 505]);
    assert.equal((await run(target({ type, port, expectedStatus: [[505, 505]] }))).error, null);
  }
  const { port } = await tlsServer(context, { onSocket: answerWith('') });
  assert.match((await run(target({ type: 'https', port }))).error, /^connection closed by the server/);
});

test('a server of HTTP/1.1 that rejects both offers passes without one', async (context) => {
  const { port } = await tlsServer(context, { options: { ALPNProtocols: ['acme-tls/1'] }, onSocket: answerWith(ok) });
  assert.equal((await run(target({ type: 'https', port }))).error, null);
});

test('a response of HTTP/2 fails by its status, its body, its end or its silence', async (context) => {
  const responses: Record<string, Respond> = {
    '/down': (stream) => stream.respond({ ':status': 503 }, { endStream: true }),
    '/packed': (stream) => {
      stream.respond({ ':status': 200, 'content-encoding': 'gzip' });
      stream.end(gzipSync('all is ready'));
    },
    '/other': healthy,
    '/cut': (stream) => {
      stream.respond({ ':status': 200 });
      stream.write('all', () => stream.destroy(new Error('crash')));
    },
    '/cancelled': (stream) => stream.close(constants.NGHTTP2_CANCEL),
    '/hints': (stream) => {
      for (let count = 0; count < 20; count++) stream.additionalHeaders({ ':status': 103 });
    },
    '/silent': () => {},
  };
  const { port } = await nodeServer(context, (stream, headers) => responses[headers[':path']](stream, headers));
  const errors = [];
  for (const path of Object.keys(responses))
    errors.push((await run(target({ type: 'https', port, path, expectedBody: 'ready', timeoutMs: 1_000 }))).error);
  assert.deepEqual(errors, [
    'status 503, expected 200-299',
    null,
    'body does not contain "ready"',
    'the server reset the HTTP/2 stream',
    'the server reset the HTTP/2 stream',
    'too many informational responses (1xx) before the answer',
    'no answer within 1s (waiting for the answer)',
  ]);
});

test('a monitor sends its body, follows redirects with cookies, and reads the whole response in HTTP/2', async (context) => {
  const { port } = await nodeServer(context, (stream, headers) => {
    if (headers[':path'] === '/') return stream.respond({ ':status': 307, location: '/next', 'set-cookie': 'a=1' }, { endStream: true });
    stream.respond({ ':status': 200, server: headers.cookie });
    stream.write(Buffer.alloc(300_000));
    stream.pipe(stream);
  });
  const { error, response } = await runMonitor(`https://127.0.0.1:${port}/`, { method: 'POST', body: 'ping', expected_body: 'ping' });
  assert.deepEqual([error, response?.bytes, response?.server], [null, 300_004, 'a=1']);
});

test('a check that would keep its connection passes in HTTP/2, and keeps none', async (context) => {
  const { port } = await nodeServer(context, healthy);
  const options = { userAgent, tlsContexts: createTlsContexts(() => [certificates.valid]) };
  const kept = createKeptSocket(options, target({ type: 'https', port }), (isIdle) => assert.equal(isIdle, false));
  assert.equal((await kept.check(new AbortController().signal)).error, null);
});
