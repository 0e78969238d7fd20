/**
 * The logs of a simulated process: the real chained log on a plain file (`log-file.ts`) in place of LevelDB. Power loss, a full disk and
 * moved folders all come from the files. As LevelDB does, it writes when it opens a log, so a start notices a full disk.
 */
import { dirname } from 'node:path';
import { codec } from '../../engine/log/batch-codec.ts';
import type { BatchStore } from '../../engine/log/batch-store.ts';
import { type ChainedLogOptions, openChainedLog } from '../../engine/log/chained/chained-log.ts';
import { anotherNodes, errorFor, existingLog, inUse, inUseByNode, noLog, tailLost } from '../../engine/log/directory-errors.ts';
import { linkOf, type StoredRecord, sameHash, wholeChain } from '../../engine/log/hash-chain.ts';
import { broken, type EventLog, type LogEnd, noHash } from '../../engine/log/log.ts';
import type { LogStorage, OwnLogOptions } from '../../engine/log/log-storage.ts';
import type { Files } from '../../platform/host/files.ts';
import type { SimulatedDisk } from './disk/disk.ts';
import { heldBy, type Lifetime } from './lifetime.ts';
import {
  appendBatch,
  type LogContent,
  type LogFile,
  logFileIn,
  openBatchFile,
  readBatches,
  readLog,
  recordSynced,
  releaseLogFile,
  replaceLogFile,
  writeAndSync,
} from './log-file.ts';

/** The inodes of the locked directories of one machine, so that a lock moves with its directory. */
export type LogLocks = Set<number>;

interface Place {
  readonly disk: SimulatedDisk;
  readonly files: Files;
  readonly locks: LogLocks;
  readonly lifetime: Lifetime;
  readonly directory: string;
}

/** Batches in a chunk: enough to keep the overhead low, few enough that a reader can stop early. */
const chunkLength = 256;

export function simulatedLogs(disk: SimulatedDisk, locks: LogLocks, lifetime: Lifetime): LogStorage {
  const files = disk.filesFor(lifetime);
  const at = <T>(directory: string, work: (place: Place) => T): Promise<T> => {
    const place = { disk, files, locks, lifetime, directory };
    return inEvent(place, () => work(place));
  };
  return {
    openOwn: (directory, options) => at(directory, (place) => openOwn(place, options)),
    openStopped: (directory) =>
      at(directory, (place) => {
        rejectOpen(place);
        return openForReading(place);
      }),
    openLive: (directory) => at(directory, openForReading),
    create: (directory, node, start) =>
      at(directory, (place) => {
        if (files.existsSync(logFileIn(directory))) throw existingLog(directory);
        const store = fileStore(place, node);
        store.replace({ node, start, batches: [] });
        let position = 0;
        return {
          async write(record, end) {
            store.append(record);
            position = end.position;
          },
          close: () => store.sync({ position }).finally(store.close),
        };
      }),
    lock: (directory) =>
      at(directory, (place) => {
        if (isLocked(place)) return undefined;
        const unlock = files.existsSync(directory) ? lock(place) : undefined;
        return async () => unlock?.();
      }),
    rejectOpen: (directory) => at(directory, rejectOpen),
  };
}

/** The work takes as long as one call of the disk. If the process ends during it, its caller never continues. */
function inEvent<T>({ disk, lifetime, directory }: Place, work: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    disk.serve(lifetime, () => {
      try {
        const result = work();
        if (!lifetime.isEnded()) resolve(result);
      } catch (error) {
        if (!lifetime.isEnded()) reject(errorFor(directory, error));
      }
    });
  });
}

function isLocked({ files, locks, directory }: Place): boolean {
  return files.existsSync(directory) && locks.has(files.statSync(directory).ino);
}

function rejectOpen(place: Place): void {
  if (isLocked(place)) throw inUseByNode(place.directory);
}

/** Returns the function that releases the lock. */
function lock(place: Place): () => void {
  const { files, locks, lifetime, directory } = place;
  if (isLocked(place)) throw inUse(directory, undefined);
  const { ino } = files.statSync(directory);
  if (!lifetime.isEnded()) locks.add(ino);
  return heldBy(lifetime, () => locks.delete(ino));
}

function openOwn(place: Place, { node, nodeIsExplicit }: OwnLogOptions): EventLog {
  const { files, directory } = place;
  if (isLocked(place)) throw inUse(directory, undefined);
  const found = readLog(files, directory);
  if (found !== undefined && nodeIsExplicit && found.node !== node) throw anotherNodes(directory, found.node, node);
  const content = found ?? { node, start: wholeChain, batches: [] };
  const bounds = boundsOf(content);
  const store = fileStore(place, content.node);
  try {
    store.replace(content);
    recordSynced(files, directory, bounds.end.position);
    return openChainedLog({ ...bounds, store });
  } catch (error) {
    if (found !== undefined) store.open(found);
    return openChainedLog({ ...bounds, store, failure: errorFor(directory, error) });
  }
}

function openForReading(place: Place): EventLog {
  const content = readLog(place.files, place.directory);
  if (content === undefined) throw noLog(place.directory);
  const bounds = boundsOf(content);
  const store = fileStore(place, content.node);
  store.open(content);
  return openChainedLog({ ...bounds, store });
}

function boundsOf({ node, start, batches }: LogContent): Omit<ChainedLogOptions, 'store'> {
  return { node, codec, start: { ...start, at: endOf(batches[0], node).at }, end: endOf(batches.at(-1), node) };
}

function endOf(batch: StoredRecord | undefined, node: string): LogEnd {
  if (batch === undefined) return { position: 0, at: 0, hash: noHash };
  const { bytes, first, last, hash } = linkOf(batch);
  return { position: last, at: codec.decodeBatch(bytes, first, node, hash).at, hash };
}

interface FileStore extends BatchStore {
  /** For reading. */
  open(content: LogContent): void;
  /** For writing. Creates and locks the directory if necessary. */
  replace(content: LogContent): void;
  append(record: StoredRecord): void;
  sync(end: Pick<LogEnd, 'position'>): Promise<void>;
}

function fileStore(place: Place, node: string): FileStore {
  const { files, directory } = place;
  /** Undefined: the store is closed, or the disk has rejected a new log. */
  let file: LogFile | undefined;
  let unlock: (() => void) | undefined;

  function use(next: LogFile | undefined): void {
    if (file !== undefined) releaseLogFile(files, file);
    file = next;
  }

  function replace(content: LogContent): void {
    const outermost = files.mkdirSync(directory, { recursive: true });
    for (let path = directory; outermost !== undefined && path.length >= outermost.length; path = dirname(path))
      writeAndSync(files, dirname(path), 'r');
    unlock ??= lock(place);
    use(replaceLogFile(files, directory, content));
  }

  function syncUpTo(position: number): void {
    files.fsyncSync((file as LogFile).descriptor);
    recordSynced(files, directory, position);
  }

  const append = (record: StoredRecord): void => appendBatch(files, file as LogFile, record);

  return {
    open: (content) => use(openBatchFile(files, directory, content, 'r')),
    replace,
    append,
    write(record, end, sync) {
      const finish = (): boolean => {
        if (sync) syncUpTo(end.position);
        return sync;
      };
      if (place.disk.isHung()) return inEvent(place, () => append(record)).then(() => inEvent(place, finish));
      // The batch is with the kernel before the event, so the process can end between a write and its sync.
      try {
        append(record);
      } catch (error) {
        return inEvent(place, () => {
          throw error;
        });
      }
      return inEvent(place, finish);
    },
    sync: ({ position }) => inEvent(place, () => syncUpTo(position)),
    recover: (synced, records, end, isOurs) =>
      inEvent(place, () => {
        const content = readLog(files, directory) ?? { node, start: wholeChain, batches: [] };
        const kept = content.batches.filter(({ first }) => first <= synced.position);
        const [found, last] = [endOf(kept.at(-1), node), endOf(content.batches.at(-1), node)];
        if (found.position < synced.position) throw tailLost(synced.position, found.position);
        if (!sameHash(found.hash, synced.hash) || (last.position > found.position && !isOurs(last.hash)))
          throw broken(`position ${last.position}`, 'another process appended to it meanwhile');
        replace({ ...content, batches: [...kept, ...records] });
        recordSynced(files, directory, end.position);
      }),
    async *read(from) {
      const reading = file;
      if (reading === undefined) return;
      reading.users += 1;
      try {
        const { length } = reading.firsts;
        if (place.disk.isHung()) await inEvent(place, () => {});
        for (let index = indexAt(reading, from); index < length; index += chunkLength)
          yield readBatches(files, reading, index, Math.min(index + chunkLength, length));
      } finally {
        releaseLogFile(files, reading);
      }
    },
    // The batches before the new beginning go at once, so nothing is left for `remove` and `reclaim`.
    recordStart: (start) =>
      inEvent(place, () => {
        const current = file as LogFile;
        replace({ node, start, batches: readBatches(files, current, indexAt(current, start.position), current.firsts.length) });
      }),
    remove: async () => undefined,
    async reclaim() {},
    size: async (from) => (file === undefined ? 0 : (file.offsets.at(-1) as number) - (file.offsets[indexAt(file, from)] as number)),
    async close() {
      use(undefined);
      unlock?.();
    },
  };
}

/** The index of the last batch that begins at or before the position. Most readers begin near the end. */
function indexAt({ firsts }: LogFile, position: number): number {
  return Math.max(
    0,
    firsts.findLastIndex((first) => first <= position),
  );
}
