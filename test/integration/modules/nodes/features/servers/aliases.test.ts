/** Every route that names a service explains that the name is an alias; only answers are returned for it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { a, app, configurationOf, oneDomain, order, server_networks } from '../../../../../support/given.ts';
import { assertError, runApi } from '../../../../../support/running-api.ts';

const alias = 'example.com';
const configuration = oneDomain([a], { aliases: [alias] }, { overwatch: { server_networks } });
const expected = [404, 'service-alias', `${alias} is an alias of ${app}`, `use ${app}`] as const;

test('requests for an alias are rejected with the name of the service', async (context) => {
  const { ask } = await runApi(context, { configuration });
  const override = `/overrides/${alias}/${a}`;
  const servers = `/services/${alias}/servers`;
  assertError(await ask('PUT', override, { body: { action: 'drain', reason: 'test' } }), ...expected);
  assertError(await ask('DELETE', override), ...expected);
  assertError(await ask('GET', servers), ...expected);
  assertError(await ask('GET', `${servers}/${a}:80`), ...expected);
  assertError(await ask('POST', servers, { body: { address: '192.0.2.77', port: 80 } }), ...expected);
  assertError(await ask('PATCH', `${servers}/${a}:80`, { body: { weight: 1 } }), ...expected);
});

test('answers of an alias are those of the service', async (context) => {
  const { ask } = await runApi(context, { configuration });
  assert.equal((await ask<{ name: string }>('GET', `/services/${alias}/answers`)).body.name, app);
  const tried = await ask<{ decision: string }>('POST', '/routing/test', { body: { domain: alias, client_ip: a } });
  assert.notEqual(tried.body.decision, 'domain_not_found');
});

test('an address shows the DNS name that has it', async (context) => {
  const servers = [
    { service: app, address: a },
    { service: app, dns_name: 'alb.example.net' },
  ];
  const named = configurationOf({ regions: [{ name: 'eu', servers }], domains: [{ name: app, regions: ['eu'] }] });
  const { ask, engine } = await runApi(context, { configuration: named });
  await engine.execute(order({ kind: 'recordDnsNames', names: [{ name: 'alb.example.net', addresses: ['192.0.2.99'] }] }));
  type Candidate = { readonly address: string; readonly servers: readonly { readonly dns_name?: string }[] };
  const { candidates } = (await ask<{ candidates: readonly Candidate[] }>('GET', `/services/${app}/answers`)).body;
  const shown = candidates.map(({ address, servers }) => [address, servers[0]?.dns_name]);
  assert.deepEqual(shown, [
    [a, undefined],
    ['192.0.2.99', 'alb.example.net'],
  ]);
});
