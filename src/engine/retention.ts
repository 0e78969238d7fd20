/**
 * Log retention: requests checkpoints and deletes events before a checkpoint that is old enough. Runs at the start,
 * then once a minute, and sooner when many events are written. A run also limits the earlier values in the intent (`intent-size.ts`).
 *
 *     new checkpoint       a day after the previous one, or when a quarter of the allowed bytes were written after it
 *     deleted by age       everything before the newest checkpoint that is older than the retention, if it was exported
 *     deleted by size      if still too large: everything before the oldest checkpoint that leaves an allowed size
 *     always kept          the newest checkpoint and everything after it; and everything while the disk fails
 */

import { AssertionError } from 'node:assert';
import { dayMs, durationMs } from '../base/values/duration.ts';
import { isRejection } from '../commands/command.ts';
import type { Event } from '../events/event.ts';
import type { Clock } from '../platform/clock.ts';
import type { Warn } from '../platform/logger.ts';
import { changesIn } from '../projections/intent/intent.ts';
import type { State } from '../projections/state.ts';
import type { Engine, Follower } from './engine.ts';
import type { EventLog, LogStart } from './log/log.ts';
import { activeLogLimits, type LogLimits } from './log-limits.ts';

const intervalMsDefault = 60_000;
/** Some megabytes: the log exceeds its maximum size by no more than this between two runs. */
const eventsPerRunMax = 10_000;
/** Delay before a rejected checkpoint is tried again. */
const retryAfterMs = 3_600_000;

const actor = { kind: 'system', name: 'retention' } as const;

export interface RetentionLimits {
  /** Maximum age of retained events. */
  readonly retentionMs: number;
  /** Maximum size of the log on disk. */
  readonly bytesMax: number;
}

/** Report of deleted events. */
export interface DeletionReport {
  readonly events: number;
  readonly bytes: number;
  /** The new beginning of the log. */
  readonly oldest: LogStart;
}

interface CheckpointLinks {
  readonly previous: LogStart | null;
  /** The number of events after it that belong to it. */
  parts: number;
}

export interface RetentionOptions {
  readonly engine: () => Engine;
  readonly log: EventLog;
  readonly clock: Clock;
  /** Limits at the time of each run; undefined: no configuration yet. Default: those of the active configuration. */
  readonly limits?: (state: State) => RetentionLimits | undefined;
  /** First position that is not exported yet. Default: nothing is exported. */
  readonly firstNeeded?: () => number;
  /** Awaited before the events before a position are deleted: the last chance to read them. */
  readonly beforeDeletion?: ((position: number) => Promise<void>) | undefined;
  /** Removes obsolete snapshots. */
  readonly removeSnapshotsBefore: (position: number) => Promise<void>;
  /** Time between two runs. Default: a minute. */
  readonly intervalMs?: number;
  readonly onDeleted: (report: DeletionReport) => void;
  readonly warn: Warn;
}

export function createRetention(options: RetentionOptions): Follower {
  const { engine, log, clock, limits = retentionLimits, firstNeeded = () => Infinity, intervalMs = intervalMsDefault } = options;
  const { beforeDeletion, removeSnapshotsBefore, onDeleted, warn } = options;
  /** By the position of a checkpoint, so that most are not read again. */
  const links = new Map<number, CheckpointLinks>();
  let running = false;
  let isFirstRun = true;
  /** Since the last run. The first one does not know. */
  let hasIntentChanged = true;
  let isApplying = false;
  /** A run became due during another one. */
  let isDue = false;
  let eventsSinceRun = 0;
  let retryAt = 0;
  let cancelTimer: (() => void) | undefined;

  async function apply(): Promise<void> {
    const { logError, state } = engine();
    const allowed = limits(state);
    if (logError !== undefined || allowed === undefined || state.position === 0) return;
    // A killed process may have recorded a new beginning without deleting all events before it.
    if (isFirstRun && log.oldest.position > 1) await log.deleteBefore(log.oldest.position);
    isFirstRun = false;
    if (hasIntentChanged) await compactIntent();
    if (await isCheckpointDue(state, allowed)) await takeCheckpoint();
    const beginning = await findNewBeginning(state, allowed);
    if (beginning === undefined) return;
    await beforeDeletion?.(beginning.position);
    if (running) await deleteBefore(beginning);
  }

  async function compactIntent(): Promise<void> {
    hasIntentChanged = false;
    await engine().execute({ actor, command: { kind: 'compactIntent' } });
  }

  async function isCheckpointDue({ checkpoint }: State, { bytesMax }: RetentionLimits): Promise<boolean> {
    const last = checkpoint ?? log.oldest;
    if (clock.now() < retryAt) return false;
    if (clock.now() - last.at >= dayMs) return true;
    if ((await log.size(last.position)) < bytesMax / 4) return false;
    // A checkpoint that has this size itself would cause the next one.
    return (await log.size(last.position + (await linksOf(last)).parts + 1)) >= bytesMax / 4;
  }

  async function takeCheckpoint(): Promise<void> {
    const outcome = await engine().execute({ actor, command: { kind: 'takeCheckpoint' } });
    if (!isRejection(outcome) || !running) return;
    retryAt = clock.now() + retryAfterMs;
    warn({ reason: outcome.error, remedy: outcome.remedy }, 'checkpoint rejected');
  }

  /** Applies the table above; undefined: nothing is deleted. */
  async function findNewBeginning(state: State, { retentionMs, bytesMax }: RetentionLimits): Promise<LogStart | undefined> {
    const expiresBefore = clock.now() - retentionMs;
    if (log.oldest.at > expiresBefore && (await log.size()) <= bytesMax) return undefined;
    const candidates = await checkpoints(state);
    const needed = firstNeeded();
    const byAge = candidates.findLastIndex(({ at, position }) => at <= expiresBefore && position <= needed);
    let beginning = candidates[byAge];
    for (const candidate of candidates.slice(byAge + 1)) {
      if ((await log.size((beginning ?? log.oldest).position)) <= bytesMax) break;
      beginning = candidate;
    }
    return beginning;
  }

  /** Checkpoints after the beginning of the log, oldest first. */
  async function checkpoints({ checkpoint }: State): Promise<readonly LogStart[]> {
    const candidates: LogStart[] = [];
    for (let start = checkpoint ?? null; start !== null && start.position > log.oldest.position; start = (await linksOf(start)).previous) {
      candidates.unshift(start);
    }
    return candidates;
  }

  function noteLinks({ type, position, data }: Event): void {
    if (type === 'log.checkpoint') links.set(position, { previous: data.previous, parts: data.parts ?? 0 });
    // A joined checkpoint does not state its parts.
    const known = type === 'log.checkpoint_part' && links.get(position - data.part);
    if (known) known.parts = data.parts;
  }

  async function linksOf({ position }: LogStart): Promise<CheckpointLinks> {
    for await (const { events } of links.has(position) ? [] : log.read({ from: position })) {
      events.forEach(noteLinks);
      break;
    }
    return links.get(position) ?? { previous: null, parts: 0 };
  }

  async function deleteBefore(beginning: LogStart): Promise<void> {
    const { position: begin } = log.oldest;
    const bytes = await log.size();
    await log.deleteBefore(beginning.position);
    await removeSnapshotsBefore(beginning.position);
    for (const position of links.keys()) if (position < beginning.position) links.delete(position);
    onDeleted({ events: beginning.position - begin, bytes: Math.max(0, bytes - (await log.size())), oldest: log.oldest });
  }

  /** Disk failures are handled by the engine; here they only mean that nothing was deleted. */
  function runNow(): void {
    isDue = isApplying;
    if (isApplying || !running) return;
    isApplying = true;
    eventsSinceRun = 0;
    apply()
      .catch((error: Error) => {
        if (error instanceof AssertionError) throw error;
        if (running) warn({ reason: error.message }, 'cannot delete old events');
      })
      .finally(() => {
        isApplying = false;
        if (isDue) runNow();
      });
  }

  function runRepeatedly(): void {
    runNow();
    cancelTimer = clock.schedule(clock.now() + intervalMs, runRepeatedly);
  }

  return {
    listener({ cause }) {
      if (!('event' in cause)) return;
      noteLinks(cause.event);
      hasIntentChanged ||= changesIn(cause.event).length > 0;
      eventsSinceRun += 1;
      if (eventsSinceRun === eventsPerRunMax) queueMicrotask(runNow);
    },
    /** Starts retention. The engine must be running. */
    start() {
      running = true;
      cancelTimer = clock.schedule(clock.now(), runRepeatedly);
    },
    /** Stops retention; closing the log ends an operation in progress. */
    stop() {
      running = false;
      cancelTimer?.();
    },
  };
}

export function retentionLimits(state: State, fitted?: LogLimits): RetentionLimits | undefined {
  if (state.configuration === undefined) return undefined;
  return { retentionMs: durationMs(state.configuration.configuration.log.retention), bytesMax: activeLogLimits(state, fitted).max_bytes };
}
