/** Requests through a proxy on this host, real or claimed: they reach nothing that requires a token or this host. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { describe, it } from 'node:test';
import { promisify } from 'node:util';
import { apiLimits } from '../../src/api/http/limits.ts';
import { a, app, b, oneDomain, unchecked } from '../support/given.ts';
import { ask, assertError, bearer, runApi } from '../support/running-api.ts';
import { consume } from '../support/running-stream.ts';
import { proxyKinds, runProxy, runSilentProxy } from './forwarding-proxy.ts';

const configuration = oneDomain([a, b], {}, unchecked);
const target = `/overrides/${app}/${a}`;
const body = { action: 'drain', reason: 'x' };
const secret = 'olga-0123456789abcdef';
const tokens = [{ name: 'olga', role: 'operator', kind: 'human', token: secret }] as const;
const needed = [
  'no API tokens are configured, so remote clients, proxies and service accounts have read-only access',
  'configure api.tokens and send a token (Authorization: Bearer TOKEN), or send the request from this host as root, without a proxy',
] as const;

describe('client behind a local proxy without tokens', () => {
  for (const [kind, adds] of Object.entries(proxyKinds)) {
    it(`has read-only access (${kind})`, async (test) => {
      const { port, log } = await runApi(test, { configuration });
      const before = log.end.position;
      const proxy = await runProxy(test, port, adds);
      for (const headers of [{}, { 'x-forwarded-for': '127.0.0.1' }]) {
        assertError(await ask(proxy, 'PUT', target, { body, headers }), 403, 'tokens-needed', ...needed);
        assertError(await ask(proxy, 'POST', '/config/reload', { headers }), 403, 'tokens-needed', ...needed);
        assert.equal((await ask(proxy, 'GET', '/overrides', { headers })).status, 200);
      }
      assert.equal(log.end.position, before);
      assert.equal((await ask(port, 'PUT', target, { body })).status, 200, 'a local client has full access');
    });
  }

  it('has read-only access if the proxy adds no header', async (test) => {
    const { port, log } = await runApi(test, { configuration });
    const before = log.end.position;
    const proxy = await runSilentProxy(test, port);
    assertError(await ask(proxy, 'PUT', target, { body }), 403, 'tokens-needed', ...needed);
    assert.equal(log.end.position, before);
  });

  const isRoot = process.getuid?.() === 0;
  it('has read-only access if the proxy can be recognized only by its user', { skip: !isRoot && 'needs root' }, async (test) => {
    const { port, log } = await runApi(test, { configuration });
    const before = log.end.position;
    const url = `http://127.0.0.1:${port}/api/v1${target}`;
    const asked = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const program = `fetch(${JSON.stringify(url)}, ${JSON.stringify(asked)}).then(({ status }) => process.stdout.write(String(status)))`;
    const askAs = async (uid: number) => (await promisify(execFile)(process.execPath, ['-e', program], { uid, cwd: '/' })).stdout;
    const wwwData = 33;
    assert.equal(await askAs(wwwData), '403');
    assert.equal(log.end.position, before);
    assert.equal(await askAs(1000), '200');
  });

  it('has read-only access if the proxy is trusted', async (test) => {
    const { port } = await runApi(test, { configuration, trustProxyHeaders: true });
    for (const headers of [{ 'x-forwarded-for': '127.0.0.1' }, { 'x-forwarded-for': '::1' }, { 'x-forwarded-for': '[::1]:1234' }]) {
      assertError(await ask(port, 'PUT', target, { body, headers }), 403, 'tokens-needed', ...needed);
    }
  });
});

describe('trusted proxy with tokens', () => {
  const networks = ['127.0.0.0/8', '192.0.2.0/24', '2001:db8::/32'];
  const settings = { configuration, tokens, networks, trustProxyHeaders: true };

  it('a client that claims to be local needs a token', async (test) => {
    const { port } = await runApi(test, settings);
    const proxy = await runProxy(test, port, proxyKinds.appending);
    for (const forged of ['127.0.0.1', '::1', '192.0.2.7']) {
      const answer = await ask<{ reason: string }>(proxy, 'PUT', target, { body, headers: { 'x-forwarded-for': forged } });
      assert.equal(answer.body.reason, 'token-missing');
    }
  });

  it('a forwarded address can contain a port', async (test) => {
    const { port, engine } = await runApi(test, settings);
    for (const [forwardedFor, address] of [
      ['192.0.2.7:51234', '192.0.2.7'],
      ['203.0.113.9:1, "[2001:db8::1]:443"', '2001:db8::1'],
    ] as const) {
      const headers = { ...bearer(secret), 'x-forwarded-for': forwardedFor };
      assert.equal((await ask(port, 'PUT', target, { body, headers })).status, 200, forwardedFor);
      assert.equal([...(engine.state.overrides.get(app)?.values() ?? [])][0]?.actor?.address, address);
    }
  });

  it('token guesses are limited by the address that the proxy reports, without effect on other clients', async (test) => {
    const { port } = await runApi(test, settings);
    const proxy = await runProxy(test, port, proxyKinds.appending);
    const from = '127.0.0.2';
    let guesses = 0;
    for (let status = 401; status === 401; guesses += 1) {
      const headers = { ...bearer(`guess-${guesses}`), 'x-forwarded-for': `192.0.2.${100 + guesses}` };
      status = (await ask(proxy, 'GET', '/overrides', { from, headers })).status;
    }
    assert.equal(guesses - 1, Math.ceil(apiLimits.requestsAtOnce / (apiLimits.unknownTokenCost + 1)));
    assert.equal((await ask(proxy, 'GET', '/overrides', { from })).status, 429);
    assert.equal((await ask(proxy, 'GET', '/overrides', { from, headers: bearer(secret) })).status, 200);
    assert.equal((await ask(proxy, 'GET', '/overrides', { from: '127.0.0.3' })).status, 401);
  });

  it('the event stream requires a token', async (test) => {
    const { port } = await runApi(test, settings);
    const refused = (headers: Readonly<Record<string, string>>) =>
      assert.rejects(consume(`ws://127.0.0.1:${port}/api/v1/events/stream`, { headers }).opened);
    await refused({ 'x-forwarded-for': '127.0.0.1' });
    await refused({ 'x-forwarded-for': '192.0.2.7, 203.0.113.9', ...bearer(secret) });
  });
});
