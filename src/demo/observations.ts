/**
 * Evaluates the client's log: the sequence of DNS answers, with the time window of each change, and the failed requests.
 * An answer was valid at some time between query and response. So a change happened after the last query with the old
 * answer and before the first response with the new one.
 */
import { type ClientEntry, type DnsClientKind, isAnswer, isRequest } from './client-log.ts';

/** A set of addresses that DNS returned for some time. */
export interface ObservedAnswer {
  /** Sorted. */
  readonly addresses: readonly string[];
  /** The window in which it became the answer; null: it was the first one. */
  readonly notBefore: number | null;
  readonly notAfter: number | null;
}

export function answerSets(entries: readonly ClientEntry[], by: DnsClientKind): readonly ObservedAnswer[] {
  const sets: ObservedAnswer[] = [];
  let queriedAt: number | null = null;
  for (const answer of entries.filter(isAnswer)) {
    if (answer.by !== by) continue;
    const addresses = [...answer.addresses].sort();
    if (addresses.join() !== sets.at(-1)?.addresses.join()) {
      sets.push({ addresses, notBefore: queriedAt, notAfter: queriedAt === null ? null : answer.at });
    }
    queriedAt = answer.queriedAt;
  }
  return sets;
}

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
