/**
 * A running overwatch or monitor node, as its features see it. Each folder of `features/` has a setup function that receives the node, and
 * registers its listeners, routes, metrics and work with it. A feature that needs another one takes it as an argument. `node-runner.ts`
 * implements this.
 */

import type { Readiness, Routes } from '../api/route-context.ts';
import type { SecretFiles } from '../cluster/peers/secret-files.ts';
import type { Origin } from '../commands/command.ts';
import type { ReadZone } from '../commands/names/name-commands.ts';
import type { RecentQueries } from '../dns/server/recent-queries.ts';
import type { LogLimits } from '../engine/log-limits.ts';
import type { Runtime } from '../engine/runtime.ts';
import type { TryChecks } from '../engine/tried-commands.ts';
import type { SnapshotPlace } from '../history/history-request.ts';
import type { ActiveSecrets, ReloadGuard } from '../inputs/configuration/reload/reload.ts';
import type { HeaderSecrets } from '../inputs/secrets/header-secrets.ts';
import type { ReportedSecrets } from '../inputs/secrets/reported-secrets.ts';
import type { RegisterMetrics } from '../outputs/metrics/metrics.ts';
import type { KeptAtStart } from '../projections/problems/facts.ts';
import type { NodeHost } from './node-host.ts';

export interface Node extends Runtime {
  readonly host: NodeHost;
  /** Of the changes that this process makes. */
  readonly origin: Origin;
  /** The secrets that digests replace in the state. */
  readonly secrets: ActiveSecrets;
  readonly reportedSecrets: ReportedSecrets;
  readonly secretFiles: SecretFiles;
  readonly headerSecrets: HeaderSecrets;
  readonly snapshots: SnapshotPlace;
  /** The written size limits, or else those that the start has fitted to the disk. */
  readonly logLimits: () => LogLimits;
  /** The settings that a reload has changed, and that apply only after a restart. */
  readonly needRestart: () => readonly string[];
  /** Counts the DNS queries of this node, once it follows a DNS server. */
  readonly recentQueries: RecentQueries;

  /** Not called if the API is disabled. A disabled feature registers its routes too, so that they can report it. */
  routes(register: Routes): void;
  /** Not called if metrics are disabled. */
  metrics(register: RegisterMetrics): void;
  /** The size of the last scrape of the metrics; 0: none. */
  scrapeBytes(): number;
  /** Returns null if the file of the start applies as a whole, or a reload has applied one since. */
  keptAtStart(): KeptAtStart | null;
  /** Asked before a reload or a start without force. */
  guardReload(guard: ReloadGuard): void;
  /** Lets the guards of a reload or a start see the zones at a provider. The zones of `names` are read again first. */
  guardZones(read: (names: readonly string[] | 'all') => Promise<readonly ReadZone[]>): void;
  /** Replaces the function that runs the checks of a trial. */
  extendTrials(extend: (tryChecks: TryChecks) => TryChecks): void;
  /** The node is ready while all its conditions hold. */
  readiness(name: keyof Readiness, isReady: () => boolean): void;
}
