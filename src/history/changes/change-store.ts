/**
 * Keeps the stored changes in step with the log. A new file begins at each checkpoint, so a file is within the log or before it:
 *
 *     a block                                                           within the log          before it
 *     is missing, incomplete or damaged                                 it and all later ones   a gap
 *     is of another node                                                are recorded again      ignored
 *     ends with another event than the log has there                    the same                used
 *     is of another version                                             used                    used
 *
 * A block of another version shows what the node did at that time. The rules of this version may compute something else from its events.
 *
 * A question reads the changes after the last block from drafts, which stay in memory and lack the explanations that take most of the
 * time of a recording.
 *
 * The oldest files are deleted when they are before the log and older than the retention, or when all have too many bytes.
 */
import { beginsBefore } from '../../engine/backup/change-file-names.ts';
import type { EventLog } from '../../engine/log/log.ts';
import type { LogPlace } from '../../events/event.ts';
import type { Files } from '../../platform/host/files.ts';
import { advance } from '../../projections/evolve.ts';
import { foldVersion } from '../../projections/fold-version.ts';
import { initialState, type MutableState, type State } from '../../projections/state.ts';
import { type PastStateOptions, stateAt } from '../past-state.ts';
import { type AnswerViews, type BlockRecorder, type BlockStart, type DraftSection, recordBlock } from './block-recorder.ts';
import type { Block, BlockHead } from './change-block.ts';
import { type ChangeFile, hasHead, isIntact, openChangeFiles, type StoredBlock } from './change-files.ts';
import { type Routine, skippedEventsMin } from './routine-spans.ts';

/** Other questions wait while a block is recorded, so it takes a few seconds at most. */
const blockEventsMax = 200_000;
/** Each block visits all services once, so more services need larger blocks. */
const blockChangesMax = ({ configuration }: State): number => Math.max(20_000, 2 * (configuration?.domains.size ?? 0));
/**
 * A recording may pause after each step. A first start has about nine changes for each name, so it takes the same number of steps on a node
 * of any size, and the pauses do not prolong a recording that is long anyway.
 */
const stepChangesMax = ({ configuration }: State): number => Math.max(25, (configuration?.domains.size ?? 0) / 40);
const stepEventsMax = (state: State): number => 20 * stepChangesMax(state);
/** Drafts with more changes than this number of full blocks take too much memory, and are recorded instead. */
const draftedBlocksMax = 10;
/** A file ends at this share of the allowed bytes, and early enough to be an entry of a backup. */
const fileShare = 1 / 8;
const fileBytesMax = 64 * 2 ** 20;

export interface ChangeLimits {
  /** Changes before this time are deleted, unless they are within the log. */
  readonly expiresBefore: number;
  readonly bytesMax: number;
}

/** The log at the time of one question. */
export interface ChangeSource extends ChangeLimits, Pick<PastStateOptions, 'restore' | 'pause'> {
  readonly log: EventLog;
  readonly routine: Routine;
}

export interface ChangeStore {
  /** Of this program. */
  readonly version: string;
  /** The blocks within the log, which follow each other. Removes those that must be recorded again. */
  withinLog(source: ChangeSource): Promise<readonly StoredBlock[]>;
  /** Oldest first. */
  filesBeforeLog(log: EventLog): readonly ChangeFile[];
  /** The blocks before the log, from the file that contains `from` to one in which the node ran after `to`. Files may lack their ends. */
  beforeLog(log: EventLog, from: number, to: number): readonly StoredBlock[];
  /** Writes the block after `last`, the newest within the log. It ends once the node has run after `until`. Returns its last position. */
  recordNext(source: ChangeSource, last: StoredBlock | undefined, until: number): Promise<number>;
  /** The drafts of the timeline that follow `last`, the newest block within the log. */
  draftsAfter(log: EventLog, last: StoredBlock | undefined): readonly Block[];
  /** Like `recordNext`, but returns a draft. `last` may be one too. Undefined: the caller must record the block. */
  draftNext(source: ChangeSource, last: Block | undefined, until: number, only: DraftSection): Promise<Block | undefined>;
  /** The changes by deadlines after `last`, which ends with the log, up to a time. It is not written: earlier events may follow. */
  foresee(source: ChangeSource, last: Block, until: number, only?: DraftSection): Promise<Block>;
  /** Removes a block within the log, so that it is recorded again. */
  discard(block: StoredBlock): void;
  deleteOld(source: ChangeSource): void;
}

/** `version`: of this program. */
export function openChangeStore(files: Files, dataFolder: string, version: string): ChangeStore {
  const changeFiles = openChangeFiles(files, dataFolder);
  /** The log does not change its past while it is open. */
  let verifiedHash: string | undefined;
  /** What the newest block or draft ends with, so that the next one needs no snapshot. */
  let kept: { readonly to: LogPlace; state: MutableState | undefined; readonly views: AnswerViews | undefined } | undefined;
  const keptAt = (to: LogPlace): typeof kept => (kept?.to.position === to.position && kept.to.at === to.at ? kept : undefined);
  let drafts: readonly Block[] = [];
  /** While a recording catches up, each of its blocks would discard the drafts. */
  let mustRecord = false;

  /** Also cuts the files after them. */
  function consecutiveBlocks({ log, bytesMax }: ChangeSource): readonly StoredBlock[] {
    const all = changeFiles.list();
    const blocks: StoredBlock[] = [];
    const ofLog = all.filter((file) => !beginsBefore(file, log.oldest));
    const mayBeginLater = ofLog.length === all.length && bytesIn(all) >= bytesMax / 2;
    const isNext = ({ node, from }: BlockHead): boolean => {
      const expected = blocks.at(-1)?.head.to.position ?? (mayBeginLater ? from.position : log.oldest.position - 1);
      return node === log.node && from.position === expected;
    };
    for (const file of ofLog) {
      // The blocks of one file follow each other, because they are only appended.
      const found = changeFiles.blocksOf(file);
      const usable = found[0] !== undefined && isNext(found[0].head) ? found : [];
      for (const block of usable) blocks.push(block);
      const end = usable.at(-1)?.end ?? 0;
      if (end === 0 || end < file.bytes) changeFiles.cut(file.path, end);
    }
    return blocks;
  }

  /** `to`: where the previous block ends. Nothing changes from there to `position`. */
  async function stateAfter({ log, restore }: ChangeSource, to: LogPlace, position: number): Promise<MutableState> {
    const found = keptAt(to);
    const near = position - to.position < skippedEventsMin ? found?.state : undefined;
    if (found !== undefined) found.state = undefined;
    const start = near === undefined ? restore : async () => near;
    const state = near?.position === position ? near : await stateAt(log, { position }, { ...(start && { restore: start }) });
    if (to.at > state.at) advance(state, to.at);
    return state;
  }

  async function startAfter(
    source: ChangeSource,
    last: Block | StoredBlock | undefined,
  ): Promise<BlockStart & { readonly state: MutableState }> {
    const { log, routine, bytesMax } = source;
    if (last !== undefined) {
      const { to, endsFile } = last.head;
      const state = await stateAfter(source, to, endOfRoutine(routine, log, to.position));
      const isFirstOfFile = endsFile || ('end' in last && last.end >= Math.min(bytesMax * fileShare, fileBytesMax));
      return { state, from: to, previous: last, isFirstOfFile, views: keptAt(to)?.views };
    }
    const { position, at } = log.oldest;
    // The checkpoint with which a log begins is no change.
    const state = (await beginsWithCheckpoint(log)) ? await stateAfter(source, log.oldest, position) : initialState();
    const previous = store.beforeLog(log, at, at).findLast((block) => block.head.to.position === position - 1 && isIntact(block));
    return { state, from: { position: position - 1, at }, previous, isFirstOfFile: true };
  }

  async function derive(source: ChangeSource, last: Block | undefined, until: number, only?: DraftSection) {
    const { log } = source;
    const { state, ...start } = await startAfter(source, last);
    const recorder = recordBlock(state, start, only);
    const checkpoint = last?.head.endsFile ? state.position + 1 : 0;
    // A draft that ended within a large batch would have to decode it again.
    const endsFile = await applyEvents(source, state, recorder, { until, checkpoint, blocks: only === undefined ? 1 : draftedBlocksMax });
    const hash = only === undefined ? await batchHashAt(log, state.position) : '';
    const block = recorder.finish({ node: log.node, version, foldVersion, hash, endsFile });
    // A checkpoint can replace the state without naming the affected services.
    const end = { to: block.head.to, state, views: checkpoint === 0 ? recorder.views : undefined };
    return { block, end, isFirstOfFile: start.isFirstOfFile };
  }

  function forget(): void {
    [kept, drafts] = [undefined, []];
  }

  const store: ChangeStore = {
    version,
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
      if (drafts.length > 0 || last === undefined) forget();
      const { block, end, isFirstOfFile } = await derive(source, last, until);
      const { position } = end.to;
      changeFiles.append(block, isFirstOfFile ? undefined : last);
      [verifiedHash, kept] = [block.head.hash, end];
      mustRecord = endOfRoutine(source.routine, source.log, position) < source.log.end.position;
      store.deleteOld(source);
      // Callers repeat this call until the blocks reach far enough.
      if (consecutiveBlocks(source).at(-1)?.head.to.position !== position) throw new Error('stored changes cannot be read back');
      return position;
    },
    draftsAfter(log, last) {
      const from = drafts[0]?.head.from.position;
      if (from !== undefined && from !== (last?.head.to.position ?? log.oldest.position - 1)) forget();
      return drafts;
    },
    async draftNext(source, last, until, only) {
      if (mustRecord) return undefined;
      const { block, end } = await derive(source, last, until, only);
      if (only === 'availability') return block;
      [kept, drafts] = [end, [...drafts, block]];
      const changes = drafts.reduce((sum, draft) => sum + draft.timeline().changes.length, 0);
      mustRecord = changes >= draftedBlocksMax * blockChangesMax(end.state);
      return block;
    },
    async foresee(source, last, until, only) {
      const { state, ...start } = await startAfter(source, last);
      const recorder = recordBlock(state, { ...start, isFirstOfFile: false }, only);
      recorder.passTime(until);
      return recorder.finish(last.head);
    },
    discard({ path, start }) {
      changeFiles.cut(path, start);
      forget();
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

/** Applies the events of one block, which may have the changes of several `blocks`. Returns whether it ends before a checkpoint, other than that at the position `checkpoint`. */
async function applyEvents(
  { log, routine, pause }: ChangeSource,
  state: State,
  recorder: BlockRecorder,
  { until, checkpoint, blocks }: Readonly<Record<'until' | 'checkpoint' | 'blocks', number>>,
): Promise<boolean> {
  const lastPosition = state.position + blockEventsMax;
  let step = { size: recorder.size, position: state.position };
  for await (const events of log.readEvents({ from: state.position + 1 })) {
    for (const event of events) {
      if (event.position <= state.position) continue;
      if (event.type === 'log.checkpoint' && event.position !== checkpoint) {
        recorder.passTime(event.at);
        return true;
      }
      recorder.apply(event);
      if (recorder.size >= blocks * blockChangesMax(state)) return false;
      if (recorder.size - step.size < stepChangesMax(state) && state.position - step.position < stepEventsMax(state)) continue;
      step = { size: recorder.size, position: state.position };
      await pause?.();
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
