/** The real agent of a cluster, between a simulated API server and a real overwatch. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requestJson } from '../../src/platform/http-request.ts';
import { createSimulatedCluster } from '../../src/simulation/world/kubernetes/cluster.ts';
import { addresses, createInstallation, zone } from './installation.ts';
import { withRealResources } from './real-resources.ts';

const shop = { name: 'shop', host: `shop.${zone}` };
const [euBalancer, usBalancer] = ['192.0.2.80', '198.51.100.80'];
const configuration = `
regions:
  - { name: eu, health_check: { interval: 5s, timeout: 2s, failure_threshold: 2 } }
  - { name: us, health_check: { interval: 5s, timeout: 2s, failure_threshold: 2 } }
domains: [{ name: "*.${zone}", regions: [eu, us], ttl: 10 }]`;

async function givenOverwatch(seed: number, address: string = addresses.ns1) {
  const installation = createInstallation(seed);
  const { world, hosts, run, write, answered, eventually } = installation;
  hosts.ns1.move([...new Set([addresses.ns1, address])] as [string]);
  hosts.ns1.boot();
  await run('ns1', `init --zone ${zone} --address ${address} --listen ::`);
  write('ns1', 'gslb.yaml', configuration);
  await run('ns1', 'apply gslb.yaml');
  return {
    ...installation,
    invite: async (region: string) => (await run('ns1', `invite cluster --region ${region} --names *.${zone}`)).trim(),
    addCluster: (name: string, balancer: string, ...own: [string, ...string[]]) =>
      createSimulatedCluster(world, { name, nodes: [world.addMachine({ name, addresses: own })], balancers: [balancer] }),
    untilShopHas: (...expected: string[]) => eventually(async () => assert.deepEqual(await answered('ns1', shop.host), expected), 30_000),
  };
}

/** Returns every line that a node wrote, with its time. */
async function lifeOfAName(seed: number): Promise<readonly string[]> {
  const { world, invite, addCluster, answered, untilShopHas } = await givenOverwatch(seed);
  const [eu, us] = [addCluster('eu', euBalancer, '192.0.2.30'), addCluster('us', usBalancer, '198.51.100.30')];
  const trace: string[] = [];
  for (const machine of world.machines) machine.onLine((line) => trace.push(`${world.now()} ${machine.name} ${line}`));
  for (const [region, cluster] of Object.entries({ eu, us })) {
    cluster.applications.add(shop);
    cluster.installAgent({ token: await invite(region) });
  }
  await untilShopHas(euBalancer, usBalancer);

  // The agent is faster than any health check.
  eu.applications.setReady('shop', false);
  await world.pass(1_500);
  assert.deepEqual(await answered('ns1', shop.host), [usBalancer]);
  eu.applications.setReady('shop', true);
  await untilShopHas(euBalancer, usBalancer);

  // The next pod has no token, so its identity comes from the Secret.
  const [first] = eu.agents();
  eu.installAgent({});
  await world.pass(5_000);
  assert.deepEqual([first?.exitCode, await answered('ns1', shop.host)], [0, [euBalancer, usBalancer]]);
  eu.agents()[0]?.kill();
  eu.applications.change('shop', { weight: 0 });
  await untilShopHas(usBalancer);
  return trace;
}

test('answers a name of two clusters through failing pods and restarts of the agent, and repeats that by the seed', async () => {
  const trace = await lifeOfAName(1);
  assert.equal(trace.filter((line) => line.includes('reporting as leader')).length, 4);
  assert.deepEqual(await withRealResources(() => lifeOfAName(1)), { result: trace, resources: [] });
});

test('follows a cluster through an outage of its API server, a rebuild, and a restore in another one', async () => {
  const { world, hosts, invite, addCluster, ask, untilShopHas } = await givenOverwatch(2);
  const [eu, other] = [addCluster('eu', euBalancer, '192.0.2.30'), addCluster('other', usBalancer, '198.51.100.30')];
  const statusOf = (address: string) => hosts.client.request({ address, port: 80, host: shop.host })?.status;
  // The Service of the shop is on the second page.
  eu.applications.add({ name: 'blog', host: `blog.${zone}`, minorServices: Array.from({ length: 120 }, (_, index) => `minor-${index}`) });
  eu.applications.add(shop);
  eu.installAgent({ token: await invite('eu') });
  await untilShopHas(euBalancer);

  const resume = eu.interrupt();
  eu.applications.remove('shop');
  await world.pass(5_000);
  assert.deepEqual([(await ask('ns1', shop.host)).addresses, statusOf(euBalancer)], [[euBalancer], 404]);
  resume();
  await untilShopHas();
  eu.applications.add(shop);
  await untilShopHas(euBalancer);

  const secret = eu.secret();
  eu.rebuild();
  await world.pass(60_000);
  assert.deepEqual([eu.agents(), eu.secret(), statusOf(euBalancer)], [[], {}, 404]);
  other.applications.add(shop);
  other.installAgent({ secret });
  await untilShopHas(usBalancer);
  other.applications.setReady('shop', false);
  assert.equal(statusOf(usBalancer), 503);
});

for (const own of [['2001:db8::30'], ['192.0.2.30', '2001:db8::30']] as [string, ...string[]][]) {
  test(`reports to an overwatch on IPv6, and passes its probe at each address, in a pod with ${own.join(' and ')}`, async () => {
    const { hosts, invite, addCluster, untilShopHas } = await givenOverwatch(3, '2001:db8::53');
    const eu = addCluster('eu', euBalancer, ...own);
    eu.applications.add(shop);
    eu.installAgent({ token: await invite('eu') });
    await untilShopHas(euBalancer);
    for (const address of own) {
      const url = `http://${address.includes(':') ? `[${address}]` : address}:9090/readyz`;
      assert.equal((await hosts.ns1.call((io) => requestJson(io, url, { timeoutMs: 1_000, bytesMax: 1_000 }))).status, 200);
    }
  });
}
