/**
 * Keeps the records of one zone as desired. It compares them regularly and repairs every difference, whatever its cause: a changed answer,
 * a restart, a failed request or another program. Changed answers only make it compare earlier.
 *
 *     situation                                 next comparison
 *     another node may write                    none; checked again after 1 s
 *     DNS answers are not ready after a start   none; checked again after 1 s
 *     this node got the lease                   after 2 s: requests of the previous holder end within its lease, and then take effect
 *     an answer changed                         after 0.2 s, together with further changes
 *     records were written                      after 5 s, to read them back
 *     they differ again                         twice as long after each write, up to 1 min
 *     all records are as desired                after 1 min
 *     a request failed                          after 1 s to 1 min, twice as long each time, or when the provider permits it
 */

import type { LeasePermission } from '../../../cluster/leases/lease-keeper.ts';
import type { DataOf } from '../../../events/event.ts';
import type { RecordSettings } from '../../../events/settings/publishers.ts';
import { backoffMs } from '../../../platform/backoff.ts';
import type { Clock, RandomSource } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { PublisherProblem, PublisherStatus } from '../publisher-status.ts';
import type { DesiredRecords } from './desired-records.ts';
import { planChanges, type RecordPlan } from './plan.ts';
import type { RecordChange, RecordTarget, TargetError } from './record-target.ts';
import { type PublishedChanges, writeChanges } from './write-changes.ts';

const pollMs = 1_000;
const takeoverMs = 2_000;
const collectMs = 200;
const readBackMs = 5_000;
const intervalMs = 60_000;
const backoff = { firstMs: 1_000, maxMs: 60_000 };
/** Repeated writes after which a problem is reported: lists of a provider may be outdated for some seconds. */
const repeatsMax = 2;
/** Addresses of a record set in an event. Another program may have added any number. */
const recordedMax = 1_000;

export interface ReconcilerOptions {
  readonly target: RecordTarget;
  readonly settings: Pick<RecordSettings, 'zone' | 'policy' | 'owner'>;
  /** Undefined: DNS answers do not depend on current health checks yet. */
  readonly desired: () => DesiredRecords | undefined;
  /** Undefined: another node may write. */
  readonly permission: () => LeasePermission | undefined;
  /** Called after each successful write. */
  readonly onPublished: (data: DataOf<'records.published'>) => void;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

export interface RecordStatistics {
  readonly publisher: string;
  /** Since the start. */
  readonly requests: number;
  readonly writes: number;
  readonly failures: number;
  /** Of the last comparison; undefined: there was none since the start. */
  readonly records: { readonly equal: number; readonly waiting: number; readonly blocked: number } | undefined;
}

export interface Reconciler {
  /** An answer may have changed. */
  wake(): void;
  status(): PublisherStatus;
  statistics(): RecordStatistics;
  /** Reads the records and returns what would change. Undefined: the desired records are not known yet. */
  compare(): Promise<RecordPlan | undefined>;
  /** Ends running requests. Call it before the lease is released. */
  stop(): Promise<void>;
}

export function startReconciler(options: ReconcilerOptions): Reconciler {
  const { target, settings, desired, permission, onPublished, clock, random, logger } = options;
  const aborting = new AbortController();
  let [writes, failures, failedInRow] = [0, 0, 0];
  let error: PublisherProblem | undefined;
  let plan: RecordPlan | undefined;
  /** The desired records that the last comparison found or wrote. */
  let reached: string | undefined;
  /** The changes that the last comparison wrote, and how often in a row they had been written before. */
  let written: ReadonlySet<string> = new Set();
  let repeats = 0;
  let token: number | null = null;
  /** The last token that the target stored. From then on, it rejects plans of earlier holders. */
  let storedToken: number | null = null;
  /** No comparison before this time. */
  let notBefore = 0;
  let regularAt = 0;

  const planFor = async (wanted: () => DesiredRecords | undefined): Promise<RecordPlan | undefined> => {
    const found = await target.read(aborting.signal);
    // Answers may have changed in the meantime.
    const current = wanted();
    return current && planChanges(current, found, { ...settings, ttlSeconds: target.ttlSeconds });
  };

  function published({ changes, token: writtenWith }: PublishedChanges): void {
    writes += 1;
    onPublished({
      publisher: target.name,
      token: writtenWith,
      changes: changes.map(({ name, type, before, after }) => ({
        name,
        type,
        before: (before?.values ?? []).slice(0, recordedMax),
        after: [...(after?.values ?? [])],
      })),
    });
  }

  /** Another program or a limit of the nameserver can undo each write. Without longer delays, the log would grow with each of them. */
  function delayAfter(changes: readonly RecordChange[]): number {
    const texts = changes.map(({ name, type, after }) => JSON.stringify([name, type, after]));
    repeats = texts.length > 0 && texts.every((text) => written.has(text)) ? repeats + 1 : 0;
    written = new Set(texts);
    return texts.length === 0 ? intervalMs : backoffMs({ firstMs: readBackMs, maxMs: intervalMs }, repeats);
  }

  async function reconcile(allowed: LeasePermission): Promise<void> {
    if (allowed.token !== storedToken) await target.write([], allowed, aborting.signal);
    storedToken = allowed.token;
    let wanted: DesiredRecords | undefined;
    plan = await planFor(() => (wanted = desired()));
    if (plan === undefined) return;
    await writeChanges(target, plan.changes, { permission: allowed, signal: aborting.signal, onWritten: published });
    reached = JSON.stringify(wanted?.sets);
    regularAt = clock.now() + delayAfter(plan.changes);
    plan = { ...plan, equal: plan.equal + plan.changes.filter(({ after }) => after !== undefined).length, changes: [] };
  }

  /** `isWoken`: the desired records may have changed. Returns the time of the next run. */
  async function run(isWoken: boolean): Promise<number> {
    const now = clock.now();
    const allowed = permission();
    if (allowed === undefined) {
      [error, plan, reached] = [undefined, undefined, undefined];
      return now + pollMs;
    }
    if (allowed.token !== token) {
      token = allowed.token;
      [notBefore, regularAt] = [token === null ? now : now + takeoverMs, now];
    }
    if (now < notBefore) return notBefore;
    const next = Math.min(regularAt, now + pollMs);
    if (now < regularAt && !isWoken) return next;
    const wanted = desired();
    if (wanted === undefined) return now + pollMs;
    if (now < regularAt && JSON.stringify(wanted.sets) === reached) return next;
    try {
      await reconcile(allowed);
      if (error !== undefined) logger.info({ publisher: target.name }, 'publisher works again');
      [error, failedInRow] = [undefined, 0];
    } catch (thrown) {
      if (aborting.signal.aborted) return Infinity;
      failed(thrown as TargetError);
    }
    return Math.max(notBefore, Math.min(regularAt, clock.now() + pollMs));
  }

  function failed({ message, remedy, retryAfterMs = 0 }: TargetError): void {
    failures += 1;
    // Once for each outage, not for each attempt.
    if (error === undefined) logger.warn({ publisher: target.name, reason: message, remedy }, 'publisher failed');
    error = { message, remedy };
    reached = undefined;
    notBefore = clock.now() + Math.max(backoffMs(backoff, failedInRow++, random()), retryAfterMs);
  }

  let running: Promise<void> | undefined;
  let isWoken = false;
  let cancelTimer = () => {};
  function schedule(at: number): void {
    cancelTimer();
    if (aborting.signal.aborted) return;
    cancelTimer = clock.schedule(at, () => {
      const wasWoken = isWoken;
      isWoken = false;
      running = run(wasWoken).then((next) => {
        running = undefined;
        schedule(isWoken ? Math.max(notBefore, clock.now() + collectMs) : next);
      });
    });
  }
  schedule(clock.now());

  function state(): PublisherStatus['state'] {
    if (permission() === undefined) return 'standby';
    if (error !== undefined) return 'failing';
    return plan === undefined ? 'starting' : 'active';
  }

  function undone(): readonly PublisherProblem[] {
    if (repeats < repeatsMax) return [];
    const message = `${written.size} record sets differ again after each write`;
    const remedy =
      'look for another program that changes them, with: opengslb publishers diff; if only the TTL differs, the nameserver limits it: set ttl of the publisher';
    return [{ message, remedy }];
  }

  return {
    wake() {
      // The first change begins the delay, so that a stream of changes cannot postpone the comparison.
      if (isWoken) return;
      isWoken = true;
      if (running === undefined) schedule(Math.max(notBefore, clock.now() + collectMs));
    },
    status: () => ({
      name: target.name,
      state: state(),
      summary: plan === undefined ? 'not compared yet' : `record sets: ${plan.equal}`,
      problems: [
        ...(error === undefined ? [] : [error]),
        ...undone(),
        ...(plan?.problems ?? []).map(({ message, remedy }) => ({ message, remedy })),
      ],
    }),
    statistics: () => ({
      publisher: target.name,
      requests: target.requests(),
      writes,
      failures,
      records: plan && { equal: plan.equal, waiting: plan.changes.length, blocked: plan.problems.length },
    }),
    compare: () => planFor(desired),
    async stop() {
      aborting.abort();
      cancelTimer();
      await running;
      await target.close();
    },
  };
}
