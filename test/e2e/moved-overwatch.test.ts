/** Runs the section of `docs/replace-an-overwatch.md` about a new address. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { missing } from '../support/programs.ts';
import { until } from '../support/until.ts';
import { overwatchHosts } from './overwatch-hosts.ts';

const [before, moved] = ['127.0.2.53', '127.0.2.54'];
const addresses = { ns1: before, ns2: '127.0.3.53' };
const hosts = await overwatchHosts(addresses);
const { ask, run, start, stop } = hosts;
after(hosts.end);

test('a peer that was down during the move serves the new address and connects to it', { skip: missing('openssl') }, async () => {
  await run('ns1', 'init', '--zone', 'gslb.example.com', '--address', before);
  await start('ns1');
  await run('ns2', 'join', (await run('ns1', 'invite', 'overwatch')).trim(), '--address', addresses.ns2);
  await start('ns2');
  await until('the join', async () => (await ask('ns1', 'ns2.gslb.example.com')) === addresses.ns2);
  await stop('ns1', 'ns2');

  hosts.move('ns1', moved);
  await start('ns1');
  await start('ns2');

  await until('the connection', async () => /127\.0\.2\.54.* connected /.test(await run('ns2', 'peers', 'list')));
  await until('the record', async () => (await ask('ns2', 'ns1.gslb.example.com')) === moved);
  assert.match(await run('ns1', 'peers', 'list'), / connected /);
});
