/**
 * Runs a check by name (`projections/health/name-checks.ts`). The request by name starts first, so a working site gets one request. Once
 * the name has passed, the plain request follows only a status below 500. Until then, it follows any failure or delay, and a site that
 * fails by name is asked less often:
 *
 *     the last result                       the next run asks by name
 *     none, or a success by name            yes
 *     the first success after a failure     yes
 *     a failure other than a timeout        yes: only the name may work
 *     any other success, or a timeout       after a pause that doubles, up to one run in `runsPerTryMax`
 */
import { memoize } from '../../base/memoize.ts';
import { isRefused, isTimeout } from '../../events/health/check-errors.ts';
import type { Clock } from '../../platform/clock.ts';
import { triedHostsOf } from '../../projections/health/name-checks.ts';
import { failsBelow500 } from '../../projections/health/responses.ts';
import type { Check, CheckTarget, FullResult, Measured } from './check.ts';
import { withRemedy } from './check-remedies.ts';
import { ranWithoutResources, runCheck, singleTargetsOf } from './checks/combined-check.ts';
import { isRateLimited } from './servers/look-limits.ts';
import type { SharedCheck } from './shared-checks.ts';

const runsPerTryMax = 10;
/** A request by name that hangs delays the plain one by so much at most. */
const headStartMs = 200;

/** The error of the check by name with this host. Null: it has passed on a server of the name. Undefined: it has no result yet. */
export type NameErrorOf = (host: string) => string | null | undefined;

/** Sessions and certificates belong to the object of a target, so each run gets the same one. */
const plainTargetOf = memoize(({ host, hostWithPort: _port, hostIsName, ...target }: CheckTarget): CheckTarget => {
  return hostIsName || host === undefined ? target : { ...target, host };
});

/** The check that counts. It is the same object once its requests by name have passed. */
export function countedTargetOf(target: CheckTarget, errorOf: NameErrorOf): CheckTarget {
  const { parts } = target;
  if (triedHostsOf(target, target.port).every((host) => errorOf(host) === null)) return target;
  if (parts === undefined) return plainTargetOf(target);
  return { ...target, parts: { ...parts, checks: parts.checks.map((part) => countedTargetOf(part, errorOf)) } };
}

/**
 * Lets the plain request decide if one by name gets a status below 500. Run `countedTargetOf` with it. `lapsed` receives the error by name
 * if the plain request passes.
 */
export function withPlainRequests(checks: Check, lapsed: (named: CheckTarget, result: FullResult) => void = () => {}): Check {
  async function run(target: CheckTarget, signal: AbortSignal): Promise<FullResult> {
    const named = await checks(target, signal);
    if (!failsBelow500(named) || signal.aborted || triedHostsOf(target, target.port).length === 0) return named;
    const plain = await checks(plainTargetOf(target), signal);
    if (plain.ok) lapsed(target, named);
    return plain.ok || !isConclusive(plain, target) ? plain : named;
  }
  return (target, signal) => (target.hostWithPort ? run(target, signal) : checks(target, signal));
}

/** Otherwise one part of `any` would vouch for another that only passes by address. */
function withAllParts(target: CheckTarget): CheckTarget {
  const { parts } = target;
  return parts === undefined ? target : { ...target, parts: { needed: parts.checks.length, checks: parts.checks.map(withAllParts) } };
}

const isConclusive = (result: Measured, target: CheckTarget): boolean => !result.isStalled && !ranWithoutResources(result, target);

export interface NameTry {
  readonly checks: Check;
  /** Returns a function that cancels the timer. */
  readonly startTimer: (ms: number, fire: () => void) => () => void;
  readonly errorOf: NameErrorOf;
  readonly signal: AbortSignal;
}

/** `nameError` is null after a pass by name, and undefined unless the plain request shows that the server works. */
export async function tryByName(
  target: CheckTarget,
  plain: CheckTarget,
  { checks, startTimer, errorOf, signal }: NameTry,
): Promise<{ readonly result: FullResult; readonly nameError?: string | null }> {
  let ofPlain: Promise<FullResult> | undefined;
  const cancel = startTimer(Math.min(headStartMs, Math.ceil(target.timeoutMs / 4)), () => {
    if (!signal.aborted) ofPlain = runCheck(checks, plain, signal);
  });
  const named = await runCheck(checks, withAllParts(target), signal);
  cancel();
  const isSingle = plain.parts === undefined;
  // A closed port refuses every request, but a proxy may refuse only the tunnel that a host needs.
  const isClosed = isSingle && target.proxy === undefined && isRefused(named.error);
  const result = await (ofPlain ?? (named.ok || isClosed || signal.aborted ? named : runCheck(checks, plain, signal)));
  if (named.ok) return { result: named, nameError: null };
  if (result.ok) return { result, ...(isConclusive(named, target) && { nameError: named.error }) };
  // The error by name is that of the site, unless the site is known to fail so while it works.
  const showsName = isSingle && errorOf(target.host as string) === undefined && isConclusive(named, target) && isConclusive(result, plain);
  return { result: showsName ? named : result };
}

export interface NameResults {
  errorOf(check: SharedCheck, host: string): ReturnType<NameErrorOf>;
  /** Called after each pass by name, and after each failure by name in which the plain request has passed. */
  record(check: SharedCheck, hosts: readonly string[], error: string | null): void;
}

interface Pace {
  /** The runs from one try to the next, and those that remain. */
  runsPerTry: number;
  runsLeft: number;
  ok: boolean;
}

/** The old check of a change must not vouch for the new one. */
function newTargetOf({ backends, target }: SharedCheck): CheckTarget {
  return backends[0]?.target.changedBy === undefined ? target : (target.parts?.checks[0] as CheckTarget);
}

/** Implements the table above. */
export function nameCheckRunner(
  checks: Check,
  clock: Clock,
  results: NameResults,
): (check: SharedCheck, signal: AbortSignal) => Promise<Measured> {
  const paces = new WeakMap<SharedCheck, Pace>();
  const startTimer: NameTry['startTimer'] = (ms, fire) => clock.schedule(clock.now() + ms, fire);

  async function runWaiting(check: SharedCheck, plain: CheckTarget, errorOf: NameErrorOf, signal: AbortSignal): Promise<Measured> {
    const target = newTargetOf(check);
    const isChanged = target !== check.target;
    const hosts = triedHostsOf(target, target.port).filter((host) => errorOf(host) !== null);
    const pace = paces.get(check) ?? { runsPerTry: 1, runsLeft: 1, ok: true };
    paces.set(check, pace);
    pace.runsLeft -= 1;
    const isDue = pace.runsLeft <= 0 && hosts.length > 0;
    const { result, nameError } = isDue
      ? await tryByName(target, plain, { checks, startTimer, errorOf, signal })
      : { result: await runCheck(withPlainRequests(checks), plain, signal), nameError: undefined };
    if (nameError === null || (result.ok ? !pace.ok : !isTimeout(result.error))) Object.assign(pace, { runsPerTry: 1, runsLeft: 1 });
    else if (isDue) pace.runsLeft = pace.runsPerTry = Math.min(runsPerTryMax, 2 * pace.runsPerTry);
    pace.ok = result.ok;
    if (nameError !== undefined && !signal.aborted) results.record(check, hosts, nameError);
    return isChanged && nameError === null ? { ...result, partErrors: [null] } : result;
  }

  /** The old check of a change decides while the new one fails. Otherwise a lapse would outlive its reason for as long as the change. */
  async function runPassed(check: SharedCheck, hosts: readonly string[], signal: AbortSignal): Promise<Measured> {
    const failures = new Map<CheckTarget, string | undefined>();
    const noting: Check = async (target, own) => {
      const result = await checks(target, own);
      if (!result.ok && target.hostWithPort) failures.set(target, undefined);
      return result;
    };
    function lapsed(target: CheckTarget, named: FullResult): void {
      // A rate limit says nothing about the site.
      if (!isRateLimited(named)) failures.set(target, withRemedy(named, target).error as string);
    }
    const result = await runCheck(withPlainRequests(noting, lapsed), check.target, signal);
    if (!result.ok || signal.aborted) return result;
    const errorsOf = (target: CheckTarget) =>
      singleTargetsOf(target).flatMap((single) => (failures.has(single) ? [failures.get(single)] : []));
    const versions = newTargetOf(check) === check.target ? [check.target] : (check.target.parts?.checks ?? []);
    const counted = versions.find((version) => !errorsOf(version).includes(undefined));
    if (counted === undefined) return result;
    const asked = triedHostsOf(counted, counted.port).filter((host) => hosts.includes(host));
    results.record(check, asked, errorsOf(counted)[0] ?? null);
    return result;
  }

  return (check, signal) => {
    const errorOf: NameErrorOf = (host) => results.errorOf(check, host);
    const counted = countedTargetOf(check.target, errorOf);
    if (counted !== check.target) return runWaiting(check, counted, errorOf, signal);
    const hosts = triedHostsOf(newTargetOf(check), counted.port);
    return hosts.length === 0 ? runCheck(checks, counted, signal) : runPassed(check, hosts, signal);
  };
}
