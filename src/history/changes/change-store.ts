/**
 * Keeps the stored changes in step with the log. A new file begins at each checkpoint, so a file is within the log or before it:
 *
 *     a block                                                           within the log          before it
 *     is missing, incomplete or damaged                                 it and all later ones   a gap
 *     is of another node                                                are recorded again      ignored
 *     is of another version, or its last event differs from the log     the same                used
 *
 * The oldest files are deleted when they are before the log and older than the retention, or when all have too many bytes.
 */
import { beginsBefore } from '../../engine/backup/change-file-names.ts';
import type { EventLog } from '../../engine/log/log.ts';
import type { Files } from '../../platform/host/files.ts';
import { advance } from '../../projections/evolve.ts';
import { foldVersion } from '../../projections/fold-version.ts';
import { initialState, type MutableState, type State } from '../../projections/state.ts';
import { type PastStateOptions, stateAt } from '../past-state.ts';
import { type AnswerViews, type BlockStart, recordBlock } from './block-recorder.ts';
import type { Block, BlockHead } from './change-block.ts';
import { type ChangeFile, hasHead, isIntact, openChangeFiles, type StoredBlock } from './change-files.ts';
import { type Routine, skippedEventsMin } from './routine-spans.ts';

/** Other questions wait while a block is recorded, so it takes a few seconds at most. */
const blockEventsMax = 200_000;
const blockChangesMax = 20_000;
/** A file ends at this share of the allowed bytes, and early enough to be an entry of a backup. */
const fileShare = 1 / 8;
const fileBytesMax = 64 * 2 ** 20;

export interface ChangeLimits {
  /** Changes before this time are deleted, unless they are within the log. */
  readonly expiresBefore: number;
  readonly bytesMax: number;
}

/** The log at the time of one question. */
export interface ChangeSource extends ChangeLimits, Pick<PastStateOptions, 'restore'> {
  readonly log: EventLog;
  readonly routine: Routine;
}

export interface ChangeStore {
  /** The blocks within the log, which follow each other. Removes those that must be recorded again. */
  withinLog(source: ChangeSource): Promise<readonly StoredBlock[]>;
  /** Oldest first. */
  filesBeforeLog(log: EventLog): readonly ChangeFile[];
  /** The blocks before the log, from the file that contains `from` to one in which the node ran after `to`. Files may lack their ends. */
  beforeLog(log: EventLog, from: number, to: number): readonly StoredBlock[];
  /** Writes the block after `last`, the newest within the log. It ends once the node has run after `until`. Returns its last position. */
  recordNext(source: ChangeSource, last: StoredBlock | undefined, until: number): Promise<number>;
  /** The changes by deadlines after `last`, which ends with the log, up to a time. It is not written: earlier events may follow. */
  foresee(source: ChangeSource, last: StoredBlock, until: number): Promise<Block>;
  /** Removes a block within the log, so that it is recorded again. */
  discard(block: StoredBlock): void;
  deleteOld(source: ChangeSource): void;
}

/** `version`: of this program. */
export function openChangeStore(files: Files, dataFolder: string, version: string): ChangeStore {
  const changeFiles = openChangeFiles(files, dataFolder);
  /** The log does not change its past while it is open. */
  let verifiedHash: string | undefined;
  /** At the end of the newest block, so that the next one needs no snapshot. */
  let kept: MutableState | undefined;
  let keptViews: { readonly position: number; readonly views: AnswerViews } | undefined;
  const viewsAfter = ({ head }: Block): AnswerViews | undefined => (keptViews?.position === head.to.position ? keptViews.views : undefined);

  /** Also cuts the files after them. */
  function consecutiveBlocks({ log, bytesMax }: ChangeSource): readonly StoredBlock[] {
    const all = changeFiles.list();
    const blocks: StoredBlock[] = [];
    const ofLog = all.filter((file) => !beginsBefore(file, log.oldest));
    const mayBeginLater = ofLog.length === all.length && bytesIn(all) >= bytesMax / 2;
    const isNext = ({ node, from, ...head }: BlockHead): boolean => {
      const expected = blocks.at(-1)?.head.to.position ?? (mayBeginLater ? from.position : log.oldest.position - 1);
      return node === log.node && head.version === version && head.foldVersion === foldVersion && from.position === expected;
    };
    for (const file of ofLog) {
      // The blocks of one file follow each other, because one program has appended them.
      const found = changeFiles.blocksOf(file);
      const usable = found[0] !== undefined && isNext(found[0].head) ? found : [];
      for (const block of usable) blocks.push(block);
      const end = usable.at(-1)?.end ?? 0;
      if (end === 0 || end < file.bytes) changeFiles.cut(file.path, end);
    }
    return blocks;
  }

  async function stateAfter({ log, restore }: ChangeSource, position: number, at: number): Promise<MutableState> {
    const near = kept !== undefined && kept.position <= position && position - kept.position < skippedEventsMin ? kept : undefined;
    kept = undefined;
    const start = near === undefined ? restore : async () => near;
    const state = near?.position === position ? near : await stateAt(log, { position }, { ...(start && { restore: start }) });
    if (at > state.at) advance(state, at);
    return state;
  }

  async function startAfter(source: ChangeSource, last: StoredBlock | undefined): Promise<BlockStart & { readonly state: MutableState }> {
    const { log, routine, bytesMax } = source;
    if (last !== undefined) {
      const { to, endsFile } = last.head;
      const state = await stateAfter(source, endOfRoutine(routine, log, to.position), to.at);
      const isFirstOfFile = endsFile || last.end >= Math.min(bytesMax * fileShare, fileBytesMax);
      return { state, from: to, previous: last, isFirstOfFile, views: viewsAfter(last) };
    }
    const { position, at } = log.oldest;
    // The checkpoint with which a log begins is no change.
    const state = (await beginsWithCheckpoint(log)) ? await stateAfter(source, position, at) : initialState();
    const previous = store.beforeLog(log, at, at).findLast((block) => block.head.to.position === position - 1 && isIntact(block));
    return { state, from: { position: position - 1, at }, previous, isFirstOfFile: true };
  }

  const store: ChangeStore = {
    async withinLog(source) {
      for (;;) {
        const blocks = consecutiveBlocks(source);
        const last = blocks.at(-1);
        if (last === undefined || last.head.hash === verifiedHash) return blocks;
        if (last.head.hash !== (await batchHashAt(source.log, last.head.to.position))) changeFiles.cut(last.path, 0);
        else if (isIntact(last)) verifiedHash = last.head.hash;
        else store.discard(last);
      }
    },
    filesBeforeLog: ({ oldest }) => changeFiles.list().filter((file) => beginsBefore(file, oldest)),
    beforeLog(log, from, to) {
      const earlier = store.filesBeforeLog(log);
      const first = earlier.findLastIndex(({ at }) => at <= from);
      const blocks: StoredBlock[] = [];
      for (const file of earlier.slice(Math.max(first, 0))) {
        for (const block of changeFiles.blocksOf(file)) {
          // Later blocks of the file have only the explanations and grades that changed.
          if (!hasHead(block) || block.head.node !== log.node || block.head.to.at > log.oldest.at) break;
          blocks.push(block);
        }
        if ((blocks.at(-1)?.head.livedAt ?? 0) > to) break;
      }
      return blocks;
    },
    async recordNext(source, last, until) {
      const { log } = source;
      const { state, ...start } = await startAfter(source, last);
      const recorder = recordBlock(state, start);
      const endsFile = await applyEvents(source, state, recorder, { until, checkpoint: last?.head.endsFile ? state.position + 1 : 0 });
      const hash = await batchHashAt(log, state.position);
      changeFiles.append(recorder.finish({ node: log.node, version, foldVersion, hash, endsFile }), start.isFirstOfFile ? undefined : last);
      [verifiedHash, kept] = [hash, state];
      // A checkpoint can replace the state without naming the affected services.
      keptViews = start.isFirstOfFile ? undefined : { position: state.position, views: recorder.views };
      store.deleteOld(source);
      // Callers repeat this call until the blocks reach far enough.
      if (consecutiveBlocks(source).at(-1)?.head.to.position !== state.position) throw new Error('stored changes cannot be read back');
      return state.position;
    },
    async foresee(source, last, until) {
      const { to } = last.head;
      const state = await stateAfter(source, endOfRoutine(source.routine, source.log, to.position), to.at);
      const recorder = recordBlock(state, { from: to, previous: last, isFirstOfFile: false, views: viewsAfter(last) });
      recorder.passTime(until);
      return recorder.finish(last.head);
    },
    discard({ path, start }) {
      changeFiles.cut(path, start);
      [kept, keptViews] = [undefined, undefined];
    },
    deleteOld(source) {
      for (const { path } of surplusOf(changeFiles.list(), source)) changeFiles.cut(path, 0);
    },
  };
  return store;
}

/** The position up to which nothing changes after `position`. */
export function endOfRoutine({ spans, since }: Routine, log: EventLog, position: number): number {
  const to = position >= since ? log.end.position : spans.find((span) => span.from <= position && position < span.to)?.to;
  return Math.min(to ?? position, log.end.position);
}

/** Applies the events of one block. Returns whether it ends before a checkpoint, other than that at the position `checkpoint`. */
async function applyEvents(
  { log, routine }: ChangeSource,
  state: State,
  recorder: ReturnType<typeof recordBlock>,
  { until, checkpoint }: { readonly until: number; readonly checkpoint: number },
): Promise<boolean> {
  const lastPosition = state.position + blockEventsMax;
  for await (const events of log.readEvents({ from: state.position + 1 })) {
    for (const event of events) {
      if (event.position <= state.position) continue;
      if (event.type === 'log.checkpoint' && event.position !== checkpoint) {
        recorder.passTime(event.at);
        return true;
      }
      recorder.apply(event);
      if (recorder.size >= blockChangesMax) return false;
    }
    const isRoutineNext = endOfRoutine(routine, log, state.position) > state.position;
    if (isRoutineNext || state.livedAt > until || state.position >= lastPosition) break;
  }
  return false;
}

export async function beginsWithCheckpoint(log: EventLog): Promise<boolean> {
  for await (const { events } of log.read()) return events[0]?.type === 'log.checkpoint';
  return false;
}

/** Of the batch that contains a position; empty if the log does not. */
export async function batchHashAt(log: EventLog, position: number): Promise<string> {
  if (position < log.oldest.position || position > log.end.position) return '';
  for await (const { hash } of log.read({ from: position })) return Buffer.from(hash).toString('hex');
  return '';
}

const bytesIn = (files: readonly ChangeFile[]): number => files.reduce((sum, { bytes }) => sum + bytes, 0);

/** Within the log, half of the allowed bytes always stay: with fewer, the beginning counts as lost and is recorded again. */
function surplusOf(all: readonly ChangeFile[], { log, expiresBefore, bytesMax }: ChangeSource): readonly ChangeFile[] {
  let bytes = bytesIn(all);
  const surplus: ChangeFile[] = [];
  for (const [index, file] of all.slice(0, -1).entries()) {
    const isBeforeLog = beginsBefore(file, log.oldest);
    const hasExpired = isBeforeLog && (all[index + 1] as ChangeFile).at <= expiresBefore;
    if (!hasExpired && (bytes <= bytesMax || (!isBeforeLog && bytes - file.bytes < bytesMax / 2))) break;
    surplus.push(file);
    bytes -= file.bytes;
  }
  return surplus;
}
