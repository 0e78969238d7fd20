/** The two hosts of `docs/getting-started.md`. The primary loses its uplink, and the standby works all the time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses, createInstallation } from './installation.ts';
import { startReceiver } from './webhook-receiver.ts';

async function twoHosts() {
  const { world, hosts, run } = createInstallation(5);
  const { url, bodies } = startReceiver(hosts.client);
  for (const address of [addresses.ns1, addresses.ns2]) world.servers.add({ address, port: 80 });
  await run('ns1', `init --zone example.com --address ${addresses.ns1}`);
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  await run('ns2', `add http://www.example.com/healthz ${addresses.ns1} ${addresses.ns2} --failover`);
  await run('ns2', `webhooks add ${url} --template slack`);
  /** The first sentence of each message after the test message, without durations and IDs. */
  const headlines = () => bodies.slice(1).map((body) => /^[^.]*/.exec(JSON.parse(body).text)?.[0].replace(/ \d+\w*$| \w{12}$/, ''));
  const cutUplink = () => world.network.cut({ from: 'ns1', to: ['ns2', 'client'] });
  return { world, headlines, cutUplink };
}

test('the returning overwatch adds nothing to a report of its peer that blames a change', async () => {
  const { world, headlines, cutUplink } = await twoHosts();
  await world.pass(3_100);
  const [reconnect, admitPeer] = [cutUplink(), world.network.cut({ from: 'ns1', to: 'ns2', only: 'peers' })];
  await world.pass(61_600);
  reconnect();
  await world.pass(1_300);
  admitPeer();
  await world.pass(90_000);
  assert.deepEqual(headlines(), ['🟡 ns1 is down (no response) after change', '🟢 ns1 works again after']);
});

test('the returning overwatch does not blame the standby if its checks get through five seconds after its peer', async () => {
  const { world, headlines, cutUplink } = await twoHosts();
  await world.pass(30_000);
  const [reconnect, admitChecks] = [cutUplink(), world.network.cut({ from: 'ns1', to: 'ns2', only: 'checks' })];
  await world.pass(58_000);
  reconnect();
  await world.pass(5_000);
  admitChecks();
  await world.pass(90_000);
  assert.deepEqual(headlines(), ['🟡 ns1 is down (no response)', '🟢 ns1 works again after']);
});
