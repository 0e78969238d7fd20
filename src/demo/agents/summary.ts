/** Compares both scenarios by the measurements of the client. */
import { type ClientEntry, isAnswer, isRequest } from '../client-log.ts';
import type { StepOutcome } from '../run-steps.ts';
import { sameMembers } from '../scenario.ts';
import { type ClientSummary, summarizeClient } from '../summary.ts';
import type { AgentStep, ScenarioKind } from './scenario.ts';

/** One scenario, from its first action until all three servers respond again. */
export interface ScenarioSummary {
  /** The first action: the crash or the drain. */
  readonly action: string;
  readonly requests: number;
  readonly failedRequests: number;
  /** Time from the action to the first DNS answer without the server, for a client without a cache; null: there was none. */
  readonly toDnsMs: number | null;
  /** The same for the client, which caches answers for their TTL. */
  readonly toClientMs: number | null;
  /** From the action to the last failed request; null: none failed. */
  readonly toLastFailedRequestMs: number | null;
}

export interface AgentSummary extends ClientSummary {
  /** All steps completed, and no request failed in the proactive scenario. */
  readonly ok: boolean;
  /** null: the demo ended before it. */
  readonly reactive: ScenarioSummary | null;
  readonly proactive: ScenarioSummary | null;
}

export function summarizeScenarios(
  entries: readonly ClientEntry[],
  steps: readonly AgentStep[],
  outcomes: readonly StepOutcome[],
): AgentSummary {
  const completed = steps.flatMap(({ scenario }, index) => (outcomes[index] === undefined ? [] : [{ scenario, outcome: outcomes[index] }]));
  const summaryOf = (scenario: ScenarioKind) => scenarioSummary(entries, completed, scenario);
  const proactive = summaryOf('proactive');
  const isComplete = outcomes.length === steps.length && outcomes.every(({ ok }) => ok);
  const ok = isComplete && proactive?.failedRequests === 0;
  return { ok, reactive: summaryOf('reactive'), proactive, ...summarizeClient(entries, outcomes) };
}

type CompletedStep = { readonly scenario: ScenarioKind | null; readonly outcome: StepOutcome };

/**
 * A scenario lasts from its first action to the first action of the next one, or to the end of the log. A request counts
 * for the scenario in which it started.
 */
function scenarioSummary(entries: readonly ClientEntry[], steps: readonly CompletedStep[], scenario: ScenarioKind): ScenarioSummary | null {
  const firstIndex = steps.findIndex((one) => one.scenario === scenario);
  const first = steps[firstIndex]?.outcome;
  if (first === undefined) return null;
  const from = first.startedAt;
  const until = steps.slice(firstIndex).find((one) => one.scenario !== scenario)?.outcome.startedAt ?? Number.POSITIVE_INFINITY;
  const requests = entries.filter(isRequest).filter(({ startedAt }) => startedAt >= from && startedAt < until);
  const failed = requests.filter(({ error }) => error !== null);
  const shown = (by: 'client' | 'witness') => {
    const answer = entries
      .filter(isAnswer)
      .find((one) => one.by === by && one.at >= from && one.at < until && sameMembers(one.addresses, first.answer ?? []));
    return answer === undefined ? null : answer.at - from;
  };
  return {
    action: first.action,
    requests: requests.length,
    failedRequests: failed.length,
    toDnsMs: shown('witness'),
    toClientMs: shown('client'),
    toLastFailedRequestMs: failed.length === 0 ? null : Math.max(...failed.map(({ at }) => at)) - from,
  };
}
