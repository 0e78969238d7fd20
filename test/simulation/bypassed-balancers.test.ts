/**
 * Two clusters, each with an overwatch. The checks of an overwatch reach the pods of its own cluster directly, so a dead load balancer is
 * one that no other machine reaches.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSimulatedCluster } from '../../src/simulation/world/kubernetes/cluster.ts';
import { addresses, createInstallation, zone } from './installation.ts';

const [shop, database] = [`shop.${zone}`, `db.${zone}`];
const [eu, us] = ['192.0.2.80', '198.51.100.80'];
const configuration = `
regions:
  - { name: eu, health_check: { interval: 5s, timeout: 2s, failure_threshold: 2 } }
  - { name: us, health_check: { interval: 5s, timeout: 2s, failure_threshold: 2 } }
domains:
  - { name: "*.${zone}", regions: [eu, us], ttl: 10, when_all_unhealthy: servfail }`;
const manual = `  - { name: ${database}, regions: [eu, us], routing_algorithm: failover, failback: manual }`;
/** The guarantee of the checks, one more interval, and two seconds. */
const detectionMs = 12_000 + 5_000 + 2_000;

const serviceAt = (name: string, entry: object) => ({
  metadata: { namespace: 'default', name },
  spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  status: { loadBalancer: { ingress: [entry] } },
});

async function givenTwoClusters(seed: number) {
  const installation = createInstallation(seed);
  const { world, run, write, json, answered, eventually } = installation;
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1}`);
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  write('ns1', 'gslb.yaml', `${configuration}\n${manual}`);
  await run('ns1', 'apply gslb.yaml');
  async function addCluster(name: string, balancer: string, overwatch: string) {
    const node = world.addMachine({ name, addresses: [balancer.replace(/80$/, '30')] });
    const cluster = createSimulatedCluster(world, { name, nodes: [node], balancers: [balancer, balancer.replace(/80$/, '81')] });
    cluster.objects.put('services', serviceAt('ingress', { ip: balancer }));
    cluster.objects.put('services', serviceAt('overwatch', { ip: overwatch }));
    cluster.applications.add({ name: 'shop', host: shop });
    cluster.applications.add({ name: 'db', host: database });
    cluster.installAgent({ token: (await run('ns1', `invite cluster --region ${name} --names *.${zone}`)).trim() });
    await world.pass(5_000);
    return cluster;
  }
  const clusters = { eu: await addCluster('eu', eu, addresses.ns1), us: await addCluster('us', us, addresses.ns2) };
  const untilNs1Has = (expected: string[], withinMs: number, name = shop) =>
    eventually(async () => assert.deepEqual(await answered('ns1', name), expected), withinMs);
  await untilNs1Has([eu, us], 30_000);
  await world.pass(10_000);
  return {
    ...installation,
    clusters,
    untilNs1Has,
    killEuBalancer: () => world.network.cut({ from: 'ns2', to: [eu] }),
    problems: async (): Promise<string[]> => (await json('ns1', 'status')).problems.map(({ code }: { code: string }) => code),
    async assertNs1Keeps(expected: string[], forMs: number) {
      for (const end = world.now() + forMs; world.now() < end; await world.pass(1_000))
        assert.deepEqual(await answered('ns1', shop), expected);
    },
  };
}

test('removes a dead load balancer by the checks of the peer, through restarts, but never as the last one', async () => {
  const { world, answered, run, systemctl, clusters, killEuBalancer, untilNs1Has, assertNs1Keeps } = await givenTwoClusters(1);
  await untilNs1Has([eu], 0, database);
  const revive = killEuBalancer();
  await untilNs1Has([us], detectionMs);
  await untilNs1Has([us], 2_000, database);
  assert.match(await run('ns1', `explain ${shop}`), /^192\.0\.2\.80 .* unhealthy by health checks: its load balancer fails from ns2/m);
  assert.match(await run('ns1', 'status'), /its load balancer fails from ns2/);

  for (const host of ['ns1', 'ns2'] as const) {
    await systemctl(host, 'systemctl restart opengslb-overwatch');
    await untilNs1Has([us], 3_000);
    await assertNs1Keeps([us], 35_000);
  }

  const repair = world.servers.disturb([{ address: us, port: 80 }], { kind: 'down' });
  for (let second = 0; second < 15; second += 1) {
    await world.pass(1_000);
    assert.equal((await answered('ns1', shop)).length, 1);
  }
  await untilNs1Has([eu], 0);
  repair();
  revive();
  await untilNs1Has([eu, us], 15_000);
  await untilNs1Has([us], 0, database);

  clusters.eu.objects.put('services', serviceAt('ingress', { ip: eu, ipMode: 'Proxy' }));
  await world.pass(12_000);
  killEuBalancer();
  await assertNs1Keeps([eu, us], detectionMs + 5_000);
});

test('keeps an earlier address until the peer could have found the new one failing', async () => {
  const { world, clusters, untilNs1Has, assertNs1Keeps } = await givenTwoClusters(3);
  const next = '192.0.2.81';
  const revive = world.network.cut({ from: 'ns2', to: [next] });
  clusters.eu.objects.put('services', serviceAt('next', { ip: next }));
  clusters.eu.applications.change('shop', { addresses: [next] });
  await untilNs1Has([eu, next, us], 5_000);
  await untilNs1Has([eu, us], 30_000);
  await assertNs1Keeps([eu, us], 35_000);
  revive();
  await untilNs1Has([next, us], 20_000);
  clusters.eu.applications.change('shop', { addresses: [eu] });
  await untilNs1Has([eu, us], 40_000);
});

test('removes nothing for a peer that is blind, cut off or down, and reports the lack of a check from outside', async () => {
  const { world, hosts, problems, killEuBalancer, untilNs1Has, assertNs1Keeps } = await givenTwoClusters(2);
  const faults = [
    () => world.network.cut({ from: 'ns2', to: [eu, us], only: 'checks' }),
    // The peer still reaches the pods of its own cluster.
    () => world.network.cut({ from: 'ns2', to: [eu, 'ns1'] }),
  ];
  for (const fault of faults) {
    const heal = fault();
    await assertNs1Keeps([eu, us], 25_000);
    heal();
    await assertNs1Keeps([eu, us], 20_000);
  }
  assert.ok(!(await problems()).includes('balancer-unchecked'));

  killEuBalancer();
  await untilNs1Has([us], detectionMs);
  hosts.ns2.cutPower();
  await untilNs1Has([eu, us], 70_000);
  assert.ok((await problems()).includes('balancer-unchecked'));
  hosts.ns2.boot();
  await untilNs1Has([us], 30_000);
  assert.ok(!(await problems()).includes('balancer-unchecked'));
});
