/** Applied files and static records over HTTP. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { redactSecrets } from '../../../../../../src/inputs/configuration/secrets.ts';
import { a, app, b, configurationOf, unchecked } from '../../../../../support/given.ts';
import { bearer, runApi, sendRaw } from '../../../../../support/running-api.ts';
import { until } from '../../../../../support/until.ts';

const named = { service: app, dns_name: 'lb.example.net' };
const eu = { name: 'eu', health_check: { headers: { Authorization: 'Bearer 1' } }, servers: [{ service: app, address: a }, named] };
const sections = { dns: { zones: ['example.com'] }, regions: [eu], domains: [{ name: app, regions: ['eu'] }] };
const { configuration } = redactSecrets(configurationOf({ ...unchecked, ...sections }), new Uint8Array(32));
const acme = '_acme-challenge.example.com';
const tokens = [
  { name: 'all', role: 'operator' },
  { name: 'admin', role: 'admin' },
  { name: 'domains', role: 'operator', actions: ['domains', 'servers', 'records'] },
  { name: 'services', role: 'operator', services: ['*.example.com'] },
  { name: 'acme', role: 'operator', services: [acme], actions: ['records'] },
].map((token) => ({ ...token, kind: 'tool', token: token.name.padEnd(32, '-') }));

async function running(test: TestContext) {
  const { ask, port } = await runApi(test, { configuration, intent: true, tokens });
  const send = (method: string, path: string, body?: unknown, name = 'all') =>
    ask(method, path, { body, headers: bearer(name.padEnd(32, '-')) });
  return { send, port };
}

describe('an applied file', () => {
  it('is rejected before it is parsed if it has more than a million values', async (test) => {
    const { send } = await running(test);
    const { status, body } = await send('POST', '/config/apply', { domains: Array(500_001).fill({}) });
    assert.deepEqual([status, body.error], [413, 'request body has more than 1000000 values']);
  });

  it('must wait while other large files are uploaded, unless it is small or they lack a token', async (test) => {
    const { send, port } = await running(test);
    const upload = async (name: string) => {
      const headers = {
        ...bearer(name.padEnd(32, '-')),
        'content-type': 'application/json',
        'content-length': 16 * 2 ** 20,
        expect: '100-continue',
      };
      const pending = request({ host: '127.0.0.1', port, method: 'POST', path: '/api/v1/config/apply', headers }).on('error', () => {});
      test.after(() => pending.destroy());
      await once(pending, 'continue');
      return pending;
    };
    const large = { domains: [{ name: 'x'.repeat(70_000) }] };
    const statusOf = async (body: object) => (await send('POST', '/config/apply?dry_run=true', body)).status;
    for (let count = 0; count < 5; count += 1) await upload('unknown');
    assert.equal(await statusOf(large), 400);
    const uploads = await Promise.all(Array.from({ length: 5 }, () => upload('all')));
    assert.deepEqual([await statusOf(large), await statusOf({ domains: sections.domains })], [429, 200]);
    uploads[0].destroy();
    await until('the closed upload makes room', async () => (await statusOf(large)) === 400);
  });

  it('is rejected at its first invalid domain if it has thousands', async (test) => {
    const { send } = await running(test);
    const domains = [sections.domains[0], ...Array.from({ length: 5_000 }, () => ({ name: app }))];
    const { status, body } = await send('POST', '/config/apply', { domains });
    assert.equal(status, 400);
    assert.match(body.error, /^body\.domains\.1\.regions: [^;]*$/);
  });

  it('has the same differences and answers in a dry run, which changes nothing', async (test) => {
    const { send } = await running(test);
    const file = { ...sections, regions: [{ ...eu, servers: [{ service: app, address: b }, named] }] };
    const { body: planned } = await send('POST', '/config/apply?prune=true&dry_run=true', file);
    const { body: done } = await send('POST', '/config/apply?prune=true', file);
    assert.deepEqual(
      planned.differences.map(({ action }) => action),
      ['shared', 'shared', 'added', 'removed'],
    );
    assert.deepEqual([planned.change, planned.changes.length, done.change.overwatches[0].status], [undefined, 1, 'applied']);
    assert.deepEqual([done.differences, done.changes], [planned.differences, planned.changes]);
    assert.deepEqual(
      done.notes.map((note) => note.split(': ')[0]),
      ['region eu, health_check.headers', `server ${app} lb.example.net:80`],
    );
    const { body: again } = await send('POST', '/config/apply?prune=true', file);
    assert.deepEqual([again.differences, again.change], [[], undefined]);
  });

  it('runs the plan of a dry run once, also with new secrets of a webhook', async (test) => {
    const { send } = await running(test);
    const file = { ...sections, webhooks: [{ name: 'chat', url: 'https://127.0.0.1:9/hidden' }] };
    const { body: planned } = await send('POST', '/config/apply?dry_run=true&save_plan=true', file);
    assert.deepEqual([planned.drift, JSON.stringify(planned).includes('hidden')], [true, false]);
    assert.equal((await send('POST', '/config/apply', { ...file, plan: planned.plan })).status, 200);
    const { status, body } = await send('POST', '/config/apply', { ...file, plan: planned.plan });
    assert.deepEqual([status, body.reason], [409, 'plan-outdated']);
    assert.match(body.error, /webhook chat, last changed by all on /);
    const others = { regions: [], webhooks: [] };
    const { body: scoped } = await send('POST', '/config/apply?dry_run=true&prune=true&prune_names=*.example.org', others);
    assert.deepEqual([scoped.drift, scoped.differences], [false, []]);
    for (const query of ['save_plan=true', 'prune_names=a.example.com', 'prune=true&prune_names=', 'prune=true&prune_names=a*'])
      assert.equal((await send('POST', `/config/apply?${query}`, file)).status, 400, query);
  });

  it('is rejected with the name of what cannot be shared', async (test) => {
    const { send } = await running(test);
    for (const [file, error] of [
      [{ regions: [{ ...eu, health_check: { headers: { Authorization: 'Bearer 2' } } }] }, /^region eu, health_check.headers: /],
      [
        { regions: [{ ...eu, servers: [{ service: app, address: a, health_check: { path: '/?key=0123456789abcdef' } }] }] },
        /:80, health_check.path: /,
      ],
      [
        { regions: [{ ...eu, servers: [{ ...named, weight: 1 }] }] },
        /lb.example.net:80: a dns_name of the configuration file cannot be shared/,
      ],
      [{ regions: [{ ...eu, servers: [{ service: app, address: a }] }] }, /lb.example.net:80: .* cannot be removed/],
      [{ dns: { zones: ['example.org'] } }, /^zone example.org: a new zone/],
      [{ dns: { zones: [{ name: 'example.com', nameservers: [{ name: 'ns.example.org' }] }] } }, /^zone example.com, nameservers/],
    ]) {
      const { status, body } = await send('POST', '/config/apply?prune=true', file);
      assert.deepEqual([status, body.reason], [422, 'local-setting']);
      assert.match(body.error, error);
    }
    const { body } = await send('POST', '/config/apply', { domains: [sections.domains[0], sections.domains[0]] });
    assert.match(body.error, /^domains\[1\].name: the name \S+ is listed twice/);
  });

  it('adds a zone only for an admin', async (test) => {
    const { send } = await running(test);
    const path = '/config/apply?add_zones=true&dry_run=true';
    const adding = (name: string) => send('POST', path, { dns: { zones: ['example.org'] } }, name);
    assert.deepEqual([(await adding('all')).body.reason, (await adding('admin')).status], ['role-insufficient', 200]);
  });

  it('needs the action apply if the token has limits, and is rejected by its length before it is read', async (test) => {
    const { send, port } = await running(test);
    for (const name of ['domains', 'services'])
      assert.equal((await send('POST', '/config/apply', sections, name)).body.reason, 'token-limited');
    const head = `POST /api/v1/config/apply HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer ${tokens[0].token}\r\nContent-Type: application/json`;
    assert.equal(
      (await sendRaw(port, `${head}\r\nContent-Length: ${17 * 2 ** 20}\r\n\r\n`)).body.error,
      'request body exceeds 16777216 bytes',
    );
  });
});

describe('static records', () => {
  it('are set, listed and removed', async (test) => {
    const { send } = await running(test);
    await send('PUT', '/records/example.com/mx', { records: [{ target: 'mail.example.com' }] });
    const [{ changed_at: _at, ...set }] = (await send('GET', '/records')).body.record_sets;
    const records = [{ preference: 10, target: 'mail.example.com' }];
    assert.deepEqual(set, { name: 'example.com', type: 'MX', zone: 'example.com', records, source: 'api' });
    assert.match(
      (await send('PUT', '/records/example.com/A', { records: [{ address: '::1' }] })).body.error,
      /^records.0.address: expected an IPv4/,
    );
    assert.equal((await send('PUT', '/records/example.com/A', { records: [{ name: 'x', address: a }] })).status, 422);
    const statuses = [];
    for (const query of ['', '?force=true&reason=moved&dry_run=true', '?force=true&reason=moved', ''])
      statuses.push((await send('DELETE', `/records/example.com/MX${query}`)).status);
    assert.deepEqual(statuses, [409, 200, 200, 404]);
  });

  it('keep all values that are added at the same moment', async (test) => {
    const { send } = await running(test);
    const records = ['a', 'b', 'c'].map((text) => ({ text }));
    await Promise.all(records.map((record) => send('POST', `/records/${acme}/TXT/add`, { records: [record] }, 'acme')));
    assert.equal((await send('POST', `/records/${acme}/TXT/remove`, { records: [] })).status, 400);
    assert.deepEqual((await send('GET', '/records')).body.record_sets[0].records, records);
  });

  it('need the action `records` in a limited token', async (test) => {
    const { send } = await running(test);
    const set = async (name: string, token: string) =>
      (await send('PUT', `/records/${name}/TXT`, { records: [{ text: 'x' }] }, token)).status;
    assert.deepEqual(
      [await set(acme, 'acme'), await set(app, 'acme'), await set(acme, 'services'), await set(app, 'domains')],
      [200, 403, 403, 200],
    );
  });
});
