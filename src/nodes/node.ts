/**
 * A running overwatch or monitor node, as its features see it. Each folder of `features/` has a setup function that receives the node, and
 * registers its listeners, routes, metrics and work with it. A feature that needs another one takes it as an argument. `node-runner.ts`
 * implements this.
 */
import type { Readiness, Routes } from '../api/route-context.ts';
import type { RecentQueries } from '../dns/server/recent-queries.ts';
import type { Engine, Listener } from '../engine/engine.ts';
import type { World } from '../engine/world.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import type { SnapshotPlace } from '../history/open-history.ts';
import type { ActiveSecrets } from '../inputs/configuration/reload.ts';
import type { RegisterMetrics } from '../outputs/metrics/metrics.ts';
import type { Closer } from '../platform/close-all.ts';
import type { Logger } from '../platform/logger.ts';

export interface Node {
  /** As it was at the start, with secrets, and without regions and domains. The active one is in the state. */
  readonly configuration: Configuration;
  readonly version: string;
  readonly engine: Engine;
  readonly world: World;
  readonly logger: Logger;
  /** The data directory. */
  readonly folder: string;
  /** The key of this node for digests, and the secrets that they replace. */
  readonly redactionKey: Uint8Array;
  readonly secrets: ActiveSecrets;
  readonly snapshots: SnapshotPlace;
  /** Counts the DNS queries of this node, once it follows a DNS server. */
  readonly recentQueries: RecentQueries;

  /** Listeners receive each later change, in the order of registration. */
  onChange(listener: Listener): void;
  /** Not called if the API is disabled. A disabled feature registers its routes too, so that they can report it. */
  routes(register: Routes): void;
  /** Not called if metrics are disabled. */
  metrics(register: RegisterMetrics): void;
  /** The node is ready while all its conditions hold. */
  readiness(name: keyof Readiness, isReady: () => boolean): void;
  /** Before a valid configuration is applied; the first one too, if it is registered by then. Must not reject. */
  beforeReload(prepare: (configuration: Configuration) => Promise<void>): void;
  /** After each reload, also a rejected one. Its response waits for a returned promise. */
  onReload(apply: (applied: boolean) => Promise<void> | void): void;
  /** After all ports are bound, in the order of registration. `stop` is registered with `onStop` at that time. */
  onStart(start: () => Promise<void> | void, stop?: Closer): void;
  /** In reverse order, while the engine still records events. Also if the start fails. */
  onStop(stop: Closer): void;
  /** After the last event. */
  afterStop(close: Closer): void;
}
