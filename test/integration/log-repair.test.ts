/** Repair of a damaged log: what is kept, what is given up only on request, and that the old files stay. */
import assert from 'node:assert/strict';
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { machineIo } from '../../src/cli/machine-io.ts';
import { linkOf, type StoredRecord } from '../../src/engine/log/hash-chain.ts';
import { openLevelLog } from '../../src/engine/log/level-log.ts';
import type { EventLog } from '../../src/engine/log/log.ts';
import { unpack } from '../../src/engine/log/packed-records.ts';
import { type RepairReport, repairLog } from '../../src/engine/log/repair.ts';
import { verifyLog } from '../../src/engine/log/verify.ts';
import { initialState } from '../../src/projections/state.ts';
import { a, overridden, restated, started } from '../support/given.ts';

let folder: string;
let original: string;
let data: string;
const batches = 10;
const now = new Date('2026-11-21T03:12:00Z');

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-repair-'));
  [original, data] = [join(folder, 'original'), join(folder, 'data')];
  const log = await openLevelLog({ directory: join(original, 'log'), node: 'ow-1' });
  await log.append([started()], 1_000, { sync: true });
  for (let count = 2; count <= batches; count++) await log.append([overridden(a, 'down')], 1_000 * count, { sync: true });
  await log.close();
});
after(() => rm(folder, { recursive: true }));

type Database = ClassicLevel<Buffer, Buffer>;

async function change(work: (database: Database) => Promise<unknown>): Promise<void> {
  const database: Database = new ClassicLevel(join(data, 'log'), { keyEncoding: 'buffer', valueEncoding: 'buffer' });
  await database.open();
  await work(database);
  await database.close();
}

const key = (position: number) => {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(position));
  return bytes;
};

interface Row {
  readonly damage: string;
  readonly damaging: () => Promise<unknown>;
  readonly last: number;
  readonly lost: RepairReport['lost'];
}

const rows: readonly Row[] = [
  { damage: 'the list of files is missing', damaging: () => rm(join(data, 'log', 'CURRENT')), last: batches, lost: null },
  {
    damage: 'a batch is missing',
    damaging: () => change((database) => database.del(key(6))),
    last: 5,
    lost: { from: 6, to: batches },
  },
  {
    damage: 'a batch was changed',
    damaging: () =>
      change(async (database) => {
        const bytes = Buffer.from((await database.get(key(6))) as Buffer);
        bytes[bytes.length - 2] = (bytes[bytes.length - 2] as number) ^ 1;
        await database.put(key(6), bytes);
      }),
    last: 5,
    lost: { from: 6, to: batches },
  },
  {
    damage: 'the last synced batches are missing',
    damaging: () => change((database) => database.batch().del(key(9)).del(key(10)).write()),
    last: 8,
    lost: { from: 9, to: batches },
  },
];

const filesOf = async (path: string) => {
  const names = (await readdir(path)).filter((name) => !/^LOG|^LOCK/.test(name)).sort();
  return Promise.all(names.map(async (name) => [name, await readFile(join(path, name), 'hex')] as const));
};

describe('repair', () => {
  for (const { damage, damaging, last, lost } of rows) {
    it(`where ${damage}, keeps positions 1 to ${last}`, async () => {
      await rm(data, { recursive: true, force: true });
      await cp(original, data, { recursive: true });
      await damaging();
      const damaged = await filesOf(join(data, 'log'));

      const planned = await repairLog(machineIo, data, { dryRun: true, acceptLoss: true, now });
      assert.deepEqual([planned.result, planned.last, planned.lost, planned.oldLog], ['planned', last, lost, null]);
      if (lost !== null) assert.equal((await repairLog(machineIo, data, { dryRun: false, acceptLoss: false, now })).result, 'loss');
      assert.deepEqual(await filesOf(join(data, 'log')), damaged, 'nothing is changed before it was accepted');

      const repaired = await repairLog(machineIo, data, { dryRun: false, acceptLoss: lost !== null, now });
      assert.deepEqual([repaired.result, repaired.node, repaired.events], ['repaired', 'ow-1', last]);
      assert.deepEqual(await filesOf(repaired.oldLog as string), damaged, 'the old log is kept');
      const { problem, position } = await verifyLog(machineIo, data);
      assert.deepEqual([problem, position], [null, last]);
      const log = await openLevelLog({ directory: join(data, 'log'), node: 'ow-1' });
      assert.equal((await log.append([started()], 60_000, { sync: true })).first, last + 1);
      await log.close();
    });
  }

  /** Writes a log of many packed records. */
  async function writeLarge(count: number, before: (log: EventLog) => Promise<unknown> = async () => {}): Promise<void> {
    await rm(data, { recursive: true, force: true });
    const log = await openLevelLog({ directory: join(data, 'log'), node: 'ow-1' });
    await before(log);
    const stopped = { type: 'node.stopped', data: { reason: 'r'.repeat(100) } } as const;
    for (let index = 0; index < count; index++) await log.append([stopped], 5_000, { sync: false });
    await log.close();
  }

  // The layout of a batch begins with its format and ends with its events.
  for (const [where, offset] of [
    ['layout', 5],
    ['format', 6],
    ['events', 100],
  ] as const) {
    it(`keeps all batches before a damaged ${where} in a packed record`, async () => {
      await writeLarge(1_000);
      let expected = 0;
      await change(async (database) => {
        const [place, record] = (await database.iterator({ lt: Buffer.of(0xff) }).all())[2] as [Buffer, Buffer];
        const damaged = [...unpack({ first: Number(place.readBigUInt64BE()), bytes: record })][50] as StoredRecord;
        expected = damaged.first - 1;
        // The offset includes the length before the first batch.
        damaged.bytes[offset - 5] = (damaged.bytes[offset - 5] as number) ^ 0x40;
        await database.put(place, record);
      });
      const { result, last } = await repairLog(machineIo, data, { dryRun: false, acceptLoss: true, now });
      assert.deepEqual([result, last], ['repaired', expected]);
      assert.equal((await verifyLog(machineIo, data)).problem, null);
    });
  }

  it('loses nothing if records reappear that a packed one replaced', async () => {
    await writeLarge(1_000);
    await change(async (database) => {
      const replaced = [...unpack({ first: 1, bytes: (await database.get(key(1))) as Buffer })][50] as StoredRecord;
      await database.put(key(replaced.first), Buffer.from(replaced.bytes));
      await database.put(key(replaced.first + 1), Buffer.from('no batch'));
    });
    const { result, last } = await repairLog(machineIo, data, { dryRun: false, acceptLoss: false, now });
    assert.deepEqual([result, last], ['repaired', 1_000]);
  });

  it('ignores events whose deletion was interrupted', async () => {
    await writeLarge(10, async (log) => {
      await log.append([started()], 1_000, { sync: true });
      await log.append([restated(initialState())], 1_000, { sync: true });
    });
    await change(async (database) => {
      const { previousHash } = linkOf({ first: 2, bytes: (await database.get(key(2))) as Buffer });
      await database.put(Buffer.concat([Buffer.of(0xff), Buffer.from('begins')]), Buffer.concat([key(2), previousHash]));
      await database.del(key(8));
    });
    const { result, first, last } = await repairLog(machineIo, data, { dryRun: false, acceptLoss: true, now });
    assert.deepEqual([result, first, last], ['repaired', 2, 7]);
  });

  it('leaves a valid log as it is', async () => {
    const report = await repairLog(machineIo, original, { dryRun: false, acceptLoss: true, now });
    assert.deepEqual([report.result, report.last, report.lost], ['valid', batches, null]);
    assert.deepEqual(await readdir(original), ['log']);
  });

  it('rejects a directory without a log', async () => {
    await writeFile(join(folder, 'file'), '');
    await assert.rejects(repairLog(machineIo, folder, { dryRun: true, acceptLoss: false, now }), /contains no log/);
  });
});
