/** Clusters without pods, and one that is rebuilt empty, with the real agent and a real overwatch. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSimulatedCluster } from '../../src/simulation/world/kubernetes/cluster.ts';
import { addresses, createInstallation, zone } from './installation.ts';

const shop = { name: 'shop', host: `shop.${zone}`, minorServices: ['reports'] };
const [euBalancer, usBalancer] = ['192.0.2.80', '198.51.100.80'];
const configuration = `
regions:
  - { name: eu, health_check: { interval: 5s, timeout: 2s, failure_threshold: 2 } }
  - { name: us, health_check: { interval: 5s, timeout: 2s, failure_threshold: 2 } }
domains: [{ name: "*.${zone}", regions: [eu, us], ttl: 10 }]`;

test('aborts a shift to crashing pods, keeps a rebuilt cluster out across a restart, and prefers an unready one to it', async () => {
  const { world, hosts, run, write, answered, eventually } = createInstallation(1);
  const untilShopHas = (...expected: string[]) =>
    eventually(async () => assert.deepEqual(await answered('ns1', shop.host), expected), 60_000);
  async function addCluster(name: string, balancer: string, address: string) {
    const cluster = createSimulatedCluster(world, {
      name,
      nodes: [world.addMachine({ name, addresses: [address] })],
      balancers: [balancer],
    });
    cluster.applications.add(shop);
    cluster.installAgent({ token: (await run('ns1', `invite cluster --region ${name} --names *.${zone}`)).trim() });
    return cluster;
  }
  hosts.ns1.boot();
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1} --listen ::`);
  write('ns1', 'gslb.yaml', configuration);
  await run('ns1', 'apply gslb.yaml');
  const eu = await addCluster('eu', euBalancer, '192.0.2.30');
  const us = await addCluster('us', usBalancer, '198.51.100.30');
  await untilShopHas(euBalancer, usBalancer);

  // The crash is too short for the health checks.
  await run('ns1', `shift ${shop.host} --to us --steps 10,50,100 --every 30s --reason canary`);
  us.applications.setReady('shop', false);
  await world.pass(1_500);
  us.applications.setReady('shop', true);
  await world.pass(5_000);
  assert.match(await run('ns1', 'shift list'), /aborted/);
  await run('ns1', `shift ${shop.host} --end`);
  await untilShopHas(euBalancer, usBalancer);

  us.rebuild();
  await untilShopHas(euBalancer);
  hosts.ns1.cutPower();
  hosts.ns1.boot();
  await world.pass(20_000);
  assert.deepEqual(await answered('ns1', shop.host), [euBalancer]);
  assert.match(await run('ns1', `explain ${shop.host}`), /status 404 instead of 200/);

  eu.applications.setReady('reports', false);
  await world.pass(15_000);
  assert.deepEqual(await answered('ns1', shop.host), [euBalancer]);
  us.applications.add(shop);
  await untilShopHas(usBalancer);
});
