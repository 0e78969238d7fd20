/** An overwatch repeats operators' commands that it missed, over real TLS on loopback. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { type Command, isRejection } from '../../../src/commands/command.ts';
import { app, order, settingOverride } from '../../support/given.ts';
import { until } from '../../support/until.ts';
import { eachTurn, newFolder } from './node.ts';
import { identityIn, runSyncNode, type SyncNode } from './sync-node.ts';

const address = '192.0.2.1';

async function execute(node: SyncNode, command: Command, key: string) {
  const outcome = await node.engine.execute(order(command, key));
  assert(!isRejection(outcome), JSON.stringify(outcome));
  return outcome;
}

const actionOf = ({ engine }: SyncNode) =>
  [...(engine.state.overrides.get(app)?.values() ?? [])].map(({ action, reason }) => `${action}: ${reason}`);

/** A node with a command that the other, which is not started, missed. */
async function running(test: TestContext) {
  const folder = newFolder(test);
  const { certificate } = identityIn(folder, 'two');
  const one = await runSyncNode(test, { name: 'one', peers: [{ url: 'https://127.0.0.1:9', fingerprint: certificate.fingerprint }] });
  const drain = settingOverride(address, 'drain', { reason: 'kernel update', force: true });
  await execute(one, drain, 'a key');
  return { folder, one, drain };
}

it('before it answers after a start, with the same idempotency key', async (test) => {
  const { folder, one, drain } = await running(test);
  const two = await runSyncNode(test, { name: 'two', folder, peers: [one.peer] });
  assert.deepEqual(actionOf(two), ['drain: kernel update']);
  assert.equal((await execute(two, drain, 'a key')).repeated, true);
  assert.match(two.logged.join(''), /"by":"kim","changes":\["override.set"\],.*missed command repeated/);
});

it('while it runs, but not if a later command has the same target', async (test) => {
  const { folder, one } = await running(test);
  const two = await runSyncNode(test, { name: 'two', folder, peers: [one.peer] });
  two.sync.start();
  await one.pass(1_000);
  await execute(one, settingOverride(address, 'up', { reason: 'missed', force: true }), 'missed');
  await two.pass(2_000);
  await execute(two, settingOverride(address, 'down', { reason: 'newer', force: true }), 'newer');
  await execute(one, { kind: 'setGeoMapping', cidr: '10.0.0.0/8', region: 'eu', comment: null }, 'network');
  await one.pass(31_000);
  await two.pass(30_000);
  await until('the mapping', () => two.engine.state.geoMappings.length === 1, eachTurn);
  assert.deepEqual(actionOf(two), ['down: newer']);
});

it('and starts without a peer that does not respond', async (test) => {
  const { folder } = await running(test);
  const { certificate } = identityIn(newFolder(test), 'silent');
  const silent = { url: 'https://127.0.0.1:9', fingerprint: certificate.fingerprint };
  const two = await runSyncNode(test, { name: 'two', folder, peers: [silent], dnssec: { bootstrap: true } });
  assert.deepEqual(actionOf(two), []);
});
