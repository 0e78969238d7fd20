/** The overwatch checks the servers of two agents only once in five minutes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses, service, zone } from './installation.ts';
import { createOperator } from './operator.ts';

const { world, run, write, answered, untilAnswered } = createOperator(1);

test('a server leaves the answers soon after its agent reports a failure', async () => {
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1} --server-network 192.0.0.0/5`);
  const regions = [{ name: 'eu', health_check: { interval: '5m' } }];
  write('ns1', 'gslb.yaml', JSON.stringify({ regions, domains: [{ name: service, regions: ['eu'], routing_algorithm: 'failover' }] }));
  await run('ns1', 'apply gslb.yaml');
  for (const host of ['web1', 'web2'] as const) {
    await run('ns1', `invite agent --service ${service}:80`);
    await run(host, `join TOKEN --address ${addresses[host]}`);
    await untilAnswered('ns1', [addresses.web1]);
  }
  await world.pass(10_000);
  world.servers.disturb([{ address: addresses.web1, port: 80 }], { kind: 'failing', share: 1 });
  await world.pass(20_000);
  assert.deepEqual(await answered('ns1'), [addresses.web2]);
});
