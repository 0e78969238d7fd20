/**
 * Takes snapshots after a number of events, and at an orderly stop if that shortens the next start, but only between turns of the engine,
 * when state and log end at the same position. A failed snapshot only logs a warning.
 */

import type { Warn } from '../platform/logger.ts';
import type { State } from '../projections/state.ts';
import type { Listener } from './engine.ts';
import type { EventLog } from './log/log.ts';
import type { SnapshotFolder } from './snapshots.ts';

/** Applying a hundred thousand events takes a fraction of a second. */
export const snapshotEvery = 100_000;
/** A snapshot of many servers takes longer, so it follows after more events: its cost per check result is the same at any size. */
const eventsPerCheckedServer = 20;
/** Minimum number of new events for a snapshot at a stop. */
const eventsAtStopMin = 1_000;

export interface SnapshotKeeper {
  readonly listener: Listener;
  /** Resolves when no snapshot is being written. */
  idle(): Promise<void>;
  /** Waits for a running write, and writes a last snapshot if it shortens the next start. */
  stop(state: State): Promise<void>;
}

export interface SnapshotKeeperOptions {
  readonly folder: SnapshotFolder;
  readonly log: EventLog;
  /** Position of the snapshot that the start began with; 0: none. */
  readonly from: number;
  readonly warn: Warn;
  /** Default: `snapshotEvery`, or more with many checked servers. */
  readonly every?: number;
}

export function createSnapshotKeeper({ folder, log, from, warn, every }: SnapshotKeeperOptions): SnapshotKeeper {
  let newest = from;
  let writing: Promise<void> | undefined;
  let isDue = false;
  let dueAfter = every ?? snapshotEvery;

  /** Events that are not on disk may never be in the log, so the snapshot is postponed. */
  function write(state: State): Promise<void> | undefined {
    const { end } = log;
    if (state.position !== end.position || state.position === newest) return undefined;
    newest = state.position;
    return folder
      .write(state, log.node, end)
      .catch((error: unknown) => warn({ reason: (error as Error).message }, 'cannot write snapshot'));
  }

  return {
    listener: ({ cause }, state) => {
      if (isDue || writing !== undefined || !('event' in cause) || state.position - newest < dueAfter) return;
      const checkedServers = [...state.health.values()].reduce((sum, servers) => sum + servers.size, 0);
      dueAfter = every ?? Math.max(snapshotEvery, eventsPerCheckedServer * checkedServers);
      if (state.position - newest < dueAfter) return;
      isDue = true;
      // Runs after the complete batch is applied.
      queueMicrotask(() => {
        isDue = false;
        writing = write(state)?.finally(() => {
          writing = undefined;
        });
      });
    },
    async idle() {
      await writing;
    },
    async stop(state) {
      await writing;
      if (state.position - newest >= eventsAtStopMin) await write(state);
    },
  };
}
