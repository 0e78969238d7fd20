/** Statistics of the DNS server: each query once, by response code, and each unanswered packet by drop reason. */

import type { Udp } from '../../native/udp-batch.ts';
import type { LatencyRule } from '../../projections/routing/learned-latency.ts';
import type { Rcode, TypeName } from './codes.ts';
import type { Decision, DecisionTally } from './reply.ts';

export type Transport = 'udp' | 'tcp';

/** Why a packet or connection got no reply. */
export type DropReason =
  /** Shorter than a header. */
  | 'short'
  /** A response instead of a query. */
  | 'response'
  /** From port 0, to which no reply can be sent. */
  | 'no-source-port'
  /** The socket has too many unsent replies. */
  | 'unsent-replies'
  /** The kernel rejected the reply. */
  | 'send-failed'
  /** TCP: longer than the longest query. */
  | 'oversized'
  /** TCP: a query was incomplete, or replies were unread, for too long. */
  | 'slow'
  /** TCP: the client disconnected within a query. */
  | 'unfinished'
  /** TCP: the longest-idle connection, closed for a new one at the limit of all connections, or of one client. */
  | 'connections'
  | 'client-connections'
  /** TCP: the connection broke. */
  | 'connection-failed';

/* The statistics as metrics read them. All are counters, except those of the table. */

export interface QueryCount {
  /** The service whose own name was queried; undefined: any other name. */
  readonly service: string | undefined;
  readonly type: TypeName | 'other' | 'none';
  readonly rcode: Rcode;
  readonly count: number;
}

export interface DurationCount {
  readonly rcode: Rcode;
  /** Replies in each bucket, and beyond the last. */
  readonly replies: readonly number[];
  readonly seconds: number;
}

export interface DnsStatistics {
  queries(): readonly QueryCount[];
  dropped(): readonly { readonly transport: Transport; readonly reason: DropReason; readonly count: number }[];
  durations(): readonly DurationCount[];
  /** Responses that exceeded the rate limit: sent anyway, or truncated. */
  limited(): { readonly reported: number; readonly truncated: number };
  /** The receiver of dnstap, and the responses that it did not get; undefined: there is none. */
  dnstap(): { readonly isConnected: boolean; readonly dropped: number } | undefined;
  /** Answers under `learned_latency` whose region this rule selected. */
  decidedBy(rule: LatencyRule): number;
  /** Queries for which the responder threw an error. */
  failed(): number;
  socketFailed(): number;
  /** Reports the selected answer variants since the last call to all subscribers. */
  collectDecisions(): void;
  /** Subscribes to the selected answer variants, with counts. */
  onDecisions(report: (decision: Decision, count: number) => void): void;
  /** Counts the selected answer variants separately, from now on. */
  openTally(periods: number): DecisionTally;
  table(): { readonly names: number; readonly bytes: number; readonly publication: number };
  threads(): WorkerStatistics;
}

export interface WorkerStatistics {
  /** How the workers receive datagrams; undefined: no socket is open. */
  readonly kind: Udp['kind'] | undefined;
  readonly serving: number;
  readonly crashes: number;
  /** By thread. */
  readonly received: readonly number[];
  readonly batches: readonly number[];
  /** Dropped samples of the query log, because too many were queued. */
  readonly samplesDropped: number;
}
