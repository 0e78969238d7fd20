/** The TTL of the README's two hosts while checks fail, and after the step of the guide. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decode } from 'dns-packet';
import { addresses, sectionsOf } from './installation.ts';
import { createOperator } from './operator.ts';
import { startReceiver } from './webhook-receiver.ts';

const www = 'www.example.com';
const both = ['ns1', 'ns2'] as const;

test('a short failure shortens the TTL on both nameservers, and reaches neither history nor chat', async () => {
  const { world, hosts, run, packetOf } = createOperator(1);
  for (const host of both) world.servers.add({ address: addresses[host], port: 80 });
  await run('ns1', `init --zone example.com --address ${addresses.ns1}`);
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  await run('ns1', `add http://${www}/healthz ${addresses.ns1} ${addresses.ns2} --failover`);
  const [, command] = /^opengslb (.*)$/m.exec(sectionsOf('docs/getting-started.md', 'Shorten the TTL'));
  await run('ns1', command);
  await run('ns1', `names set ${www} health_check.failure_threshold=10`);
  const { url, bodies } = startReceiver(hosts.client);
  await run('ns1', `webhooks add ${url} --template slack`);
  await world.pass(60_000);
  async function served() {
    const records = [];
    for (const host of both)
      records.push(
        ...decode(await packetOf(host, www, 'A')).answers.flatMap(({ type, data, ttl }) => (type === 'A' ? `${data} ${ttl}` : [])),
      );
    return records;
  }
  const told = async () => [
    bodies.length,
    String(await run('ns1', 'events changes'))
      .split('\n')
      .filter((line) => line.includes(`  ${www}: `) && line.includes(' -> ')),
  ];
  const before = await told();
  assert.deepEqual(await served(), [`${addresses.ns1} 10`, `${addresses.ns1} 10`]);

  const repair = world.servers.disturb([{ address: addresses.ns1, port: 80 }], { kind: 'down' });
  await world.pass(5_200);
  assert.deepEqual(await served(), [`${addresses.ns1} 5`, `${addresses.ns1} 5`]);
  repair();
  await world.pass(90_000);
  assert.deepEqual(await served(), [`${addresses.ns1} 10`, `${addresses.ns1} 10`]);
  assert.deepEqual(await told(), before);
});
