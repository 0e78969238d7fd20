/** The start of a node with a damaged log: an error with a remedy, exit code 1, and an unchanged folder. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFile, cp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { until } from '../support/until.ts';
import { canMount, smallDisk } from '../torture/small-disk.ts';
import { api, freePort, makeFolder, program, type RunningOverwatch, resolve, startOverwatchProcess } from './overwatch-process.ts';

let made: Awaited<ReturnType<typeof makeFolder>>;
let data: string;
let log: string;

/** The log of a killed node is completely in the write-ahead log of LevelDB; that of a restarted node is in a table. */
const kept = { killed: '', restarted: '' };

/** Tables are compressed: only text without repetition is stored literally. */
const unlike = 'k9Vw2LmQ8sZtB4yXc7Nf';
const reasons = Array.from({ length: 20 }, (_, count) => (count === 3 ? unlike : `reason ${count}`));

const override = (address: string) => `/overrides/app.demo.local/${address}`;

before(async () => {
  made = await makeFolder({ addresses: ['127.0.9.1'], port: await freePort('127.0.9.1') });
  [data, kept.killed, kept.restarted] = [join(made.folder, 'data'), join(made.folder, 'killed'), join(made.folder, 'restarted')];
  log = join(data, 'log');
  const node = await startOverwatchProcess(made.configFile);
  for (let count = 0; count < reasons.length; count++) {
    const set = await api(`${node.apiUrl}${override('127.0.9.1')}`, 'PUT', { action: 'up', reason: reasons[count] });
    assert.equal(set.status, 200);
  }
  await node.end('SIGKILL');
  await cp(data, kept.killed, { recursive: true });
  await (await startOverwatchProcess(made.configFile)).end('SIGKILL');
  await cp(data, kept.restarted, { recursive: true });
});
after(() => made.remove());

async function put(folder: string): Promise<void> {
  await rm(data, { recursive: true, force: true });
  await cp(folder, data, { recursive: true });
}

/** The only file that is not empty and matches this pattern. */
async function fileOf(ending: RegExp): Promise<string> {
  const names = (await readdir(log)).filter((name) => ending.test(name));
  for (const name of names) if ((await readFile(join(log, name))).length > 0) return join(log, name);
  return assert.fail(`no file ${ending} in ${log}`);
}

/** Changes one byte of a stored reason. */
async function flipInReason(file: string): Promise<void> {
  const bytes = await readFile(file);
  const at = bytes.indexOf(unlike);
  assert(at > 0, `${file} does not contain the reason`);
  bytes[at] = (bytes[at] as number) ^ 1;
  await writeFile(file, bytes);
}

async function setFormat(format: string): Promise<void> {
  const database = new ClassicLevel<Buffer, Buffer>(log, { keyEncoding: 'buffer', valueEncoding: 'buffer' });
  await database.put(Buffer.concat([Buffer.of(0xff), Buffer.from('format')]), Buffer.from(format));
  await database.close();
}

interface Row {
  readonly damage: string;
  readonly on: keyof typeof kept;
  readonly damaging: () => Promise<unknown>;
  readonly sentence: RegExp;
  readonly remedy: RegExp;
}

const rows: readonly Row[] = [
  {
    damage: 'a flipped byte in the write-ahead log',
    on: 'killed',
    damaging: async () => flipInReason(await fileOf(/\.log$/)),
    sentence: /The log in .*log is damaged: the record at byte \d+ of \d+\.log is damaged/,
    remedy: /opengslb log repair.* restore a backup/,
  },
  {
    damage: 'a truncated write-ahead log',
    on: 'killed',
    damaging: async () => {
      const file = await fileOf(/\.log$/);
      await truncate(file, (await readFile(file)).length >> 1);
    },
    sentence: /The log was synced up to position \d+, but ends at position \d+/,
    remedy: /Restore the directory from a backup/,
  },
  {
    damage: 'an empty write-ahead log',
    on: 'killed',
    damaging: async () => truncate(await fileOf(/\.log$/), 0),
    sentence: /The log was synced up to position \d+, but ends at position 0/,
    remedy: /Restore the directory from a backup/,
  },
  {
    damage: 'a flipped byte in a table',
    on: 'restarted',
    damaging: async () => flipInReason(await fileOf(/\.ldb$/)),
    sentence: /The log is broken at positions \d+ to \d+: its hash does not match the next batch/,
    remedy: /restore the directory from a backup/,
  },
  {
    damage: 'a truncated table',
    on: 'restarted',
    damaging: async () => {
      const file = await fileOf(/\.ldb$/);
      await truncate(file, (await readFile(file)).length >> 1);
    },
    sentence: /The log in .*log is damaged: \d+\.ldb has \d+ bytes instead of \d+/,
    remedy: /opengslb log repair.* restore a backup/,
  },
  {
    damage: 'a missing table',
    on: 'restarted',
    damaging: async () => rm(await fileOf(/\.ldb$/)),
    sentence: /The log in .*log is damaged: table \d+ of MANIFEST-\d+ is missing/,
    remedy: /opengslb log repair.* restore a backup/,
  },
  {
    damage: 'a truncated manifest',
    on: 'restarted',
    damaging: async () => truncate(await fileOf(/^MANIFEST-/), 20),
    sentence: /The log in .*log is damaged: MANIFEST-\d+ is empty or damaged/,
    remedy: /opengslb log repair.* restore a backup/,
  },
  {
    damage: 'a newer log format',
    on: 'killed',
    damaging: () => setFormat('99'),
    sentence: /The log contains format 99 at directory .*log, which this version does not support/,
    remedy: /Install the version of opengslb that wrote it, or a newer one/,
  },
  {
    damage: 'an unknown log format',
    on: 'killed',
    damaging: () => setFormat('0'),
    sentence: /The log is broken at directory .*log: unknown format 0/,
    remedy: /restore the directory from a backup/,
  },
];

/** Starts the program, which should exit by itself; if it serves, it is stopped and the test fails. */
async function started(): Promise<{ readonly code: number | null; readonly stderr: string }> {
  const child = spawn(process.execPath, [program, 'overwatch', '--config', made.configFile], { stdio: ['ignore', 'pipe', 'pipe'] });
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    if (text.includes('"serving"')) child.kill('SIGKILL');
  });
  await once(child, 'close');
  return { code: child.exitCode, stderr };
}

function refused({ code, stderr }: Awaited<ReturnType<typeof started>>, sentence: RegExp, remedy: RegExp): void {
  assert.equal(code, 1, `exit code of a rejected start: ${stderr}`);
  assert.match(stderr, sentence);
  assert.match(stderr, new RegExp(`what to do: .*${remedy.source}`));
  assert.doesNotMatch(stderr, /\n\s+at /, 'the output contains no stack trace');
}

/** Files that LevelDB writes whenever it opens a log: its info log and its lock. */
const isIgnored = (name: string) => name === 'LOCK' || name.startsWith('LOG');

async function contents(): Promise<ReadonlyMap<string, string>> {
  const names = (await readdir(log)).filter((name) => !isIgnored(name)).sort();
  return new Map(await Promise.all(names.map(async (name) => [name, (await readFile(join(log, name))).toString('hex')] as const)));
}

const skip = canMount() ? false : 'needs root to mount a tmpfs';

describe('a start is rejected with an error for', () => {
  for (const { damage, on, damaging, sentence, remedy } of rows) {
    test(damage, { timeout: 60_000 }, async () => {
      await put(kept[on]);
      await damaging();
      refused(await started(), sentence, remedy);
      refused(await started(), sentence, remedy);
    });
  }

  test('a damaged log, which stays unchanged', { timeout: 60_000 }, async () => {
    await put(kept.killed);
    await flipInReason(await fileOf(/\.log$/));
    const before = await contents();
    await started();
    assert.deepEqual(await contents(), before);
  });

  test('the log of another node', { timeout: 60_000 }, async () => {
    await put(kept.killed);
    const text = await readFile(made.configFile, 'utf8');
    await writeFile(made.configFile, text.replace('node_id: overwatch-1', 'node_id: overwatch-2'));
    refused(await started(), /The log in .*log belongs to node overwatch-1, not to overwatch-2/, /Rename this node to overwatch-1/);
    await writeFile(made.configFile, text);
  });

  test('a missing log on a full disk', { timeout: 60_000, skip }, async () => {
    await rm(data, { recursive: true, force: true });
    const disk = smallDisk(data, 8);
    try {
      await disk.fill();
      refused(await started(), /secrets cannot be used: ENOSPC: no space left on device/, /free disk space for overwatch\.data_dir/);
    } finally {
      disk.close();
    }
  });
});

test('starts with an existing log on a full or read-only disk, and writes again as soon as possible', {
  timeout: 120_000,
  skip,
}, async () => {
  await rm(data, { recursive: true, force: true });
  const disk = smallDisk(data, 8);
  const url = (node: RunningOverwatch) => `${node.apiUrl}${override('127.0.9.1')}`;
  const set = (node: RunningOverwatch) => api<{ reason: string; remedy: string }>(url(node), 'PUT', { action: 'up', reason: 'later' });
  const reasonOf = async (node: RunningOverwatch) => (await api<{ reason: string }>(url(node))).body.reason;
  let node: RunningOverwatch | undefined;
  try {
    await cp(kept.killed, data, { recursive: true });
    await disk.fill();
    for (const makeReadOnly of [false, true]) {
      if (makeReadOnly) await disk.makeReadOnly();
      node = await startOverwatchProcess(made.configFile);
      assert.equal(await resolve(node.dnsPort), '127.0.9.1');
      assert.equal(await reasonOf(node), 'reason 19');
      const { status, body } = await set(node);
      assert.deepEqual([status, body.reason], [503, 'log-unavailable']);
      assert.match(body.remedy, /disk/);
      const ready = await api<{ log_ready: boolean; message: string }>(`${node.apiUrl}/ready`);
      assert.equal(ready.body.log_ready, false);
      assert.match(ready.body.message, /log is not writable/);
      if (!makeReadOnly) await node.end('SIGKILL');
    }
    disk.makeWritable();
    await disk.empty();
    const running = node as RunningOverwatch;
    await until('a command is executed', async () => (await set(running)).status === 200, { withinMs: 60_000 });
    await running.end('SIGKILL');
    node = await startOverwatchProcess(made.configFile);
    assert.equal(await reasonOf(node), 'later');
  } finally {
    await node?.end('SIGKILL');
    disk.close();
  }
});

test('starts with an incomplete last record, and ignores it', { timeout: 60_000 }, async () => {
  await put(kept.killed);
  await appendFile(await fileOf(/\.log$/), Buffer.from([1, 2, 3, 4, 200, 0, 1, 5, 5]));
  const node = await startOverwatchProcess(made.configFile);
  const { body } = await api<{ overrides: { reason: string }[] }>(`${node.apiUrl}/overrides`);
  await node.end('SIGKILL');
  assert.deepEqual(
    body.overrides.map(({ reason }) => reason),
    ['reason 19'],
  );
});
