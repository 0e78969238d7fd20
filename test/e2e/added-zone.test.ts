/** A zone that is added at run time, on overwatches of `init` and `join`. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { parse } from 'yaml';
import { until } from '../support/until.ts';
import { overwatchHosts } from './overwatch-hosts.ts';

const addresses = { ns1: '127.0.2.53', ns2: '127.0.3.53', ns3: '127.0.4.53' };
const { ask, at, on, run, start, stop, end } = await overwatchHosts(addresses);
const zone = 'example.org';
after(end);

async function join(host) {
  const output = await run(host, 'join', (await run('ns1', 'invite', 'overwatch')).trim(), '--address', addresses[host]);
  await start(host);
  await until('the join', async () => (await ask('ns1', `${host}.gslb.example.com`)) === addresses[host]);
  return output;
}

test('an added zone has one key on all overwatches, also after a removal, a restart and a join', async () => {
  await run('ns1', 'init', '--zone', 'gslb.example.com', '--address', addresses.ns1);
  await start('ns1');
  await join('ns2');
  assert.match(
    await run('ns2', 'zones', 'add', zone, '--wait'),
    /IN NS ns2\.example\.org\.\n +ns2\.example\.org\. 3600 IN A 127\.0\.3\.53\n.*dnssec ds/,
  );
  await until('the key', async () => /^\S{88}$/.test(await ask('ns1', zone, 'DNSKEY')));
  const key = await ask('ns1', zone, 'DNSKEY');
  const hasKey = (host) => until(`the key on ${host}`, async () => (await ask(host, zone, 'DNSKEY')) === key);
  await hasKey('ns2');

  await run('ns1', 'zones', 'remove', zone, '--wait');
  assert.equal(await ask('ns2', zone, 'DNSKEY'), 'REFUSED');
  await stop('ns2');
  await start('ns2');
  await run('ns1', 'undo');
  await hasKey('ns2');
  await run('ns1', 'records', 'set', `www.${zone}`, 'A', '127.0.0.9', '--wait');
  await stop('ns2');
  await start('ns2');
  assert.match(await join('ns3'), /ns3\.example\.org\. 3600 IN A 127\.0\.4\.53/);
  for (const host of ['ns1', 'ns2', 'ns3']) {
    await hasKey(host);
    await until('the record', async () => (await ask(host, `www.${zone}`)) === '127.0.0.9');
  }
});

test('does not show a zone as signed while the overwatch that creates keys is down', async () => {
  await stop('ns1');
  assert.match((await on('ns2').run('zones', 'add', 'example.net')).stderr, /example\.net gets SERVFAIL until/);
  assert.match(await run('ns2', 'zones', 'list'), /example\.net .* no key yet/);
  await start('ns1');
  await until('the key', async () => !(await run('ns2', 'zones', 'list')).includes('no key yet'), { pause: 200 });
});

test('keeps a zone on the peers of a node whose file gains and loses it', async () => {
  const path = at('ns2', 'node.yaml');
  const file = parse(readFileSync(path, 'utf8'));
  for (const zones of [[...file.dns.zones, 'example.net'], file.dns.zones]) {
    writeFileSync(path, JSON.stringify({ ...file, dns: { ...file.dns, zones } }));
    await run('ns2', 'config', 'reload');
  }
  const syncedAt = async () => JSON.parse(await run('ns1', 'peers', 'list', '--json')).peers.find(({ name }) => name === 'ns2').synced_at;
  const before = await syncedAt();
  await until('a comparison', async () => (await syncedAt()) !== before, { pause: 200 });
  assert.match(await ask('ns1', 'example.net', 'DNSKEY'), /^\S{88}$/);
});
