/** The notifications of a node over restarts: nothing is repeated or lost, and the URL stays secret. */
import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { monitorStatusOf } from '../../../src/projections/monitors/monitors.ts';
import { freePort } from '../../e2e/overwatch-process.ts';
import { postgresMissing, startPostgres } from '../../support/postgres-server.ts';
import { monitorFolder, runMonitor } from '../../support/running-monitor.ts';
import { until } from '../../support/until.ts';
import { startReceiver } from '../../support/webhook-receiver.ts';

test('a restarted node repeats no notification, and reveals no URL of a webhook', { timeout: 120_000 }, async (context) => {
  const [receiver, folder, port] = [await startReceiver(context), monitorFolder(context), await freePort()];
  const shop = { id: 'shop', url: `tcp://127.0.0.1:${port}`, interval: '1s', failure_threshold: 1, success_threshold: 1 };
  const settings = { monitor: { monitors: [shop] }, webhooks: [{ name: 'incidents', url: receiver.url }] };
  const told = (count: number) => until(`${count} notifications`, () => receiver.received.length >= count);

  const first = await runMonitor(context, folder, settings);
  await told(1);
  await first.stop('restart');
  const second = await runMonitor(context, folder, settings);
  await until('it checks again', () => second.lines.some(({ msg }) => msg === 'Monitor execution failed'));
  const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  context.after(() => server.close());
  await told(2);
  await second.stop('end');
  assert.deepEqual(receiver.story(), ['shop down', 'shop up']);
  const { configuration } = second.engine.state;
  assert.doesNotMatch(JSON.stringify([first.lines, second.lines, configuration?.configuration]), /SECRETPATH/);
});

test('an outage is reported if the node restarts after every two checks, also with a shared lease', {
  skip: postgresMissing,
  timeout: 120_000,
}, async (context) => {
  const [receiver, folder, port, postgres] = [
    await startReceiver(context),
    monitorFolder(context),
    await freePort(),
    await startPostgres(),
  ];
  context.after(() => postgres.remove());
  const shop = { id: 'shop', url: `tcp://127.0.0.1:${port}`, interval: '1s', failure_threshold: 3 };
  const settings = {
    monitor: { monitors: [shop], lease: { store: 'postgres' as const } },
    postgres: { url: postgres.url },
    webhooks: [{ name: 'incidents', url: receiver.url }],
  };
  const tokens = new Set<number | undefined>();
  for (const expected of ['unknown', 'down']) {
    const node = await runMonitor(context, folder, settings);
    const failures = () => node.lines.filter(({ msg }) => msg === 'Monitor execution failed').length;
    await until('two failures', () => failures() >= 2);
    const monitor = node.engine.state.monitors.get('shop');
    assert.equal(monitor && monitorStatusOf(monitor).status, expected);
    tokens.add(monitor?.last?.token);
    if (expected === 'down') await until('a notification', () => receiver.received.length > 0);
    await node.stop('restart');
  }
  assert.equal(tokens.size, 2);
  assert.deepEqual(receiver.story(), ['shop down']);
});
