/**
 * Schedules and runs the health checks of all backends, each at its own interval, and returns the results. Backends with the
 * same endpoint and check settings share one check, and the result is recorded for each of them. A check is scheduled,
 * queued or running, and never runs twice at once. Projections evaluate the results; here a result only selects the lane of
 * the next check, and moves checks forward (`retries.ts`).
 *
 *     setChecks, due, checkNow ──> queued ──slot──> running ──result──> scheduled ──due──> queued ...
 *
 * A failure while the process was stalled (stopped, starved or busy) may not be the server's. It is discarded and the check is
 * repeated. After `discardedMax` discarded failures in a row the next failure counts, so that a slow host still gets results.
 * A failure because this machine lacks a resource, such as a file descriptor, never counts. The next check follows after the interval.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../platform/clock.ts';
import type { RetrySettings } from '../../projections/health/checks.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { type CheckResult, type CheckTarget, resultOf } from './check.ts';
import type { Checks } from './checks/check-kinds.ts';
import { runCheck } from './checks/combined-check.ts';
import { isWithoutResources } from './failure-reasons.ts';
import { createSlots, type Lane, type Outcome, type Ticket, windowMin } from './scheduling/concurrency.ts';
import type { DiscardCause } from './scheduling/discarded-results.ts';
import { createControllers, createDispatcher } from './scheduling/dispatcher.ts';
import { createLateness, type Delay, lateMsMin } from './scheduling/lateness.ts';
import { nextInPhase, phaseShareOf, tickAt } from './scheduling/phase.ts';
import { addRegionResult, addResult, type CheckHistory, joinRecheck, newHistory, type RegionFailures } from './scheduling/retries.ts';
import { createAgenda } from './scheduling/schedule.ts';

export interface ScheduledCheck {
  readonly service: string;
  readonly address: string;
  readonly port: number;
  /** Time between the starts of two checks. */
  readonly intervalMs: number;
  readonly retries?: RetrySettings | undefined;
  readonly check: CheckTarget;
}

/** The data of `validation.recorded`. */
export interface ServerCheckResult extends CheckResult {
  readonly service: string;
  readonly address: string;
  readonly port: number;
}

export interface HealthCheckerOptions {
  readonly clock: Clock;
  readonly checks: Checks;
  /** Maximum number of concurrent checks; at least 2. */
  readonly maxConcurrent: number;
  /** Called once per check, with the result for each backend that shares it at that time. Removed or changed backends are left out. */
  readonly record: (validations: readonly [ServerCheckResult, ...ServerCheckResult[]], target: CheckTarget) => void;
  /** The status of a backend before its first result, which decides whether a retry follows that. Default: unknown. */
  readonly statusOf?: (target: ScheduledCheck) => CheckHistory['status'] | undefined;
  /** Called for each discarded result. */
  readonly discarded?: (cause: DiscardCause) => void;
}

export interface HealthChecker {
  /**
   * Replaces the list of checks. Unchanged checks keep their schedule. New and changed checks run when a slot is free, in the
   * order of the list. All others are cancelled. Of many new checks for one endpoint only the first run at once; the others are
   * spread over the interval. If a backend is listed twice, the last entry applies.
   */
  setChecks(targets: readonly ScheduledCheck[]): void;
  /**
   * Runs checks immediately, before scheduled ones, and resolves with the results after they are recorded. A running check
   * started too early to count, so it is followed by another one. Backends that are removed meanwhile are left out. A failure
   * because this machine lacks a resource is returned without being recorded.
   */
  checkNow(filter?: (target: ScheduledCheck) => boolean): Promise<readonly ServerCheckResult[]>;
  /** Why checks are late; empty: they are not. */
  readonly delays: () => readonly Delay[];
  /** Cancels all checks and resolves when the last one has ended. No further result is recorded. */
  stop(): Promise<void>;
}

interface Backend {
  readonly key: string;
  readonly target: ScheduledCheck;
  readonly check: SharedCheck;
}

/** Callers of `checkNow`, by backend key. They receive undefined if the backend is removed. */
type Callers = Map<string, readonly ((validation: ServerCheckResult | undefined) => void)[]>;

/** One check, with the backends that share it. */
interface SharedCheck {
  /** Digest of the check settings. */
  readonly key: string;
  readonly target: CheckTarget;
  readonly endpoint: string;
  readonly intervalMs: number;
  /** The backends that share the check. Empty: all were removed while the check was running. */
  backends: readonly Backend[];
  /** Scheduled checks start a whole number of intervals from this time. */
  phaseAt: number;
  lane: Lane;
  /** Discarded results since the last result without a stall. */
  discarded: number;
  /** Undefined: there is no result yet, or no use for it. */
  history: CheckHistory | undefined;
  /** Of the running check. */
  running: AbortController | undefined;
}

const discardedMax = 2;
/** A check is slow if it takes more than a quarter of its timeout. */
const slowUsPerMs = 250;
/** Maximum delay between new checks of one endpoint, for any interval. */
const spreadMsMax = 50;
/** Each backend has its own event, and the engine must be able to accept all events of one check at once. */
const backendsOfCheckMax = 1_000;

export function createHealthChecker({ clock, checks, maxConcurrent, record, statusOf, discarded }: HealthCheckerOptions): HealthChecker {
  const backends = new Map<string, Backend>();
  /** By check key: the newest check with these settings. */
  const sharedChecks = new Map<string, SharedCheck>();
  /** Callers that wait for the next check, and callers that wait for the running one. */
  const callers: Callers = new Map();
  const callersOfRunning: Callers = new Map();
  const agenda = createAgenda<SharedCheck>();
  const slots = createSlots<SharedCheck>(maxConcurrent, ({ endpoint }) => endpoint);
  const runQueued = createDispatcher({ clock, agenda, slots, due: queue, start: run });
  const regions: RegionFailures = new Map();
  const lateness = createLateness(clock, slots, ({ endpoint }) => endpoint);
  const controllers = createControllers();
  let running = 0;
  let stopping: Promise<void> | undefined;
  let onIdle = () => {};

  function queue(check: SharedCheck, dueAt: number = clock.now()): void {
    agenda.drop(check);
    slots.wait({ item: check, lane: check.lane, dueAt, isUrgent: isUrgent(check) });
  }

  function isUrgent({ backends: own }: SharedCheck): boolean {
    return callers.size > 0 && own.some(({ key }) => callers.has(key));
  }

  async function run(ticket: Ticket<SharedCheck>): Promise<void> {
    const check = ticket.item;
    const { target } = check;
    assert(check.backends.length > 0 && check.running === undefined, 'a check has backends and runs once at a time');
    const abort = controllers.take();
    check.running = abort;
    running += 1;
    if (callers.size > 0) for (const { key } of check.backends) moveCallers(key, callers, callersOfRunning);
    const startedAt = clock.now();
    lateness.started(ticket, startedAt);
    const measured = await runCheck(checks, target, abort.signal);
    check.running = undefined;
    running -= 1;
    slots.free(ticket, outcomeOf(measured, target));
    if (abort.signal.aborted) begin(check);
    else finish(check, startedAt, resultOf(measured), measured.isStalled === true);
    controllers.free(abort);
    runQueued();
    if (running === 0) onIdle();
  }

  /** Records or discards the result, and schedules the next check. */
  function finish(check: SharedCheck, startedAt: number, result: CheckResult, isStalled: boolean): void {
    const own = check.backends;
    const now = clock.now();
    if (isStalled && !result.ok && check.discarded < discardedMax) {
      check.discarded += 1;
      discarded?.('stalled');
      if (now - startedAt > lateMsMin) lateness.lost(check, 'busy', now - startedAt);
      for (const { key } of own) moveCallers(key, callersOfRunning, callers);
      slots.wait({ item: check, lane: check.lane, dueAt: now, isUrgent: true });
      return;
    }
    if (result.ok || !isStalled) check.discarded = 0;
    const isDiscarded = isWithoutResources(result.error, check.target.address);
    if (isDiscarded) lateness.lost(check, 'resources', check.intervalMs);
    else check.lane = result.ok ? 'passing' : 'other';
    const validations = own.map(({ target: { service, address, port } }) => ({ service, address, port, ...result }));
    // Callers continue in a later microtask, after `record`.
    if (callersOfRunning.size > 0) for (const [index, { key }] of own.entries()) answerCallers(key, callersOfRunning, validations[index]);
    const scheduledAt = nextInPhase(startedAt, check.phaseAt, check.intervalMs);
    const nextAt = isDiscarded ? scheduledAt : moveChecks(check, result.ok, startedAt, scheduledAt);
    if (isUrgent(check)) queue(check);
    // A time that passed while the check was running is not late.
    else agenda.put(check, Math.max(now, nextAt));
    if (isDiscarded) discarded?.('withoutResources');
    else record(validations as [ServerCheckResult, ...ServerCheckResult[]], check.target);
  }

  /** Queues the recheck that follows a result, if any, and returns the time of this check's next run. */
  function moveChecks(check: SharedCheck, ok: boolean, startedAt: number, scheduledAt: number): number {
    const { target } = check.backends[0] as Backend;
    const { retries, address, intervalMs } = target;
    if (retries === undefined) return scheduledAt;
    const now = clock.now();
    check.history ??= newHistory(statusOf?.(target));
    if (addRegionResult(regions, retries, { ok, address, intervalMs, history: check.history }, now)) recheck(retries.region, now);
    const isRetried = addResult(check.history, ok, now, retries.thresholds);
    return Math.min(scheduledAt, startedAt + (isRetried ? (retries.intervalMs ?? Infinity) : Infinity));
  }

  function recheck(region: string, now: number): void {
    for (const { target, check } of backends.values()) {
      if (target.retries?.region === region && agenda.has(check) && joinRecheck(check.history, check.intervalMs, now)) queue(check, now);
    }
  }

  /** Called after a cancelled check has ended: backends that joined it meanwhile are new. */
  function begin(check: SharedCheck): void {
    check.lane = 'other';
    check.discarded = 0;
    check.history = undefined;
    if (check.backends.length > 0) queue(check);
    else forget(check);
  }

  /** Moves the callers of a running check to the next check. */
  function leave({ key, check }: Backend): void {
    check.backends = check.backends.filter((backend) => backend.key !== key);
    moveCallers(key, callersOfRunning, callers);
    if (check.backends.length > 0) return;
    agenda.drop(check);
    slots.leave(check);
    if (check.running !== undefined) check.running.abort();
    else forget(check);
  }

  function forget(check: SharedCheck): void {
    if (sharedChecks.get(check.key) === check) sharedChecks.delete(check.key);
  }

  /** Adds the backend to the existing check with its settings, if that is not full, or to a new one. */
  function join(backend: string, target: ScheduledCheck): SharedCheck {
    const { retries } = target;
    const retrying = retries?.intervalMs === undefined ? null : [retries.intervalMs, retries.thresholds];
    const key = createHash('sha256')
      .update(JSON.stringify([target.intervalMs, retrying, target.check]))
      .digest('base64');
    let check = sharedChecks.get(key);
    if (check === undefined || check.backends.length >= backendsOfCheckMax) {
      const { intervalMs, check: settings } = target;
      const endpoint = endpointText(settings.address, settings.port);
      const phaseAt = tickAt(clock.now(), intervalMs);
      check = {
        key,
        target: settings,
        endpoint,
        intervalMs,
        backends: [],
        phaseAt,
        lane: 'other',
        discarded: 0,
        history: undefined,
        running: undefined,
      };
      sharedChecks.set(key, check);
    }
    const joined = { key: backend, target, check };
    check.backends = check.backends.concat(joined);
    backends.set(backend, joined);
    return check;
  }

  function replace(targets: ReadonlyMap<string, ScheduledCheck>): void {
    for (const [key, backend] of backends) {
      if (targets.has(key)) continue;
      backends.delete(key);
      leave(backend);
      answerCallers(key, callers, undefined);
    }
    const joined = new Set<SharedCheck>();
    for (const [key, target] of targets) {
      const before = backends.get(key);
      if (isDeepStrictEqual(before?.target, target)) continue;
      if (before !== undefined) leave(before);
      joined.add(join(key, target));
    }
    spread([...joined].filter((check) => check.running === undefined && check.backends.length > 0));
    runQueued();
  }

  /** Starts the first checks: a few per endpoint at once, the others in sequence. The phases spread later checks over the interval. */
  function spread(newChecks: readonly SharedCheck[]): void {
    const now = clock.now();
    const byEndpoint = new Map<string, SharedCheck[]>();
    for (const check of newChecks) {
      const { endpoint } = check;
      const others = byEndpoint.get(endpoint);
      if (others === undefined) byEndpoint.set(endpoint, [check]);
      else others.push(check);
    }
    let immediate = 0;
    for (const checksOfOne of byEndpoint.values()) {
      const share = phaseShareOf(immediate);
      immediate += Math.min(windowMin, checksOfOne.length);
      for (const [index, check] of checksOfOne.entries()) {
        const { intervalMs } = check;
        const gaps = Math.max(0, index - windowMin + 1);
        const gapMs = intervalMs / checksOfOne.length;
        check.phaseAt = tickAt(now + share * intervalMs + gaps * gapMs, intervalMs);
        if (gaps === 0 || isUrgent(check)) queue(check, now);
        else {
          slots.leave(check);
          agenda.put(check, tickAt(now + gaps * Math.min(gapMs, spreadMsMax), intervalMs));
        }
      }
    }
  }

  return {
    setChecks(targets) {
      if (stopping === undefined) replace(new Map(targets.map((target) => [keyOf(target), target])));
    },
    async checkNow(filter = () => true) {
      const requested = [...backends].filter(([, { target }]) => filter(target));
      const answers = requested.map(([key, { check }]) => {
        const answer = new Promise<ServerCheckResult | undefined>((resolve) => callers.set(key, [...(callers.get(key) ?? []), resolve]));
        if (check.running === undefined) queue(check);
        return answer;
      });
      runQueued();
      return (await Promise.all(answers)).filter((validation) => validation !== undefined);
    },
    delays: lateness.delays,
    stop() {
      stopping ??= new Promise((resolve) => {
        replace(new Map());
        onIdle = resolve;
        if (running === 0) resolve();
      });
      return stopping;
    },
  };
}

function keyOf({ service, address, port }: ScheduledCheck): string {
  return `${service} ${endpointText(address, port)}`;
}

function outcomeOf({ ok, status, totalUs }: CheckResult, { timeoutMs }: CheckTarget): Outcome {
  if (totalUs <= timeoutMs * slowUsPerMs) return 'normal';
  if (ok) return 'slow';
  return status === null ? 'unanswered' : 'normal';
}

function answerCallers(key: string, from: Callers, validation: ServerCheckResult | undefined): void {
  for (const answer of from.get(key) ?? []) answer(validation);
  from.delete(key);
}

function moveCallers(key: string, from: Callers, to: Callers): void {
  const moved = from.get(key);
  if (moved !== undefined) to.set(key, [...moved, ...(to.get(key) ?? [])]);
  from.delete(key);
}
