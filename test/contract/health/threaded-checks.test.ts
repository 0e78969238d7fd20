/** The checks on the epoll loop send the same bytes and give the same results as those with Node's sockets, against the same servers. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import type { Socket } from 'node:net';
import { after, type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import type { CheckTarget, FullResult } from '../../../src/inputs/health/check.ts';
import { createChecks } from '../../../src/inputs/health/checks/check-kinds.ts';
import { subscribeToCheckConnections } from '../../../src/inputs/health/connection/check-connections.ts';
import { createTlsContexts } from '../../../src/inputs/health/connection/tls-contexts.ts';
import { plainPlanOf } from '../../../src/inputs/health/threaded/plain-check.ts';
import { createThreadedChecks } from '../../../src/inputs/health/threaded/threaded-checks.ts';
import { answerWith, closedPort, ok, silentPort, target, tcpServer } from '../../integration/check-servers.ts';

const reference = createChecks();
const threads = createThreadedChecks({
  tlsContexts: createTlsContexts(),
  logger: { warn: (fields) => assert.fail(JSON.stringify(fields)) },
});
threads.movePlainChecks();
after(threads.close);

const never = new AbortController().signal;
const inThread = (each: CheckTarget, signal = new AbortController().signal) => threads.check(each, signal);
type Talk = string | ((socket: Socket) => void);

/** Durations are compared by which phases were reached. */
function comparable({ isStalled: _, waitedMs: _waited, hasThreadFailed: _failed, connectUs, firstByteUs, totalUs, ...result }: FullResult) {
  assert.equal(totalUs, (connectUs ?? 0) + (firstByteUs ?? 0));
  return { ...result, connectUs: connectUs !== null, firstByteUs: firstByteUs !== null };
}

/** Returns the result, and whether the loop found it by itself. */
async function assertSame(each: CheckTarget) {
  let connections = 0;
  const unsubscribe = subscribeToCheckConnections(() => (connections += 1));
  const result = comparable(await inThread(each).finally(unsubscribe));
  assert.deepEqual(result, comparable(await reference(each, never)), JSON.stringify(each));
  return { ...result, isOfThread: plainPlanOf(each) !== null && connections <= 1 };
}

async function against(context: TestContext, talk: Talk, of: Partial<CheckTarget> = {}) {
  const errors: Error[] = [];
  const server = await tcpServer(
    context,
    (socket) => (typeof talk === 'string' ? answerWith(talk) : talk)(socket.on('error', (error) => errors.push(error))),
    of.address,
  );
  const result = await assertSame(target({ type: 'http', port: server.port, ...of }));
  await server.allClosed();
  return { ...result, errors };
}

test('publishes the source port of each connection', async (context) => {
  const [published, seen]: [number[], unknown[]] = [[], []];
  context.after(subscribeToCheckConnections(({ sourcePort }) => published.push(sourcePort)));
  const talk = (socket: Socket) => {
    seen.push(socket.remotePort);
    answerWith(ok)(socket);
  };
  for (const address of ['127.0.0.1', '::1']) assert((await against(context, talk, { address })).isOfThread);
  assert.deepEqual([published, seen.length], [seen, 4]);
});

test('sends the same request', async (context) => {
  const rows: readonly Partial<CheckTarget>[] = [
    {},
    { address: '::1' },
    { method: 'HEAD', path: '/a?b=%20', host: 'app.example.com' },
    { headers: { 'X-Probe': 'a, b', 'user-agent': 'other', host: 'third', Cookie: 'a=b' } },
  ];
  for (const of of rows) {
    const heard: string[] = [];
    const talk = answerWith(ok, (request) => heard.push(request));
    assert.ok((await against(context, talk, of)).isOfThread);
    assert.deepEqual(heard, [heard[1], heard[1]]);
  }
});

test('judges plain responses by itself, and closes without a reset', async (context) => {
  const later = (first: string, rest: string) => (socket: Socket) =>
    socket.once('data', () => socket.write(first, () => setTimeout(() => socket.write(rest), 10)));
  const rows: readonly (readonly [Talk, Partial<CheckTarget>, error: string | null])[] = [
    [ok, {}, null],
    ['HTTP/1.0 200\r\n\r\nuntil the end', {}, null],
    ['HTTP/1.1 503 Busy\r\nRetry-After: 1\r\n\r\n', {}, 'status 503, expected 200-299'],
    ['HTTP/1.1 302 Found\r\nLocation: /a\r\n\r\n', { expectedStatus: [[302, 302]] }, null],
    [later('HTTP/1.1 200 OK\r', '\nContent-Length: 0\r\n\r\n'), {}, null],
    [later('HTTP/1.1 200 OK\r\nContent-Length: 300000\r\n\r\n', 'a'.repeat(300_000)), {}, null],
    [later('HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n', '2\r\nok\r\n0\r\n\r\n'), {}, null],
    [(socket) => socket.once('data', () => socket.end()), {}, 'connection closed by the server (waiting for the answer)'],
    [(socket) => socket.once('data', () => socket.resetAndDestroy()), {}, 'connection reset'],
    [() => {}, { timeoutMs: 300 }, 'no answer within 300ms (waiting for the answer)'],
    [(socket) => socket.write('HTTP/1.1 200 OK\r\nX: '), { timeoutMs: 300 }, 'no answer within 300ms (waiting for the answer)'],
    [() => {}, { type: 'tcp' }, null],
    [(socket) => socket.write('220 mail.example.com ready\r\n'), { type: 'tcp', address: '::1' }, null],
  ];
  for (const [index, [talk, of, expected]] of rows.entries()) {
    const { error, isOfThread, errors } = await against(context, talk, of);
    assert.deepEqual({ error, isOfThread, errors }, { error: expected, isOfThread: true, errors: [] }, `row ${index}`);
  }
});

test('reports connections that are refused or not answered', async (context) => {
  const port = await silentPort(context);
  for (const type of ['tcp', 'http'] as const) {
    const refused = await assertSame(target({ type, port: await closedPort() }));
    const silent = await assertSame(target({ type, port, timeoutMs: 100 }));
    assert.deepEqual([refused.error, silent.error], ['connection refused', 'no answer within 100ms (connecting)']);
    assert.ok(refused.isOfThread && silent.isOfThread);
  }
});

test('leaves other settings to the client', async (context) => {
  const rows: readonly Partial<CheckTarget>[] = [
    { method: 'POST' },
    { path: '/ä b' },
    { proxyProtocol: 'v2' },
    { headers: { Connection: 'keep-alive' } },
    { headers: { 'X-Y': 'a\r\nb' } },
    { headers: { 'X-Y': 'a'.repeat(5_000) } },
  ];
  for (const of of rows) assert.equal((await against(context, ok, of)).isOfThread, false, JSON.stringify(of));
  const server = await tcpServer(context, answerWith(ok));
  assert.equal((await inThread(target({ type: 'http', port: server.port, expectedBody: 'no' }))).error, 'body does not contain "no"');
  const withCondition = await inThread(target({ type: 'http', port: server.port, conditions: ['header X-Role exists'] }));
  assert.equal(withCondition.error, 'expected header X-Role exists, found nothing');
});

test('repeats a check once after an unusual response', async (context) => {
  const server = await tcpServer(context, answerWith(`HTTP/1.1 103 Early Hints\r\n\r\n${ok}`));
  const each = target({ type: 'http', port: server.port });
  for (let round = 0; round < 3; round++) assert.equal((await inThread(each)).status, 200);
  assert.equal(server.accepted(), 4);
});

test('gives the same result for arbitrary responses', async (context) => {
  let response = '';
  const server = await tcpServer(context, (socket) => socket.once('data', () => socket.end(response, 'latin1')));
  const often = <T>(usual: readonly T[], rare: readonly T[]) =>
    fc.oneof({ weight: 5, arbitrary: fc.constantFrom(...usual) }, fc.constantFrom(...rare));
  const start = often(
    ['HTTP/1.1 200 OK', 'HTTP/1.0 204', 'HTTP/1.1 304 ', 'HTTP/1.1 599 x'],
    ['HTTP/1.1 100 x', 'HTTP/2 200', 'SSH-2.0', ''],
  );
  const field = often(
    ['Content-Length: 2', 'transfer-encoding: chunked', 'Connection: upgrade', 'Upgrade: a', 'Connection: close', 'X:', 'X: a\tb'],
    ['Content-Length: x', 'Content-Length:2', 'Content-Length: 2 2', 'Transfer-Encoding: gzip', 'X : a', ' b', 'X: \xe4', 'X: \0', ''],
  );
  const lines = fc.tuple(start, fc.array(field, { maxLength: 4 }), often(['\r\n'], ['\n']), often([undefined], [3, 12, 20]));
  let ofThread = 0;
  await fc.assert(
    fc.property(lines, fc.constantFrom('GET', 'HEAD'), async ([first, fields, end, cut], method) => {
      response = [first, ...fields, '', 'ok'].join(end).slice(0, cut);
      if ((await assertSame(target({ type: 'http', port: server.port, method }))).isOfThread) ofThread += 1;
    }),
    { numRuns: 500 },
  );
  assert.ok(ofThread > 50, `${ofThread}`);
});

test('cancels checks, and leaves no descriptor open', async (context) => {
  const server = await tcpServer(context, () => {});
  const each = target({ type: 'http', port: server.port, timeoutMs: 60_000 });
  assert.equal((await inThread(each, AbortSignal.abort())).error, 'cancelled');
  const before = readdirSync('/proc/self/fd').length;
  const controllers = Array.from({ length: 300 }, () => new AbortController());
  const running = controllers.map(({ signal }) => inThread(each, signal));
  await inThread({ ...each, timeoutMs: 50 });
  for (const controller of controllers) controller.abort();
  assert.deepEqual(new Set((await Promise.all(running)).map(({ error }) => error)), new Set(['cancelled']));
  await server.allClosed();
  // The server may still be closing connections that it accepted late.
  await inThread({ ...each, timeoutMs: 50 });
  await server.allClosed();
  assert.ok(readdirSync('/proc/self/fd').length <= before);
});

test('measures to the first byte', async (context) => {
  const startedAt = performance.now();
  const server = await tcpServer(context, (socket) =>
    socket.once('data', () => setTimeout(() => socket.write('H', () => setTimeout(() => socket.end(ok.slice(1)), 200)), 60)),
  );
  const { firstByteUs, totalUs } = await inThread(target({ type: 'http', port: server.port }));
  assert.ok(Number(firstByteUs) >= 50_000 && (performance.now() - startedAt) * 1_000 - totalUs >= 150_000, `${firstByteUs}`);
});
