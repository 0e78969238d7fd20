/** A monitor node with a configuration file: a reload changes its monitors, and a restart accounts for the time between. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { openLevelLog } from '../../src/engine/log/level-log.ts';
import { monitorFolder, runMonitor, startCheckedServer } from '../support/running-monitor.ts';
import { until } from '../support/until.ts';

const actor = { kind: 'system', name: 'test' } as const;

test('a reload adds, changes and removes monitors', { timeout: 120_000 }, async (context) => {
  const [web, folder] = [await startCheckedServer(context), monitorFolder(context)];
  const path = join(folder, 'monitor.yaml');
  const monitor = (id: string, words = {}) => ({ id, url: `${web.url}/${id}`, interval: '1s', ...words });
  const write = (...monitors: readonly object[]) =>
    writeFileSync(path, JSON.stringify({ monitor: { data_dir: folder, monitors } }), { mode: 0o600 });
  const node = await runMonitor(context, folder, { monitor: { monitors: [monitor('old'), monitor('kept')] } }, path);
  await until('a monitor runs', () => web.requests.find(({ url }) => url === '/old'));
  write(monitor('kept', { headers: { 'X-Key': 'a secret' } }), monitor('new'));
  const outcome = await node.reload({ actor, force: false });
  assert.equal(outcome.applied, true, JSON.stringify(outcome));
  assert.deepEqual([...node.engine.state.monitors.keys()].sort(), ['kept', 'new']);
  await until('the new monitor runs', () => web.requests.find(({ url }) => url === '/new'));
  await until('the changed monitor sends its secret', () => web.requests.find(({ headers }) => headers['x-key'] === 'a secret'));
  write(monitor('kept', { interval: 'often' }));
  assert.equal((await node.reload({ actor, force: false })).applied, false);
  assert.equal(node.engine.state.monitors.size, 2);
});

test('a restart records missed checks, and repeats none', { timeout: 120_000 }, async (context) => {
  const [web, folder] = [await startCheckedServer(context), monitorFolder(context)];
  const input = { monitor: { monitors: [{ id: 'shop', url: web.url, interval: '1s' }] } };
  const first = await runMonitor(context, folder, input);
  await until('the monitor runs', () => web.requests[0]);
  await first.stop('restart');
  const last = first.engine.state.monitors.get('shop')?.scheduledUntil ?? 0;
  await until('three checks are missed', () => Date.now() > last + 4_000);
  const second = await runMonitor(context, folder, input);
  const before = web.requests.length;
  await until('the monitor runs again', () => web.requests[before]);
  await second.stop('the end');

  // Every second has one event, from the first check to the last.
  const log = await openLevelLog({ directory: join(folder, 'log') });
  context.after(() => log.close());
  const times: number[] = [];
  let missed = 0;
  for await (const { events } of log.read()) {
    for (const { type, data } of events) {
      if (type === 'monitor.checked') times.push(data.scheduledAt);
      if (type !== 'monitor.missed') continue;
      missed += data.checks;
      for (let at = data.from; at <= data.to; at += 1_000) times.push(at);
    }
  }
  assert.ok(missed >= 3, `${missed} missed`);
  const [begin = 0] = times;
  assert.deepEqual(
    times,
    times.map((_, index) => begin + 1_000 * index),
  );
});
