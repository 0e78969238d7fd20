/**
 * Judges the problems of a node, from its state and the facts of its process. `status`, the dashboard, notifications and the metric
 * only render the result. A problem is one entry of the table below, in the file of its subject; docs/problems.md lists them.
 */

import type { Steps } from '../../base/steps.ts';
import { isOnlyTemplate } from '../agents/cluster-terms.ts';
import { type Causes, causesOf } from '../causes/causes.ts';
import { servicesOf } from '../configuration/configuration.ts';
import { emptiedNames } from '../drift/emptied-names.ts';
import type { State } from '../state.ts';
import { clusterRules } from './cluster-rules.ts';
import { delegationRules } from './delegation-rules.ts';
import { dependencyRules } from './dependency-rules.ts';
import type { Facts } from './facts.ts';
import { nodeRules } from './node-rules.ts';
import { peerRules } from './peer-rules.ts';
import { proxyRules } from './proxy-rules.ts';
import { createRankings, type Ranking, type Rankings, worstFirst } from './rankings.ts';
import type { Description, Evidence, Rule } from './rule.ts';
import { serviceRules } from './service-rules.ts';
import { type Severity, severities } from './severities.ts';

const table = { ...nodeRules, ...serviceRules, ...proxyRules, ...peerRules, ...dependencyRules, ...clusterRules, ...delegationRules };
export type ProblemCode = keyof typeof table;

/** Problems of one severity are listed in this order. */
export const problemRules: Readonly<Record<ProblemCode, Rule>> = table;
export const problemCodes = Object.keys(table) as readonly ProblemCode[];

export interface Problem extends Description {
  readonly code: ProblemCode;
  readonly severity: Severity;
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
  /** The number of all services. */
  readonly services: number;
}

/** What a running node keeps between requests. Omitted: it is computed, and causes without asking peers. */
export interface Kept {
  readonly causes?: Causes | undefined;
  readonly rankings?: Rankings | undefined;
}

/** `limit`: the maximum number of listed problems for each code and severity. */
export function* problemsOf(state: State, facts: Partial<Facts>, limit: number, kept: Kept = {}): Steps<Problems> {
  const { rankings = createRankings(state) } = kept;
  const causes = kept.causes ?? (yield* causesOf(state, {}));
  const emptied = yield* emptiedNames(state);
  yield* rankings.complete();
  // No more steps: the state may change between two, and the rankings must be those of the answers that are described.
  const impaired: Ranking[] = [];
  let services = 0;
  for (const name of servicesOf(state.configuration)) {
    const ranking = rankings.of(name);
    if (ranking === undefined) continue;
    if (!isOnlyTemplate(state, name)) services += 1;
    if (ranking.rank < severities.length) impaired.push(ranking);
  }
  if (limit > 0) impaired.sort(worstFirst);
  return { ...applyRules({ ...facts, state, causes, impaired, emptied }, limit), services };
}

function applyRules(evidence: Evidence, limit: number): Pick<Problems, 'problems' | 'counts'> {
  const found = problemCodes.map((code) => ({ code, rule: problemRules[code], occurrences: problemRules[code].find(evidence) }));
  const problems: Problem[] = [];
  const counts: ProblemCount[] = [];
  for (const severity of severities) {
    for (const { code, rule, occurrences } of found) {
      const own = occurrences.filter((occurrence) => (occurrence.severity ?? rule.severities[0]) === severity);
      if (own.length > 0) counts.push({ code, severity, count: own.length });
      for (const occurrence of own.slice(0, limit)) {
        const description = 'describe' in occurrence ? occurrence.describe() : occurrence;
        problems.push({ ...description, code, severity, remedy: description.remedy ?? rule.remedy, runbook: `docs/${rule.runbook}` });
      }
    }
  }
  return { problems, counts };
}
