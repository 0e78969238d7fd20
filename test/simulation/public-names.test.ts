/** The status page of two overwatches, set up as `docs/public-names.md` describes it. */
import assert from 'node:assert/strict';
import { createServer, get } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { addresses, blocksOf, createInstallation, sectionsOf, service, webAddresses, zone } from './installation.ts';

const guide = 'docs/public-names.md';
const file = '/etc/opengslb/config.yaml';

const visitor =
  (hosts) =>
  (host, path = '/') =>
    hosts[host].call((io) => {
      const createConnection = () => io.network.connect({ host: addresses[host], port: 8082 });
      return new Promise((resolve) =>
        get({ path, createConnection }, (response) => resolve(text(response))).on('error', ({ code }) => resolve(code)),
      );
    });

test('one command switches the page of all overwatches, and takes no port from another program', async () => {
  const { world, hosts, setUp, attempt, run, json, follow, systemctl } = createInstallation(2);
  const visit = visitor(hosts);
  const fails = async (line: string, expected: RegExp) => {
    const { code, stderr } = await attempt('ns1', line);
    assert.deepEqual([code !== 0, expected.test(stderr)], [true, true], stderr);
  };
  const codesOn = async (host) => (await json(host, 'status')).problems?.map(({ code }) => code) ?? assert.fail('no problems');
  await setUp();
  await world.pass(130_000);
  await fails('status-page on --port 443', /left to web servers/);
  await run('ns1', `servers add ${service} ${addresses.web1}:3000 --region eu --force --reason test`);
  await fails('status-page on --port 3000', /that of a server of app/);
  await run('ns1', 'undo --force --reason test');
  assert.match(await run('ns1', 'status-page on --dry-run'), /on at port 8082.*No name is public/s);
  assert.equal(await visit('ns1'), 'ECONNREFUSED');

  const [output] = await follow(sectionsOf(guide, 'Open the page'));
  assert.match(output, /ns1 +http:..192.0.2.53:8082.\nns2 +http:..198.51.100.53:8082.\n.*names set NAME public=true/s);
  assert.match(await visit('ns2'), /<h1>Example status.*names set NAME public=true/s);
  assert.doesNotMatch((await attempt('ns1', `names set ${service} public=true`)).stderr, /status page/);
  assert.deepEqual((await json('ns2', 'status-page show')).names, [service]);
  assert.match(await run('ns2', 'status-page on'), /^unchanged/);

  const repair = world.servers.disturb([{ address: addresses.web1, port: 80 }], { kind: 'down' });
  await world.pass(70_000);
  assert.match(await visit('ns1'), /All services are operational/);
  repair();

  const { id } = (await json('ns1', 'status-page off')).change;
  assert.equal(await visit('ns2'), 'ECONNREFUSED');
  const operator = (await run('ns1', 'tokens create ops --role operator')).trim();
  for (const line of ['status-page on', `undo ${id}`]) await fails(`${line} --token ${operator}`, /admin/);
  await run('ns1', `undo ${id}`);
  assert.match(await visit('ns2'), /Example status/);

  await run('ns1', 'invite overwatch');
  await run('ns3', `join TOKEN --address ${addresses.ns3}`);
  await systemctl('ns1', 'systemctl restart opengslb-overwatch');
  hosts.ns2.cutPower();
  hosts.ns2.boot();
  await world.pass(30_000);
  const startSite = () =>
    hosts.ns2.start(async (io) => {
      const server = createServer((_, response) => response.end('site'));
      io.network.adopt(server, 'webhook').listen({ host: addresses.ns2, port: 8082 });
      await io.time.sleep(3_600_000);
    });
  let site = startSite();
  await world.pass(130_000);
  for (const host of ['ns1', 'ns3']) assert.match(await visit(host), /Example status/);
  assert.ok((await codesOn('ns2')).includes('status-page-closed'));
  assert.match(await run('ns1', 'status-page show'), /ns2 .*address already in use/);
  site.kill();
  await world.pass(35_000);
  site = startSite();
  await world.pass(70_000);
  assert.equal(await visit('ns2'), 'site');
  site.kill();
  await world.pass(80_000);
  assert.match(await visit('ns2'), /Example status/);
  assert.ok(!(await codesOn('ns2')).includes('status-page-closed'));
});

test('a frozen name whose checks all fail is unknown', async () => {
  const { world, hosts, run } = createInstallation(3);
  const servers = [addresses.ns1, addresses.ns2].map((address) => ({ address, port: 80 }));
  for (const server of servers) world.servers.add(server);
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1}`);
  await run('ns1', `add http://${service}/ ${addresses.ns1} ${addresses.ns2} --failover public=true`);
  await world.pass(130_000);
  await run('ns1', 'status-page on');
  await run('ns1', 'freeze --for 10m --reason test');
  world.servers.disturb(servers, { kind: 'down' });
  await world.pass(70_000);
  assert.match(await visitor(hosts)('ns1', `/badges/${service}/status.svg`), /: unknown</);
});

test('a name is up on the host that is left after the other one has lost power', async () => {
  const { world, hosts, run } = createInstallation(3);
  const servers = [addresses.ns1, addresses.ns2].map((address) => ({ address, port: 80 }));
  for (const server of servers) world.servers.add(server);
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1} --server-network 192.0.0.0/5`);
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  await run('ns1', `add http://${service}/ ${addresses.ns1} ${addresses.ns2} --failover public=true`);
  await world.pass(130_000);
  await run('ns1', 'status-page on');
  hosts.ns1.cutPower();
  world.servers.disturb(servers.slice(0, 1), { kind: 'down' });
  await world.pass(100_000);
  assert.match(await visitor(hosts)('ns2', `/badges/${service}/status.svg`), /: up</);
});

test('names the address of a reloaded file in the URL of the page', async () => {
  const { hosts, run, write } = createInstallation(1);
  hosts.ns1.boot();
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1}`);
  const text = hosts.ns1.disk.files.readFileSync(file, 'utf8');
  write('ns1', file, text.replace(/nameserver_address: .*/, 'nameserver_address: 192.0.2.54'));
  await run('ns1', 'config reload');
  assert.match(await run('ns1', 'status-page on'), /http:..192\.0\.2\.54:8082/);
});

test('shows marked names only, and only their own outages', async () => {
  const { world, hosts, setUp, attempt, run, follow, write, systemctl } = createInstallation(1);
  const visit = visitor(hosts);
  async function shownLater(host) {
    await world.pass(70_000);
    const page = await visit(host);
    assert.doesNotMatch(page, /192\.0|198\.51|site-|status\.gslb|ns[12]|refused|<u>/);
    return `${/<span class="(\w+)"/.exec(page)?.[1]}${page.includes('<line class="down"') ? ', red' : ''}`;
  }
  async function restartWith(host, lines: string) {
    write(host, file, hosts[host].disk.files.readFileSync(file, 'utf8').replace(/^overwatch:\n/m, lines));
    await systemctl(host, 'systemctl restart opengslb-overwatch');
    await world.pass(10_000);
  }
  const printed = async (line: string) => Object.values(await attempt('ns1', line)).join();

  await setUp();
  await restartWith('ns1', 'monitor: { status_page: { address: ":8082" } }\noverwatch:\n');
  assert.equal(await visit('ns1'), 'ECONNREFUSED');
  assert.match(await printed(`names set ${service} public=true --dry-run`), /serves no status page/);
  for (const host of ['ns1', 'ns2']) {
    await restartWith(host, blocksOf(sectionsOf(guide, 'A page in the file'), 'yaml').replace('Example', '<u>'));
    world.servers.add({ address: addresses[host], port: 8082 });
  }
  await follow(sectionsOf(guide, 'Choose the names', 'What is public'));
  assert.match(await run('ns1', 'status-page on --port 8090'), /ns2 .*:8082. +overwatch.status_page in its file applies/);
  assert.equal(await shownLater('ns2'), 'up');
  assert.match(await visit('ns2', `/badges/${service}/status.svg`), /: up</);
  assert.equal(await visit('ns2', '/badges/status.gslb.example.com/status.svg'), 'Not found.\n');

  write('ns1', 'marked.yaml', await run('ns1', 'config export'));
  await run('ns1', `names set ${service} public=`);
  assert.equal(await shownLater('ns2'), 'undefined');
  assert.doesNotMatch(await printed('apply marked.yaml --force --reason again'), /status page/);

  const reconnect = world.network.cut({ from: 'ns1', to: ['ns2', ...webAddresses] });
  assert.equal(await shownLater('ns1'), 'unknown');
  // The page is then refreshed after the peer has responded again, and before the next check has passed.
  await world.pass(2_500);
  reconnect();
  await world.pass(130_000);
  hosts.ns2.cutPower();
  assert.equal(await shownLater('ns1'), 'up');
  hosts.ns2.boot();
  assert.equal(await shownLater('ns2'), 'up');

  const repair = world.servers.disturb(
    webAddresses.map((address) => ({ address, port: 80 })),
    { kind: 'down' },
  );
  assert.equal(await shownLater('ns1'), 'down, red');
  repair();
  hosts.ns2.cutPower();
  await systemctl('ns1', 'systemctl restart opengslb-overwatch');
  assert.equal(await shownLater('ns1'), 'up, red');
});
