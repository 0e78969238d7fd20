/** The reports of overwatches that lack the agent, or the operation. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { createClient, type NodeClient } from '../../../../../src/cli/client/client.ts';
import { drainReports } from '../../../../../src/cli/drains/drain-reports.ts';
import { machineIo } from '../../../../../src/cli/machine-io.ts';
import { type Wait, waitResultOf } from '../../../../../src/projections/waits/wait-result.ts';
import { a, app, b, configurationOf, unchecked } from '../../../../support/given.ts';
import { runApi } from '../../../../support/running-api.ts';

const names = [app, ...Array.from({ length: 19 }, (_, index) => `n${index}.example.com`)];
const configuration = configurationOf({
  ...unchecked,
  regions: Object.entries({ eu: a, us: b }).map(([name, address]) => ({ name, servers: names.map((service) => ({ service, address })) })),
  domains: names.map((name) => ({ name, regions: ['eu', 'us'] })),
});

async function running(context: TestContext) {
  const { ask, port } = await runApi(context, { configuration, intent: true });
  return { ask, client: createClient(machineIo, { endpoint: `http://127.0.0.1:${port}`, timeoutMs: 60_000 }) };
}

async function said(client: NodeClient, scope: Wait['scope'], direction: Wait['direction'] = 'drain'): Promise<string> {
  const { reports, errors } = await drainReports([client], { direction, scope });
  const result = waitResultOf({ direction, scope }, reports, errors.length);
  if ('obstacle' in result) return result.obstacle.text;
  return 'claim' in result ? result.claim.text : `${result.state}: ${errors[0]?.message}`;
}

test('an unknown agent, region or name is an error, and so is a query without one scope', async (context) => {
  const { ask, client } = await running(context);
  assert.equal(await said(client, { agent: 'web-9' }), 'unknown: there is no agent web-9');
  assert.equal(await said(client, { region: 'mars' }), 'unknown: there is no region named mars');
  assert.match(await said(client, { address: a, services: ['typo.example.com'] }), /^unknown: .*typo/);
  for (const query of ['', `?addresses=${a}&region=eu`, '?region=eu&port=80', '?addresses=x'])
    assert.equal((await ask('GET', `/drain-status${query}`)).status, 400, query);
});

test('an overwatch that does not know the agent is asked for its addresses', async (context) => {
  const { client } = await running(context);
  assert.match(await said(client, { agent: 'web-9', addresses: [a] }), /^192\.0\.2\.1 of app\.example\.com is not draining/);
});

test('the names of several requests are counted together', async (context) => {
  const { client } = await running(context);
  assert.match(await said(client, { address: a, services: names }), /and 16 more\)$/);
});
