import assert from 'node:assert/strict';
import { it } from 'node:test';
import { emptiedServices, type NodeServices } from '../../../../src/cli/comparison/emptied-services.ts';

type Status = NodeServices['status'];
const served = { name: 'app', candidates: { healthy: 1 }, tiers: { A: 'healthy' }, nodata: false, unavailable_regions: [] };
const drained = { candidates: { healthy: 0, draining: 2 }, tiers: { A: 'draining' } };
const local = { service: 'app', address: '::1', port: 80, action: 'drain', only_this_node: true };

const node = (endpoint: string, service: Partial<Status['services'][number]> = {}, ...overrides: Status['overrides']): NodeServices => ({
  status: { endpoint, services: [{ ...served, ...service }], overrides },
  drift: { emptied: [] },
});
const found = (...nodes: NodeServices[]) => emptiedServices(nodes).map(({ text, isDifference }) => [text.split(',')[0], isDifference]);

for (const [shortage, service] of [
  ['no healthy server', drained],
  ['no healthy server', { candidates: {}, tiers: { A: null }, nodata: true }],
  ['no address for clients of eu', { unavailable_regions: ['eu'] }],
  ['no AAAA address', { tiers: { A: 'healthy', AAAA: null } }],
] as [string, Parameters<typeof node>[1]][])
  it(`finds a node with an override of its own and ${JSON.stringify(service)}`, () => {
    assert.deepEqual(found(node('fra'), node('ams', service, local)), [[`${shortage} at ams`, true]]);
    assert.deepEqual(found(node('fra', service), node('ams', service, local)), [[`${shortage} at ams`, false]]);
  });

it('names the override in the remedy', () =>
  assert.match(emptiedServices([node('ams', drained, local)])[0]?.remedy ?? '', /overrides clear app '\[::1\]:80' --only-this-node/));

it('ignores overrides that are shared, keep a server in, or leave a healthy one', () => {
  assert.deepEqual(found(node('a', drained, { ...local, only_this_node: false }, { ...local, action: 'up' }), node('b', {}, local)), []);
});

it('lists concurrent changes once, after differences', () => {
  const drift = { emptied: [{ service: 'web', changes: [{ id: '1f', node: 'fra' }] }] };
  assert.deepEqual(found({ ...node('fra'), drift }, { ...node('ams', drained, local), drift }), [
    ['no healthy server at ams', true],
    ['changes on several overwatches together left no healthy server: 1f on fra', false],
  ]);
});
