/**
 * The checks of the names on a host are spread over their interval. So its failure grows for that long, and may be over before it has
 * stopped growing for `group_wait`. That does not depend on the number of names, once there are more than seconds in the interval.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses, zone } from './installation.ts';
import { createOperator } from './operator.ts';
import { startReceiver } from './webhook-receiver.ts';

async function startHosts(length: number) {
  const names = Array.from({ length }, (_, index) => `n${index}.${zone}`);
  const { world, hosts, configure, start } = createOperator(1);
  const { url, bodies } = startReceiver(hosts.client);
  const regions = (['web1', 'web2'] as const).map((name) => {
    const server = { address: addresses[name], port: 80 };
    world.servers.add(server);
    return { name, health_check: { path: '/health' }, servers: names.map((service) => ({ ...server, service })) };
  });
  const domains = names.map((name) => ({ name, regions: ['web1', 'web2'], routing_algorithm: 'failover' }));
  configure('ns1', JSON.stringify({ dns: { zones: [zone] }, regions, domains, webhooks: [{ name: 'chat', url, template: 'slack' }] }));
  await start('ns1');
  await world.pass(90_000);
  assert.deepEqual(bodies, []);

  const fail = (host: 'web1' | 'web2') => world.servers.disturb([{ address: addresses[host], port: 80 }], { kind: 'down' });
  return { world, fail, chatOf: () => bodies.splice(0).map((body: string): string => JSON.parse(body).text) };
}

test('a host with many names that is down for 47 s has one summary', async () => {
  const { world, fail, chatOf } = await startHosts(60);
  const repair = fail('web1');
  await world.pass(47_000);
  repair();
  await world.pass(300_000);
  const chat = chatOf();
  assert.equal(chat.length, 1, chat.join('\n'));
  assert.match(chat[0] ?? '', /^🟢 Earlier, .*region web1 is down.* works again.*Visitors had errors for about [34]\d s/s);
});

test('names that flap and leave their outage one by one are one message, without a summary of the last', async () => {
  const { world, fail, chatOf } = await startHosts(20);
  for (let round = 0; round < 2; round += 1) {
    const repairs = [fail('web1'), fail('web2')];
    await world.pass(110_000);
    for (const repair of repairs) repair();
    await world.pass(110_000);
  }
  const [, repair] = [fail('web1'), fail('web2')];
  await world.pass(140_000);
  assert.match(chatOf().at(-1) ?? '', /names have no working server left.*This flaps.*20 servers fail/);
  repair();
  await world.pass(300_000);
  const chat = chatOf();
  assert.equal(chat.length, 1, chat.join('\n'));
  assert.match(chat[0] ?? '', /20 names now go to/);
});
