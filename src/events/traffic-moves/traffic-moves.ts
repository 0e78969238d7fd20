/**
 * Events about drains of regions and shifts of names. They are the effects of shared intent. A gradual move has one event: its steps
 * follow from `startedAt`, which is earlier than the event on an overwatch that received the change late.
 */
import { z } from 'zod';
import { serviceName, timestamp } from '../../base/values/scalars.ts';
import { shiftStepsMax, shiftTargetKinds } from '../../base/values/vocabulary.ts';
import { defineEvent } from '../define-event.ts';

/** Ten years: sums of times stay within the range of a timestamp. */
const durationMs = z.int().min(0).max(315_360_000_000);
const reason = z.string().min(1).max(1_000);

export const drainFields = {
  region: z.string().min(1).max(100),
  /** Omitted: all names that have no drain or return of their own. */
  service: serviceName.optional(),
  reason,
  /** The share of its clients that the region kept before. */
  from: z.number().min(0).max(1),
  overMs: durationMs,
  startedAt: timestamp,
  /** When it no longer applies; null: never. */
  until: timestamp.nullable(),
};

export const regionDrained = defineEvent({
  type: 'region.drained',
  code: 110,
  meaning: 'Clients leave this region, at once or in steps.',
  data: z.strictObject(drainFields),
});

export const regionUndrained = defineEvent({
  type: 'region.undrained',
  code: 111,
  meaning: 'Clients return to this region, at once or in steps.',
  data: z.strictObject(drainFields),
});

const shiftId = { service: serviceName, id: z.string().regex(/^[0-9a-f]{12}$/) };

export const shiftFields = {
  ...shiftId,
  to: z.strictObject({ kind: z.enum(shiftTargetKinds), name: z.string().min(1).max(255) }),
  /** Percentages. The first applies at `startedAt`, and the last stays. */
  steps: z.array(z.number().positive().max(100)).min(1).max(shiftStepsMax),
  everyMs: durationMs,
  reason,
  startedAt: timestamp,
  /** Expiry time; null: never. */
  until: timestamp.nullable(),
};

/** `node`: the overwatch that saw the target fail. `percent`: the step that the shift had reached there. */
export const abortFields = { node: z.string().min(1).max(255), reason, percent: shiftFields.steps.element };

export const shiftStarted = defineEvent({
  type: 'shift.started',
  code: 112,
  meaning: 'A region or a server receives a stated share of the clients of this name. It replaces an earlier shift.',
  /** `aborted`: the abort is older than this event, so the shift never applies. */
  data: z.strictObject({ ...shiftFields, aborted: z.strictObject(abortFields).optional() }),
});

export const shiftEnded = defineEvent({
  type: 'shift.ended',
  code: 113,
  meaning: 'The shift of this name was ended before it expired.',
  data: z.strictObject({ ...shiftId, reason: reason.nullable() }),
});

export const shiftAborted = defineEvent({
  type: 'shift.aborted',
  code: 114,
  meaning: 'An overwatch saw the target of this shift fail, and rolled the shift back on all overwatches.',
  data: z.strictObject({ ...shiftId, to: shiftFields.to, ...abortFields }),
});

/** `countedMs`: the time that has counted for the steps so far. */
export const clockFields = { countedMs: z.int().nonnegative() };

export const shiftPaused = defineEvent({
  type: 'shift.paused',
  code: 117,
  meaning: 'The target of this shift does not get its clients from this overwatch, so the clock of the steps stands still.',
  data: z.strictObject({ ...shiftId, ...clockFields, reason }),
});

export const shiftResumed = defineEvent({
  type: 'shift.resumed',
  code: 118,
  meaning: 'The clock of the steps of this shift runs on from this time: after a pause, or to agree with a peer.',
  data: z.strictObject({ ...shiftId, ...clockFields }),
});
