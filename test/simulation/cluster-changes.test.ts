/** DNS through new names, moving load balancers and deployments that delete their objects, with the real agent and overwatch. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSimulatedCluster } from '../../src/simulation/world/kubernetes/cluster.ts';
import { addresses, createInstallation, zone } from './installation.ts';

const shop = { name: 'shop', host: `shop.${zone}` };
const [first, second, inUs, dead] = ['192.0.2.80', '192.0.2.81', '198.51.100.80', '192.0.2.99'];

async function givenClusters(seed: number, settings = '') {
  const installation = createInstallation(seed);
  const { world, hosts, run, write, answered, eventually } = installation;
  hosts.ns1.boot();
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1} --listen ::`);
  const region = (name: string) => `{ name: ${name}, health_check: { interval: 5s, timeout: 2s, failure_threshold: 2 } }`;
  write('ns1', 'gslb.yaml', `regions: [${region('eu')}, ${region('us')}]\ndomains: [{ name: "*.${zone}", regions: [eu, us]${settings} }]`);
  await run('ns1', 'apply gslb.yaml');
  async function addCluster(name: string, node: string, balancers: [string, ...string[]]) {
    const cluster = createSimulatedCluster(world, { name, nodes: [world.addMachine({ name, addresses: [node] })], balancers });
    cluster.installAgent({
      token: (await run('ns1', `invite cluster --region ${name} --names *.${zone} --dns-suffix example.net`)).trim(),
    });
    return cluster.applications;
  }
  return {
    ...installation,
    eu: await addCluster('eu', '192.0.2.30', [first, second]),
    us: await addCluster('us', '198.51.100.30', [inUs]),
    until: (...expected: string[]) => eventually(async () => assert.deepEqual(await answered('ns1', shop.host), expected), 30_000),
    async stays(seconds: number, expected: string, name = shop.host) {
      for (let step = 0; step < 4 * seconds; step += 1) {
        await world.pass(250);
        assert.deepEqual(await answered('ns1', name), [expected]);
      }
    },
  };
}

test('replaces neither a wildcard nor an address with one that cannot serve', async () => {
  const { eu, us, run, until, stays } = await givenClusters(1);
  us.add({ name: 'all', host: `*.${zone}` });
  await until(inUs);
  eu.add({ ...shop, isReady: false });
  await stays(3, inUs);
  await stays(1, inUs, `below.${shop.host}`);
  assert.match(await run('ns1', `explain ${shop.host}`), /clients receive the servers of \*/);
  eu.setReady('shop', true);
  await until(first);

  eu.change('shop', { addresses: [dead] });
  await stays(15, first);
  assert.match(await run('ns1', `explain ${shop.host}`), /an earlier address of its cluster/);
  eu.change('shop', { addresses: [second] });
  await until(second);

  eu.add({ name: 'next', host: shop.host, addresses: [first], weight: 0 });
  await stays(3, second);
  assert.match(await run('ns1', `explain ${shop.host}`), /192\.0\.2\.80.*weight 0/);
});

test('looks up the host name of a load balancer that begins with the weight 0', async () => {
  const { eu, world, run, until } = await givenClusters(4);
  world.network.setName('next.example.net', [second]);
  eu.add(shop);
  await until(first);
  eu.add({ name: 'next', host: shop.host, addresses: ['next.example.net'], weight: 0 });
  await world.pass(5_000);
  assert.match(await run('ns1', `explain ${shop.host}`), /192\.0\.2\.81.*weight 0/);
});

test('neither denies nor hides a name whose Ingress returns without a status', async () => {
  const { eu, world, run, json, ask, until } = await givenClusters(3);
  const waiting = async () => (await json('ns1', 'status')).problems.filter(({ code }) => code === 'cluster-names-waiting');
  eu.add(shop);
  await until(first);
  eu.remove('shop');
  await world.pass(5_000);
  eu.add({ ...shop, addresses: [] });
  await world.pass(3_000);
  assert.equal((await ask('ns1', shop.host)).rcode, 'SERVFAIL');
  assert.match(await run('ns1', 'status'), /notice +eu: 1 name without an address: shop\.\S+ of Ingress apps\/shop/);
  await assert.rejects(run('ns1', `explain ${shop.host}`), /waits for an address.*Ingress apps\/shop in cluster eu/s);
  await world.pass(310_000);
  assert.deepEqual(
    (await waiting()).map(({ severity }) => severity),
    ['warning'],
  );
  eu.change('shop', { addresses: [second] });
  await until(second);
  assert.deepEqual(await waiting(), []);
});

test('keeps a chosen primary through the deletion of its objects in all clusters', async () => {
  const { eu, us, world, run, answered, until } = await givenClusters(2, ', routing_algorithm: failover, failback: manual');
  us.add(shop);
  await until(inUs);
  eu.add(shop);
  await world.pass(5_000);
  await run('ns1', `failover ${shop.host} --to eu --reason promoted`);
  await until(first);
  for (const step of [() => eu.remove('shop'), () => us.remove('shop'), () => us.add(shop)]) {
    step();
    await world.pass(10_000);
    assert.deepEqual(await answered('ns1', shop.host), []);
  }
  eu.add({ ...shop, addresses: [second] });
  await until(second);
});

test('tries the path of a region or a name on the load balancers, and names the settings that a cluster keeps', async () => {
  const { eu, us, world, attempt, until } = await givenClusters(5);
  const said = async (line: string) => attempt('ns1', line).then(({ stdout, stderr }) => stdout + stderr);
  const statuses = new Map([
    ['/down', 503],
    ['/absent', 404],
  ]);
  eu.add(shop);
  await until(first);
  world.servers.setRoutes({ address: first, port: 80 }, ({ path }) => statuses.get(path) ?? 200);
  assert.match(await said('regions set eu health_check.path=/down'), /would have 0 healthy servers.*status 503 for \/down/s);
  assert.match(await said(`names set ${shop.host} health_check.path=/absent`), /would have 0 healthy servers.*status 404/s);
  assert.match(await said('regions set eu health_check.path=/ready'), /path passes with any status below 500 on 192\.0\.2\.80:80/);
  assert.match(await said(`names set *.${zone} health_check.type=tcp --dry-run`), /type does not reach 192\.0\.2\.80:80.*cluster sets it/);
  us.add(shop);
  await world.pass(10_000);
  statuses.set('/ready', 503);
  await until(inUs);
});
