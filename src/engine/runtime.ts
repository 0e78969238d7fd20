/** The engine of a running node with its settings and lifecycle: what work in the background needs, without routes and metrics. */
import type { Configuration } from '../events/settings/configuration.ts';
import type { Closer } from '../platform/close-all.ts';
import type { Logger } from '../platform/logger.ts';
import type { Engine, Listener } from './engine.ts';
import type { HostWithLogs } from './log/log-storage.ts';
import type { World } from './world.ts';

export interface Runtime {
  readonly host: HostWithLogs;
  /** As it was at the start, with secrets, and without regions and domains. The active one is in the state. */
  readonly configuration: Configuration;
  readonly version: string;
  readonly engine: Engine;
  readonly world: World;
  readonly logger: Logger;
  /** The data directory. */
  readonly folder: string;
  /** The key of this node for the digests that replace secrets. */
  readonly redactionKey: Uint8Array;

  /** Listeners receive each later change, in the order of registration. */
  onChange(listener: Listener): void;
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
