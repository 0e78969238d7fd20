/** `add`, `undo` and `remove` with an overwatch whose zone stays at Cloudflare. The tests build on each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changeIn, createCloudflareHosts, initOf } from './cloudflare-hosts.ts';
import { addresses } from './installation.ts';

const [zone, www, address, old] = ['example.com', 'www.example.com', addresses.ns1, '192.0.2.80'];
const tokens: Record<string, object | undefined> = { initial: {} };
const { world, cloudflare, type, json, write, eventually, untilShown } = createCloudflareHosts({ zones: [zone], tokens });

const run = (line: string, code = 0) => type('ns1', line, code);
const recordsOf = (name: string) =>
  cloudflare
    .storedIn(zone)
    .filter((record) => record.name === name)
    .map(({ type, content, proxied, comment }) => [type, content, proxied, comment].join(' '))
    .join();
const has = (name: string, expected: string) => eventually(() => assert.equal(recordsOf(name), expected));
const add = `add http://${www}/ ${address} --failover`;

test('a dry run shows the present records, and a failed trial leaves them', async () => {
  const posts = [www, `shop.${zone}`].map((name) => ({ type: 'A', name, content: old, proxied: true, comment: 'site' }));
  cloudflare.change(zone, { posts });
  await type('ns1', initOf(zone), 0, 'initial');
  assert.match(await run(`${add} --dry-run`), /records of www.example.com at the provider: A 192.0.2.80 \(proxied\) -> managed/);
  const [{ present_records: present }] = (await json('ns1', `${add} --dry-run`)).dry_run;
  assert.deepEqual(present, [{ name: www, type: 'A', content: old, ttl: 1, proxied: true, comment: 'site' }]);
  assert.match(await run(`${add} 192.0.2.81`, 1), /all must pass/);
  assert.match(await run(add.replace(zone, 'example.org'), 1), /is outside example.com/);
  assert.equal(recordsOf(www), `A ${old} true site`);
});

test('add takes the records over, undo restores them if they work, and remove leaves the addresses', async () => {
  const added = await run(add);
  assert.match(added, /A 192.0.2.80 \(proxied\) -> managed/);
  await has(www, `A ${address} true site`);
  const undo = `undo ${changeIn(added)}`;
  assert.match(await run(undo, 1), /0 healthy servers at 192.0.2.80.*connection refused/);
  world.servers.add({ address: old, port: 80 });
  await run(undo);
  await has(www, `A ${old} true site`);

  assert.equal((await json('ns1', add)).present_records[0].content, old);
  await has(www, `A ${address} true site`);
  assert.match(await run(`remove ${www}`), /left as ordinary records/);
  await has(`www._opengslb-a.${zone}`, '');
  assert.equal(recordsOf(www), `A ${address} true site`);
});

test('an applied name gets the records of others with add', async () => {
  const shop = `shop.${zone}`;
  const servers = `[{address: ${address}, port: 80, service: ${shop}}]`;
  write('ns1', 'shop.yaml', `regions: [{name: eu, servers: ${servers}}]\ndomains: [{name: ${shop}, regions: [eu]}]`);
  assert.match(await run('apply shop.yaml', 1), /fails at the DNS provider: shop\.example\.com has no failover/);
  await untilShown('ns1', 'publishers list', `opengslb add ${shop}`);
  await run(`add ${shop}`);
  await has(shop, `A ${address} true site`);
});

test('add says that the provider cannot be read', async () => {
  delete tokens.initial;
  assert.match(await run(add, 1), /cannot be read at the provider.*rejected the token/s);
});
