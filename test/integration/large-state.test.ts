/** States and changes beyond the size of a batch, at their real sizes and on a real disk. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { it, type TestContext } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { z } from 'zod';
import { runSteps } from '../../src/base/steps.ts';
import { machineIo } from '../../src/cli/machine-io.ts';
import { takeCheckpoint } from '../../src/commands/checkpoint.ts';
import { readBackup } from '../../src/engine/backup/read-backup.ts';
import { writeBackup } from '../../src/engine/backup/write-backup.ts';
import { createEngine } from '../../src/engine/engine.ts';
import { openLevelLog } from '../../src/engine/log/level-log.ts';
import { keyOfPosition } from '../../src/engine/log/level-records.ts';
import { openMemoryLog } from '../../src/engine/log/memory-log.ts';
import { repairLog } from '../../src/engine/log/repair.ts';
import { verifyLog } from '../../src/engine/log/verify.ts';
import { createRetention } from '../../src/engine/retention.ts';
import { encodeValue, TooLargeError } from '../../src/events/encoded-value.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { digest } from '../../src/projections/digest.ts';
import { a, applying, at, checked, configured, keyMade, manyDomains, oneDomain, order, started, stateOf } from '../support/given.ts';
import { until } from '../support/until.ts';

const start = Date.UTC(2026, 9, 1);
const dayMs = 86_400_000;
const origin = { node: 'ow-1', id: 'a'.repeat(12) };
const text = Array(187).fill('x'.repeat(255));

async function newFolder(test: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-large-'));
  test.after(() => rm(folder, { recursive: true }));
  return folder;
}

const openLog = (folder: string) => openLevelLog({ directory: join(folder, 'log'), node: 'ow-1' });

async function startEngine(log, clock = virtualClock(start), listeners = []) {
  const engine = createEngine(machine.time, { clock, random: () => 0, log }, listeners, assert.fail);
  await engine.fold(log);
  engine.start();
  return engine;
}

/** Starts a node on the next day. Returns its state after retention has deleted everything before a new checkpoint. */
async function nextDay(folder: string) {
  const log = await openLog(folder);
  const clock = virtualClock(start + dayMs);
  let isDeleted = false;
  const retention = createRetention({
    log,
    clock,
    engine: () => engine,
    limits: () => ({ retentionMs: 0, bytesMax: 2 ** 40 }),
    removeSnapshotsBefore: async () => {},
    onDeleted: () => (isDeleted = true),
    warn: (details) => assert.fail(JSON.stringify(details)),
  });
  const engine = await startEngine(log, clock, [retention.listener]);
  retention.start();
  await clock.moveTo(clock.now());
  await until('old events are deleted', () => isDeleted, { withinMs: 240_000 });
  retention.stop();
  await engine.stop();
  assert.ok(log.end.position > log.oldest.position, 'the checkpoint has parts');
  const restarted = await startEngine(log, clock);
  await restarted.stop();
  await log.close();
  assert.equal(digest(restarted.state), digest(engine.state));
  return restarted.state;
}

/** As a prune writes it: 14 MiB of earlier values. */
function pruned(round: number, section = 'record') {
  const entries = Array.from({ length: 300 }, (_, index) => ({
    section,
    name: `r${round}-${index}.example.com TXT`,
    value: 'removed',
    previous: { value: { settings: { records: [{ type: 'TXT', text }] } } },
  }));
  const version = `${String(start + round).padStart(15, '0')}-${origin.id}`;
  return { type: 'intent.changed', data: { change: { id: String(round).repeat(12), version, node: 'ow-1', at: start, entries } } };
}

it('shortens a log with more deleted records than a batch holds, and drops the oldest of them', async (test) => {
  const folder = await newFolder(test);
  const log = await openLog(folder);
  await log.append(configured(oneDomain([a])), start, { sync: true });
  for (const round of [1, 2, 3, 4, 5]) await log.append([pruned(round)], start, { sync: true });
  // A node drops nothing of a section that it does not know.
  await log.append([pruned(6, 'later')], start, { sync: true });
  await log.close();
  const { intent } = await nextDay(folder);
  const canUndo = (round: number) => intent.get('record').get(`r${round}-299.example.com TXT`)[0].previous !== undefined;
  assert.deepEqual([intent.get('record').size, [1, 2, 5].map(canUndo)], [1_500, [false, true, true]]);
  assert.equal((await verifyLog(machineIo, folder)).problem, null);
});

it('shortens the log of 30,000 checked servers', async (test) => {
  const folder = await newFolder(test);
  const log = await openLog(folder);
  const events = configured(manyDomains(30_000));
  const results = events.flatMap(({ type, data }) =>
    type === 'server.registered' ? checked(data.address, 'ok', { service: data.service }) : [],
  );
  for (const batch of [events, results]) await log.append(batch, start, { sync: true });
  await log.close();
  assert.equal((await nextDay(folder)).health.size, 30_000);
});

it('backs up a log that begins with parts, and does not repair it without all of them', async (test) => {
  const folder = await newFolder(test);
  const log = await openLog(folder);
  const state = stateOf(at(start, ...configured(oneDomain([a])), keyMade(1), keyMade(2)));
  await log.append([started()], start, { sync: true });
  for (const event of runSteps(takeCheckpoint(state, { wholeBytesMax: 0, observedBytesMax: 0, partBytesMax: 100 })))
    await log.append([event], start, { sync: true });
  await log.deleteBefore(2);
  await log.close();
  await mkdir(join(folder, 'secrets'));
  await writeFile(join(folder, 'secrets', 'redaction.key'), 'key');
  const parts = [];
  await writeBackup(machineNodeHost, {
    folder,
    version: '1',
    now: new Date(start),
    write: async (bytes) => parts.push(bytes),
    onProgress() {},
  });
  assert.equal((await readBackup(machine, Readable.from(parts), 'backup', {})).missingKeys.length, 2);

  const database = new ClassicLevel(join(folder, 'log'), { keyEncoding: 'buffer' });
  await database.del(keyOfPosition(log.end.position));
  await database.close();
  await assert.rejects(repairLog(machineIo, folder, { dryRun: true, acceptLoss: true, now: new Date(start) }), /its beginning is lost/);
});

it('rejects a change that no batch holds, also in a dry run, and continues', async () => {
  const engine = await startEngine(openMemoryLog({ node: 'ow-1' }));
  await engine.execute(order(applying(oneDomain([a]), { force: true })));
  const cordon = (previous) => ({
    ...order({ kind: 'setEntries', entries: [{ section: 'cordon', name: 'web-1', value: null, previous }], force: true }),
    origin,
  });
  const { position } = engine.state;
  const large = cordon({ value: 'x'.repeat(64 * 1024 * 1024) });
  for (const { rejected, error } of [await engine.dryRun(large), await engine.execute(large)])
    assert.deepEqual([rejected, /a batch has at most 67108864 bytes/.test(error)], ['change-too-large', true]);
  const long = Array(1_000_001).fill(0);
  assert.match((await engine.execute(cordon({ value: long }))).error, /a list has more than 1000000 elements/);
  assert.throws(() => encodeValue(z.unknown(), long), TooLargeError);
  assert.equal((await engine.execute(cordon({ value: null }))).events[0].position, position + 1);
  await engine.stop();
});

it('divides observations that no batch holds, and counts one that is too large by itself', async () => {
  const engine = await startEngine(openMemoryLog({ node: 'ow-1' }));
  const ofSize = (mebibytes: number) => {
    const { data } = pruned(1);
    const entries = [{ section: 'later', name: 'x', value: 'x'.repeat(mebibytes * 1024 * 1024) }];
    return { type: 'intent.changed', data: { change: { ...data.change, entries } } };
  };
  engine.observe(ofSize(33), ofSize(33));
  await until('both are appended', () => engine.state.position === 2);
  engine.observe(ofSize(64));
  await engine.stop();
  assert.deepEqual([engine.dropped, engine.state.position], [1, 3]);
});
