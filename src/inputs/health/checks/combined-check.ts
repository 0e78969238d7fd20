/**
 * Runs the parts of a check at the same time, each with the whole timeout, and makes one result of theirs. Every part runs to its end: a
 * cancelled login or command would harm the server.
 *
 *     parts that succeed    the others                            result             durations and HTTP status
 *     enough                any                                   success            of the first that succeeded
 *     too few               enough lack a resource of this node   discarded          -
 *     too few               any other                             failure of those   of the first that failed
 */
import { partsFailed } from '../../../events/health/health.ts';
import { truncateWithEllipsis } from '../../../platform/truncate-text.ts';
import type { Parts, RequestSettings } from '../../../projections/health/check-settings.ts';
import type { Endpoint } from '../../../projections/servers/endpoint.ts';
import { type CheckResult, type CheckTarget, checkLimits, type FullResult } from '../check.ts';
import { isWithoutResources } from '../failure-reasons.ts';
import type { Checks } from './check-kinds.ts';

/** The check of a server with these settings. `complete` is applied to it, and to each part. */
export function targetOf(
  settings: RequestSettings,
  { address, port }: Endpoint,
  complete: (target: Omit<RequestSettings, 'parts'> & Endpoint) => CheckTarget = (target) => target,
): CheckTarget {
  const { parts, ...single } = settings;
  const target = complete({ address, port, ...single });
  return parts === undefined
    ? target
    : { ...target, parts: { ...parts, checks: parts.checks.map((part) => targetOf(part, target, complete)) } };
}

/** The checks that run, in order. */
export function singleTargetsOf(target: CheckTarget): readonly CheckTarget[] {
  return target.parts?.checks.flatMap(singleTargetsOf) ?? [target];
}

export function runCheck(checks: Checks, target: CheckTarget, signal: AbortSignal): Promise<FullResult> {
  const { parts } = target;
  if (parts === undefined) return checks[target.type](target, signal);
  return Promise.all(parts.checks.map((part) => runCheck(checks, part, signal))).then((results) => ({
    ...combinedResult(target.address, parts, results),
    partErrors: results.map(({ error }) => error),
    ...(results.some(({ waitedMs }) => waitedMs !== undefined) && { waitedMs: Math.max(...results.map(({ waitedMs = 0 }) => waitedMs)) }),
    ...(results.some(({ hasThreadFailed }) => hasThreadFailed) && { hasThreadFailed: true as const }),
  }));
}

function combinedResult(address: string, parts: Parts<CheckTarget>, results: readonly FullResult[]): FullResult {
  const passed = results.filter(({ ok }) => ok);
  if (passed.length >= parts.needed) return passed[0] as FullResult;
  const unknown = results.filter(({ error }) => isWithoutResources(error, address));
  if (passed.length + unknown.length >= parts.needed) return unknown[0] as FullResult;
  const failed = results.filter(({ ok }) => !ok);
  const isStalled = failed.some((result) => result.isStalled);
  return { ...(failed[0] as FullResult), error: errorOf(parts, results), ...(isStalled && { isStalled }) };
}

/** `ok`: null: unknown. */
interface Finding extends Pick<CheckResult, 'error'> {
  readonly ok: boolean | null;
}

/** The same for the findings of another node about the single checks. It is unknown if the unknown ones decide. */
export function combinedFinding(target: CheckTarget, findingOf: (single: CheckTarget) => Finding): Finding {
  const { parts } = target;
  if (parts === undefined) return findingOf(target);
  const findings = parts.checks.map((part) => combinedFinding(part, findingOf));
  const count = (wanted: Finding['ok']) => findings.filter(({ ok }) => ok === wanted).length;
  if (count(true) >= parts.needed) return { ok: true, error: null };
  if (count(true) + count(null) >= parts.needed) return findings.find(({ ok }) => ok === null) as Finding;
  return { ok: false, error: errorOf(parts, findings) };
}

/** The longest reasons are shortened until all fit, so that no name is lost. */
function errorOf({ checks }: Parts<CheckTarget>, findings: readonly Finding[]): string {
  const failed = checks.flatMap((part, index) =>
    findings[index]?.ok === false ? [[nameOf(part, index), findings[index].error ?? ''] as const] : [],
  );
  for (let reasonMax: number = checkLimits.errorCharactersMax; ; reasonMax -= 1) {
    const text = partsFailed(
      checks.length,
      failed.map(([name, reason]) => [name, truncateWithEllipsis(reason, reasonMax)]),
    );
    if (text.length <= checkLimits.errorCharactersMax || reasonMax === '...'.length) return text;
  }
}

/** Without its path, which may contain a secret. */
function nameOf({ name, parts, type, port }: CheckTarget, index: number): string {
  if (name !== undefined) return name;
  const number = `#${index + 1}`;
  if (parts !== undefined) return `${number} group`;
  return type === 'command' || type === 'warp' ? `${number} ${type}` : `${number} ${type}/${port}`;
}
