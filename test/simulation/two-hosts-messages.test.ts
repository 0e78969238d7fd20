/** Two hosts, each with an overwatch and a web server, and a webhook with the defaults of `webhooks add`. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { addresses, createInstallation, service, zone } from './installation.ts';
import { startReceiver } from './webhook-receiver.ts';

const { world, hosts, run, attempt, json, write, answered } = createInstallation(1);
const receiver = startReceiver(hosts.client);
const { bodies } = receiver;
const url = `${receiver.url}/s3cret`;
const [primary, standby] = [addresses.ns1, addresses.ns2].map((address) => ({ address, port: 80 }));
const listed = async () => (await json('ns2', 'webhooks list')).webhooks.map(({ name, source }) => `${name} ${source}`);

async function applyName(settings = {}) {
  const health_check = { interval: '5s', timeout: '4s' };
  const regions = Object.entries({ one: primary, two: standby }).map(([name, server]) => ({
    name,
    health_check,
    servers: [{ service, ...server }],
  }));
  const domains = [{ name: service, regions: ['one', 'two'], routing_algorithm: 'failover', health_check, ...settings }];
  write('ns1', 'names.yaml', JSON.stringify({ regions, domains }));
  await run('ns1', 'apply names.yaml --wait');
  await world.pass(30_000);
}

before(async () => {
  for (const server of [primary, standby]) world.servers.add(server);
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1} --server-network 192.0.0.0/5`);
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  await applyName();
});

test('adds a webhook once, replaces no other, and shows its URL nowhere', async () => {
  async function expect(line: string, code: number, pattern: RegExp, stdin?: string) {
    const result = await hosts.ns1.run(line.split(' '), { stdin });
    const output = result.stdout + result.stderr;
    assert.match(output, pattern);
    assert.doesNotMatch(output, /s3cret/);
    assert.equal(result.code, code, output);
  }
  await expect(`webhooks add ${url} --dry-run`, 0, /would be added/);
  assert.deepEqual([await listed(), bodies], [[], []]);
  await expect('webhooks add -', 0, /webhook json added.*accepted a test message/s, `${url}\n`);
  assert.equal(bodies.length, 1);
  const { change, test: result } = await json('ns2', `webhooks add ${url}`);
  assert.deepEqual([change, result], [undefined, { accepted: true, error: null }]);
  await expect(`webhooks add ${url} --template slack`, 0, /webhook json changed/);
  await expect(`webhooks add ${url}2 --name json`, 1, /another webhook has the name json/);
  await expect(`webhooks add ${url} --name other`, 1, /each message twice/);
  await expect('webhooks add example.com/s3cret', 1, /url: expected a URL/);
  await expect(`webhooks add ${url.replace('9000', '9001')}`, 1, /json-2 is stored, but its test message failed: connection refused/);
  await expect(`webhooks remove ${url}`, 1, /not its URL/);
  await expect('webhooks remove json --dry-run', 0, /would be removed/);
  assert.deepEqual(await listed(), ['json shared', 'json-2 shared']);
  await expect('webhooks remove json-2', 0, /removed/);
  await expect('webhooks remove json-2', 1, /there is no webhook json-2/);
  await run('ns1', `undo ${(await json('ns1', 'webhooks remove json')).change.id}`);
  await expect(`webhooks add ${url.replace('//', '//kim:50%x@')} --name login`, 0, /accepted a test message/);
  await expect('webhooks remove login', 0, /removed/);
  await expect('webhooks test', 0, /json +accepted/);
  await expect('changes --json', 0, /webhook/);
});

/** The messages during a fault and after it. A new webhook has no hold times of earlier faults. */
async function messagesOf(begin: () => () => unknown, forMs = 120_000) {
  await attempt('ns1', 'webhooks remove json');
  await world.pass(5_000);
  await run('ns1', `webhooks add ${url} --name json --template slack`);
  async function within(ms: number) {
    const { length } = bodies;
    await world.pass(ms);
    return bodies.slice(length).map((body) => JSON.parse(body).text);
  }
  const end = begin();
  const during = await within(forMs);
  await end();
  const after = await within(180_000);
  // A server that has failed repeatedly is held out of the answers for minutes.
  for (let minute = 0; minute < 20 && after.length < during.length; minute++) after.push(...(await within(60_000)));
  return { during, after };
}

function cutStandbyPower() {
  hosts.ns2.cutPower();
  return hosts.ns2.boot;
}

const stopped = (server) => () => world.servers.disturb([server], { kind: 'down' });
const failedOver = `${service} now goes to ns2. Visitors are served there, after a short interruption. Repair ns1`;
const noStandby = `${service} stays on ns1, with no standby left. Visitors are served there. Repair ns2`;

test('reports a failover that is shorter than the default interval of checks', async () => {
  const { during } = await messagesOf(stopped(primary), 25_000);
  assert.ok(during[0]?.includes(failedOver), during.join());
  await world.pass(600_000);
});

for (const [fault, begin, words] of [
  ['a broken site', () => world.servers.disturb([primary], { kind: 'failing', share: 1 }), failedOver],
  ['a stopped web server', stopped(primary), failedOver],
  ['the lost uplink of the primary', () => world.network.cut({ from: 'ns1', to: ['ns2', 'client'] }), failedOver],
  ['a stopped standby', stopped(standby), noStandby],
  ['the lost host of the standby', cutStandbyPower, noStandby],
] as const)
  test(`${fault} is one message, and its end another`, async () => {
    // A third failure in a row would be reported as flapping.
    if (fault.includes('uplink')) await world.pass(720_000);
    const { during, after } = await messagesOf(begin);
    assert.deepEqual([during.length, after.length], [1, 1], [...during, ...after].join('\n\n'));
    const host = words === failedOver ? 'ns1' : 'ns2';
    assert.match(
      during[0],
      new RegExp(
        `^🟡 ${host} is down \\([\\w ]+\\)\\. ${words}(, or the network to it)?\\. (Also unreachable: .*)?Details: 1 server fails on ${host} \\(`,
      ),
    );
    assert.doesNotMatch(during[0], /127\.0\.0\.1/);
    // Without its uplink, the overwatch of the primary sees no errors, as in a partition.
    const errors = fault.includes('uplink') ? 'may have had errors for up to 3\\d s' : 'had errors for about 3\\d s';
    const price = words === failedOver ? `Visitors ${errors}\\. ` : '';
    assert.match(
      after[0],
      new RegExp(`^🟢 ${host} works again after \\w+\\. ${service} goes to ns1\\. Visitors are served\\. ${price}Nothing`),
    );
    assert.doesNotMatch(after[0], /runbook/);
  });

test('status begins with a dead host, and has one entry for that host and its overwatch', async () => {
  const boot = cutStandbyPower();
  await world.pass(60_000);
  const { stdout, code } = await hosts.ns1.run(['status']);
  await boot();
  await world.pass(600_000);
  const [first, second] = stdout.split('\n');
  assert.equal(
    first,
    `ns2 is down (no response). ${noStandby}, or the network to it. Also unreachable: the overwatch (DNS server) on ns2.`,
  );
  assert.equal(second, '1 of 1 name works on 1 node, 1 of 2 nodes are ready, 1 warning', stdout);
  assert.deepEqual([stdout.match(/^(warning|critical) /gm)?.length, code], [1, 0], stdout);
});

test('a drained standby may stop', async () => {
  await run('ns1', `drain ${standby.address} --reason work`);
  const messages = await messagesOf(stopped(standby), 90_000);
  await run('ns1', `undrain ${standby.address}`);
  assert.deepEqual(messages, { during: [], after: [] });
});

test('with manual failback, a failover is one message after a short outage and after a long one', async () => {
  // A region with the default interval gives the name the default wait, which is longer than the short outage.
  await run('ns1', 'regions add three');
  await applyName({ failback: 'manual', health_check: undefined, regions: ['one', 'two', 'three'] });
  const short = await messagesOf(stopped(primary), 20_000);
  assert.deepEqual([await answered('ns2'), short.during, short.after.length], [[standby.address], [], 2]);
  assert(short.after[0].includes(`failed over from ${primary.address} to ${standby.address}`));
  assert.match(
    short.after.join('\n'),
    /^🟡 ns1 was down for a moment\. \S+ now goes to ns2\..*\n🟢 .* goes to ns2\..* With manual failback/,
  );
  const long = await messagesOf(stopped(standby), 90_000);
  assert.deepEqual([long.during.length, long.after.length], [1, 1]);
  assert.match(long.after[0], /^🟢 ns2 works again after \w+\. \S+ goes to ns1\. .* only "opengslb failover" moves visitors back/);
});
