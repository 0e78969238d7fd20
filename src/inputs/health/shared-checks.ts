/** Groups backends with the same endpoint and check settings, so that they share one check (ADR 28). */

import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { withoutCommonEnds } from '../../base/lists.ts';
import type { Clock } from '../../platform/clock.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import type { RetrySettings } from '../../projections/health/check-settings.ts';
import type { ServerKey } from '../../projections/outliers/server-records.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { CheckResult, CheckTarget } from './check.ts';
import type { Lane } from './scheduling/concurrency.ts';
import { tickAt } from './scheduling/phase.ts';
import type { CheckHistory } from './scheduling/retries-and-rechecks.ts';

export interface ScheduledCheck extends ServerKey {
  /** Time between the starts of two checks. */
  readonly intervalMs: number;
  readonly retries?: RetrySettings | undefined;
  readonly check: CheckTarget;
  /** Set while the old check runs too: the position of the event that changed it. */
  readonly changedBy?: number;
  /** Set if the check only connects, and directly, because the node lacks the login of its proxy (`servers/bypassed-proxies.ts`). */
  readonly bypassesProxy?: true;
}

/** The data of `validation.recorded`. */
export type ServerCheckResult = ServerKey & CheckResult;

export interface Backend {
  readonly key: string;
  readonly target: ScheduledCheck;
  readonly check: SharedCheck;
}

/** One check, with the backends that share it. */
export interface SharedCheck {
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

export interface SharedChecks {
  /** By key, in the order in which they were added. */
  readonly backends: ReadonlyMap<string, Backend>;
  /** Replaces the backends, and returns the checks that new or changed ones joined. A running check without backends is aborted. */
  replace(targets: readonly ScheduledCheck[]): readonly SharedCheck[];
  /** Call it when an aborted check has ended without backends. Until then, new backends can join it. */
  forget(check: SharedCheck): void;
}

export interface SharedChecksOptions {
  readonly clock: Pick<Clock, 'now'>;
  /** Called when a changed or removed backend has left its check. */
  readonly left: (backend: Backend) => void;
  /** Called after `left`, if the backend is not listed any more. */
  readonly removed: (backend: Backend) => void;
}

/** Each backend has its own event, and the engine must be able to accept all events of one check at once. */
const backendsOfCheckMax = 1_000;

export function createSharedChecks({ clock, left, removed }: SharedChecksOptions): SharedChecks {
  const backends = new Map<string, Backend>();
  /** By check key: the newest check with these settings. */
  const checks = new Map<string, SharedCheck>();
  let lastListed: readonly ScheduledCheck[] = [];

  /** Adds the backend to the existing check with its settings, if that is not full, or to a new one. */
  function join(backend: string, target: ScheduledCheck): SharedCheck {
    const key = checkKeyOf(target);
    let check = checks.get(key);
    if (check === undefined || check.backends.length >= backendsOfCheckMax) {
      check = newCheck(key, target, clock.now());
      checks.set(key, check);
    }
    const joined = { key: backend, target, check };
    check.backends = check.backends.concat(joined);
    backends.set(backend, joined);
    return check;
  }

  function leave(backend: Backend): void {
    const { check } = backend;
    check.backends = check.backends.filter(({ key }) => key !== backend.key);
    left(backend);
    if (check.backends.length > 0) return;
    if (check.running !== undefined) check.running.abort();
    else forget(check);
  }

  function forget(check: SharedCheck): void {
    if (checks.get(check.key) === check) checks.delete(check.key);
  }

  /** The keys of the backends that may be gone, and the targets that may be new. All of them, if a backend is or was listed twice. */
  function differenceTo(listed: readonly ScheduledCheck[]): readonly [Iterable<string>, ReadonlyMap<string, ScheduledCheck>] {
    const [before, after] = withoutCommonEnds(lastListed, listed);
    const [keys, targets] = [new Set(before.map(backendKey)), byBackend(after)];
    const isListedTwice = lastListed.length > backends.size || [...targets.keys()].some((key) => backends.has(key) && !keys.has(key));
    return isListedTwice ? [backends.keys(), byBackend(listed)] : [keys, targets];
  }

  function replace(listed: readonly ScheduledCheck[]): readonly SharedCheck[] {
    const [keys, targets] = differenceTo(listed);
    lastListed = listed;
    for (const key of keys) {
      if (targets.has(key)) continue;
      const backend = backends.get(key) as Backend;
      backends.delete(key);
      leave(backend);
      removed(backend);
    }
    const joined = new Set<SharedCheck>();
    for (const [key, target] of targets) {
      const before = backends.get(key);
      if (isDeepStrictEqual(before?.target, target)) continue;
      if (before !== undefined) leave(before);
      joined.add(join(key, target));
    }
    return [...joined];
  }

  return { backends, replace, forget };
}

function byBackend(targets: readonly ScheduledCheck[]): ReadonlyMap<string, ScheduledCheck> {
  return new Map(targets.map((target) => [backendKey(target), target]));
}

function checkKeyOf({ intervalMs, retries, check }: ScheduledCheck): string {
  const retrying = retries?.intervalMs === undefined ? null : [retries.intervalMs, retries.thresholds];
  return createHash('sha256')
    .update(JSON.stringify([intervalMs, retrying, check]))
    .digest('base64');
}

function newCheck(key: string, { intervalMs, check: target }: ScheduledCheck, now: number): SharedCheck {
  return {
    key,
    target,
    endpoint: endpointText(target.address, target.port),
    intervalMs,
    backends: [],
    phaseAt: tickAt(now, intervalMs),
    lane: 'other',
    discarded: 0,
    history: undefined,
    running: undefined,
  };
}
