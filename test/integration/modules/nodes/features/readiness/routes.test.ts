/** Readiness in the API, in previews and in metrics. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { pino } from 'pino';
import { type ReadinessAnswer, readinessAnswer } from '../../../../../../src/api/operations/readiness.ts';
import { createAssessor } from '../../../../../../src/engine/readiness-assessor.ts';
import { setupReadiness } from '../../../../../../src/nodes/features/readiness/setup.ts';
import { machineNodeHost } from '../../../../../../src/nodes/machine-node-host.ts';
import { createExposition } from '../../../../../../src/outputs/metrics/exposition.ts';
import { virtualClock } from '../../../../../../src/platform/clock.ts';
import { machine } from '../../../../../../src/platform/host/machine.ts';
import { app, c, overridden } from '../../../../../support/given.ts';
import { fleet, healthyFleet, hostFleet, local, passingChecks, usualDemand } from '../../../../../support/readiness.ts';
import { assertError, runApi } from '../../../../../support/running-api.ts';
import { until } from '../../../../../support/until.ts';

/** The route of `runApi` has no demand; previews and metrics have the usual one. */
async function running(test: TestContext) {
  const configuration = fleet({ hasLocal: true, us: { capacity: 950 } });
  const api = await runApi(test, { configuration, previewReadiness: (events) => preview(events) });
  const { engine, clock } = api;
  for (const event of passingChecks(configuration)) engine.observe(event as never);
  await until('checks are applied', () => engine.state.health.size === 2);
  const exposition = createExposition(machine);
  const node = {
    host: machineNodeHost,
    engine,
    world: { clock },
    logger: pino({ level: 'silent' }),
    configuration: { metrics: { enabled: true } },
    routes: () => {},
    metrics: (register) => register(exposition),
    onStart: (start, stop) => [start(), test.after(stop)],
  };
  const { preview } = setupReadiness(node as never, { busiestDemand: async () => usualDemand } as never);
  return { ...api, exposition };
}

it('lists a name of one region, and accepts it on request', async (test) => {
  const { ask } = await running(test);
  const read = async (query: string) => (await ask('GET', `/readiness?${query}`)).body as ReadinessAnswer;
  const { result, demand, losses } = await read('region=asia&from=1h');
  assert.deepEqual([result, demand, losses.length, losses[0]?.single_region], ['not_ready', null, 1, { count: 1, names: [local] }]);
  for (const query of [`ignore=${local}`, 'ignore_single_region=true']) assert.equal((await read(query)).result, 'unknown');
});

it('rejects an unknown region or service, and a reversed period', async (test) => {
  const { ask } = await running(test);
  assertError(await ask('GET', '/readiness?region=mars'), 400, 'request-invalid', 'there is no region mars', 'see `opengslb regions list`');
  for (const query of [`ignore=${app},no.example.com`, 'from=1h&to=2h'])
    assert.equal((await ask('GET', `/readiness?${query}`)).status, 400);
});

it('adds a sentence only to a preview that makes it worse', async (test) => {
  const { ask } = await running(test);
  const drained = await ask('PUT', `/overrides/${app}/${c}?dry_run=true`, { body: { action: 'drain', reason: 'work' } });
  assert.deepEqual(drained.body.readiness, ['If eu were lost after this change, us would be at 105 % of its capacity instead of 95 %.']);
  const harmless = await ask('PUT', `/overrides/${local}/${c}?dry_run=true`, { body: { action: 'up', reason: 'work' } });
  assert.deepEqual([harmless.status, harmless.body.readiness], [200, undefined]);
});

it('says so if a preview affects too many services to compare', async () => {
  const events = Array.from({ length: 10_001 }, (_, index) => overridden(c, 'drain', { service: `n${index}.example.com` }));
  const [sentence = ''] = await createAssessor(machine.time, healthyFleet(), virtualClock(0), async () => undefined).preview(events);
  assert.match(sentence, /^Readiness was not compared/);
});

it('computes the metrics a minute after the start, not in a scrape', async (test) => {
  const { clock, exposition } = await running(test);
  const series = async () =>
    (await exposition.render())
      .join('')
      .split('\n')
      .filter((line) => /^opengslb_readiness.* 1$/.test(line));
  assert.deepEqual(await series(), []);
  await clock.moveTo(clock.now() + 60_000);
  await until('the metrics exist', async () => (await series()).length > 0);
  assert.deepEqual(await series(), [
    'opengslb_readiness_ready{region="eu"} 1',
    'opengslb_readiness_ready{region="us"} 1',
    'opengslb_readiness_problems{region="asia",problem="single_region"} 1',
  ]);
});

it('sends the rows of many regions while it writes them, and only the changed ones in the compact form', async (test) => {
  const configuration = hostFleet(110, { region: { capacity: 150 } });
  const { engine, ask, port } = await runApi(test, { configuration });
  for (const event of passingChecks(configuration)) engine.observe(event as never);
  await until('checks are applied', () => engine.state.health.size === 110);
  const read = async (query: string) => (await ask('GET', `/readiness?${query}`)).body as ReadinessAnswer;

  const response = await fetch(`http://127.0.0.1:${port}/api/v1/readiness`);
  assert.deepEqual([response.headers.get('transfer-encoding'), response.headers.get('content-length')], ['chunked', null]);
  const { losses } = readinessAnswer.parse(await response.json());
  assert.deepEqual([losses.length, new Set(losses.map(({ regions }) => regions.length))], [220, new Set([219])]);
  assert.deepEqual(losses[2], (await read('region=host1')).losses[0]);

  const changed = losses.map((loss) => ({ ...loss, regions: loss.regions.filter(({ share, share_before: before }) => share !== before) }));
  assert.deepEqual((await read('compact=true')).losses, changed);
  assert.deepEqual([changed[2]?.full_load, changed[2]?.capacity, changed[2]?.regions[0]?.region], [11_000, 150, 'standby1']);
});

it('keeps all rows of a few regions in the compact form', async (test) => {
  const { ask } = await running(test);
  const [full, compact] = [await ask('GET', '/readiness'), await ask('GET', '/readiness?compact=true')];
  assert.deepEqual(compact.body.losses, full.body.losses);
});
