/** Pauses with real nodes: they survive a restart, and reach the other node of a datacenter. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postgresMissing, startPostgres } from '../support/postgres-server.ts';
import { monitorFolder, type RunningMonitor, runMonitor } from '../support/running-monitor.ts';
import { until } from '../support/until.ts';

const api = { enabled: true, address: '127.0.0.1:0' };
const monitors = [{ id: 'shop', url: 'tcp://127.0.0.1:9' }];

async function ask({ apiPort }: RunningMonitor, path: string, body?: object) {
  const post = body && { method: 'POST', body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
  const response = await fetch(`http://127.0.0.1:${apiPort}/api/v1/monitors/${path}`, post);
  return { code: response.status, ...((await response.json()) as { pause: { reason: string; by: string } | null; maintenance: boolean }) };
}

test('a pause survives a restart, and expires', { timeout: 60_000 }, async (context) => {
  const start = (folder: string) => runMonitor(context, folder, { api, monitor: { monitors } });
  const folder = monitorFolder(context);
  const first = await start(folder);
  for (const duration of ['367d', '0s', 'long', 10]) assert.equal((await ask(first, 'shop/pause', { reason: 'x', duration })).code, 400);
  assert.equal((await ask(first, 'shop/pause', { duration: '10m' })).code, 400);
  assert.equal((await ask(first, 'other/pause', { reason: 'x', duration: '10m' })).code, 404);
  const { pause } = await ask(first, 'shop/pause', { reason: 'deployment', duration: '10m' });
  assert.deepEqual((await ask(first, 'shop')).pause, pause);
  await first.stop('restart');
  const second = await start(folder);
  const shown = await ask(second, 'shop');
  assert.deepEqual([shown.pause, shown.maintenance, pause?.reason], [pause, true, 'deployment']);
  await ask(second, 'shop/pause', { reason: 'short', duration: '1s' });
  await until('the pause has expired', async () => !(await ask(second, 'shop')).maintenance);
  assert.equal((await ask(second, 'shop')).pause, null);
});

test('a pause that a standby took holds on all nodes', { timeout: 60_000, skip: postgresMissing }, async (context) => {
  const server = await startPostgres();
  const input = { api, postgres: { url: server.url }, monitor: { monitors } };
  const start = () => runMonitor(context, monitorFolder(context), input);
  const [holder, standby] = [await start(), await start()];
  const { pause } = await ask(standby, 'shop/pause', { reason: 'deployment', duration: '10m' });
  await until('the holder has the pause', async () => (await ask(holder, 'shop')).maintenance);
  await holder.stop('takeover');
  const joined = await start();
  context.after(() => server.remove());
  await until('a new node has the pause', async () => (await ask(joined, 'shop')).maintenance);
  assert.deepEqual((await ask(joined, 'shop')).pause, pause);
  assert.equal((await ask(joined, 'shop/resume', {})).pause, null);
  await until('the other node resumes', async () => (await ask(standby, 'shop')).pause === null);
  await server.kill();
  assert.equal((await ask(joined, 'shop/pause', { reason: 'deployment', duration: '10m' })).code, 503);
});
