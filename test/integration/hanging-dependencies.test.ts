/** Dependencies that accept a request and never complete it, over real sockets. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { z } from 'zod';
import { createEtcdClient } from '../../src/cluster/leases/etcd-client.ts';
import { watchContainers } from '../../src/inputs/discovery/docker/container-watch.ts';
import { createEngineClient } from '../../src/inputs/discovery/docker/engine-client.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { createDial } from '../../src/platform/host/connect-first.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { createSharedLookup } from '../../src/platform/host/shared-lookup.ts';
import { until } from '../support/until.ts';

async function serve(t: TestContext, respond: RequestListener): Promise<number> {
  const server = createServer(respond).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

/** Real sockets, whose timeouts pass only with `pass`. */
function stoppedTime() {
  const clock = virtualClock(0);
  const time = { ...machine.time, setTimeout: (run, ms) => clock.schedule(clock.now() + ms, run), clear: (cancel) => cancel?.() };
  return { clock, host: { ...machine, time }, pass: (ms: number) => clock.moveTo(clock.now() + ms) };
}

test('concurrent requests each leave an etcd member that stalls in the body', async (t) => {
  const { host, pass } = stoppedTime();
  let stalled = 0;
  const hanging = await serve(t, (_request, response) => (++stalled > 2 ? response.destroy() : response.write('{')));
  const working = await serve(t, (_request, response) => response.end('{}'));
  const request = createEtcdClient(host, { endpoints: [hanging, working].map((port) => `http://127.0.0.1:${port}`), timeoutMs: 1_000 });
  const read = () => request('/v3/kv/range', {}, z.object({}));
  const both = Promise.all([read(), read()]);
  await until(() => stalled === 2);
  await pass(1_000);
  await both;
  await read();
  assert.equal(stalled, 2);
});

test('a container whose inspection hangs stays, and hides no other', async (t) => {
  const { host, clock, pass } = stoppedTime();
  const health = { a: 'healthy', b: 'healthy' };
  const held: (() => void)[] = [];
  let hangs = false;
  let events: ServerResponse;
  const port = await serve(t, ({ url = '' }, response) => {
    if (url.startsWith('/events')) return (events = response).flushHeaders();
    if (url.startsWith('/containers/json')) return response.end('[{"Id":"a"},{"Id":"b"}]');
    const id = url.split('/')[2];
    const state = { Status: 'running', Health: { Status: health[id] } };
    const respond = () => response.end(JSON.stringify({ Id: id, Name: id, State: state, Config: {}, NetworkSettings: {} }));
    return hangs && id === 'a' ? held.push(respond) : respond();
  });
  const watch = watchContainers({
    engine: createEngineClient(host, `tcp://127.0.0.1:${port}`),
    clock,
    isRelevant: () => true,
    changed() {},
  });
  t.after(watch.stop);
  const shows = (expected: string) => until(() => String(watch.list().map((each) => each.health)) === expected);
  await shows('healthy,healthy');

  [hangs, health.b] = [true, 'unhealthy'];
  events.write('{"Actor":{"ID":"a"}}\n{"Actor":{"ID":"b"}}\n');
  await until(() => held.length === 1);
  await pass(1_000);
  await shows('healthy,unhealthy');
  await pass(9_000);
  await until(() => watch.problem()?.code === 'engine-timeout');

  // The comparison finds changes without events, and a late response still counts.
  [health.a, health.b] = ['unhealthy', 'starting'];
  await pass(20_000);
  await until(() => held.length === 2);
  await pass(1_000);
  await shows('healthy,starting');
  assert.equal(watch.problem()?.code, 'engine-timeout');
  hangs = false;
  held[1]();
  await shows('unhealthy,starting');
  await pass(30_000);
  await until(() => watch.problem() === null);
});

test('while a lookup hangs, connections share it and use the last address, until the name is gone', async (t) => {
  const { host, pass } = stoppedTime();
  const port = await serve(t, (_request, response) => response.end());
  const calls = [];
  const lookup = createSharedLookup(host.time, () => new Promise((resolve, reject) => calls.push({ resolve, reject })));
  const dial = createDial(machine.time, lookup, machine.network.connect);
  const request = async () => (await dial({ host: 'localhost', port }, { timeoutMs: 10_000 })).destroy();
  function afterLookup(code?: string) {
    const sent = request();
    if (code === undefined) calls.at(-1).resolve([{ address: '127.0.0.1', family: 4 }]);
    else calls.at(-1).reject(Object.assign(new Error(code), { code }));
    return sent;
  }
  await afterLookup();
  await afterLookup('EAI_AGAIN');
  await Promise.all([request(), request(), pass(500)]);
  await afterLookup();
  assert.equal(calls.length, 3);
  for (const code of ['ENOTFOUND', 'EAI_AGAIN']) await assert.rejects(afterLookup(code), { code });
});
