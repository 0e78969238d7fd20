/**
 * Runs the parts of a check at the same time, each with the whole timeout, and makes one result of theirs. Every part runs to its end: a
 * cancelled login or command would harm the server.
 *
 *     parts that succeed    the others                            result             durations and HTTP status
 *     enough                any                                   success            of the first that succeeded
 *     too few               enough lack a resource of this node   discarded          -
 *     too few               any other                             failure of those   of the first that failed
 *
 * Parts at the address of the server come first. Otherwise the reply of another host would count as the latency of the server, or as
 * proof that this node reaches the address family of the server.
 */
import { partsFailed } from '../../../events/health/check-errors.ts';
import { truncateWithEllipsis } from '../../../platform/truncate-text.ts';
import type { RequestSettings } from '../../../projections/health/check-settings.ts';
import { type Endpoint, targetText } from '../../../projections/servers/endpoint.ts';
import { type Check, type CheckResult, type CheckTarget, checkLimits, type FullResult, type Measured } from '../check.ts';
import { withRemedy } from '../check-remedies.ts';
import { isWithoutResources } from '../failure-reasons.ts';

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

export function runCheck(checks: Check, target: CheckTarget, signal: AbortSignal): Promise<FullResult> {
  const { parts } = target;
  if (parts === undefined) return checks(target, signal).then((result) => withRemedy(result, target));
  return Promise.all(parts.checks.map((part) => runCheck(checks, part, signal))).then((results) => ({
    ...combinedResult(target, parts.needed, results),
    partErrors: results.map(({ error }) => error),
    ...(results.some(({ waitedMs }) => waitedMs !== undefined) && { waitedMs: Math.max(...results.map(({ waitedMs = 0 }) => waitedMs)) }),
    ...(results.some(({ hasThreadFailed }) => hasThreadFailed) && { hasThreadFailed: true as const }),
  }));
}

/** Whether the result says nothing about the server. The meaning of an error depends on the address, which a part may have changed. */
export function ranWithoutResources({ error, lacksResources }: Measured, { address }: CheckTarget): boolean {
  return lacksResources ?? isWithoutResources(error, address);
}

interface PartOutcome<Outcome> {
  readonly part: CheckTarget;
  /** The position of the part in the settings. */
  readonly index: number;
  readonly outcome: Outcome;
}

/** Pairs the parts with their outcomes, and puts those first that check the address of their group. */
function ownFirst<Outcome>({ address, parts }: CheckTarget, outcomes: readonly Outcome[]): readonly PartOutcome<Outcome>[] {
  const rankOf = (part: CheckTarget): number => (singleTargetsOf(part).some((single) => single.address === address) ? 0 : 1);
  const paired = parts?.checks.map((part, index) => ({ part, index, outcome: outcomes[index] as Outcome })) ?? [];
  return paired.sort((one, other) => rankOf(one.part) - rankOf(other.part));
}

function combinedResult(target: CheckTarget, needed: number, results: readonly FullResult[]): FullResult {
  const ordered = ownFirst(target, results);
  const passed = ordered.flatMap(({ outcome }) => (outcome.ok ? [outcome] : []));
  if (passed.length >= needed) return passed[0] as FullResult;
  const unknown = ordered.flatMap(({ part, outcome }) => (ranWithoutResources(outcome, part) ? [outcome] : []));
  if (passed.length + unknown.length >= needed) return { ...(unknown[0] as FullResult), lacksResources: true };
  const failed = ordered.flatMap(({ outcome }) => (outcome.ok ? [] : [outcome]));
  const { lacksResources: _ofPart, ...first } = failed[0] as FullResult;
  const isStalled = failed.some((result) => result.isStalled);
  return { ...first, error: errorOf(target, results), ...(isStalled && { isStalled }) };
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
  return { ok: false, error: errorOf(target, findings) };
}

/** Addresses are left out only if the names of the failed parts would not fit beside them. */
function errorOf(target: CheckTarget, findings: readonly Finding[]): string {
  const failed = ownFirst(target, findings).filter(({ outcome }) => outcome.ok === false);
  const textWith = (placeOf: (part: CheckTarget) => string): string =>
    shortenedError(
      findings.length,
      failed.map(({ part, index, outcome }) => [`${nameOf(part, index)}${placeOf(part)}`, outcome.error ?? '']),
    );
  const text = textWith((part) => (part.address === target.address ? '' : ` at ${placeText(part)}`));
  return text.length <= checkLimits.errorCharactersMax ? text : textWith(() => '');
}

/** The longest reasons are shortened until all fit, so that no name is lost. */
function shortenedError(all: number, failed: readonly (readonly [name: string, reason: string])[]): string {
  for (let reasonMax: number = checkLimits.errorCharactersMax; ; reasonMax -= 1) {
    const text = partsFailed(
      all,
      failed.map(([name, reason]) => [name, truncateWithEllipsis(reason, reasonMax)]),
    );
    if (text.length <= checkLimits.errorCharactersMax || reasonMax === '...'.length) return text;
  }
}

/** The parts of a group may have other ports than the group. */
const placeText = ({ address, port, parts }: CheckTarget): string => targetText(address, parts === undefined ? port : null);

/** Without its path, which may contain a secret. */
function nameOf({ name, parts, type, port }: CheckTarget, index: number): string {
  if (name !== undefined) return name;
  const number = `#${index + 1}`;
  if (parts !== undefined) return `${number} group`;
  return type === 'command' || type === 'warp' ? `${number} ${type}` : `${number} ${type}/${port}`;
}
