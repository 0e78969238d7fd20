/**
 * Finds out whether closer looks cause the bad results that they see. A rate limit may respond with any status, close, refuse or drop a
 * connection, or delay a request. But right after one that it has rejected or delayed, it passes at most one request at once, and it passes
 * one after a calm time. So a bad result soon after a look at its endpoint begins a *doubt*: the check is repeated at once,
 * and then the looks pause.
 *
 *     a result                                                      the results that wait     the looks at the endpoint
 *     continues a failure that began without looks                  it does not wait          go on
 *     is scheduled, and such a failure changes its error            it does not wait          pause as in any doubt
 *     is the second good one of three repetitions                   count                     go on
 *     is a good repetition of the only check after such a proof     count                     go on
 *     is still bad after the calm time, and a delay                 count                     go on, with another doubt after a minute
 *     is still bad after the calm time: an outage, or a ban         count                     rest, and are slower afterwards
 *     is good after the calm time: a limit, or a short outage       are dropped               rest, and are slower afterwards
 *     is bad although no look came before it                        it does not wait          end their rest; if the suspected limit had
 *                                                                                             the same error, it is forgotten
 *
 * The first failed look of a doubt and its delayed looks do not wait. They are too few for a pattern, and the comparison needs them early.
 */
import { isTimeout, noAnswer } from '../../../events/health/check-errors.ts';
import { timedOutConnected } from '../../../projections/health/family-failures.ts';
import type { ServerCheckResult, SharedCheck } from '../shared-checks.ts';

export interface Seen {
  readonly result: ServerCheckResult;
  /** Whether it has failed, or is late or slow. */
  readonly isBad: boolean;
  readonly isLook: boolean;
  /** Of a look: the usual duration of its check, if that is known. */
  readonly usualUs?: number | null;
  /** False for a result that may change the status of a server by itself. */
  readonly mayWait: boolean;
  /** Called if the result has waited, and then counts. */
  readonly recordLater: () => void;
}

export interface SuspectedLimits {
  /** Returns whether the result counts now. */
  weigh(check: SharedCheck, seen: Seen, now: number): boolean;
  /** The check that must be repeated at once at this endpoint. */
  repetitionAt(endpoint: string): SharedCheck | undefined;
  /** `never`: the looks at its endpoint rest. */
  lookIsDue(check: SharedCheck, now: number, usualUs?: number): 'now' | 'later' | 'never';
  started(check: SharedCheck, now: number): void;
  /** False while responses are delayed or rejected for a reason that is not yet known. Retries would keep a limit tripped. */
  mayRetry(check: SharedCheck): boolean;
}

interface Doubt {
  readonly check: SharedCheck;
  readonly symptom: string;
  /** Whether it began with an error status. Other failures are more often outages, which must not wait for the next check. */
  readonly isRejection: boolean;
  readonly since: number;
  repetitions: number;
  /** The number of results since the last good repetition. Undefined: there was none. */
  sinceGood?: number;
  /** Undefined: the open look, if any, began before the doubt. */
  look?: 'repetition' | 'last';
  /** When the check last passed, however slowly, and whether it has failed since. */
  servedAt: number;
  hasFailed: boolean;
  waiting: { readonly check: SharedCheck; readonly seen: Seen }[];
}

/** A limit counts the requests of a client for all names, so this state belongs to an address and port. */
interface Endpoint {
  /** Undefined: several checks have had bad results or looks here. */
  onlyCheck: SharedCheck | undefined;
  usedAt: number;
  lookedAt: number;
  /** By symptom: the bad results that are known to be those of the server. The next good result of their check ends them. */
  readonly runs: Map<string, { readonly check: SharedCheck; readonly since: number; lastAt: number }>;
  /** The last error that began without looks. */
  ownSymptom?: string;
  /** The more often a server has failed at random, the more repetitions it gets. */
  goodRepetitions: number;
  doubt?: Doubt | undefined;
  limit?: { readonly symptom: string; readonly paceMs: number; readonly at: number; restsUntil: number } | undefined;
}

/** The symptom of slow and late responses, and of timeouts on an open connection. */
const delay = 'delay';
const limits = {
  doubtMs: 60_000,
  delayRunMs: 60_000,
  restMs: 600_000,
  rememberedMs: 3_600_000,
  goodRepetitions: 3,
  ofKnownStatus: 2,
} as const;
const pace = { firstMs: 3_000, times: 3, usualTimes: 3 } as const;
/** After a delay, a repetition that takes longer may have waited in the queue of a limit, although it is not slow. */
const promptUpTo = { times: 1.25, addedUs: 50_000 } as const;

/**
 * A limit that admits the scheduled checks, and ten requests a minute, passes a request after this time. Requests that have timed out keep
 * their places in the queue of a limit, which takes longer to empty. But the trouble of a late server must not expire meanwhile.
 */
function calmMsOf({ intervalMs }: SharedCheck, hasQueue = false): number {
  return hasQueue ? Math.min(2.7 * intervalMs, 13_500) : Math.min(0.9 * intervalMs, 6_300);
}

function symptomOf(result: ServerCheckResult): string {
  if (result.error === null || timedOutConnected(result)) return delay;
  // The error names the timeout, which is longer for a look.
  return isTimeout(result.error) ? noAnswer : result.error;
}

const isResting = ({ limit }: Endpoint, now: number): boolean => now < (limit?.restsUntil ?? 0);

export function createSuspectedLimits(siblingsOf: (server: ServerCheckResult) => readonly SharedCheck[]): SuspectedLimits {
  const endpoints = new Map<string, Endpoint>();
  let sweptAt = -Infinity;

  function find({ endpoint }: SharedCheck, now: number): Endpoint | undefined {
    const own = endpoints.get(endpoint);
    // The check of a doubt may have been removed.
    if (own?.doubt !== undefined && now > own.doubt.since + limits.doubtMs) own.doubt = undefined;
    if (own?.limit !== undefined && now > Math.max(own.limit.at + limits.rememberedMs, own.limit.restsUntil)) own.limit = undefined;
    return own;
  }

  function use(check: SharedCheck, now: number): Endpoint {
    const own = find(check, now) ?? { usedAt: now, lookedAt: -Infinity, runs: new Map(), goodRepetitions: 0, onlyCheck: check };
    if (own.onlyCheck !== check) own.onlyCheck = undefined;
    own.usedAt = now;
    endpoints.set(check.endpoint, own);
    if (now < sweptAt + limits.rememberedMs) return own;
    sweptAt = now;
    for (const [endpoint, { usedAt }] of endpoints) if (usedAt < now - 2 * limits.rememberedMs) endpoints.delete(endpoint);
    return own;
  }

  const isKnown = (check: SharedCheck, { result }: Seen): boolean =>
    [check, ...siblingsOf(result)].some(({ endpoint }) => endpoints.get(endpoint)?.ownSymptom === symptomOf(result));

  return {
    weigh(check, seen, now) {
      const own = seen.isBad ? use(check, now) : find(check, now);
      if (own === undefined) return true;
      const doubt = own.doubt?.check === check ? own.doubt : undefined;
      const isCalm = isAfterCalm(own, doubt, check, seen, now);
      // The limit has counted a delayed request when it passed, and not when it began.
      if (seen.isLook && (seen.result.ok || isDelayed(doubt))) own.lookedAt = now;
      if (doubt !== undefined) Object.assign(doubt, { hasFailed: !seen.result.ok }, seen.result.ok && { servedAt: now });
      if (doubt?.sinceGood !== undefined) doubt.sinceGood += 1;
      if (seen.isBad) return weighBad(own, check, seen, isCalm, () => isKnown(check, seen), now);
      endRun(own, check);
      if (doubt?.look === 'repetition' && seen.isLook) return weighRepetition(own, doubt, seen);
      if (doubt !== undefined && isCalm) {
        slowDown(own, doubt.symptom, now);
        own.doubt = undefined;
      } else if (!seen.isLook) takeWaiting(own, check);
      return true;
    },
    repetitionAt(endpoint) {
      const doubt = endpoints.get(endpoint)?.doubt;
      return doubt?.repetitions ? doubt.check : undefined;
    },
    lookIsDue(check, now, usualUs = 0) {
      const own = find(check, now);
      if (own === undefined) return 'now';
      const { doubt, limit, lookedAt } = own;
      if (isResting(own, now) && doubt === undefined) return 'never';
      // The looks of many names must stay slower than repetitions, or a limit that they trip could pass two of those.
      if (doubt === undefined) return now >= lookedAt + Math.max(limit?.paceMs ?? 0, (pace.usualTimes * usualUs) / 1_000) ? 'now' : 'later';
      // At a short interval, a scheduled check ends the doubt.
      const needsLook = doubt.check === check && calmMsOf(check) < 0.9 * check.intervalMs;
      return needsLook && now >= Math.max(lookedAt, doubt.servedAt) + calmMsOf(check, isDelayed(doubt) && doubt.hasFailed)
        ? 'now'
        : 'later';
    },
    started(check, now) {
      const own = use(check, now);
      const { doubt, lookedAt } = own;
      own.lookedAt = now;
      if (doubt === undefined) return;
      doubt.look = now < lookedAt + calmMsOf(check) && doubt.repetitions > 0 ? 'repetition' : 'last';
      doubt.repetitions = Math.max(0, doubt.repetitions - 1);
    },
    mayRetry({ endpoint }) {
      const doubt = endpoints.get(endpoint)?.doubt;
      return !isDelayed(doubt) && doubt?.isRejection !== true;
    },
  };
}

const isDelayed = (doubt: Doubt | undefined): boolean => doubt?.symptom === delay && doubt.servedAt > -Infinity;
/** A request without a connection has waited in no queue, so a slow server that falls silent has an ordinary outage. */
const mayBeQueued = (doubt: Doubt | undefined, result: ServerCheckResult): boolean => isDelayed(doubt) && symptomOf(result) === delay;

/** Whether a limit that the looks have tripped would have passed this request in time. */
function isAfterCalm(own: Endpoint, doubt: Doubt | undefined, check: SharedCheck, { result, isBad, isLook }: Seen, now: number): boolean {
  if (isLook) return doubt?.look === 'last';
  // The last look is still open, so nothing was admitted after the calm time. Its longer timeout would only delay the failover.
  if (doubt?.look === 'last' && symptomOf(result) === noAnswer) return true;
  const isQueued = isBad && mayBeQueued(doubt, result);
  // Outside a queue, the packets of a request are repeated until its timeout, so all of that time counts as calm.
  const askedAt = isQueued && !result.ok ? now - result.totalUs / 1_000 : now;
  const calmMs = askedAt - Math.max(own.lookedAt, doubt?.servedAt ?? -Infinity);
  return calmMs >= calmMsOf(check, isQueued && (!result.ok || doubt?.hasFailed));
}

/** For a repetition that is not bad. Returns whether it counts now. One proves nothing: a limit may have made room just after its rejection. */
function weighRepetition(own: Endpoint, doubt: Doubt, seen: Seen): boolean {
  const isGood = doubt.symptom !== delay || seen.result.totalUs <= promptUpTo.times * (seen.usualUs ?? Infinity) + promptUpTo.addedUs;
  // A server with one dead backend of two fails every other request, so the two need not be neighbours.
  // No limit has passed the two of an earlier doubt, so the server fails by itself.
  const isProven = own.goodRepetitions > 0 && own.onlyCheck !== undefined;
  if (isGood && (isProven || (doubt.sinceGood ?? Infinity) <= 2)) {
    own.goodRepetitions = Math.min(own.goodRepetitions + 1, limits.goodRepetitions);
    clearDoubt(own);
    return true;
  }
  // A good repetition costs no attempt, and the first one earns another.
  if (isGood) Object.assign(doubt, { repetitions: doubt.repetitions + (doubt.sinceGood === undefined ? 2 : 1), sinceGood: 0 });
  doubt.waiting.push({ check: doubt.check, seen });
  return false;
}

/** `isKnown`: whether the server or a sibling has failed in this way without looks. */
function weighBad(own: Endpoint, check: SharedCheck, seen: Seen, isCalm: boolean, isKnown: () => boolean, now: number): boolean {
  const { result, isLook } = seen;
  const symptom = symptomOf(result);
  if (isCalm && own.doubt?.check === check) {
    beginRun(own, check, symptom, now);
    // A ban has no status, and a known status is probably that of a server which fails most requests.
    if (symptom !== delay && !(isKnown() && result.status !== null)) slowDown(own, symptom, now);
    clearDoubt(own);
    return true;
  }
  if (!continuesRun(own, check, result, now)) {
    if (!isCalm) return addToDoubt(own, check, seen, isKnown(), now);
    if (symptom !== delay) own.ownSymptom = symptom;
    if (own.limit?.symptom === symptom) own.limit = undefined;
    if (own.limit !== undefined) own.limit.restsUntil = 0;
    // Looks can keep up a slowness without a gap, so only a doubt shows that it is the server's.
    if (!result.ok) beginRun(own, check, symptom, now);
  }
  if (!isLook) for (const earlier of takeWaiting(own, check)) earlier.recordLater();
  return true;
}

function endRun({ runs }: Endpoint, check: SharedCheck): void {
  for (const [symptom, run] of runs) if (run.check === check) runs.delete(symptom);
}

/** If an earlier symptom of the check returns, it must count as new, and so end a rest. */
function beginRun(own: Endpoint, check: SharedCheck, symptom: string, now: number): void {
  endRun(own, check);
  own.runs.set(symptom, { check, since: now, lastAt: now });
}

function continuesRun({ runs, limit }: Endpoint, check: SharedCheck, result: ServerCheckResult, now: number): boolean {
  for (const [symptom, run] of runs) if (now > run.lastAt + 3 * run.check.intervalMs + limits.doubtMs) runs.delete(symptom);
  const symptom = symptomOf(result);
  const run = runs.get(symptom);
  if (run === undefined) return false;
  if (run.check === check) run.lastAt = now;
  // Looks at the end of a ban would cause the next one.
  if (limit?.symptom === symptom && now < limit.restsUntil) limit.restsUntil = now + limits.restMs;
  if (result.ok && now > run.since + limits.delayRunMs) runs.delete(symptom);
  return true;
}

/** Returns whether the result counts without waiting. */
function addToDoubt(own: Endpoint, check: SharedCheck, seen: Seen, isKnown: boolean, now: number): boolean {
  const { result, isLook } = seen;
  const symptom = symptomOf(result);
  const isFirst = own.doubt === undefined;
  const isRejection = !result.ok && result.status !== null;
  // Each rejected request brings a ban closer, so a new kind of error gets only one repetition.
  // A server that has the status by itself needs more to pass two, unless they could use up the quota of other names.
  const ofKnown = isRejection && own.onlyCheck === check ? limits.ofKnownStatus : 1;
  const repetitions = 1 + (isKnown ? ofKnown : 0) + own.goodRepetitions;
  const servedAt = result.ok ? now : -Infinity;
  own.doubt ??= { check, symptom, isRejection, since: now, repetitions, servedAt, hasFailed: !result.ok, waiting: [] };
  // A limit may pass a repetition after a look has waited in vain, so that would prove nothing.
  if ((isLook && isTimeout(result.error ?? '')) || isResting(own, now)) own.doubt.repetitions = 0;
  if (isLook && (isFirst || symptom === delay)) return true;
  const mayWait = seen.mayWait && (isLook || !isOut(own, own.doubt, check));
  // No result may be recorded after a newer one. And without late looks between them, many timeouts would make a late server dead.
  if (!mayWait || (!result.ok && mayBeQueued(own.doubt, result))) takeWaiting(own, check);
  if (mayWait) own.doubt.waiting.push({ check, seen });
  return !mayWait;
}

/** Whether the server has failed by itself repeatedly, and has served nothing since. A host that shuts down first refuses, and then falls silent. */
function isOut({ runs }: Endpoint, { servedAt }: Doubt, check: SharedCheck): boolean {
  return [...runs].some(([symptom, run]) => symptom !== delay && run.check === check && run.lastAt > Math.max(run.since, servedAt));
}

function takeWaiting({ doubt }: Endpoint, check: SharedCheck): readonly Seen[] {
  if (doubt === undefined) return [];
  const taken = doubt.waiting.filter((each) => each.check === check);
  doubt.waiting = doubt.waiting.filter((each) => each.check !== check);
  return taken.map(({ seen }) => seen);
}

function clearDoubt(own: Endpoint): void {
  const waiting = own.doubt?.waiting ?? [];
  own.doubt = undefined;
  for (const { seen } of waiting) seen.recordLater();
}

function slowDown(own: Endpoint, symptom: string, now: number): void {
  const paceMs = own.limit === undefined ? pace.firstMs : pace.times * own.limit.paceMs;
  own.limit = { symptom, paceMs, at: now, restsUntil: now + limits.restMs };
  own.goodRepetitions = 0;
}
