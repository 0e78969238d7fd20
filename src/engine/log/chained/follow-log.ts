/** Follows a log as it grows. Readers pull: a slow one reads from the disk, a current one waits for the signal. Nothing is queued. */
import type { Event } from '../../../events/event.ts';
import type { EventLog } from '../log.ts';
import type { AppendSignal } from './append-signal.ts';
import type { BatchReader } from './batch-reader.ts';
import type { LogBounds } from './log-bounds.ts';
import type { WriteQueue } from './write-queue.ts';

export interface FollowedLog {
  readonly bounds: Pick<LogBounds, 'synced'>;
  readonly reader: Pick<BatchReader, 'read' | 'isClosed'>;
  readonly writes: Pick<WriteQueue, 'failure' | 'recoveries'>;
  /** Notified after each sync, and when the log is closed. */
  readonly appendSignal: AppendSignal;
}

export async function* followLog(
  { bounds, reader, writes, appendSignal }: FollowedLog,
  { from, signal, onBatch }: Parameters<EventLog['follow']>[0] & { readonly from: number },
): AsyncGenerator<Event> {
  const ended = (): boolean => reader.isClosed() || signal.aborted;
  let next = from;
  while (!ended()) {
    if (next > bounds.synced().position) {
      await appendSignal.wait(signal);
      continue;
    }
    const recoveries = writes.recoveries();
    try {
      for await (const batch of reader.read({ from: next })) {
        onBatch?.(batch);
        for (const event of batch.events) {
          if (event.position < next) continue;
          next = event.position + 1;
          yield event;
          if (ended()) return;
        }
      }
    } catch (error) {
      if (ended()) return;
      // The disk is not available; after `reopen`, the signal resumes reading at the same position.
      if (writes.failure() !== undefined) await appendSignal.wait(signal);
      // A read that `reopen` interrupted does not mean a broken log.
      else if (recoveries === writes.recoveries()) throw error;
    }
  }
}
