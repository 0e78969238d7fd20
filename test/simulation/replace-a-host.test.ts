/** Overwatches with agents: a join, and the lost and the stolen host of `docs/replace-an-overwatch.md`. Each test continues the previous one. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { addresses, service as app, type HostName, sectionsOf, zone } from './installation.ts';
import { createOperator } from './operator.ts';

const section = (title: string) => sectionsOf('docs/replace-an-overwatch.md', title);

const operator = createOperator(1);
const { world, hosts, dig, run, attempt, start, stop, kill, follow, untilDig, untilShown } = operator;
const [api, record] = [`api.${zone}`, `login.${zone}`];
const both = `${addresses.web1} ${addresses.web2}`;
/** Of ns2: that of the manual after the theft, and a later one. */
const [secondAddress, thirdAddress] = ['203.0.113.53', '203.0.113.54'];
let key = '';

async function joinAgent(name: HostName): Promise<void> {
  await run('ns1', `invite agent --service ${app}:80`);
  await run(name, `join TOKEN --address ${addresses[name]}`);
}

/** Leaves a host that is on and empty. */
function loseHost(host: HostName, nextAddress = hosts[host].addresses[0]): void {
  hosts[host].wipe();
  hosts[host].move([nextAddress]);
  hosts[host].boot();
}

/** Until then, it gives the answer of its peer or SERVFAIL. */
async function untilWhole(host: HostName): Promise<void> {
  const expected = [both, '192.0.2.99', key];
  for (const until = world.now() + 120_000; world.now() < until; await world.pass(200)) {
    const found = [await dig(host, app), await dig(host, record), await dig(host, zone, 'DNSKEY')];
    for (const [index, answer] of found.entries())
      assert(answer.includes(expected[index]) || answer === 'SERVFAIL', `${answer} from ${host}`);
    if (!found.includes('SERVFAIL')) return;
  }
  assert.fail(`${host} is not whole`);
}

before(async () => {
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1} --server-network 192.0.2.0/24 --server-network 198.51.100.0/24`);
  const names = {
    regions: [{ name: 'eu', servers: [{ service: api, address: addresses.web3, port: 80 }] }],
    domains: [app, api].map((name) => ({ name, regions: ['eu'], answers: 'all' })),
    dns: { zones: [{ name: zone, records: [{ name: 'login', type: 'A', address: '192.0.2.99' }] }] },
  };
  operator.write('ns1', 'names.yaml', JSON.stringify(names));
  await run('ns1', 'apply names.yaml');
  for (const name of ['web1', 'web2'] as const) await joinAgent(name);
  await untilDig('ns1', app, both);
  key = await dig('ns1', zone, 'DNSKEY');
});

test('a new overwatch accepts agents with a replaced token, and waits for the last of them', async () => {
  await run('ns1', `agents replace-token ${app} --reason "a test"`);
  const heal = world.network.cut({ from: 'web2', to: 'ns2', only: 'gossip' });
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  await untilShown('ns2', 'agents list', /web1 +healthy/);
  const waitsFor = `not a nameserver yet: ns1 answers ${app} with ${addresses.web2}, which no agent has reported here`;
  await untilShown('ns2', 'status', waitsFor);
  await untilDig('ns2', api, addresses.web3);
  assert.deepEqual([await dig('ns2', app), await dig('ns1', zone, 'NS')], ['SERVFAIL', `ns1.${zone}`]);

  heal();
  await untilWhole('ns2');
  await untilDig('ns1', zone, `ns1.${zone} ns2.${zone}`, 'NS');
});

test('a host is lost: the first overwatch returns under its name, and the old host stays out', async () => {
  const kept = hosts.ns1.disk.copy();
  loseHost('ns1');
  await follow(section('A host is lost').replace(/^opengslb join .*/m, '$& --no-start'));
  assert.deepEqual([await dig('ns2', zone, 'NS'), await dig('ns2', `ns1.${zone}`)], [`ns1.${zone} ns2.${zone}`, addresses.ns1]);
  // Without its peer, it cannot know any name.
  await stop('ns2');
  await start('ns1');
  assert.deepEqual([await dig('ns1', record), await dig('ns1', app)], ['SERVFAIL', 'SERVFAIL']);
  assert((await operator.problemsOf('ns1')).includes('node-recovering'));
  await start('ns2');
  await untilWhole('ns1');
  await operator.eventually(() => run('ns1', 'status --all'));

  for (const [image, awaited] of [
    [kept, 'this node was removed'],
    [hosts.ns1.disk.copy(), ' connected '],
  ] as const) {
    hosts.ns1.cutPower();
    hosts.ns1.disk.restore(image);
    hosts.ns1.boot();
    await start('ns1');
    await untilShown('ns1', 'peers list', awaited);
  }
});

test('a host is stolen: agents get new keys, and one that enrolled after the theft gets none', async () => {
  await untilWhole('ns1');
  loseHost('ns2', secondAddress);
  const theft = new Date(world.now()).toISOString();
  const unreachable = await attempt('ns1', `agents rekey --enrolled-before ${theft} --reason "too early"`);
  assert.match(unreachable.stderr, /keys unchanged: these peers cannot confirm the change: ns2/);
  await joinAgent('web3');
  await untilDig('ns1', app, `${both} ${addresses.web3}`);

  const [removal = '', rekey = '', rest] = section('A host is stolen')
    .replace('before 2d', `before ${theft}`)
    .split(/^(opengslb agents rekey .*)\n/m);
  await follow(`${removal}\`\`\``);
  const blocked = await attempt('ns1', rekey.replace('opengslb ', ''));
  assert.match(blocked.stdout, /gossip key: 2 of 3\.\n {2}web3 enrolled at .*, so it gets nothing/);
  assert.equal(blocked.code, 3);
  const keysOf = async (name: HostName) => (await run(name, 'gossip-key list --agent')).match(/\b[0-9a-f]{16}\b/g);
  const [oldKey, ...none] = (await keysOf('web3')) ?? [];
  assert.deepEqual(none, []);

  await run('ns1', 'agents revoke web3 --reason "not ours"');
  await kill('web3');
  assert.match(await run('ns1', 'agents rekey --continue --reason stolen'), /2 of 2\. The old gossip key is removed/);
  const keys = (await run('ns1', 'gossip-key list')).match(/\b[0-9a-f]{16}\b/g);
  assert(keys?.length === 1 && keys[0] !== oldKey, String(keys));
  assert.deepEqual([await keysOf('web1'), await keysOf('web2')], [keys, keys]);

  // Only the new token enrolls a certificate that no overwatch knows.
  await kill('web2');
  await run('ns1', 'agents revoke web2 --reason "new certificate" --force');
  for (const file of ['agent.crt', 'agent.key']) operator.filesOf('web2').rmSync(`/var/lib/opengslb-agent/${file}`);
  await start('web2');
  await untilDig('ns1', app, both);

  await follow(`\`\`\`sh\n${rest}`);
  await untilWhole('ns2');
  await untilDig('ns1', `ns2.${zone}`, secondAddress);
  assert((await run('web1', 'agent status')).includes(secondAddress));
});

test('a replacement at another address prints its glue, and a person can accept its differences', async () => {
  await run('ns1', `overrides set ${app} ${addresses.web2} down --reason "a test" --only-this-node`);
  loseHost('ns2', thirdAddress);
  await run('ns1', 'invite overwatch --replace ns2');
  const output = await run('ns2', `join TOKEN --address ${thirdAddress}`);
  assert(output.endsWith(`replace the glue ${secondAddress} with:\n  ns2.${zone}. 3600 IN A ${thirdAddress}\n`), output);
  const difference = `ns1 does not answer ${app} with ${addresses.web2}, but this node would`;
  await untilShown('ns2', 'status', difference);
  assert.deepEqual([await dig('ns2', app), await dig('ns1', `ns2.${zone}`)], ['SERVFAIL', secondAddress]);
  assert((await run('ns2', 'peers accept-differences')).includes(difference));
  await untilDig('ns2', app, both);
  await untilDig('ns1', `ns2.${zone}`, thirdAddress);
});
