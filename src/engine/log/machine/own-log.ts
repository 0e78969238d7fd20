/**
 * Opens the log of a node, also on a disk that rejects writes. LevelDB writes when it opens a directory, so a full disk
 * would prevent the start, and with it DNS or monitoring. In this case a copy in memory is opened: tables are linked, the rest takes a few
 * megabytes. It rejects writes until `reopen` finds that the log's own directory is writable again.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { machine } from '../../../platform/host/machine.ts';
import type { Logger } from '../../../platform/logger.ts';
import { keepDamaged, syncFolder } from '../../../platform/synced-files.ts';
import type { BatchStore } from '../batch-store.ts';
import { verifiedLinks } from '../blocks/verified-links.ts';
import { openChainedLog } from '../chained/chained-log.ts';
import { errorFor, inUse } from '../directory-errors.ts';
import { inspectFiles } from '../level-files.ts';
import { type LevelLogOptions, type LevelStore, openLevelLog, openLevelStore } from '../level-log.ts';
import { type EventLog, LogError } from '../log.ts';
import { isTable } from '../log-file-names.ts';
import { type CopiedDirectory, copyDirectory, openStoppedCopy, rejectOpenLog } from './stopped-copy.ts';

/** Folders for the copy, in order of preference. The folder for temporary files is often on the full disk. */
const copyFolders = ['/dev/shm', tmpdir()];

/**
 * Call this before the log is opened, because LevelDB then deletes unlisted tables and incomplete writes. A crash leaves both, but so does
 * damage: rejects, and changes nothing, unless a copy shows that the log is complete without them.
 */
export async function checkAfterCrash(directory: string, logger: Pick<Logger, 'warn'>): Promise<void> {
  try {
    const { unlisted = [], torn = [] } = (await inspectFiles(directory)) ?? {};
    if (unlisted.length + torn.length === 0) return;
    const log = await openStoppedCopy(directory);
    try {
      // Opening has checked the end. A table may be from any part of the log.
      const { read, start, end } = log.stored();
      if (unlisted.length > 0 && end.position > 0) for await (const _ of verifiedLinks(read(start.position), start.position, end, start));
    } finally {
      await log.close();
    }
    for (const name of torn)
      logger.warn({ file: name, copy: keepDamaged(machine.files, join(directory, name)) }, 'incomplete write in the log skipped');
  } catch (error) {
    // The first start ended before it had written anything.
    if (error instanceof LogError && error.code === 'log-closed' && !(await readdir(directory)).some(isTable)) return;
    // The files of a running node change at any time.
    await rejectOpenLog(directory).catch((cause: unknown) => Promise.reject(inUse(directory, cause)));
    throw errorFor(directory, error);
  }
}

/** Opens or creates the log. Rejects if it can be neither written nor read. */
export async function openOwnLog(options: LevelLogOptions): Promise<EventLog> {
  try {
    const isNew = !existsSync(options.directory);
    const log = await openLevelLog(options);
    // LevelDB syncs the files in its directory, but not the entry of the directory itself.
    if (isNew) syncFolder(machine.files, dirname(resolve(options.directory)));
    return log;
  } catch (error) {
    if (!(error instanceof LogError) || error.code !== 'log-unavailable') throw error;
    const copy = await openCopy(options);
    if (copy === undefined) throw error;
    const store = untilWritable(copy, () => openLevelStore(options));
    return openChainedLog({ ...copy.opened, store, failure: error });
  }
}

interface OpenCopy {
  readonly opened: LevelStore;
  readonly files: CopiedDirectory;
}

/** Undefined: no copy can be created, or the log cannot be read either. */
async function openCopy(options: LevelLogOptions): Promise<OpenCopy | undefined> {
  for (const parent of copyFolders) {
    const files = await copyTo(parent, resolve(options.directory)).catch(() => undefined);
    if (files === undefined) continue;
    try {
      return { opened: await openLevelStore({ ...options, directory: files.path }), files };
    } catch {
      await files.remove();
    }
  }
  return undefined;
}

async function copyTo(parent: string, directory: string): Promise<CopiedDirectory> {
  const name = `opengslb-log-${createHash('sha256').update(directory).digest('hex').slice(0, 16)}-`;
  // Removes the copy of a killed process.
  for (const left of await readdir(parent)) if (left.startsWith(name)) await rm(join(parent, left), { recursive: true, force: true });
  if (existsSync(join(directory, 'CURRENT'))) return copyDirectory(directory, { prefix: join(parent, name), copyTable: symlink });
  const path = await mkdtemp(join(parent, name));
  return { path, remove: () => rm(path, { recursive: true, force: true }) };
}

/** Uses the copy until `recover` can open the log's own directory. */
function untilWritable({ opened, files }: OpenCopy, openOriginal: () => Promise<LevelStore>): BatchStore {
  let store = opened.store;
  let isCopy = true;

  async function closeCopy(): Promise<void> {
    isCopy = false;
    await store.close();
    await files.remove();
  }

  return {
    write: (...batch) => store.write(...batch),
    sync: (end) => store.sync(end),
    read: (from) => store.read(from),
    recordStart: (start) => store.recordStart(start),
    remove: (from, before) => store.remove(from, before),
    reclaim: (from, before) => store.reclaim(from, before),
    size: (from) => store.size(from),
    async recover(...events) {
      if (isCopy) {
        const original = await openOriginal();
        await closeCopy();
        store = original.store;
      }
      await store.recover(...events);
    },
    close: () => (isCopy ? closeCopy() : store.close()),
  };
}
