/** Agents that only read access logs join the hosts of `add`, each of which has an overwatch and the site. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { read } from '../house/source.ts';
import { addresses, blocksOf, type HostName, service, zone } from './installation.ts';
import { createOperator } from './operator.ts';

const log = '/var/log/nginx/access.log';
const line = (status: number) => `203.0.113.7 - - [03/Jan/2027:10:00:00 +0000] "GET / HTTP/1.1" ${status} 5 "-" "Mozilla/5.0"\n`;
const flagsOf = (host: HostName) => `--address ${addresses[host]} --access-log ${log}`;

async function install(seed: number) {
  const operator = createOperator(seed);
  const { run, world, filesOf, json, eventually, untilDig, attempt } = operator;
  for (const host of ['ns1', 'ns2'] as const) world.servers.add({ address: addresses[host], port: 80 });
  for (const host of ['ns1', 'ns2', 'web1'] as const) {
    filesOf(host).mkdirSync('/var/log/nginx', { recursive: true, mode: 0o755 });
    filesOf(host).writeFileSync(log, line(200) + line(500), { mode: 0o644 });
  }
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1}`);
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  await run('ns2', `add http://${service}/health ns1 ns2 --failover`);
  await untilDig('ns1', service, addresses.ns1);
  const agentsAt = async (host: HostName) => (await json(host, 'agents list')).agents.map((each) => `${each.agent_id} ${each.status}`);
  return {
    ...operator,
    invite: async (flags = '') => (await run('ns2', `invite agent ${flags}`)).trim(),
    untilAgents: (host: HostName, ...expected: string[]) =>
      eventually(async () => assert.deepEqual(await agentsAt(host), expected), 120_000),
    async fails(host: HostName, command: string, expected: RegExp) {
      const { code, stderr } = await attempt(host, command);
      assert.match(stderr, expected);
      assert.notEqual(code, 0);
    },
  };
}

test('a log reader joins beside a stopped overwatch, and enrolls there and at a later one', async () => {
  const { run, attempt, invite, stop, start, untilAgents, problemsOf, world } = await install(1);
  await world.pass(60_000);
  const before = await problemsOf('ns2');
  await stop('ns1');
  const output = await run('ns1', `join ${await invite()} ${flagsOf('ns1')}`);
  assert.match(output, /understood 2 of the last 2 lines \(combined format, without host names\), with 1 error and clients in 1 network/);
  assert.match(output, /accept 192.0.2.53 at its port 7946, UDP and TCP. The agent's port 7947 may stay closed/);
  assert(output.includes(`on ns2: opengslb join TOKEN ${flagsOf('ns2')}\n`), output);
  await start('ns1');
  await untilAgents('ns1', 'ns1 healthy');
  assert.doesNotMatch(await run('ns2', `join ${await invite()} ${flagsOf('ns2')}`), /no log yet/);
  await untilAgents('ns2', 'ns1 healthy', 'ns2 healthy');
  await world.pass(300_000);
  assert.deepEqual(await problemsOf('ns2'), before);
  assert.match(await run('ns2', 'agents list'), /ns1 .* logs of 192.0.2.53 /);
  assert.match(await run('ns2', 'hosts list'), /ns1 +192.0.2.53 +overwatch, log reader /);
  assert.match(await run('ns2', 'changes'), /agent ns1.*reads the logs of 192.0.2.53/);
  assert.equal((await attempt('ns1', 'agent status')).code, 0);

  await run('ns3', `join ${(await run('ns1', 'invite overwatch')).trim()} --address ${addresses.ns3}`);
  await world.pass(60_000);
  assert.equal((await run('ns3', 'agents list')).match(/healthy/g)?.length, 2);
  await run('ns1', `agents rekey --enrolled-before ${new Date(world.now()).toISOString()} --reason drill`);
  await run('ns1', 'agents revoke ns2 --reason stolen');
  await untilAgents('ns2', 'ns1 healthy', 'ns2 revoked');
});

test('a log reader learns the names of its host, and "agent status" shows its counts and problems', async () => {
  const { run, invite, untilAgents, world, filesOf } = await install(1);
  await run('ns1', `join ${await invite()} ${flagsOf('ns1')}`);
  await untilAgents('ns2', 'ns1 healthy');
  await world.pass(15_000);
  const request = { ClientHost: '203.0.113.7', DownstreamStatus: 500, RequestHost: service, RequestPath: '/' };
  const check = { ...request, ClientHost: addresses.ns2, RequestPath: '/health' };
  const lines = [request, check, { ...request, RequestHost: 'other.example' }].map((entry) => `${JSON.stringify(entry)}\n`);
  filesOf('ns1').writeFileSync(log, lines.join(''), { flag: 'a' });
  await world.pass(2_000);
  assert.match(await run('ns1', 'agent status'), /access.log +traefik +1 +1 +1 +0\n\n.*\napp\S+ +1 +1\n/);
  filesOf('ns1').rmSync(log);
  await world.pass(15_000);
  assert.match(await run('ns1', 'agent status'), /access.log: the file does not exist; correct the path/);
});

test('a wrong join keeps the token', async () => {
  const { run, attempt, invite, fails } = await install(2);
  const join = `join ${await invite()}`;
  await fails('ns1', 'invite agent --region eu', /need --name/);
  await fails('ns1', `${join} ${flagsOf('ns1')}.1`, /cannot read \S+access.log.1: the file does not exist/);
  await fails('ns1', `${join} ${flagsOf('ns1')} --access-log ${log}`, /given twice/);
  await fails('ns1', `${join} --address ${addresses.ns1}`, /only reads access logs/);
  await fails('web1', `${join} ${flagsOf('web1')}`, /no name has a server at 192.0.2.10/);
  await fails('ns1', `${join} --address ${addresses.ns1} --access-log shop.${zone}=${log}`, /shop\S+ is no name of this host/);
  await run('ns1', `add http://shop.${zone}/health ns1 ns2`);
  const { code, stderr } = await attempt('ns1', `${join} ${flagsOf('ns1')}`);
  assert.match(stderr, /has no host names, and this host serves app\S+, shop\S+, so its errors are only reported/);
  assert.equal(code, 0);
  await fails('ns2', `join ${await invite()} ${flagsOf('ns2')} --name ns1`, /already an agent named ns1/);
});

test('a log reader drains nothing, and its name still stands for its host', async () => {
  const { run, json, invite, fails, untilAgents, untilDig, dig, hosts, systemctl, world } = await install(3);
  await run('ns1', `join ${await invite()} ${flagsOf('ns1')}`);
  await untilAgents('ns2', 'ns1 healthy');
  await fails('ns1', 'drain on --wait', /only reads access logs/);
  await fails('ns2', 'agents cordon ns1 --reason reboot', /opengslb drain 192.0.2.53/);
  await run('ns2', 'drain ns1 --reason reboot');
  await untilDig('ns2', service, addresses.ns2);
  await run('ns2', 'undrain ns1');
  await untilDig('ns2', service, addresses.ns1);

  const begun = world.now();
  await systemctl('ns1', 'systemctl stop opengslb-agent');
  assert(world.now() - begun < 10_000);
  await systemctl('ns1', 'systemctl start opengslb-agent');
  await untilAgents('ns2', 'ns1 healthy');
  hosts.ns1.systemd.processOf('opengslb-agent')?.kill();
  await systemctl('ns1', 'systemctl stop opengslb-agent');
  await world.pass(900_000);
  const { problems } = await json('ns2', 'status');
  assert.deepEqual(
    problems.filter(({ code }) => code.startsWith('agent')).map(({ subject, text }) => `${subject}: ${text.split('. ')[0]}`),
    ['logs of 192.0.2.53: the log reader ns1 sends no heartbeats, so its log is no longer watched'],
  );
  assert.equal(await dig('ns2', service), addresses.ns1);
  assert.doesNotMatch(await run('ns2', 'servers list'), /stale/);
  await run('ns2', 'agents forget ns1 --reason retired');
  await untilAgents('ns1');
});

test('a log reader measures the connections of its host for --idle', async () => {
  const { run, invite, fails, untilAgents, world, request } = await install(3);
  await run('ns1', `join ${await invite()} ${flagsOf('ns1')}`);
  await untilAgents('ns2', 'ns1 healthy');
  await fails('ns2', 'drain ns2 --reason reboot --idle', /no agent reports this server/);
  await run('ns2', 'undrain ns2');
  // Only the counter of the agent knows that a simulated machine has no sockets to count.
  await fails(
    'ns2',
    'drain ns1 --reason reboot --idle',
    /cannot measure the connections of 192.0.2.53:80.*use the metrics of the application/s,
  );
  // The agent counts only while the overwatches repeat that its host drains.
  await world.pass(60_000);
  const token = (await run('ns2', 'tokens create reader --role viewer')).trim();
  const url = `https://${addresses.ns2}:8080/api/v1/connections?address=${addresses.ns1}`;
  assert.equal((await request('ns2', url, 'GET', undefined, token)).body.servers[0].state, 'unsupported');
});

test('the name of a host drains its agent, although it also stands for the region of the host', async () => {
  const { run, attempt, invite, untilAgents, json } = await install(4);
  await run('ns1', `join ${await invite(`--name ${service} --region ns1`)} ${flagsOf('ns1')}`);
  await untilAgents('ns2', 'ns1 healthy');
  await attempt('ns2', 'drain ns1 --reason test');
  const { cordon, region } = (await json('ns2', 'agents list')).agents[0];
  assert.deepEqual([Boolean(cordon), region], [true, 'site-192-0-2-53']);
});

test('a log reader follows "hosts set" and its undo, and an agent with backends takes a log too', async () => {
  const { run, json, invite, untilAgents, world, filesOf } = await install(4);
  await run('ns1', `join ${await invite()} ${flagsOf('ns1')}`);
  await untilAgents('ns2', 'ns1 healthy');
  const logsOf = async () => (await json('ns2', 'agents list')).agents[0].logs_of;
  world.servers.add({ address: '192.0.2.54', port: 80 });
  const output = await run('ns2', 'hosts set ns1 --address 192.0.2.54');
  const [, command = ''] = /For the log reader ns1, run "opengslb (.*?)"/.exec(output) ?? assert.fail(output);
  assert.deepEqual(await logsOf(), ['192.0.2.54']);
  await run('ns1', `${command} --dry-run`);
  await run('ns2', `undo ${(await json('ns2', 'changes')).changes.at(0).id}`);
  assert.deepEqual(await logsOf(), [addresses.ns1]);

  await run('web1', `join ${await invite(`--name ${service} --region site-192-0-2-53`)} ${flagsOf('web1')}`);
  assert.match(filesOf('web1').readFileSync('/etc/opengslb/agent.yaml', 'utf8'), /backends:.*access_logs:.*:7946/s);
});

test('the commands of the guide attach a log reader to a host without an overwatch, which keeps its name', async () => {
  const { run, json, follow, untilAgents } = await install(5);
  await run('ns1', `add http://${service}/health ${addresses.web1}`);
  const names = async () => (await json('ns1', 'hosts list')).hosts.map(({ name }) => name);
  const before = await names();
  // The web1 of the guide has an overwatch.
  const commands = blocksOf(read('docs/real-errors.md'), 'sh')
    .replaceAll('www.example.com', service)
    .replace(/^opengslb (?=invite|explain)/gm, '# on ns1\n$&')
    .replace(/^opengslb join/gm, '# on web1\n$&');
  await follow(`\`\`\`sh\n${commands}\`\`\``);
  await untilAgents('ns2', 'web1 healthy');
  assert.deepEqual(await names(), before);
});

test('a log reader that has joined and never reports is a problem', async () => {
  const { run, json, invite, systemctl, world } = await install(6);
  const textsOf = async () => (await json('ns2', 'status')).problems.flatMap(({ code, text }) => (code.startsWith('access') ? text : []));
  await run('ns1', `join ${await invite()} ${flagsOf('ns1')} --no-start`);
  assert.deepEqual(await textsOf(), []);
  await world.pass(150_000);
  assert.deepEqual(await textsOf(), ['it has joined, but does not report to this overwatch']);
  await systemctl('ns1', 'systemctl start opengslb-agent');
  await world.pass(30_000);
  assert.deepEqual(await textsOf(), []);
});
