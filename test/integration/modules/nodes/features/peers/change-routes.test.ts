/** The filters of the list of changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, configurationOf, configured, unchecked } from '../../../../../support/given.ts';
import { bearer, runApi, start } from '../../../../../support/running-api.ts';
import { until } from '../../../../../support/until.ts';

const tokens = ['kim', 'lee'].map((name) => ({ name, role: 'admin', kind: 'human', token: `the-long-token-of-${name}` }));
const names = Array.from({ length: 8 }, (_, index) => `n${index}.example.com`);
const domains = [{ name: app, regions: ['eu'], aliases: ['www.example.com'] }, ...names.map((name) => ({ name, regions: ['us'] }))];

test('filters by name, person and time before the limit', async (context) => {
  const configuration = configurationOf({ ...unchecked, regions: [{ name: 'eu' }, { name: 'us' }], domains });
  const { ask, clock } = await runApi(context, { configuration, intent: true, tokens });
  const [kim, lee] = tokens.map(({ token }) => bearer(token));
  const steps = [
    ['one', kim, '/freezes', { expires_in: '1h', services: [app] }],
    ['many', lee, '/freezes', { expires_in: '1h', services: names }],
    ['region', lee, '/regions/eu/drain', {}],
    ['all', kim, '/freezes', { expires_in: '1h' }],
  ];
  for (const [reason, headers, path, body] of steps) {
    await ask('POST', path, { headers, body: { ...body, reason } });
    await clock.moveTo(clock.now() + 60_000);
  }
  const list = (query) => ask('GET', `/changes?${query}`, { headers: kim });
  const minute = (count) => new Date(start + 60_000 * count).toISOString();
  const expected = {
    [`name=${app}`]: 'all region one',
    'name=WWW.example.com.': 'all region one',
    'name=n7.example.com': 'all many',
    'name=unknown.example.com': '',
    'by=lee&limit=1': 'region',
    [`by=kim&until=${minute(2)}&limit=1`]: 'one',
    [`since=${minute(1)}&until=${minute(2)}`]: 'region many',
    'since=90s': 'all',
  };
  for (const [query, reasons] of Object.entries(expected))
    assert.equal((await list(query)).body.changes.map(({ reason }) => reason).join(' '), reasons, query);
  const [{ entries, entry_count: count }] = (await list('name=n7.example.com&by=lee')).body.changes;
  assert.deepEqual([entries.map(({ name }) => name), count], [['n7.example.com'], 8]);
  for (const query of ['since=soon', 'since=1m&until=1h', 'name=a%20b']) assert.equal((await list(query)).status, 400, query);
});

test('lists reloads apart, so that a program finds its own change as the newest', async (context) => {
  const settings = { ...unchecked, regions: [{ name: 'eu' }, { name: 'us' }] };
  const { ask, engine } = await runApi(context, { configuration: configurationOf({ ...settings, domains }), intent: true, tokens });
  const headers = bearer(tokens[0].token);
  await ask('POST', '/freezes', { headers, body: { expires_in: '1h', reason: 'own' } });
  engine.observe(...configured(configurationOf({ ...settings, domains: domains.slice(1) })));
  const list = async () => (await ask('GET', '/changes?limit=1', { headers })).body;
  await until(() => engine.state.fileChanges.length > 0);
  const { changes, file_changes: ofFiles } = await list();
  assert.deepEqual([changes.map(({ reason }) => reason), ofFiles.map(({ way }) => way)], [['own'], ['reload']]);
});
