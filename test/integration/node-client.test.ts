/** The client against a real HTTP server with a handler for each test. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, createServer as createTcpServer } from 'node:net';
import { PassThrough } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { z } from 'zod';
import { createClient, type NodeClient } from '../../src/cli/client/client.ts';
import { clientLimits } from '../../src/cli/client/limits.ts';
import { NodeError } from '../../src/cli/client/node-error.ts';
import { machineIo } from '../../src/cli/machine-io.ts';

type Answer = (request: IncomingMessage, response: ServerResponse) => void;

/** A client of a server that answers like this, and whose version is known. */
async function serving(test: TestContext, answer: Answer, options: { readonly token?: string; readonly timeoutMs?: number } = {}) {
  const server = createServer(answer).listen(0, '127.0.0.1');
  await once(server, 'listening');
  test.after(() => {
    server.closeAllConnections();
    server.close();
  });
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return createClient({ ...machineIo, invocation: { withVersion: new Set([endpoint]) } }, { endpoint, timeoutMs: 5_000, ...options });
}

const responses = { 200: z.strictObject({ ok: z.boolean() }) };
const getX = { method: 'GET', path: '/x', summary: '', access: 'viewer', responses } as const;
const ask = (client: NodeClient) => client.call(getX);

async function failure(asked: Promise<unknown>): Promise<NodeError> {
  const error = await asked.then(
    () => assert.fail('unexpected success'),
    (thrown: unknown) => thrown,
  );
  assert(error instanceof NodeError, String(error));
  assert.notEqual(error.remedy, '');
  return error;
}

test('sends method, path, query, body, token and idempotency key', async (context) => {
  let seen: object = {};
  const client = await serving(
    context,
    async (request, response) => {
      let body = '';
      for await (const chunk of request) body += chunk;
      const { authorization, 'content-type': type, 'idempotency-key': key } = request.headers;
      seen = { method: request.method, url: request.url, authorization, type, key, body };
      response.end('{"ok":true,"more":1}');
    },
    { token: 'a-token' },
  );
  const query = { force: true, limit: 3, reason: 'a b&c', absent: undefined };
  const answer = await client.call(
    { ...getX, method: 'PUT', path: '/:name' },
    { params: { name: 'a/b' }, query, body: { action: 'up' }, key: 'k1' },
  );
  assert.deepEqual(answer, { ok: true, more: 1 }, 'unknown fields are kept');
  assert.deepEqual(seen, {
    method: 'PUT',
    url: '/api/v1/a%2Fb?force=true&limit=3&reason=a+b%26c',
    authorization: 'Bearer a-token',
    type: 'application/json',
    key: 'k1',
    body: '{"action":"up"}',
  });
});

test('omits the headers of a missing token and body, and accepts an empty response', async (context) => {
  const client = await serving(context, ({ headers }, response) => {
    assert.equal(headers.authorization, undefined);
    assert.equal(headers['content-type'], undefined);
    response.writeHead(204).end();
  });
  assert.equal(await client.call({ ...getX, method: 'DELETE', responses: { 204: z.undefined() } }), undefined);
});

test('returns the message and remedy of a rejection', async (context) => {
  const body = { error: 'there is no name a', code: 404, reason: 'a-newer-reason', remedy: 'list them' };
  const client = await serving(context, (_request, response) => response.writeHead(404).end(JSON.stringify(body)));
  const { kind, message, remedy, reason } = await failure(ask(client));
  assert.deepEqual({ kind, message, remedy, reason }, { kind: 'rejected', message: body.error, remedy: body.remedy, reason: body.reason });
});

test('escapes control characters in messages', async (context) => {
  const body = { error: 'no\u001b[2J', code: 404, reason: 'r', remedy: 'ask\u202e' };
  const client = await serving(context, (_request, response) => response.writeHead(404).end(JSON.stringify(body)));
  const { message, remedy } = await failure(ask(client));
  assert.equal(message, 'no\\u{1b}[2J');
  assert.equal(remedy, 'ask\\u{202e}');
});

test('keeps the lines of a message, such as the problems of a configuration', async (context) => {
  const body = { error: 'there are 2 problems:\na.yaml:1:1: no\u001b[2J\na.yaml:2:1: no', code: 400, reason: 'r', remedy: 'correct\nit' };
  const client = await serving(context, (_request, response) => response.writeHead(400).end(JSON.stringify(body)));
  const { message, remedy } = await failure(ask(client));
  assert.deepEqual(message.split('\n'), ['there are 2 problems:', 'a.yaml:1:1: no\\u{1b}[2J', 'a.yaml:2:1: no']);
  assert.equal(remedy, 'correct\\u{a}it');
});

test('accepts an additional status', async (context) => {
  const client = await serving(context, (_request, response) => response.writeHead(503).end('{"ok":false}'));
  assert.deepEqual(await client.call({ ...getX, responses: { ...responses, 503: responses[200] } }), { ok: false });
  assert.equal((await failure(ask(client))).kind, 'not-a-node');
});

const strange: readonly (readonly [name: string, answer: Answer, complaint: RegExp])[] = [
  [
    'an HTML page',
    (_request, response) => response.writeHead(404).end('<html>'),
    /unexpected response from .*: status 404 without an error/,
  ],
  ['another program', (_request, response) => response.end('{"ok":"yes"}'), /invalid response to \/x: ok: /],
  ['no JSON', (_request, response) => response.end('ok'), /invalid response to \/x/],
  ['a redirect', (_request, response) => response.writeHead(302, { location: 'http://127.0.0.1:9/stolen' }).end(), /status 302/],
];
for (const [name, answer, complaint] of strange) {
  test(`rejects ${name} as response`, async (context) => {
    const error = await failure(ask(await serving(context, answer, { token: 'a-token' })));
    assert.equal(error.kind, 'not-a-node');
    assert.match(error.message, complaint);
  });
}

test('limits the size of a response', async (context) => {
  const chunk = Buffer.alloc(1024 * 1024, ' ');
  let sent = 0;
  const client = await serving(
    context,
    (_request, response) => {
      const more = () => {
        while (!response.destroyed && response.write(chunk)) sent += chunk.length;
        if (!response.destroyed) response.once('drain', more);
      };
      more();
    },
    { timeoutMs: 60_000 },
  );
  const error = await failure(ask(client));
  assert.match(error.message, /response larger than 64 MiB/);
  assert(sent < 2 * clientLimits.answerBytesMax);
});

const away: readonly (readonly [name: string, answer: Answer, timeoutMs: number, complaint: RegExp])[] = [
  ['no response', () => {}, 200, /^http\S+ sent no response within 200ms/],
  ['an incomplete response', (_request, response) => void response.write('{'), 200, /no response within 200ms/],
  ['a closed connection', (request) => request.socket.destroy(), 60_000, /cannot connect to .*: connection closed by the node/],
];
for (const [name, answer, timeoutMs, complaint] of away) {
  test(`reports ${name} as unreachable node`, async (context) => {
    const error = await failure(ask(await serving(context, answer, { timeoutMs })));
    assert.equal(error.kind, 'unreachable');
    assert.match(error.message, complaint);
    assert.equal(error.remedy.includes('--timeout'), error.message.includes('no response'));
  });

  test(`claims no failed connection for a command after ${name}`, async (context) => {
    const client = await serving(context, answer, { timeoutMs });
    const { kind, message } = await failure(client.send({ method: 'POST', path: '/x', key: 'one' }));
    assert.equal(kind, 'unreachable');
    assert.match(message, /^http\S+ (sent no response|closed the connection) .*; the change may have been applied$/);
  });
}

const getPast = { ...getX, readsPast: true } as const;

/** A client of a node that answers a question about the past after `delayMs`, and other requests at once. */
async function readingNode(context: TestContext, delayMs: number, pastTimeoutMs: number, isTTY: boolean) {
  const { endpoint } = await serving(context, (request, response) => {
    const timer = setTimeout(() => response.end('{"ok":true}'), request.url === '/api/v1/version' ? 0 : delayMs);
    response.on('close', () => clearTimeout(timer));
  });
  const stderr = Object.assign(new PassThrough(), { isTTY });
  const client = createClient({ ...machineIo, stderr }, { endpoint, timeoutMs: 1_500, pastTimeoutMs });
  return { client, written: () => String(stderr.read(stderr.readableLength) ?? '') };
}

test('waits for the past beyond the timeout while the node runs, and shows that on a terminal only', async (context) => {
  const [terminal, job] = await Promise.all([readingNode(context, 2_500, 60_000, true), readingNode(context, 2_500, 60_000, false)]);
  assert.deepEqual(await Promise.all([terminal.client.call(getPast), job.client.call(getPast)]), [{ ok: true }, { ok: true }]);
  const written = terminal.written();
  assert.match(written, /is reading its log \(\d+ s of at most 1m\)/);
  assert.deepEqual([written.endsWith('\r\x1b[2K'), job.written()], [true, '']);
});

test('does not blame the network for a question about the past that takes too long', async (context) => {
  const { client } = await readingNode(context, 60_000, 1_500, false);
  const { message, remedy } = await failure(client.call({ ...getX, query: z.object({ at: z.string() }) }, { query: { at: '5m' } }));
  assert.match(message, /runs, but has not finished reading its log within/);
  assert.equal(remedy, 'raise --timeout, or select a shorter period');
});

test('names the key of a file that a running node has not finished', async (context) => {
  const { client } = await readingNode(context, 60_000, 1_500, false);
  const { message, remedy } = await failure(client.call(getX, { work: 'file', key: 'k1' }));
  assert.match(message, /runs, but has not finished processing the file within .*; the change may have been applied/);
  assert.match(remedy, /--key k1/);
});

test('waits no longer for the past of a node that answers nothing', async (context) => {
  const { endpoint } = await serving(context, () => {});
  const { message } = await failure(createClient(machineIo, { endpoint, timeoutMs: 200, pastTimeoutMs: 600_000 }).call(getPast));
  assert.match(message, /^http\S+ sent no response within 200ms/);
});

test('names https:// if the node requires TLS', async (context) => {
  const [key, cert] = ['key', 'crt'].map((end) => readFileSync(`test/fixtures/tls/valid.${end}`));
  const server = createTlsServer({ key, cert }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => server.close());
  const client = createClient(machineIo, { endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, timeoutMs: 5_000 });
  const { kind, message, remedy } = await failure(ask(client));
  assert.equal(kind, 'unreachable');
  assert.match(message, /the node requires TLS$/);
  assert.match(remedy, /^use https:/);
});

test('reports a refused connection', async () => {
  const server = createTcpServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, 'close');
  const error = await failure(ask(createClient(machineIo, { endpoint: `http://127.0.0.1:${port}`, timeoutMs: 5_000 })));
  assert.match(error.message, /cannot connect to .*: connection refused/);
  assert.match(error.remedy, /opengslb overwatch/);
});

test('retries a rate-limited request', async (context) => {
  let times = 0;
  const client = await serving(context, (_request, response) => {
    times += 1;
    if (times < 2) response.writeHead(429).end('{"error":"too often","code":429,"reason":"too-many-requests","remedy":"wait"}');
    else response.end('{"ok":true}');
  });
  assert.deepEqual(await ask(client), { ok: true });
});

test('stops retrying at the timeout', async (context) => {
  const tooOften: Answer = (_request, response) =>
    response.writeHead(429).end('{"error":"too often","code":429,"reason":"too-many-requests","remedy":"wait"}');
  const error = await failure(ask(await serving(context, tooOften, { timeoutMs: 3_000 })));
  assert.equal(error.reason, 'too-many-requests');
});
