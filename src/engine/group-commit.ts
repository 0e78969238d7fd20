/**
 * Appends the events of the engine to the log, and applies them. Observations are not synced one by one: they share a sync that is due
 * 50 ms after the first of them, and commands that report an observation wait for that sync.
 */
import type { Rejection } from '../commands/command.ts';
import type { Event, NewEvent } from '../events/event.ts';
import type { State } from '../projections/state.ts';
import type { Outcome } from './command-outcomes.ts';
import type { AppendOptions } from './log/log.ts';
import type { World } from './world.ts';

/** Maximum time between appending observations and syncing them to stable storage. */
export const syncWithinMs = 50;

export interface GroupCommit {
  /** Appends at the time of the state, so that decisions made there are still valid when they are applied. */
  append(newEvents: readonly NewEvent[], sync: boolean, inSlices?: AppendOptions['inSlices']): Promise<readonly Event[]>;
  /** Duration of the last write. */
  writeMs(): number;
  /** Whether the next write has to be synced. */
  syncIsDue(): boolean;
  /** Makes the sync due now. */
  requireSync(): void;
  /** For an executed command whose promise resolves with the next sync. */
  settleAfterSync(outcome: Outcome, settle: (outcome: Outcome) => void): void;
  hasUnsettled(): boolean;
  /** Call when everything appended is synced. */
  syncDone(): void;
  /** The sync failed. */
  rejectUnsettled(rejection: Rejection): void;
}

export interface GroupCommitOptions {
  readonly state: Pick<State, 'at'>;
  /** Applies a batch after it is written. */
  readonly foldEvents: (events: readonly Event[]) => void;
  /** Called when appended events have waited for `syncWithinMs`. */
  readonly onSyncDue: () => void;
}

export function createGroupCommit({ clock, log }: World, { state, foldEvents, onSyncDue }: GroupCommitOptions): GroupCommit {
  const unsettled: { readonly outcome: Outcome; readonly settle: (outcome: Outcome) => void }[] = [];
  let syncIsDue = false;
  let cancelSync: (() => void) | undefined;
  let writeMs = 0;

  function askForSync(): void {
    syncIsDue = true;
    onSyncDue();
  }

  function syncDone(): void {
    syncIsDue = false;
    cancelSync?.();
    cancelSync = undefined;
    for (const { outcome, settle } of unsettled.splice(0)) settle(outcome);
  }

  return {
    async append(newEvents, sync, inSlices) {
      const batch = await log.append(newEvents, state.at, { sync, ...(inSlices && { inSlices }) });
      writeMs = Math.max(0, clock.now() - state.at);
      if (sync) syncDone();
      // The state may be ahead of the clock after the clock was set back; the sync does not wait for the clock.
      else cancelSync ??= clock.schedule(Math.min(state.at, clock.now()) + syncWithinMs, askForSync);
      foldEvents(batch.events);
      return batch.events;
    },
    writeMs: () => writeMs,
    syncIsDue: () => syncIsDue,
    requireSync() {
      syncIsDue = true;
    },
    settleAfterSync(outcome, settle) {
      unsettled.push({ outcome, settle });
    },
    hasUnsettled: () => unsettled.length > 0,
    syncDone,
    rejectUnsettled(rejection) {
      for (const { settle } of unsettled.splice(0)) settle(rejection);
    },
  };
}
