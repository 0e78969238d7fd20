import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeClient } from '../../../../src/cli/client/client.ts';
import { requestEach, requestFirst } from '../../../../src/cli/client/many-nodes.ts';
import { fetchOverrides } from '../../../../src/cli/client/node-api.ts';
import { rejectingNode, scriptedNode, unreachableNode } from './scripted-node.ts';

const good = (endpoint: string) => scriptedNode(endpoint, () => ({ overrides: [] }));
const ask = (client: NodeClient) => fetchOverrides(client).then(() => client.endpoint);

test('returns the result of each node in order', async () => {
  const outcomes = await requestEach([unreachableNode('a'), good('b'), rejectingNode('c')], ask);
  assert.deepEqual(
    outcomes.map((outcome) => [outcome.endpoint, outcome.ok ? outcome.value : outcome.error.kind]),
    [
      ['a', 'unreachable'],
      ['b', 'b'],
      ['c', 'rejected'],
    ],
  );
});

test('throws internal errors', async () => {
  await assert.rejects(
    requestEach([good('a')], () => Promise.reject(new TypeError('x'))),
    TypeError,
  );
});

test('uses the first reachable node and reports unreachable ones', async () => {
  const passed: string[] = [];
  const after = good('c');
  assert.equal(await requestFirst([unreachableNode('a'), good('b'), after], ask, ({ endpoint }) => passed.push(endpoint)), 'b');
  assert.deepEqual(passed, ['a']);
  assert.deepEqual(after.asked, []);
});

test('does not try the next node after a rejection', async () => {
  const next = good('b');
  await assert.rejects(
    requestFirst([rejectingNode('a'), next], ask, () => {}),
    { kind: 'rejected' },
  );
  assert.deepEqual(next.asked, []);
});

test('lists all nodes with their errors if none is reachable', async () => {
  const passed: string[] = [];
  const asked = requestFirst([unreachableNode('a'), unreachableNode('b')], ask, ({ endpoint }) => passed.push(endpoint));
  await assert.rejects(asked, { kind: 'unreachable', message: 'none of 2 nodes responded:\n  a is down\n  b is down', remedy: 'start it' });
  assert.deepEqual(passed, ['a'], 'the last one is in the error');
  await assert.rejects(
    requestFirst([unreachableNode('a')], ask, () => {}),
    { message: 'a is down' },
  );
});
