/** Kept connections on real sockets and threads. A name in brackets is a public report of that fault in another program. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { after, type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { CheckTarget } from '../../../src/inputs/health/check.ts';
import { createTlsContexts } from '../../../src/inputs/health/connection/tls-contexts.ts';
import { keepConnections } from '../../../src/inputs/health/servers/kept-connections.ts';
import { createUsualTimes } from '../../../src/inputs/health/servers/usual-times.ts';
import { createThreadedChecks } from '../../../src/inputs/health/threaded/threaded-checks.ts';
import { virtualClock } from '../../../src/platform/clock.ts';
import { ok, target, tcpServer, tlsServer } from '../../integration/check-servers.ts';

const warnings: unknown[] = [];
const threads = createThreadedChecks({ tlsContexts: createTlsContexts(), logger: { warn: (each: unknown) => warnings.push(each) } });
after(() => threads.close().then(() => assert.deepEqual(warnings, [])));
const never = new AbortController().signal;
const none = new Set<string>();
const response = (head: string, body = 'ok') => `HTTP/1.1 ${head}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;

/** `reply` gets the number of earlier requests on the connection. A text that it returns is sent. */
async function given(context: TestContext, reply: (socket: Socket, earlier: number) => unknown = () => ok, of: Partial<CheckTarget> = {}) {
  const sockets: Socket[] = [];
  const server = await tlsServer(context, {
    onSocket(socket) {
      let earlier = 0;
      sockets.push(socket.on('error', () => {}));
      socket.on('data', (request) => {
        const text = reply(socket, earlier++);
        if (typeof text === 'string') socket[request.includes('Connection: close') ? 'end' : 'write'](text, 'latin1');
      });
    },
  });
  const each = target({ type: 'https', port: server.port, caPath: 'test/fixtures/tls/valid.crt', timeoutMs: 20_000, ...of });
  const clock = virtualClock(Date.now());
  const system = { now: clock.now, systemNow: clock.now };
  const kept = keepConnections(threads.check, threads.keepingCheck, system);
  const checks = [{ target: each, intervalMs: 5_000 }];
  kept.assign(checks, 1, none);
  const check = (signal = never) => kept.check(each, signal);
  const pass = (ms: number) => clock.moveTo(clock.now() + ms);
  /** A letter for each check: it passed on a (n)ew or a (k)ept connection, or it (F)ailed. */
  async function run(count: number): Promise<string> {
    let letters = '';
    while (letters.length < count) {
      const result = await check();
      letters += result.ok ? 'nk'[Number(result.connectUs === null)] : 'F';
      await pass(5_000);
    }
    return letters;
  }
  return { server, sockets, kept, checks, each, system, check, pass, run };
}
type Given = Awaited<ReturnType<typeof given>>;

test('opens one connection a minute, and leaks none [consul 8756, kubernetes 36451]', async (context) => {
  const { run, server, kept } = await given(context);
  assert.match(await run(25), /^(nk{11}){2}n$/);
  assert.equal(server.accepted(), 3);
  kept.assign([], 1, none);
  await server.allClosed();
});

test('finds within a minute that new connections fail [haproxy 2447]', async (context) => {
  let first: Socket | undefined;
  const { run } = await given(context, (socket) => ((first ??= socket) === socket ? ok : socket.destroy()));
  assert.match(await run(14), /^nk{11}FF$/);
});

const text = { expectedBody: 'ok' };
const chunked = 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\no\r\n1\r\nk\r\n';
const responses: readonly (readonly [string, string, string, Partial<CheckTarget>?])[] = [
  ['a text', ok, 'nkk', text],
  ['chunks', `${chunked}0\r\n\r\n`, 'nkk', text],
  ['gzip', response('200 OK\r\nContent-Encoding: gzip', gzipSync('ok').toString('latin1')), 'nkk', text],
  ['an unread body', response('200 OK', 'x'.repeat(40_000)), 'nkk'],
  ['early hints', `HTTP/1.1 103 Early Hints\r\n\r\n${ok}`, 'nkk'],
  ['an expected redirect', response('302 Found\r\nLocation: /other'), 'nkk', { expectedStatus: [[302, 302]] }],
  ['HEAD', ok.slice(0, -2), 'nkk', { method: 'HEAD' }],
  ['a body after HEAD', ok, 'nnn', { method: 'HEAD' }],
  ['a second response', ok + ok, 'nnn'],
  ['a large body', response('200 OK', 'x'.repeat(2_000_000)), 'nnn'],
  ['an endless body', chunked, 'nnn'],
  ['Connection: close [envoy 20748]', response('200 OK\r\nConnection: close'), 'nnn'],
  ['HTTP/1.0', ok.replace('1.1', '1.0'), 'nnn'],
  ['POST', ok, 'nnn', { method: 'POST' }],
  ['a Connection header in the check', ok, 'nnn', { headers: { Connection: 'close' } }],
  ['a wrong certificate', ok, 'FFF', { host: 'other.example' }],
];
for (const [name, sent, expected, of] of responses) {
  test(`${expected === 'nkk' ? 'keeps' : 'closes'} the connection with ${name}`, async (context) => {
    const { run, server } = await given(context, () => sent, of);
    assert.equal(await run(3), expected);
    if (expected !== 'nkk') await server.allClosed();
  });
}

test('passes a server that closes after each response without notice [envoy 28050]', async (context) => {
  assert.equal(await (await given(context, (socket) => socket.end(ok))).run(3), 'nnn');
});

const betweenChecks: Record<string, (all: Given) => unknown> = {
  'an idle timeout [kubernetes 15643, consul 779]': ({ sockets, server }) => sockets[0]?.end() && server.allClosed(),
  'a response without a request': ({ sockets, server }) => sockets[0]?.write(ok) && server.allClosed(),
  'a reload': ({ kept }) => kept.expire(),
  'a stall of a minute': ({ pass }) => pass(60_000),
};
for (const [name, happen] of Object.entries(betweenChecks)) {
  test(`keeps a new connection after ${name}`, async (context) => {
    const all = await given(context);
    assert.equal(await all.run(2), 'nk');
    await happen(all);
    assert.equal(await all.run(2), 'nk');
  });
}

const endsKeeping: Record<string, (all: Given) => unknown> = {
  'a pause': ({ kept, each }) => kept.pause(each),
  'the expiry of the certificate': ({ system }) => Object.assign(system, { systemNow: () => 2 ** 50 }),
  'the limit of open files': ({ kept, checks }) => assert.equal(kept.assign(checks, 0, none), 1),
  'the arrival of an agent': ({ kept, checks, each }) => kept.assign(checks, 1, new Set([each.address])),
};
for (const [name, happen] of Object.entries(endsKeeping)) {
  test(`opens new connections after ${name}`, async (context) => {
    const all = await given(context);
    assert.equal(await all.run(2), 'nk');
    happen(all);
    assert.equal(await all.run(2), 'nn');
  });
}

const losses: Record<string, (socket: Socket) => unknown> = {
  'a close that crosses the request [node 35526, istio 36390]': (socket) => socket.destroy(),
  'a 408': () => response('408 Request Timeout'),
  'a 400 for a second request [typhoeus 659]': () => response('400 Bad Request'),
  'a 503 of a process that was replaced [dockercloud-haproxy 172]': () => response('503 Unavailable'),
  'silence, as behind a NAT [envoy 16433, envoy 11325]': () => {},
};
for (const [name, lose] of Object.entries(losses)) {
  test(`repeats the check after ${name}, and pauses for ten minutes`, async (context) => {
    let lost = 0;
    const { run, pass, server } = await given(context, (socket, earlier) => (earlier > 0 && lost++ === 0 ? lose(socket) : ok), {
      timeoutMs: 6_000,
    });
    assert.deepEqual([await run(2), lost], ['nn', 1]);
    await server.allClosed();
    await pass(585_000);
    assert.equal(await run(4), 'nnnk');
  });
}

for (const wrong of [response('503 Unavailable'), response('200 OK', 'no')]) {
  test(`counts a repeated wrong response with status ${wrong.slice(9, 12)}, and opens new connections for a minute`, async (context) => {
    let requests = 0;
    const { run, server } = await given(context, () => ([2, 3].includes(++requests) ? wrong : ok), text);
    assert.equal(await run(2), 'nF');
    await server.allClosed();
    assert.match(await run(13), /^n{12}k$/);
  });
}

test('passes a body that ends only with its connection, and pauses for ten minutes [vial 5]', async (context) => {
  const { run, pass, server } = await given(context, () => 'HTTP/1.1 200 OK\r\n\r\n{"a":"ok"}', {
    expectedJson: { a: 'ok' },
    timeoutMs: 3_000,
  });
  assert.equal(await run(1), 'n');
  await pass(590_000);
  assert.deepEqual([await run(1), server.accepted()], ['n', 3]);
});

test('does not repeat a wrong response on a new connection', async (context) => {
  const { run, server } = await given(context, () => response('503 Unavailable'));
  assert.deepEqual([await run(2), server.accepted()], ['FF', 2]);
});

test('keeps a tunnel, and survives its reset while idle [node 3595]', async (context) => {
  const tunnels: Socket[] = [];
  const proxy = await tcpServer(context, (client) => {
    tunnels.push(client);
    client.once('data', () => {
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      const upstream = connect(all.server.port, '127.0.0.1').on('error', () => {});
      // If the server closes first, the pipe pauses the client, which would then never read up to its end.
      client
        .pipe(upstream)
        .on('close', () => client.resume())
        .pipe(client);
    });
  });
  const all: Given = await given(context, () => ok, { proxy: `http://127.0.0.1:${proxy.port}` });
  assert.equal(await all.run(3), 'nkk');
  await once((tunnels[0] as Socket).resetAndDestroy(), 'close');
  assert.equal(await all.run(1), 'n');
  all.kept.assign([], 1, none);
  await proxy.allClosed();
});

test('closes the connection of a check that is cancelled, or removed while it runs', async (context) => {
  const abort = new AbortController();
  const cancelled = await given(context, (_, earlier) => (earlier === 0 ? ok : abort.abort()));
  await cancelled.run(1);
  assert.equal((await cancelled.check(abort.signal)).error, 'cancelled');
  const removed = await given(context);
  await Promise.all([removed.check(), removed.kept.assign([], 1, none)]);
  await Promise.all([cancelled.server.allClosed(), removed.server.allClosed()]);
});

test('measures the first byte, and compares durations with the last handshake', async (context) => {
  const { check, each } = await given(context);
  const [first, second, times] = [await check(), await check(), createUsualTimes()];
  assert.deepEqual([second.tlsUs, second.firstByteUs], [null, second.totalUs]);
  assert.equal(times.withHandshake(each, first), first.totalUs);
  assert.equal(times.withHandshake(each, second), second.totalUs + first.totalUs - Number(first.firstByteUs));
});

test('continues after the thread of the connection has ended', async (context) => {
  const { run } = await given(context);
  assert.equal(await run(2), 'nk');
  await threads.close();
  assert.equal(await run(2), 'nn');
});
