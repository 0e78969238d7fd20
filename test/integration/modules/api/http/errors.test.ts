/** Error responses: the status of each reason, and every way in which a request can be rejected before a route handles it. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { after, before, describe, it, type TestContext } from 'node:test';
import { pino } from 'pino';
import { createApi } from '../../../../../src/api/api.ts';
import { connectionError, errorReasons, rawResponse, rejectionError, schemaError, shortened } from '../../../../../src/api/http/errors.ts';
import { apiLimits } from '../../../../../src/api/http/limits.ts';
import { listenApi } from '../../../../../src/api/http/server.ts';
import { type RejectionReason, rejectionStatuses } from '../../../../../src/commands/rejection-reasons.ts';
import { machineNodeHost } from '../../../../../src/nodes/machine-node-host.ts';
import { ListenError } from '../../../../../src/platform/listen.ts';
import { a, app, oneDomain, unchecked } from '../../../../support/given.ts';
import { ask, assertError, type RunningApi, runApi, sendRaw, start, withoutFeatures } from '../../../../support/running-api.ts';
import { until } from '../../../../support/until.ts';

describe('a rejected command', () => {
  const statuses: Readonly<Record<RejectionReason, number>> = {
    outranked: 403,
    'role-insufficient': 403,
    'token-limited': 403,
    'service-alias': 404,
    'unknown-agent': 404,
    'unknown-change': 404,
    'final-change': 409,
    'local-setting': 422,
    'unknown-record': 404,
    'invalid-challenge': 400,
    'unknown-mapping': 404,
    'unknown-override': 404,
    'unknown-server': 404,
    'unknown-service': 404,
    'unknown-host': 404,
    'unknown-zone': 404,
    'agent-name-taken': 409,
    'agent-not-stale': 409,
    'agent-revoked': 409,
    'already-executed': 409,
    'certificate-superseded': 409,
    'change-too-large': 409,
    'checkpoint-too-large': 409,
    'discovered-domain': 409,
    'cannot-invite': 409,
    'zone-at-provider': 409,
    'cluster-server': 409,
    'domain-exists': 409,
    'key-tag-taken': 409,
    'key-unrelated': 409,
    'no-key': 409,
    'no-rotation': 409,
    'no-configuration': 409,
    'region-exists': 409,
    'rotation-announced': 409,
    'rotation-in-progress': 409,
    'rotation-past-ds': 409,
    'server-exists': 409,
    'shift-too-large': 409,
    'stage-not-due': 409,
    'static-mapping': 409,
    'api-token-exists': 409,
    'unknown-api-token': 404,
    'static-region': 409,
    'static-server': 409,
    'too-many-agents': 409,
    'too-many-changes': 409,
    'too-many-mappings': 409,
    'too-many-servers': 409,
    'target-unavailable': 409,
    'would-empty-service': 409,
    'would-hide-wildcard': 409,
    'would-change-allowed-regions': 409,
    'would-break-zone': 409,
    'would-revert-change': 409,
    'plan-outdated': 409,
    'unsupported-by-peer': 409,
    'unknown-webhook': 404,
    'webhook-exists': 409,
    'check-fails': 409,
    'zone-served': 409,
    'check-inconsistent': 422,
    'no-service-proven': 422,
    'configuration-inconsistent': 422,
    'idempotency-key-reused': 422,
    'server-network': 422,
    'unknown-region': 422,
    'latency-unused': 422,
    'too-many-commands': 429,
    'log-unavailable': 503,
  };
  for (const reason of Object.keys(rejectionStatuses) as RejectionReason[]) {
    it(`${reason} has status ${statuses[reason]}`, () => {
      const { body } = rejectionError({ rejected: reason, error: 'a sentence', remedy: 'a remedy' });
      assert.deepEqual(body, { error: 'a sentence', code: statuses[reason], reason, remedy: 'a remedy' });
      assert(errorReasons.includes(reason));
    });
  }
});

describe('a connection without a readable request', () => {
  it('receives a complete HTTP error response', () => {
    const [head, body = ''] = rawResponse(connectionError('HPE_INVALID_METHOD')).split('\r\n\r\n');
    assert.equal(
      head,
      `HTTP/1.1 400 Bad Request\r\ncontent-type: application/json; charset=utf-8\r\ncontent-length: ${body.length}\r\nconnection: close`,
    );
    assert.equal(JSON.parse(body).reason, 'request-malformed');
  });

  for (const [code, reason] of [
    ['HPE_HEADER_OVERFLOW', 'headers-too-large'],
    ['ERR_HTTP_REQUEST_TIMEOUT', 'request-timeout'],
    [undefined, 'request-malformed'],
  ] as const) {
    it(`maps ${code} to ${reason}`, () => assert.equal(connectionError(code).body.reason, reason));
  }
});

it('lists the path of each schema error', () => {
  const problems = [
    { path: ['a', 0], message: 'is wrong' },
    { path: [], message: 'lacks b' },
  ];
  const { body } = schemaError('querystring', problems);
  assert.equal(body.error, 'query.a.0: is wrong; query: lacks b');
});

it('truncates echoed input between characters, never inside an emoji', () => {
  const sent = `${'x'.repeat(apiLimits.echoedCharactersMax - 4)}👍🏽 and more`;
  assert.equal(shortened(sent), `${'x'.repeat(apiLimits.echoedCharactersMax - 4)}...`);
});

const configuration = oneDomain([a], {}, unchecked);
const target = `/overrides/${app}/${a}`;
const json = { 'content-type': 'application/json' };

let running: RunningApi;
before(async () => {
  running = await runApi(undefined, { configuration });
});
after(() => running.close());

describe('a request without a matching route', () => {
  for (const path of ['/nowhere', '//', '//api/v2/overrides', '/overrides/', `/overrides/${app}`, '/OVERRIDES']) {
    it(`returns 404 for GET ${path}`, async () => {
      const named = path.startsWith('//') ? path.slice(1) : `/api/v1${path}`;
      const remedy = 'check the path; routes start with /api/v1';
      assertError(await running.ask('GET', path), 404, 'unknown-route', `there is no route ${named}`, remedy);
    });
  }

  it('names the replacement of a route of the original', async () => {
    const remedy = 'GET /api/v1/traffic has the queries of the last minutes';
    assertError(await running.ask('GET', '/routing/flows'), 404, 'unknown-route', 'there is no route /api/v1/routing/flows', remedy);
  });

  for (const [method, path, allow] of [
    ['POST', '/overrides', 'GET, HEAD'],
    ['PATCH', target, 'DELETE, GET, HEAD, PUT'],
    ['OPTIONS', target, 'DELETE, GET, HEAD, PUT'],
    ['TRACE', '/services', 'GET, HEAD'],
    ['PROPFIND', '/services', 'GET, HEAD'],
    ['DELETE', '/events?from=1', 'GET, HEAD'],
  ] as const) {
    it(`returns 405 for ${method} ${path} with the supported methods`, async () => {
      const answer = await running.ask(method, path);
      const sentence = `/api/v1${path.replace(/\?.*/, '')} does not support ${method}`;
      assertError(answer, 405, 'method-not-allowed', sentence, `use ${allow.split(', ').join(' or ')}`);
      assert.equal(answer.headers.allow, allow);
    });
  }
});

describe('a malformed request', () => {
  const malformed = 'request-malformed';
  it('is rejected for a body that is too long', async () => {
    const text = JSON.stringify({ action: 'up', reason: 'x'.repeat(apiLimits.bodyBytesMax) });
    const answer = await running.ask('PUT', target, { text, headers: json });
    assertError(answer, 413, 'body-too-large', 'request body exceeds 65536 bytes', 'send a smaller body');
  });

  for (const text of ['{', 'nonsense', '{"__proto__":{"x":1}}']) {
    it(`is rejected for a body that is not JSON: ${text}`, async () => {
      const answer = await running.ask('PUT', target, { text, headers: json });
      assertError(answer, 400, malformed, 'request body is not valid JSON', 'send a JSON object');
    });
  }

  it('is rejected for a path that is not percent-encoded UTF-8', async () => {
    assertError(
      await running.ask('GET', '/services/%ff/answers'),
      400,
      malformed,
      'invalid path encoding',
      'percent-encode the path as UTF-8',
    );
  });

  it('may percent-encode every character of a service name', async () => {
    const name = `${'x'.repeat(63)}.`.repeat(3) + 'x'.repeat(61);
    const encoded = name.replace(/./g, (character) => `%${character.charCodeAt(0).toString(16)}`);
    const answer = await running.ask('GET', `/services/${encoded}/answers`);
    assertError(answer, 404, 'unknown-service', `there is no name ${name}`, 'GET /api/v1/services lists the names');
  });

  it('is rejected for a path segment that is too long', async () => {
    const answer = await running.ask('GET', `/services/${'x'.repeat(1025)}/answers`);
    assertError(answer, 400, 'request-invalid', 'path segment exceeds 1024 characters', 'use a shorter name');
  });

  const noHost = 'missing or invalid Host header';
  for (const [title, sent, code, reason, error, remedy] of [
    ['is rejected without HTTP', 'hello\r\n\r\n', 400, malformed, 'not an HTTP/1.1 request', 'send plain HTTP/1.1 to this port'],
    [
      'is rejected without a Host header',
      'GET /api/v1/services HTTP/1.1\r\nConnection: close\r\n\r\n',
      400,
      malformed,
      noHost,
      'send a valid Host header',
    ],
    [
      'is rejected for an invalid Host header',
      'GET /api/v1/services HTTP/1.1\r\nHost: a/b\r\nConnection: close\r\n\r\n',
      400,
      malformed,
      noHost,
      'send a valid Host header',
    ],
    [
      'is rejected for headers that are too long',
      `GET / HTTP/1.1\r\nX: ${'x'.repeat(82_000)}\r\n\r\n`,
      431,
      'headers-too-large',
      'request headers exceed 80 KiB',
      'send fewer or shorter headers',
    ],
  ] as const) {
    it(title, async () => {
      const { status, body } = await sendRaw(running.port, sent);
      assert.deepEqual([status, body], [code, { error, code, reason, remedy }]);
    });
  }

  it('may have an unknown Expect header', async () => {
    assert.equal((await running.ask('GET', '/live', { headers: { expect: 'wonders' } })).status, 200);
  });
});

describe('an internal error', () => {
  it('is logged, and not exposed to the client', async (test) => {
    const faulty = () => {
      throw new Error('the inside of the program');
    };
    const { ask, logged } = await runApi(test, { configuration, readiness: faulty });
    const answer = await ask('GET', '/ready');
    assertError(answer, 500, 'internal-error', 'internal error', 'see the log output of the node, and report the error');
    assert.equal(logged.length, 1);
    assert.match(logged[0] ?? '', /the inside of the program/);
  });
});

describe('an API that closes', () => {
  /** A request of which only the beginning was sent, and the data received on its connection. */
  async function sendPartialRequest({ api, port }: RunningApi) {
    const received: string[] = [];
    const socket = connect(port, '127.0.0.1').setEncoding('utf8');
    socket.on('data', (text: string) => received.push(text));
    const arrived = once(api.server, 'connection');
    const beginning = 'GET /api/v1/live HTTP/1.1\r\nHost: 127.0.0.1\r\n';
    socket.write(beginning);
    const [taken] = (await arrived) as [Socket];
    await until(() => taken.bytesRead === beginning.length, { pause: 0 });
    return { socket, received, disconnected: once(socket, 'close') };
  }

  it('responds to a request in progress', async (test) => {
    const running = await runApi(test, { configuration });
    const { socket, received, disconnected } = await sendPartialRequest(running);
    const closed = running.api.close();
    await until(() => !running.api.server.listening, { pause: 0 });
    await running.clock.moveTo(start + apiLimits.closeMs - 1);
    socket.write('\r\n');
    await Promise.all([closed, disconnected]);
    assert.match(received.join(''), /^HTTP\/1\.1 200 OK\r\n.*\{"alive":true\}$/s);
  });

  it('closes a connection whose request does not complete in time', async (test) => {
    const running = await runApi(test, { configuration });
    const { received, disconnected } = await sendPartialRequest(running);
    const closed = running.api.close();
    await until(() => !running.api.server.listening, { pause: 0 });
    await running.clock.moveTo(start + apiLimits.closeMs);
    await Promise.all([closed, disconnected]);
    assert.deepEqual(received, []);
  });
});

describe('an API that cannot listen', () => {
  const createIdleApi = (test: TestContext) => {
    const { engine, log } = running;
    const access = { allowed_networks: ['127.0.0.0/8'], trust_proxy_headers: false, tokens: [] };
    const api = createApi({
      host: machineNodeHost,
      ...withoutFeatures,
      engine,
      log,
      clock: running.clock,
      logger: pino({ level: 'silent' }),
      access: () => access,
    });
    test.after(() => api.close());
    return api;
  };

  for (const [title, address, code] of [
    ['a host name', 'localhost:8080', 'api-listen-address-invalid'],
    ['an address of another machine', '192.0.2.1:0', 'api-address-not-available'],
  ] as const) {
    it(`reports ${title} with a remedy`, async (test) => {
      const api = createIdleApi(test);
      await assert.rejects(listenApi(api, address), (error: unknown) => {
        assert(error instanceof ListenError);
        assert.deepEqual([error.code, error.listener, error.message.includes(address)], [code, 'api', true]);
        assert.match(error.remedy, /api\.address/);
        return true;
      });
    });
  }

  it('reports a port in use with a remedy', async (test) => {
    const other = createServer().listen(0, '127.0.0.1');
    await new Promise((resolve) => other.once('listening', resolve));
    test.after(() => void other.close());
    const { port } = other.address() as { port: number };
    const api = createIdleApi(test);
    await assert.rejects(listenApi(api, `127.0.0.1:${port}`), {
      code: 'api-address-in-use',
      message: `the API cannot listen on 127.0.0.1:${port}: address already in use`,
      remedy: 'stop the other program (`ss -lntp` shows it), or set api.address to another address or port',
    });
  });

  it('listens on every address when none is configured', async (test) => {
    const api = createIdleApi(test);
    const port = await listenApi(api, ':0');
    assert.equal((await ask(port, 'GET', '/live')).status, 200);
    const { address } = api.server.address() as AddressInfo;
    assert(['::', '0.0.0.0'].includes(address), address);
  });
});
