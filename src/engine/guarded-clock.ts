/**
 * The clock of a live node. Event time never goes back (I2), so one start with a system clock that is years ahead would expire overrides,
 * delete the past and date every later event wrongly, for good. A node cannot tell that from a long downtime. So it does not follow such a
 * leap until the system time is confirmed: by a peer or lease store that shows the same time, or by a day in which none shows another.
 *
 *     at a start, the system time is                     event time
 *     before the last event                              continues from the last event
 *     up to 180 days after it                            is the system time
 *     later                                              continues from the last event, and catches up after the confirmation
 *     later, and the last event is older than this code  is the system time: the earlier clock was the wrong one
 *
 * Catching up would cut short an override or a traffic move that began meanwhile, so it waits for their end.
 */

import { join } from 'node:path';
import { formatTime } from '../base/format-time.ts';
import { dayMs } from '../base/values/duration.ts';
import { type Clock, type ClockTrust, earliestRightTime, type SystemClockOptions, systemClock } from '../platform/clock.ts';
import type { Files } from '../platform/host/files.ts';
import type { Host } from '../platform/host/host.ts';
import type { Logger } from '../platform/logger.ts';
import { replaceSynced } from '../platform/synced-files.ts';
import type { State } from '../projections/state.ts';
import type { Engine } from './engine.ts';
import { possibleTimes } from './possible-times.ts';

const limits = {
  /** The longest downtime that a start believes. A clock that shows another year is beyond it. */
  leapMsMax: 180 * dayMs,
  confirmAfterMs: dayMs,
  /** Clocks that are closer agree. */
  differenceMsMax: 3_600_000,
  /** For the order of changes, clocks that are closer agree. */
  orderMsMax: 60_000,
  /** A shorter downtime is believed. */
  restartMsMax: 600_000,
  checkEveryMs: 60_000,
  /** A step may end a suspension, which the monotonic clock does not count. So earlier times of other machines count only this much longer. */
  othersAfterStepMs: 10_000,
} as const;

export interface GuardedClockOptions extends Omit<SystemClockOptions, 'notBefore' | 'isHeld'> {
  /** 0: the log is empty. */
  readonly lastEventAt: number;
  /** The data directory. */
  readonly folder: string;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

type GuardedEngine = Pick<Engine, 'state' | 'waiting' | 'observe'>;

export interface GuardedClock {
  readonly clock: Clock & { readonly trust: ClockTrust };
  /** Call when the engine has applied the log, before it starts. */
  start(engine: GuardedEngine): void;
  stop(): void;
}

export function createGuardedClock(host: Host, { lastEventAt, folder, logger, onStep }: GuardedClockOptions): GuardedClock {
  const { wall, monotonic } = host.time;
  const { leapMsMax } = limits;
  const isHeld = lastEventAt >= earliestRightTime && wall() - lastEventAt > leapMsMax;
  const resumption = openResumption(host.files, join(folder, 'resumed'), logger);
  let isConfirmed = false;
  /** Since then, neither a step nor another machine has contradicted the system time. */
  let doubtedAt = 0;
  /** The earliest of the last event before the start, the system times since the last confirmation, and forgotten times of other machines. */
  let earliest = earliestOf([lastEventAt, wall()]);
  let catchUpIfSafe = (): void => {};
  let cancel = (): void => {};
  let cancelForgetting = (): void => {};
  /** The time of each other machine, and when it was received, by the monotonic clock. */
  const others = new Map<string, { readonly time: number; readonly at: number }>();
  /** When another machine last showed both the system time and event time. */
  let agreed: { readonly time: number; readonly at: number } | undefined;
  const listeners: (() => void)[] = [];
  const notify = (): void => listeners.forEach((listener) => void listener());

  const { catchUp, ...clock } = systemClock(host.time, {
    notBefore: lastEventAt,
    isHeld,
    onStep(step) {
      earliest = earliestOf([isConfirmed ? 0 : (earliest ?? 0), step.fromMs, step.toMs]);
      isConfirmed = false;
      doubtedAt = clock.now();
      const steppedAt = monotonic();
      cancelForgetting();
      cancelForgetting = clock.schedule(doubtedAt + limits.othersAfterStepMs, () => forgetOthersUntil(steppedAt));
      onStep?.(step);
    },
  });
  const agrees = (time: number): boolean => Math.abs(time - wall()) <= limits.differenceMsMax;
  const isClose = (time: number): boolean => Math.abs(time - wall()) <= limits.orderMsMax;

  function forgetOthersUntil(until: number): void {
    for (const [machine, { time, at }] of others) {
      if (at > until) continue;
      // If both the clock and the log are ahead, only this time keeps signatures from beginning in the future.
      earliest = earliestOf([earliest ?? 0, time]);
      others.delete(machine);
    }
    notify();
  }

  function check(): void {
    cancel = clock.schedule(clock.now() + limits.checkEveryMs, check);
    const wasWrong = clock.now() < earliestRightTime && wall() >= earliestRightTime;
    isConfirmed ||= wasWrong || clock.now() - doubtedAt >= limits.confirmAfterMs;
    catchUpIfSafe();
  }

  function follow(engine: GuardedEngine): void {
    const periodsAtStart = new Set(periodsOf(engine.state));
    catchUpIfSafe = () => {
      if (wall() - clock.now() <= leapMsMax || !isConfirmed || engine.waiting.commands > 0) return;
      if (periodsOf(engine.state).some((period) => !periodsAtStart.has(period))) return;
      const forMs = catchUp();
      resumption.set(clock.now());
      // As after a stall, agents do not become stale for a time in which the node could not hear them.
      engine.observe({ type: 'node.stalled', data: { forMs } });
      logger.info({ forMs }, 'system time confirmed; event timestamps follow it');
    };
  }

  const trust: ClockTrust = {
    possibleTimes(event) {
      if (isConfirmed) return [wall()];
      const times = Array.from(others.values(), ({ time, at }) => time + Math.round(monotonic() - at));
      return possibleTimes({ system: wall(), event, others: times, differenceMsMax: limits.differenceMsMax, leapMsMax });
    },
    earliestTime: () => (isConfirmed ? undefined : earliest),
    timeBeforeStep() {
      if (agreed === undefined || monotonic() - agreed.at > limits.confirmAfterMs) return undefined;
      const time = agreed.time + Math.round(monotonic() - agreed.at);
      return isClose(time) ? undefined : time;
    },
    onChange: (listener) => void listeners.push(listener),
    isPlausible: () => isConfirmed || agrees(clock.now()),
    resumedAt: () => Math.min(resumption.get(), clock.now()),
    noteDoubted(time) {
      const before = earliest;
      earliest = earliestOf([earliest ?? 0, time]);
      if (!isConfirmed && earliest !== before) notify();
    },
    compare(time, machine) {
      const now = clock.now();
      const before = others.get(machine);
      const isNews = before === undefined || Math.abs(before.time + monotonic() - before.at - time) > limits.differenceMsMax;
      const isChange = !isConfirmed && (isNews || agrees(time));
      others.set(machine, { time, at: monotonic() });
      if (isClose(time)) agreed = isClose(now) ? { time: wall(), at: monotonic() } : undefined;
      if (agrees(time)) isConfirmed = true;
      else doubtedAt = now;
      catchUpIfSafe();
      if (isChange) notify();
    },
  };

  return {
    clock: { ...clock, trust },
    start(engine) {
      follow(engine);
      const now = clock.now();
      if (wall() - now > leapMsMax) {
        const remedy = 'correct the clock; if it is right, wait for a peer or for a day';
        logger.warn({ lastEvent: formatTime(lastEventAt), found: formatTime(wall()), remedy }, 'system time far ahead of last event');
      } else if (lastEventAt > 0 && now - lastEventAt > limits.restartMsMax) resumption.set(now);
      doubtedAt = now;
      cancel = clock.schedule(now + limits.checkEveryMs, check);
    },
    stop() {
      cancel();
      cancelForgetting();
      catchUpIfSafe = () => {};
    },
  };
}

/** A time before this program existed is wrong. */
function earliestOf(times: readonly number[]): number | undefined {
  const plausible = times.filter((time) => time >= earliestRightTime);
  return plausible.length === 0 ? undefined : Math.min(...plausible);
}

/** The durations that operators have set and that are running. */
function periodsOf({ deadlines }: Pick<State, 'deadlines'>): readonly string[] {
  const kinds = ['override-expires', 'drain-step', 'shift-step', 'freeze-expires', 'address-drain-expires'] as const;
  return kinds.flatMap((kind) => Array.from(deadlines.until[kind], ([key, at]) => `${kind} ${key} ${at}`));
}

/** In a file, because the next start sees no downtime any more. Without the file, the downtime is believed. */
function openResumption(files: Files, path: string, logger: Pick<Logger, 'warn'>): { get(): number; set(at: number): void } {
  let resumedAt = 0;
  try {
    resumedAt = Number(files.readFileSync(path, 'utf8')) || 0;
  } catch {
    // The node has never been down for long.
  }
  return {
    get: () => resumedAt,
    set(at) {
      resumedAt = at;
      try {
        replaceSynced(files, path, `${at}\n`, 0o600);
      } catch (error) {
        logger.warn({ path, reason: (error as Error).message }, 'cannot store end of downtime');
      }
    },
  };
}
