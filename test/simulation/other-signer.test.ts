/** The key of another signer on two overwatches: who may set it, what peers serve, and how a rotation goes beside it. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { publicKeyOf } from '../support/given.ts';
import { wordsOf } from './installation.ts';
import { createOverwatches } from './overwatches.ts';
import { createIdentity, overwatchText, peerEntry } from './signed-zones.ts';

const overwatches = createOverwatches();
const { world, hosts, dig, attempt, run, json, start, until, problemsOf } = overwatches;
const both = ['ns1', 'ns2'] as const;
const zone = 'shop.test';
const foreign = publicKeyOf('other');
const setKey = `records set ${zone} DNSKEY "257 3 13 ${foreign}"`;
const statusOf = async (host) => json(host, 'dnssec status');
const stagesOn = async (host) => (await statusOf(host)).keys.map(({ stage }) => stage).join(' ');

/** Both overwatches serve the keys that the command prints, and these. */
async function untilServed(...others: readonly string[]): Promise<void> {
  const own = (await run('ns1', `dnssec dnskey --zone ${zone}`)).match(/(?<=^shop\.test\. 40 IN DNSKEY 257 3 13 )\S{88}$/gm) ?? [];
  assert.notEqual(own.length, 0);
  for (const host of both)
    await until(`the keys on ${host}`, async () => (await dig(host, zone, 'DNSKEY')) === [...own, ...others].sort().join(' '));
}

before(async () => {
  const peers: string[] = [];
  for (const host of both) peers.push(peerEntry(host, await createIdentity(overwatches, host)));
  for (const [index, host] of both.entries()) overwatches.configure(host, overwatchText(host, [zone], [peers[1 - index]]));
  for (const host of both) await start(host);
  await until('the key', async () => /^\S{88}$/.test(await dig('ns2', zone, 'DNSKEY')));
});

test('both overwatches serve the key, and do not report a difference', async () => {
  await run('ns1', setKey);
  await untilServed(foreign);
  await world.pass(10_000);
  assert.ok(!(await problemsOf('ns1')).includes('peer-differs'));
});

test('lets an operator neither remove the key nor undo it', async () => {
  const token = /\S{40,}/.exec(await run('ns1', 'tokens create pipeline --role operator'))?.[0];
  const { id } = (await json('ns1', 'changes')).changes.find((change) => JSON.stringify(change).includes('DNSKEY'));
  for (const line of [`records remove ${zone} DNSKEY`, `undo ${id}`, `${setKey} --dry-run`]) {
    const { stderr } = await hosts.ns1.run(wordsOf(line), { env: { OPENGSLB_TOKEN: token } });
    assert.match(stderr, /role admin required to change record shop\.test DNSKEY/, line);
  }
});

test('warns of another algorithm', async () => {
  const { code, stderr } = await attempt('ns1', `records set ${zone} DNSKEY "256 3 15 ${Buffer.alloc(32).toString('base64')}" --dry-run`);
  assert.match(`${code} ${stderr}`, /^0 .*uses the algorithm 15, and this one 13/s);
});

test('continues a rotation only when an operator confirms it', async () => {
  await run('ns1', `dnssec rotate ${zone}`);
  for (const host of both) await until('the announcement', async () => (await stagesOn(host)) === 'active announced');
  await untilServed(foreign);
  await world.pass(30_000);
  assert.equal((await statusOf('ns1')).zones[0].parent, null, 'the parent was not queried');
  assert.match(await run('ns1', 'dnssec status'), / {2}the zone has another signer: let it publish key \d+/);
  assert.equal(await dig('ns2', zone, 'CDS'), 'NOERROR');
  await run('ns1', `dnssec ds-seen ${zone} --ds-ttl 5s`);
  for (const host of both) await until('the new key', async () => (await stagesOn(host)) === 'retiring active');
  await untilServed(foreign);
  await run('ns2', `records remove ${zone} DNSKEY`);
  await untilServed();
  assert.notEqual(await dig('ns1', zone, 'CDS'), 'NOERROR');
});
