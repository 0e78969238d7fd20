/** What the client of a demo observed, as it is stored beside a recorded log. */
import { type ClientEntry, isAnswer, isRequest } from '../../src/demo/client-log.ts';
import { answerSets, type ObservedAnswer } from '../../src/demo/observations.ts';

/** Consecutive failed requests with the same address and error. */
export interface FailureRun {
  readonly address: string | null;
  readonly error: string;
  readonly first: number;
  readonly last: number;
  readonly requests: number;
}

export function failureRuns(entries: readonly ClientEntry[]): readonly FailureRun[] {
  const runs: FailureRun[] = [];
  for (const { address, error, at } of entries.filter(isRequest)) {
    if (error === null) continue;
    const run = runs.at(-1);
    const isContinued = run !== undefined && run.address === address && run.error === error;
    if (isContinued) runs[runs.length - 1] = { ...run, last: at, requests: run.requests + 1 };
    else runs.push({ address, error, first: at, last: at, requests: 1 });
  }
  return runs;
}

/** The evaluation of a log: the answers that both DNS clients received, and the failed requests. */
export interface Observations {
  /** The time of the first query and of the last entry. */
  readonly from: number;
  readonly to: number;
  readonly client: readonly ObservedAnswer[];
  readonly witness: readonly ObservedAnswer[];
  readonly failures: readonly FailureRun[];
}

export function summarizeObservations(entries: readonly ClientEntry[]): Observations {
  return {
    from: entries.find(isAnswer)?.queriedAt ?? 0,
    to: entries.at(-1)?.at ?? 0,
    client: answerSets(entries, 'client'),
    witness: answerSets(entries, 'witness'),
    failures: failureRuns(entries),
  };
}
