/** Nodes that are no peers, compared and merged through their APIs as `opengslb sync` does. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { createClient } from '../../../../../../src/cli/client/client.ts';
import {
  intentOf,
  lackedBy,
  mergeOn,
  missedChanges,
  type NodeIntent,
  unionOf,
} from '../../../../../../src/cli/comparison/missed-changes.ts';
import { machineIo } from '../../../../../../src/cli/machine-io.ts';
import { subjectKey } from '../../../../../../src/projections/intent/intent.ts';
import { a, app, b, c, oneDomain, order, settingOverride, unchecked } from '../../../../../support/given.ts';
import { runApi, start } from '../../../../../support/running-api.ts';

const day = 86_400_000;

async function twoNodes(test: TestContext) {
  const open = async () => {
    const node = await runApi(test, { configuration: oneDomain([a, b], {}, unchecked), intent: true });
    const client = createClient(machineIo, { endpoint: `http://127.0.0.1:${node.port}`, timeoutMs: 60_000 });
    return { ...node, client, reasons: () => [...(node.engine.state.overrides.get(app)?.values() ?? [])].map(({ reason }) => reason) };
  };
  const nodes = [await open(), await open()] as const;
  return {
    nodes,
    async pass(ms: number) {
      for (const node of nodes) await node.clock.moveTo(node.clock.now() + ms);
    },
    /** Returns what each node missed. */
    async sync() {
      const intents = (await Promise.all(nodes.map(({ client }) => intentOf(client)))) as NodeIntent[];
      const union = unionOf(intents);
      for (const [index, intent] of intents.entries()) await mergeOn(nodes[index as 0].client, lackedBy(intent, union));
      return intents.map((intent) =>
        missedChanges(intent, union).map(({ change, replaces }) => `${change.entries.map(subjectKey)}${replaces ? ' replaces' : ''}`),
      );
    },
  };
}

it('shares state without an entry at any age, and the newer of two values wins', async (test) => {
  const { nodes, pass, sync } = await twoNodes(test);
  for (const [index, { engine }] of nodes.entries()) {
    await pass(1_000);
    await engine.execute(order(settingOverride(a, 'down', { reason: `of node ${index}` })));
  }
  await pass(3 * day);
  assert.deepEqual(await sync(), [[`override ${app} ${a} human replaces`], []]);
  assert.deepEqual([nodes[0].reasons(), nodes[1].reasons(), await sync()], [['of node 1'], ['of node 1'], [[], []]]);
});

it('reports nothing after the end of a drain that only one node had', async (test) => {
  const { nodes, sync } = await twoNodes(test);
  await nodes[0].ask('PUT', `/overrides/${app}/${a}`, { body: { action: 'drain', reason: 'update' } });
  await nodes[0].ask('DELETE', `/overrides/${app}/${a}`, { headers: { 'idempotency-key': 'end' } });
  assert.deepEqual(await sync(), [[], []]);
});

it('accepts no members', async (test) => {
  const [{ ask }] = (await twoNodes(test)).nodes;
  const entries = [{ section: 'peer', name: 'f'.repeat(64), value: { url: 'https://127.0.0.1:1' } }];
  const change = { id: 'a'.repeat(12), version: `00${start}-${'a'.repeat(12)}`, node: 'other', at: 0, entries };
  assert.equal((await ask('POST', '/intent', { body: { changes: [change] } })).status, 400);
});

it('answers a request whose change was merged before as the node that executed it', async (test) => {
  const { nodes, pass, sync } = await twoNodes(test);
  const forced = '?force=true&reason=test';
  const requests: readonly (readonly [string, string, object?])[] = [
    ['PUT', `/overrides/${app}/${a}`, { action: 'drain', reason: 'update' }],
    ['DELETE', `/overrides/${app}/${a}`],
    ['POST', `/services/${app}/servers`, { address: c, port: 80 }],
    ['PATCH', `/services/${app}/servers/${c}:80`, { weight: 5 }],
    ['DELETE', `/services/${app}/servers/${c}:80`],
    ['POST', '/regions', { name: 'asia' }],
    ['POST', '/domains', { name: 'www.example.com', regions: ['asia'] }],
    ['PATCH', '/domains/www.example.com', { ttl: 5 }],
    ['DELETE', `/domains/www.example.com${forced}`],
    ['DELETE', '/regions/asia'],
    ['PUT', '/geo/mappings', { cidr: '10.0.0.0/8', region: 'eu' }],
    ['DELETE', '/geo/mappings/10.0.0.0%2F8'],
  ];
  for (const [index, [method, path, body]] of requests.entries()) {
    await pass(1_000);
    const options = { ...(body && { body }), headers: { 'idempotency-key': `key ${index}` } };
    const first = await nodes[0].ask(method, path, options);
    await sync();
    const second = await nodes[1].ask(method, path, options);
    assert(first.status < 300, `${method} ${path}: ${JSON.stringify(first.body)}`);
    assert.deepEqual([path, second.status, second.headers['opengslb-change']], [path, first.status, first.headers['opengslb-change']]);
  }
});
