/** What the command line shows of a cluster that is only invited, and of one whose copy has taken over. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSimulatedCluster } from '../../src/simulation/world/kubernetes/cluster.ts';
import { addresses, createInstallation, zone } from './installation.ts';

const configuration = `
regions: [{ name: eu }]
domains: [{ name: "*.${zone}", regions: [eu], ttl: 10 }]`;

test('names an unused invitation, and then the addresses of the holder and its rival', async () => {
  const { world, hosts, run, attempt, write, eventually } = createInstallation(1);
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1}`);
  write('ns1', 'gslb.yaml', configuration);
  await run('ns1', 'apply gslb.yaml');
  const token = (await hosts.ns1.run(`invite cluster --names *.${zone} --region eu`.split(' '))).stdout.trim();
  async function shown(command: string): Promise<string> {
    const { stdout, stderr } = await attempt('ns1', command);
    return `${stdout}${stderr}`;
  }
  for (const name of ['nope', '*']) assert.match(await shown(`explain ${name}.${zone}`), /cluster eu has not listed its names.*SERVFAIL/);
  for (const command of ['agents list', 'agents show eu']) assert.match(await shown(command), /eu: invited, but.*\n.*--region eu --names/);
  assert.match(await shown('status'), /^notice +eu: it is invited.*SERVFAIL/m);
  assert.match(await shown('agents show us'), /there is no agent us/);

  const clusterAt = (name: string, address: string) =>
    createSimulatedCluster(world, { name, nodes: [world.addMachine({ name, addresses: [address] })], balancers: [] });
  const [one, copy] = [clusterAt('one', '192.0.2.30'), clusterAt('copy', '198.51.100.30')];
  const untilListed = (expected: RegExp) => eventually(async () => assert.match(await shown('agents list'), expected));
  one.installAgent({ token });
  await untilListed(/^eu +healthy .* 192\.0\.2\.30/m);
  await world.pass(5_000);
  for (const command of ['status', 'agents list', `explain nope.${zone}`]) assert.doesNotMatch(await shown(command), /invited|not listed/);
  copy.installAgent({ secret: one.secret() });
  await untilListed(/rejected: eu at 198\.51\.100\.30/);
  const reconnect = world.network.cut({ from: 'one', to: ['ns1'] });
  await untilListed(/^eu +healthy .* 198\.51\.100\.30/m);
  assert.doesNotMatch(await shown('agents list'), /rejected/);
  reconnect();
  await untilListed(/^eu +healthy .* (\d+\.\d+\.\d+\.30).*\n\nrejected: eu at (?!\1)/m);
});
