/** Entered latencies are changes like any other: peers receive and compare them, and they can be undone or removed. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { permitted } from '../../../../../../src/api/http/token-limits.ts';
import { itemsOf } from '../../../../../../src/projections/drift/sections.ts';
import { allEntries, changesOf } from '../../../../../../src/projections/intent/intent.ts';
import { a, app, b, oneDomain, order } from '../../../../../support/given.ts';
import { runApi } from '../../../../../support/running-api.ts';

const subnet = '10.1.2.0/24';
const servers = [a, { address: b, region: 'us' }];

async function running(context: TestContext, routing_algorithm = 'learned_latency') {
  const { ask, engine } = await runApi(context, { configuration: oneDomain(servers, { routing_algorithm }), intent: true });
  const enter = (region: string, latency_ms: number) =>
    ask<{ change: { id: string }; reason: string }>('POST', '/overwatch/latency', { body: { subnet, backend: app, region, latency_ms } });
  const compared = () => [...itemsOf(engine.state, 'network')].flatMap((item) => item?.join(': ') ?? []);
  return { ask, engine, enter, compared, nearest: () => engine.state.latencies.get(subnet)?.regions[0]?.region };
}

test('reaches a peer, and so does its removal', async (context) => {
  const [own, peer] = [await running(context), await running(context)];
  const share = () =>
    peer.engine.execute(order({ kind: 'mergeIntent', changes: changesOf([...allEntries(own.engine.state.intent)]), from: 'own' }));
  await own.enter('eu', 80);
  await own.enter('us', 10);
  await share();
  assert.equal(peer.nearest(), 'us');
  assert.deepEqual(peer.compared(), [`latency of ${subnet} to eu: 80 ms`, `latency of ${subnet} to us: 10 ms`]);

  const remove = async () => (await own.ask('DELETE', `/overwatch/latency/${encodeURIComponent(subnet)}`)).status;
  assert.deepEqual([await remove(), await remove()], [204, 404]);
  await share();
  assert.deepEqual([own.engine.state.latencies.size, peer.engine.state.latencies.size], [0, 0]);
});

test('is listed, unlike a network with only early samples', async (context) => {
  const { ask, engine, enter } = await running(context);
  engine.observe({ type: 'latency.sampled', data: { agent: 'web-1', networks: [{ network: '10.9.9.0/24', rttUs: 1, samples: 1 }] } });
  await enter('eu', 80);
  const { count, subnet_count: networks } = (await ask('GET', '/overwatch/latency')).body;
  assert.deepEqual([engine.state.latencies.size, count, networks], [2, 1, 1]);
});

test('can be undone', async (context) => {
  const { ask, enter, nearest } = await running(context);
  await enter('eu', 80);
  await enter('us', 10);
  const { change } = (await enter('us', 300)).body;
  assert.equal(nearest(), 'eu');
  await ask('POST', `/changes/${change.id}/undo`, { body: {} });
  assert.equal(nearest(), 'us');
});

test('is rejected for a service that would not use it, and for a token of one service', async (context) => {
  assert.equal((await (await running(context, 'weighted')).enter('eu', 1)).body.reason, 'latency-unused');
  const command = { kind: 'enterLatency', network: subnet, usedBy: app, region: 'eu', rttUs: 1, samples: 1 } as const;
  assert.throws(() => permitted(command, { services: [app] }, 'one'), /token one changes only/);
});
