/** Two overwatches that poll for keys every two minutes still take each step of a rotation together. Each test continues the previous one. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { createOperator, dataFolder } from './operator.ts';
import { createIdentity, overwatchText, peerEntry } from './signed-zones.ts';

const [zone, sold] = ['shared.test', 'sold.test'];
const members = ['ns1', 'ns2'] as const;
type Host = (typeof members)[number];
const operator = createOperator(1);
const { world, run, api, start, kill, configure, eventually, filesOf, problemsOf } = operator;
const peers: string[] = [];

const write = (host: Host, zones: readonly string[]) =>
  configure(host, overwatchText(host, zones, peers).replace('poll_interval: 10s', 'poll_interval: 2m'));
const stagesOf = async (host: Host) => (await api(host, `/dnssec/keys?zone=${zone}`)).body.keys.map(({ stage }) => stage).join();
const reach = (stages: string, hosts: readonly Host[], withinMs: number) =>
  eventually(async () => {
    for (const host of hosts) assert.equal(await stagesOf(host), stages, host);
  }, withinMs);
const cut = () => world.network.cut({ from: 'ns1', to: 'ns2' });

before(async () => {
  for (const host of members) peers.push(peerEntry(host, await createIdentity(operator, host)));
  for (const host of members) write(host, [zone, sold]);
  for (const host of members) await start(host);
  await world.pass(10_000);
});

test('gives the peer the new key with the command, and removes it there with an abort', async () => {
  await run('ns1', `dnssec rotate ${zone}`);
  assert.equal(await stagesOf('ns2'), 'active,published');
  assert(!(await problemsOf('ns1')).includes('peer-differs'));
  await run('ns1', `dnssec abort ${zone} --reason mistake`);
  assert.equal(await stagesOf('ns2'), 'active');
  await run('ns2', `dnssec abort ${zone} --reason mistake`);
});

test('keeps an abort that a peer has missed', async () => {
  await run('ns1', `dnssec rotate ${zone}`);
  const heal = cut();
  await run('ns1', `dnssec abort ${zone} --reason mistake`);
  heal();
  await run('ns1', 'dnssec sync');
  assert.equal(await stagesOf('ns1'), 'active');
  await reach('active', members, 15_000);
});

test('deletes the keys of a zone on a peer as soon as that no longer serves it', async () => {
  const hasFile = (host: Host) =>
    filesOf(host)
      .readdirSync(`${dataFolder}/secrets/dnssec`)
      .some((name) => name.startsWith(sold));
  for (const host of members) {
    write(host, [zone]);
    assert.equal((await api(host, '/config/reload?force=true&reason=sold', 'POST')).status, 200);
    if (host === 'ns1') await run(host, `dnssec remove ${sold} --reason sold`);
    await world.pass(1_000);
    assert.deepEqual(members.map(hasFile), [false, host === 'ns1']);
  }
});

test('brings the key back if a peer has seen its DS', async () => {
  await run('ns1', `dnssec rotate ${zone}`);
  await reach('active,announced', ['ns1'], 300_000);
  await reach('active,announced', ['ns2'], 3_000);
  const heal = cut();
  await run('ns2', `dnssec ds-seen ${zone} --ds-ttl 1m`);
  await run('ns1', `dnssec abort ${zone} --reason late --force`);
  heal();
  await reach('active,published', ['ns1'], 15_000);
  assert.equal(await stagesOf('ns2'), 'active,trusted');
});

test('signs with the new key from the start after it has missed the activation, and ends the rotation with its peer', async () => {
  await kill('ns1');
  await reach('retiring,active', ['ns2'], 300_000);
  await start('ns1');
  assert.equal(await stagesOf('ns1'), 'retiring,active');
  await reach('active', ['ns1'], 300_000);
  await reach('active', ['ns2'], 3_000);
});
