/** Snapshots on a real disk: which one a start uses, ignored ones, and the content of the folder. */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { createEngine, type Engine } from '../../src/engine/engine.ts';
import { type EventLog, noHash } from '../../src/engine/log/log.ts';
import { openMemoryLog } from '../../src/engine/log/memory-log.ts';
import { createSnapshotKeeper } from '../../src/engine/snapshot-keeper.ts';
import { openSnapshotFolder, surplusOf } from '../../src/engine/snapshots.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { digest } from '../../src/projections/digest.ts';
import { initialState, type State } from '../../src/projections/state.ts';
import { a, applying, b, checked, oneDomain, order, settingOverride } from '../support/given.ts';

const start = 1_000_000;
let folder: string;
let warnings: string[];
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-snapshots-'));
  warnings = [];
});
afterEach(() => rm(folder, { recursive: true }));

const warn = (details: object, message: string) => warnings.push(`${message} ${JSON.stringify(details)}`);
const key = Buffer.alloc(32, 1);
const snapshotsIn = (path: string) => openSnapshotFolder(machine.files, path, key, warn);
const files = async () => (await readdir(folder)).sort();
const newest = async () => join(folder, (await files()).at(-1) as string);
const unexpected = (error: unknown) => assert.fail(String(error));
const settled = () => new Promise<void>((resolve) => setImmediate(resolve));

/** A node after `results` checks, each in its own batch, with a snapshot after every ten events. */
async function history(results: number, log: EventLog = openMemoryLog({ node: 'ow-1' })) {
  const clock = virtualClock(start);
  let written: Promise<void> | undefined;
  const snapshots = snapshotsIn(folder);
  const watched = { ...snapshots, write: (...of: Parameters<typeof snapshots.write>) => (written = snapshots.write(...of)) };
  const keeper = createSnapshotKeeper({ folder: watched, log, from: 0, warn, every: 10 });
  const engine = createEngine(machine.time, { clock, random: () => 0, log }, [keeper.listener], unexpected);
  engine.start();
  await engine.execute(order(applying(oneDomain([a, b]), { force: true })));
  await engine.execute(order(settingOverride(a, 'drain', { expiresInMs: 3_000 }), 'key'));
  for (let index = 0; index < results; index++) {
    await clock.moveTo(start + index);
    engine.observe(checked(b, index % 5 < 3 ? 'ok' : 'failed'));
    await settled();
    await written;
  }
  await engine.stop();
  await keeper.stop(engine.state);
  return { log, engine };
}

/** A snapshot with other fields in its header, signed again with the key of the node. */
function signedAgain(snapshot: Buffer, changes: object): Buffer {
  const bodyAt = snapshot.indexOf('\n') + 1;
  const { mac: _, ...fields } = { ...JSON.parse(snapshot.toString('utf8', 0, bodyAt)), ...changes };
  const mac = createHmac('sha256', key).update(snapshot.subarray(bodyAt)).update(JSON.stringify(fields)).digest('hex');
  return Buffer.concat([Buffer.from(`${JSON.stringify({ ...fields, mac })}\n`), snapshot.subarray(bodyAt)]);
}

/** The state after a start with this log, at the time of the other engine. */
async function startedFrom(log: EventLog, like: Engine) {
  const restored = await snapshotsIn(folder).restore(log);
  const clock = virtualClock(like.state.at);
  const engine = createEngine(machine.time, { clock, random: () => 0, log }, [], unexpected, restored && { state: restored });
  const from = engine.state.position;
  await engine.fold(log);
  engine.start();
  await engine.stop();
  return { from, digest: digest(engine.state) };
}

describe('start', () => {
  it('uses the newest snapshot and the later events, and restores the state', async () => {
    const { log, engine } = await history(57);
    const again = await startedFrom(log, engine);
    assert.ok(again.from > 40 && again.from < engine.state.position, `from ${again.from} of ${engine.state.position}`);
    assert.equal(again.digest, digest(engine.state));
    assert.deepEqual(warnings, []);
  });

  it('projects all events if there are no snapshots, without a warning', async () => {
    const { log, engine } = await history(3);
    assert.deepEqual(await startedFrom(log, engine), { from: 0, digest: digest(engine.state) });
    assert.equal(await snapshotsIn(join(folder, 'not', 'there')).restore(log), undefined);
    assert.deepEqual(warnings, []);
  });

  it('ignores invalid snapshots with one warning, and uses the previous one', async () => {
    const { log, engine } = await history(57);
    const sound = await readFile(await newest());
    const change = (part: string, to: string) => Buffer.from(sound.toString('latin1').replace(part, to), 'latin1');
    const rows: readonly [bytes: Buffer, warning: RegExp][] = [
      [Buffer.concat([sound.subarray(0, -1), Buffer.of((sound.at(-1) as number) ^ 1)]), /it is damaged, or was written by another program/],
      [sound.subarray(0, -1), /it is damaged, or was written by another program/],
      [sound.subarray(0, 100), /cannot be read|not a snapshot/],
      [Buffer.alloc(0), /cannot be read|not a snapshot/],
      [change('"foldVersion":', '"foldVersion":99'), /it has fold version 99/],
      [change('"node":"ow-1"', '"node":"ow-2"'), /it is damaged, or was written by another program/],
      [change('"batchHash":"', `"batchHash":"${'0'.repeat(64)}","x":"`), /it is damaged, or was written by another program/],
      [change('"position":', '"position":9'), /it is damaged, or was written by another program/],
      [change('"at":', '"at":9'), /it is damaged, or was written by another program/],
      [signedAgain(sound, { node: 'ow-2' }), /it is of node ow-2/],
      [signedAgain(sound, { batchHash: '0'.repeat(64) }), /another batch at position/],
      [signedAgain(sound, { position: 9_000 }), /the log ends at position/],
      [signedAgain(sound, { at: 9 * start }), /the next event in the log is earlier/],
    ];
    for (const [bytes, warning] of rows) {
      await writeFile(await newest(), bytes);
      warnings = [];
      const again = await startedFrom(log, engine);
      assert.equal(again.digest, digest(engine.state));
      assert.ok(
        again.from > 30 && again.from < engine.state.position - 10,
        `it began from ${again.from} of ${engine.state.position}: ${warning}`,
      );
      assert.equal(warnings.length, 1, `${warning}`);
      assert.match(warnings[0] as string, warning);
    }
  });

  it('projects all events if no snapshot is valid', async () => {
    const { log, engine } = await history(57);
    for (const name of await files()) await writeFile(join(folder, name), 'x');
    assert.equal((await startedFrom(log, engine)).from, 0);
    assert.match(warnings[0] as string, /"reasons":\[".*",".*"\],"replayFrom":0/);
  });
});

describe('snapshot folder', () => {
  it('keeps snapshots for questions about the past, named by position, and no incomplete files', async () => {
    const { log } = await history(57);
    const names = await files();
    assert.equal(names.length, 6);
    for (const name of names) assert.match(name, /^\d{16}\.snapshot$/);
    const [first = 0, second = 0] = names.map((name) => Number.parseInt(name, 10));
    const restored = await snapshotsIn(folder).restore(log, ({ position }) => position < second);
    assert.equal(restored?.position, first);
  });

  it('removes those between the nearest neighbours if they need too much space, and never the newest two', () => {
    const names = (...positions: number[]) => positions.map((position) => `${position}.snapshot`);
    const surplus = (bytesMax: number, ...positions: number[]) =>
      surplusOf(
        names(...positions).map((name) => ({ name, bytes: 10 })),
        bytesMax,
      );
    assert.deepEqual(surplus(60, 60, 50, 40, 30, 20, 10), []);
    assert.deepEqual(surplus(40, 60, 50, 40, 30, 20, 10), names(10, 30));
    assert.deepEqual(surplus(40, 60, 50, 40, 22, 20, 1), names(1, 22));
    assert.deepEqual(surplus(0, 60, 50, 40), names(40));
  });

  it('removes snapshots of another version when it has a new one', async () => {
    const { log } = await history(27);
    const old = await newest();
    await writeFile(old, signedAgain(await readFile(old), { foldVersion: 1 }));
    const snapshots = snapshotsIn(folder);
    const state = (await snapshots.restore(log)) as State;
    await snapshots.write(state, log.node, log.end);
    assert.equal((await files()).includes(basename(old)), false);
  });

  it('gets a snapshot at a stop only if that saves time at the next start', async () => {
    const log = openMemoryLog({ node: 'ow-1' });
    const keeper = () => createSnapshotKeeper({ folder: snapshotsIn(folder), log, from: 0, warn: assert.fail });
    await log.append(
      Array.from({ length: 999 }, () => checked(a, 'ok')),
      1,
      { sync: true },
    );
    const engine = createEngine(machine.time, { clock: virtualClock(1), random: () => 0, log }, [], unexpected);
    await engine.fold(log);
    await keeper().stop(engine.state);
    assert.deepEqual(await files(), []);
    await log.append([checked(a, 'ok')], 1, { sync: true });
    await keeper().stop(engine.state);
    assert.deepEqual(await files(), [], 'a state that is not the end of the log is not useful for a start');
    await engine.fold(log);
    await keeper().stop(engine.state);
    assert.equal((await files()).length, 1);
  });

  it('keeps the snapshots of a newer version', async () => {
    const { log, engine } = await history(30);
    const snapshot = await readFile(await newest());
    const newer = { '0000000000000001.snapshot': { snapshot: 2 }, '0000000000900000.snapshot': { foldVersion: 1_000_000 } };
    for (const name of await files()) await rm(join(folder, name));
    for (const [name, changes] of Object.entries(newer)) await writeFile(join(folder, name), signedAgain(snapshot, changes));
    const snapshots = snapshotsIn(folder);
    assert.equal(await snapshots.restore(log), undefined);
    await snapshots.write(engine.state, log.node, log.end);
    assert.equal((await files()).filter((name) => name in newer).length, 2);
  });

  it('causes a warning if it is not writable', async () => {
    await writeFile(join(folder, 'file'), '');
    const blocked = openSnapshotFolder(machine.files, join(folder, 'file'), key, assert.fail);
    const end = { position: 0, at: 0, hash: noHash };
    await assert.rejects(blocked.write({ ...initialState(), position: 1 }, 'ow-1', end), /EEXIST|ENOTDIR/);
    const log = openMemoryLog({ node: 'ow-1' });
    await log.append(
      Array.from({ length: 1_000 }, () => checked(a, 'ok')),
      1,
      { sync: true },
    );
    const engine = createEngine(machine.time, { clock: virtualClock(1), random: () => 0, log }, [], unexpected);
    await engine.fold(log);
    await createSnapshotKeeper({ folder: blocked, log, from: 0, warn }).stop(engine.state);
    assert.match(warnings[0] as string, /cannot write snapshot/);
  });
});
