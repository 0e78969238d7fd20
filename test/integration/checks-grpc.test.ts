/** gRPC health checks against HTTP/2 servers, with and without TLS. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createSecureServer, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { CheckTarget } from '../../src/inputs/health/check.ts';
import { answerWith, ok, target, tcpServer } from './check-servers.ts';
import { run } from './run-check.ts';

const fixture = (name: string) => readFileSync(new URL(`../fixtures/tls/${name}`, import.meta.url));

interface Answer {
  readonly status?: number;
  readonly body?: readonly number[];
  readonly trailers?: Readonly<Record<string, string>>;
}

const serving = [0, 0, 0, 0, 2, 8, 1];

function send(stream: ServerHttp2Stream, { status = 200, body = serving, trailers = { 'grpc-status': '0' } }: Answer): void {
  stream.respond({ ':status': status, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers(trailers));
  stream.end(Buffer.from(body));
}

/** Checks a server that answers like this; also returns the request and the errors of the server's connections. */
async function check(context: TestContext, answer: Answer | ((stream: ServerHttp2Stream) => void), of: Partial<CheckTarget> = {}) {
  const server = of.type === 'grpcs' ? createSecureServer({ cert: fixture('valid.crt'), key: fixture('valid.key') }) : createServer();
  let headers: IncomingHttpHeaders = {};
  let body = Buffer.alloc(0);
  const errors: unknown[] = [];
  const closed: Promise<unknown>[] = [];
  const watch = (socket: Socket) => {
    socket.on('error', (error) => errors.push(error));
    closed.push(new Promise((resolve) => socket.once('close', resolve)));
  };
  server.on(of.type === 'grpcs' ? 'secureConnection' : 'connection', watch);
  server.on('sessionError', (error) => errors.push(error));
  server.on('stream', (stream, received) => {
    headers = received;
    stream.on('error', () => {});
    stream.on('data', (chunk: Buffer) => (body = Buffer.concat([body, chunk])));
    stream.once('end', () => (typeof answer === 'function' ? answer(stream) : send(stream, answer)));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  context.after(() => server.close());
  const result = await run(target({ type: 'grpc', port: (server.address() as AddressInfo).port, ...of }));
  await Promise.all(closed);
  return { result, headers, body, errors };
}

test('a server that is serving is healthy, and is asked as the health checking protocol says', async (context) => {
  const of = { host: 'checks.example', headers: { Authorization: 'Bearer x' } };
  for (const type of ['grpc', 'grpcs'] as const) {
    const { result, headers, body, errors } = await check(context, {}, { ...of, type });
    assert.deepEqual([result.error, result.status, errors], [null, 200, []]);
    assert.ok(result.firstByteUs !== null && (result.tlsUs !== null) === (type === 'grpcs'));
    const { ':method': method, ':path': path, ':authority': authority, te, authorization } = headers;
    assert.deepEqual([method, path, authority], ['POST', '/grpc.health.v1.Health/Check', 'checks.example']);
    assert.deepEqual([headers['content-type'], te, authorization], ['application/grpc', 'trailers', 'Bearer x']);
    assert.deepEqual([...body], [0, 0, 0, 0, 0]);
  }
  const { body } = await check(context, {}, { grpcService: 'shop.v1' });
  assert.deepEqual(body, Buffer.from('\0\0\0\0\x09\x0a\x07shop.v1'));
});

test('any other answer is a failure with its reason', async (context) => {
  const rows: readonly (readonly [Answer, string])[] = [
    [{ body: [0, 0, 0, 0, 2, 8, 2] }, 'gRPC health status NOT_SERVING'],
    [{ body: [0, 0, 0, 0, 0] }, 'gRPC health status UNKNOWN'],
    [{ body: [0, 0, 0, 0, 2, 8, 9] }, 'the answer is not a gRPC health status'],
    [{ body: [1, 0, 0, 0, 2, 8, 1] }, 'the answer is not a gRPC health status'],
    [{ body: [] }, 'the answer is not a gRPC health status'],
    [{ body: Array.from({ length: 5_000 }, () => 0) }, 'the answer is not a gRPC health status'],
    [{ trailers: { 'grpc-status': '5' } }, 'the gRPC server does not know this service'],
    [{ trailers: { 'grpc-status': '12' } }, 'the gRPC server does not implement grpc.health.v1.Health'],
    [{ trailers: { 'grpc-status': '14' } }, 'gRPC status UNAVAILABLE'],
    [{ trailers: { 'grpc-status': '99' } }, 'the answer is not gRPC'],
    [{ trailers: {} }, 'the answer is not gRPC'],
    [{ status: 404 }, 'status 404, expected 200'],
  ];
  for (const [answer, error] of rows) assert.equal((await check(context, answer)).result.error, error, JSON.stringify(answer));
  const withoutBody = await check(context, (stream) => stream.respond({ ':status': 200, 'grpc-status': '5' }, { endStream: true }));
  assert.equal(withoutBody.result.error, 'the gRPC server does not know this service');
});

test('a header that HTTP/2 does not allow is a failure, not an exception', async (context) => {
  const server = await tcpServer(context, () => {});
  const { error } = await run(target({ type: 'grpc', port: server.port, headers: { Connection: 'close' } }));
  assert.equal(error, 'a header of the check is not allowed in HTTP/2');
});

test('a server that does not answer, or not in HTTP/2, is a failure', async (context) => {
  const { result } = await check(context, () => {}, { timeoutMs: 100 });
  assert.equal(result.error, 'no answer within 100ms (waiting for the answer)');
  for (const talk of [answerWith(ok), (socket: Socket) => socket.end()]) {
    const server = await tcpServer(context, talk);
    const { error } = await run(target({ type: 'grpc', port: server.port }));
    assert.match(
      error ?? '',
      /^(?:the server does not use HTTP\/2|connection closed by the server \(waiting for the answer\)|connection reset)$/,
    );
    await server.allClosed();
  }
});
