/** A start deletes and overwrites nothing that it cannot read. */
import assert from 'node:assert/strict';
import { appendFile, cp, mkdir, mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, describe, it } from 'node:test';
import { z } from 'zod';
import { machineIo } from '../../src/cli/machine-io.ts';
import { createLocalLeases } from '../../src/cluster/leases/local-leases.ts';
import { createCodec } from '../../src/engine/log/batch-codec.ts';
import { readManifest } from '../../src/engine/log/level-files.ts';
import { openLevelLog } from '../../src/engine/log/level-log.ts';
import type { LogError } from '../../src/engine/log/log.ts';
import { isTable, isWriteAhead } from '../../src/engine/log/log-file-names.ts';
import { checkAfterCrash, openOwnLog } from '../../src/engine/log/machine/own-log.ts';
import { repairLog } from '../../src/engine/log/repair.ts';
import { verifyLog } from '../../src/engine/log/verify.ts';
import { defineEvent } from '../../src/events/define-event.ts';
import { countBoot } from '../../src/nodes/agent/state-folder.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { madeUpFact } from '../support/catalogues.ts';

let folder: string;
let directory: string;
let warnings: unknown[];
const events = 30;
const stopped = { type: 'node.stopped', data: { reason: 'x' } } as const;
const at = (name: string) => join(directory, name);
const namesOf = async (isIt: (name: string) => boolean) => (await readdir(directory)).filter(isIt).sort();
const manifest = async () => at((await readFile(at('CURRENT'), 'utf8')).trim());
const writeAhead = async () => at((await namesOf(isWriteAhead))[0] as string);

/** Three runs: two tables and a write-ahead file. `run-1` is the directory after the first. */
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-start-'));
  directory = join(folder, 'data', 'log');
  for (const run of [1, 2, 3]) {
    const log = await openLevelLog({ directory, node: 'ow-1' });
    for (let count = 0; count < events / 3; count++) await log.append([stopped], run, { sync: true });
    await log.close();
    await cp(directory, join(folder, `run-${run}`), { recursive: true });
  }
});
beforeEach(async () => {
  warnings = [];
  await rm(join(folder, 'data'), { recursive: true });
  await cp(join(folder, 'run-3'), directory, { recursive: true });
});
after(() => rm(folder, { recursive: true }));

/** Returns the last position. */
async function start(): Promise<number> {
  await checkAfterCrash(directory, { warn: (details: unknown) => void warnings.push(details) });
  const log = await openOwnLog({ directory, node: 'ow-1' });
  await log.close();
  return log.end.position;
}

const contents = async () => Promise.all((await namesOf(() => true)).map(async (name) => [name, await readFile(at(name), 'hex')]));
const repair = (acceptLoss: boolean) => repairLog(machineIo, directory, { dryRun: false, acceptLoss, now: new Date() });

async function assertRejectedUnchanged(): Promise<void> {
  const found = await contents();
  await assert.rejects(start(), ({ remedy }: LogError) => remedy.includes('log repair'));
  assert.notEqual((await verifyLog(machineIo, directory)).problem, null);
  assert.deepEqual(await contents(), found);
}

describe('a start changes nothing, and a repair keeps all events', () => {
  const earlier = (name: string) => cp(join(folder, 'run-1', name), at(name));
  const rows: Readonly<Record<string, () => Promise<unknown>>> = {
    'without CURRENT': () => rm(at('CURRENT')),
    'without CURRENT and SYNCED': () => Promise.all([rm(at('CURRENT')), rm(at('SYNCED'))]),
    'if CURRENT is empty': () => writeFile(at('CURRENT'), ''),
    'if CURRENT is outdated': () => earlier('CURRENT'),
    'without the manifest': async () => rm(await manifest()),
    'if the manifest is empty': async () => truncate(await manifest()),
    'if the manifest is cut': async () => truncate(await manifest(), (await readFile(await manifest())).length - 3),
    'if CURRENT and the manifest are outdated': () => Promise.all(['CURRENT', 'MANIFEST-000002'].map(earlier)),
    'if an earlier copy was written over the directory': () => cp(join(folder, 'run-1'), directory, { recursive: true }),
  };
  for (const [name, damage] of Object.entries(rows)) {
    it(name, async () => {
      await damage();
      await assertRejectedUnchanged();
      assert.equal((await repair(false)).result, 'repaired');
      assert.equal(await start(), events);
    });
  }
});

describe('a start changes nothing', () => {
  const rows: Readonly<Record<string, () => Promise<unknown>>> = {
    'if a table is missing': async () => rm(at((await namesOf(isTable))[1] as string)),
    'if a table is empty': async () => truncate(at((await namesOf(isTable))[1] as string)),
    'if a synced write is cut': async () => truncate(await writeAhead(), (await readFile(await writeAhead())).length - 3),
    'if a synced write is damaged': async () => writeFile(await writeAhead(), (await readFile(await writeAhead())).fill(1, 20, 30)),
  };
  for (const [name, damage] of Object.entries(rows)) {
    it(name, async () => {
      await damage();
      await assertRejectedUnchanged();
      assert.equal((await repair(false)).result, 'loss');
    });
  }
});

describe('after a crash', () => {
  it('the node starts, and keeps the file with an incomplete write', async () => {
    await appendFile(await writeAhead(), 'the beginning of a record');
    const torn = await readFile(await writeAhead());
    assert.equal(await start(), events);
    assert.deepEqual(await readFile((warnings as [{ copy: string }])[0].copy), torn);
  });

  it('reading the log does not write to an incomplete table, and the node starts', async () => {
    const next = Number.parseInt((await namesOf(isWriteAhead))[0] as string, 10) + 1;
    for (const number of [next, next + 1, next + 2]) await writeFile(at(`${String(number).padStart(6, '0')}.ldb`), 'incomplete');
    const found = await contents();
    assert.equal((await verifyLog(machineIo, directory)).position, events);
    assert.deepEqual(await contents(), found);
    assert.equal(await start(), events);
  });

  it('during the first start, the node creates a log', async () => {
    await rm(directory, { recursive: true });
    await mkdir(directory);
    await writeFile(at('MANIFEST-000001'), '');
    assert.equal(await start(), 0);
  });
});

it('finds the tables in a manifest of several blocks', async () => {
  const log = await openLevelLog({ directory, writeBufferBytes: 1 });
  const large = { type: 'node.stopped', data: { reason: 'x'.repeat(200) } } as const;
  for (let count = 0; count < 2_000 && (await readFile(await manifest())).length < 33_000; count++)
    await log.append(new Array(350).fill(large), 3, { sync: false });
  await log.close();
  const { tables, bytes } = (await readManifest(directory)) as Exclude<Awaited<ReturnType<typeof readManifest>>, string>;
  assert(bytes.length > 32_768);
  for (const [number, size] of tables) assert.equal((await readFile(at(`${String(number).padStart(6, '0')}.ldb`))).length, size);
  assert.equal(await start(), log.end.position);
});

describe('intact events that this version cannot decode', () => {
  const rows = { 'an unknown type': 901, 'another layout of a known version': 2 };
  for (const [name, code] of Object.entries(rows)) {
    it(`are not repaired away: ${name}`, async () => {
      await rm(directory, { recursive: true });
      const data = z.strictObject({ reason: z.string(), more: z.string() });
      const codec = createCodec([defineEvent({ type: 'lamp.broken', code, meaning: '', data })]);
      const log = await openLevelLog({ directory, node: 'ow-1', codec });
      for (const time of [1, 2]) await log.append([madeUpFact('lamp.broken', { reason: 'x', more: 'y' })], time, { sync: true });
      await log.close();
      const needsNewer = ({ code, remedy }: LogError) => code === 'log-too-new' && /newer/.test(remedy) && !/repair/.test(remedy);
      await assert.rejects(start(), needsNewer);
      await assert.rejects(repair(true), needsNewer);
      await rm(at('CURRENT'));
      await assert.rejects(repair(true), needsNewer);
    });
  }
});

describe('a damaged file that the node replaces is kept', () => {
  const rows: Readonly<Record<string, (path: string) => unknown>> = {
    boot: (path) => countBoot(machine.files, path, 0),
    'lease-notes.json': (path) => createLocalLeases(machine, { now: () => 0 }, [], path),
  };
  for (const [name, open] of Object.entries(rows)) {
    it(name, async () => {
      await writeFile(at(name), 'damaged', { mode: 0o600 });
      open(at(name));
      const [kept = ''] = await namesOf((each) => each.startsWith(`${name}.damaged-`));
      assert.equal(await readFile(at(kept), 'utf8'), 'damaged');
    });
  }
});
