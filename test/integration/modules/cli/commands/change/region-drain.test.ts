/** What the preview and `--wait` make of the responses of a node. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { createClient } from '../../../../../../src/cli/client/client.ts';
import { type RegionMove, regionCommand } from '../../../../../../src/cli/client/move-changes.ts';
import { previewText, resultText } from '../../../../../../src/cli/commands/change/region-drain.ts';
import { drainReports } from '../../../../../../src/cli/drains/drain-reports.ts';
import { machineIo } from '../../../../../../src/cli/machine-io.ts';
import type { Configuration } from '../../../../../../src/events/settings/configuration.ts';
import { waitResultOf } from '../../../../../../src/projections/waits/wait-result.ts';
import { a, app, b, c, checked, failing, unchecked } from '../../../../../support/given.ts';
import { runApi } from '../../../../../support/running-api.ts';
import { other, threeRegions } from '../../../../../support/traffic-moves.ts';
import { until } from '../../../../../support/until.ts';

async function running(context: TestContext, configuration: Configuration) {
  const { ask, engine, port } = await runApi(context, { configuration, intent: true });
  const client = createClient(machineIo, { endpoint: `http://127.0.0.1:${port}`, timeoutMs: 60_000 });
  const move = async (action: RegionMove['action']) => {
    const wanted = { action, region: 'eu', reason: 'power work' } as RegionMove;
    const preview = previewText(wanted, await regionCommand(wanted).preview(client));
    await (action === 'drain' ? ask('POST', '/regions/eu/drain', { body: { reason: 'power work' } }) : ask('DELETE', '/regions/eu/drain'));
    const wait = { direction: action === 'drain' ? 'drain' : 'return', scope: { region: 'eu' } } as const;
    const result = waitResultOf(wait, (await drainReports([client], wait)).reports, 0);
    return { preview: preview.split('\n')[1], problem: 'obstacle' in result ? result.obstacle.text : undefined };
  };
  return { engine, move, client };
}

test('an undrain lists the names without a healthy server in the region', async (context) => {
  const { engine, move } = await running(context, threeRegions({}));
  const healthy = [app, other].flatMap((service) => [b, c].map((address) => checked(address, 'ok', { service })));
  for (const result of [...healthy, checked(a, 'ok', { service: other }), ...failing(a)]) engine.observe(result);
  await until('the results', () => engine.waiting.observations === 0);
  assert.deepEqual(await move('drain'), { preview: 'all clients can leave', problem: undefined });
  const text = `no healthy server in region eu for 1 name: ${app}`;
  const { preview, problem } = await move('undrain');
  assert.equal(preview, text);
  assert.match(problem ?? '', /^192\.0\.2\.1 of app\.example\.com is unhealthy: /);
});

for (const independent of [false, true]) {
  test(`a drain lists the names that lose IPv6, ${independent ? 'with' : 'without'} independent families`, async (context) => {
    const domains = [app, other].map((name) => ({
      name,
      regions: ['eu', 'us', 'ap'],
      ...(independent && { address_families: 'independent' }),
    }));
    const servers = [a, '2001:db8::1'].map((address) => ({ service: app, address }));
    const { move } = await running(context, threeRegions({ ...unchecked, domains }, { servers }));
    const text = `no IPv6 address is left for 1 name${independent ? ' with independent families' : ''}: ${app}`;
    assert.deepEqual(await move('drain'), {
      preview: text,
      problem: independent ? `no IPv6 address is left for 1 name: ${app}` : undefined,
    });
  });
}

test('the preview of a drain says where measured clients go', async (context) => {
  const regions = ['eu', 'us', 'ap'];
  const domains = [
    { name: app, regions, routing_algorithm: 'learned_latency' },
    { name: other, regions },
  ];
  const { client } = await running(context, threeRegions({ ...unchecked, domains }));
  const lineOf = async (words: Partial<RegionMove>) => {
    const wanted = { action: 'drain', region: 'eu', reason: 'power work', ...words } as RegionMove;
    return /.*learned_latency.*/.exec(previewText(wanted, await regionCommand(wanted).preview(client)))?.[0];
  };
  const start = 'for 1 name with learned_latency, measured clients get their next measured region';
  assert.equal(await lineOf({}), `${start} instead of the answer for eu`);
  assert.equal(await lineOf({ over: '10m' }), `${start} with the last step, all at once`);
  assert.equal(await lineOf({ services: [other] }), undefined);
});

test('an undrain counts the names that were drained', () => {
  const text = (drained: number, repeated = false) =>
    resultText(
      { action: 'undrain', region: 'us' } as RegionMove,
      { services: 5, was_drained: drained, repeated, completes_in_seconds: 0 } as never,
    );
  assert.deepEqual(
    [text(0), text(1), text(0, true)],
    ['nothing was drained in us for 5 names: no change', 'undrained for 1 name', 'already undrained for 5 names'],
  );
});
