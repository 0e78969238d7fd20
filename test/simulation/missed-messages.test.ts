/** An overwatch that was off does not know what its peer has sent meanwhile. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses, zone } from './installation.ts';
import { createOperator } from './operator.ts';
import { startReceiver } from './webhook-receiver.ts';

async function given() {
  const operator = createOperator(1);
  const { world, hosts, run } = operator;
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1}`);
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  for (const address of [addresses.ns1, addresses.ns2]) world.servers.add({ address, port: 80 });
  await run('ns1', `add http://www.${zone}/health ${addresses.ns1} ${addresses.ns2} --failover`);
  const { url, bodies } = startReceiver(hosts.client);
  await run('ns1', `webhooks add ${url} --name chat --template slack`);
  await world.pass(60_000);
  const { length } = bodies;
  const chat = (): string[] => bodies.slice(length).map((body) => JSON.parse(body).text);
  const failSite = () => world.servers.disturb([{ address: addresses.ns1, port: 80 }], { kind: 'down' });
  const repair = failSite();
  await world.pass(90_000);
  assert.match(chat().join(), /^🟡 ns1 is down/);
  return { ...operator, chat, failSite, repair };
}

test('repeats an open alert once if the peer, which may have resolved it, is gone', async () => {
  const { world, hosts, stop, start, chat, failSite, repair } = await given();
  await stop('ns2');
  repair();
  await world.pass(150_000);
  assert.match(chat()[1], /^🟢 ns1 works again/);
  hosts.ns1.cutPower();
  failSite();
  await start('ns2');
  await world.pass(75_000);
  assert.match(chat()[2] ?? 'nothing', /^🟡 ns1 is down/);
  await world.pass(300_000);
  assert.equal(chat().length, 3, chat().join('\n'));
});

test('repeats nothing after a short restart, or if the peer responds', async () => {
  const { world, hosts, stop, start, chat } = await given();
  await stop('ns2');
  await world.pass(150_000);
  await start('ns2');
  await world.pass(90_000);
  hosts.ns1.cutPower();
  await stop('ns2');
  await start('ns2');
  await world.pass(120_000);
  assert.equal(chat().length, 1, chat().join('\n'));
});

test('keeps the length of an outage across a restart of both overwatches', async () => {
  const { world, stop, start, chat, repair } = await given();
  repair();
  await world.pass(15_000);
  await stop('ns1', 'ns2');
  await start('ns1');
  await start('ns2');
  await world.pass(120_000);
  assert.match(chat()[1], /works again after 1m[23]\ds/);
});
