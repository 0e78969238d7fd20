/** Missing synced events are detected, in LevelDB's log files and with the file of the last synced position. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, describe, it, test } from 'node:test';
import { createSyncedPositionFile, damagedAt, readSyncedPosition } from '../../../src/engine/log/level-integrity.ts';
import { openLevelLog } from '../../../src/engine/log/level-log.ts';
import { syncedPositionFileName } from '../../../src/engine/log/log-file-names.ts';
import type { NewEvent } from '../../../src/events/event.ts';
import { a, checked } from '../../support/given.ts';

const mark = Buffer.concat([Buffer.of(0xff), Buffer.from('synced')]);
let folder: string;
/** Three synced batches, one that is not synced, and a synced one. */
let whole: Buffer;
/** Consecutive batches in more than two blocks of 32 KiB. */
let long: Buffer;

async function written(name: string, batches: readonly { readonly sync: boolean; readonly bytes: number }[]): Promise<Buffer> {
  const directory = join(folder, name);
  const log = await openLevelLog({ directory, node: 'ow-1' });
  for (const { sync, bytes } of batches) {
    const facts: NewEvent[] = [{ type: 'node.stopped', data: { reason: 'r'.repeat(bytes) } }];
    await log.append(facts, log.end.at + 1, { sync });
  }
  const file = (await readdir(directory)).find((each) => each.endsWith('.log')) as string;
  const content = await readFile(join(directory, file));
  await log.close();
  return content;
}

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-records-'));
  whole = await written(
    'whole',
    [true, true, true, false, true].map((sync) => ({ sync, bytes: 30 })),
  );
  long = await written(
    'long',
    Array.from({ length: 90 }, () => ({ sync: true, bytes: 700 })),
  );
});
after(() => rm(folder, { recursive: true }));

/** The positions of the marks of synced batches. */
function marksIn(bytes: Buffer): number[] {
  const found: number[] = [];
  for (let at = bytes.indexOf(mark); at !== -1; at = bytes.indexOf(mark, at + 1)) found.push(at);
  return found;
}

function changedAt(bytes: Buffer, at: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[at] = (copy[at] as number) ^ 0x41;
  return copy;
}

describe('LevelDB log file', () => {
  test('is valid as written', () => {
    assert.equal(damagedAt(whole, mark), undefined);
    assert.equal(damagedAt(long, mark), undefined);
    assert(long.length > 2 * 32 * 1024, `${long.length} bytes: the test requires more than one block`);
    assert.equal(damagedAt(Buffer.alloc(0), mark), undefined);
  });

  test('is valid if it is truncated anywhere, as after a kill or power failure', () => {
    for (let length = 0; length < whole.length; length++) {
      assert.equal(damagedAt(whole.subarray(0, length), mark), undefined, `cut off after ${length} bytes`);
    }
  });

  test('is damaged by any change before the last two syncs, and unsynced data may have any content', () => {
    const marks = marksIn(whole);
    assert.equal(marks.length, 4);
    const [, , third = 0] = marks;
    for (let at = 0; at < whole.length; at++) {
      const place = damagedAt(changedAt(whole, at), mark);
      // The mark is followed by its value, 40 bytes and a length. Only one sync follows that record.
      if (at < (marks[1] as number)) assert(place !== undefined && place <= at, `a change of byte ${at} was not detected: ${place}`);
      if (at > third + mark.length + 41) assert.equal(place, undefined, `a change of byte ${at}, which was never acknowledged`);
    }
  });

  test('is damaged by a change in one block if later blocks have synced data', () => {
    for (const at of [3, 20_000, 32 * 1024 - 20, 32 * 1024 + 5, 60_000]) {
      const place = damagedAt(changedAt(long, at), mark);
      assert(place !== undefined && place <= at, `a change of byte ${at} was not detected: ${place}`);
    }
  });

  test('is damaged by zeros up to the end of a block', () => {
    const holed = Buffer.from(long);
    holed.fill(0, 28 * 1024, 32 * 1024);
    assert(damagedAt(holed, mark) !== undefined, 'the zeros were not detected');
  });
});

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'opengslb-witness-'));
});
afterEach(() => rm(directory, { recursive: true, force: true }));

const file = () => join(directory, syncedPositionFileName);
const open = () => openLevelLog({ directory, node: 'test' });

/** A log with this number of synced batches of one event. */
async function logOf(batches: number): Promise<void> {
  const log = await open();
  for (let at = 1; at <= batches; at++) await log.append([checked(a, 'ok')], at, { sync: true });
  await log.close();
}

describe('file of the last synced position', () => {
  it('contains the last position, and can be read repeatedly', async () => {
    const syncedPositionFile = createSyncedPositionFile(directory);
    for (let position = 1; position <= 1_000; position++) syncedPositionFile.write(position);
    await syncedPositionFile.close();
    assert.equal(await readSyncedPosition(directory), 1_000);
    assert.equal((await stat(file())).size, 16);
  });

  for (const [what, spoil] of [
    ['is missing', () => rm(file())],
    ['is truncated', () => truncate(file(), 15)],
    ['is empty', () => truncate(file(), 0)],
    ['is too long', () => writeFile(file(), Buffer.alloc(17))],
    [
      'has a flipped bit',
      async () => {
        const line = await readFile(file());
        line[7] = (line[7] as number) ^ 1;
        await writeFile(file(), line);
      },
    ],
  ] as const) {
    it(`has no effect if it ${what}`, async () => {
      await logOf(3);
      await spoil();
      assert.equal(await readSyncedPosition(directory), 0);
      const log = await open();
      assert.equal(log.end.position, 3);
      await log.close();
    });
  }

  it('is optional if it cannot be written', async () => {
    const syncedPositionFile = createSyncedPositionFile(join(directory, 'that', 'is', 'not', 'there'));
    syncedPositionFile.write(1);
    await syncedPositionFile.close();
    assert.deepEqual(await readdir(directory), []);
  });
});

describe('log with a synced position', () => {
  it('has the position of the last synced batch', async () => {
    await logOf(5);
    assert.equal(await readSyncedPosition(directory), 5);
  });

  it('is rejected if it was truncated, every time it is opened', async () => {
    await logOf(5);
    const [name = ''] = (await readdir(directory)).filter((entry) => entry.endsWith('.log'));
    const { size } = await stat(join(directory, name));
    await truncate(join(directory, name), Math.floor(size * 0.7));
    for (let attempt = 0; attempt < 2; attempt++) {
      await assert.rejects(open(), (error: Error & { code: string }) => {
        assert.equal(error.code, 'log-tail-lost');
        assert.match(error.message, /synced up to position 5, but ends at position [1-4]\./);
        return true;
      });
    }
    assert.equal(await readSyncedPosition(directory), 5);
  });

  it('can end after the synced position', async () => {
    await logOf(5);
    const line = await readFile(file());
    await logOf(0);
    const log = await open();
    await log.append([checked(a, 'ok')], 9, { sync: true });
    await log.close();
    await writeFile(file(), line);
    const again = await open();
    assert.equal(again.end.position, 6);
    await again.close();
  });
});
