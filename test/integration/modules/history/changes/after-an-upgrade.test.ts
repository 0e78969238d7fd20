/** The past after an upgrade: the stored changes of the earlier version count, also where the present rules compute something else. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { restoreCheckpoint } from '../../../../../src/engine/checkpoint-state.ts';
import { openSnapshotFolder } from '../../../../../src/engine/snapshots.ts';
import { openChangeFiles } from '../../../../../src/history/changes/change-files.ts';
import { stateAt } from '../../../../../src/history/past-state.ts';
import { explanationSchema } from '../../../../../src/history/shapes/explanation.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { digest } from '../../../../../src/projections/digest.ts';
import { a, app, b, checked, configured, oneDomain, overridden, started, times } from '../../../../support/given.ts';
import { errorSecondsIn, type RecordingNode, recordingNode } from '../../../../support/recording-node.ts';

const startedAs = (version: string) => ({ ...started(), data: { ...started().data, version } });
const addressesOf = ({ families }) => families.A.variants.flatMap(({ addresses }) => addresses).sort();
const blocksOf = ({ folder }: RecordingNode) => {
  const files = openChangeFiles(machine.files, folder);
  return files.list().flatMap(files.blocksOf);
};

/** The check of `a` fails twice at 10 s, and passes again at 70 s unless `a` stays down. */
async function nodeWith(t: TestContext, failure_threshold: number, staysDown = false): Promise<RecordingNode> {
  const node = recordingNode();
  t.after(node.remove);
  const file = oneDomain([a, b], {}, { overwatch: { validation: { failure_threshold } } });
  await node.append([startedAs('first'), ...configured(file), checked(a, 'ok'), checked(b, 'ok')], 1_000);
  await node.append(times(2, checked(a, 'failed')), 10_000);
  await node.append(times(3, checked(staysDown ? b : a, 'ok')), 70_000);
  await node.append([checked(b, 'ok')], 400_000);
  await node.record();
  return node;
}

/** A lower threshold stands for the rules of the earlier version: only those have removed `a` after two failures. */
async function upgraded(t: TestContext, staysDown = false) {
  const [earlier, node] = [await nodeWith(t, 2, staysDown), await nodeWith(t, 3, staysDown)];
  const [[block], [{ path, head }]] = [blocksOf(earlier), blocksOf(node)];
  const files = openChangeFiles(machine.files, node.folder);
  files.cut(path, 0);
  files.append({ ...block, head: { ...block.head, hash: head.hash, foldVersion: 1 } }, undefined);
  node.restart('next');
  await node.append([startedAs('next')], 500_000);
  return { earlier, node, path };
}

test('keeps the timeline and the errors of the earlier version, and appends to its file', async (t) => {
  const { earlier, node, path } = await upgraded(t);
  const before = readFileSync(path);
  const range = { from: 1_000, to: 300_000 };
  const read = async (queries) => [
    await queries.timeline({ at: range.from }, { at: range.to }, { entriesMax: 100, withServers: true }),
    errorSecondsIn(await queries.availability(range.from, range.to), app, range),
  ];
  const recorded = await read(earlier.stored());
  assert.notDeepEqual(await read(node.replayed), recorded);
  assert.deepEqual(await read(node.stored()), recorded);
  await node.record();
  assert.deepEqual(await read(node.stored()), recorded);
  assert.deepEqual(readFileSync(path).subarray(0, before.length), before);
  assert.deepEqual(
    blocksOf(node).map(({ head }) => head.version),
    ['first', 'next'],
  );
});

test('explains a moment as it was stored if the present rules give another answer', async (t) => {
  const { node } = await upgraded(t);
  assert.deepEqual(addressesOf(await node.replayed.explain({ at: 30_000 }, app)), [a, b]);
  const explained = explanationSchema.parse(await node.stored().explain({ at: 30_000 }, app));
  assert.deepEqual(
    [addressesOf(explained), explained.at, explained.stored, explained.recomputed],
    [[b], new Date(30_000).toISOString(), { version: 'first', recorded_at: new Date(10_000).toISOString() }, undefined],
  );
});

test('explains a moment with all details if the present rules give the same answer', async (t) => {
  const { node } = await upgraded(t);
  assert.deepEqual(await node.stored().explain({ at: 450_000 }, app), await node.replayed.explain({ at: 450_000 }, app));
});

test('marks the answer for one client as recomputed, because none is stored', async (t) => {
  const { node } = await upgraded(t);
  const client = { network: '198.51.100.0/24' };
  assert.deepEqual((await node.stored().explain({ at: 30_000 }, app, client)).recomputed, { version: 'first' });
  assert.equal((await node.stored().explain({ at: 100_000 }, app, client)).recomputed, undefined);
});

test('shows the stored answer until the upgrade, and the new one from then on', async (t) => {
  const { node } = await upgraded(t, true);
  await node.append([checked(b, 'ok')], 700_000);
  assert.deepEqual(addressesOf(await node.stored().explain({ at: 499_000 }, app)), [b]);
  assert.deepEqual(addressesOf(await node.stored().explain({ at: 501_000 }, app)), [a, b]);
});

test('ends a grade of the earlier version that the present rules do not give', async (t) => {
  const { node } = await upgraded(t, true);
  await node.record();
  const { grades } = await node.stored().availability(1_000, 500_000);
  assert.deepEqual(
    grades.get(app).map(({ grade }) => grade),
    ['u', 's', 'u'],
  );
});

test('without a snapshot, restores the newest checkpoint before a moment', async (t) => {
  const node = await nodeWith(t, 3);
  const checkpoints = [];
  for (const address of [a, b]) {
    await node.append([overridden(address, 'drain')], node.log.end.at + 60_000);
    checkpoints.push((await node.checkpoint()).position);
    await node.append([checked(a, 'ok')], node.log.end.at + 60_000);
  }
  await node.record();
  const snapshots = openSnapshotFolder(machine.files, join(node.folder, 'snapshots'), new Uint8Array(32), () => {});
  const restoreUpTo = (last: number) => snapshots.restore(node.log, ({ position }) => position <= last);
  assert.equal(await restoreUpTo(checkpoints[0] - 1), undefined);
  assert.equal((await restoreUpTo(checkpoints[1] - 1)).position, checkpoints[0]);
  const end = { position: node.log.end.position };
  const restored = await restoreUpTo(end.position);
  assert.equal(restored.position, checkpoints[1]);
  assert.equal(digest(await stateAt(node.log, end, { restore: async () => restored })), digest(await stateAt(node.log, end)));
});

test('restores nothing at a file that begins elsewhere than at a checkpoint', async (t) => {
  const node = recordingNode({ bytesMax: 8_000 });
  t.after(node.remove);
  await node.append([started(), ...configured(oneDomain([a, b]))], 1_000);
  await node.record();
  await node.append([checked(a, 'ok')], 2_000);
  await node.record();
  assert.equal(readdirSync(join(node.folder, 'changes/v1')).length, 2);
  assert.equal(await restoreCheckpoint(machine.files, node.folder, node.log, () => true), undefined);
});
