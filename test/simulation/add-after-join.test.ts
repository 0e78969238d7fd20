/** The commands of the README are typed without a pause, so `add` names a host whose overwatch has only just started. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { lookUp } from '../../src/simulation/world/dns-client.ts';
import { wordsOf } from './installation.ts';
import { createTestWorld } from './test-world.ts';

const addresses = { web1: ['192.0.2.10', '2001:db8:1::10'], web2: ['198.51.100.10', '2001:db8:2::10'] };
const www = 'www.example.com';

/** `before`: a command between `init` and `join`. */
async function joined(delayMs: number, before?: string) {
  const world = createTestWorld({ seed: 1, slowdown: 1, commandLine: runCommandLine });
  const hosts = Object.fromEntries(Object.entries(addresses).map(([name, own]) => [name, world.addMachine({ name, addresses: own })]));
  for (const address of Object.values(addresses).flat()) world.servers.add({ address, port: 80 });
  const heal = world.network.degrade({ from: 'web1', to: 'web2' }, { delayMs });
  async function run(host, line) {
    const { code, stdout, stderr } = await hosts[host].run(wordsOf(line));
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
    return stdout;
  }
  await run('web1', `init --zone example.com --address ${addresses.web1}`);
  if (before !== undefined) await run('web1', before);
  const advice = await run('web2', `join ${(await run('web1', 'invite overwatch')).trim()} --address ${addresses.web2}`);
  heal();
  return { world, hosts, run, advice };
}

// On the slow link, the first comparison of the peers times out.
for (const [host, delayMs] of [
  ['web1', 0],
  ['web2', 0],
  ['web2', 1_100],
] as const) {
  test(`${host} knows all addresses of both hosts when join ends, after a delay of ${delayMs} ms between them`, async () => {
    const { world, hosts, run } = await joined(delayMs);
    const added = await run(host, `add http://${www}/healthz web1 web2 --failover`);
    for (const address of Object.values(addresses).flat()) assert(added.includes(address), added);
    await world.pass(20_000);
    const ask = (name) => hosts.web1.call(async (io) => (await lookUp(io, addresses.web2[0], name)).addresses);
    assert.deepEqual([await ask(www), await ask('ns2.example.com')], [[addresses.web1[0]], [addresses.web2[0]]]);
  });
}

test('the add that join suggests keeps the check and the primary of a name', async () => {
  const { run, advice } = await joined(0, `add http://${www}/healthz web1 --failover`);
  const added = await run('web2', /opengslb (add .*)/.exec(advice)?.[1]);
  assert.match(added, /web2/);
  const exported = await run('web2', 'config export');
  assert.match(exported, /path: \/healthz/);
  assert.match(exported, /routing_algorithm: failover/);
});
