/**
 * When the keys of a zone are checked: now, at a certain time, or with the next periodic retry. One check runs at a time. A disk error is
 * logged, and its zones are retried.
 */
import type { Clock } from '../../../platform/clock.ts';
import { SecretsError } from '../../../platform/secrets-folder.ts';
import type { KeyErrors } from './key-errors.ts';

export interface KeySchedule {
  /** Checks these zones as soon as possible. */
  check(zones: Iterable<string>): void;
  /** Replaces an earlier time of the zone. */
  checkAt(zone: string, time: number): void;
  /** For a zone that waits for its parent or for peers, or has an error. */
  retry(zone: string): void;
  /** Runs the work now. A disk error is logged, and the zones are retried. */
  retryOnError(zones: readonly string[], work: (zones: readonly string[]) => Promise<void>): Promise<void>;
  start(zones: Iterable<string>): void;
  isRunning(): boolean;
  /** Returns the check that is still running. */
  stop(): Promise<void> | undefined;
}

export interface KeyScheduleOptions {
  readonly errors: Pick<KeyErrors, 'add'>;
  readonly retryMs: () => number;
  /** Each round creates the missing first keys in one batch, then executes due rotation steps zone by zone. */
  readonly zonesWithoutKeys: () => readonly string[];
  readonly addFirstKeys: (zones: readonly string[]) => Promise<void>;
  readonly step: (zone: string) => Promise<void>;
}

export function createKeySchedule(clock: Clock, options: KeyScheduleOptions): KeySchedule {
  const { errors, retryMs, zonesWithoutKeys, addFirstKeys, step } = options;
  const due = new Set<string>();
  const retried = new Set<string>();
  const timers = new Map<string, () => void>();
  let running = false;
  let working: Promise<void> | undefined;
  let cancelRetry: (() => void) | undefined;

  async function runRound(): Promise<void> {
    await retryOnError(zonesWithoutKeys(), addFirstKeys);
    for (const zone of due) {
      due.delete(zone);
      if (!running) return;
      await retryOnError([zone], () => step(zone));
    }
  }

  async function retryOnError(zones: readonly string[], work: (zones: readonly string[]) => Promise<void>): Promise<void> {
    try {
      await work(zones);
    } catch (error) {
      if (!(error instanceof SecretsError)) throw error;
      for (const zone of zones) retried.add(zone);
      errors.add(zones, error);
    }
  }

  function check(zones: Iterable<string>): void {
    for (const zone of zones) due.add(zone);
    if (!running || working !== undefined || due.size === 0) return;
    working = runRound().finally(() => {
      working = undefined;
      check([]);
    });
  }

  function scheduleRetry(): void {
    cancelRetry = clock.schedule(clock.now() + retryMs(), () => {
      const zones = [...retried];
      retried.clear();
      check(zones);
      scheduleRetry();
    });
  }

  return {
    check,
    retryOnError,
    checkAt(zone, time) {
      timers.get(zone)?.();
      const fire = (): void => {
        timers.delete(zone);
        check([zone]);
      };
      timers.set(zone, clock.schedule(time, fire));
    },
    retry: (zone) => void retried.add(zone),
    start(zones) {
      running = true;
      check(zones);
      scheduleRetry();
    },
    isRunning: () => running,
    stop() {
      running = false;
      cancelRetry?.();
      for (const cancel of timers.values()) cancel();
      timers.clear();
      return working;
    },
  };
}
