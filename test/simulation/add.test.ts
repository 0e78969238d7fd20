/** `opengslb add` and `remove` on two overwatches of `init` and `join`. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { lookUp } from '../../src/simulation/world/dns-client.ts';
import { addresses, wordsOf } from './installation.ts';
import { createOverwatches } from './overwatches.ts';

const [one, two, three, dead] = ['10.0.9.1', '10.0.9.2', '10.0.9.3', '10.0.9.9'];
const { world, hosts, dig, untilDig, attempt, run, json, stop, start, write } = createOverwatches(one, two, three);
const broken = new Set<string>();
for (const address of [one, two, three]) {
  world.servers.add({ address, port: 8000 });
  world.servers.setRoutes({ address, port: 80 }, ({ host, path }) => (broken.has(`${address} ${host}${path}`) ? 502 : 200));
}
const settingsOf = async (name) => (await json('ns2', `domains show ${name}`)).domain;
const serversOf = async (name) =>
  (await json('ns2', `servers list --service ${name}`)).servers.map((each) => `${each.address}:${each.port} ${each.region}`).sort();

async function rejects(line, expected, code = 1, env = {}) {
  const result = await hosts.ns1.run(wordsOf(line), { env });
  assert.match(result.stdout + result.stderr, expected);
  assert.equal(result.code, code, `${line}\n${result.stderr}`);
}

before(async () => {
  await run('ns1', `init --zone example.com --address ${addresses.ns1}`);
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  await untilDig('ns2', 'ns2.example.com', addresses.ns2);
});

test('fails over when only the site of the URL is broken, and changes nothing when it is repeated', async () => {
  const line = `add http://www.example.com/healthz ${one} ${two} --failover`;
  assert.match(await run('ns1', `${line} --dry-run`), /1 of 1 server passes/);
  assert.equal(await dig('ns1', 'www.example.com').then((text) => text.includes(one)), false);
  const output = await run('ns1', line);
  assert.match(output, /^added, change \w+: applied on ns1, ns2\n\nserver .*\n.*\n.*\n\nClients .*\nNext, .*\n$/);
  assert.match(output, /10.0.9.2:80 +site-10-0-9-2 +healthy +standby/);
  assert.match(output, /Clients of www.example.com get 10.0.9.1, with a TTL of 30 s.\nNext, .*webhooks add/);
  broken.add(`${one} www.example.com/healthz`);
  await world.pass(15_000);
  for (const host of ['ns1', 'ns2'] as const) assert.equal(await dig(host, 'www.example.com'), two);
  const repeated = await json('ns2', line);
  assert.deepEqual([repeated.change, repeated.results[0].result], [undefined, 'unchanged']);
  broken.clear();
  await untilDig('ns1', 'www.example.com', one);
});

test('puts a further server last, and sets the order only from a list of all servers', async () => {
  const { stderr } = await attempt('ns1', `add www.example.com ${three} --failover`);
  assert.match(stderr, /10.0.9.1 stays the first server/);
  assert.equal(await dig('ns2', 'www.example.com'), one);
  await run('ns1', `add www.example.com ${three} ${two} ${one} --failover`);
  await untilDig('ns2', 'www.example.com', three);
  await rejects(`remove www.example.com ${three},2001:db8::10`, /one address at a time\n$/);
  assert.match(await run('ns1', `remove www.example.com ${three}`), /10.0.9.1:80 .* standby.*Clients of www.example.com get 10.0.9.2,/s);
  await run('ns1', `add www.example.com ${three}`);
  await run('ns1', `add www.example.com eu=${two}`);
  assert.deepEqual((await settingsOf('www.example.com')).regions, ['eu', 'site-10-0-9-1', 'site-10-0-9-3']);
  await rejects(`remove www.example.com ${dead}`, /has no server 10.0.9.9.*10.0.9.1:80/s);
});

test('rejects a URL that fails on a healthy server, and moves the servers to the port of one that works', async () => {
  broken.add(`${two} www.example.com/ready`);
  await rejects('add http://www.example.com/ready', /2 healthy servers of the 3 that it has now.*502/s);
  await run('ns1', 'add tcp://www.example.com:8000');
  assert.deepEqual(await serversOf('www.example.com'), [`${one}:8000 site-10-0-9-1`, `${two}:8000 eu`, `${three}:8000 site-10-0-9-3`]);
  assert.deepEqual((await settingsOf('www.example.com')).health_check, { type: 'tcp', interval: '5s', timeout: '4s' });
});

test('takes a URL of gRPC, whose path is the service', async () => {
  await run('ns1', `add grpc://rpc.example.com:8000/shop.v1.Orders ${one}`);
  await untilDig('ns2', 'rpc.example.com', one);
  const times = { host: 'rpc.example.com', interval: '5s', timeout: '4s' };
  assert.deepEqual((await settingsOf('rpc.example.com')).health_check, { type: 'grpc', grpc_service: 'shop.v1.Orders', ...times });
  await run('ns1', 'add grpcs://rpc.example.com:8000');
  assert.deepEqual((await settingsOf('rpc.example.com')).health_check, { type: 'grpcs', ...times });
  await rejects('add grpcs://rpc.example.com/grpc.health.v1.Health/Check', /whose path is the name of a service/, 2);
  await run('ns1', 'remove rpc.example.com --force --reason test');
});

test('reuses regions, answers with all servers, takes settings, and removes the name', async () => {
  await run('ns1', `add http://pool.example.com ${one} ${two} ttl=7 health_check.interval=2s`);
  await untilDig('ns2', 'pool.example.com', `${one} ${two}`);
  const { ttl, regions } = await settingsOf('pool.example.com');
  assert.deepEqual([ttl, regions], [7, ['site-10-0-9-1', 'eu']]);
  await rejects('remove pool.example.com', /would not exist any more.*what to do: repeat the command with --force and --reason/s);
  await run('ns1', 'remove pool.example.com --force --reason closed');
  assert.doesNotMatch(await dig('ns2', 'pool.example.com'), /10/);
});

for (const [type, value] of Object.entries({ A: three, CNAME: 'www.example.com', ALIAS: 'www.example.com' })) {
  test(`replaces a record of the type ${type} without a failed lookup, and undo restores it`, async () => {
    const name = `${type.toLowerCase()}.example.com`;
    await run('ns1', `records set ${name} ${type} ${value} --wait`);
    const old = await dig('ns2', name);
    const seen = new Set();
    const client = hosts.client.start(async (io) => {
      for (; ; await io.time.sleep(5))
        for (const server of [addresses.ns1, addresses.ns2]) seen.add((await lookUp(io, server, name)).addresses[0]);
    });
    await rejects(`add http://${name}/ ${dead} ${one} --failover`, /all must pass/);
    await run('ns1', `add http://${name}/ ${one} --failover --wait`);
    await world.pass(500);
    client.kill();
    assert.deepEqual(seen, new Set([old, one]));
    await rejects('undo', /would get static records.*what to do: repeat the command with --force/s);
    await run('ns1', 'undo --force --reason back --wait');
    assert.equal(await dig('ns2', name), old);
  });
}

test('keeps other records, names a lost IPv6 address, and guards IPv4', async () => {
  for (const record of [`A ${three}`, 'AAAA 2001:db8::1', 'TXT kept']) await run('ns1', `records set example.com ${record}`);
  await rejects('add http://example.com fd00::1', /loses its IPv4 address 10.0.9.3/);
  await rejects(`add http://example.com ${one}`, /loses its IPv6 address 2001:db8::1/, 0);
  assert.deepEqual([await dig('ns2', 'example.com'), await dig('ns2', 'example.com', 'TXT')], [one, 'kept']);
});

test('rejects wrong arguments with their remedy', async () => {
  for (const [words, expected, code] of [
    [`new.example.com ${one}`, /opengslb add https:\/\/new.example.com\/ 10.0.9.1/, 1],
    ['http://new.example.com', /at least one server/, 1],
    [`http://new.example.org ${one}`, /zone/, 1],
    [`http://new.example.com ${one} ${one}`, /listed twice/, 1],
    [`http://new.example.com/?token=abcdefgh12345678 ${one}`, /seems to contain a secret/, 1],
    [`http://*.example.com ${one}`, /health_check.host/, 1],
    [`ftp://new.example.com ${one}`, /expected a URL/, 2],
    [`http://${one} ${one}`, /the name that clients look up/, 2],
    [`http://kim:secret@new.example.com ${one}`, /without a user/, 2],
    [`tcp://new.example.com ${one}`, /tcp requires a port/, 2],
    ['http://new.example.com lb.example.net', /cannot resolve lb.example.net: /, 1],
    ['http://new.example.com new.example.com', /its own answers would be servers/, 1],
    ['http://new.example.com 10.0.9.300', /not a host, an IP address or a DNS name/, 2],
    [`www.example.com ${one} weight=10`, /servers set www.example.com ADDRESS --weight 10/, 2],
    [`http://new.example.com ${one} tll=5`, /tll is not a setting/, 2],
    [`http://new.example.com ${one} fallback=cdn.example.net`, /did you mean fallback_cname/, 2],
  ] as const)
    await rejects(`add ${words}`, expected, code);
});

test('takes an ordinary path, and so do the file and the plan of its export', async () => {
  await run('ns1', `add http://beat.example.com/__heartbeat__ ${one}`);
  write('ns1', '/root/exported.yaml', await run('ns1', 'config export'));
  await run('ns1', 'apply /root/exported.yaml --dry-run --save-plan /root/plan.json');
  await run('ns1', 'apply --plan /root/plan.json --wait');
  assert.equal((await settingsOf('beat.example.com')).health_check.path, '/__heartbeat__');
});

test('stores the host without the port, as 0.5.0 does', async () => {
  await run('ns1', `add http://port.example.com:8000/ ${one}`);
  assert.equal((await settingsOf('port.example.com')).health_check.host, 'port.example.com');
});

test('rejects the parts of a ping or a DNS check that would be ignored, and warns about those of other types', async () => {
  for (const rest of ['corp.test/x', 'corp.test?type=MX&type=A', 'corp.test?answer=', '.?type=NS'])
    await rejects(`add dns://new.example.com/${rest} ${one}`, /(?:one name below the root|one type|after each answer=)/, 2);
  await rejects(`add ping://new.example.com ${one}`, /icmp, dns/, 2);
  await rejects(`add dns://new.example.com/corp.test ${one} health_check.expected_body=nope`, /expected_body has no effect/);
  await rejects(`add icmp://new.example.com ${one} health_check.proxy_protocol=v2`, /proxy_protocol has no effect/);
  await rejects(`add tcp://unused.example.com:80 ${one} health_check.expected_status=200`, /expected_status has no effect/, 0);
  await rejects('names set unused.example.com health_check.type=icmp', /expected_status.* has no effect on a check of type icmp/, 0);
});

test('takes an international name with tcp', async () => {
  assert.match(await run('ns1', `add tcp://Bücher.example.com:8000 ${one}`), /Clients of xn--bcher-kva.example.com get/);
});

test('takes the URLs of a DNS query and of a ping, and drops the settings of the earlier URL', async () => {
  const checkAfter = async (words) => {
    await run('ns1', `add ${words} --wait`);
    const { interval, timeout, ...check } = (await settingsOf('vpn.example.com')).health_check;
    return [check, ...(await serversOf('vpn.example.com')).map((server) => server.split(' ')[0])];
  };
  assert.deepEqual(await checkAfter(`icmp://vpn.example.com ${one}`), [{ type: 'icmp' }, `${one}:80`]);
  const question = { type: 'dns', query_name: 'example.net', query_type: 'MX', expected_records: ['10 mx.example.net'] };
  assert.deepEqual(await checkAfter('dns://vpn.example.com:8000/example.net?type=mx&answer=10+mx.example.net'), [question, `${one}:8000`]);
  assert.deepEqual(await checkAfter('icmp://vpn.example.com'), [{ type: 'icmp' }, `${one}:8000`]);
  await rejects(`add dns://new.example.com ${one}`, /expected a URL such as dns:/, 2);
  await rejects(`add dns://new.example.com/example.net?anwser=192.0.2.1 ${one}`, /only the parameters type and answer/, 2);
  assert.match((await attempt('ns1', `add icmp://vpn.example.com ${one}`)).stderr, /a ping uses no port/);
});

test('reports that a list of changes is incomplete', async () => {
  const { length } = (await json('ns1', 'changes --limit 1000')).changes;
  assert.match((await attempt('ns1', `changes --since 1d --limit ${length - 1}`)).stderr, /more changes.*--limit/);
  assert.equal((await attempt('ns1', `changes --limit ${length}`)).stderr, '');
});

test('never suggests a setting as the reason of a change', async () => {
  const { stderr } = await attempt('ns1', `add http://new.example.com ${one} "health_check.header.Authorization=Basic dTpw"`);
  assert.match(stderr, /no setting/);
  assert.doesNotMatch(stderr, /--reason/);
});

test('explains a text that a shell has split, or that has the quotes of dig', async () => {
  await rejects('records add s.example.com TXT v=spf1 mx ~all', /one text in several TXT records/);
  await run('ns1', 'records add s.example.com TXT v=spf1 mx ~all --force --reason test');
  await rejects('records add k._domainkey.example.com TXT p=AAA BBB', /one text in several TXT records/);
  assert.match((await hosts.ns1.run(['records', 'remove', 's.example.com', 'TXT', '"mx"'])).stderr, /write it as: mx/);
});

test('rejects a null MX beside a mail server', async () => {
  await rejects('records add m.example.com MX "10 mail.example.net" "0 ."', /null MX beside other MX records/);
});

test('does not return a drained server with another port', async () => {
  await run('ns1', `add http://d.example.com ${one} ${two} --failover`);
  await run('ns1', `drain ${one}:80 --name d.example.com --reason work`);
  await rejects('add http://d.example.com:8000', /Clients of d.example.com get 10.0.9.2,/, 0);
});

test('requires the action of each part from a limited token', async () => {
  const tokenOf = async (name, limits) => ({
    OPENGSLB_TOKEN: (await json('ns1', `tokens create ${name} --role operator ${limits}`)).token,
  });
  await rejects(`add http://b.example.com ${one}`, /lacks the action servers/, 1, await tokenOf('names', '--actions domains'));
  const team = await tokenOf('team', '--services a.example.com,b.example.com');
  await rejects(`add http://a.example.com ${one}`, /may not replace the record/, 1, team);
  await rejects(`add http://b.example.com own=${one}`, /region own: token team changes only/, 1, team);
  await rejects(`add http://b.example.com ${one}`, /Clients of b.example.com get 10.0.9.1/, 0, team);
});

test('keeps its names across a restart, and tries the checks without a peer', async () => {
  await stop('ns1');
  await start('ns1');
  await untilDig('ns1', 'www.example.com', two);
  await stop('ns2');
  await rejects(`add http://c.example.com ${dead}`, /0 healthy servers.*connection refused/s);
  await start('ns2');
  await rejects(`add http://c.example.com ${one} ${dead}`, /0 of 1 server passes/, 0);
});
