/**
 * Repairs the log of a stopped node. Only a log whose hash chain is complete can be opened, so a repair keeps the batches
 * from the beginning to the first damage, writes them to a new log, and moves the old one aside. Nothing is deleted, and
 * events are given up only with `acceptLoss`.
 *
 *     damage                                        kept                         lost
 *     none                                          -                            -
 *     files of LevelDB, all batches readable        everything                   nothing
 *     last synced batches missing                   everything that is left      the missing batches
 *     a batch changed, damaged or missing           the batches before it        it and the later ones; those stay in the old log
 *     an intact batch that cannot be decoded        no repair: another version can read it
 */
import { chown, readdir, rename, rm, stat, statfs } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { machine } from '../../platform/host/machine.ts';
import { syncFolder, timeInName } from '../../platform/synced-files.ts';
import { codec } from './batch-codec.ts';
import { type DamagedStore, openDamagedStore } from './damaged-store.ts';
import { type ChainStart, type Link, type StoredRecord, sameHash, wholeChain } from './hash-chain.ts';
import { openLevelLog, writeLevelLog } from './level-log.ts';
import { LogError, logFailureText, noHash, unknownLayout } from './log.ts';
import { copyForReading } from './machine/stopped-copy.ts';
import type { HostWithInput } from './ndjson-source.ts';
import { logDirectory } from './offline-log.ts';
import { type VerificationReport, verifyLog } from './verify.ts';

export interface RepairReport {
  /**
   * `valid`: nothing to repair. `planned`: the repair was not executed, by request. `loss`: it was not executed, because it
   * needs `acceptLoss`. `repaired`: the new log is in place.
   */
  readonly result: 'valid' | 'planned' | 'loss' | 'repaired';
  readonly node: string;
  /** The first error; null: none. */
  readonly problem: string | null;
  /** First and last position of the repaired log, and how many events it has. Last 0: none. */
  readonly first: number;
  readonly last: number;
  readonly events: number;
  /** Positions that the repaired log lacks, as far as known; null: none. */
  readonly lost: { readonly from: number; readonly to: number } | null;
  /** Where the old log was moved; null: it is unchanged. */
  readonly oldLog: string | null;
}

export interface RepairOptions {
  readonly dryRun: boolean;
  readonly acceptLoss: boolean;
  /** Part of the new names. */
  readonly now: Date;
}

export async function repairLog(host: HostWithInput, path: string, { dryRun, acceptLoss, now }: RepairOptions): Promise<RepairReport> {
  const directory = resolve(await logDirectory(host.files, path));
  const found = await verified(host, directory);
  if (found?.problem === null) {
    const { begins, position: last, events } = found;
    return { result: 'valid', node: found.node ?? '', problem: null, first: begins?.position ?? 1, last, events, lost: null, oldLog: null };
  }
  const copied = await copyForReading(directory, { isDamaged: true });
  try {
    const store = await openDamagedStore(copied.path);
    try {
      const plan = await validPart(store);
      const report = {
        node: plan.node,
        first: plan.start.position,
        last: plan.last,
        events: plan.events,
        lost: plan.lost,
        oldLog: null,
        problem: found?.problem?.error ?? 'LevelDB cannot open the log',
      };
      if (dryRun) return { ...report, result: 'planned' };
      if (plan.lost !== null && !acceptLoss) return { ...report, result: 'loss' };
      return { ...report, result: 'repaired', oldLog: await replaceLog(directory, store, plan, now) };
    } finally {
      await store.close();
    }
  } finally {
    await copied.remove();
  }
}

/** Undefined if the log cannot even be opened. */
async function verified(host: HostWithInput, directory: string): Promise<VerificationReport | undefined> {
  try {
    return await verifyLog(host, directory);
  } catch (error) {
    if (error instanceof LogError && ['log-in-use', 'log-too-new'].includes(error.code)) throw error;
    return undefined;
  }
}

interface ValidPart {
  readonly node: string;
  readonly start: ChainStart;
  readonly last: number;
  readonly events: number;
  readonly lost: RepairReport['lost'];
}

async function validPart(store: DamagedStore): Promise<ValidPart> {
  let first: Link | undefined;
  let last = 0;
  for await (const link of validLinks(store)) {
    first ??= link;
    last = link.last;
  }
  const { node } = store;
  if (node === undefined || first === undefined || last < first.first + partsAfter(first, node)) {
    const remedy = 'Restore a backup, or move the directory away and start with an empty log.';
    throw new LogError(
      'log-broken',
      `The log cannot be repaired: ${node === undefined ? 'its node name' : 'its beginning'} is lost.`,
      remedy,
    );
  }
  const end = Math.max(store.synced.position, store.lastFirst);
  const start = first.first === 1 ? wholeChain : { position: first.first, previousHash: first.previousHash };
  return { node, start, last, events: last - start.position + 1, lost: end > last ? { from: last + 1, to: end } : null };
}

/** The number of parts of the checkpoint that begins a log. */
function partsAfter({ bytes, first, hash }: Link, node: string): number {
  const [event] = codec.decodeBatch(bytes, first, node, hash).events;
  return event?.type === 'log.checkpoint' ? (event.data.parts ?? 0) : 0;
}

/**
 * The batches from the beginning of the log to the first damage. A batch is dropped if the hash in the next one, or in the
 * record of the last sync, contradicts it.
 */
async function* validLinks(store: DamagedStore): AsyncGenerator<Link> {
  let waiting: Link | undefined;
  const { synced } = store;
  for await (const link of store.read()) {
    if (waiting !== undefined && link.first !== waiting.last + 1) continue;
    if (link.last === synced.position && !sameHash(synced.hash, noHash) && !sameHash(link.hash, synced.hash)) break;
    if (waiting === undefined) {
      if (!isBeginning(link, store)) return;
    } else {
      if (!sameHash(link.previousHash, waiting.hash) || !canBeDecoded(waiting, store, true)) return;
      yield waiting;
    }
    waiting = link;
  }
  if (waiting !== undefined && canBeDecoded(waiting, store, sameHash(waiting.hash, store.synced.hash))) yield waiting;
}

/** `isConfirmed`: its hash is known from elsewhere, so that a newer version wrote it if it cannot be decoded. Otherwise it may be damaged. */
function canBeDecoded({ bytes, first, hash }: Link, { node = '' }: DamagedStore, isConfirmed: boolean): boolean {
  try {
    codec.decodeStored(bytes, first, node, hash);
    return true;
  } catch (error) {
    if (isConfirmed) throw error instanceof LogError && error.code === 'log-too-new' ? error : unknownLayout(first, logFailureText(error));
    return false;
  }
}

/** A log begins with position 1, or with a checkpoint if older events were deleted. */
function isBeginning(link: Link, { node = '', start }: DamagedStore): boolean {
  if (start !== undefined) return link.first === start.position && sameHash(link.previousHash, start.previousHash);
  if (link.first === 1) return sameHash(link.previousHash, noHash);
  return codec.decodeStored(link.bytes, link.first, node, link.hash).events[0]?.type === 'log.checkpoint';
}

/** Writes the new log beside the old one, opens it once, and exchanges both. Returns the new path of the old log. */
async function replaceLog(directory: string, store: DamagedStore, { node, start, last }: ValidPart, now: Date): Promise<string> {
  await checkPlace(directory);
  const time = timeInName(now);
  const [repaired, old] = [`${directory}.repaired-${time}`, `${directory}.damaged-${time}`];
  try {
    const writer = await writeLevelLog(repaired, node, start);
    try {
      for await (const link of validLinks(store)) {
        const record: StoredRecord = { first: link.first, bytes: link.bytes };
        const { at } = codec.decodeStored(link.bytes, link.first, node, link.hash);
        await writer.write(record, { position: link.last, at, hash: link.hash });
      }
    } finally {
      await writer.close();
    }
    const log = await openLevelLog({ directory: repaired, createIfMissing: false });
    const { position } = log.end;
    await log.close();
    if (position !== last) throw new LogError('log-broken', `The repaired log ends at ${position}, not at ${last}.`, 'Check the disk.');
    await takeOwner(directory, repaired);
  } catch (error) {
    await rm(repaired, { recursive: true, force: true });
    throw error;
  }
  await rename(directory, old);
  await rename(repaired, directory);
  syncFolder(machine.files, dirname(directory));
  return old;
}

/** The new log needs as much space as the old one, in the same file system, because the directories are exchanged. */
async function checkPlace(directory: string): Promise<void> {
  const parent = dirname(directory);
  const [own, above] = await Promise.all([stat(directory), stat(parent)]);
  if (own.dev !== above.dev) {
    const remedy = 'Copy the data directory to another volume, repair the copy, and copy its log back.';
    throw new LogError('log-unavailable', `${directory} is a volume of its own and cannot be replaced.`, remedy);
  }
  const sizes = await Promise.all((await readdir(directory)).map(async (name) => (await stat(`${directory}/${name}`)).size));
  const needed = sizes.reduce((sum, size) => sum + size, 0);
  const { bavail, bsize } = await statfs(parent);
  if (bavail * bsize > needed) return;
  throw new LogError('log-unavailable', `The repair needs ${Math.ceil(needed / 1024 / 1024)} MiB in ${parent}.`, 'Free disk space there.');
}

/** Root repairs the log of the node's user. */
async function takeOwner(from: string, to: string): Promise<void> {
  if (process.getuid?.() !== 0) return;
  const { uid, gid } = await stat(from);
  for (const path of [to, ...(await readdir(to)).map((name) => `${to}/${name}`)]) await chown(path, uid, gid);
}
