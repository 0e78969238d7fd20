/** While their disks hang, overwatches, agents and monitor nodes keep their main thread free. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses } from './installation.ts';
import { createOperator } from './operator.ts';
import { startReceiver } from './webhook-receiver.ts';

const { world, hosts, setUp, run, attempt, systemctl, write } = createOperator(1);

test('nodes notify and show their status without waiting for a file', async () => {
  const receiver = startReceiver(hosts.client);
  await setUp();
  write(
    'ns1',
    'more.yaml',
    JSON.stringify({ webhooks: [{ name: 'chat', url: receiver.url }], regions: [{ name: 'spare', capacity: 100 }] }),
  );
  await run('ns1', 'apply more.yaml --webhooks');
  const monitors = [{ id: 'shop', url: `http://${addresses.web1}/health`, interval: '30s' }];
  const monitor = { datacenter: 'eu', data_dir: '/var/lib/opengslb-monitor/monitor', monitors };
  write(
    'web4',
    '/etc/opengslb/monitor.yaml',
    JSON.stringify({ mode: 'monitor', monitor, webhooks: [{ name: 'pager', url: receiver.url }] }),
  );
  await systemctl('web4', 'systemctl enable --now opengslb-monitor');
  await world.pass(70_000);

  const disks = Object.values(hosts).map(({ disk }) => disk);
  for (const disk of disks) disk.hang();
  const repair = world.servers.disturb([{ address: addresses.web1, port: 80 }], { kind: 'failing', share: 1 });
  await world.pass(200_000);
  assert.match((await attempt('ns1', 'status')).stdout, /the disk of \S+ does not respond/);
  assert.match(receiver.bodies.join(), /log-not-writable/);
  repair();
  await world.pass(120_000);
  const ofMonitor = receiver.bodies.flatMap((body) => JSON.parse(body).changes ?? []).filter(({ monitor }) => monitor === 'shop');
  assert.deepEqual(
    ofMonitor.map(({ status }) => status),
    ['down', 'up'],
  );
  // On a real machine, a thread records the changes. The counts of the busiest minute are read with a deadline, every five minutes.
  const allowed = /\/changes\/|\/traffic\/v1\/.*\.minute$/;
  const blocking = disks.flatMap((disk) => disk.blockingCalls).filter(({ path }) => !allowed.test(path));
  assert.deepEqual([...new Set(blocking.map(({ operation, path }) => `${operation} ${path}`))], []);
});
