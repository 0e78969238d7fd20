/** The packaged units on a machine of the simulated world. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../../../../src/cli/command-line.ts';
import type { Machine } from '../../../../../src/simulation/world/machine.ts';
import { createWorld } from '../../../../../src/simulation/world/world.ts';

const [overwatch, agent] = ['opengslb-overwatch', 'opengslb-agent'];

const systemctl = (machine: Machine, ...args: string[]) => machine.call((io) => io.systemd.systemctl(args));

async function initialized() {
  const world = createWorld({ seed: 1, commandLine: runCommandLine });
  const ns1 = world.addMachine({ name: 'ns1', addresses: ['192.0.2.53'] });
  const { code, stdout, stderr } = await ns1.run(
    'init --zone gslb.example.com --address 192.0.2.53 --server-network 192.0.2.0/24'.split(' '),
  );
  assert.equal(code, 0, stderr);
  assert.match(stdout, /Started opengslb-overwatch\.service/);
  return { world, ns1 };
}

test('init returns when the overwatch is ready, whose log has the simulated time', async () => {
  const { ns1 } = await initialized();
  assert.match(ns1.systemd.processOf(overwatch)?.stdout ?? '', /2026-01-01T00:00:0/);
  assert.equal((await ns1.run(['servers', 'list'])).code, 0);
});

test('a killed node starts again after two seconds, and a stopped one does not', async () => {
  const { world, ns1 } = await initialized();
  ns1.systemd.processOf(overwatch)?.kill();
  await world.pass(1_999);
  assert.equal(ns1.processes().length, 0);
  await world.pass(1_000);
  assert.equal(ns1.processes().length, 1);
  assert.equal(await systemctl(ns1, 'stop', overwatch), undefined);
  await world.pass(10_000);
  assert.deepEqual([ns1.processes().length, ns1.systemd.processOf(overwatch)?.exitCode], [0, 0]);
});

test('an enabled unit survives a loss of power, and not a wipe', async () => {
  const { world, ns1 } = await initialized();
  ns1.systemd.processOf(overwatch)?.kill();
  ns1.cutPower();
  await world.pass(10_000);
  ns1.boot();
  await world.pass(1_000);
  assert.equal((await ns1.run(['servers', 'list'])).code, 0);
  ns1.wipe();
  ns1.boot();
  assert.equal(ns1.processes().length, 0);
});

test('a start fails with the node', async () => {
  const { ns1 } = await initialized();
  ns1.disk.files.writeFileSync('/etc/opengslb/config.yaml', 'unknown_key: 1\n');
  assert.match((await systemctl(ns1, 'restart', overwatch)) ?? '', /exit code 1.*unknown_key/s);
});

test('a joined agent has the folder of its unit, and restarts without a drain', async () => {
  const { world, ns1 } = await initialized();
  const web1 = world.addMachine({ name: 'web1', addresses: ['192.0.2.10'] });
  ns1.disk.files.writeFileSync('gslb.yaml', 'regions: [{ name: eu }]\ndomains: [{ name: app.gslb.example.com, regions: [eu] }]\n');
  await ns1.run(['apply', 'gslb.yaml']);
  const invited = await ns1.run(['invite', 'agent', '--service', 'app.gslb.example.com:80']);
  assert.equal(invited.code, 0, invited.stderr);
  const { code, stderr } = await web1.run(['join', '-', '--address', '192.0.2.10', '--region', 'eu'], { stdin: invited.stdout });
  assert.equal(code, 0, stderr);
  assert.equal(web1.disk.files.existsSync('/var/lib/opengslb'), false);
  const first = web1.systemd.processOf(agent);
  assert.equal(await systemctl(web1, 'restart', agent), undefined);
  assert.match(first?.stdout ?? '', /stopped for a restart/);
  assert.equal(web1.processes().length, 1);
});
