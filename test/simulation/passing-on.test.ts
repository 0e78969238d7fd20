/** The web server of the primary passes failed requests to the standby, as in `docs/passing-on.md`, and an agent on each host reads its log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses, type HostName, service, zone } from './installation.ts';
import { createOperator } from './operator.ts';
import { startReceiver } from './webhook-receiver.ts';

const log = '/var/log/nginx/www.log';
const harm = /Visitors (?:may )?(?:had|have had|get)|(?<!server-)errors|interruption|🔴/;

/** `names`: the hosts of the site, the primary first. */
async function install(names: readonly HostName[] = ['ns1', 'ns2']) {
  const operator = createOperator(1);
  const { run, world, hosts, filesOf, untilDig, dig } = operator;
  const { url, bodies } = startReceiver(hosts.client);
  const site = { checkStatus: 200, networks: 20, requests: 4, everyMs: 1_000, fails: (): string | undefined => undefined };
  for (const host of names) {
    world.servers.add({ address: addresses[host], port: 80 });
    filesOf(host).mkdirSync('/var/log/nginx', { recursive: true, mode: 0o755 });
    filesOf(host).writeFileSync(log, '', { mode: 0o644 });
  }
  world.servers.setRoutes({ address: addresses.ns1, port: 80 }, () => site.checkStatus);
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1}`);
  await run('ns2', `join ${(await run('ns1', 'invite overwatch')).trim()} --address ${addresses.ns2}`);
  await run('ns2', `add http://${service}/health ${names.map((host) => addresses[host]).join(' ')} --failover`);
  await run('ns2', `webhooks add ${url} --template slack`);
  await untilDig('ns1', service, addresses.ns1);
  for (const host of ['ns1', 'ns2'] as const)
    await run(host, `join ${(await run('ns2', 'invite agent')).trim()} --address ${addresses[host]} --access-log ${log}`);

  /** `result`: a status, which may be followed by the mark of a passed request. */
  function write(host: HostName, client: string, result: string): void {
    const [, day, month, year, time] = new Date(world.now()).toUTCString().split(' ');
    const [status, mark] = [result.slice(0, 3), result.slice(3)];
    const line = `${service} ${client} - - [${day}/${month}/${year}:${time} +0000] "GET / HTTP/2.0" ${status} 5 "-" "Mozilla/5.0"${mark}\n`;
    filesOf(host).writeFileSync(log, line, { flag: 'a' });
  }

  function request(host: HostName, client: string): void {
    const result = (host === 'ns1' && site.fails()) || '200';
    write(host, client, result);
    if (result.endsWith('passed')) write('ns2', client, `${result.slice(0, 3)} received`);
  }

  let visits = 0;
  /** Visitors follow DNS at once, and a crawler keeps the address of its host. */
  async function visit(isOver: () => boolean, crawled?: HostName): Promise<void> {
    while (!isOver()) {
      const answer = await dig('ns2', service);
      const host = names.find((each) => addresses[each] === answer);
      for (let each = 0; host !== undefined && each < site.requests; each++) request(host, `100.1.${visits++ % site.networks}.7`);
      if (crawled !== undefined) request(crawled, '100.2.0.7');
      await world.pass(site.everyMs);
    }
  }

  function visitFor(seconds: number): Promise<void> {
    const end = world.now() + 1_000 * seconds;
    return visit(() => world.now() >= end);
  }

  await visitFor(30);
  return {
    ...operator,
    site,
    request,
    visitFor,
    messages: (): string[] => bodies.slice(1).map((body) => JSON.parse(body).text),
    errorSeconds: async (): Promise<number> => (await operator.json('ns2', 'uptime')).services[0].error_seconds,
    async drain(target: HostName, crawled?: HostName) {
      const process = hosts.ns2.spawn(['drain', target, '--reason', 'work', '--wait']);
      await visit(process.lifetime.isEnded, crawled);
      return `${process.stdout}${process.stderr}`;
    },
  };
}

for (const [title, everyMs] of Object.entries({ busy: 1_000, quiet: 9_000 }))
  test(`the death of the application of a ${title} site moves DNS, and the chat names the host and no errors`, async () => {
    const { site, visitFor, dig, messages, errorSeconds } = await install();
    Object.assign(site, { everyMs, checkStatus: 502, fails: () => '200 passed' });
    await visitFor(60);
    assert.equal(await dig('ns2', service), addresses.ns2);
    Object.assign(site, { checkStatus: 200, fails: () => undefined });
    await visitFor(120);
    assert.equal(messages().length, 2, messages().join('\n'));
    assert.match(messages()[0], /ns1.*Visitors are served there, and ns1 passes its requests on/s);
    assert.doesNotMatch(messages().join('\n'), harm);
    assert.equal(await errorSeconds(), 0);
  });

test('the first passed request may arrive after the check has failed', async () => {
  const { site, visitFor, world, request, errorSeconds } = await install();
  Object.assign(site, { checkStatus: 502, fails: () => '200 passed' });
  await world.pass(15_000);
  request('ns1', '100.1.0.7');
  await visitFor(30);
  assert.equal(await errorSeconds(), 0);
});

test('requests that the other host fails too are errors', async () => {
  const { site, visitFor, messages, errorSeconds } = await install();
  let count = 0;
  Object.assign(site, { checkStatus: 502, fails: () => (count++ % 2 === 0 ? '200 passed' : '502 passed') });
  await visitFor(120);
  assert.match(messages()[0], /after a short interruption/);
  const seconds = await errorSeconds();
  assert(seconds > 5 && seconds < 15, `${seconds} s`);
});

test('earlier passed requests do not hide the death of the web server', async () => {
  const { site, visitFor, world, errorSeconds } = await install();
  site.fails = () => '200 passed';
  await visitFor(2);
  world.servers.disturb([{ address: addresses.ns1, port: 80 }], { kind: 'down' });
  await world.pass(120_000);
  assert((await errorSeconds()) > 10);
});

test('pages that are passed on while the check passes move the clients, and cost nothing', async () => {
  const { site, visitFor, dig, messages, errorSeconds } = await install();
  site.fails = () => '200 passed';
  await visitFor(90);
  assert.equal(await dig('ns2', service), addresses.ns2);
  assert.match(messages()[0], /ns1 \(192\.0\.2\.53\) passes failed requests to another host/);
  assert.doesNotMatch(messages().join('\n'), harm);
  assert.equal(await errorSeconds(), 0);
});

test('the passed requests of one network are reported if they last, and those of a restart are not', async () => {
  const { site, visitFor, dig, messages } = await install();
  Object.assign(site, { networks: 1, fails: () => '200 passed' });
  await visitFor(4);
  site.fails = () => undefined;
  await visitFor(120);
  assert.deepEqual(messages(), []);
  site.fails = () => '200 passed';
  await visitFor(120);
  assert.equal(await dig('ns2', service), addresses.ns1);
  assert.match(messages().join('\n'), /ns1 \(192\.0\.2\.53\) passes failed requests to another host/);
  assert.doesNotMatch(messages().join('\n'), harm);
});

test('a name with manual failback gets a warning at once, because its standby may write', async () => {
  const { site, run, visitFor, messages } = await install();
  await run('ns2', `names set ${service} failback=manual`);
  site.fails = () => '200 passed';
  await visitFor(1);
  site.fails = () => undefined;
  await visitFor(30);
  assert.match(messages().join('\n'), /ns1 .*passes failed requests.*Stop passing requests on.*failback: manual/);
});

test('a host that serves passed requests is not safe to stop until they end', async () => {
  const { site, drain } = await install();
  site.fails = () => '200 passed';
  const output = await drain('ns2');
  assert.match(output, /not safe to stop: another host passes on the requests that its application fails for 1 name: app/);
  assert.doesNotMatch(output, /^safe to stop/m);
  site.fails = () => undefined;
  assert.match(await drain('ns2'), /^safe to stop ns2/m);
});

for (const host of ['ns1', 'ns2'] as const)
  test(`it is not safe to stop while the agent of ${host} is away either`, async () => {
    const { site, drain, systemctl } = await install();
    await systemctl(host, 'systemctl stop opengslb-agent');
    site.fails = () => '200 passed';
    assert.match(await drain('ns2'), /not safe to stop: another host passes on/);
  });

test('a crawler at the drained host does not prevent its stop', async () => {
  const { drain } = await install();
  assert.match(await drain('ns2', 'ns2'), /^safe to stop ns2/m);
});

test('neither does a crawler at a host that has left DNS, and passes it on', async () => {
  const { site, drain, visitFor } = await install(['ns1', 'ns2', 'ns3']);
  Object.assign(site, { checkStatus: 502, fails: () => '200 passed' });
  await visitFor(30);
  assert.match(await drain('ns2', 'ns1'), /^safe to stop ns2/m);
});
