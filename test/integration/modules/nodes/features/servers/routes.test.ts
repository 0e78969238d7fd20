/** Servers over HTTP: register, change, dry run and deregister, and every rejection. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { serverOf } from '../../../../../../src/projections/servers/registry.ts';
import { a, a6, app, b, oneDomain, order, settingOverride, unchecked } from '../../../../../support/given.ts';
import { assertError, type RunningApi, runApi, start, startText } from '../../../../../support/running-api.ts';

const configuration = oneDomain([a, { address: '192.0.2.7', region: 'us', port: 81 }], {}, unchecked);
const servers = `/services/${app}/servers`;
const health = { status: 'healthy', decided_by: 'registration', since: startText, reason: 'registered, health checks are disabled' };
const shown = {
  service: app,
  address: b,
  port: 8080,
  region: 'eu',
  weight: 100,
  source: 'api',
  registered_at: startText,
  updated_at: startText,
  position: 4,
  health: { ...health, causes: [4] },
};
const body = { address: b, port: 8080, region: 'eu' };

/** Shared by requests that change nothing. */
let unchanged: RunningApi;
before(async () => {
  unchanged = await runApi(undefined, { configuration });
});
after(() => unchanged.close());

it('lists the servers of all services as those of each', async () => {
  const [all, ofOne] = [await unchanged.ask('GET', '/services/servers'), await unchanged.ask('GET', servers)];
  assert.deepEqual([all.status, all.body], [200, ofOne.body]);
});

describe('registering a server', () => {
  it('returns the server and adds it to DNS', async (test) => {
    const { ask } = await runApi(test, { configuration });
    const answer = await ask('POST', servers, { body });
    assert.deepEqual([answer.status, answer.body], [201, { ...shown, repeated: false }]);
    assert.deepEqual((await ask('GET', `${servers}/${b}:8080`)).body, shown);
    const { body: list } = await ask<{ servers: { address: string; source: string }[] }>('GET', servers);
    assert.deepEqual(
      list.servers.map(({ address, source }) => [address, source]),
      [
        [a, 'static'],
        ['192.0.2.7', 'static'],
        [b, 'api'],
      ],
    );
    const { body: answers } = await ask<{ families: { A: { variants: { addresses: string[] }[] } } }>('GET', `/services/${app}/answers`);
    assert(answers.families.A.variants.some(({ addresses }) => addresses.includes(b)));
  });

  it('accepts all fields of a server, and IPv6', async (test) => {
    const { ask } = await runApi(test, { configuration });
    const check = { type: 'https', address: b, path: '/up', interval: '5s', expected_status: [204, '200-299'] };
    const all = { ...body, address: '2001:DB8:0::1', weight: 3, host: 'app.internal:8443', health_check: check };
    const expected = { ...shown, address: a6, weight: 3, host: 'app.internal:8443', health_check: check };
    assert.deepEqual((await ask('POST', servers, { body: all })).body, { ...expected, repeated: false });
    assert.deepEqual((await ask('GET', `${servers}/[${a6}]:8080`)).body, expected);
  });

  it('has one effect for one idempotency key', async (test) => {
    const { ask, log } = await runApi(test, { configuration });
    const headers = { 'idempotency-key': 'k' };
    await ask('POST', servers, { body, headers });
    assert.deepEqual((await ask('POST', servers, { body, headers })).body, { ...shown, repeated: true });
    assert.equal(log.end.position, 4);
    assertError(
      await ask('POST', servers, { body }),
      ...([409, 'server-exists', `${b}:8080 of ${app} already exists`, 'update it, or deregister it first'] as const),
    );
  });

  it('returns the events and changes of a dry run without applying them', async () => {
    const { ask, log } = unchanged;
    const { status, body: dry } = await ask<{ events: unknown; changes: unknown[] }>('POST', `${servers}?dry_run=true`, { body });
    const data = { service: app, address: b, port: 8080, source: 'api', region: 'eu', weight: 100 };
    assert.deepEqual([status, dry.events, dry.changes.length], [200, [{ type: 'server.registered', data }], 1]);
    assert.equal(log.end.position, 3);
  });

  for (const [title, words, sentence] of [
    [
      'headers, which may contain secrets',
      { health_check: { headers: { x: 'y' } } },
      /^body\.health_check\.headers: headers are not accepted here/,
    ],
    ...(['ca_path', 'client_cert_path', 'client_key_path'] as const).map(
      (name) =>
        [`files of the node (${name})`, { health_check: { [name]: '/etc/passwd' } }, /files of the node are not accepted here/] as const,
    ),
    ['an invalid pattern', { health_check: { conditions: ['body matches ('] } }, /^body\.health_check\.conditions.0.*invalid pattern/],
    ['a missing port', { port: undefined }, /^body\.port: /],
    ['a host name as the address', { address: 'localhost' }, /^body\.address: expected an IP address/],
    ['an unknown field', { wieght: 1 }, /wieght/],
    ['a fractional weight', { weight: 0.5 }, /^body\.weight: /],
    ['a host with a line break', { host: 'a\r\nb' }, /^body\.host: expected a host name/],
    ['an interval that is too short', { health_check: { interval: '1ms' } }, /^body\.health_check\.interval: /],
  ] as const) {
    it(`rejects ${title}`, async () => {
      const { ask, log } = unchanged;
      const answer = await ask<{ error: string }>('POST', servers, { body: { ...body, ...words } });
      assert.equal(answer.status, 400);
      assert.match(answer.body.error, sentence);
      assert.equal(log.end.position, 3);
    });
  }

  it('returns the rejections of the engine', async () => {
    const { ask } = unchanged;
    for (const [path, words, code, reason] of [
      [servers, { region: undefined }, 422, 'unknown-region'],
      [servers, { region: 'mars' }, 422, 'unknown-region'],
      [servers, { health_check: { interval: '1s', timeout: '2s' } }, 422, 'check-inconsistent'],
      ['/services/other.example.com/servers', {}, 404, 'unknown-service'],
    ] as const) {
      const answer = await ask<{ reason: string }>('POST', path, { body: { ...body, ...words } });
      assert.deepEqual([answer.status, answer.body.reason], [code, reason]);
    }
  });
});

describe('changing a server', () => {
  it('keeps omitted fields, also for a server of the configuration', async (test) => {
    const { ask, clock } = await runApi(test, { configuration });
    await ask('POST', servers, { body: { ...body, host: 'x', health_check: { type: 'tcp' } } });
    await clock.moveTo(start + 60_000);
    const changed = { ...shown, host: 'x', weight: 5, health_check: { type: 'tcp' }, updated_at: '2026-11-21T03:13:00.000Z' };
    assert.deepEqual((await ask('PATCH', `${servers}/${b}:8080`, { body: { weight: 5 } })).body, { ...changed, repeated: false });
    const { host: _host, health_check: _check, ...bare } = changed;
    const removal = { host: null, health_check: null, region: 'us' };
    assert.deepEqual((await ask('PATCH', `${servers}/${b}:8080`, { body: removal })).body, { ...bare, region: 'us', repeated: false });
    const ofFile = await ask<{ weight: number; source: string }>('PATCH', `${servers}/${a}:80`, { body: { weight: 0, host: 'y' } });
    assert.deepEqual([ofFile.body.weight, ofFile.body.source], [0, 'static']);
  });

  it('rejects an empty change and an unknown server', async () => {
    const { ask } = unchanged;
    const nothing = await ask<{ error: string }>('PATCH', `${servers}/${a}:80`, { body: {} });
    assert.deepEqual([nothing.status, nothing.body.error], [400, 'body: expected region, weight, host or health_check']);
    const unknown = [404, 'unknown-server', `${app} has no server ${a}:81`, `GET /api/v1${servers} lists its servers`] as const;
    assertError(await ask('PATCH', `${servers}/${a}:81`, { body: { weight: 1 } }), ...unknown);
    assertError(await ask('GET', `${servers}/${a}:81`), ...unknown);
    const noPort = await ask<{ error: string }>('GET', `${servers}/${a}`);
    assert.equal(noPort.body.error, 'path.server: expected ADDRESS:PORT, with an IPv6 address in brackets');
  });
});

describe('deregistering a server', () => {
  it('removes it from DNS', async (test) => {
    const { ask, engine } = await runApi(test, { configuration });
    await ask('POST', servers, { body });
    const answer = await ask('DELETE', `${servers}/${b}:8080`);
    assert.deepEqual([answer.status, answer.body], [204, undefined]);
    assert.equal(serverOf(engine.state.registry, app, b, 8080), undefined);
  });

  it('is rejected for a server of the configuration', async () => {
    const { ask } = unchanged;
    assertError(
      await ask('DELETE', `${servers}/${a}:80`),
      ...([409, 'static-server', `${a}:80 of ${app} is defined in the configuration`] as const),
      'remove it from the configuration and reload; until then, drain it with an override',
    );
  });

  it('is rejected when it would empty the service, unless forced with a reason', async (test) => {
    const { ask, engine, logged } = await runApi(test, { configuration: oneDomain([a], {}, unchecked) });
    await ask('POST', servers, { body });
    await engine.execute(order(settingOverride(a, 'down')));
    const path = `${servers}/${b}:8080`;
    assert.equal((await ask<{ reason: string }>('DELETE', path)).body.reason, 'would-empty-service');
    assert.equal((await ask('DELETE', `${path}?force=true`)).status, 400);
    const dry = await ask<{ events: { type: string }[] }>('DELETE', `${path}?force=true&reason=gone&dry_run=true`);
    assert.deepEqual([dry.body.events[0]?.type, logged], ['server.deregistered', []]);
    assert.equal((await ask('DELETE', `${path}?force=true&reason=gone`)).status, 204);
    assert.match(logged[0] ?? '', /"name":"local".*"kind":"deregisterServer".*"reason":"gone".*command executed with force/);
  });
});
