/** The real API with the tokens of an issuer that the tests control. */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import { WebSocket } from 'ws';
import type { ErrorBody } from '../../src/api/http/errors.ts';
import { apiLimits } from '../../src/api/http/limits.ts';
import { fetchKeys } from '../../src/inputs/issuers/fetch-keys.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { a, app, b, oneDomain, unchecked } from '../support/given.ts';
import { bearer, type RunOptions, runApi, start } from '../support/running-api.ts';
import { createIssuer, createSigningKey, encodedPart, signToken } from '../support/token-issuer.ts';

const key = createSigningKey('first');
const stranger = createSigningKey('stranger');
const now = start / 1_000;
const admin = { name: 'root', role: 'admin', kind: 'human', token: 'secret-of-the-admin-0123456789' } as const;
type Body = ErrorBody & { name: string; role: string; keys_error?: string; change: { id: string } };

async function serveIssuer(context: TestContext, ...keys: Parameters<typeof createIssuer>[1][]) {
  const issuer = createIssuer('', ...keys);
  const server = createServer(issuer.respond).listen(0, '127.0.0.1');
  context.after(() => server.close());
  await once(server, 'listening');
  issuer.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return issuer;
}

async function withRule(context: TestContext, options: Partial<RunOptions> = {}) {
  const issuer = await serveIssuer(context, key);
  const api = await runApi(context, { configuration: oneDomain([a, b], {}, unchecked), tokens: [admin], intent: true, ...options });
  const ask = (token: string, method: string, path: string, body?: unknown, headers = {}) =>
    api.ask<Body>(method, path, { body, headers: { ...bearer(token), ...headers } });
  const rule = { issuer: issuer.url, audience: 'gslb', claims: [{ name: 'groups', value: 'sre' }], role: 'operator', kind: 'human' };
  const trust = (name: string, more: object = {}) => ask(admin.token, 'PUT', `/token-rules/${name}`, { ...rule, ...more });
  const claims = {
    iss: issuer.url,
    aud: 'gslb',
    sub: 'u-1',
    exp: now + 600,
    groups: ['all', 'sre'],
    email: 'kim@example.com',
    email_verified: true,
  };
  const tokenWith = (more: object = {}, header: object = {}, signer = key) => signToken(signer, { ...claims, ...more }, header);
  const identify = async (token: string) => (await ask(token, 'GET', '/identity')).body;
  const block = (method: string, name: string) => ask(admin.token, method, `/blocked-subjects/${encodeURIComponent(name)}`);
  const { status, body } = await trust('sre');
  assert.deepEqual([status, body.keys_error], [200, undefined]);
  return { ...api, issuer, ask, trust, claims, tokenWith, identify, block };
}

const override = ['PUT', `/overrides/${app}/${a}`, { action: 'drain', reason: 'test' }] as const;

test('rejects each bad token with its cause', async (context) => {
  const { ask, tokenWith, claims, issuer } = await withRule(context);
  const elsewhere = await serveIssuer(context, stranger);
  const hmacContent = `${encodedPart({ alg: 'HS256', kid: 'first' })}.${encodedPart(claims)}`;
  const [header, , signature] = tokenWith().split('.');
  const table: readonly (readonly [token: string, cause: RegExp])[] = [
    [tokenWith({ exp: now - 60 }), /^the token expired at 2026-11-21T03:11:00/],
    [tokenWith({ nbf: now + 61 }), /^the token is not valid before 2026-11-21T03:13:01/],
    [tokenWith({ groups: Array(2_000).fill('sre'), more: 'x'.repeat(1_000) }), /^the token exceeds 16 KiB/],
    [tokenWith({ exp: undefined }), /no valid claim exp/],
    [tokenWith({ exp: 1e300 }), /no valid claim exp/],
    [tokenWith({ sub: '' }), /no valid claim sub/],
    [tokenWith({ iss: `${issuer.url}/` }), /no rule trusts the issuer "http:.*\/"/],
    [tokenWith({ iss: elsewhere.url }, {}, stranger), /no rule trusts the issuer/],
    [tokenWith({ aud: ['wiki'] }), /no rule of the issuer has the audience \["wiki"\]/],
    [tokenWith({ aud: undefined }), /^the token has no claim aud/],
    [`${encodedPart({ alg: 'none' })}.${encodedPart(claims)}.`, /not signed/],
    [
      `${hmacContent}.${createHmac('sha256', JSON.stringify(key.jwk)).update(hmacContent).digest('base64url')}`,
      /symmetric algorithm "HS256"/,
    ],
    [tokenWith({}, { alg: 'XY1' }), /unknown algorithm "XY1"/],
    [tokenWith({}, { typ: 'logout+jwt' }), /has the type "logout\+jwt"/],
    [tokenWith({}, { jwk: stranger.jwk, jku: `${elsewhere.url}/keys` }, stranger), /unknown key "stranger"$/],
    [tokenWith({}, { kid: 'first' }, stranger), /signature of the token is not valid/],
    [`${header}.${encodedPart({ ...claims, sub: 'u-2' })}.${signature}`, /signature of the token is not valid/],
    [`${header}.${encodedPart(null)}.${signature}`, /no rule trusts the issuer none/],
    [
      tokenWith({ groups: ['sre-interns', ['sre']] }),
      /^no rule matches the claims of kim@example.com#[0-9a-f]{16}: groups is \["sre-interns",\["sre"\]\]$/,
    ],
    [tokenWith({ groups: undefined }), /: groups is missing$/],
    [tokenWith({ groups: undefined, _claim_names: { groups: 'src1' } }), /has left the groups out/],
  ];
  for (const [token, cause] of table) {
    const { status, body, headers } = await ask(token, 'GET', '/identity');
    assert.match(body.error, cause);
    assert.deepEqual([status, body.reason], [401, 'token-rejected']);
    assert.match(String(headers['www-authenticate']), /invalid_token/);
  }
  assert.deepEqual(elsewhere.requests, []);
});

test('accepts each family of algorithms, clocks that differ by less than a minute, and a token without a key id', async (context) => {
  const { issuer, tokenWith, identify } = await withRule(context);
  issuer.keys = [stranger, key, createSigningKey('r', 'RS256'), createSigningKey('p', 'PS256'), createSigningKey('e', 'EdDSA')];
  const tokens = [
    ...issuer.keys.map((signer) => tokenWith({}, {}, signer)),
    tokenWith({}, { kid: undefined, typ: 'at+jwt' }),
    tokenWith({ exp: now - 59, nbf: now + 60, aud: ['wiki', 'gslb'] }),
  ];
  for (const token of tokens) assert.equal((await identify(token)).role, 'operator');
});

test('applies the rule with the highest role whose claims all match, with its limits', async (context) => {
  const { trust, tokenWith, identify, ask } = await withRule(context);
  await trust('all', { claims: [{ name: 'groups', value: 'all' }], role: 'viewer' });
  await trust('a-team', { claims: [{ name: '/k8s.io~1x/id', value: '7' }], services: ['other.example.com'] });
  await trust('chief', {
    claims: [
      { name: 'email', value: 'ada@example.com' },
      { name: 'groups', value: 'sre' },
    ],
    role: 'admin',
  });
  const roleWith = async (claims: object) => (await identify(tokenWith(claims))).role;
  assert.equal(await roleWith({ groups: 'all' }), 'viewer');
  assert.equal(await roleWith({ email: 'ada@example.com' }), 'admin');
  assert.equal(await roleWith({ email: 'ada@example.com', groups: ['all'] }), 'viewer');
  assert.equal(await roleWith({ email: 'ada@example.com', email_verified: false }), 'operator');
  assert.equal((await ask(tokenWith({ groups: [], 'k8s.io/x': { id: 7 } }), ...override)).body.reason, 'token-limited');
  assert.equal((await ask(tokenWith({ 'k8s.io/x': { id: 7 } }), ...override)).status, 200);
});

test('joins the services of rules that are otherwise alike, and names the rules in a rejection', async (context) => {
  const { trust, tokenWith, ask } = await withRule(context);
  const team = (name: string, service: string, actions: readonly string[]) =>
    trust(name, { claims: [{ name: 'groups', value: name }], services: [service], actions });
  await team('a', 'a.example.com', ['drains', 'servers']);
  await team('b', app, ['servers', 'drains']);
  await team('c', app, ['servers']);
  assert.equal((await ask(tokenWith({ groups: ['a', 'b'] }), ...override)).status, 200);
  const { error } = (await ask(tokenWith({ groups: ['a', 'c'] }), ...override)).body;
  assert.match(error, /changes only a.example.com \(applied rules: a; matching but not applied: c\)$/);
});

test('names a matching rule whose keys are missing, although another rule has verified the token', async (context) => {
  const { trust, tokenWith, identify } = await withRule(context);
  const failing = Object.assign(await serveIssuer(context, key), { status: 503 });
  await trust('dev', { claims: [{ name: 'groups', value: 'dev' }], keys_url: `${failing.url}/keys` });
  assert.match(
    (await identify(tokenWith({ groups: ['dev'] }))).error,
    /^the rule dev matches the token, but this node cannot fetch the keys/,
  );
  assert.match((await identify(tokenWith({ groups: ['qa'] }))).error, /^no rule matches/);
});

test('lists a rule with services', async (context) => {
  const { trust, ask } = await withRule(context);
  await trust('sre', { services: ['*.Shop.example.com'] });
  const { status, body } = await ask(admin.token, 'GET', '/tokens');
  assert.deepEqual([status, Object(body).rules?.[0].services], [200, ['*.shop.example.com']]);
});

test('rejects a rule without a claim, with keys over plain HTTP, or with limits that have no effect', async (context) => {
  const { trust } = await withRule(context);
  const errorOf = async (rule: object) => (await trust('bad', rule)).body.error;
  assert.match(await errorOf({ claims: [] }), /body.claims: expected at least one claim/);
  assert.match(await errorOf({ claims: [{ name: 'aud', value: 'gslb' }] }), /other than iss and aud/);
  for (const field of ['issuer', 'keys_url'])
    assert.match(await errorOf({ [field]: 'http://id.invalid', role: 'none' }), /expected an https URL/);
  assert.match(await errorOf({ role: 'admin', services: [app] }), /no other role can be limited/);
});

test('keeps the keys of two rules with one issuer apart', async (context) => {
  const { trust, tokenWith, identify } = await withRule(context);
  await trust('other-cluster', { keys_url: `${(await serveIssuer(context, stranger)).url}/keys`, role: 'admin' });
  assert.equal((await identify(tokenWith())).role, 'operator');
  assert.equal((await identify(tokenWith({}, {}, stranger))).role, 'admin');
});

test('blocks a subject under any label, and no operator undoes a block or a rule', async (context) => {
  const { ask, tokenWith, identify, block, issuer, trust } = await withRule(context);
  const { name } = await identify(tokenWith());
  const renamed = tokenWith({ email_verified: false, preferred_username: 'root\n' });
  assert.equal((await identify(renamed)).name, name.replace('kim@example.com', 'root?'));
  assert.match((await block('PUT', 'kim@example.com')).body.error, /does not identify a subject/);
  assert.match((await ask(admin.token, 'PUT', '/blocked-subjects/u-1?issuer=https://typo.invalid')).body.error, /no rule has the issuer/);
  const changes = [await ask(admin.token, 'PUT', `/blocked-subjects/u-1?issuer=${issuer.url}`), await trust('sre')];
  assert.match((await identify(renamed)).error, /is blocked/);
  for (const { body } of changes)
    assert.equal((await ask(tokenWith({ sub: 'u-2' }), 'POST', `/changes/${body.change.id}/undo`, {})).body.reason, 'final-change');
  await block('DELETE', name);
  assert.equal((await identify(tokenWith())).name, name);
});

test('ends a stream at the expiry, at a block, and when its rule changes or is removed', async (context) => {
  const { port, clock, tokenWith, identify, block, trust, ask } = await withRule(context);
  const endings: readonly (() => unknown)[] = [
    async () => block('PUT', (await identify(tokenWith({ sub: '0' }))).name),
    () => clock.moveTo(clock.now() + apiLimits.tokenClockSkewMs / 2),
    () => trust('sre', { role: 'viewer' }),
    () => ask(admin.token, 'DELETE', '/token-rules/sre'),
  ];
  for (const [index, end] of endings.entries()) {
    const token = tokenWith({ sub: String(index), ...(index === 1 && { exp: now - 30 }) });
    const socket = new WebSocket(`ws://127.0.0.1:${port}/api/v1/events/stream`, { headers: bearer(token) });
    await once(socket, 'open');
    const closed = once(socket, 'close');
    await end();
    await clock.moveTo(clock.now() + apiLimits.streamAccessMs);
    assert.match(String((await closed)[1]), /access/);
  }
});

test('rejects changes and streams from the page of another site', async (context) => {
  const { ask, tokenWith, port } = await withRule(context);
  const table: readonly (readonly [headers: object, status: number])[] = [
    [{}, 200],
    [{ origin: 'https://gslb.example.com' }, 200],
    [{ origin: 'https://gslb.example.com', host: '127.0.0.1', 'x-forwarded-host': 'gslb.example.com' }, 200],
    [{ origin: 'https://gslb.example.com', host: '127.0.0.1', 'sec-fetch-site': 'same-origin' }, 200],
    [{ origin: 'http://gslb.example.com', 'sec-fetch-site': 'cross-site' }, 403],
    [{ 'sec-fetch-site': 'same-site' }, 403],
    [{ origin: 'https://wiki.example.com' }, 403],
    [{ origin: 'https://gslb.example.com:8443' }, 403],
    [{ origin: 'null' }, 403],
  ];
  for (const [headers, status] of table)
    assert.equal((await ask(tokenWith(), ...override, { host: 'gslb.example.com', ...headers })).status, status, JSON.stringify(headers));
  const origin = 'https://wiki.example.com';
  assert.equal((await ask(admin.token, ...override, { origin })).status, 200);
  const socket = new WebSocket(`ws://127.0.0.1:${port}/api/v1/events/stream`, { headers: bearer(tokenWith()), origin });
  await assert.rejects(once(socket, 'open'), /403/);
});

test('an ended token does not use up the rate limit of its address', async (context) => {
  const { api, ask, tokenWith, identify } = await withRule(context);
  const secret = 's'.repeat(40);
  await ask(admin.token, 'POST', '/tokens', { name: 'ci', role: 'viewer', kind: 'tool', secret });
  await ask(admin.token, 'DELETE', '/tokens/ci');
  for (const token of [tokenWith({ exp: now - 100 }), secret]) {
    for (let count = 0; count < apiLimits.requestsAtOnce; count++) await api.inject({ url: '/api/v1/identity', headers: bearer(token) });
    assert.equal((await identify(token)).reason, 'too-many-requests');
  }
  assert.equal((await identify('a guess')).reason, 'token-unknown');
});

test('fetches keys for an unknown one at most every 10 s, and keeps them while the provider fails', async (context) => {
  const { issuer, clock, tokenWith, identify, trust } = await withRule(context);
  const rotated = tokenWith({}, {}, stranger);
  for (let count = 0; count < 5; count++) await identify(rotated);
  assert.equal(issuer.requests.filter((path) => path === '/keys').length, 2);
  Object.assign(issuer, { keys: [stranger], status: 503 });
  await clock.moveTo(clock.now() + 10_000);
  assert.match((await identify(rotated)).error, /cannot fetch the keys of its issuer/);
  assert.equal((await identify(tokenWith())).role, 'operator');
  issuer.status = 200;
  for (const [discovery, cause] of [
    [{ issuer: 'https://id.invalid' }, /calls itself "https:\/\/id.invalid"/],
    [{ jwks_uri: 'file:///keys' }, /jwks_uri is no https URL/],
    [{ jwks_uri: `${issuer.url}/.well-known/openid-configuration` }, /is no key set/],
  ] as const) {
    issuer.discovery = discovery;
    assert.match((await trust('sre')).body.keys_error ?? '', cause);
  }
  issuer.discovery = {};
  await clock.moveTo(clock.now() + 10_000);
  assert.equal((await identify(rotated)).role, 'operator');
  assert.match((await identify(tokenWith())).error, /unknown key "first"$/);
});

test('accepts a static token that looks like a JWT, and only static tokens with unconfirmed data', async (context) => {
  const token = signToken(stranger, {});
  const { identify, tokenWith } = await withRule(context, { tokens: [admin, { ...admin, name: 'old', token }], isUnconfirmed: () => true });
  assert.equal((await identify(token)).name, 'old');
  assert.match((await identify(tokenWith())).error, /may lack blocks/);
});

test('ignores a JWT on a node without tokens and rules', async (context) => {
  const { ask } = await runApi(context, { configuration: oneDomain([a], {}, unchecked), intent: true });
  assert.equal((await ask<Body>('GET', '/identity', { headers: bearer(signToken(key, {})) })).body.name, 'local');
});

test('fetches keys through the proxy of the environment, only from a verified server, and never from http for an https issuer', async (context) => {
  const [cert, tlsKey] = ['crt', 'key'].map((ending) => readFileSync(new URL(`../fixtures/tls/valid.${ending}`, import.meta.url), 'utf8'));
  const issuer = createIssuer('https://checks.example', key);
  const server = createTlsServer({ cert, key: tlsKey }, issuer.respond);
  const portOf = (listener: typeof server | typeof proxy): number => (listener.address() as AddressInfo).port;
  const proxy = createServer().on('connect', (_request, client) => {
    const upstream = connect(portOf(server), '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    for (const socket of [client, upstream]) socket.on('error', () => {}).pipe(socket === client ? upstream : client);
  });
  for (const listener of [server, proxy]) {
    context.after(() => listener.close());
    await once(listener.listen(0, '127.0.0.1'), 'listening');
  }
  const host = { ...machine, env: { https_proxy: `http://127.0.0.1:${portOf(proxy)}` } };
  const fetchWith = (ca?: string) => fetchKeys(host, { issuer: issuer.url, ca }, new AbortController().signal);
  assert.deepEqual(await fetchWith(cert), { keys: [key.jwk] });
  await assert.rejects(fetchWith(), /openid-configuration: .*certificate.*--issuer-ca/);
  issuer.discovery = { jwks_uri: `http://127.0.0.1:${portOf(proxy)}/keys` };
  await assert.rejects(fetchWith(cert), /jwks_uri is no https URL/);
});
