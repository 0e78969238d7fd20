/** The feature with a real state and answer table, on a manual clock. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { createRecentQueries } from '../../../../../src/dns/server/recent-queries.ts';
import { createTableReaders } from '../../../../../src/dns/server/table-readers.ts';
import { setupTraffic } from '../../../../../src/nodes/features/traffic/setup.ts';
import { machineNodeHost } from '../../../../../src/nodes/machine-node-host.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { answersOf } from '../../../../support/answers-of.ts';
import { a, app, at, configured, oneDomain, stateOf, unchecked } from '../../../../support/given.ts';
import { query } from '../../../dns/authority/demo.ts';

const alias = 'alias.example.com';

function startFeature(folder = '/nonexistent', now = 0) {
  const state = stateOf(at(0, ...configured(oneDomain([{ address: a, region: 'eu' }], { aliases: [alias] }, unchecked))));
  const readers = createTableReaders(answersOf(machine.network, state, undefined), 0);
  const clock = virtualClock(now);
  const recentQueries = createRecentQueries(clock);
  const stops = [];
  const node = {
    host: machineNodeHost,
    engine: { state },
    world: { clock, log: { node: 'fra' } },
    folder,
    recentQueries,
    routes() {},
    onStart(start, stop) {
      stops.push(stop);
      start();
    },
  };
  const peers = { channel: { serve() {} }, exchange: { views: () => [] } };
  const listeners = [];
  const traffic = setupTraffic(node, readers, peers, { onReport: (listener) => listeners.push(listener) });
  const answer = readers.answerTcp({ random: () => 0, sample: 0, onSample() {}, onError: assert.ifError });
  return {
    traffic,
    clock,
    recentQueries,
    stop: () => Promise.all(stops.map((stop) => stop())),
    ask: (name: string) => answer(query(name), { address: '127.0.0.1', port: 1024, transport: 'tcp' }),
    async runTo(time: number) {
      while (clock.now() < time) {
        await clock.moveTo(clock.now() + 1_000);
        await traffic.busiestDemand(0, time);
      }
    },
    report(added: number, ...services: string[]) {
      for (const service of services) listeners[0]({ service, region: 'eu', agent: 'web-1' }, added, services.length);
    },
  };
}

it('counts the queries of an alias for its service', async () => {
  const { traffic, ask, runTo } = startFeature();
  for (const name of [app, alias, alias]) ask(name);
  await runTo(10_000);
  const { steps } = await traffic.history({ period: [0, 10_000], steps: 1, service: app });
  assert.deepEqual(steps[0]?.regions, { eu: 3 });
});

it('divides the connections of a shared backend, and skips the report after a silence', async () => {
  const { traffic, ask, runTo, report } = startFeature();
  ask(app);
  for (const [time, added] of [
    [1_000, 0],
    [2_000, 10],
    [45_000, 500],
    [46_000, 2],
  ] as const) {
    await runTo(time);
    report(added, app, 'shop.example.com');
  }
  await runTo(47_000);
  const connections = Array.from((await traffic.busiestDemand(0, 47_000))?.services.values() ?? [], (each) => each.connections?.get('eu'));
  assert.deepEqual(connections, [6, 6]);
});

it('knows the busiest names of the last five minutes after a restart', async (test) => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-traffic-'));
  test.after(() => rmSync(folder, { recursive: true }));
  const first = startFeature(folder);
  for (const name of [app, alias, alias]) first.ask(name);
  await first.runTo(2_000);
  await first.stop();
  const [soon, late] = [startFeature(folder, 120_000), startFeature(folder, 360_000)];
  await Promise.all([soon.stop(), late.stop()]);
  assert.deepEqual([soon.recentQueries.byName(), late.recentQueries.byName()], [new Map([[app, 3]]), new Map()]);
  await soon.clock.moveTo(420_000);
  assert.deepEqual(soon.recentQueries.byName(), new Map());
});
