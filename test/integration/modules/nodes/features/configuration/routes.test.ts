/** Domains and regions over HTTP: every route, with the bodies of this API and those of the original. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { mmdbFile } from '../../../../../../src/demo/mmdb-file.ts';
import { readCountryDatabase } from '../../../../../../src/dns/geography/country-database.ts';
import type { ExportedConfiguration } from '../../../../../../src/inputs/configuration/exported-configuration.ts';
import { machine } from '../../../../../../src/platform/host/machine.ts';
import { answerOf } from '../../../../../../src/projections/answers/answers.ts';
import { a, app, applying, at, b, changing, configurationOf, configured, order, stateOf, unchecked } from '../../../../../support/given.ts';
import { assertError, runApi, startText } from '../../../../../support/running-api.ts';

const other = 'www.example.com';
const configuration = configurationOf({
  ...unchecked,
  dns: { zones: ['example.com'] },
  regions: [
    {
      name: 'eu',
      servers: [
        { service: app, address: a },
        { service: app, address: b },
      ],
    },
    { name: 'us' },
  ],
  domains: [
    { name: app, regions: ['eu'], ttl: 30 },
    { name: 'api.example.com', regions: ['eu', 'us'] },
  ],
});

interface Item {
  readonly name: string;
  readonly source: string;
  readonly changed_at?: string;
  readonly regions?: readonly string[];
  readonly ttl?: number;
  readonly answers?: string;
  readonly routing_algorithm?: string;
  readonly countries?: readonly string[];
  readonly health_check?: object;
}

describe('domains', () => {
  it('are listed with the settings of the file, and shown one by one', async (test) => {
    const { ask } = await runApi(test, { configuration });
    const { body } = await ask<{ domains: readonly Item[]; removed: string[]; total: number }>('GET', '/domains');
    assert.deepEqual(
      [body.total, body.removed, body.domains.map(({ name, source }) => [name, source])],
      [
        2,
        [],
        [
          [app, 'file'],
          ['api.example.com', 'file'],
        ],
      ],
    );
    const { domain } = (await ask<{ domain: Item }>('GET', `/domains/${app}`)).body;
    assert.deepEqual([domain.name, domain.ttl, domain.routing_algorithm, domain.regions], [app, 30, 'round-robin', ['eu']]);
    assertError(
      await ask('GET', '/domains/nothing.test'),
      404,
      'unknown-service',
      'there is no name nothing.test',
      'GET /api/v1/services lists the names',
    );
  });

  it('are listed without changes that are suspended, which have a list of their own', async (test) => {
    const { ask, engine } = await runApi(test, { configuration });
    const add = { action: 'add', settings: { regions: ['us'] } } as const;
    await engine.execute(order(changing('domain', other, add)));
    const regions = configuration.regions.filter(({ name }) => name !== 'us');
    const domains = configuration.domains.map((domain) => ({ ...domain, regions: ['eu'] }));
    await engine.execute(order(applying({ ...configuration, regions, domains }, { force: true })));
    const { body } = await ask<{ domains: readonly Item[]; suspended: readonly object[] }>('GET', '/domains');
    const suspended = { name: other, reason: `name ${other}, regions.0: there is no region named us` };
    assert.deepEqual([body.domains.length, body.suspended], [2, [suspended]]);
    const { suspended_changes } = (await ask<{ suspended_changes: readonly object[] }>('GET', '/state')).body;
    assert.deepEqual(suspended_changes, [{ subject: 'domain', ...suspended, removed: true }]);
  });

  it('are added, changed, reset and removed', async (test) => {
    const { ask } = await runApi(test, { configuration });
    const added = await ask<{ domain: Item; repeated: boolean }>('POST', '/domains', { body: { name: other, regions: ['us'], ttl: 5 } });
    assert.deepEqual(
      [added.status, added.body.domain.source, added.body.domain.changed_at, added.body.repeated],
      [201, 'api', startText, false],
    );
    const changed = await ask<{ domain: Item }>('PATCH', `/domains/${other}`, {
      body: { ttl: null, routing_algorithm: 'rr', answers: 'all' },
    });
    assert.deepEqual([changed.body.domain.ttl, changed.body.domain.answers, changed.body.domain.regions], [undefined, 'all', ['us']]);
    const replaced = await ask<{ domain: Item }>('PUT', `/domains/${other}`, { body: { regions: ['eu'] } });
    assert.deepEqual([replaced.status, replaced.body.domain.answers, replaced.body.domain.regions], [200, 'single', ['eu']]);
    assert.equal((await ask('DELETE', `/domains/${other}`)).status, 204);
    assert.equal((await ask('GET', `/domains/${other}`)).status, 404);
    assert.equal((await ask('DELETE', `/domains/${app}?force=true&reason=test`)).status, 204);
    assert.deepEqual((await ask<{ removed: string[] }>('GET', '/domains')).body.removed, [app]);
    const again = await ask<{ domain: Item }>('POST', `/domains/${app}/reset`);
    assert.deepEqual([again.status, again.body.domain.source], [200, 'file']);
    const { events } = (await ask<{ events: { type: string }[] }>('GET', `/events?service=${other}`)).body;
    assert.deepEqual(
      events.map(({ type }) => type),
      Array.from({ length: 4 }, () => 'domain.changed'),
    );
  });

  it('change once for one idempotency key, and not at all in a dry run', async (test) => {
    const { ask, log } = await runApi(test, { configuration });
    const body = { name: other, regions: ['us'] };
    const before = log.end.position;
    const dry = await ask<{ events: { type: string }[] }>('POST', '/domains?dry_run=true', { body });
    assert.deepEqual([dry.status, dry.body.events.map(({ type }) => type), log.end.position], [200, ['domain.changed'], before]);
    const headers = { 'idempotency-key': 'k' };
    await ask('POST', '/domains', { body, headers });
    const repeated = await ask<{ repeated: boolean }>('POST', '/domains', { body, headers });
    assert.deepEqual([repeated.status, repeated.body.repeated, log.end.position], [201, true, before + 1]);
  });

  it('accept what clients of the original send', async (test) => {
    const { ask } = await runApi(test, { configuration });
    const body = { name: other, regions: ['eu'], ttl: 300, routing_policy: 'weighted', enabled: true };
    const added = await ask<{ domain: Item }>('POST', '/domains', { body });
    assert.deepEqual([added.status, added.body.domain.routing_algorithm], [201, 'weighted']);
  });

  for (const [name, method, path, body, status, reason, error] of [
    ['an unknown setting', 'POST', '/domains', { name: other, regions: ['eu'], color: 'red' }, 400, 'request-invalid', /color/],
    ['an invalid value', 'PATCH', `/domains/${app}`, { ttl: -1 }, 400, 'request-invalid', /ttl: expected whole seconds/],
    ['an existing name', 'POST', '/domains', { name: app, regions: ['eu'] }, 409, 'domain-exists', /already exists/],
    ['a domain without regions', 'POST', '/domains', { name: other }, 422, 'configuration-inconsistent', /^regions: /],
    ['the removal of a name with healthy servers', 'DELETE', `/domains/${app}`, undefined, 409, 'would-empty-service', /2 healthy servers/],
    ['force without a reason', 'DELETE', `/domains/${app}?force=true`, undefined, 400, 'request-invalid', /reason/],
  ] as const) {
    it(`reject ${name}`, async (test) => {
      const { ask } = await runApi(test, { configuration });
      const answer = await ask<{ reason: string; error: string }>(method, path, body === undefined ? {} : { body });
      assert.deepEqual([answer.status, answer.body.reason], [status, reason]);
      assert.match(answer.body.error, error);
    });
  }
});

it('lists and adds the servers of a domain as the original does', async (test) => {
  const { ask } = await runApi(test, { configuration });
  const added = await ask<{ backend: object }>('POST', `/domains/${app}/backends`, {
    body: { address: '192.0.2.9', port: 80, weight: 1, enabled: true },
  });
  const backend = {
    id: '192.0.2.9:80',
    address: '192.0.2.9',
    port: 80,
    weight: 1,
    region: 'eu',
    priority: null,
    healthy: true,
    enabled: true,
  };
  assert.deepEqual([added.status, added.body.backend], [201, backend]);
  const { body } = await ask<{ backends: { id: string }[]; total: number }>('GET', `/domains/${app}/backends`);
  assert.deepEqual([body.total, body.backends.map(({ id }) => id)], [3, [`${a}:80`, `${b}:80`, '192.0.2.9:80']]);
});

it('exports the active configuration, which leads to the same answers', async (test) => {
  const { ask, engine } = await runApi(test, { configuration });
  await ask('POST', '/regions', { body: { name: 'ap', countries: ['JP'] } });
  await ask('POST', '/domains', { body: { name: other, regions: ['ap'], ttl: 5 } });
  await ask('POST', `/services/${other}/servers`, { body: { address: '192.0.2.9', port: 80 } });
  const { body: changed } = await ask<ExportedConfiguration>('GET', '/config/export?changed=true');
  assert.deepEqual(changed, {
    regions: [{ name: 'ap', countries: ['JP'], servers: [{ service: other, address: '192.0.2.9' }] }],
    domains: [{ name: other, regions: ['ap'], ttl: 5 }],
    omitted: [],
  });
  const { body } = await ask<ExportedConfiguration>('GET', '/config/export');
  const merged = configurationOf({
    ...unchecked,
    dns: { zones: ['example.com'] },
    regions: body.regions,
    domains: body.domains,
  } as Parameters<typeof configurationOf>[0]);
  const state = stateOf(at(1_000, ...configured(merged)));
  for (const { name } of merged.domains) assert.deepEqual(answerOf(state, name)?.families, answerOf(engine.state, name)?.families);
});

describe('regions', () => {
  it('are added, changed and removed', async (test) => {
    const { ask } = await runApi(test, { configuration });
    const body = { name: 'ap', countries: ['jp'], continents: ['OC'], coordinates: [35.7, 139.7], health_check: { interval: '5s' } };
    const added = await ask<{ region: Item }>('POST', '/regions', { body });
    assert.deepEqual([added.status, added.body.region.countries, added.body.region.source], [201, ['JP'], 'api']);
    const changed = await ask<{ region: Item }>('PATCH', '/regions/ap', { body: { health_check: { timeout: '1s' } } });
    assert.deepEqual(changed.body.region.health_check, { interval: '5s', timeout: '1s' });
    assert.equal((await ask('DELETE', '/regions/ap')).status, 204);
    const { body: list } = await ask<{ regions: Item[] }>('GET', '/regions');
    assert.deepEqual(
      list.regions.map(({ name }) => name),
      ['eu', 'us'],
    );
  });

  it('show a reference in place of the value of a header, and take back only that one', async (test) => {
    const { ask } = await runApi(test, { configuration });
    const set = (headers, path = '/regions/eu') => ask('PATCH', path, { body: { health_check: { headers } } });
    const { headers } = (await set({ Authorization: 'hunter2' })).body.region.health_check;
    assert.match(headers.Authorization, /^shared-secret:[0-9a-f]{64}$/);
    assert.deepEqual((await set(headers)).body.region.health_check.headers, headers);
    for (const [answer, error] of [
      [await set(headers, '/regions/us'), /Authorization: this is a reference to a secret/],
      [await set({ Host: 'a.example.com' }), /Host: this header has a setting of its own/],
      [await set({ 'Content-Length': '1' }), /the check itself decides/],
      [await set({ A: '1', a: '2' }), /expected each header once/],
      [await set({ A: 'hunter2\r\nB: 1' }), /expected a header value/],
    ]) {
      assert.equal(answer.status, 400);
      assert.match(answer.body.error, error);
      assert.doesNotMatch(JSON.stringify(answer.body), /hunter2/);
    }
  });
});

it('warns of the places of a changed region that match no client', async (test) => {
  const file = mmdbFile({ '81.0.0.0/16': { country: { iso_code: 'US' }, subdivisions: [{ iso_code: 'NY' }] } });
  const databases = { database_path: readCountryDatabase(machine, 'cities', 'database_path', file) };
  const warningsOf = async (geolocation: object, body: object) => {
    const located = configurationOf({
      overwatch: { geolocation },
      regions: [{ name: 'eu', subdivisions: ['DE-BE'], servers: [{ service: app, address: a }] }, { name: 'us' }],
      domains: [{ name: app, regions: ['eu', 'us'], routing_algorithm: 'geolocation' }],
    });
    const { ask } = await runApi(test, { configuration: located, databases });
    const { status, body: changed } = await ask<{ warnings?: readonly string[] }>('PATCH', '/regions/us', { body });
    assert.equal(status, 200);
    return changed.warnings?.join('|') ?? '';
  };
  const cities = { database_path: '/cities.mmdb' };
  assert.equal(await warningsOf(cities, { subdivisions: ['US-NY'] }), '');
  assert.match(
    await warningsOf(cities, { subdivisions: ['US-XX'], asns: [7] }),
    /^subdivisions: US-XX .*US-NY.*\|asns: AS 7 .*asn_database_path/,
  );
  assert.match(await warningsOf({}, { subdivisions: ['US-NY'] }), /^subdivisions: ignored: there is no country database/);
});
