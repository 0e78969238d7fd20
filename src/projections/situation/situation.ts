/**
 * The one account of what is wrong on a node. Rules give *findings* from its state and the facts of its process, and `service.ts` judges what
 * the visitors of each name get. It has no words: `problem-list.ts` writes those for whoever reads them.
 */

import type { Steps } from '../../base/steps.ts';
import { answerOf } from '../answers/answers.ts';
import { servicesOf } from '../configuration/configuration.ts';
import { emptiedNames } from '../drift/emptied-names.ts';
import { isSelected } from '../explain/candidates.ts';
import { createKeptViews, type KeptViews } from '../kept-views.ts';
import type { Facts, Fault } from '../problems/facts.ts';
import { type ProblemCode, problemCodes, problemRules } from '../problems/problems.ts';
import { rankingOf, rankingsOf } from '../problems/rankings.ts';
import type { Description, Evidence, Occurrence, Terms } from '../problems/rule.ts';
import { type Severity, severities } from '../problems/severities.ts';
import type { State } from '../state.ts';
import { type Causes, causesOf, noCauses } from './causes.ts';
import { type Service, type Sight, serviceOf } from './service.ts';

export interface Finding extends Terms {
  readonly code: ProblemCode;
  readonly severity: Severity;
  /** Infinity: it neither harms visitors nor ends their protection. */
  readonly graceMs: number;
  describe(sight: Sight): Description;
}

export interface Situation {
  readonly state: State;
  /** The worst first, and then in the order of the table. */
  readonly findings: readonly Finding[];
  readonly causes: Causes;
  readonly sight: Sight;
  /** Undefined: there is no such name. */
  serviceOf(name: string): Service | undefined;
  /** The names that may not be usual. Any other one has no sign of trouble, so its answer need not be computed. */
  suspects(): ReadonlySet<string>;
  /** The number of all names. */
  readonly nameCount: number;
  /** Unless it is empty, findings may be missing. */
  readonly faults: readonly Fault[];
}

/** What a running node keeps between requests. Omitted: it is computed, and causes without asking peers. */
export interface Kept {
  readonly causes?: Causes | undefined;
  readonly views?: KeptViews | undefined;
}

/** A part that throws is left out and becomes a finding itself, so that a fault in one rule hides no outage. */
export function* situationOf(state: State, facts: Partial<Facts>, kept: Kept = {}): Steps<Situation> {
  const { views = createKeptViews(state) } = kept;
  const faults = [...(facts.faults ?? [])];
  const causes = kept.causes ?? (yield* attemptSteps(faults, 'causes', causesOf(state, {}, views))) ?? noCauses;
  yield* attemptSteps([], 'services', views.complete(rankingOf));
  const emptied = mayHaveEmptiedName(views) ? ((yield* attemptSteps(faults, 'service-emptied', emptiedNames(state))) ?? []) : [];
  yield* attemptSteps([], 'services', views.complete(rankingOf));
  // No more steps: the state may change between two, and the rankings must be those of the answers that are described.
  const { services, templates, errors, ...ofServices } = rankingsOf(views, causes);
  if (errors.length > 0) faults.push({ part: 'services', error: errors[0] });
  const evidence: Evidence = { ...facts, state, causes, ...ofServices, emptied, faults };
  const found = problemCodes.flatMap(
    (code) => attempt(faults, code, () => problemRules[code].find(evidence).map((each) => findingOf(code, each))) ?? [],
  );
  const findings = severities.flatMap((severity) => found.filter((each) => each.severity === severity));

  const stoppedLogs = Map.groupBy(
    (facts.unusableLogs ?? []).flatMap(({ stopped = [] }) => stopped),
    ({ service }) => service,
  );
  const faulty = faultsIn(findings);
  const faultOf: Sight['faultOf'] = (name) => {
    const own = faulty.size === 0 ? [] : keysOf(state, name).map((key) => faulty.get(key));
    return (['down', 'errors', 'unchecked'] as const).find((fault) => own.includes(fault));
  };
  const sight = { views, served: facts.served ?? causes.served, compared: causes.compared, stoppedLogs, faultOf };
  function suspects(): ReadonlySet<string> {
    if (faulty.size > 0) return new Set(servicesOf(state.configuration));
    const byName = [causes.keysOfNames, state.comparisons, stoppedLogs].flatMap((each) => [...each.keys()]);
    return new Set([...byName, ...ofServices.impaired.map(({ name }) => name)]);
  }
  const judge = (name: string) => attempt(faults, 'services', () => serviceOf(state, name, sight));
  return { state, findings, causes, sight, serviceOf: judge, suspects, nameCount: services - templates, faults };
}

function findingOf(code: ProblemCode, occurrence: Occurrence): Finding {
  const { severities: own, graceMs: usual } = problemRules[code];
  const { severity = own[0] } = occurrence;
  const ofRule = typeof usual === 'number' ? { warning: usual, critical: usual, notice: undefined }[severity] : usual?.[severity];
  const describe = 'describe' in occurrence ? occurrence.describe : () => occurrence;
  return { ...occurrence, code, severity, graceMs: occurrence.graceMs ?? ofRule ?? Infinity, describe };
}

/** By the keys of `keysOf`. */
function faultsIn(findings: readonly Finding[]): ReadonlyMap<string, 'down' | 'errors' | 'unchecked'> {
  const faults = new Map<string, 'down' | 'errors' | 'unchecked'>();
  for (const { hides = [] } of findings) for (const name of hides) faults.set(name, 'unchecked');
  for (const { harms = [], severity } of findings.toReversed())
    for (const key of harms) faults.set(key, severity === 'critical' ? 'down' : 'errors');
  return faults;
}

/** The visitors of a name also depend on its aliases and proxies, on the zones above those, and on the regions in its answers. */
function keysOf(state: State, service: string): readonly string[] {
  const { aliases = [], behind } = state.configuration?.domains.get(service) ?? {};
  const names = [service, ...aliases, ...(behind === undefined ? [] : [behind])];
  const zones = names.flatMap((name) => name.split('.').map((_, index, labels) => `zone ${labels.slice(index).join('.')}`));
  const answer = answerOf(state, service);
  const regions = answer?.candidates.flatMap((each) => (isSelected(each, answer) ? each.regions : [])) ?? [];
  return [...names, ...zones, ...regions.map((region) => `region ${region}`)];
}

/** The search for emptied names reads all shared changes, and finds only names without a healthy server. */
function mayHaveEmptiedName(views: KeptViews): boolean {
  const { impaired, errors } = rankingsOf(views, noCauses);
  return errors.length > 0 || impaired.some(({ rank, tiers }) => rank === 0 || !tiers.includes('healthy'));
}

export function attempt<T>(faults: Fault[], part: string, work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (!faults.some((fault) => fault.part === part)) faults.push({ part, error });
    return undefined;
  }
}

function* attemptSteps<T>(faults: Fault[], part: string, steps: Steps<T>): Steps<T | undefined> {
  try {
    return yield* steps;
  } catch (error) {
    faults.push({ part, error });
    return undefined;
  }
}
