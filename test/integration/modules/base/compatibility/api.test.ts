/** Old parameters and old responses of the REST API. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { oldError, oldResponses } from '../../../../../src/base/compatibility/old-outputs.ts';
import type { Translation } from '../../../../../src/base/compatibility/translation.ts';
import { a, app, b, oneDomain, unchecked } from '../../../../support/given.ts';
import { type Answer, assertError, runApi } from '../../../../support/running-api.ts';

const configuration = oneDomain([a, b], { routing_algorithm: 'weighted' }, unchecked);
const inMode = (context: TestContext) => runApi(context, { configuration: { ...configuration, compatibility: '2026-12-17' } });
const current = { headers: { 'OpenGSLB-Compatibility': 'none' } };
const answers = `/services/${app}/answers?client=192.0.2.70`;

/** The value at a path such as `services.0.tiers`. */
const at = ({ body }: Answer, path: string): unknown => path.split('.').reduce((value, step) => Reflect.get(value as object, step), body);

test('accepts ?draw without the mode, and rejects it beside another selection', async (context) => {
  const { ask } = await runApi(context, { configuration });
  const selected = async (query: string) => at(await ask('GET', `${answers}&${query}`), 'client.families.A.selected');
  assert.deepEqual(await selected('draw=150'), await selected('selection=150'));
  assert.deepEqual(await selected('draw=150&selection=150'), await selected('selection=150'));
  assert.notEqual(await selected('draw=150'), undefined);
  const both = await ask('GET', `${answers}&draw=1&selection=2`);
  assertError(both, 400, 'request-invalid', 'query.draw: is the old name of selection, and has another value', 'send only selection');
  assert.doesNotMatch(JSON.stringify((await ask('GET', '/openapi.json')).body), /"(draw|spokes|fit)"/);
});

test('returns old values, and renamed fields under both names', async (context) => {
  const { ask } = await inMode(context);
  const services = await ask('GET', '/services');
  assert.deepEqual(at(services, 'services.0.tiers'), { A: 'fit' });
  assert.deepEqual(at(services, 'services.0.candidates'), { fit: 2, draining: 0, unproven: 0, 'last-resort': 0, out: 0 });
  const explained = await ask('GET', `${answers}&draw=0`);
  assert.deepEqual(at(explained, 'client.families.A.drawn'), [a]);
  assert.deepEqual(at(explained, 'families.A.spokes.0'), { addresses: [a], share: 0.5 });
  assert.equal(at(explained, 'candidates.0.servers.0.verdict.status'), 'up');
  assert.equal(at(explained, 'candidates.0.servers.0.health.status'), 'healthy');
  const preview = await ask('PUT', `/overrides/${app}/${a}?dry_run=true`, { body: { action: 'down', reason: 'healthy' } });
  assert.equal(at(preview, 'facts.0.data.reason'), 'healthy');
  assert.equal(at(preview, 'changes.0.after.A.tier'), 'fit');
});

test('returns old reasons of errors, and responses without a body', async (context) => {
  const { ask } = await inMode(context);
  const set = (action: string) =>
    ask('PUT', `/overrides/${app}/${a}`, { body: { action, reason: 'test' }, headers: { 'idempotency-key': 'k' } });
  await set('down');
  assert.equal(at(await set('up'), 'reason'), 'request-key-reused');
  assert.equal((await ask('DELETE', `/overrides/${app}/${a}`)).status, 204);
  assert.equal((await ask('HEAD', '/services')).headers['content-length'], (await ask('GET', '/services')).headers['content-length']);
});

test('with the header, responses equal those of a node without the mode', async (context) => {
  const [old, plain] = [await inMode(context), await runApi(context, { configuration })];
  for (const path of ['/services', answers, '/health/servers', '/openapi.json'])
    assert.deepEqual((await old.ask('GET', path, current)).body, (await plain.ask('GET', path)).body, path);
  const unknown = await old.ask('GET', '/services', { headers: { 'opengslb-compatibility': 'off' } });
  assert.deepEqual([unknown.status, at(unknown, 'error')], [400, 'header.opengslb-compatibility: expected none']);
});

interface Schema {
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly enum?: readonly string[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
}
interface Openapi {
  readonly paths: Record<string, Record<string, { responses: Record<string, { content?: { 'application/json': { schema: Schema } } }> }>>;
  readonly components: { readonly schemas: { readonly Error: Schema } };
}

const formsOf = (schema: Schema): readonly Schema[] => (schema.anyOf ?? (schema.items && [schema.items]))?.flatMap(formsOf) ?? [schema];

/** `old`: the schemas in the mode. */
function assertPlaces(place: string, { fields = {}, values = {} }: Translation, now: readonly Schema[], old: readonly Schema[]): void {
  const valuesOf = (schemas: readonly Schema[]) => schemas.flatMap(formsOf).flatMap((schema) => schema.enum ?? []);
  const fieldOf = (schemas: readonly Schema[], name: string) =>
    schemas.flatMap(formsOf).flatMap((schema) => schema.properties?.[name] ?? []);
  for (const [value, oldValue] of Object.entries(values))
    assert(valuesOf(now).includes(value) && valuesOf(old).includes(oldValue) && !valuesOf(old).includes(value), `${place} = ${value}`);
  for (const { required = [], properties = {} } of old.flatMap(formsOf))
    assert(
      required.every((name) => name in properties),
      place,
    );
  for (const [name, field] of Object.entries(fields)) {
    const [isNow, isOld] = [fieldOf(now, name), fieldOf(old, field.was ?? name)];
    assert(isNow.length > 0 && isOld.length > 0, `${place}.${name}`);
    assertPlaces(`${place}.${name}`, field, isNow, isOld);
  }
}

test('every place of the tables exists, and the OpenAPI document has its old words', async (context) => {
  const { ask } = await inMode(context);
  const [now, old] = [(await ask<Openapi>('GET', '/openapi.json', current)).body, (await ask<Openapi>('GET', '/openapi.json')).body];
  for (const [route, translation] of Object.entries(oldResponses)) {
    const [method = '', path = ''] = route.split(' ');
    const schemasOf = ({ paths }: Openapi) =>
      Object.values(paths[`/api/v1${path.replace(/:(\w+)/g, '{$1}')}`]?.[method.toLowerCase()]?.responses ?? {}).flatMap(
        ({ content }) => content?.['application/json'].schema ?? [],
      );
    assertPlaces(route, translation, schemasOf(now), schemasOf(old));
  }
  assertPlaces('error', oldError, [now.components.schemas.Error], [old.components.schemas.Error]);
  assert.match(JSON.stringify(old), /"name":"draw","in":"query"/);
});

test('2026-12-25 returns the current words', async (context) => {
  const { ask } = await runApi(context, { configuration: { ...configuration, compatibility: '2026-12-25' } });
  assert.deepEqual(at(await ask('GET', '/services'), 'services.0.tiers'), { A: 'healthy' });
});

for (const [compatibility, headers, status] of [
  [undefined, {}, 409],
  [undefined, { 'OpenGSLB-Guards': '2026-12-25' }, 201],
  ['2026-12-25', {}, 201],
  ['2026-12-25', current.headers, 409],
  ['2026-12-17', {}, 201],
  ['2026-12-29', {}, 409],
] as const) {
  test(`a name that hides a wildcard gets ${status} in the mode ${compatibility} with ${JSON.stringify(headers)}`, async (context) => {
    const { ask } = await runApi(context, { configuration: { ...configuration, ...(compatibility && { compatibility }) } });
    const zone = app.replace(/^[^.]+\./, '');
    const regions = configuration.regions.map(({ name }) => name);
    await ask('POST', '/domains', { body: { name: `*.${zone}`, regions } });
    await ask('POST', `/services/*.${zone}/servers`, { body: { address: a, port: 80 } });
    assert.equal((await ask('POST', '/domains', { body: { name: `eu.shop.${zone}`, regions }, headers })).status, status);
  });
}
