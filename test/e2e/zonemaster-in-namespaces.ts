/**
 * Runs Zonemaster against two peered overwatches, below a signed parent and a private root, before and during a key rotation, and prints
 * its messages as lines of JSON. Requires `inOwnNetwork`.
 */
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { startParentZone } from '../support/parent-zone.ts';
import { until } from '../support/until.ts';
import { configurePeers } from '../world/peered.ts';
import { addressesOf, observerAddress, parentServer, rootServer, sites, www, zone } from '../world/sites.ts';
import { buildNetwork } from './network-namespaces.ts';

/** Exists only in this network. */
const folder = '/run/zonemaster';
const [{ overwatch: first }, { overwatch: second }] = sites;
const output = async (command: string, ...words: readonly string[]) => (await promisify(execFile)(command, words)).stdout;

await buildNetwork(observerAddress, [first, second, rootServer, parentServer]);
const peers = await configurePeers(folder, [first, second], [www], {
  dnskey_ttl: '1s',
  parent_interval: '1s',
  key_sync: { poll_interval: '1s', timeout: '2s' },
  parents: [{ zone: 'world', servers: [parentServer.address] }],
});
// One after the other, so that each begins with another serial.
await peers.start(first);
await peers.start(second);
await peers.send(second, 'PUT', `/overrides/${www}/10.30.0.1`, { action: 'drain', reason: 'maintenance' });

const dataOf = (record: string) => record.trim().replace(/^.* DS /, '');
const times = { ttlSeconds: 3_600, dsTtlSeconds: 3_600 };
const nameservers = { ns1: addressesOf(first), ns2: addressesOf(second) };
const parent = await startParentZone(
  { ...times, folder: join(folder, 'parent'), zone: 'world', children: [zone], nameservers, machine: parentServer },
  { [zone]: [dataOf(await peers.run(first, 'dnssec', 'ds', '--zone', zone))] },
);
await startParentZone(
  {
    ...times,
    folder: join(folder, 'root'),
    zone: '.',
    children: ['world'],
    nameservers: { ns: [parentServer.address] },
    machine: rootServer,
  },
  { world: [dataOf(parent.anchor)] },
);
for (const { address } of [first, second, rootServer, parentServer]) {
  const ask = () => output('dig', '+tries=1', '+time=1', `@${address}`, zone, 'SOA').catch(() => '');
  await until(`${address} answers`, async () => (await ask()).includes('status: NOERROR'));
}

const [hints, profile] = [join(folder, 'root.hints'), join(folder, 'profile.json')];
await writeFile(hints, `. 3600 IN NS ns.\nns. 3600 IN A ${rootServer.address}\n`);
// Instead of the public services that map addresses to autonomous systems.
await writeFile(profile, JSON.stringify({ asn_db: { style: 'cymru', sources: { cymru: ['asn.world'] } }, asnroots: ['asn.world'] }));
const zonemaster = () => output('zonemaster-cli', '--hints', hints, '--profile', profile, '--level', 'INFO', '--json-stream', zone);
const before = await zonemaster();
await peers.run(first, 'dnssec', 'rotate', zone);
for (const { address } of [first, second]) {
  await until(`${address} has a CDS record`, async () => (await output('dig', '+short', `@${address}`, zone, 'CDS')) !== '');
}
const messages = before + (await zonemaster());
// Remaining processes end with the first process of their namespace, which is this one.
process.stdout.write(messages, () => process.exit(0));
