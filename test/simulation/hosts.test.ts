/** Follows `docs/hosts.md` on two hosts with both families, each with its site and an overwatch, while a client asks both every second. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { lookUp } from '../../src/simulation/world/dns-client.ts';
import { blocksOf, sectionsOf, wordsOf } from './installation.ts';
import { createTestWorld } from './test-world.ts';
import { startReceiver } from './webhook-receiver.ts';

const [a4, a6, b4, b6] = ['192.0.2.10', '2001:db8:1::10', '198.51.100.10', '2001:db8:2::10'];
const [moved, c4, c6, dead] = ['192.0.2.77', '203.0.113.10', '2001:db8:3::10', '192.0.2.99'];
const www = 'www.example.com';

async function install(settings = '', own = { web1: [a4, a6], web2: [b4, b6] }) {
  const world = createTestWorld({ seed: 1, slowdown: 1, commandLine: runCommandLine });
  const addresses = { web1: [a4, a6, moved], web2: [b4, b6], web3: [c4, c6], client: ['203.0.113.200'] };
  const hosts = Object.fromEntries(Object.entries(addresses).map(([name, all]) => [name, world.addMachine({ name, addresses: all })]));
  for (const address of [a4, a6, b4, b6, moved, c4, c6]) world.servers.add({ address, port: 80 });
  let token = '';
  async function attempt(host, line) {
    const result = await hosts[host].run(wordsOf(line.replace('TOKEN', token)));
    if (line.startsWith('invite')) token = result.stdout.trim();
    return { ...result, text: result.stdout + result.stderr };
  }
  async function run(host, line) {
    const { code, text } = await attempt(host, line);
    assert.equal(code, 0, `${line}\n${text}`);
    return text;
  }
  const dig = async (name, type = 'A', at = b4) =>
    (await hosts.client.call((io) => lookUp(io, at, name, type))).addresses.toSorted().join();
  const linesOf = (section) => blocksOf(sectionsOf('docs/hosts.md', section), 'sh').match(/(?<=^opengslb ).*/gm);

  await run('web1', `init --zone example.com --address ${own.web1}`);
  await run('web1', 'invite overwatch');
  await run('web2', `join TOKEN --address ${own.web2}`);
  await world.pass(10_000);
  await run('web2', `add http://${www}/healthz web1 web2 --failover ${settings}`);
  const { url, bodies } = startReceiver(hosts.client);
  await run('web2', `webhooks add ${url}`);
  await world.pass(15_000);
  const sent = bodies.length;

  const answers = new Set<string>();
  hosts.client.start(async (io) => {
    for (let second = 0; second < 1_000; second += 1) {
      const lookups = await Promise.all([a4, b4].flatMap((at) => ['A', 'AAAA'].map((type) => lookUp(io, at, www, type))));
      for (const { rcode, addresses: found } of lookups) if (rcode !== undefined) answers.add(found.join() || 'empty');
      await io.time.sleep(250);
    }
  });
  /** All answers since the last call. */
  async function seen(ms = 10_000) {
    await world.pass(ms);
    const all = [...answers].sort();
    answers.clear();
    return all;
  }
  const restart = (host) => hosts[host].call((io) => io.systemd.systemctl(['restart', 'opengslb-overwatch']));
  const listed = async (host) => JSON.parse((await attempt(host, 'hosts list --json')).stdout).hosts;
  return { world, hosts, attempt, run, dig, linesOf, seen, restart, listed, messages: () => bodies.slice(sent) };
}

test('calls the region of a host by the name of the host, except in JSON and in files', async () => {
  const { run, attempt, seen } = await install();
  const [first, second] = ['site-192-0-2-10', 'site-198-51-100-10'];
  await run('web1', `names set ${www} regions=web2,WEB1`);
  await seen();
  assert.deepEqual(await seen(1_000), [b4, b6]);
  await run('web1', 'regions set web2 capacity=150%');
  for (const line of [`explain ${www}`, 'servers list --region web2', 'regions list', 'regions show web2', 'names list', 'changes']) {
    const text = await run('web1', line);
    assert.ok(text.includes('web2') && !text.includes('site-'), text);
  }
  assert.match((await attempt('web1', `names set ${www} regions=web3`)).text, /use one of web1, web2/);
  assert.match(await run('web1', `servers list --region ${second}`), /198.51.100.10:80/);
  assert.deepEqual(JSON.parse(await run('web1', `names show ${www} --json`)).domain.regions, [second, first]);
  assert.match(await run('web1', 'config export'), new RegExp(`name: ${second}`));

  await run('web1', `hosts set web1 --address ${moved}`);
  await seen();
  await run('web1', `regions drain web2 --reason test`);
  assert.deepEqual(await seen(1_000).then(() => seen(1_000)), [moved, a6].sort());
  assert.match(await run('web1', 'regions show web1'), /name +web1/);
});

test('lists no region for a host without servers, and uses it again', async () => {
  const { run } = await install();
  const listed = async () => JSON.parse(await run('web1', 'regions list --json')).regions.map(({ name }) => name);
  await run('web1', `remove ${www} web2`);
  assert.deepEqual(await listed(), ['site-192-0-2-10']);
  assert.deepEqual(JSON.parse(await run('web1', 'state --json')).regions, ['site-192-0-2-10']);
  await run('web1', `servers add ${www} ${b4}:80 --region web2`);
  assert.deepEqual(await listed(), ['site-192-0-2-10', 'site-198-51-100-10']);
});

test('tells what is wrong with a field, a record name and a webhook', async () => {
  const { run, attempt } = await install();
  assert.match((await attempt('web1', 'records add example.com MX "70000 mail.example.com"')).text, /preference: expected at most 65535/);
  assert.match(await run('web1', 'records add _dmarc.exmaple.com.example.com TXT x'), /looks like a slip.*write _dmarc.example.com/s);
  assert.doesNotMatch(await run('web1', 'records add _dmarc.shop.eu.example.com TXT x'), /slip/);
  await attempt('web1', `webhooks add http://${dead}/chat --name broken`);
  assert.match(await run('web1', 'webhooks list'), /broken .*test failed: /);
});

test('reboots a host without a message, and names the records that have no substitute', async () => {
  const { world, hosts, run, attempt, linesOf, seen, messages } = await install();
  assert.match(await run('web1', linesOf('List the hosts')[0]), /web1 +192.0.2.10, 2001:db8:1::10 +overwatch +2 healthy +www.example.com/);
  const [drain, undrain] = linesOf('Reboot a host');
  assert.match(await run('web1', drain), /^safe to stop web1/m);
  await seen(0);
  const startSite = world.servers.disturb(
    [a4, a6].map((address) => ({ address, port: 80 })),
    { kind: 'down' },
  );
  hosts.web1.cutPower();
  await world.pass(60_000);
  hosts.web1.boot();
  assert.deepEqual(await seen(), [b4, b6]);
  startSite();
  const startIpv6 = world.servers.disturb([{ address: a6, port: 80 }], { kind: 'down' });
  assert.match((await attempt('web1', 'undrain web1 --wait --timeout 20s')).text, /1 server of web1 do not pass yet, so it stays drained/);
  startIpv6();
  await run('web1', undrain);
  assert(!(await seen()).includes('empty'));
  assert.deepEqual(await seen(), [a4, a6]);
  assert.deepEqual(messages(), []);

  await run('web1', `records add mail.example.com A ${a4}`);
  assert.match(await run('web2', drain), /^drained web1; these static records have no substitute, .*: mail.example.com$/m);
  assert.equal((await attempt('web2', `drain ${a4} --reason x --wait`)).code, 1);
});

test('undrain HOST ends each drain of that host, and none of another host', async () => {
  const { run, attempt, seen } = await install();
  const region = JSON.parse(await run('web1', `servers list --json`)).servers.find(({ address }) => address === a4).region;
  await run('web1', 'add http://shop.example.com/ web1 web2');
  await seen();
  await run('web1', `drain web2 --name shop.example.com --reason x --force`);
  for (const target of [region, `${region} --name ${www}`, a4, `${a6} --name ${www}`, `${www} ${a4}`])
    await run('web1', `drain ${target} --reason x --force`);
  await run('web2', 'undrain web1');
  await seen();
  assert.deepEqual(await seen(), [a4, a6]);
  assert.match((await attempt('web1', 'status')).text, /web2 .* shop.example.com/);
});

test('the commands for one server take its address without the port', async () => {
  const { run, attempt, dig, seen } = await install();
  await run('web1', `add http://shop.example.com/ ${a4} ${b4}`);
  await run('web1', `servers set shop.example.com ${a4} --weight 0`);
  await seen();
  assert.equal(await dig('shop.example.com'), b4);
  const { region } = JSON.parse(await run('web1', 'servers list --json')).servers.find(({ address }) => address === a4);
  await run('web1', `servers add shop.example.com ${moved} --region ${region}`);
  await seen();
  await run('web1', 'servers remove shop.example.com web2');
  assert.equal(await dig('shop.example.com'), moved);
  assert.match((await attempt('web1', `servers set ${www} web1 --weight 5`)).text, /web1 has several servers.*192.0.2.10:80, \[2001/s);
});

test('calls no address safe to stop while clients get the other family of its host', async () => {
  const { run } = await install();
  await run('web1', `add http://shop.example.com/ web1 web2`);
  const rest = /clients still get 2001:db8:1::10 of host web1, so run "opengslb drain web1 /;
  assert.match(await run('web1', `drain ${a4} --reason x`), rest);
  const waited = await run('web1', `drain ${a4} --reason x --wait`);
  assert.match(waited, rest);
  assert.doesNotMatch(waited, /^safe to stop/m);
  assert.match(await run('web1', `drain ${a6} --reason x --wait`), /^safe to stop/m);
  await run('web1', 'undrain web1');
  assert.doesNotMatch(await run('web1', 'status'), /drain/);
});

for (const settings of ['', 'failback=manual'])
  test(`renumbers the primary in one change that undo reverts ${settings}`, async () => {
    const { world, run, attempt, dig, linesOf, seen, restart, listed, messages } = await install(settings);
    await run('web1', `records add mail.example.com A ${a4}`);
    await run('web1', `records add example.com TXT "v=spf1 ip4:${settings === '' ? a4 : '192.0.2.0/28'} -all"`);
    const failed = await attempt('web2', `hosts set web1 --address ${dead}`);
    assert.match(failed.text, /would have 0 healthy servers at 192.0.2.99/);
    assert.equal(failed.code, 1);
    const [preview, set] = linesOf('Give a host a new address');
    assert.match(await run('web2', preview), /web1: 192.0.2.10 -> 192.0.2.77\n.*::10 +192.0.2.77 \| 2001:db8:1::10\n/s);
    assert.deepEqual(await seen(), [a4, a6]);

    const output = await run('web2', set);
    assert.doesNotMatch(output, /the primary of/);
    assert.match(output, /name the old address in their text.*example.com TXT/);
    assert.match(output, /two days after the registrar. Without the old address, stop or move no other nameserver in that time/);
    assert.match(output, /glue of ns1.example.com to 192.0.2.77 and 2001:db8:1::10/);
    assert.deepEqual(await seen(), [a4, moved, a6]);
    assert.deepEqual([await dig(www), await dig('mail.example.com'), await dig('ns1.example.com')], [moved, moved, `${a4},${moved}`]);
    await run('web1', 'undo');
    assert.deepEqual(
      (await seen()).filter((answer) => answer !== moved),
      [a4, a6],
    );
    assert.deepEqual([await dig(www), await dig('mail.example.com'), await dig('ns1.example.com')], [a4, a4, a4]);

    await run('web2', set);
    assert.match(await run('web2', 'hosts list'), /the overwatch of web1 still has its old address/);
    await run('web1', /On web1, run "opengslb (.*?)"/.exec(output)[1]);
    await restart('web1');
    await world.pass(60_000);
    assert.deepEqual((await seen()).includes(b4), false);
    assert.equal(await dig('ns1.example.com'), moved);
    assert.deepEqual((await listed('web2'))[0].overwatch, { addresses: [moved, a6], moves_to: null });
    assert.deepEqual(messages(), []);
  });

test('keeps a renumbered host drained, and still tries its new address', async () => {
  const { run, attempt, seen } = await install();
  await run('web1', 'drain web1 --reason work');
  await seen();
  assert.equal((await attempt('web2', `hosts set web1 --address ${dead}`)).code, 1);
  await run('web2', `hosts set web1 --address ${moved}`);
  assert.deepEqual(await seen(90_000), [b4, b6]);
  await run('web2', 'undrain web1');
  await seen();
  assert.deepEqual(await seen(), [moved, a6]);
  assert.doesNotMatch(await run('web2', 'status'), /drain/);
});

test('drains the old address of a host too while it is still answered', async () => {
  const { run, seen } = await install('failback=manual');
  await run('web2', `hosts set web1 --address ${dead} --force --reason x`);
  assert.deepEqual(await seen(), [a4, a6]);
  assert.match(await run('web2', `drain ${a6} --reason x --wait`), /clients still get .*192.0.2.10.* of host web1/);
  assert.match(await run('web2', 'drain web1 --reason x --wait'), /^safe to stop web1/m);
  await seen(0);
  assert.deepEqual(await seen(), [b4, b6]);
  await run('web2', 'undrain web1');
  assert.doesNotMatch(await run('web2', 'status'), /drain/);
});

test('rejects the undo of a new address when the old one is dead', async () => {
  const { world, run, attempt } = await install();
  await run('web2', `hosts set web1 --address ${moved}`);
  world.servers.disturb([{ address: a4, port: 80 }], { kind: 'down' });
  const { code, text } = await attempt('web2', 'undo');
  assert.match(text, /would have 0 healthy servers at 192.0.2.10/);
  assert.equal(code, 1);
  await run('web2', 'undo --force --reason x');
});

test('adds IPv6 to the servers of a host', async () => {
  const { run, dig, seen } = await install('', { web1: [a4], web2: [b4] });
  assert.match(await run('web2', `hosts set web1 --address ${a6}`), /config set-address 192.0.2.10 192.0.2.10,2001:db8:1::10/);
  await seen();
  assert.deepEqual([await dig(www), await dig(www, 'AAAA'), await dig('ns1.example.com', 'AAAA')], [a4, a6, '']);
});

test('replaces a machine by the printed steps', async () => {
  const { world, hosts, run, dig, linesOf, seen, listed, messages } = await install();
  const output = await run('web1', linesOf('Replace a machine')[0]);
  const [, invite, join] = /run "opengslb (invite.*?)".* run: opengslb (join.*)/.exec(output);
  assert.match(output, /On the old machine, run "systemctl disable --now .*Stop or move no other nameserver in that time/s);
  await run('web1', invite);
  await run('web3', join);
  await world.pass(40_000);
  hosts.web2.cutPower();
  await world.pass(40_000);
  assert.deepEqual(
    (await listed('web1')).map(({ name, addresses }) => `${name} ${addresses}`),
    [`web1 ${a4},${a6}`, `web3 ${c4},${c6}`],
  );
  assert.equal(await dig('ns2.example.com', 'A', a4), c4);
  assert.deepEqual(messages(), []);
  await run('web3', 'drain web1 --reason test');
  await seen();
  assert.deepEqual(await seen(), [c6, c4]);
});

test('rejects a change that loses a family or a server, and names the nearest host', async () => {
  const { attempt, run, seen } = await install();
  for (const [line, expected, exitCode = 1] of [
    [`hosts replace web1 ${c4}`, /www.example.com loses IPv6/],
    [`hosts set web1 --address ${b4}`, /web2 has that address/],
    ['hosts replace web1 web2', /web2 is a server of www.example.com already/],
    [`hosts set web1 --address ${c4},${moved}`, /at most one IPv4/],
    [`hosts set wbe1 --address ${moved}`, /there is no host wbe1; the nearest is web1/],
    [`add ${www} wbe2`, /there is no host wbe2; the nearest is web2/, 2],
    [`drain ${www} wbe2 --reason x`, /there is no host wbe2/, 2],
    ['drain wbe1 --reason x', /the nearest is web1/],
  ] as const) {
    const { code, text } = await attempt('web1', line);
    assert.match(text, expected);
    assert.equal(code, exitCode, line);
  }
  assert.deepEqual(await seen(), [a4, a6]);
  await run('web1', `remove ${www} web1`);
  assert(!(await seen()).includes('empty'));
  assert.deepEqual(await seen(), [b4, b6]);
  await run('web1', 'undo');
  assert.deepEqual((await seen()).includes('empty'), false);
});

test('puts the addresses of one host into one region, also if spaces separate them', async () => {
  const { run, dig, world } = await install();
  await run('web1', `remove ${www} --force --reason x`);
  await run('web1', `add http://shop.example.com/ ${a4} ${a6} ${b4} ${b6} --failover`);
  await world.pass(5_000);
  assert.deepEqual([await dig('shop.example.com'), await dig('shop.example.com', 'AAAA')], [a4, a6]);
});

test('shows the host before its addresses', async () => {
  const { run, world, seen } = await install();
  const has = async (line, ...parts) => {
    const text = await run('web1', line);
    for (const part of parts) assert.ok(text.includes(part), `${part}\n${text}`);
    return text;
  };
  const [web1, web2] = [`web1 (${a4}) | web1 (${a6})`, `web2 (${b4}) | web2 (${b6})`];
  await has('status', web1);
  await has('servers list', `web2 ([${b6}]:80)`);
  await has(`add ${www} ${c4}`, `\nweb1 (${a4}:80) `, `\n${c4}:80 `, `get ${web1}`);
  await has(`remove ${www} ${c4}`, `\nweb2 (${b4}:80) `);
  assert.doesNotMatch(await run('web1', 'servers list --json'), /web1 \(/);
  await run('web1', `drain web1 --reason "${a4} is old"`);
  assert.equal((await has('status', `\nweb1 (${a4}, ${a6}) `, web2)).split(`  ${a4} is old`).length, 2);
  await has(`explain ${www}`, `: ${web2}`, `\nweb1 (${a6}) `, `\nweb1 (${a4}:80): draining`);
  await has('events changes', `${web1} -> ${web2}`, `web1 (${a4})`);
  await run('web1', 'undrain web1');
  await seen();

  await run('web1', `hosts set web2 --address ${moved}`);
  world.servers.disturb([{ address: moved, port: 80 }], { kind: 'down' });
  await seen(30_000);
  await has('events changes', `server web2 (${moved}:80) of ${www} failed`);
  await has(`explain ${www} --at 35s`, `\nweb1 (${a4}) `, `\n${b6} `);
  await has(`state --name ${www} --at 35s`, `\nweb1 (${a4}:80) `, `\n[${b6}]:80 `);
});

test('takes a host in failover, shift, overrides, the drain of one name, and records', async () => {
  const { run, attempt, dig, seen } = await install('failback=manual');
  const answers = async () => (await seen(2_000)) && seen(2_000);
  await run('web1', `failover ${www} --to web2 --wait`);
  assert.deepEqual(await answers(), [b4, b6]);
  assert.match((await attempt('web1', `shift ${www} --to web2 --percent 100 --reason x`)).text, /one primary.*opengslb failover/s);
  await run('web1', `names set ${www} failback=auto`);
  assert.match(await run('web1', `shift ${www} --to web1 --percent 100 --reason x`), /to region web1/);
  assert.deepEqual(await answers(), [a4, a6]);
  await run('web1', `shift ${www} --end`);
  await run('web1', `drain ${www} web1 --reason x`);
  assert.match(await run('web1', 'status'), new RegExp(`web1 \\(${a4}, ${a6}\\) +${www}`));
  await run('web1', `drain ${www} web1 --end`);
  assert.doesNotMatch(await run('web1', 'status'), /drained/);

  for (const line of ['set NAME web1 down --reason x', 'clear NAME web1']) {
    const { code, text } = await attempt('web1', `overrides ${line.replace('NAME', www)}`);
    const commands = text.match(/(?<="opengslb )[^"]*/g);
    assert.deepEqual([code, commands.length], [2, 2], text);
    for (const command of commands) await run('web1', command);
  }
  await run('web1', `overrides set ${www} ${a6} down --reason x`);
  await run('web1', `overrides clear ${www} web1`);
  assert.match(await run('web1', 'overrides list'), /no overrides/);
  assert.equal((await attempt('web1', `overrides set ${www} web9 down --reason x`)).code, 2);

  await run('web1', `add http://shop.example.com/ eu=web1,web2`);
  assert.match((await attempt('web1', 'shift shop.example.com --to web1 --percent 5 --reason x')).text, /no region of their own.*--to eu/s);
  await run('web1', 'records add mail.example.com A web1');
  await run('web1', 'records set mail.example.com AAAA web1 web2');
  await seen(2_000);
  assert.deepEqual([await dig('mail.example.com'), await dig('mail.example.com', 'AAAA')], [a4, `${a6},${b6}`]);
});

test('keeps a host as its owner has stated it, on both overwatches, whatever a team does to its name', async () => {
  const { world, hosts, run, dig, listed } = await install('', { web1: [a4], web2: [b4] });
  const [shop, region, theirs] = ['shop.example.com', 'site-192-0-2-10', 'fd00:9::66'];
  await run('web1', `add http://${shop}/ web1,${a6} web2 --failover`);
  const { stdout } = await hosts.web1.run(wordsOf(`tokens create team --role operator --names ${shop}`));
  async function team(line) {
    const { code, stderr } = await hosts.web1.run(wordsOf(line), { env: { OPENGSLB_TOKEN: stdout.trim() } });
    assert.equal(code, 0, stderr);
  }
  async function addresses() {
    await world.pass(5_000);
    const [one, other] = [await listed('web1'), await listed('web2')].map((all) => all.map((host) => String(host.addresses)));
    assert.deepEqual(one, other);
    return one;
  }
  await team(`remove ${shop} ${a6} --force --reason x`);
  await team(`add ${shop} ${region}=${theirs} --force --reason x`);
  assert.deepEqual(await addresses(), [`${a4},${a6}`, b4]);
  await run('web2', 'add http://bank.example.com/ web1 web2 --failover');
  await world.pass(10_000);
  assert.equal(await dig('bank.example.com', 'AAAA'), a6);
  await run('web2', 'remove bank.example.com --force --reason x');

  for (const line of [`add http://${shop}:81/ --force --reason x`, `remove ${shop} ${theirs} --force --reason x`]) {
    await run('web2', line);
    assert.deepEqual(await addresses(), [`${a4},${a6}`, b4], line);
    await run('web2', 'undo --force --reason x');
    assert.deepEqual(await addresses(), [`${a4},${a6}`, b4], `undo of ${line}`);
  }
  await run('web2', `hosts replace web1 ${a4} --force --reason x`);
  assert.deepEqual(await addresses(), [a4, b4]);
  assert.match(
    await run('web2', 'drain web1 --reason x --force --json'),
    new RegExp(`"host_addresses":\\s*\\[\\s*"${a4}",\\s*"${theirs}"`),
  );
});

test('takes the name of a host for the host after add has named a region like it', async () => {
  const { world, run, dig } = await install();
  await run('web1', `add http://shop.example.com/ web1=${a4},${a6} web2=${b4},${b6}`);
  await world.pass(10_000);
  await run('web1', `failover ${www} --to web2 --reason x`);
  await world.pass(5_000);
  assert.equal(await dig(www), b4);
  await run('web1', 'drain web2 --reason x');
  await world.pass(5_000);
  assert.deepEqual([await dig(www), await dig(www, 'AAAA'), await dig('shop.example.com')], [a4, a6, a4]);
  await run('web1', 'undrain web2');
  assert.doesNotMatch(await run('web1', 'status'), /drain/);
  await run('web1', 'drain web2 --over 1m --reason x');
  assert.match(await run('web1', 'regions list'), /web2.*drain/);
  await run('web1', 'undrain web2');
  assert.doesNotMatch(await run('web1', 'status'), /drain/);
});

test('warns of a short secret in the URL of a check, without repeating it', async () => {
  const { run } = await install();
  const [warning] = (await run('web1', `add http://${www}/health?token=abc`)).match(/.*every viewer can read.*/);
  assert.doesNotMatch(warning, /abc/);
});

test('names what the drain of a region leaves at the host of the same name', async () => {
  const { world, run } = await install();
  await run('web1', `add http://shop.example.com/ web3=${c4} web1`);
  await run('web1', `add http://blog.example.com/ west=${c4} web1`);
  await world.pass(10_000);
  assert.match(await run('web1', 'drain web3 --reason x'), new RegExp(`of blog.example.com is not draining.*opengslb drain ${c4}`));
});
