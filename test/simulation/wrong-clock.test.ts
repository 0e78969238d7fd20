/** One of two overwatches has had a clock that was ahead. Each test continues the previous one. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { addresses, type HostName, service, webAddresses, zone } from './installation.ts';
import { createOperator } from './operator.ts';

const { world, hosts, setUp, run, dig, stop, start, untilAnswered, answered } = createOperator(1);
const aheadMs = 10 * 86_400_000;
const set = (host: HostName, label: string, last: number) => run(host, `records set ${label}.${zone} A 192.0.2.${last}`);
let round = 0;
const others = webAddresses.filter((address) => address !== addresses.web1);

async function assertLaterWins(label: string, first: HostName, second: HostName, afterFirst = () => {}): Promise<void> {
  const heal = world.network.cut({ from: 'ns1', to: 'ns2', only: 'peers' });
  await set(first, label, 101);
  await set(first, label, 102);
  afterFirst();
  await world.pass(3_000);
  const last = 110 + round++;
  await set(second, label, last);
  heal();
  await world.pass(12_000);
  for (const host of [first, second]) assert.equal(await dig(host, `${label}.${zone}`), `192.0.2.${last}`, `${label} at ${host}`);
}

before(() => setUp());

test('orders changes by the earlier time while no peer follows a step', async () => {
  hosts.ns2.stepClock(aheadMs);
  await assertLaterWins('stepped', 'ns2', 'ns1', () => hosts.ns2.stepClock(-aheadMs));
});

test('restores an override that a start with the wrong clock has ended', async () => {
  await run('ns1', `overrides set ${service} ${addresses.web1} down --reason repair --expires-in 4m`);
  await stop('ns2');
  hosts.ns2.stepClock(aheadMs);
  await start('ns2');
  await untilAnswered('ns2');
  await set('ns2', 'ahead', 100);
  hosts.ns2.stepClock(-aheadMs);
  await untilAnswered('ns2', others, 20_000);
});

test('ends the override with the peer, although event time misses a downtime', async () => {
  await stop('ns2');
  await world.pass(60_000);
  await start('ns2');
  await world.pass(5_000);
  assert.deepEqual(await answered('ns2'), others);
  await untilAnswered('ns1', webAddresses, 240_000);
  await untilAnswered('ns2', webAddresses, 5_000);
});

test('lets the later change win, also of a subject that was changed with the wrong clock', async () => {
  for (const label of ['other', 'ahead']) {
    await assertLaterWins(label, 'ns2', 'ns1');
    await assertLaterWins(label, 'ns1', 'ns2');
  }
});
