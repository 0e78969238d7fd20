/** Vantage points over real HTTP: votes on failed checks, mass failures, and nodes that hang, lie, or reject the token. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { pino } from 'pino';
import type { Token } from '../../src/api/http/authentication.ts';
import type { DataOf } from '../../src/events/event.ts';
import type { VantagePointSettings } from '../../src/events/settings/vantage-points.ts';
import type { CheckTarget } from '../../src/inputs/health/check.ts';
import { subscribeToCheckConnections } from '../../src/inputs/health/connection/check-connections.ts';
import { probeLimits } from '../../src/inputs/health/probe.ts';
import { createVantagePoints } from '../../src/inputs/health/servers/vantage-points.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { app, oneDomain } from '../support/given.ts';
import { bearer, runApi, start } from '../support/running-api.ts';
import { until } from '../support/until.ts';

const secret = 'a-token-for-probes';
const tokens: readonly Token[] = [{ name: 'overwatch-1', role: 'probe', kind: 'tool', token: secret }];
const configuration = oneDomain(['192.0.2.1'], {}, { overwatch: { server_networks: ['127.0.0.0/8'] } });

async function serve(test: TestContext, respond: RequestListener): Promise<number> {
  const server = createServer(respond).listen(0, '127.0.0.1');
  test.after(() => {
    server.closeAllConnections();
    server.close();
  });
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

const pointAt = (name: string, port: number, more: Partial<VantagePointSettings> = {}): VantagePointSettings => {
  return { name, url: `http://127.0.0.1:${port}`, token: secret, send_secrets: false, ...more };
};

const checkOf = (port: number, more: Partial<CheckTarget> = {}): CheckTarget => ({
  type: 'http',
  address: '127.0.0.1',
  port,
  timeoutMs: 5_000,
  path: '/health',
  method: 'GET',
  headers: {},
  expectedStatus: [[200, 299]],
  verifyTls: true,
  ...more,
});

/** Vantage points of an overwatch, with the votes that they recorded. */
function open(test: TestContext, settings: readonly VantagePointSettings[]) {
  const clock = virtualClock(start);
  const recorded: DataOf<'vote.recorded'>[] = [];
  const waiting: { readonly count: number; readonly resolve: () => void }[] = [];
  const points = createVantagePoints(machine, {
    clock,
    logger: pino({ level: 'silent' }),
    settings: () => settings,
    record(events) {
      recorded.push(...events.map(({ data }) => data));
      for (const { count, resolve } of waiting) if (recorded.length >= count) resolve();
    },
  });
  test.after(() => points.stop());
  return {
    clock,
    points,
    recorded,
    repeat: (target: CheckTarget, port = target.port) => points.repeat(target, [{ service: app, address: target.address, port }]),
    votes: (count: number) => new Promise<void>((resolve) => waiting.push({ count, resolve })),
  };
}

describe('vantage points', () => {
  it('repeat the same check', async (test) => {
    const seen: (string | undefined)[] = [];
    const healthy = await serve(test, ({ method, url, headers }, response) => {
      seen.push(method, url, headers.host);
      response.end('all is well');
    });
    const failing = await serve(test, (_request, response) => response.writeHead(503).end());
    const { port } = await runApi(test, { configuration, tokens });
    const { repeat, votes, recorded } = open(test, [pointAt('va', port)]);
    repeat(checkOf(healthy, { path: '/up', method: 'POST', host: 'app.internal', expectedBody: 'well' }));
    await votes(1);
    repeat(checkOf(healthy, { expectedBody: 'ill' }));
    await votes(2);
    repeat(checkOf(failing));
    await votes(3);
    assert.deepEqual(
      recorded.map(({ votes: [vote] }) => vote),
      [
        { site: 'va', ok: true, error: null },
        { site: 'va', ok: false, error: 'body does not contain "ill"' },
        { site: 'va', ok: false, error: 'status 503, expected 200-299' },
      ],
    );
    assert.deepEqual(seen.slice(0, 3), ['POST', '/up', 'app.internal']);
  });

  it('are awaited only until a majority confirms the failure', async (test) => {
    const held: ServerResponse[] = [];
    const port = await serve(test, (_request, response) => held.push(response));
    const { repeat, recorded, clock } = open(test, [pointAt('va', await serve(test, () => {})), pointAt('ny', port)]);
    const votesAfterSecond = () => clock.moveTo(clock.now() + 1_000).then(() => recorded[0]?.votes);
    repeat(checkOf(port));
    await until(() => held.length === 1);
    assert.equal(await votesAfterSecond(), undefined);
    held[0]?.end(JSON.stringify({ results: [{ ok: false, error: 'status 503' }] }));
    assert.deepEqual(await until('the votes', votesAfterSecond), [
      { site: 'va', ok: null, error: 'no response before the majority' },
      { site: 'ny', ok: false, error: 'status 503' },
    ]);
  });

  it('return the source ports of their checks, which the overwatch publishes for agents', async (test) => {
    const [published, seen]: [number[], unknown[]] = [[], []];
    test.after(subscribeToCheckConnections(({ sourcePort }) => published.push(sourcePort)));
    const server = await serve(test, ({ socket }, response) => response.end(String(seen.push(socket.remotePort))));
    const { repeat, votes } = open(test, [pointAt('va', (await runApi(test, { configuration, tokens })).port)]);
    repeat(checkOf(server));
    await votes(1);
    // By the vantage point and by the overwatch, which share this process.
    assert.deepEqual(published, [seen[0], seen[0]]);
  });

  it('repeat each part of a check, and give one vote', async (test) => {
    const healthy = await serve(test, (_request, response) => response.end());
    const failing = await serve(test, (_request, response) => response.writeHead(503).end());
    const { port } = await runApi(test, { configuration, tokens });
    const { repeat, votes, recorded } = open(test, [pointAt('va', port)]);
    for (const needed of [1, 2]) {
      repeat(checkOf(healthy, { parts: { needed, checks: [checkOf(failing, { name: 'db' }), checkOf(healthy)] } }));
      await votes(needed);
    }
    assert.deepEqual(
      recorded.map(({ votes: [vote] }) => vote),
      [
        { site: 'va', ok: true, error: null },
        { site: 'va', ok: false, error: '1 of 2 checks failed: db: status 503, expected 200-299' },
      ],
    );
  });

  it('are used over TLS, if their certificate is valid', async (test) => {
    const fixture = (name: string) => fileURLToPath(new URL(`../fixtures/tls/${name}`, import.meta.url));
    const [cert_path, key_path] = [fixture('valid.crt'), fixture('valid.key')];
    const healthy = await serve(test, (_request, response) => response.end());
    const { port } = await runApi(test, { configuration, tokens, tls: { cert_path, key_path } });
    const url = `https://127.0.0.1:${port}`;
    const { repeat, votes, recorded } = open(test, [pointAt('va', port, { url, ca_path: cert_path }), pointAt('ny', port, { url })]);
    repeat(checkOf(healthy));
    await votes(1);
    assert.deepEqual(recorded[0]?.votes, [
      { site: 'va', ok: true, error: null },
      { site: 'ny', ok: null, error: 'certificate self-signed' },
    ]);
  });

  it('receive no secrets without permission, and then have no vote', async (test) => {
    const seen: unknown[] = [];
    const healthy = await serve(test, ({ headers }, response) => {
      seen.push(headers['x-key']);
      response.end();
    });
    const { port } = await runApi(test, { configuration, tokens });
    const { repeat, votes, recorded } = open(test, [pointAt('va', port), pointAt('ny', port, { send_secrets: true })]);
    repeat(checkOf(healthy, { headers: { 'X-Key': 'a secret' } }));
    await votes(1);
    assert.deepEqual(
      recorded[0]?.votes.map(({ ok }) => ok),
      [null, true],
    );
    assert.match(recorded[0]?.votes[0]?.error ?? '', /send_secrets/);
    assert.deepEqual(seen, ['a secret']);
  });

  it('get few requests when 10,000 servers fail at once', async (test) => {
    const healthy = await serve(test, (_request, response) => response.end());
    let requests = 0;
    const { port } = await runApi(test, {
      configuration,
      tokens,
      routes: (api) => void api.addHook('onRequest', async () => void (requests += 1)),
    });
    const { repeat, votes, recorded } = open(test, [pointAt('va', port)]);
    const servers = 10_000;
    // The check of every server is another one, at the same port.
    for (let index = 0; index < servers; index += 1) repeat(checkOf(healthy, { path: `/${index}` }), index + 1);
    await votes(servers);
    assert.equal(new Set(recorded.map((vote) => vote.port)).size, servers);
    assert.ok(requests <= 4 + Math.ceil(servers / probeLimits.probesMax), `${requests} requests`);
  });
});

describe('a vantage point has no vote', () => {
  const cases: readonly (readonly [name: string, respond: RequestListener, error: RegExp])[] = [
    ['if it hangs', () => {}, /^no response within 5s100ms$/],
    ['if it closes the connection', ({ socket }) => void socket.destroy(), /^connection reset$/],
    ['if it sends another number of results', (_request, response) => void response.end('{"results":[]}'), /not that of an opengslb node/],
    ['if it sends no JSON', (_request, response) => void response.end('<html>'), /not that of an opengslb node/],
    ['if it sends too much', (_request, response) => void response.end(Buffer.alloc(2 * probeLimits.bytesMax, ' ')), /^response too long$/],
  ];
  for (const [name, respond, error] of cases) {
    it(`${name}, and is not used until it responds again`, async (test) => {
      let [requests, isFaulty] = [0, true];
      const good = await runApi(test, { configuration, tokens });
      const healthy = await serve(test, (_request, response) => response.end());
      const faulty = await serve(test, (request, response) => {
        requests += 1;
        if (isFaulty) respond(request, response);
        else response.end('{"results":[]}');
      });
      const { clock, points, repeat, votes, recorded } = open(test, [pointAt('bad', faulty), pointAt('good', good.port)]);
      repeat(checkOf(healthy, { timeoutMs: 100 }));
      await votes(1);
      repeat(checkOf(healthy));
      await votes(2);
      for (const { votes: both } of recorded) {
        assert.deepEqual(
          both.map(({ ok }) => ok),
          [null, true],
        );
        assert.match(both[0]?.error ?? '', error);
      }
      assert.equal(requests, 1);
      assert.match(points.status()[0]?.error ?? '', error);
      isFaulty = false;
      points.start();
      await clock.moveTo(start + 15_000);
      await until(() => points.status()[0]?.error === null, { pause: 0 });
      assert.equal(requests, 2);
    });
  }

  it('after an error, until it is tested again 15 s later', async (test) => {
    const held: ServerResponse[] = [];
    const port = await serve(test, (_request, response) => void held.push(response));
    const { clock, points } = open(test, [pointAt('va', port)]);
    points.start();
    const requests = async (count: number) => {
      await until(() => held.length >= count, { pause: 0 });
    };
    await requests(1);
    await clock.moveTo(start + 1_000);
    held[0]?.writeHead(503).end();
    await until(() => points.status()[0]?.error !== null, { pause: 0 });
    await clock.moveTo(start + 15_000);
    await requests(2);
  });

  it('if it rejects the token, which the test at the start finds', async (test) => {
    const { port } = await runApi(test, { configuration, tokens });
    const { points } = open(test, [pointAt('va', port, { token: 'another-token-for-probes' })]);
    points.start();
    await until(() => points.status()[0]?.error !== null, { pause: 0 });
    assert.equal(points.status()[0]?.error, 'HTTP status 401: unknown API token');
  });
});

describe('a token for probes', () => {
  it('gives access to nothing else', async (test) => {
    const { ask } = await runApi(test, { configuration, tokens });
    const headers = bearer(secret);
    assert.equal((await ask('POST', '/probes', { headers, body: { probes: [] } })).status, 200);
    for (const [method, path] of [
      ['GET', '/services'],
      ['GET', '/events'],
      ['POST', '/overwatch/validate'],
      ['POST', '/config/reload'],
    ] as const)
      assert.equal((await ask(method, path, { headers })).status, 403, path);
  });

  it('reaches only addresses that could be servers', async (test) => {
    let requests = 0;
    const inside = await serve(test, (_request, response) => void response.end(String((requests += 1))));
    const { ask } = await runApi(test, {
      configuration: oneDomain(['192.0.2.1'], {}, { overwatch: { server_networks: ['0.0.0.0/0'] } }),
      tokens,
    });
    const forged = ['127.0.0.1', '::ffff:127.0.0.1', '169.254.169.254', '0.0.0.0', '224.0.0.1', 'fd00:ec2::254', '::1'];
    const probes = forged.map((address) => ({ address, port: inside, timeout: '50ms' }));
    const { status, body } = await ask<{ results: { ok: unknown; error: string }[] }>('POST', '/probes', {
      headers: bearer(secret),
      body: { probes },
    });
    assert.equal(status, 200);
    assert.deepEqual(
      body.results.map(({ ok }) => ok),
      forged.map(() => null),
    );
    for (const { error } of body.results) assert.match(error, / is an? /);
    assert.equal(requests, 0);
  });

  it('cannot name files of the node, or names instead of addresses, or start more probes than the limit', async (test) => {
    const { ask } = await runApi(test, { configuration, tokens });
    const send = async (probes: readonly object[]) => (await ask('POST', '/probes', { headers: bearer(secret), body: { probes } })).status;
    const one = { address: '127.0.0.1', port: 9 };
    assert.equal(await send([{ ...one, client_key_path: '/etc/ssl/private/key.pem' }]), 400);
    assert.equal(await send([{ ...one, address: 'metadata.internal' }]), 400);
    assert.equal(await send(Array.from({ length: probeLimits.probesMax + 1 }, () => one)), 400);
    assert.equal(await send([{ ...one, headers: { a: 'x'.repeat(probeLimits.bytesMax) } }]), 413);
  });

  it('cannot occupy the node with slow servers', async (test) => {
    const held: ServerResponse[] = [];
    let all = () => {};
    const isFull = new Promise<void>((resolve) => {
      all = resolve;
    });
    const slow = await serve(test, (_request, response) => {
      held.push(response);
      if (held.length === probeLimits.runningMax) all();
    });
    const { ask } = await runApi(test, { configuration, tokens });
    const probes = Array.from({ length: probeLimits.probesMax }, () => ({ address: '127.0.0.1', port: slow, timeout: '30s' }));
    const send = (body: object) => ask<{ reason?: string }>('POST', '/probes', { headers: bearer(secret), body });
    const first = Array.from({ length: probeLimits.runningMax / probeLimits.probesMax }, () => send({ probes }));
    await isFull;
    const { status, body } = await send({ probes: probes.slice(0, 1) });
    assert.deepEqual([status, body.reason], [429, 'too-many-requests']);
    for (const response of held) response.end();
    for (const answer of await Promise.all(first)) assert.equal(answer.status, 200);
    assert.equal((await send({ probes: [] })).status, 200);
  });
});
