/** The usual user has two hosts and a chat. The primary loses power, so its overwatch has no record of the incident. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses } from './installation.ts';
import { createOperator } from './operator.ts';
import { startReceiver } from './webhook-receiver.ts';

const www = 'www.example.com';
const both = ['ns1', 'ns2'] as const;

test('the recovery, the timeline, `uptime` and the public page have one price, also after restarts', async () => {
  const { world, hosts, run, json, attempt, request, start, stop } = createOperator(1);
  for (const host of both) world.servers.add({ address: addresses[host], port: 80 });
  await run('ns1', `init --zone example.com --address ${addresses.ns1}`);
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  await run('ns1', `add http://${www}/healthz ${addresses.ns1} ${addresses.ns2} --failover`);
  await run('ns1', `names set ${www} public=true`);
  await run('ns1', 'status-page on');
  const { url, bodies } = startReceiver(hosts.client);
  await run('ns1', `webhooks add ${url} --template slack`);
  await world.pass(60_000);
  assert.match(await run('ns1', 'uptime'), /www.example.com +100 % .*no incidents.*is estimated/s);
  assert.match(await run('ns1', 'uptime --until 2099-01-01'), /www.example.com +100 % +-\n/);
  const typo = await attempt('ns1', 'uptime ww.example.com');
  assert.match(typo.stderr, /there is no record of ww.example.com in this period/);

  hosts.ns1.cutPower();
  await world.pass(120_000);
  hosts.ns1.boot();
  await world.pass(120_000);
  const recovery = JSON.parse(bodies.at(-1)).text;
  const [price = '', seconds] = /Visitors had errors for about (\d+) s/.exec(recovery) ?? assert.fail(recovery);
  // Three checks time out in 12 s. The answer has had the short TTL for 8 s then, so caches keep it for 9 s instead of half of 30 s.
  assert(Number(seconds) >= 19 && Number(seconds) <= 23, recovery);
  assert.match(recovery, /Visitors are served\. Visitors had errors for about \d+ s\. Nothing needs to be done\. \(reported by ns1\)/);

  for (const host of both) {
    await stop(host);
    await start(host);
  }
  await world.pass(130_000);
  for (const host of both) {
    assert(String(await run(host, 'events changes')).includes(`${www}: ${price}\n`));
    assert.equal(String(await run(host, 'uptime')).split(price).length, 2);
    const [{ served_share: share, known_seconds: known }] = (await json(host, 'uptime')).services;
    assert(Math.abs((1 - share) * known - Number(seconds)) < 1);
    const { body } = await request(host, `http://${addresses[host]}:8082/`);
    assert(Math.abs(Number(/([\d.]+) % uptime/.exec(body)?.[1]) - 100 * share) < 1, body);
  }

  await stop(...both);
  await world.pass(600_000);
  for (const host of both) await start(host);
  await world.pass(130_000);
  assert.match(
    (await request('ns1', `http://${addresses.ns1}:8082/`)).body,
    /<line class="down".* 4\d\.\d+ % uptime/s,
    'the stop of both is an outage',
  );

  // Without its peer, the primary knows nothing about the time in which it was off.
  await stop(...both);
  await start('ns1');
  const { stdout, stderr } = await attempt('ns1', 'uptime');
  assert.match(stderr, /ns2 has not responded with its whole record/);
  assert.match(stdout, /unknown\n.* 3\d\.\d+ % to 100 % +1[2-4] min\n/s);
});
