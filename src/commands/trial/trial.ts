/**
 * The new health checks of a change are tried before the change is accepted. The guard first assumes that all new checks pass. If the guard
 * accepts the change on that assumption, the decision contains a plan of the checks to try. The engine runs a sample of these checks,
 * and `trial-guard.ts` judges the change by the findings.
 *
 *     the new check of a server                                                                 finding
 *     was tried                                                                                 its result
 *     was not tried; at least `evidenceMin` checks of its name were tried, and all failed       fails
 *     was not tried; its group failed on `evidenceMin` healthy servers, and passed on none      fails
 *     was not tried, in any other case                                                          none: the server counts as it does now
 *     is not in the plan, because another change came during the trial                          fails
 */

import type { DataOf } from '../../events/event.ts';
import type { EvaluatedServer } from '../../projections/answers/candidate-tiers.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import type { Accepted } from '../accepted.ts';
import type { CommandEnvelope } from '../command.ts';
import type { NewCheck } from './new-checks.ts';
import { type RegionTrial, trialReport } from './trial-report.ts';

export const trialLimits = {
  /** Checks that all trials of a node run at the same time. */
  concurrentMax: 128,
  /** Those of one endpoint that are certain to run at the same time: the smallest window of `inputs/health/scheduling/concurrency.ts`. */
  ofEndpointMax: 4,
  /** Checks that one trial runs. */
  requestsMax: 1_000,
  /** Servers that are tried of each name and each group before any further ones. */
  evidenceMin: 8,
} as const;

export interface TrialPlan {
  /** After the change. */
  readonly configuration: ActiveConfiguration;
  readonly names: readonly PlannedName[];
}

export interface PlannedName {
  readonly service: string;
  /** At least one. */
  readonly checks: readonly NewCheck[];
  /** Whether it has servers now, and too few if all these checks fail. */
  readonly isEndangered: boolean;
  readonly views: readonly PlannedView[];
}

export type IsHealthy = (server: EvaluatedServer) => boolean;

/** The healthy servers that some clients of a name may receive. */
export interface PlannedView {
  /** The clients, for a message. */
  readonly whom: string;
  /** At most their number if all checks pass. */
  readonly needed: number;
  readonly count: (isHealthy: IsHealthy) => number;
  /** Without the change. */
  readonly countBefore: () => number;
}

/** A decision whose events must not be appended before its trial. `position`: of the state. */
export interface Untried extends Accepted {
  readonly plan: TrialPlan;
  readonly position: number;
}

/** By `NewCheck.request`: why it failed, or null if it passed. */
export type TrialResults = ReadonlyMap<string, string | null>;

/** By `NewCheck.request`: the results that a scheduled check would have had too. */
export type Measurements = ReadonlyMap<string, Measurement>;

interface Measurement extends Omit<DataOf<'validation.recorded'>, 'service' | 'address' | 'port'> {
  /** The check has failed here, and has passed for this peer on the host of the server. */
  readonly insidePeer?: string;
}

export type Finding = 'passes' | 'fails' | 'untried';

export interface Trial {
  /** Undefined: the check is not in the plan. */
  readonly findingOf: (check: NewCheck) => Finding | undefined;
  readonly report: readonly RegionTrial[];
  /** Whether the number of its checks explains those without a result. Otherwise the node was too busy, or lacked a resource. */
  readonly isCrowded: boolean;
  readonly measured: Measurements;
}

/** `trial`: omitted where no checks can run. `earlier`: the decision before the trial, if it still holds. */
export interface TriedEnvelope extends CommandEnvelope {
  /** A dry run tries a forced change too: force may be meant for another guard. */
  readonly isDryRun?: true;
  readonly trial?: 'pending' | (Trial & { readonly earlier: () => Untried | undefined });
}

/**
 * The checks to run, each request once and the most telling first. Names are sampled whole, because one failure says nothing about the other
 * servers of a name: first those with a group that is not yet covered, and among them the endangered ones.
 */
export function trialSample({ names }: TrialPlan): readonly NewCheck[] {
  const { requestsMax, evidenceMin } = trialLimits;
  const sample = new Map<string, NewCheck>();
  const ofGroup = new Map<string, number>();
  const add = (check: NewCheck): void => {
    if (sample.size >= requestsMax || sample.has(check.request)) return;
    sample.set(check.request, check);
    ofGroup.set(check.group, (ofGroup.get(check.group) ?? 0) + 1);
  };
  const ordered = [...names.filter(({ isEndangered }) => isEndangered), ...names.filter(({ isEndangered }) => !isEndangered)];
  for (const covered of [1, evidenceMin, Number.POSITIVE_INFINITY]) {
    for (const { checks } of ordered) {
      if (sample.size >= requestsMax) break;
      if (checks.some(({ group }) => (ofGroup.get(group) ?? 0) < covered)) firstOfName(checks).forEach(add);
    }
    // An untried successor counts as unhealthy, so each name needs one result before any gets more.
    if (covered === evidenceMin) for (const name of ordered) successorOf(name).forEach(add);
  }
  for (const { checks } of ordered) if (sample.size < requestsMax) checks.forEach(add);
  return [...sample.values()];
}

function successorOf({ checks, isEndangered }: PlannedName): readonly NewCheck[] {
  return isEndangered && checks.every(({ before }) => before === 'new') ? checks.slice(0, 1) : [];
}

/** Servers that are likely to pass, from each group in turn, and of every group at least one. */
function firstOfName(checks: readonly NewCheck[]): readonly NewCheck[] {
  if (checks.length <= trialLimits.evidenceMin) return checks;
  const counts = new Map<string, number>();
  const likelyFirst = [...checks.filter(({ before }) => before !== 'other'), ...checks.filter(({ before }) => before === 'other')];
  const turns = likelyFirst.map((check) => {
    const turn = counts.get(check.group) ?? 0;
    counts.set(check.group, turn + 1);
    return { check, turn };
  });
  turns.sort((one, other) => one.turn - other.turn);
  return turns.slice(0, Math.max(trialLimits.evidenceMin, counts.size)).map(({ check }) => check);
}

/** Whether some of these checks must wait for others. */
export function isCrowded(checks: readonly NewCheck[]): boolean {
  const distinct = new Map(checks.map(({ request, server }) => [request, server]));
  if (distinct.size > trialLimits.concurrentMax) return true;
  const byEndpoint = Map.groupBy(distinct.values(), ({ address, port }) => `${address} ${port}`);
  return byEndpoint.values().some(({ length }) => length > trialLimits.ofEndpointMax);
}

/** Implements the table above. */
export function trialOf({ names }: TrialPlan, results: TrialResults, measured: Measurements = new Map()): Trial {
  const all = names.flatMap(({ checks }) => checks);
  const groups = new Map<string, NewCheck[]>();
  for (const check of all) {
    const result = results.get(check.request);
    if (result === null || (result !== undefined && check.before === 'healthy'))
      groups.getOrInsertComputed(check.group, () => []).push(check);
  }
  const failingGroups = new Set([...groups].flatMap(([group, checks]) => (failsEverywhere(checks, results) ? [group] : [])));
  const planned = new Map(names.map(({ service, checks }) => [service, checks]));
  /** The checks of a name are judged one after the other. */
  let name: { readonly checks: readonly NewCheck[]; readonly requests: ReadonlySet<string>; readonly isFailing: boolean } | undefined;
  const findingOf = ({ server: { service }, request, group }: NewCheck): Finding | undefined => {
    const result = results.get(request);
    if (result !== undefined) return result === null ? 'passes' : 'fails';
    const checks = planned.get(service) ?? [];
    if (name?.checks !== checks)
      name = { checks, requests: new Set(checks.map((check) => check.request)), isFailing: failsEverywhere(checks, results) };
    if (!name.requests.has(request)) return undefined;
    return name.isFailing || failingGroups.has(group) ? 'fails' : 'untried';
  };
  const crowded = isCrowded(all);
  return { findingOf, report: trialReport(all, results, crowded), isCrowded: crowded, measured };
}

function failsEverywhere(checks: readonly NewCheck[], results: TrialResults): boolean {
  if (checks.length < trialLimits.evidenceMin) return false;
  const tried = new Set<string>();
  for (const { request } of checks) if (results.has(request)) tried.add(request);
  return tried.size >= trialLimits.evidenceMin && [...tried].every((request) => results.get(request) !== null);
}
