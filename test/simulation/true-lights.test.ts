/** What operators and webhooks are told while checks are blocked, a disk is full or a node recovers. Each test continues the previous one. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { addresses, createInstallation, type HostName, service, webAddresses } from './installation.ts';
import { startReceiver } from './webhook-receiver.ts';

const { world, hosts, setUp, attempt, run, write, systemctl, eventually, untilAnswered } = createInstallation(1);
const overwatches = ['ns1', 'ns2', 'ns3'] as const;
const receiver = startReceiver(hosts.client);

let read = 0;
/** Those since the last call. */
function messages(): readonly string[] {
  const causes = receiver.bodies.slice(read).flatMap((body) => JSON.parse(body).causes);
  read = receiver.bodies.length;
  return causes.filter(({ status }) => status === 'firing').map(({ severity, event, key }) => `${severity} ${event} ${key}`);
}

async function statusOf(host: HostName, flags = '') {
  const { code, stdout, stderr } = await attempt(host, `status ${flags}`);
  return { code, text: `${stdout}${stderr}` };
}
const blockChecks = (...from: HostName[]) => world.network.cut({ from, to: webAddresses, only: 'checks' });

before(async () => {
  await setUp(3);
  write('ns1', 'webhooks.yaml', JSON.stringify({ webhooks: [{ name: 'pager', url: receiver.url }] }));
  await run('ns1', 'apply webhooks.yaml');
});

test('a blind overwatch reports a warning about itself, because its peers reach the servers', async () => {
  const unblock = blockChecks('ns3');
  await world.pass(80_000);
  const { code, text } = await statusOf('ns3');
  assert.match(
    text,
    /^overwatch ns3 reaches no server.*\n1 of 1 name works, .* 1 warning\n\nwarning +overwatch ns3 .*last healthy.*not affected/,
  );
  assert.equal(code, 0);
  assert.doesNotMatch((await statusOf('ns1', '--all')).text, /critical/);
  assert.deepEqual(messages(), ['warning overwatch_blind view:ns3']);
  unblock();
  await world.pass(15_000);
});

test('firewall work during a freeze raises no alarm, but a server that its agent reports as dead does', async () => {
  await run('ns1', 'freeze --for 30m --reason firewall --wait');
  const unblock = blockChecks(...overwatches);
  await world.pass(70_000);
  const announced = await statusOf('ns1');
  assert.doesNotMatch(announced.text, /critical|--end/);
  assert.deepEqual([announced.code, messages()], [0, []]);

  const repair = world.servers.disturb([{ address: addresses.web1, port: 80 }], { kind: 'down' });
  await eventually(() => assert.deepEqual(messages(), [`critical held_server_failed held:${addresses.web1}`]), 150_000);
  const [, advice = ''] = /^ +opengslb (drain .*)$/m.exec((await statusOf('ns1')).text) ?? [];
  await run('ns1', advice);
  for (const host of overwatches) await untilAnswered(host, webAddresses.slice(1));
  assert.equal((await statusOf('ns1')).code, 0);
  repair();
  unblock();
  await world.pass(15_000);
  await run('ns1', 'freeze --end');
});

test('the first line counts a service that fails on a peer, and the exit code stays that of the context', async () => {
  assert.match((await statusOf('ns1')).text, /^1 of 1 name works, 3 of 3 nodes are ready/m);
  const others = webAddresses.slice(1);
  for (const address of others) await run('ns3', `overrides set ${service} ${address} down --only-this-node --force --reason test`);
  const { code, text } = await statusOf('ns1');
  assert.match(
    text,
    /^On another overwatch: [^\n]*\n0 of 1 name works, 3 of 3 nodes are ready.*\ncritical +app\.\S+: [^\n]*\(reported only by ns3\)\n +opengslb status --all/s,
  );
  assert.equal(code, 0);
  for (const address of others) await run('ns3', `overrides clear ${service} ${address} --only-this-node`);
});

test('a peer behind a cut of the channel is counted, and nobody is advised to stop it', async () => {
  const mend = world.network.cut({ from: 'ns3', to: ['ns1', 'ns2'], only: 'peers' });
  await world.pass(90_000);
  const { code, text } = await statusOf('ns1');
  assert.match(text, /^The nameserver on ns3 does not respond\. .*\n1 of 1 name works on 2 nodes, 2 of 3 nodes are ready/);
  assert.doesNotMatch(text, /stuck|stop it/);
  assert.equal(code, 0);
  mend();
  await world.pass(30_000);
});

test('a peer with a full disk is not called unreachable', async () => {
  const free = hosts.ns3.disk.fill();
  await attempt('ns1', `overrides clear ${service} ${addresses.web1}`);
  await world.pass(15_000);
  const { text } = await statusOf('ns1', '--all');
  assert.match(text, /peer ns3: its log is not writable.*disk is full.*\n.*runbooks\/log-not-writable/);
  assert.doesNotMatch(text, /unreachable|opengslb sync/);
  free();
});

test('a node that has lost its log is called recovering', async () => {
  await systemctl('ns2', 'systemctl stop opengslb-overwatch');
  hosts.ns2.disk.files.rmSync('/var/lib/opengslb/log', { recursive: true });
  world.network.cut({ from: 'ns2', to: ['ns1', 'ns3'] });
  await systemctl('ns2', 'systemctl start opengslb-overwatch');
  await world.pass(5_000);
  assert.match((await statusOf('ns2')).text, /what to do: \S+ is recovering\. Start a peer or repair the network/);
});
