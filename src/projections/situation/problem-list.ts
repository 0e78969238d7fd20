/** Writes the words for the findings of a situation. `status`, the dashboard and messages show them, and no code reads them. */

import type { Steps } from '../../base/steps.ts';
import type { Facts, Fault } from '../problems/facts.ts';
import { type ProblemCode, problemRules } from '../problems/problems.ts';
import type { Description } from '../problems/rule.ts';
import type { Severity } from '../problems/severities.ts';
import type { State } from '../state.ts';
import type { Service } from './service.ts';
import { attempt, type Finding, type Kept, type Situation, situationOf } from './situation.ts';
import { visitorText } from './visitor-text.ts';

export interface Problem extends Description, Pick<Finding, 'code' | 'severity' | 'subject' | 'since' | 'cause'> {
  /** The worst effect of the names that suffer from it. Without any, whether it ends their protection. */
  readonly clients: 'harmed' | 'moved' | 'unprotected' | 'unaffected';
  readonly effect: string;
  readonly remedy: string;
  /** A path from the root of the project. */
  readonly runbook: string;
}

export interface ProblemCount {
  readonly code: ProblemCode;
  readonly severity: Severity;
  readonly count: number;
}

export interface Problems {
  /** The worst first. */
  readonly problems: readonly Problem[];
  /** Of all problems, listed or not; none is 0. */
  readonly counts: readonly ProblemCount[];
  /** The number of all services, and those whose effect is not usual. */
  readonly services: number;
  readonly unusual: readonly Service[];
  /** The sentences about the worst, if visitors are harmed or nobody knows. */
  readonly visitors: string | undefined;
  readonly faults: readonly Fault[];
}

export function* problemsOf(state: State, facts: Partial<Facts>, limit: number, kept: Kept = {}): Steps<Problems> {
  return yield* problemListOf(yield* situationOf(state, facts, kept), limit);
}

/** `limit`: the maximum number of listed problems for each code and severity. */
export function* problemListOf(situation: Situation, limit: number): Steps<Problems> {
  const { state, findings, nameCount } = situation;
  const faults = [...situation.faults];
  const groups = [...Map.groupBy(findings, ({ code, severity }) => `${code} ${severity}`).values()] as [Finding, ...Finding[]][];
  const counts = groups.map(([{ code, severity }, ...others]) => ({ code, severity, count: 1 + others.length }));
  // Before the next step, the state is still that of the findings.
  const listed = groups.flatMap((group) => group.slice(0, limit));
  const problems = listed.flatMap((finding) => attempt(faults, finding.code, () => problemOf(situation, finding)) ?? []);
  const unusual: Service[] = [];
  for (const name of situation.suspects()) {
    const service = situation.serviceOf(name);
    if (service !== undefined && service.effect !== 'usual') unusual.push(service);
    yield;
  }
  const troubled = unusual.filter(({ effect }) => effect !== 'moved');
  const visitors = troubled.length === 0 || limit === 0 ? undefined : visitorText(state, troubled, { groupsMax: 1 });
  return { problems, counts, services: nameCount, unusual, visitors, faults };
}

/** So many names of a finding decide what it means for visitors. */
const judgedNamesMax = 100;

export function problemOf(situation: Situation, finding: Finding): Problem {
  const { code, severity, subject, since, cause, names = [], addresses = [], harms, hides, graceMs } = finding;
  const { remedy, runbook } = problemRules[code];
  const description = finding.describe(situation.sight);
  const services = (hides ?? names).slice(0, judgedNamesMax).flatMap((name) => situation.serviceOf(name) ?? []);
  const isBlamed = ({ blamed }: Service) => addresses.length === 0 || blamed.some((address) => addresses.includes(address));
  const suffering = services.filter((each) => each.effect !== 'usual' && isBlamed(each));
  function clientsOf(): Problem['clients'] {
    if (harms !== undefined || suffering.some(({ effect }) => effect === 'harmed')) return 'harmed';
    if (suffering.some(({ effect }) => effect === 'moved')) return 'moved';
    return graceMs < Infinity || suffering.length > 0 ? 'unprotected' : 'unaffected';
  }
  function effectOf(): string {
    if (harms !== undefined) return severity === 'critical' ? 'Visitors get errors.' : 'Some visitors get errors.';
    const isSample = (hides ?? names).length > judgedNamesMax;
    if (suffering.length + addresses.length > 0)
      return visitorText(situation.state, suffering.length > 0 ? suffering : services, { isSample });
    // Each speaks only of its own problem, because another one may harm visitors at the same time.
    return graceMs < Infinity ? 'This does not affect visitors yet, but the next failure may.' : 'This does not affect visitors.';
  }
  const words = { ...description, effect: description.effect ?? effectOf(), remedy: description.remedy ?? remedy };
  return { ...words, code, severity, subject, since, ...(cause && { cause }), clients: clientsOf(), runbook: `docs/${runbook}` };
}
