/** What every route may use. The routes of a feature receive its parts as further arguments. */

import type { Socket } from 'node:net';
import type { SharedSecrets } from '../cluster/peers/shared-secrets.ts';
import type { Sharing } from '../cluster/peers/sharing.ts';
import type { Rejection } from '../commands/command.ts';
import type { ProviderLookup, ReadZone } from '../commands/names/name-commands.ts';
import type { Geography } from '../dns/geography/geography.ts';
import type { NameResolver } from '../dns/resolution/name-resolver.ts';
import type { Engine } from '../engine/engine.ts';
import type { EventLog } from '../engine/log/log.ts';
import type { HostWithLogs } from '../engine/log/log-storage.ts';
import type { NewEvent } from '../events/event.ts';
import type { LiveAvailability, ServedTimeQuery } from '../history/availability/live-availability.ts';
import type { HistoryQueries } from '../history/history-queries.ts';
import type { SnapshotPlace } from '../history/history-request.ts';
import type { PastStateOptions } from '../history/past-state.ts';
import type { MessageEntry } from '../history/shapes/story.ts';
import type { Agents } from '../inputs/agents/agents.ts';
import type { PreviewReload, Reload } from '../inputs/configuration/reload/reload.ts';
import type { Check } from '../inputs/health/check.ts';
import type { IssuerKeys } from '../inputs/issuers/issuer-keys.ts';
import type { Clock } from '../platform/clock.ts';
import type { Logger } from '../platform/logger.ts';
import type { QueryMix } from '../projections/clients/query-mix.ts';
import type { KeptViews } from '../projections/kept-views.ts';
import type { WatchedLogs } from '../projections/outliers/passed-requests.ts';
import type { ServedZone } from '../projections/provider/served-zone.ts';
import type { Causes } from '../projections/situation/causes.ts';
import type { PublishedCopies } from '../projections/waits/published-copies.ts';
import type { AccessSettings, Identity } from './http/authentication.ts';
import type { Api } from './http/server.ts';
import type { LeftBehindSources } from './left-behind.ts';
import type { RecentChanges } from './stream/changes.ts';
import type { LogScans } from './stream/log-scans.ts';

/** Whether the node is ready. */
export interface Readiness {
  /** The DNS server responds. */
  readonly dns: boolean;
  /** DNS answers depend on current results of health checks. */
  readonly health: boolean;
}

export interface RouteContext {
  readonly host: HostWithLogs;
  readonly engine: Engine;
  /** Undefined: changes stay on this node. */
  readonly sharing?: (Sharing & Partial<LeftBehindSources>) | undefined;
  /** Whether the node has lost data that no peer has sent again. Undefined: never. */
  readonly isUnconfirmed?: (() => boolean) | undefined;
  /** Undefined: the node accepts no tokens of identity providers. */
  readonly issuerKeys?: IssuerKeys | undefined;
  /** The zones at a provider, of which it first reads those of these names again. It never rejects. */
  readonly providerZones?: ((names: readonly string[] | 'all') => Promise<readonly ReadZone[]>) | undefined;
  /** Runs a probe. */
  readonly check: Check;
  /** Read-only. */
  readonly log: EventLog;
  /** Finds the nearest snapshot, for states of the past; undefined: there are none. */
  readonly restore?: PastStateOptions['restore'] | undefined;
  /** Where a worker thread finds those snapshots. */
  readonly snapshots?: SnapshotPlace | undefined;
  /** Limits reads of the log. */
  readonly scans: LogScans;
  readonly logger: Logger;
  /** The active settings of who may use the API. */
  readonly access: () => AccessSettings;
  readonly clock: Clock;
  readonly mode: 'overwatch' | 'monitor';
  readonly reload: Reload;
  readonly previewReload: PreviewReload;
  /** The version of this program. */
  readonly version: string;
  readonly readiness: () => Readiness;
  /** What the events of a dry run would make worse about the loss of a region. Called after its turn, so that no command waits for it. */
  readonly previewReadiness?: ((events: readonly NewEvent[]) => Promise<readonly string[]>) | undefined;
  /** See `outputs/publishers/writer/zone-checks.ts`. Undefined: this node is no overwatch. */
  readonly providerChecks?:
    | { tryZone(zone: string, isDryRun: boolean): Checked; awaitRelease(zone: string, force: boolean): Checked }
    | undefined;
  /** Undefined: the node answers no DNS queries. */
  readonly recentQueries?: (() => QueryMix) | undefined;
  /** The changes of the most recent events; undefined if the node does not derive them. */
  readonly recentChanges: RecentChanges | undefined;
  /** The timestamp of a response, RFC 3339. */
  readonly generatedAt: () => string;
}

/** For the routes about the whole state of an overwatch, and its past. */
export interface OverwatchContext extends RouteContext {
  /** Answers a question about the past. It ends with the connection, and counts as a read of the log. */
  readonly history: <T>(identity: Identity, socket: Socket, ask: (past: HistoryQueries) => Promise<T>) => Promise<T>;
  /** The key of the digests that replace secrets in the configuration. */
  readonly redactionKey: Uint8Array;
  readonly sharedSecrets: SharedSecrets;
  /** The regions of clients. */
  readonly geography: Geography;
  readonly dnsNames: Pick<NameResolver, 'problems'>;
  /** Undefined: gossip is off. */
  readonly gossip: Agents['gossip'] | undefined;
  /** Of the current state, compared with what peers reach. */
  readonly causes: () => Promise<Causes>;
  /** Of the current state. */
  readonly views: KeptViews;
  readonly availability: Pick<LiveAvailability, 'recordsSince'>;
  readonly servedTime: ServedTimeQuery;
  /** What publishers have given to other systems. Undefined: nothing. */
  readonly publishedCopies?: (() => Promise<PublishedCopies>) | undefined;
  /** Undefined: no agent reads an access log. */
  readonly watchedLogs?: (() => WatchedLogs) | undefined;
  /** Reads these names in a zone that stays at its provider. It never rejects. */
  readonly lookUpAtProvider?: ((names: readonly string[]) => Promise<ProviderLookup>) | undefined;
  /** Asks the peers. Those that do not respond are left out. */
  readonly peersWithoutPing?: (() => Promise<readonly { readonly peer: string; readonly error: string }[]>) | undefined;
  /** The zone that stays at its provider, if there is one. `refresh` requests a read. */
  readonly servedZone?: { current(): ServedZone | undefined; refresh(): void } | undefined;
  /** What all overwatches have sent to webhooks. Undefined: nothing. */
  readonly messagesSince?: ((from: string) => Promise<readonly MessageEntry[]>) | undefined;
  /** The DNS queries of the last minutes. */
  readonly recentQueries: () => QueryMix;
}

/** Registers routes below `/api/v1`. */
export type Routes = (api: Api, context: RouteContext) => void;

/** Warnings, or a rejection. */
type Checked = Promise<readonly string[] | Rejection>;
