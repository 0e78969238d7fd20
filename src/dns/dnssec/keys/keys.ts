/** The DNSSEC keys of a running node, as its signer, API and key sync use them. `zone-keys.ts` implements this. */
import type { KeyObject } from 'node:crypto';
import type { Rejection, Sender } from '../../../commands/command.ts';
import type { ImportKey } from '../../../commands/keys/key-commands.ts';
import type { Listener, Outcome } from '../../../engine/engine.ts';
import type { Event } from '../../../events/event.ts';
import type { SecretsError } from '../../../platform/secrets-folder.ts';
import type { ZoneKey } from '../../../projections/keys/key-rotation.ts';
import type { SigningKey, ZoneSigning } from '../zone-signing.ts';
import type { LastParentCheck, ParentMonitor } from './parent-check.ts';

export interface Keys {
  /** For the engine: receives each applied event. */
  readonly listener: Listener;
  /** The current keys of the zone; undefined: it is not signed, or has no key yet. */
  signingOf(zone: string): ZoneSigning | undefined;
  /** Whether this node has the private key. */
  canSign(key: ZoneKey): boolean;
  /** Signed zones that cannot be signed now. */
  withoutKey(): readonly string[];
  /** Those of them that wait for the key of a peer; the others have an error. */
  waiting(): readonly string[];
  /** Why the keys of a zone cannot be used; undefined: there is no error. */
  errorOf(zone: string): SecretsError | undefined;
  /** Starts a rotation: creates the successor, stores it on disk and records an event. */
  rotate(zone: string, sender: Sender): Promise<Rejection | { readonly events: readonly Event[]; readonly repeated: boolean }>;
  /** Imports a key that matches the command: stores it on disk and records an event. */
  importKey(command: Omit<ImportKey, 'kind'>, privateKey: KeyObject): Promise<Outcome>;
  /** Whether missing keys are left to `key-sync/missing-keys.ts`, because a peer may have them. */
  needPeers(): boolean;
  /** Creates the first key of each of these zones that has none. */
  addFirstKeys(zones: readonly string[]): Promise<void>;
  /** Stores a key that the log refers to again. Throws `SecretsError`. */
  restoreFile(zone: string, privateKey: KeyObject): void;
  /** The zone is not signed with these keys until the node is confirmed. */
  suspend(zone: string, keys: readonly ZoneKey[]): void;
  /** Checks the keys of all zones again, because the node was confirmed. */
  checkAll(): void;
  /** Returns a key of this node for signing. */
  signingKeyOf(zone: string, keyTag: number): SigningKey | undefined;
  /** Registers a check that can delay rotations, because other overwatches of the zone may not have the key yet. */
  setRotationGuard(rotationGuard: RotationGuard): void;
  /** The time since when DNS answers reflect the stage of a key; undefined: not yet. */
  servedSince(key: ZoneKey): number | undefined;
  /** Why a due step is delayed. */
  blockedBy(zone: string): string | undefined;
  lastParentCheck(zone: string): LastParentCheck | undefined;
  /** Number of parent checks by result. */
  readonly parentChecks: ParentMonitor['counts'];
  /** Starts executing due steps. */
  start(): void;
  /** Cancels running queries and waits for the current step. */
  stop(): Promise<void>;
}

/** The reason why a rotation step has to wait for other overwatches; undefined: there is none. */
export type RotationGuard = (key: ZoneKey, step: 'announced' | 'remove') => string | undefined;
