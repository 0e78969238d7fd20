/** A firewall takes the sight of one overwatch of `docs/adding-agents.md`, whose servers have agents. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses, createInstallation, service, webAddresses } from './installation.ts';
import { configFile } from './operator.ts';

const { world, hosts, setUp, attempt, answered, eventually, untilAnswered, write } = createInstallation(1);
const without = (address: string) => webAddresses.filter((each) => each !== address);
const stop = (address: string) => world.servers.disturb([{ address, port: 80 }], { kind: 'down' });
const explained = async () => (await attempt('ns1', `explain ${service}`)).stdout;

test('a blind overwatch follows the report of an agent', async () => {
  await setUp();
  world.network.cut({ from: 'ns1', to: webAddresses, only: 'checks' });
  await eventually(async () => assert.equal((await explained()).match(/active: unhealthy/g)?.length, 4));
  await eventually(async () => {
    const { code, stdout } = await attempt('ns1', 'status --json');
    const { problems, causes } = JSON.parse(stdout);
    assert.deepEqual([code, problems.filter(({ severity }) => severity === 'critical')], [0, []]);
    assert(
      causes.some(({ key }) => key === 'view:ns1'),
      stdout,
    );
  });
  const reconnect = world.network.cut({ from: 'ns1', to: 'ns2' });
  const repair = stop(addresses.web2);
  await untilAnswered('ns1', without(addresses.web2));
  assert.match(await explained(), /agent web2 reported that it fails/);
  repair();
  await untilAnswered('ns1');
  reconnect();
});

test('without its agents, it follows its peer, also after a crash', async () => {
  world.network.cut({ from: 'ns1', to: webAddresses });
  const repair = stop(addresses.web3);
  await untilAnswered('ns1', without(addresses.web3));
  const file = String(hosts.ns1.disk.files.readFileSync(configFile));
  assert.match(file, /^overwatch:$/m);
  write('ns1', configFile, file.replace(/^overwatch:$/m, '$&\n  stale: { remove_after: 30s }'));
  hosts.ns1.systemd.processOf('opengslb-overwatch').kill();
  await world.pass(15_000);
  assert.deepEqual(await answered('ns1'), without(addresses.web3));
  assert.match(await explained(), /peer ns2 reported that it fails/);
  repair();
  await untilAnswered('ns1');
});

test('without any sight, it keeps all addresses beyond `stale.remove_after`, and so does its peer', async () => {
  world.network.cut({ from: 'ns2', to: webAddresses });
  await world.pass(70_000);
  assert.deepEqual([await answered('ns1'), await answered('ns2')], [webAddresses, webAddresses]);
});
