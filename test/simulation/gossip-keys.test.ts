/** A rotation of the gossip key on a running overwatch and agent. Then both lose their power, and start with the old key in their files. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses, service, zone } from './installation.ts';
import { createOperator } from './operator.ts';

const { world, hosts, run, json, write, eventually, untilAnswered, output } = createOperator(1);
const flags = { ns1: '', web1: '--agent' } as const;
const nodes = ['ns1', 'web1'] as const;

const lists = async () => [await json('ns1', 'gossip-key list'), await json('web1', 'gossip-key list --agent')];

/** Waits until the latest message is acknowledged and DNS contains the backend. */
async function agree(): Promise<void> {
  await eventually(async () => {
    const { overwatches } = await json('web1', 'agent status');
    assert(overwatches.some(({ current, acknowledged }) => current && acknowledged > 0));
  });
  await untilAnswered('ns1', [addresses.web1]);
}

test('a rotated key survives a power loss of both nodes, although their configurations contain the old key', async () => {
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1} --server-network 192.0.2.0/24`);
  write('ns1', 'gslb.yaml', JSON.stringify({ regions: [{ name: 'eu' }], domains: [{ name: service, regions: ['eu'] }] }));
  await run('ns1', 'apply gslb.yaml');
  await run('ns1', `invite agent --service ${service}:80`);
  await run('web1', `join TOKEN --address ${addresses.web1}`);
  await agree();
  const [old] = (await json('ns1', 'gossip-key list')).keys;
  const key = (await run('ns1', 'gossip-key generate')).trim();
  for (const action of ['install', 'use']) {
    for (const host of nodes) await run(host, `gossip-key ${action} ${key} ${flags[host]}`);
    // The report of the agent is still on its way.
    await world.pass(1_000);
  }
  const before = await lists();
  assert.deepEqual(before[0], before[1]);

  for (const host of nodes) hosts[host].cutPower();
  for (const host of nodes) hosts[host].boot();
  await agree();
  assert.deepEqual(await lists(), before);
  for (const host of nodes) {
    assert(output(host).includes('configured gossip key is not primary') && output(host).includes(old.fingerprint));
    assert(!output(host).includes(key), 'no key is logged');
  }
});
