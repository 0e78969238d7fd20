/** Two monitor nodes lose the store of their lease. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { leaseStoreParty, zoneParty } from '../../src/simulation/parties.ts';
import { startPublishedZone } from '../../src/simulation/publishing/published-zone.ts';
import { addresses } from './installation.ts';
import { createOperator } from './operator.ts';
import { startReceiver } from './webhook-receiver.ts';

test('notifies the outage of the store, and its end, in the form of a monitor', async () => {
  const { world, hosts, systemctl, filesOf, write } = createOperator(1);
  const receiver = startReceiver(hosts.client);
  const outside = { [zoneParty]: '198.18.0.1', [leaseStoreParty]: '198.18.0.2' };
  startPublishedZone(world, { addressOf: (party) => outside[party], membersOf: (party) => [party] }, true);
  const monitors = [{ id: 'shop', url: `http://${addresses.web1}/health`, interval: '30s' }];
  for (const host of ['ns1', 'ns2'] as const) {
    const monitor = { datacenter: 'eu', node_id: host, data_dir: '/var/lib/opengslb-monitor/monitor', monitors };
    const etcd = { endpoints: [`http://${outside[leaseStoreParty]}:2379`] };
    filesOf(host).mkdirSync('/etc/opengslb', { recursive: true });
    write(
      host,
      '/etc/opengslb/monitor.yaml',
      JSON.stringify({ mode: 'monitor', monitor, etcd, webhooks: [{ name: 'pager', url: receiver.url }] }),
    );
    await systemctl(host, 'systemctl enable --now opengslb-monitor');
  }
  const changes = () => receiver.bodies.flatMap((body) => JSON.parse(body).changes);
  const notified = () => changes().map(({ monitor, status }) => `${monitor} ${status}`);
  await world.pass(40_000);
  assert.deepEqual(notified(), []);

  const repair = world.network.cut({ from: leaseStoreParty, to: ['ns1', 'ns2'] });
  await world.pass(50_000);
  assert.deepEqual(notified(), ['opengslb:database degraded', 'opengslb:database degraded']);
  assert.match(changes()[0].reason, /^checks go on, but the store of the lease fails: /);

  repair();
  await world.pass(60_000);
  assert.deepEqual(notified().slice(2), ['opengslb:database up']);
});
