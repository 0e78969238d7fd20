/** Compares both scenarios by the measurements of the client. */
import { type ClientEntry, isAnswer, isRequest } from '../client-log.ts';
import { answerSets } from '../observations.ts';
import type { StepOutcome } from '../run-steps.ts';
import { sameMembers } from '../scenario.ts';
import { type StepSummary, stepSummary } from '../summary.ts';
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

export interface AgentSummary {
  /** All steps completed, and no request failed in the proactive scenario. */
  readonly ok: boolean;
  /** null: the demo ended before it. */
  readonly reactive: ScenarioSummary | null;
  readonly proactive: ScenarioSummary | null;
  readonly steps: readonly StepSummary[];
  readonly requests: { readonly total: number; readonly failed: number; readonly byServer: Readonly<Record<string, number>> };
  readonly dns: { readonly answers: number; readonly failed: number };
  /** The sequence of DNS answers that the client received. */
  readonly seen: readonly (readonly string[])[];
}

export function summarizeScenarios(
  entries: readonly ClientEntry[],
  steps: readonly AgentStep[],
  outcomes: readonly StepOutcome[],
): AgentSummary {
  const requests = entries.filter(isRequest);
  const byServer: Record<string, number> = {};
  for (const { server } of requests) if (server !== null) byServer[server] = (byServer[server] ?? 0) + 1;
  const completed = steps.flatMap(({ scenario }, index) => (outcomes[index] === undefined ? [] : [{ scenario, outcome: outcomes[index] }]));
  const summaryOf = (scenario: ScenarioKind) => scenarioSummary(entries, completed, scenario);
  const proactive = summaryOf('proactive');
  const isComplete = outcomes.length === steps.length && outcomes.every(({ ok }) => ok);
  return {
    ok: isComplete && proactive?.failedRequests === 0,
    reactive: summaryOf('reactive'),
    proactive,
    steps: outcomes.map((outcome) => stepSummary(entries, outcome)),
    requests: { total: requests.length, failed: failedOf(requests).length, byServer },
    dns: {
      answers: entries.filter((entry) => isAnswer(entry) && entry.by === 'client').length,
      failed: entries.filter((entry) => entry.kind === 'no-answer' && entry.by === 'client').length,
    },
    seen: answerSets(entries, 'client').map(({ addresses }) => addresses),
  };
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
  const failed = failedOf(requests);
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

function failedOf<Request extends { readonly error: string | null }>(requests: readonly Request[]): readonly Request[] {
  return requests.filter(({ error }) => error !== null);
}
