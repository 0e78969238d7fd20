/**
 * Answers questions about the past from the stored changes, after it has derived those that are missing.
 *
 *     the period begins                                    source
 *     within the log, and recording is not far behind it   stored changes, and drafts for the time after them
 *     within the log otherwise, or the files fail          a replay of the events
 *     before the log                                       stored changes. If they lack a part, availability omits it; others are rejected
 *
 * Only a replay explains a moment with all details. But another version may have answered at that moment, with other rules:
 *
 *     the stored explanation has          the question is about   explanation
 *     the same answers and statuses       anything                of the replay
 *     others                              all clients             the stored one
 *     others                              one client              of the replay, marked as recomputed
 */
import { basename } from 'node:path';
import { formatTime } from '../../base/format-time.ts';
import { beginsBefore, changesFolder, changesName } from '../../engine/backup/change-file-names.ts';
import { LogError } from '../../engine/log/log.ts';
import { digestDelayMsMax } from '../../projections/node/recorded-answers.ts';
import type { AvailabilityRecord } from '../availability/availability-record.ts';
import type { ExplainedClient, Explanation } from '../explanation.ts';
import type { HistoryQueries } from '../history-queries.ts';
import { firstPositionSince, timeOf } from '../moments/find-position.ts';
import type { Moment } from '../moments/moment.ts';
import type { DraftSection } from './block-recorder.ts';
import { type Block, indexOfBlockAt } from './change-block.ts';
import { DamagedBlock, isIntact, type StoredBlock } from './change-files.ts';
import { type ChangeSource, type ChangeStore, endOfRoutine } from './change-store.ts';
import { skippedEventsMin } from './routine-spans.ts';
import { haveSameOutcome, storedExplanation } from './stored-explanations.ts';
import { type Period, storedAvailability, storedTimeline } from './stored-periods.ts';

/** A question does not wait for the recording of more events than these before its period. */
const backlogEventsMax = 2 * skippedEventsMin;

/** A disk that damages each new block must not keep a question running. */
const repeatsMax = 10;

export interface ChangeQueries extends HistoryQueries {
  /** Records the next block, unless all events up to a position are recorded. Returns the position up to which they are. */
  recordChanges(until: number): Promise<number>;
  /** Reads all blocks before a position, and removes the first damaged one while its events can still replace it. */
  verifyChanges(before: number): Promise<void>;
}

interface StoredMoment {
  /** Undefined: there was no such service. */
  readonly explanation: Explanation | undefined;
  readonly marks: Pick<Explanation, 'at' | 'not_running' | 'recomputed'>;
  /** Of the program that stored the explanation. */
  readonly version: string;
}

/** `replayed`: the same questions, answered from the events. */
export function withStoredChanges(replayed: HistoryQueries, store: ChangeStore, source: ChangeSource): ChangeQueries {
  const { log } = source;
  /** A log that begins with its first event can only follow a lost one, so a period that reaches it begins with it. */
  const isBeforeLog = (from: Moment, to: Moment): boolean =>
    'at' in from && from.at < log.oldest.at && (log.oldest.position > 1 || ('at' in to && to.at < log.oldest.at));
  let repeatsLeft = repeatsMax;
  const beyondLog = { log_begins: formatTime(log.oldest.at) };

  /** Undefined: the events must be replayed. */
  async function guarded<T>(period: Pick<Period, 'from' | 'to'>, attempt: () => Promise<T | undefined>): Promise<T | undefined> {
    try {
      return await attempt();
    } catch (error) {
      const isDamaged = error instanceof DamagedBlock;
      if (isDamaged && beginsBefore(error.block.file, log.oldest)) throw damagedChanges(error);
      // Recording for a question also deletes expired files, which the question may have listed.
      if ((isDamaged || (error as NodeJS.ErrnoException).code === 'ENOENT') && repeatsLeft > 0) {
        repeatsLeft -= 1;
        if (isDamaged) store.discard(error.block);
        return guarded(period, attempt);
      }
      // The recording in the background reports the failure. A replay of a cancelled question ends at its first read.
      if (!(error instanceof LogError) && !isBeforeLog(period.from, period.to)) return undefined;
      throw 'syscall' in (error as Error) ? unusableChanges(error as Error) : error;
    }
  }

  function read<T>(period: Period, only: DraftSection | undefined, of: (blocks: readonly Block[]) => T): Promise<T | undefined> {
    return guarded(period, async () => {
      const blocks = await (isBeforeLog(period.from, period.to)
        ? blocksBeyondLog(store, source, period)
        : blocksOfLog(store, source, period, only));
      return blocks && of(blocks);
    });
  }

  /** Undefined: the stored changes lack that time. */
  function readExplanation(at: number, service: string): Promise<StoredMoment | undefined> {
    const period = { from: { at }, to: { at }, fromAt: at, toAt: at };
    return read(period, undefined, (blocks) => {
      const { not_running: notRunning, recomputed: [recomputed] = [] } = storedTimeline(blocks, period, { service, entriesMax: 1 });
      const marks = {
        at: formatTime(at),
        ...(notRunning !== undefined && { not_running: notRunning }),
        ...(recomputed !== undefined && { recomputed: { version: recomputed.version } }),
      };
      const { version } = (blocks[indexOfBlockAt(blocks, { at })] as Block).head;
      return { explanation: storedExplanation(fromFirstOfFile(blocks, { at }), service, at), marks, version };
    });
  }

  /** A block that follows one of another version begins before the upgrade. */
  async function mayPrecedeUpgrade(moment: Moment): Promise<boolean> {
    const blocks =
      (await guarded({ from: moment, to: moment }, async () => {
        const all = await store.withinLog(source);
        const index = indexOfBlockAt(all, moment);
        return all.slice(Math.max(index - 1, 0), index + 1).map(({ head }) => head);
      })) ?? [];
    return blocks.some(({ comparison }) => comparison.version !== store.version);
  }

  /** Implements the second table above. */
  async function explainWithinLog(moment: Moment, service: string, client?: ExplainedClient): Promise<Explanation | undefined> {
    const computed = await replayed.explain(moment, service, client);
    if (computed === undefined || !(await mayPrecedeUpgrade(moment))) return computed;
    const found = await readExplanation(Date.parse(computed.at), service);
    if (found?.explanation === undefined) return computed;
    const { explanation, marks, version } = found;
    const { recomputed: _ofNode, ...unmarked } = computed;
    if (haveSameOutcome(explanation, computed)) return { ...unmarked, ...marks };
    // Several events can have one time, and only the explanation after the last one is stored.
    if ('position' in moment && computed.recomputed === undefined) return computed;
    if (client !== undefined) return { ...computed, recomputed: { version } };
    return { ...explanation, ...marks, stored: { version, recorded_at: explanation.at } };
  }

  return {
    ...replayed,
    async timeline(from, to, filter) {
      const isInLog = (moment: Moment): boolean => 'at' in moment || moment.position >= log.oldest.position;
      if (!isInLog(from) || !isInLog(to)) return replayed.timeline(from, to, filter);
      const period = await periodOf(source, from, to);
      const timeline = await read(period, 'timeline', (blocks) => storedTimeline(blocks, period, filter));
      if (timeline === undefined) return replayed.timeline(from, to, filter);
      return isBeforeLog(from, to) ? { ...timeline, beyond_log: beyondLog } : timeline;
    },
    async availability(from, to) {
      const period = await periodOf(source, { at: from }, { at: to });
      if (!isBeforeLog(period.from, period.to))
        return (await read(period, 'availability', (blocks) => recordOf(blocks, from, to))) ?? replayed.availability(from, to);
      const withoutLog = (error: NodeJS.ErrnoException): readonly UnbrokenSpan[] => {
        // Changes cannot be stored, so the time of the log is replayed.
        if (error.syscall === undefined || error.code === 'ENOENT') throw error;
        return unbrokenSpans(store.beforeLog(log, from, to), [], false);
      };
      const records = await guarded(period, async () =>
        (await spansBeyondLog(store, source, period).catch(withoutLog))
          .filter((span) => span.from <= to && span.to >= from)
          .map((span) => recordOf(span.blocks, Math.max(from, span.from), Math.min(to, span.to))),
      );
      const all = [...(records ?? [])];
      if (all.at(-1)?.to !== to)
        all.push(to > log.oldest.at ? await replayed.availability(log.oldest.at, to) : storedAvailability([], to, to));
      if (all[0]?.from !== from) all.unshift(storedAvailability([], from, from));
      const last = all.pop() as AvailabilityRecord;
      return all.length === 0 ? last : { ...last, detached: all };
    },
    async explain(moment, service, client) {
      if (!('at' in moment && isBeforeLog(moment, moment))) return explainWithinLog(moment, service, client);
      const found = await readExplanation(moment.at, service);
      if (found === undefined) return replayed.explain(moment, service, client);
      if (found.explanation === undefined) return undefined;
      if (client !== undefined) throw withoutClients(moment.at, source);
      const { explanation, marks } = found;
      return { ...explanation, ...marks, beyond_log: { ...beyondLog, recorded_at: explanation.at } };
    },
    async verifyChanges(before) {
      const damaged = (await store.withinLog(source)).find((block) => block.file.position < before && !isIntact(block));
      if (damaged !== undefined) store.discard(damaged);
    },
    async recordChanges(until) {
      const last = (await store.withinLog(source)).at(-1);
      if ((last?.head.to.position ?? 0) >= Math.min(until, log.end.position)) {
        store.deleteOld(source);
        return until;
      }
      return store.recordNext(source, last, Number.POSITIVE_INFINITY);
    },
  };
}

async function periodOf({ log }: ChangeSource, from: Moment, to: Moment): Promise<Period> {
  const fromAt = await timeOf(log, from);
  return { from, to, fromAt, toAt: Math.max(fromAt, await timeOf(log, to)) };
}

/** Undefined: a replay is faster, or the stored changes do not reach back far enough. Without `only`, the blocks have all sections. */
async function blocksOfLog(
  store: ChangeStore,
  source: ChangeSource,
  period: Period,
  only?: DraftSection,
): Promise<readonly Block[] | undefined> {
  const { log, routine } = source;
  const until = period.toAt + digestDelayMsMax;
  const needed = only === 'availability' ? period.toAt : until;
  const isComplete = (last: Block | undefined): boolean =>
    last !== undefined && (last.head.livedAt > needed || endOfRoutine(routine, log, last.head.to.position) === log.end.position);
  if (log.end.position === 0 || period.toAt === Number.MAX_SAFE_INTEGER) return undefined;
  let stored = await store.withinLog(source);
  let blocks: readonly Block[] = only === 'timeline' ? [...stored, ...store.draftsAfter(log, stored.at(-1))] : stored;
  if (!isComplete(blocks.at(-1)) && (await isFarBehind(source, blocks.at(-1), period.fromAt))) return undefined;
  while (!isComplete(blocks.at(-1))) {
    const draft = only && (await store.draftNext(source, blocks.at(-1), needed, only));
    if (draft === undefined) {
      await store.recordNext(source, stored.at(-1), needed);
      stored = await store.withinLog(source);
    }
    blocks = draft === undefined ? stored : [...blocks, draft];
  }
  const [first, last] = [blocks[0], blocks.at(-1)] as [Block, Block];
  if (first.head.from.position >= log.oldest.position && period.fromAt <= first.head.from.at) return undefined;
  const isForeseen = 'at' in period.to && period.toAt >= log.end.at && last.head.livedAt <= needed;
  if (isForeseen && (routine.since > log.end.position || period.toAt > routine.until))
    return [...blocks, await store.foresee(source, last, period.toAt, only)];
  return blocks.slice(0, blocks.findLastIndex(({ head }) => head.livedAt <= until) + 2);
}

async function isFarBehind({ log, routine }: ChangeSource, last: Block | undefined, time: number): Promise<boolean> {
  const recorded = endOfRoutine(routine, log, last?.head.to.position ?? log.oldest.position - 1);
  return log.end.position - recorded > backlogEventsMax && (await firstPositionSince(log, time)) - recorded > backlogEventsMax;
}

/** From the one that contains the beginning of the period, or the last before it, to the one that tells whether the node ran at its end. */
async function spansBeyondLog(store: ChangeStore, source: ChangeSource, period: Period): Promise<readonly UnbrokenSpan[]> {
  const { log } = source;
  const { fromAt, toAt } = period;
  const [oldest] = store.filesBeforeLog(log);
  const earlier = store.beforeLog(log, fromAt, toAt + digestDelayMsMax);
  const ofLog = toAt < log.oldest.at ? await periodOf(source, { at: log.oldest.at }, { at: log.oldest.at }) : period;
  const needsLog = toAt >= log.oldest.at || (earlier.at(-1)?.head.livedAt ?? 0) < toAt;
  const later = needsLog ? await blocksOfLog(store, source, { ...ofLog, fromAt: log.oldest.at }) : [];
  return unbrokenSpans(earlier, later ?? [], earlier[0]?.path === oldest?.path);
}

/** Undefined: no changes before the log are stored. */
async function blocksBeyondLog(store: ChangeStore, source: ChangeSource, period: Period): Promise<readonly Block[] | undefined> {
  const { log } = source;
  const spans = await spansBeyondLog(store, source, period);
  const span = spans.findLast(({ from }) => from <= period.fromAt);
  if (span !== undefined && span.to >= period.toAt) return span.blocks;
  const files = store.filesBeforeLog(log);
  if (files[0] === undefined) return undefined;
  const file = files.findLast(({ at }) => at <= period.fromAt);
  if (span === undefined && file === undefined)
    throw missingChanges(`${formatTime(period.fromAt)}: they begin at ${formatTime(files[0].at)}`, source);
  const last = span?.blocks.at(-1) as StoredBlock | undefined;
  const name = last?.head.endsFile ? changesName(last.head.to) : basename((last ?? file)?.path ?? '');
  const end = spans.find(({ from }) => from > period.fromAt)?.from ?? log.oldest.at;
  throw missingChanges(`the time from ${formatTime(span?.to ?? file?.at ?? period.fromAt)} to ${formatTime(end)}`, source, name);
}

function recordOf(blocks: readonly Block[], from: number, to: number): AvailabilityRecord {
  return storedAvailability(fromFirstOfFile(blocks, { at: from }), from, to);
}

/** The blocks from the beginning of the file that contains a moment. The last ones may be drafts. */
function fromFirstOfFile(blocks: readonly Block[], moment: Moment): readonly StoredBlock[] {
  const stored = blocks as readonly StoredBlock[];
  const first = stored.slice(0, indexOfBlockAt(blocks, moment) + 1).findLastIndex(({ start }) => start === 0);
  return stored.slice(Math.max(first, 0));
}

/** `name`: of the first file that lacks something. Default: retention may have deleted it. */
function missingChanges(what: string, { log }: ChangeSource, name?: string): LogError {
  const remedy =
    name === undefined
      ? 'Request another time. log.changes_retention and log.changes_max_bytes set how long changes are kept.'
      : `Copy the files of this time from a backup, beginning with ${changesFolder}/${name}, or request another time.`;
  const begins = `The log begins at position ${log.oldest.position}, ${formatTime(log.oldest.at)}`;
  return new LogError('log-dropped', `${begins}, and the stored changes no longer contain ${what}.`, remedy);
}

function damagedChanges({ message, remedy }: DamagedBlock): LogError {
  return new LogError('log-dropped', `The log no longer contains this time, and ${message}.`, remedy);
}

function unusableChanges({ message }: Error): LogError {
  const remedy = `Let the user of the node read and write ${changesFolder} and its files, or request a time within the log.`;
  return new LogError('log-dropped', `The log no longer contains this time, and the stored changes cannot be used: ${message}.`, remedy);
}

function withoutClients(at: number, { log }: ChangeSource): LogError {
  const message = `The log no longer contains ${formatTime(at)}, so the place of a client is unknown: it begins at ${formatTime(log.oldest.at)}.`;
  return new LogError('log-dropped', message, 'Omit the client: the stored explanation has the answers of all regions.');
}

/** Blocks that follow each other, from the first of a file on. */
interface UnbrokenSpan {
  readonly blocks: Block[];
  /** Minus infinity: it begins with the first event of the node. */
  readonly from: number;
  /** Only the next block tells whether the node ran after this time. Infinity: it continues in the log. */
  to: number;
}

/**
 * Which times the stored changes before the log cover. Their files can be missing or cut, and no event can replace them.
 * `earlier`: before the log. `later`: from the beginning of the log on. `isOldest`: no file precedes them.
 */
function unbrokenSpans(earlier: readonly StoredBlock[], later: readonly Block[], isOldest: boolean): readonly UnbrokenSpan[] {
  const spans: UnbrokenSpan[] = [];
  for (const [index, block] of [...earlier, ...later].entries()) {
    const { from, livedAt } = block.head;
    const to = index < earlier.length ? livedAt : Number.POSITIVE_INFINITY;
    const last = spans.at(-1);
    if (last?.blocks.at(-1)?.head.to.position === from.position) {
      last.blocks.push(block);
      last.to = to;
    } else {
      const isFirstEvent = isOldest && index === 0 && from.position === 0;
      spans.push({ blocks: [block], from: isFirstEvent ? Number.NEGATIVE_INFINITY : from.at, to });
    }
  }
  // The node was down for the whole of such a span, or nothing says that it ran.
  return spans.filter(({ from, to }) => from <= to);
}
