/** Properties of the log on a real disk: what it rejects, and what it preserves when its process is killed. */
import assert from 'node:assert/strict';
import { type ChildProcessByStdio, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { ClassicLevel } from 'classic-level';
import { codec, createCodec } from '../../../src/engine/log/batch-codec.ts';
import { linkOf, type StoredRecord } from '../../../src/engine/log/hash-chain.ts';
import { type LevelLogOptions, openLevelLog, openLevelStore } from '../../../src/engine/log/level-log.ts';
import { type Batch, type EventLog, type LogEnd, type LogErrorCode, noHash } from '../../../src/engine/log/log.ts';
import type { NewEvent } from '../../../src/events/event.ts';
import { initialState } from '../../../src/projections/state.ts';
import { madeUpFact, newerCatalogue, olderCatalogue } from '../../support/catalogues.ts';
import { restated } from '../../support/given.ts';
import { gossipWaiting } from '../../support/gossip-members.ts';
import { until } from '../../support/until.ts';

const appender = fileURLToPath(new URL('appender.ts', import.meta.url));
const facts = (count: number, reason = 'x'): NewEvent[] =>
  Array.from({ length: count }, () => ({ type: 'node.stopped', data: { reason } }));
const sync = { sync: true };

let folder: string;
let directory: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-level-'));
  directory = join(folder, 'log');
});
afterEach(() => rm(folder, { recursive: true }));

const open = (options: Partial<LevelLogOptions> = {}) => openLevelLog({ directory, node: 'ow-1', ...options });

async function all(log: EventLog): Promise<Batch[]> {
  const batches: Batch[] = [];
  for await (const batch of log.read()) batches.push(batch);
  return batches;
}

/** Three batches at positions 1-2, 3-4 and 5-6, in a closed log. */
async function writeLog(): Promise<void> {
  const log = await open();
  for (let index = 0; index < 3; index++) await log.append(facts(2), index, sync);
  await log.close();
}

type Raw = ClassicLevel<Buffer, Buffer>;

/** Changes the database without the log. */
async function tamper(change: (database: Raw) => Promise<void>): Promise<void> {
  const database: Raw = new ClassicLevel(directory, { keyEncoding: 'buffer', valueEncoding: 'buffer' });
  await database.open();
  await change(database);
  await database.close();
}

const batchKey = (position: number) => Buffer.of(0, 0, 0, 0, 0, 0, 0, position);
const metaKey = (name: string) => Buffer.concat([Buffer.of(0xff), Buffer.from(name)]);

function refused(code: LogErrorCode, message: RegExp) {
  return (error: unknown) => {
    assert(error instanceof Error && 'remedy' in error && 'code' in error, String(error));
    assert.equal(error.code, code);
    assert.match(error.message, message);
    assert(String(error.remedy).length > 0);
    return true;
  };
}

describe('reopened log', () => {
  test('has the same content and continues', async () => {
    const log = await open();
    const written = [await log.append(facts(2), 5, sync), await log.append(facts(1), 6, { sync: false })];
    await log.close();
    const again = await open();
    assert.deepEqual(again.end, { position: 3, at: 6, hash: Buffer.from((written[1] as Batch).hash) });
    assert.deepEqual(again.synced, again.end);
    await assert.rejects(again.append(facts(1), 5, sync), /I2/);
    written.push(await again.append(facts(1), 6, sync));
    assert.deepEqual(await all(again), written);
    await again.close();
  });

  test('keeps its node name, unless another one was set explicitly', async () => {
    await writeLog();
    const log = await open({ node: 'renamed-host' });
    assert.equal(log.node, 'ow-1');
    assert.equal((await all(log))[0]?.events[0]?.node, 'ow-1');
    await log.close();
    await assert.rejects(open({ node: 'ow-2', nodeIsExplicit: true }), refused('log-of-another-node', /belongs to node ow-1, not to ow-2/));
    await (await open({ nodeIsExplicit: true })).close();
  });

  test('syncs data that was written but not synced when the process ended', async () => {
    await writeLog();
    let whole: Buffer | undefined;
    await tamper(async (database) => {
      whole = await database.get(metaKey('synced'));
      const { last, hash } = linkOf({ first: 3, bytes: (await database.get(batchKey(3))) as Buffer });
      await database.put(metaKey('synced'), Buffer.concat([batchKey(last), hash]));
    });
    await (await open()).close();
    await tamper(async (database) => assert.deepEqual(await database.get(metaKey('synced')), whole));
  });

  test('reads many batches in several chunks', async () => {
    const log = await open();
    const reason = 'r'.repeat(1000);
    for (let index = 0; index < 30; index++) await log.append(facts(100, reason), index, { sync: false });
    await log.sync();
    const batches = await all(log);
    assert.deepEqual(
      batches.map((batch) => batch.first),
      Array.from({ length: 30 }, (_, index) => index * 100 + 1),
    );
    await log.close();
  });
});

describe('log directory', () => {
  test('is not created if it is missing and only an existing log is to be opened', async () => {
    await assert.rejects(open({ createIfMissing: false }), refused('log-closed', /contains no log/));
    assert.equal(existsSync(directory), false);
  });

  test('is rejected if it is a file', async () => {
    await writeFile(directory, '');
    await assert.rejects(open(), refused('log-unavailable', /cannot be used/));
  });

  test('needs no node name if it has a log', async () => {
    await writeLog();
    const log = await openLevelLog({ directory, createIfMissing: false });
    assert.equal(log.node, 'ow-1');
    await log.close();
    await assert.rejects(openLevelLog({ directory: join(folder, 'new') }), refused('log-closed', /no log/));
  });

  test('is rejected if this process already uses it', async () => {
    const log = await open();
    await assert.rejects(open(), refused('log-in-use', /The log in .*log is in use by another process\./));
    await log.close();
  });
});

describe('packed records', () => {
  const reason = 'r'.repeat(100);
  const count = 2_000;
  /** Keys of batches, and the format of the directory. */
  async function stored() {
    let found = { records: 0, format: '' };
    await tamper(async (database) => {
      const records = (await database.keys({ lt: Buffer.of(0xff) }).all()).length;
      found = { records, format: String(await database.get(metaKey('format'))) };
    });
    return found;
  }

  test('replace those of single batches while the log is written and read', async () => {
    await writeLog();
    await tamper((database) => database.put(metaKey('format'), Buffer.from('1')));
    const log = await open();
    const readers: Promise<Batch[]>[] = [];
    for (let index = 0; index < count; index++) {
      await log.append(facts(1, reason), 10 + index, { sync: index % 700 === 0 });
      if (index % 50 === 0) readers.push(all(log));
    }
    await log.sync();
    const batches = await all(log);
    assert.deepEqual([batches.length, batches.at(-1)?.last], [3 + count, 6 + count]);
    for (const found of await Promise.all(readers)) assert.deepEqual(found, batches.slice(0, found.length));
    for (const from of [7, 100, 1_234, 6 + count]) {
      assert.equal((await log.read({ from })[Symbol.asyncIterator]().next()).value?.first, from);
    }
    await log.close();
    const { records, format } = await stored();
    assert.ok(records < count / 4, `${records} records`);
    assert.equal(format, '2');
    const again = await open();
    assert.deepEqual(await all(again), batches);
    await again.close();
  });

  test('begin with each checkpoint, so that older events can be deleted', async () => {
    let log = await open();
    const checkpoint = restated(initialState());
    for (let index = 0; index < 30; index++) await log.append(facts(1, reason), 1, { sync: false });
    await log.append([checkpoint], 1, sync);
    for (let index = 0; index < count; index++) await log.append(facts(1, reason), 1, { sync: false });
    await log.close();
    log = await open();
    await log.deleteBefore(31);
    assert.deepEqual((await all(log)).length, 1 + count);
    await log.close();
    log = await open();
    assert.equal(log.oldest.position, 31);
    await log.close();
  });

  test('are divided if batches in them are written again after a disk failure', async () => {
    const { store, end: begin } = await openLevelStore({ directory, node: 'ow-1' });
    await store.sync(begin);
    const ends = [begin];
    const written: StoredRecord[] = [];
    for (let index = 0; index < count; index++) {
      const { position, hash } = ends[index] as LogEnd;
      const { bytes, batch } = codec.encodeNew({ previousHash: hash, at: 1, events: facts(1, reason) }, position + 1, 'ow-1');
      written.push({ first: position + 1, bytes });
      ends.push({ position: batch.last, at: 1, hash: batch.hash });
      await store.write(written[index] as StoredRecord, ends[index + 1] as LogEnd, index === 9);
    }
    await store.recover(ends[10] as LogEnd, written.slice(10), ends[count] as LogEnd, () => true);
    await store.close();
    assert.equal((await stored()).format, '2');
    const log = await open();
    assert.deepEqual([(await all(log)).length, log.end.position], [count, count]);
    await log.close();
    await assert.rejects(store.read(1)[Symbol.asyncIterator]().next(), refused('log-unavailable', /cannot be used/));
  });
});

/** Number of batches before a position that are still in the directory. */
async function left(before: number): Promise<number> {
  let count = 0;
  await tamper(async (database) => {
    const end = Buffer.alloc(8);
    end.writeBigUInt64BE(BigInt(before));
    count = (await database.keys({ lt: end }).all()).length;
  });
  return count;
}

describe('log whose oldest events were deleted', () => {
  const checkpoint = restated(initialState());

  test('starts at the same position when it is reopened, with an unbroken chain', async () => {
    await writeLog();
    let log = await open();
    await log.append([checkpoint], 10, sync);
    await log.deleteBefore(7);
    const { end } = log;
    await log.close();
    assert.equal(await left(7), 0);
    log = await open();
    assert.deepEqual([log.oldest, log.end], [{ position: 7, at: 10 }, end]);
    await log.append(facts(1), 11, sync);
    assert.deepEqual(
      (await all(log)).map(({ first }) => first),
      [7, 8],
    );
    await assert.rejects(log.read({ from: 6 })[Symbol.asyncIterator]().next(), { code: 'log-dropped' });
    await log.close();
  });

  test('releases disk space while events are appended', async () => {
    const log = await open({ writeBufferBytes: 64 * 1024 });
    const reason = () => randomBytes(1_000).toString('hex');
    for (let index = 0; index < 1_000; index++) await log.append(facts(1, reason()), 1, { sync: false });
    await log.append([checkpoint], 2, sync);
    const size = await log.size();
    assert.ok(size > 2_000_000 * 0.5, `${size}`);
    // During a compaction, LevelDB needs the space twice.
    await until('LevelDB deletes old files', async () => Math.abs((await bytesIn(directory)) - size) < size / 4, gossipWaiting);
    const full = await bytesIn(directory);
    const dropping = log.deleteBefore(1_001);
    for (let index = 0; index < 50; index++) await log.append(facts(1), 2, { sync: index % 2 === 0 });
    await dropping;
    assert.equal(log.end.position, 1_051);
    assert.ok((await bytesIn(directory)) < full / 4, `${await bytesIn(directory)} of ${full}`);
    await log.close();
    const again = await open();
    assert.equal(again.end.position, 1_051);
    await again.close();
  });

  test('is completed by the next process if the deletion was interrupted by a kill', async () => {
    let log = await open();
    // LevelDB's work is no open resource, so on a busy machine the test would count as one that never settles.
    const busy = setTimeout(() => {}, 60_000);
    for (let index = 0; index < 10_000; index++) await log.append(facts(1), 1, { sync: false });
    clearTimeout(busy);
    await log.append([checkpoint], 2, sync);
    await log.close();
    const { stdout, signal } = spawnSync(process.execPath, [appender, directory, 'drop'], {
      encoding: 'utf8',
      timeout: 60_000,
    });
    assert.deepEqual([stdout, signal], ['open\n', 'SIGKILL']);
    assert.ok((await left(10_001)) > 0, 'the process was killed during the deletion');
    log = await open();
    assert.deepEqual(log.oldest, { position: 10_001, at: 2 });
    assert.equal((await all(log)).length, 1);
    await log.deleteBefore(10_001);
    await log.close();
    assert.equal(await left(10_001), 0);
    log = await open();
    assert.equal(log.oldest.position, 10_001);
    await log.close();
  });
});

/** LevelDB deletes files at any time: a file that is missing since the listing has 0 bytes. */
async function bytesIn(path: string): Promise<number> {
  const sizeOf = async (name: string) => (await stat(join(path, name)).catch(() => undefined))?.size ?? 0;
  const sizes = await Promise.all((await readdir(path)).map(sizeOf));
  return sizes.reduce((sum, size) => sum + size, 0);
}

describe('modified log is rejected', () => {
  const put = (key: Buffer, value: Buffer | string) => tamper((database) => database.put(key, Buffer.from(value)));
  const rows: readonly [what: string, change: () => Promise<void>, code: LogErrorCode, message: RegExp][] = [
    ['a newer format', () => put(metaKey('format'), '4'), 'log-too-new', /format 4/],
    ['an unknown format', () => put(metaKey('format'), 'x'), 'log-broken', /unknown format x/],
    ['no format', () => tamper((database) => database.del(metaKey('format'))), 'log-broken', /no node name/],
    ['no node name', () => tamper((database) => database.del(metaKey('node'))), 'log-broken', /no node name/],
    [
      'metadata with another size',
      () => put(metaKey('synced'), 'x'),
      'log-broken',
      /metadata record "synced": it is not a position with a hash/,
    ],
    [
      'the last batch missing',
      () => tamper((database) => database.del(batchKey(5))),
      'log-tail-lost',
      /up to position 6, but ends at position 4/,
    ],
    [
      'all batches missing',
      () => tamper((database) => database.clear({ lt: Buffer.of(0xff) })),
      'log-tail-lost',
      /up to position 6, but ends at position 0/,
    ],
    ['the last batch changed', () => flip(5), 'log-broken', /position 6: the batch differs from the one that was synced/],
    ['an unknown key', () => put(Buffer.from('stray'), 'x'), 'log-broken', /no batch has such a key/],
  ];
  for (const [what, change, code, message] of rows) {
    test(what, async () => {
      await writeLog();
      await change();
      await assert.rejects(open(), refused(code, message));
      // A rejected log is closed, so that it can be opened after a repair.
      await tamper(async () => {});
    });
  }

  /** Changes the second last byte of a batch, a letter of a reason, so that it can still be decoded. */
  async function flip(position: number): Promise<void> {
    await tamper(async (database) => {
      const bytes = (await database.get(batchKey(position))) as Buffer;
      bytes[bytes.length - 1] = (bytes.at(-1) as number) ^ 1;
      await database.put(batchKey(position), bytes);
    });
  }

  test('with a changed batch in the middle, when that is read', async () => {
    await writeLog();
    await flip(3);
    const log = await open();
    const seen: number[] = [];
    await assert.rejects(
      async () => {
        for await (const batch of log.read()) seen.push(batch.first);
      },
      refused('log-broken', /positions 3 to 4/),
    );
    assert.deepEqual(seen, [1]);
    await log.close();
  });

  const without = (position: number) => tamper((database) => database.del(batchKey(position)));
  const begins = (position: number, hash: Uint8Array) => put(metaKey('begins'), Buffer.concat([batchKey(position), hash]));
  const beginnings: readonly (readonly [what: string, change: () => Promise<void>, message: RegExp])[] = [
    ['the first batch missing', () => without(1), /position 1: the first batch of the log is missing: the next one begins at position 3/],
    [
      'a start without a checkpoint',
      async () => begins(3, await hashAt(1)),
      /position 3: the log begins with neither position 1 nor a checkpoint/,
    ],
    ['a start after another batch', () => begins(3, noHash), /position 3: the first batch of the log is missing/],
    ['a start within a batch', async () => begins(4, await hashAt(1)), /position 4: .* begins at position 5/],
    ['a start after the end', () => begins(9, noHash), /position 9: .* there are no later batches/],
  ];
  for (const [what, change, message] of beginnings) {
    test(what, async () => {
      await writeLog();
      await change();
      await assert.rejects(open(), refused('log-broken', message));
    });
  }

  async function hashAt(position: number): Promise<Uint8Array> {
    let hash: Uint8Array = noHash;
    await tamper(async (database) => {
      hash = linkOf({ first: position, bytes: (await database.get(batchKey(position))) as Buffer }).hash;
    });
    return hash;
  }

  test('with an unsynced batch that does not follow the last one', async () => {
    await writeLog();
    await tamper(async (database) => {
      const bytes = (await database.get(batchKey(3))) as Buffer;
      await database.put(batchKey(7), bytes);
    });
    await assert.rejects(open(), refused('log-broken', /positions 5 to 6/));
  });

  test('with decreasing time', async () => {
    const codec = createCodec(olderCatalogue);
    const encodeNew: typeof codec.encodeNew = (batch, ...place) => codec.encodeNew({ ...batch, at: 9 - batch.at }, ...place);
    const log = await open({ codec: { ...codec, encodeNew } });
    for (const at of [1, 2]) await log.append([madeUpFact('lamp.switched', { lamp: 'hall', on: true })], at, sync);
    await assert.rejects(all(log), refused('log-broken', /position 2: its time 7 is before 8/));
    await log.close();
  });
});

describe('unknown event type', () => {
  test('prevents the start with an older program, but not with a newer one', async () => {
    const newer = await open({ codec: createCodec(newerCatalogue) });
    await newer.append([madeUpFact('lamp.broken', { lamp: 'hall' })], 1, sync);
    await newer.close();
    await assert.rejects(open({ codec: createCodec(olderCatalogue) }), refused('log-too-new', /type number 901 at position 1/));
    await (await open({ codec: createCodec(newerCatalogue) })).close();
  });
});

test('events of an older program are converted when they are read, and their bytes are unchanged', async () => {
  const older = await open({ codec: createCodec(olderCatalogue) });
  const written = [];
  for (const on of [true, false]) written.push(await older.append([madeUpFact('lamp.switched', { lamp: 'hall', on })], 1, sync));
  await older.close();

  const codec = createCodec(newerCatalogue);
  const newer = await open({ codec });
  written.push(await newer.append([madeUpFact('lamp.switched', { room: 'hall', lamp: 'left', percent: 30 })], 2, sync));
  assert.deepEqual(
    (await all(newer)).map((batch) => [batch.hash, batch.events[0]?.v, batch.events[0]?.data as unknown]),
    [
      [written[0]?.hash, 3, { room: null, lamp: 'hall', percent: 100 }],
      [written[1]?.hash, 3, { room: null, lamp: 'hall', percent: 0 }],
      [written[2]?.hash, 3, { room: 'hall', lamp: 'left', percent: 30 }],
    ],
  );
  for await (const { previousHash, at, events, first, hash } of newer.readStored()) {
    assert.equal(events[0]?.v, first === 3 ? 3 : 1);
    assert.deepEqual(codec.decodeStored(codec.encodeStored({ previousHash, at, events }), first, 'ow-1').hash, hash);
  }
  await newer.close();
});

test('LevelDB syncs each log file before it starts the next one', async () => {
  const log = await open({ writeBufferBytes: 64 * 1024 });
  const newestFile = async () =>
    (await readdir(directory))
      .filter((name) => name.endsWith('.log'))
      .sort()
      .at(-1);
  let file = await newestFile();
  let wasSynced = true;
  let changes = 0;
  let unsynced = 0;
  for (let index = 0; index < 400; index++) {
    await log.append(facts(1 + (index % 7), 'r'.repeat(500)), index, { sync: false });
    const now = await newestFile();
    if (now !== file) {
      assert(wasSynced, `${file} was closed with unsynced batches`);
      changes += 1;
      file = now;
    }
    wasSynced = log.synced.position === log.end.position;
    if (!wasSynced) unsynced += 1;
  }
  assert(changes > 3 && unsynced > 100, `${changes} files, ${unsynced} unsynced batches: the test proved nothing`);
  await log.close();
});

const noStrace = spawnSync('strace', ['true']).status === 0 ? false : 'strace is not here, or may not trace';

test('the kernel syncs only for data that must survive', { skip: noStrace }, async () => {
  const trace = join(folder, 'trace');
  const traced = ['-f', '-o', trace, '-e', 'trace=fdatasync,fsync,write', process.execPath, appender, directory, 'count'];
  const child = spawn('strace', traced, { stdio: 'ignore' });
  assert.deepEqual(await once(child, 'close'), [0, null]);
  const calls = (await readFile(trace, 'utf8')).split('\n');
  const between = calls.slice(
    calls.findIndex((call) => call.includes('"open\\n"')),
    calls.findIndex((call) => call.includes('"done\\n"')),
  );
  assert.equal(between.filter((call) => /f(data)?sync\(/.test(call)).length, 3);
});

describe('another process', () => {
  let child: ChildProcessByStdio<null, Readable, null>;
  const acknowledged: string[] = [];

  /** Starts the process with a file size limit in KiB, which acts like a full disk. */
  function start(mode: string, fileKiB: number | 'unlimited' = 'unlimited'): Promise<unknown> {
    const limited = ['-c', `ulimit -f ${fileKiB}; exec "$@"`, 'bash', process.execPath, appender, directory, mode];
    child = spawn('bash', limited, { stdio: ['ignore', 'pipe', 'inherit'] });
    acknowledged.length = 0;
    const lines = createInterface(child.stdout);
    lines.on('line', (line) => acknowledged.push(line));
    return once(lines, 'line');
  }

  async function kill(): Promise<void> {
    const closed = once(child, 'close');
    child.kill('SIGKILL');
    await closed;
  }

  test('has exclusive access to its log', async () => {
    await start('hold');
    try {
      await assert.rejects(open(), refused('log-in-use', /in use by another process/));
    } finally {
      await kill();
    }
    await (await open()).close();
  });

  test('loses no acknowledged event when it is killed', async () => {
    for (let round = 1; round <= 2; round++) {
      await start('append');
      while (acknowledged.length < 50 * round && child.exitCode === null) await once(child.stdout, 'data');
      await kill();
      const last = Number(acknowledged.at(-1));
      assert(last > 0);
      const log = await open();
      assert(log.synced.position >= last, `acknowledged up to ${last}, found ${log.synced.position}`);
      const batches = await all(log);
      assert.deepEqual(
        batches.map((batch) => batch.first),
        Array.from({ length: log.end.position }, (_, index) => index + 1),
      );
      await log.close();
    }
  });

  test('reports a full disk, stops appending, and loses no acknowledged event', async () => {
    await start('append', 64);
    const [status] = await once(child, 'close');
    assert.equal(status, 0);
    const [last, ...refusals] = acknowledged.slice(-4);
    assert.deepEqual(refusals, ['log-unavailable', 'log-unavailable', 'log-unavailable']);
    const log = await open();
    assert(log.synced.position >= Number(last) && Number(last) > 100, `acknowledged up to ${last}, found ${log.synced.position}`);
    assert.equal((await all(log)).at(-1)?.last, log.end.position);
    await log.append(facts(1), log.end.at, sync);
    await log.close();
  });
});

/** Limits the file size of this process. Further writes fail, as on a full disk. */
function limitFiles(bytes: number | 'unlimited'): void {
  const { status, stderr } = spawnSync('prlimit', ['--pid', String(process.pid), `--fsize=${bytes}:`], { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
}
const hasLimits = spawnSync('prlimit', ['--version']).status === 0;

test('an acknowledged batch of one event survives a failed write', {
  skip: !hasLimits && 'prlimit is not installed',
}, async () => {
  const log = await open();
  const written = [await log.append(facts(1), 1, sync), await log.append(facts(1), 2, sync)];
  try {
    limitFiles(1);
    await assert.rejects(log.append(facts(1), 3, sync), { code: 'log-unavailable' });
  } finally {
    limitFiles('unlimited');
  }
  await log.reopen();
  written.push(await log.append(facts(1), 4, sync));
  assert.deepEqual(await all(log), written);
  await log.close();
  const again = await open();
  assert.deepEqual(await all(again), written);
  await again.close();
});
