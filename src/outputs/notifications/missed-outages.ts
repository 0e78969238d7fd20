/**
 * Outages that began and ended while a webhook was unreachable. When such an outage is over, it is recorded as a message that may have
 * arrived. So one overwatch sends its recovery as soon as it can, and that recovery is the summary.
 */
import { type CauseChange, sentRecordOf, type View } from './cause-changes.ts';
import { type SentCauses, sentLimits } from './sent-causes.ts';

interface Missed {
  readonly change: CauseChange;
  readonly seenAt: number;
  /** Whether the overwatch also heard no peer, so that the failure may be that of its own uplink. */
  readonly isDoubtful: boolean;
}

/** By key. */
export type MissedOutages = Map<string, Missed>;

/** Call it with the changes that are due while the webhook fails. The worst level of an outage is kept. */
export function noteMissed(missed: MissedOutages, changes: readonly CauseChange[], isDoubtful: boolean, now: number): void {
  for (const change of changes) {
    const { key, kind, level, before } = change;
    // If all servers fall silent, the cause is the view of this overwatch, also when visitors get errors.
    const isOutage = kind !== 'view' || (level === 2 && !isDoubtful);
    const isNew = isOutage && level > (missed.get(key)?.change.level ?? 0) && (before?.level ?? 0) === 0;
    if (isNew && missed.size < sentLimits.openMax) missed.set(key, { change, seenAt: now, isDoubtful });
  }
}

interface Moment {
  readonly now: number;
  readonly holdMs: number;
  /** Whether the isolation of this overwatch is still to be reported. If not, a message has explained what it saw meanwhile. */
  readonly isCutOffUntold: boolean;
}

/** Moves the outages that are over to the records. Returns whether there was one. */
export function recordMissed(missed: MissedOutages, sent: SentCauses, view: View, { now, holdMs, isCutOffUntold }: Moment): boolean {
  let isRecorded = false;
  for (const [key, entry] of missed) {
    const { change, seenAt, isDoubtful } = entry;
    if (sent.get(key)?.version !== change.before?.version || (isDoubtful && !isCutOffUntold)) missed.delete(key);
    else if (view.lasting.has(key) || view.causes.some((each) => each.key === key)) missed.set(key, { ...entry, seenAt: now });
    else if (now - seenAt >= holdMs) {
      sent.set(key, { ...sentRecordOf(change, true, seenAt), isMissed: true });
      missed.delete(key);
      isRecorded = true;
    }
  }
  return isRecorded;
}
