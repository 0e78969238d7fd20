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
import type { Clock, RandomSource } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Checkpoint, Delivery, ExportedEvent, ExportTarget, Gap } from './export-target.ts';

/** Maximum size of a delivery. A single event may be larger. More events would delay checks on this thread, and are hardly faster. */
const eventsMax = 500;
const charactersMax = 4 * 1024 * 1024;
/** Delay after a delivery of the newest events, so that the next one has several. */
const paceMs = 200;
const backoff = { firstMs: 250, maxMs: 15_000 };
const skippedInRowMax = 3;
/** Maximum time for the newest events at a stop. */
const stopMsMax = 3_000;

export interface ExportStatistics {
  readonly exporter: string;
  /** Since the start. */
  readonly delivered: number;
  readonly rejected: number;
  /** Events that the target already had. */
  readonly duplicates: number;
  /** Events that were deleted from the log before their delivery. */
  readonly missing: number;
  /** Events that wait for their delivery, and the age of the oldest; undefined: not known before the first contact. */
  readonly waiting: { readonly events: number; readonly ageMs: number } | undefined;
  /** Undefined: the last attempt succeeded. */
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

export function followLog({ log, target, clock, random, logger, onGap }: LogFollowerOptions): LogFollower {
  const counts = { delivered: 0, rejected: 0, duplicates: 0, missing: 0 };
  const aborting = new AbortController();
  const { signal } = aborting;
  let checkpoint: Checkpoint | undefined;
  let isKnown = false;
  /** Time of the oldest event that waits. */
  let waitingSince: number | undefined;
  let lengthMax = eventsMax;
  let skippedInRow = 0;
  let error: string | undefined;
  let isStopping = false;
  let wake = () => {};

  const lastPosition = () => checkpoint?.position ?? log.oldest.position - 1;

  function pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (isStopping) return resolve();
      const cancel = clock.schedule(clock.now() + ms, resolve);
      wake = () => {
        cancel();
        resolve();
      };
    });
  }

  /** Whether this log contains the event of the checkpoint, or contained it before it was deleted. */
  async function isOfThisLog({ position, at }: Checkpoint): Promise<boolean> {
    if (position > log.synced.position) return false;
    if (position < log.oldest.position) return at <= log.oldest.at;
    for await (const batch of log.read({ from: position })) return batch.at === at;
    return false;
  }

  async function readCheckpoint(): Promise<void> {
    checkpoint = await target.readCheckpoint();
    if (checkpoint !== undefined && !(await isOfThisLog(checkpoint))) {
      logger.warn({ exporter: target.name }, 'log was replaced, exporting all of it');
      await target.restart();
      checkpoint = undefined;
    }
    isKnown = true;
  }

  function gapBefore({ position: until, at }: Checkpoint): Gap | undefined {
    if (checkpoint === undefined || checkpoint.position + 1 >= until) return undefined;
    return { from: checkpoint.position + 1, to: until - 1, since: checkpoint.at, until: at };
  }

  /** Returns when stopped. Rejects with the error of the target, or if events were deleted before they were read. */
  async function deliverAll(): Promise<void> {
    await readCheckpoint();
    let items: ExportedEvent[] = [];
    let characters = 0;
    let gap = gapBefore(log.oldest);
    for await (const event of log.follow({ from: Math.max(lastPosition() + 1, log.oldest.position), signal })) {
      waitingSince ??= event.at;
      const text = target.encode(event);
      if (text !== undefined) items.push({ event, text });
      characters += text?.length ?? 0;
      const isNewest = event.position >= log.synced.position;
      if (!isNewest && items.length < lengthMax && characters < charactersMax) continue;
      await deliver({ after: checkpoint, upTo: { position: event.position, at: event.at }, items, gap });
      [items, characters, gap, waitingSince] = [[], 0, undefined, undefined];
      if (!isNewest) continue;
      await pause(paceMs);
      if (isStopping && event.position >= log.synced.position) return;
    }
  }

  async function deliver(delivery: Delivery): Promise<void> {
    const { items, gap, upTo } = delivery;
    try {
      const { delivered, rejected, duplicates } = await target.deliver(delivery);
      counts.delivered += delivered;
      counts.rejected += rejected;
      counts.duplicates += duplicates;
      if (items.length > 0) skippedInRow = 0;
      succeeded(upTo, gap);
    } catch (failure) {
      if (!target.isCausedByContent(failure) || items.length === 0) throw failure;
      if (items.length === 1) return await skip(delivery, failure as Error);
      const middle = Math.ceil(items.length / 2);
      const { position, at } = items[middle - 1]!.event;
      await deliver({ ...delivery, items: items.slice(0, middle), upTo: { position, at } });
      await deliver({ after: checkpoint, upTo, items: items.slice(middle), gap: undefined });
    }
  }

  async function skip(delivery: Delivery, { message: reason }: Error): Promise<void> {
    if (skippedInRow === skippedInRowMax) throw new Error(reason);
    await target.deliver({ ...delivery, items: [] });
    skippedInRow += 1;
    counts.rejected += 1;
    logger.warn({ exporter: target.name, position: delivery.items[0]?.event.position, reason }, 'event rejected and skipped');
    succeeded(delivery.upTo, delivery.gap);
  }

  function succeeded(upTo: Checkpoint, gap: Gap | undefined): void {
    checkpoint = upTo;
    lengthMax = Math.min(eventsMax, lengthMax * 2);
    if (error !== undefined) logger.info({ exporter: target.name, waiting: log.synced.position - upTo.position }, 'export continues');
    error = undefined;
    if (gap === undefined) return;
    counts.missing += gap.to - gap.from + 1;
    logger.warn({ exporter: target.name, ...gap }, 'events were deleted before their export');
    onGap(gap);
  }

  async function run(): Promise<void> {
    for (let retries = 0; !signal.aborted; retries += 1) {
      const before = checkpoint;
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
        if (checkpoint !== before) retries = 0;
        if (isStopping) return;
        await pause(backoffMs(backoff, retries, random()));
      }
    }
  }

  const running = run();
  return {
    statistics() {
      const events = Math.max(0, log.synced.position - lastPosition());
      const ageMs = events === 0 || waitingSince === undefined ? 0 : Math.max(0, clock.now() - waitingSince);
      return { exporter: target.name, ...counts, error, waiting: isKnown ? { events, ageMs } : undefined };
    },
    firstNeeded: () => (isKnown ? lastPosition() + 1 : 0),
    async stop() {
      // The last results of a node that will not start again.
      await log.sync().catch(() => {});
      isStopping = true;
      if (error !== undefined || lastPosition() >= log.synced.position) aborting.abort();
      wake();
      let cancel = () => {};
      const deadline = new Promise<false>((resolve) => {
        cancel = clock.schedule(clock.now() + stopMsMax, () => resolve(false));
      });
      const hasEnded = await Promise.race([running.then(() => true), deadline]);
      cancel();
      aborting.abort();
      // A target that hangs closes later.
      const closed = target.close();
      if (hasEnded) await closed;
    },
  };
}
