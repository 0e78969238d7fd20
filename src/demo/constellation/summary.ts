/** Summarizes the failure of a host in numbers, from the situations that were read and the requests of the clients. */
import type { HttpRequest } from '../client-log.ts';
import type { HostName } from './hosts.ts';
import type { Situation } from './situation.ts';

export interface TimedSituation extends Situation {
  readonly at: number;
}

/** Consecutive failed requests of one service. */
export interface FailedRow {
  readonly requests: number;
  /** From the start of the first one to the end of the last one. */
  readonly ms: number;
}

export interface RequestSummary {
  readonly total: number;
  readonly failed: number;
  readonly longestFailedRow: FailedRow;
}

/** Times are from the failure, and null if it did not happen. */
export interface FailoverSummary {
  readonly killed: HostName;
  readonly leader: HostName | null;
  readonly toLeaderMs: number | null;
  readonly toRoutesMs: number | null;
  readonly toAnswersMs: number | null;
  readonly toRecordsMs: number | null;
  /** Since the failure, by service. */
  readonly requests: Readonly<Record<string, RequestSummary>>;
}

export interface Failover {
  readonly killed: HostName;
  readonly killedAt: number;
  /** All situations, oldest first. */
  readonly situations: readonly TimedSituation[];
  /** By service, in the order in which they ended. */
  readonly requests: Readonly<Record<string, readonly HttpRequest[]>>;
}

export function summarizeFailover({ killed, killedAt, situations, requests }: Failover): FailoverSummary {
  const later = situations.filter(({ at }) => at >= killedAt);
  const after = (has: (situation: Situation) => boolean) => {
    const first = later.find(has);
    return first === undefined ? null : first.at - killedAt;
  };
  const isWithout = (hosts: readonly HostName[] | null) => hosts !== null && hosts.length > 0 && !hosts.includes(killed);
  const isLed = ({ leader }: Situation) => leader !== null && leader !== killed;
  return {
    killed,
    leader: later.find(isLed)?.leader ?? null,
    toLeaderMs: after(isLed),
    toRoutesMs: after(({ routes }) => isWithout(routes)),
    toAnswersMs: after(({ answers }) => isWithout(answers)),
    toRecordsMs: after(({ records }) => isWithout(records)),
    requests: Object.fromEntries(
      Object.entries(requests).map(([service, all]) => [service, summarizeRequests(all.filter(({ startedAt }) => startedAt >= killedAt))]),
    ),
  };
}

function summarizeRequests(requests: readonly HttpRequest[]): RequestSummary {
  const ordered = [...requests].sort((one, other) => one.startedAt - other.startedAt);
  let longest: FailedRow = { requests: 0, ms: 0 };
  let row: HttpRequest[] = [];
  for (const request of ordered) {
    row = request.error === null ? [] : [...row, request];
    if (row.length <= longest.requests) continue;
    longest = { requests: row.length, ms: Math.max(...row.map(({ at }) => at)) - (row[0] as HttpRequest).startedAt };
  }
  return { total: requests.length, failed: requests.filter(({ error }) => error !== null).length, longestFailedRow: longest };
}
