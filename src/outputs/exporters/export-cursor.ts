/** The position of an export in the log. Deliveries advance it, also past an event that the target rejects for its content. */

import { type EventLog, isOfLog } from '../../engine/log/log.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Checkpoint, Delivery, ExportTarget, Gap, Receipt } from './export-target.ts';

/** Since the start. */
export interface DeliveryCounts extends Receipt {
  /** Events that were deleted from the log before their delivery. */
  readonly missing: number;
}

export interface ExportCursor {
  /** Undefined: the target has no event of this log. */
  checkpoint(): Checkpoint | undefined;
  /** Whether the checkpoint was read from the target. */
  isKnown(): boolean;
  /** The position before the next event. */
  lastPosition(): number;
  readonly counts: DeliveryCounts;
  /** Continues after the checkpoint of the target. If that belongs to another log, the export begins again. */
  readCheckpoint(): Promise<void>;
  /** The events between the checkpoint and this one; undefined: none. */
  gapBefore(next: Checkpoint): Gap | undefined;
  /** Rejects with the error of the target. A part of the events may have been delivered. */
  deliver(delivery: Delivery): Promise<void>;
}

export interface ExportCursorOptions {
  readonly log: EventLog;
  readonly target: ExportTarget;
  readonly logger: Pick<Logger, 'warn'>;
  /** Called after the target stored a checkpoint. */
  readonly onAdvanced: (upTo: Checkpoint) => void;
  /** Called after the target recorded the gap. */
  readonly onGap: (gap: Gap) => void;
}

const skippedInRowMax = 3;

export function createExportCursor({ log, target, logger, onAdvanced, onGap }: ExportCursorOptions): ExportCursor {
  const counts = { delivered: 0, rejected: 0, duplicates: 0, missing: 0 };
  let checkpoint: Checkpoint | undefined;
  let isKnown = false;
  let skippedInRow = 0;

  async function readCheckpoint(): Promise<void> {
    checkpoint = await target.readCheckpoint();
    if (checkpoint !== undefined && !(await isOfLog(checkpoint, log))) {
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
    onAdvanced(upTo);
    if (gap === undefined) return;
    counts.missing += gap.to - gap.from + 1;
    logger.warn({ exporter: target.name, ...gap }, 'events were deleted before their export');
    onGap(gap);
  }

  return {
    checkpoint: () => checkpoint,
    isKnown: () => isKnown,
    lastPosition: () => checkpoint?.position ?? log.oldest.position - 1,
    counts,
    readCheckpoint,
    gapBefore,
    deliver,
  };
}
