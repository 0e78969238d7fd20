/** Dependencies shared by all routes. */

import type { Socket } from 'node:net';
import type { z } from 'zod';
import type { Agents } from '../../agent-sessions/agents.ts';
import type { OldRelease } from '../../compatibility/mode.ts';
import type { Reload } from '../../configuration/reload.ts';
import type { KeySync } from '../../dns/dnssec/key-sync/key-sync.ts';
import type { Keys } from '../../dns/dnssec/keys/keys.ts';
import type { NameResolver } from '../../dns/resolution/name-resolver.ts';
import type { Engine } from '../../engine/engine.ts';
import type { Geography } from '../../geography/geography.ts';
import type { FullResult } from '../../health/check.ts';
import type { HealthChecker } from '../../health/health-checker.ts';
import type { HistoryQueries } from '../../history/history-queries.ts';
import type { PastStateOptions } from '../../history/past-state.ts';
import type { LeaseStatus } from '../../leases/lease-keeper.ts';
import type { LeaseView } from '../../leases/lease-view.ts';
import type { EventLog } from '../../log/log.ts';
import type { NotifiedWebhook } from '../../notifications/notifier.ts';
import type { Outcome } from '../../notifications/send-message.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import type { MonitorState } from '../../projections/monitors.ts';
import type { QueryMix } from '../../projections/query-mix.ts';
import type { PublisherStatus } from '../../publishers/publisher-status.ts';
import type { Reconciler } from '../../publishers/records/reconciler.ts';
import type { Access, AccessSettings, Identity } from '../http/authentication.ts';
import type { RecentChanges } from '../stream/changes.ts';
import type { LogScans } from '../stream/log-scans.ts';

/** Whether the node is ready. */
export interface Readiness {
  /** The DNS server responds. */
  readonly dns: boolean;
  /** DNS answers depend on current results of health checks. */
  readonly health: boolean;
}

/** The parts of a monitor node that its routes use, besides the state. */
export interface MonitorAccess {
  readonly lease: () => LeaseStatus;
  readonly isInMaintenance: (monitor: MonitorState) => boolean;
  /** Runs the check of a monitor once, without recording the result. Undefined: a secret of the monitor is unknown. */
  readonly runNow: (monitor: MonitorState) => Promise<FullResult | undefined>;
  readonly webhooks: () => readonly NotifiedWebhook[];
  /** Sends a test message. Undefined: there is no such webhook. */
  readonly testWebhook: (name: string) => Promise<Outcome | undefined>;
}

/** The parts of the publishers that the routes use. */
export interface PublisherAccess {
  readonly status: () => readonly PublisherStatus[];
  readonly reconcilers: () => readonly Pick<Reconciler, 'status' | 'compare'>[];
}

export interface RouteContext {
  readonly engine: Engine;
  /** Read-only. */
  readonly log: EventLog;
  /** Limits reads of the log. */
  readonly scans: LogScans;
  /** Finds the nearest snapshot, for states of the past; undefined: there are none. */
  readonly restore: PastStateOptions['restore'] | undefined;
  /** Answers a question about the past. It ends with the connection, and counts as a read of the log. */
  readonly history: <T>(identity: Identity, socket: Socket, ask: (past: HistoryQueries) => Promise<T>) => Promise<T>;
  readonly logger: Logger;
  /** The active settings of who may use the API. */
  readonly access: () => AccessSettings;
  /** All routes, once registration is complete. */
  readonly routes: readonly Route[];
  readonly clock: Clock;
  /** Undefined: this node checks nothing. */
  readonly checkNow: HealthChecker['checkNow'] | undefined;
  /** The configured vantage points. `error`: why one is unreachable. */
  readonly vantagePoints: () => readonly { readonly name: string; readonly url: string; readonly error: string | null }[];
  /** The leases of an overwatch. */
  readonly leases: () => readonly LeaseView[];
  /** Undefined: gossip is off, and no agent messages are received. */
  readonly agents: Pick<Agents, 'isConnected' | 'isUdpBlocked' | 'rejectedAgents' | 'gossip'> | undefined;
  /** The regions of clients. */
  readonly geography: Geography;
  /** Undefined: this node resolves no DNS names of servers. */
  readonly dnsNames: Pick<NameResolver, 'problems'> | undefined;
  /** Undefined: this node signs nothing. */
  readonly keys: Keys | undefined;
  /** Undefined: this node shares no keys. */
  readonly keySync: KeySync | undefined;
  /** Undefined: this node publishes nothing. */
  readonly publishers: PublisherAccess | undefined;
  /** Undefined: this node is no monitor node. */
  readonly monitors: MonitorAccess | undefined;
  /** Undefined: this node was started without a configuration file. */
  readonly reload: Reload | undefined;
  /** The version of this program. */
  readonly version: string;
  /** Undefined: the compatibility mode is off. */
  readonly compatibility: OldRelease | undefined;
  readonly readiness: () => Readiness;
  /** The changes of the most recent events; undefined if the node does not derive them. */
  readonly recentChanges: RecentChanges | undefined;
  /** The DNS queries of the last minutes; undefined: this node counts none. */
  readonly recentQueries: (() => QueryMix) | undefined;
  /** The timestamp of a response, RFC 3339. */
  readonly generatedAt: () => string;
}

export interface Route {
  readonly method: string;
  /** With `{name}` for variable parts of the path. */
  readonly path: string;
  readonly access: Access | undefined;
  readonly schema: RouteSchemas;
}

export interface RouteSchemas {
  readonly params?: z.ZodType;
  readonly querystring?: z.ZodType;
  readonly headers?: z.ZodType;
  readonly body?: z.ZodType;
  readonly response?: Readonly<Record<string, z.ZodType>>;
}
