/** ALIAS records on overwatches of `init` and `join`. The names of the world stand for the resolver: one without addresses is NXDOMAIN. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { configFile } from './operator.ts';
import { createOverwatches } from './overwatches.ts';

const servers = ['10.0.9.1', '10.0.9.2'];
const overwatches = createOverwatches(...servers);
const { world, dig, untilDig, untilShown, attempt, run, json, write, edit, init, join, start, stop, kill, loseData } = overwatches;
const zone = 'example.com';
const target = 'lb.example.net';
const [first, second] = ['203.0.113.1', '203.0.113.2'];
const { setName, breakResolver } = world.network;

const problemsOf = async (host) =>
  (await json(host, 'status')).problems.flatMap(({ code, severity }) => (code === 'alias-unresolved' ? [severity] : []));

before(async () => {
  await init(zone);
  await join('ns2');
});

test('follows its target on all overwatches, beside other records, and on one that joins', async () => {
  setName(target, [first]);
  const records = `[{ type: ALIAS, target: ${target}, ttl: 30 }, { type: TXT, text: hello }]`;
  write('ns1', 'zone.yaml', `dns: { zones: [{ name: ${zone}, records: ${records} }] }`);
  await run('ns1', 'apply zone.yaml --wait');
  await untilDig('ns2', zone, first);
  assert.deepEqual([await dig('ns2', zone, 'AAAA'), await dig('ns2', zone, 'TXT')], ['NOERROR', 'hello']);
  assert.match(await run('ns2', 'records list'), /example\.com +ALIAS +30 +api +lb\.example\.net/);

  setName(target, [second, '2001:db8::2']);
  await join('ns3');
  for (const host of ['ns1', 'ns2', 'ns3']) await untilDig(host, zone, second);
  assert.equal(await dig('ns1', zone, 'AAAA'), '2001:db8::2');
  assert.match(await run('ns1', `explain ${zone}`), /30 IN A 203\.0\.113\.2\n.*ALIAS of lb\.example\.net, by the lookup in event #\d+/s);
});

test('gives SERVFAIL and a critical problem for a target that never resolved, and never a denial', async () => {
  setName('typo.example.net', []);
  await run('ns1', `records set a.b.${zone} ALIAS typo.example.net --wait`);
  for (const type of ['A', 'AAAA']) assert.equal(await dig('ns2', `a.b.${zone}`, type), 'SERVFAIL');
  assert((await overwatches.packetOf('ns2', `a.b.${zone}`, 'A')).includes('alias not resolved'));
  assert.equal(await dig('ns2', `b.${zone}`), 'NOERROR');
  const exported = await attempt('ns2', `zones export ${zone}`);
  assert.equal(exported.code, 6);
  assert.match(exported.stdout, /ALIAS of typo\.example\.net\., and has no address/);
  await world.pass(1_000);
  assert.deepEqual(await problemsOf('ns2'), ['critical']);
  await run('ns1', `records remove a.b.${zone} ALIAS --wait`);
  assert.deepEqual([await dig('ns2', `a.b.${zone}`), await problemsOf('ns2')], ['NXDOMAIN', []]);
});

test('warns of a mistyped target, and keeps the earlier addresses, also after a restart', async () => {
  const warning = /alias of typo\.example\.net, which this overwatch cannot resolve: NXDOMAIN; .* keeps its present addresses/;
  assert.match((await attempt('ns1', `records set new.${zone} ALIAS typo.example.net`)).stderr, /the alias gets SERVFAIL/);
  for (const flag of ['--dry-run', '--wait']) {
    const { code, stdout, stderr } = await attempt('ns1', `records set ${zone} ALIAS typo.example.net ${flag}`);
    assert.match(stderr, warning);
    assert.deepEqual([code, stdout.includes('unchanged')], [0, false], stdout);
  }
  await run('ns1', `records remove new.${zone} ALIAS --wait`);
  await stop('ns2');
  await start('ns2');
  await untilShown('ns2', 'status', 'the addresses from before the change of the target are in use');
  assert.equal(await dig('ns2', zone), second);
  assert.doesNotMatch((await attempt('ns1', `records set ${zone} ALIAS ${target} --ttl 30 --wait`)).stderr, /cannot resolve/);
});

test('takes the addresses of a peer while its resolver fails, and status --all finds those that it cannot take', async () => {
  const repair = breakResolver({ machine: 'ns2', name: target, isSilent: false });
  setName(target, [first]);
  await world.pass(90_000);
  assert.equal(await dig('ns2', zone), first);
  assert.match(await run('ns1', 'status --all'), /SERVFAIL \(asked 127\.0\.0\.1\); .* addresses from ns[13] are in use/);

  edit('ns1', configFile, /^dns:$/m, '$&\n  alias_networks: [10.0.8.0/24]');
  await run('ns1', 'config reload');
  setName(target, ['10.0.8.1']);
  await world.pass(90_000);
  const { differences } = JSON.parse((await attempt('ns1', 'status --all --json')).stdout);
  const values = differences.find(({ kind, subject }) => kind === 'answer' && subject === zone)?.versions.map(({ value }) => value);
  assert.deepEqual([await dig('ns2', zone), values], [first, [first, '10.0.8.1']]);

  repair();
  setName(target, [second, '2001:db8::2']);
  edit('ns1', configFile, '\n  alias_networks: [10.0.8.0/24]', '');
  await run('ns1', 'config reload');
  await world.pass(90_000);
  assert.deepEqual(await problemsOf('ns2'), []);
});

test('publishes a private address only while dns.alias_networks contains it', async () => {
  setName('db.internal.example.net', ['10.0.9.7']);
  await run('ns1', `records set db.${zone} ALIAS db.internal.example.net`);
  await untilShown('ns1', 'status', 'only private addresses');
  assert.equal(await dig('ns1', `db.${zone}`), 'SERVFAIL');
  edit('ns1', configFile, /^dns:$/m, '$&\n  alias_networks: [10.0.9.0/24]');
  await run('ns1', 'config reload');
  await untilDig('ns1', `db.${zone}`, '10.0.9.7');
  edit('ns1', configFile, '\n  alias_networks: [10.0.9.0/24]', '');
  await run('ns1', 'config reload');
  await world.pass(100);
  assert.equal(await dig('ns1', `db.${zone}`), 'SERVFAIL');
  await run('ns1', `records remove db.${zone} ALIAS`);
});

test('reads a target in its own zones from them, and follows the health of a load-balanced one', async () => {
  for (const name of ['app', 'mail']) setName(`${name}.${zone}`, ['203.0.113.99']);
  const listed = servers.map((address) => ({ service: `app.${zone}`, address }));
  const file = {
    regions: [{ name: 'eu', servers: listed }],
    domains: [{ name: `app.${zone}`, regions: ['eu'], routing_algorithm: 'failover' }],
  };
  write('ns1', 'app.yaml', JSON.stringify(file));
  await run('ns1', 'apply app.yaml');
  await run('ns1', `records set mail.${zone} A 10.0.9.25`);
  await run('ns1', `records set smtp.${zone} ALIAS mail.${zone}`);
  await run('ns1', `records set *.shops.${zone} ALIAS app.${zone}`);
  await untilDig('ns2', `smtp.${zone}`, '10.0.9.25');
  await untilDig('ns2', `one.shops.${zone}`, servers[0]);
  overwatches.fail(servers[0]);
  await untilDig('ns2', `one.shops.${zone}`, servers[1]);
  assert.match((await attempt('ns1', `records remove mail.${zone} A`)).stderr, /smtp\.example\.com is an alias of .* gets SERVFAIL/);
  // As after a move of the target's zone, which another provider then serves.
  await run('ns1', `records remove mail.${zone} A --force --reason moved`);
  await untilDig('ns2', `smtp.${zone}`, '203.0.113.99');
  await run('ns1', `records remove *.shops.${zone} ALIAS`);
  await run('ns1', `domains remove app.${zone} --force --reason test`);
});

test('keeps the last addresses across a crash, and gives SERVFAIL after an hour of NXDOMAIN', async () => {
  await stop('ns2', 'ns3');
  setName(target, []);
  await untilShown('ns1', 'status', `cannot resolve its target ${target}: NXDOMAIN; the last known addresses are in use`);
  const { position } = (await json('ns1', `explain ${zone}`)).answers;
  await world.pass(5_000);
  await kill('ns1');
  await world.pass(55 * 60_000);
  await start('ns1');
  await untilDig('ns1', zone, second);
  await world.pass(2 * 60_000);
  assert.deepEqual([await dig('ns1', zone), await problemsOf('ns1')], [second, ['warning']]);
  await world.pass(5 * 60_000);
  assert.deepEqual([await dig('ns1', zone), await dig('ns1', zone, 'TXT'), await problemsOf('ns1')], ['SERVFAIL', 'hello', ['critical']]);
  assert.match(await run('ns1', `explain ${zone}`), /^example\.com: SERVFAIL/);
  assert.match(await run('ns1', `explain ${zone} --at ${position}`), /IN A 203\.0\.113\.2\n.*NXDOMAIN; the last known/s);

  setName(target, [first]);
  await untilDig('ns1', zone, first);
  assert.deepEqual(await problemsOf('ns1'), []);
});

test('is answered again by an overwatch that has lost its log', async () => {
  await start('ns3');
  await loseData('ns2', 'secrets', 'credentials');
  await start('ns2');
  await untilDig('ns2', zone, first);
});
