/** Zones that are added to two overwatches whose first zone stays at Cloudflare. The tests build on each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse, stringify } from 'yaml';
import { changeIn, createCloudflareHosts, initOf } from './cloudflare-hosts.ts';
import { addresses, type HostName } from './installation.ts';
import { configFile, dataFolder } from './operator.ts';

const [first, second, shop, old] = ['example.com', 'example.org', 'shop.example.org', '192.0.2.80'];
const nested = `eu.${first}`;
const tokens: Record<string, { zones?: readonly string[] } | undefined> = { narrow: { zones: [first] }, initial: {}, later: {}, last: {} };
const { world, cloudflare, type, run, attempt, invite, start, stop, edit, write, filesOf, eventually, untilShown } = createCloudflareHosts({
  zones: [first, second, nested],
  tokens,
});

const has = (zone: string, record: string) => eventually(() => assert(cloudflare.recordsOf(zone).includes(record), record));
const add = (name: string) => `add http://${name}/ ${addresses.ns1} ${addresses.ns2} --failover`;
const hasSecond = async (host: HostName) => (await attempt(host, 'publishers list')).stdout.includes(`cloudflare ${second}`);
const untilSecond = (host: HostName, isThere: boolean) => eventually(async () => assert.equal(await hasSecond(host), isThere));

test('a name outside the zones is told the command, which tries the zone first', async () => {
  cloudflare.change(second, { posts: [{ type: 'A', name: shop, content: old }] });
  await type('ns1', initOf(first), 0, 'initial');
  assert.match(await type('ns1', add(shop), 1), /is outside example\.com.*opengslb zones add/s);
  for (const flag of ['', ' --dry-run'])
    assert.match(await type('ns1', `zones add example.net${flag}`, 1), /example\.net is not added: .*access to no zone example\.net/);
  assert.match(await type('ns1', `zones add ${second} --shared-nameservers`, 1), /keeps the nameservers of its provider/);
  await type('ns1', `zones add ${second} --dry-run`);
  assert.deepEqual(cloudflare.recordsOf(second), [`${shop} A ${old}`]);
  assert.equal(await hasSecond('ns1'), false);
});

test('an added zone gets its own names, and the first one keeps its own', async () => {
  assert.doesNotMatch(await type('ns1', `zones add ${second}`), /parent|nameserver|SERVFAIL/);
  assert.match(await type('ns1', `zones add ${second}`), /already added/);
  await type('ns1', add(`www.${first}`));
  await type('ns1', add(shop));
  await has(first, `www.${first} A ${addresses.ns1}`);
  await has(second, `${shop} A ${addresses.ns1}`);
  assert.match(await run('ns1', `explain ${shop} --json`), /"publisher": ?"cloudflare example\.org"/);
  assert.doesNotMatch(cloudflare.recordsOf(first).join(), /shop/);
  assert.match(await type('ns1', `zones remove ${second}`, 1), /it still has shop\.example\.org/);
});

test('a name goes to its standby when the site fails, and back when it works', async () => {
  const repair = world.servers.disturb([{ address: addresses.ns1, port: 80 }], { kind: 'down' });
  await has(second, `${shop} A ${addresses.ns2}`);
  repair();
  await has(first, `www.${first} A ${addresses.ns1}`);
  await has(second, `${shop} A ${addresses.ns1}`);
});

test('a zone below another one gets its names alone, and both commands have an undo', async () => {
  const changes = [await type('ns1', `zones add ${nested}`), await type('ns1', add(`www.${nested}`))].map(changeIn);
  await has(nested, `www.${nested} A ${addresses.ns1}`);
  await type('ns1', 'publishers diff');
  assert.doesNotMatch(cloudflare.recordsOf(first).join(), /www\.eu/);
  for (const change of changes.toReversed()) await type('ns1', `undo ${change} --force --reason test`);
  assert.doesNotMatch(cloudflare.recordsOf(nested).join(), /www/);
  assert.doesNotMatch(await type('ns1', 'publishers list'), /eu\.example/);
});

test('a new token must change every zone', async () => {
  assert.match(
    await type('ns1', 'publishers set-token', 1, 'narrow'),
    /the present token stays, because the new one fails in example\.org/,
  );
  await type('ns1', 'publishers set-token', 0, 'later');
  tokens.initial = undefined;
});

test('an overwatch that joins tries the zone, and writes its failover', async () => {
  const token = await invite();
  tokens.later = tokens.narrow;
  assert.match(await type('ns2', `join ${token} --address ${addresses.ns2} --no-start`), /cannot change the zone.*no zone example\.org/);
  tokens.later = {};
  await start('ns2');
  await untilSecond('ns2', true);
  await stop('ns1');
  await type('ns2', `failover ${shop} --to ${addresses.ns2} --for 1h`);
  await has(second, `${shop} A ${addresses.ns2}`);
});

test('the zone survives a restart, also with a file that has begun to list it', async () => {
  edit('ns1', configFile, /zones:\s+(?:- example\.com|\[ ?example\.com ?\])/, `zones: [${first}, ${second}]`);
  assert.match(await type('ns1', `config validate ${configFile}`), /opengslb zones add example\.org/);
  await start('ns1');
  assert.ok(await hasSecond('ns1'));
});

test('a removal waits until the records are given back, and has an undo', async () => {
  await stop('ns1');
  await untilShown('ns2', 'publishers list', 'writer: ns2');
  tokens.later = undefined;
  assert.match(await type('ns2', `remove ${shop}`, 1), /fails at the DNS provider.*rejected the token/);
  assert.match(await type('ns2', `zones remove ${second}`, 1), /shop\.example\.org at the provider are not given back yet/);
  await type('ns2', 'publishers set-token', 0, 'last');
  const removal = changeIn(await type('ns2', `zones remove ${second}`));
  const left = cloudflare.recordsOf(second).filter((record) => !record.includes('_opengslb-writer'));
  assert.deepEqual(left, [`${shop} A ${addresses.ns2}`]);
  await start('ns1');
  await untilSecond('ns1', false);
  await type('ns2', `undo ${removal}`);
  for (const host of ['ns1', 'ns2'] as const) await untilSecond(host, true);
});

test('an overwatch that becomes a nameserver keeps the added zone, and writes it with an entry of its own', async () => {
  await type('ns2', add(shop));
  await has(second, `${shop} A ${addresses.ns1}`);
  await stop('ns2');
  write('ns2', `${dataFolder}/credentials/provider.token`, 'last');
  const file = parse(filesOf('ns2').readFileSync(configFile, 'utf8'));
  Object.assign(file.overwatch, { zone_at_provider: false, dnssec: { bootstrap: true } });
  file.publishers.cloudflare.push({ ...file.publishers.cloudflare[0], zone: second });
  write('ns2', configFile, stringify(file));
  await start('ns2');
  await stop('ns1');
  assert.match(await type('ns2', 'zones list'), /example\.org/);
  await type('ns2', `failover ${shop} --to ${addresses.ns2} --for 1h`);
  await has(second, `${shop} A ${addresses.ns2}`);
});
