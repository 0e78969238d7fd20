/** Tokens and Secrets in the wrong cluster, and overwatches that lack the reports of a cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSimulatedCluster } from '../../src/simulation/world/kubernetes/cluster.ts';
import { addresses, createInstallation, type HostName, zone } from './installation.ts';

const shop = { name: 'shop', host: `shop.${zone}` };
const [first, second] = ['192.0.2.80', '198.51.100.80'];
const configuration = `
regions:
  - { name: eu, health_check: { interval: 5s, timeout: 2s, failure_threshold: 2 } }
  - { name: us, health_check: { interval: 5s, timeout: 2s, failure_threshold: 2 } }
domains: [{ name: "*.${zone}", regions: [eu, us], ttl: 10 }]`;

/** Both clusters have the shop, and `one` reports as `eu`. */
async function givenClusters(seed: number) {
  const installation = createInstallation(seed);
  const { world, hosts, run, attempt, write, answered, eventually } = installation;
  async function init(host: HostName): Promise<void> {
    await run(host, `init --zone ${zone} --address ${addresses[host]}`);
    write(host, 'gslb.yaml', configuration);
    await run(host, 'apply gslb.yaml');
  }
  const invite = async (flags: string, host: HostName = 'ns1') =>
    (await hosts[host].run(`invite cluster --names *.${zone} --region ${flags}`.split(' '))).stdout.trim();
  function addCluster(name: string, balancer: string, address: string) {
    const cluster = createSimulatedCluster(world, {
      name,
      nodes: [world.addMachine({ name, addresses: [address] })],
      balancers: [balancer],
    });
    cluster.applications.add(shop);
    return cluster;
  }
  const untilAnswer = (expected: readonly string[], host: HostName = 'ns1', name = shop.host) =>
    eventually(async () => assert.deepEqual(await answered(host, name), expected, `${name} at ${host}`));
  const status = async () => (await attempt('ns1', 'status --json')).stdout;
  await init('ns1');
  const [one, other] = [addCluster('one', first, '192.0.2.30'), addCluster('other', second, '198.51.100.30')];
  one.installAgent({ token: await invite('eu') });
  await untilAnswer([first]);
  return { ...installation, init, invite, untilAnswer, status, one, other };
}

test('refuses a copied Secret while the holder lives, keeps the names while it is away, and lets it return', async () => {
  const { world, hosts, run, systemctl, eventually, answered, status, one, other } = await givenClusters(2);
  other.installAgent({ secret: one.secret() });
  await world.pass(10_000);
  // A new overwatch asks its peer, and one that restarts remembers the holder.
  const heal = world.network.cut({ from: 'one', to: ['ns2'] });
  await run('ns2', `join ${(await hosts.ns1.run(['invite', 'overwatch'])).stdout.trim()} --address ${addresses.ns2}`);
  await world.pass(10_000);
  assert.deepEqual(await answered('ns2', shop.host), [first]);
  heal();
  await world.pass(10_000);
  await systemctl('ns1', 'systemctl restart opengslb-overwatch');
  await world.pass(35_000);
  assert.deepEqual([await answered('ns1', shop.host), await answered('ns2', shop.host)], [[first], [first]]);
  assert.match(await status(), /in-use-elsewhere/);

  // The copy has the same key, and the higher boot number.
  const resume = one.agents()[0]?.pause();
  await eventually(async () => assert.match(await status(), /copy of the Secret.*invite cluster --name eu --replace/s), 90_000);
  await systemctl('ns2', 'systemctl restart opengslb-overwatch');
  await world.pass(20_000);
  assert.deepEqual([await answered('ns1', shop.host), await answered('ns2', shop.host)], [[first], [first]]);
  resume?.();
  await eventually(async () => assert.doesNotMatch(await status(), /copy of the Secret/));
  await world.pass(35_000);
  one.applications.remove('shop');
  await world.pass(2_000);
  assert.deepEqual([await answered('ns1', shop.host), await answered('ns2', shop.host)], [[], []]);
});

test('follows a restore once the earlier load balancer fails, and keeps it when that cluster returns', async () => {
  const { world, hosts, run, untilAnswer, answered, status, eventually, one, other } = await givenClusters(5);
  await run('ns2', `join ${(await hosts.ns1.run(['invite', 'overwatch'])).stdout.trim()} --address ${addresses.ns2}`);
  await untilAnswer([first], 'ns2');
  const answers = async () => [await answered('ns1', shop.host), await answered('ns2', shop.host)];
  one.removeAgent();
  other.installAgent({ secret: one.secret() });
  await eventually(async () => assert.match(await status(), /copy of the Secret/), 90_000);
  one.applications.remove('shop');
  await untilAnswer([second]);
  await untilAnswer([second], 'ns2');

  // Each overwatch binds another cluster, and the restored one wins on both.
  one.applications.add(shop);
  const heal = world.network.cut({ from: 'one', to: ['ns1'] });
  one.installAgent({});
  await world.pass(20_000);
  const resume = other.agents()[0]?.pause();
  await eventually(async () => assert.match((await hosts.ns2.run(['status', '--json'])).stdout, /copy of the Secret/), 90_000);
  assert.deepEqual(await answers(), [[second], [second]]);
  resume?.();
  heal();
  await world.pass(45_000);
  assert.deepEqual(await answers(), [[second], [second]]);
  other.applications.remove('shop');
  await world.pass(2_000);
  assert.deepEqual(await answers(), [[], []]);
});

test('moves the names to a copy that gets a new token', async () => {
  const { invite, untilAnswer, status, eventually, one, other } = await givenClusters(6);
  one.removeAgent();
  other.installAgent({ secret: one.secret() });
  await eventually(async () => assert.match(await status(), /copy of the Secret/), 90_000);
  other.installAgent({ token: await invite('eu --replace') });
  await untilAnswer([second]);
});

test('returns with its own certificate and token after its token has displaced it from a fresh cluster', async () => {
  const { world, invite, untilAnswer, answered, one, other } = await givenClusters(3);
  other.installAgent({ token: await invite('eu --replace') });
  await world.pass(40_000);
  assert.deepEqual(await answered('ns1', shop.host), [first]);
  const reconnect = world.network.cut({ from: 'one', to: ['ns1'] });
  await untilAnswer([second]);
  reconnect();
  other.rebuild();
  await untilAnswer([first]);
  assert.equal(one.agents().length, 1);
});

test('takes the reports of a silent cluster from a peer after a join and after an absence, and forgets them with it', async () => {
  const { world, hosts, run, json, systemctl, untilAnswer, ask, one } = await givenClusters(4);
  const blog = { name: 'blog', host: `blog.${zone}` };
  world.network.cut({ from: 'one', to: ['ns2'] });
  await run('ns2', `join ${(await hosts.ns1.run(['invite', 'overwatch'])).stdout.trim()} --address ${addresses.ns2}`);
  await untilAnswer([first], 'ns2');

  await systemctl('ns2', 'systemctl stop opengslb-overwatch');
  one.applications.remove('shop');
  one.applications.add(blog);
  await untilAnswer([first], 'ns1', blog.host);
  one.agents()[0]?.pause();
  await systemctl('ns1', 'systemctl stop opengslb-overwatch');
  await systemctl('ns2', 'systemctl start opengslb-overwatch');
  await systemctl('ns1', 'systemctl start opengslb-overwatch');
  await untilAnswer([first], 'ns2', blog.host);
  for (const host of ['ns1', 'ns2'] as const) assert.equal((await ask(host, shop.host)).rcode, 'SERVFAIL', host);

  await run('ns1', 'agents forget eu --force --reason removed');
  await untilAnswer([], 'ns2', blog.host);
  assert.doesNotMatch(JSON.stringify(await json('ns2', 'status')), /cluster-names-rejected/);
});

test('keeps its identity with the token of another cluster, which stays valid, or of another installation', async () => {
  const { init, invite, untilAnswer, status, eventually, one, other } = await givenClusters(1);
  const token = await invite('us');
  one.installAgent({ token });
  await eventually(async () => assert.match(await status(), /the token is for cluster us, but this is cluster eu.*helm uninstall/s));
  other.installAgent({ token });
  await untilAnswer([first, second]);

  await init('ns3');
  one.installAgent({ token: await invite('eu', 'ns3') });
  await eventually(async () => assert.match(await status(), /cluster eu of another installation/));
  one.applications.remove('shop');
  await untilAnswer([second]);
  one.installAgent({ token: await invite('eu --replace') });
  await eventually(async () => assert.doesNotMatch(await status(), /OPENGSLB_JOIN_TOKEN/));
});
