/** The web server of the primary passes failed requests to the standby, as in `docs/passing-on.md`, and an agent on each host reads its log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses, type HostName, service, zone } from './installation.ts';
import { createOperator } from './operator.ts';
import { startReceiver } from './webhook-receiver.ts';

const log = '/var/log/nginx/www.log';
const otherLog = '/var/log/nginx/other.log';
const networkCounts = { 'one network': 1, 'many networks': 20 };
const harm = /Visitors (?:may )?(?:had|have had|get)|(?<!server-)errors|interruption|🔴/;

const unwatched = /not safe to stop: no access log shows whether another host passes requests on.*start its agent/s;

/** `names`: the hosts of the site, the primary first. `written`: the file that the web servers write. */
async function install(names: readonly HostName[] = ['ns1', 'ns2'], written = log) {
  const operator = createOperator(1);
  const { run, world, hosts, filesOf, untilDig, dig } = operator;
  const { url, bodies } = startReceiver(hosts.client);
  const site = { written, checkStatus: 200, networks: 20, requests: 4, everyMs: 1_000, fails: (): string | undefined => undefined };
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
  function write(host: HostName, client: string, result: string, userAgent = 'Mozilla/5.0'): void {
    const [, day, month, year, time] = new Date(world.now()).toUTCString().split(' ');
    const [status, mark] = [result.slice(0, 3), result.slice(3)];
    const line = `${service} ${client} - - [${day}/${month}/${year}:${time} +0000] "GET / HTTP/2.0" ${status} 5 "-" "${userAgent}"${mark}\n`;
    filesOf(host).writeFileSync(site.written, line, { flag: 'a' });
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
    write,
    request,
    visitFor,
    async stopAgents(): Promise<void> {
      for (const host of ['ns1', 'ns2'] as const) await operator.systemctl(host, 'systemctl stop opengslb-agent');
    },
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

test('without any agent, the wait cannot tell whether requests are passed on', async () => {
  const { drain, stopAgents, systemctl, run } = await install();
  await stopAgents();
  assert.match(await drain('ns2'), unwatched);
  assert.match(await run('ns2', 'status'), /0 agents; 2 left/);
  await systemctl('ns1', 'systemctl start opengslb-agent');
  assert.match(await drain('ns2'), /^safe to stop ns2/m);
});

test('neither can it with logs that the web servers do not write, until one shows a check', async () => {
  const { drain, filesOf } = await install(undefined, otherLog);
  assert.match(await drain('ns2'), unwatched);
  const check = `${addresses.ns2} - - [01/Jan/2027:00:00:00 +0000] "GET /health HTTP/1.1" 200 5 "-" "opengslb-check/1"\n`;
  filesOf('ns2').writeFileSync(log, check, { flag: 'a' });
  assert.match(await drain('ns2'), /^safe to stop ns2/m);
});

test('the stopped agent of a host that has left DNS prevents no stop', async () => {
  const { site, drain, stopAgents, visitFor } = await install(['ns1', 'ns2', 'ns3']);
  await stopAgents();
  site.checkStatus = 502;
  await visitFor(30);
  assert.match(await drain('ns2'), /^safe to stop ns2/m);
});

for (const [title, networks] of Object.entries(networkCounts))
  test(`the passed requests of ${title} expire when the agents stop`, async () => {
    const { site, drain, stopAgents, visitFor, run, json } = await install();
    await run('ns2', `names set ${service} outlier_detection=false`);
    const problems = async (): Promise<string> => JSON.stringify((await json('ns2', 'status')).problems);
    Object.assign(site, { networks, fails: () => '200 passed' });
    await visitFor(70);
    assert.match(await problems(), /passed on/);
    await stopAgents();
    site.fails = () => undefined;
    await visitFor(65);
    assert.doesNotMatch(await problems(), /server-errors/);
    assert.match(await drain('ns2'), unwatched);
  });

test('passed requests move clients although the log has had no success, and a passed check is named', async () => {
  const { site, write, visitFor, dig, messages, run } = await install(undefined, otherLog);
  Object.assign(site, { written: log, fails: () => '200 passed' });
  write('ns1', addresses.ns2, '200 passed', 'opengslb-check/1');
  await visitFor(90);
  assert.equal(await dig('ns2', service), addresses.ns2);
  assert.match(messages().join('\n'), /health check of ns1 is passed to another host.*Exempt the path/s);
  assert.doesNotMatch(await run('ns2', 'status'), /never shown a success/);
});

for (const [title, networks] of Object.entries(networkCounts))
  test(`passed and lost requests of ${title} are given apart, and the lost ones are errors`, async () => {
    const { site, visitFor, messages, errorSeconds } = await install();
    let count = 0;
    Object.assign(site, { networks, fails: () => (count++ % 7 === 0 ? '502' : '200 passed') });
    await visitFor(90);
    assert.match(messages()[0], /\b\d\d requests were passed on and \d+ failed in 20 seconds/);
    if (networks === 1) assert.match(messages()[0], /Visitors get errors/);
    assert((await errorSeconds()) > 0);
  });
