/**
 * The times that may be the right one while the system time is not confirmed. A signature must be valid at all of them, and can be replayed
 * until the last of them. Pure.
 *
 *     other machines                                                          possible
 *     two show the same time                                                  theirs
 *     one shows a time that a start would believe, unlike the system time     its time
 *     any other, or none                                                      theirs, the system time and event time
 *
 * A time before this program existed counts only if there is no other.
 */
import { earliestRightTime } from '../platform/clock.ts';

export interface KnownTimes {
  readonly system: number;
  readonly event: number;
  /** The plausible system times of other machines. */
  readonly others: readonly number[];
  /** Clocks that are closer agree. */
  readonly differenceMsMax: number;
  /** The longest downtime that a start believes. */
  readonly leapMsMax: number;
}

export function possibleTimes({ system, event, others, differenceMsMax, leapMsMax }: KnownTimes): readonly number[] {
  const agree = (a: number, b: number): boolean => Math.abs(a - b) <= differenceMsMax;
  const shared = others.filter((time, index) => others.some((other, at) => at !== index && agree(time, other)));
  if (shared.length > 0) return shared;
  const believed = others.filter((time) => time >= event - differenceMsMax && time <= event + leapMsMax);
  if (believed.length > 0 && !agree(system, event)) return believed;
  const all = [system, event, ...others];
  const recent = all.filter((time) => time >= earliestRightTime);
  return recent.length > 0 ? recent : all;
}
