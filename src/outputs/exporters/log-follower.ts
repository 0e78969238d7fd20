/**
 * Delivers the events of a log to a target, each once and in order, beginning after the checkpoint that the target stores. The log is the
 * queue: while the target fails, nothing is buffered, and after a failure the events are read again.
 *
 *     delivery                                   next step
 *     succeeds                                   continues with the next events
 *     fails                                      after a delay that doubles up to 15 s, continues after the stored checkpoint
 *     fails because of the content of an event   the event is found by halving, and skipped
 *     .. for the fourth event in a row           like any other failure: the cause is probably the target
 */

import { describeError } from '../../base/program-error.ts';
import type { EventLog } from '../../engine/log/log.ts';
import { backoffMs } from '../../platform/backoff.ts';
import { type Clock, pause, type RandomSource, settlesWithin } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { createExportCursor, type DeliveryCounts } from './export-cursor.ts';
import type { Checkpoint, ExportedEvent, ExportTarget, Gap } from './export-target.ts';

/** Maximum size of a delivery. A single event may be larger. More events would delay checks on this thread, and are hardly faster. */
const eventsMax = 500;
const charactersMax = 4 * 1024 * 1024;
/** Delay after a delivery of the newest events, so that the next one has several. */
const paceMs = 200;
const backoff = { firstMs: 250, maxMs: 15_000 };
/** A request that takes longer counts as failing. Its timeout, and that of its rollback, would show a hung target only after a minute. */
const hungMs = 15_000;
/** Maximum time for the newest events at a stop. */
const stopMsMax = 3_000;

export interface ExportStatistics extends DeliveryCounts {
  readonly exporter: string;
  /** Events that wait for their delivery, and the age of the oldest; undefined: not known before the first contact. */
  readonly waiting: { readonly events: number; readonly ageMs: number } | undefined;
  /** Undefined: the last attempt succeeded, and the present one is not overdue. */
  readonly error: string | undefined;
}

export interface LogFollower {
  statistics(): ExportStatistics;
  /** First position that the log must keep; 0 before the first contact with the target. */
  firstNeeded(): number;
  /** Delivers the newest events if the target is reachable, and closes it. */
  stop(): Promise<void>;
}

export interface LogFollowerOptions {
  readonly log: EventLog;
  readonly target: ExportTarget;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** Called after the target recorded the gap. */
  readonly onGap: (gap: Gap) => void;
}

export function startLogExport({ log, target, clock, random, logger, onGap }: LogFollowerOptions): LogFollower {
  const cursor = createExportCursor({ log, target, logger, onAdvanced, onGap });
  const stopping = new AbortController();
  const aborting = new AbortController();
  const { signal } = aborting;
  /** Time of the oldest event that waits. */
  let waitingSince: number | undefined;
  let lengthMax = eventsMax;
  let error: string | undefined;
  /** Undefined: no request waits for the target. */
  let requestedAt: number | undefined;

  async function request(send: () => Promise<unknown>): Promise<void> {
    requestedAt = clock.now();
    try {
      await send();
    } finally {
      requestedAt = undefined;
    }
  }

  /** Returns when stopped. Rejects with the error of the target, or if events were deleted before they were read. */
  async function deliverAll(): Promise<void> {
    await request(cursor.readCheckpoint);
    let items: ExportedEvent[] = [];
    let characters = 0;
    let gap = cursor.gapBefore(log.oldest);
    for await (const event of log.follow({ from: Math.max(cursor.lastPosition() + 1, log.oldest.position), signal })) {
      waitingSince ??= event.at;
      const text = target.encode(event);
      if (text !== undefined) items.push({ event, text });
      characters += text?.length ?? 0;
      const isNewest = event.position >= log.synced.position;
      if (!isNewest && items.length < lengthMax && characters < charactersMax) continue;
      await request(() => cursor.deliver({ after: cursor.checkpoint(), upTo: { position: event.position, at: event.at }, items, gap }));
      [items, characters, gap, waitingSince] = [[], 0, undefined, undefined];
      if (!isNewest) continue;
      await pause(clock, paceMs, stopping.signal);
      if (stopping.signal.aborted && event.position >= log.synced.position) return;
    }
  }

  function onAdvanced(upTo: Checkpoint): void {
    lengthMax = Math.min(eventsMax, lengthMax * 2);
    if (error !== undefined) logger.info({ exporter: target.name, waiting: log.synced.position - upTo.position }, 'export continues');
    error = undefined;
  }

  async function run(): Promise<void> {
    for (let retries = 0; !signal.aborted; retries += 1) {
      const before = cursor.checkpoint();
      try {
        await deliverAll();
        return;
      } catch (failure) {
        if (signal.aborted) return;
        const { message: reason, remedy } = describeError(failure);
        // Once for each cause, not for each attempt.
        if (error !== reason) logger.warn({ exporter: target.name, reason, remedy }, target.failureMessage);
        error = reason;
        // A slow target may be in time with fewer events.
        lengthMax = Math.max(1, Math.floor(lengthMax / 2));
        if (cursor.checkpoint() !== before) retries = 0;
        if (stopping.signal.aborted) return;
        await pause(clock, backoffMs(backoff, retries, random()), stopping.signal);
      }
    }
  }

  const running = run();
  return {
    statistics() {
      const events = Math.max(0, log.synced.position - cursor.lastPosition());
      const ageMs = events === 0 || waitingSince === undefined ? 0 : Math.max(0, clock.now() - waitingSince);
      const hangs = requestedAt !== undefined && clock.now() - requestedAt >= hungMs;
      const failure = error ?? (hangs ? `no response for ${hungMs / 1_000} s` : undefined);
      return { exporter: target.name, ...cursor.counts, error: failure, waiting: cursor.isKnown() ? { events, ageMs } : undefined };
    },
    firstNeeded: () => (cursor.isKnown() ? cursor.lastPosition() + 1 : 0),
    async stop() {
      // The last results of a node that will not start again.
      await log.sync().catch(() => {});
      stopping.abort();
      if (error !== undefined || cursor.lastPosition() >= log.synced.position) aborting.abort();
      const hasEnded = await settlesWithin(clock, stopMsMax, running);
      aborting.abort();
      // A target that hangs closes later.
      const closed = target.close();
      if (hasEnded) await closed;
    },
  };
}
