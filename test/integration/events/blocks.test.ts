/** A log whose check results are stored in blocks: every reader and every tool finds the batches that were written. */
import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { runSteps } from '../../../src/base/steps.ts';
import { machineIo } from '../../../src/cli/machine-io.ts';
import { restoreBackup } from '../../../src/engine/backup/restore.ts';
import { writeBackup } from '../../../src/engine/backup/write-backup.ts';
import { codec } from '../../../src/engine/log/batch-codec.ts';
import { blockOf, columnsAt, headerOf, isBlock } from '../../../src/engine/log/blocks/block-layout.ts';
import { blockFor } from '../../../src/engine/log/blocks/write-block.ts';
import { exportLines } from '../../../src/engine/log/export.ts';
import type { StoredRecord } from '../../../src/engine/log/hash-chain.ts';
import { importLog } from '../../../src/engine/log/import.ts';
import { openLevelLog, openLevelStore } from '../../../src/engine/log/level-log.ts';
import { batchesEnd, batchesIn, type Database, formatKey, keyOfPosition, recordOf } from '../../../src/engine/log/level-records.ts';
import { type Batch, type EventLog, type LogEnd, noHash } from '../../../src/engine/log/log.ts';
import { openLiveCopy } from '../../../src/engine/log/machine/live-copy.ts';
import { withStoppedLog } from '../../../src/engine/log/offline-log.ts';
import { repairLog } from '../../../src/engine/log/repair.ts';
import { openStoredLog } from '../../../src/engine/log/stored-log.ts';
import { verifyLog } from '../../../src/engine/log/verify.ts';
import type { NewEvent } from '../../../src/events/event.ts';
import { machineNodeHost } from '../../../src/nodes/machine-node-host.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { initialState } from '../../../src/projections/state.ts';
import { a, overridden, restated } from '../../support/given.ts';
import { jitteredFleet } from '../../support/jittered-results.ts';

const blockBytes = 70_000;
const rounds = 80;
const checkpointRound = 30;
const now = new Date('2026-12-28T08:00:00Z');
const fleet = jitteredFleet(60);

let folder: string;
const at = (...names: readonly string[]) => join(folder, ...names);
const written: Batch[] = [];
const resultsOfRound = (): NewEvent[] => fleet.round(5_000).map(({ result }) => result);

async function all(log: EventLog, from = log.oldest.position): Promise<Batch[]> {
  const batches: Batch[] = [];
  for await (const batch of log.read({ from })) batches.push(batch);
  return batches;
}

const heads = (batches: readonly Batch[]) =>
  batches.map(({ first, last, at, hash }) => [first, last, at, Buffer.from(hash).toString('hex')]);

async function inDatabase<T>(directory: string, work: (database: Database) => Promise<T>): Promise<T> {
  const database: Database = new ClassicLevel(directory, { keyEncoding: 'buffer', valueEncoding: 'view' });
  return work(database).finally(() => database.close());
}

function contentOf(directory: string): Promise<{ readonly blocks: readonly StoredRecord[]; readonly format: string }> {
  return inDatabase(directory, async (database) => ({
    blocks: (await database.iterator({ lt: batchesEnd }).all()).map(recordOf).filter(({ bytes }) => isBlock(bytes)),
    format: Buffer.from((await database.get(formatKey)) ?? []).toString(),
  }));
}

/** Reads while it writes: up to the end of that moment, which a block may contain later. */
const readMeanwhile: Batch[][] = [];

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-blocks-'));
  const log = await openLevelLog({ directory: at('original/log'), node: 'ow-1', blockBytes });
  const earlier: EventLog[] = [];
  for (let round = 0; round < rounds; round++) {
    if (round === checkpointRound) written.push(await log.append([restated(initialState())], round * 5_000, { sync: false }));
    const events = resultsOfRound().toSpliced(round % 60, 0, ...(round % 7 === 0 ? [overridden(a, 'down')] : []));
    written.push(await log.append(events, round * 5_000, { sync: round % 20 === 10 }));
    if (round % 20 === 10) earlier.push(openStoredLog(log.stored(), codec));
  }
  await log.sync();
  const copy = await openLiveCopy(at('original/log'));
  for (const each of [...earlier, copy]) readMeanwhile.push(await all(each));
  await copy.close();
  await log.close();
});
beforeEach(async () => {
  await rm(at('data'), { recursive: true, force: true });
  await cp(at('original'), at('data'), { recursive: true });
});
after(() => rm(folder, { recursive: true }));

test('gives the batches that were written, from any position, and has format 3', async () => {
  const { blocks, format } = await contentOf(at('data/log'));
  assert.ok(blocks.length >= 3, `${blocks.length} blocks`);
  assert.equal(format, '3');
  await withStoppedLog(machineNodeHost, at('data'), async (log) => {
    assert.deepEqual(await all(log), written);
    for (const index of [1, 17, 31, 60])
      assert.deepEqual(heads(await all(log, written[index]?.last)), heads(written.slice(index)), `from batch ${index}`);
  });
  assert.deepEqual(
    readMeanwhile.map(heads),
    [11, 32, 52, 72, 81].map((count) => heads(written.slice(0, count))),
  );
});

test('keeps format 3 when it is opened and written again', async () => {
  const log = await openLevelLog({ directory: at('data/log') });
  for (let round = 0; round < 12; round++) await log.append(resultsOfRound(), log.end.at, { sync: false });
  await log.close();
  assert.equal((await contentOf(at('data/log'))).format, '3');
});

test('deletes the events before a checkpoint', async () => {
  const log = await openLevelLog({ directory: at('data/log') });
  await log.deleteBefore(written[checkpointRound]?.first as number);
  await log.close();
  assert.deepEqual(heads(await withStoppedLog(machineNodeHost, at('data'), all)), heads(written.slice(checkpointRound)));
});

test('has the same hashes after an export and import, and after a backup and restore', async () => {
  const lines: string[] = [];
  await withStoppedLog(machineNodeHost, at('data'), async (log) => {
    for await (const some of exportLines(machine.randomness, log, {})) lines.push(...some);
  });
  await writeFile(at('export'), `${lines.join('\n')}\n`);
  await importLog(machineIo, at('export'), at('imported'));
  await mkdir(at('data/secrets'));
  await writeFile(at('data/secrets/key'), 'key');
  const parts: Uint8Array[] = [];
  await writeBackup(machineNodeHost, { folder: at('data'), version: '1', now, write: async (bytes) => parts.push(bytes), onProgress() {} });
  await writeFile(at('backup'), Buffer.concat(parts));
  await restoreBackup(machineIo, at('backup'), { folder: at('restored'), force: false, now, onProgress() {}, onRestart() {} });
  for (const directory of [at('imported'), at('restored/log')]) {
    assert.deepEqual(heads(await withStoppedLog(machineNodeHost, directory, all)), heads(written));
    const { blocks, format } = await contentOf(directory);
    // The batches before the checkpoint.
    assert.deepEqual([blocks.length, format], [1, '3']);
  }
});

/** The columns of other results, under the header of the block and with a valid checksum. */
function forged(block: StoredRecord): Uint8Array {
  const header = headerOf(block.bytes, block.first);
  const batches: StoredRecord[] = [];
  let { previousHash } = header;
  for (const { first, bytes } of batchesIn(block)) {
    const { at, events } = codec.decodeStored(bytes, first, 'ow-1');
    const other = codec.encodeStored({ previousHash, at: at + 1, events });
    batches.push({ first, bytes: other });
    previousHash = codec.decodeStored(other, first, 'ow-1').hash;
  }
  return blockOf(header, (runSteps(blockFor(batches)) as StoredRecord).bytes.subarray(columnsAt));
}

for (const [damage, damaged] of [
  ['a changed bit', ({ bytes }: StoredRecord) => bytes.with(500, (bytes[500] as number) ^ 1)],
  ['other columns', forged],
] as const) {
  test(`finds ${damage} in a block, and a repair keeps everything before it`, async () => {
    const block = (await contentOf(at('data/log'))).blocks[2] as StoredRecord;
    await inDatabase(at('data/log'), (database) => database.put(keyOfPosition(block.first), damaged(block)));
    const { problem } = await verifyLog(machineIo, at('data'));
    assert.equal(problem?.code, 'log-broken');
    assert.match(problem.error, new RegExp(`position ${block.first}: the block`));
    const { result, last } = await repairLog(machineIo, at('data'), { dryRun: false, acceptLoss: true, now });
    assert.deepEqual([result, last], ['repaired', block.first - 1]);
    assert.deepEqual(
      heads(await withStoppedLog(machineNodeHost, at('data'), all)),
      heads(written.filter(({ first }) => first < block.first)),
    );
  });
}

async function writeToStore(name: string, change: (record: StoredRecord) => StoredRecord) {
  const failures: number[] = [];
  const options = { directory: at(name), node: 'ow-1', blockBytes, onBlockFailure: (position: number) => failures.push(position) };
  const { store } = await openLevelStore(options);
  const [records, ends]: [StoredRecord[], LogEnd[]] = [[], []];
  for (const { first, last, at, hash, events } of written) {
    const appended = events.map(({ type, data }) => ({ type, data }) as NewEvent);
    records.push(change({ first, bytes: codec.encodeBatch({ previousHash: ends.at(-1)?.hash ?? noHash, at, events: appended }) }));
    ends.push({ position: last, at, hash });
    await store.write(records.at(-1) as StoredRecord, ends.at(-1) as LogEnd, records.length === 5);
  }
  return { store, records, ends, failures };
}

test('divides a block if batches in it are written again after a disk failure', async () => {
  const { store, records, ends } = await writeToStore('recovered', (record) => record);
  await store.recover(ends[4] as LogEnd, records.slice(5), ends.at(-1) as LogEnd, () => true);
  await store.close();
  assert.deepEqual(heads(await withStoppedLog(machineNodeHost, at('recovered'), all)), heads(written));
});

test('keeps batches whose block fails its verification, and reports them', async () => {
  const flip = ({ first, bytes }: StoredRecord) => ({
    first,
    bytes: first === written[3]?.first ? bytes.with(10, ~(bytes[10] as number)) : bytes,
  });
  const { store, failures } = await writeToStore('unverified', flip);
  await store.close();
  assert.deepEqual(failures, [1]);
  assert.notEqual((await contentOf(at('unverified'))).blocks[0]?.first, 1);
});
