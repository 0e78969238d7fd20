/**
 * Evaluates the client's log: the sequence of DNS answers, with the time window of each change.
 * An answer was valid at some time between query and response. So a change happened after the last query with the old
 * answer and before the first response with the new one.
 */
import { type ClientEntry, type DnsClientKind, isAnswer } from './client-log.ts';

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
