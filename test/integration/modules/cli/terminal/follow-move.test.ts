import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeError } from '../../../../../src/cli/client/node-error.ts';
import { allOverwatches } from '../../../../../src/cli/client/peers.ts';
import { machineIo } from '../../../../../src/cli/machine-io.ts';
import { completionWords, drainOf, followMove, type MoveView } from '../../../../../src/cli/terminal/follow-move.ts';
import { scriptedNode, unreachableNode } from '../../../../unit/cli/client/scripted-node.ts';

const peer = (name: string) => ({ name, url: `https://${name}`, fingerprint: name, connection: 'connected' });
const listing = (name: string, ...peers: readonly string[]) =>
  scriptedNode(name, () => ({ node: name, fingerprint: name, peers: peers.map(peer) }));
const failing = (reason: string, other: unknown) =>
  scriptedNode('a', ({ path }) => {
    if (path === '/peers') throw new NodeError('rejected', 'a', 'no list', 'retry', reason);
    return other;
  });

test('does not call a server safe to stop if the list of peers cannot be read', async () => {
  const node = failing('internal', { services: 1 });
  const drain = drainOf({ address: '192.0.2.1', services: ['a.example'] }, '');
  await assert.rejects(followMove(machineIo, [node], drain, true), { message: /^not safe to stop: no list/ });
});

test('doubts the list if a peer has a peer that no selected node knows', async () => {
  const { doubts } = await allOverwatches([{ ...listing('a', 'b'), through: () => listing('b', 'a', 'c') }]);
  assert.deepEqual(
    doubts.map(({ message }) => message),
    ['cannot read c, a peer of b only'],
  );
});

test('takes a node without a list of peers, such as a monitor node, for one without peers', async () => {
  const clients = [listing('b'), failing('unknown-route', { version: '0.7.0', mode: 'monitor' })];
  assert.deepEqual(await allOverwatches(clients), { overwatches: clients, doubts: [] });
});

test('follows the steps of a move, and fails for a problem that has not passed at its end', async (t) => {
  const problem = { text: 'no healthy server', remedy: 'repair it', mayPass: true } as const;
  const moving = (percent: number) => ({ seconds: 0.001, percent, text: 'moved' });
  const follow = (...views: Omit<MoveView, 'ttlSeconds'>[]) => {
    const viewOf = async () => ({ ttlSeconds: 0, ...views.shift() });
    return followMove(machineIo, [listing('a')], { words: completionWords('shift', 'done'), viewOf }, true);
  };
  const steps: string[] = [];
  const write = process.stdout.write.bind(process.stdout);
  t.mock.method(process.stdout, 'write', (text: string) => (String(text).startsWith('{"step"') ? steps.push(text) > 0 : write(text)));
  await follow({ moving: moving(1), problem }, { moving: moving(1) }, { moving: moving(50) }, {});
  assert.deepEqual(
    steps.map((line) => JSON.parse(line)).map(({ step, percent }) => percent ?? step),
    [1, 50, 'applied', 'complete'],
  );
  await assert.rejects(follow({ isPublishing: true }, { problem }), /no healthy server/, 'a node that still publishes is queried again');
  await assert.rejects(follow({ moving: moving(1) }, { problem }), { message: 'not complete: no healthy server, at a' });
});

test('says that the move continues if a peer is unreachable', async () => {
  const move = { words: completionWords('shift', 'done', 'end'), viewOf: async () => ({ ttlSeconds: 0 }) };
  await assert.rejects(followMove(machineIo, [listing('a'), unreachableNode('b')], move, true), {
    exitCode: 3,
    remedy: /the shift continues. End it with "end"/,
  });
});
