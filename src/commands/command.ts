/** The commands of a node, and the two possible decisions: events, or a rejection with a remedy. */

import type { TokenRule } from '../base/values/token-rule.ts';
import type { Actor, DataOf, EventType, NewEventOf } from '../events/event.ts';
import type { IntentChange, IntentEntry } from '../events/intent/intent.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import type { HealthCheck } from '../events/settings/health-check.ts';
import type { MonitorSettings } from '../events/settings/monitor.ts';
import type { StaticRecord } from '../events/settings/zones.ts';
import type { Grant } from '../projections/intent/api-tokens.ts';
import type { KeptViews } from '../projections/kept-views.ts';
import type { Authority } from '../projections/overrides/overrides.ts';
import type { AgentCommand } from './agents/agent-commands.ts';
import type { ClientCommand } from './clients/client-commands.ts';
import type { ApplyFile } from './configuration/applied-file.ts';
import type { SetZone } from './configuration/zone-commands.ts';
import type { FreezeCommand } from './freezes/freeze-commands.ts';
import type { HostCommand } from './hosts/host-commands.ts';
import type { ChangeChallenges } from './intent/challenge-commands.ts';
import type { KeyCommand } from './keys/key-commands.ts';
import type { MuteCommand } from './mutes/mute-commands.ts';
import type { NameLimit } from './name-limit.ts';
import type { AddName, ReadZone } from './names/name-commands.ts';
import type { PrimaryCommand } from './primaries/primary-commands.ts';
import type { RejectionReason } from './rejection-reasons.ts';
import type { MoveCommand } from './traffic-moves/move-commands.ts';

/** See `trial/peer-findings.ts`. */
export interface PeerFindings {
  readonly failed: DataOf<'validation.recorded'>[];
  readonly names: { readonly name: string; readonly addresses: string[] }[];
}

/** Applies a configuration. The first one is applied at the start. */
export interface ApplyConfiguration {
  readonly kind: 'applyConfiguration';
  /** Secrets are replaced by keyed digests. */
  readonly configuration: Configuration;
  /** The digest, if the caller has validated the configuration already, such as in a worker thread: for many names both take seconds. */
  readonly checkedDigest?: string;
  /** The configuration as the log writes it, if the caller has encoded it already: `encodeValue`. */
  readonly encoded?: Uint8Array;
  /** For the history, such as the id of a commit. */
  readonly reason?: string | undefined;
  /** Applies the configuration even if a guard would reject it. */
  readonly force: boolean;
  /**
   * No check is tried, so a configuration that relies on a new check is rejected. With `force`, nothing rejects the configuration: it may
   * even claim the name of a nameserver.
   */
  readonly isStart?: true;
  /** These names need a server that passes its check, even if they have none now. */
  readonly mustPass?: ReadonlySet<string>;
}

export interface SetOverride {
  readonly kind: 'setOverride';
  readonly service: string;
  readonly address: string;
  /** null: every port of the address in that service. */
  readonly port: number | null;
  readonly action: 'up' | 'down' | 'drain';
  readonly reason: string;
  readonly authority: Authority;
  /** Relative to now; null: until it is cleared. */
  readonly expiresInMs: number | null;
  /** Replaces and outranks no `up` and `down`. Default: any. */
  readonly onlyDrains?: boolean;
  /** Sets the override even if a guard would reject it. */
  readonly force: boolean;
}

export interface ClearOverride {
  readonly kind: 'clearOverride';
  readonly service: string;
  readonly address: string;
  /** null: the overrides on the address and on each of its ports. */
  readonly port: number | null;
  readonly reason: string | null;
  /** A person can clear all overrides, a tool only those of tools: `intent/personal-entries.ts`. */
  readonly authority: Authority;
  /** Clears no `up` and `down`. Default: clears all. */
  readonly onlyDrains?: boolean;
  /** Prefers the overrides for this node only. */
  readonly onlyLocal?: boolean;
  readonly force: boolean;
}

/** Adds a server to a service until it is deregistered. */
export interface RegisterServer {
  readonly kind: 'registerServer';
  readonly service: string;
  readonly address: string;
  readonly port: number;
  /** One of the domain's regions; null: its only one. */
  readonly region: string | null;
  readonly weight: number;
  /** Host header and TLS server name of its health checks. */
  readonly host?: string;
  /** Takes precedence over the region's settings. Headers are excluded, because events must not contain secrets. */
  readonly healthCheck?: Omit<HealthCheck, 'headers'>;
  readonly force: boolean;
}

/** Changes the given properties and keeps the others; null removes a property. */
export interface UpdateServer {
  readonly kind: 'updateServer';
  readonly service: string;
  readonly address: string;
  readonly port: number;
  readonly region?: string;
  readonly weight?: number;
  readonly host?: string | null;
  readonly healthCheck?: Omit<HealthCheck, 'headers'> | null;
  readonly force: boolean;
}

export interface DeregisterServer {
  readonly kind: 'deregisterServer';
  readonly service: string;
  readonly address: string;
  readonly port: number;
  readonly force: boolean;
}

/** Changes a server with a DNS name on all overwatches. */
export interface ChangeNamedServer {
  readonly kind: 'changeNamedServer';
  readonly action: 'add' | 'update' | 'remove';
  readonly service: string;
  readonly dnsName: string;
  readonly port: number;
  /** With the names of the configuration file. Those that are left out stay, or have their defaults; null removes one. */
  readonly settings: Readonly<Record<string, unknown>>;
  readonly force: boolean;
}

/** Changes a domain or region at run time, in addition to the configuration file. */
export interface ChangeAtRunTime {
  readonly kind: 'changeAtRunTime';
  readonly subject: 'domain' | 'region';
  readonly name: string;
  /** Settings have the names of the configuration file. With `update`, others remain, and null restores a default. */
  readonly change:
    | { readonly action: 'add' | 'replace' | 'update'; readonly settings: Readonly<Record<string, unknown>> }
    | { readonly action: 'remove' | 'reset' };
  readonly force: boolean;
}

export interface StartNode {
  readonly kind: 'startNode';
  readonly version: string;
}

export interface StopNode {
  readonly kind: 'stopNode';
  readonly reason: string;
}

/** Records the current answers, so that a replay can compare them. */
export interface AttestAnswers {
  readonly kind: 'attestAnswers';
  /** Other commands wait for an overdue attestation. Otherwise a large attestation gives way to them. */
  readonly isOverdue?: boolean;
  /** The views that the node keeps of its state. Without them, every answer is computed. */
  readonly views?: KeptViews | undefined;
}

/** Records the current primaries of these services, so that an upgrade keeps them. */
export interface RecordPrimaries {
  readonly kind: 'recordPrimaries';
  readonly services: readonly string[];
}

/** Drops the earlier values of old changes, if they take too many bytes. */
export interface CompactIntent {
  readonly kind: 'compactIntent';
}

/** Restates the state, so that older events can be deleted. */
export interface TakeCheckpoint {
  readonly kind: 'takeCheckpoint';
}

/** Records the gossip keys of this node after a change: their fingerprints, never the keys. */
export interface RecordGossipKey {
  readonly kind: 'recordGossipKey';
  readonly action: 'installed' | 'used' | 'removed';
  readonly fingerprint: string;
  /** The primary key, which encrypts, comes first. */
  readonly keys: readonly string[];
  /** The digest by which peers fetch the key. */
  readonly secret?: string;
}

/** Replaces the monitors from the database. Secrets are replaced by keyed digests. */
export interface DefineMonitors {
  readonly kind: 'defineMonitors';
  readonly monitors: readonly MonitorSettings[];
}

/** The addresses of DNS names, after successful lookups. Each name occurs once. */
export interface RecordDnsNames {
  readonly kind: 'recordDnsNames';
  /** Successful checks of the servers that the new addresses will be. Default: none. */
  readonly passed?: readonly DataOf<'validation.recorded'>[];
  readonly names: readonly {
    readonly name: string;
    readonly addresses: readonly string[];
    readonly rotates?: boolean;
    readonly peer?: string;
  }[];
}

/** The lookups of the targets of ALIAS records, also those that failed. Each name occurs once. */
export interface RecordAliasLookups {
  readonly kind: 'recordAliasLookups';
  readonly lookups: readonly AliasLookup[];
}

/** Makes the recorded targets follow the configuration. */
interface ReviewAliasTargets {
  readonly kind: 'reviewAliasTargets';
}

export interface AliasLookup {
  readonly name: string;
  /** After a failure, the last known ones. */
  readonly addresses: readonly string[];
  /** The peer whose lookup has replaced the failed one. */
  readonly peer?: string;
  /** Why they may be outdated; undefined: they are not. */
  readonly reason: string | undefined;
}

/** Restores the values before a change, as a new change. */
export interface UndoChange {
  readonly kind: 'undoChange';
  readonly id: string;
  readonly authority: Authority;
  readonly force: boolean;
}

/** Sets entries that have no command of their own, such as those of peers. */
export interface SetEntries {
  readonly kind: 'setEntries';
  readonly entries: readonly IntentEntry[];
  readonly force: boolean;
}

/** Replaces the static records of a name and type; null removes them. */
export interface SetRecords {
  readonly kind: 'setRecords';
  readonly owner: string;
  readonly type: string;
  readonly records: readonly StaticRecord[] | null;
  /** Adds or removes only these records, and keeps the others. */
  readonly only?: 'add' | 'remove';
  /** Applies only the difference between these records and `records`. */
  readonly read?: readonly StaticRecord[];
  readonly force: boolean;
}

/** Sets a shared webhook; null removes it. */
export interface SetWebhook {
  readonly kind: 'setWebhook';
  readonly name: string;
  /** Without secrets. */
  readonly settings: Readonly<Record<string, unknown>> | null;
  /** The digests of its shared secret, and of the only one that it may replace. */
  readonly made?: { readonly secret: string; readonly replaces: string | undefined };
}

/** An omitted setting keeps its value. */
export interface SetStatusPage {
  readonly kind: 'setStatusPage';
  readonly enabled: boolean;
  readonly port?: number | undefined;
  readonly title?: string | undefined;
}

/** Merges changes of other overwatches. Their times are those of this node. */
export interface MergeIntent {
  readonly kind: 'mergeIntent';
  /** The peer that sent them. */
  readonly from: string;
  readonly changes: readonly IntentChange[];
  /** Whether entries that this node has already replace its copies, which end at a wrong time. Default: false. */
  readonly correctsExpiries?: boolean;
  /** See `assertionsIn`. */
  readonly unrecorded?: ReadonlyMap<string, number> | undefined;
  readonly findings?: PeerFindings | undefined;
}

export type Command =
  | UndoChange
  | HostCommand
  | SetEntries
  | ApplyFile
  | SetRecords
  | SetWebhook
  | SetStatusPage
  | SetZone
  | ChangeChallenges
  | MergeIntent
  | { readonly kind: 'createApiToken'; readonly hash: string; readonly grant: Grant; readonly expiresInMs: number | null }
  | { readonly kind: 'revokeApiToken'; readonly name: string }
  | { readonly kind: 'setTokenRule'; readonly name: string; readonly rule: TokenRule | null }
  | { readonly kind: 'blockSubject'; readonly name: string; readonly isBlocked: boolean }
  | { readonly kind: 'resumeIntent' }
  | { readonly kind: 'raiseSerials' }
  | ApplyConfiguration
  | SetOverride
  | ClearOverride
  | RegisterServer
  | UpdateServer
  | DeregisterServer
  | ChangeNamedServer
  | ChangeAtRunTime
  | StartNode
  | StopNode
  | AttestAnswers
  | RecordPrimaries
  | CompactIntent
  | TakeCheckpoint
  | AgentCommand
  | MoveCommand
  | FreezeCommand
  | MuteCommand
  | AddName
  | PrimaryCommand
  | RecordGossipKey
  | KeyCommand
  | ClientCommand
  | DefineMonitors
  | RecordDnsNames
  | RecordAliasLookups
  | ReviewAliasTargets;

/** A command with its actor and its idempotency key. */
export interface CommandEnvelope {
  readonly command: Command;
  readonly actor: Actor;
  readonly idempotencyKey?: string;
  /** The API token to which the key belongs. */
  readonly token?: string;
  /** Omitted: the command changes no intent, and stays on this node. */
  readonly origin?: Origin;
  readonly reason?: string;
  /** For overrides: peers do not receive it. */
  readonly onlyThisNode?: boolean;
  /** Set while a peer is unconfirmed: `intent/restated-entries.ts`. */
  readonly restates?: true;
  /** Set if the client lacks the role `admin`, which some entries require. */
  readonly isOperator?: true;
  /** Omitted: the client may change all names. */
  readonly limit?: NameLimit;
  /** The peers that will receive the change. Omitted: none. */
  readonly peers?: readonly PeerSettings[];
  /** The zones that stay at a provider. Omitted: the guards see none of their records. */
  readonly providerZones?: readonly ReadZone[];
}

export interface PeerSettings {
  readonly name: string;
  /** Of its program. Undefined: it has not responded since the start of this node. */
  readonly version?: string | undefined;
  /** Whether its file has `overwatch.public_servers`. Undefined: it has not responded since the start of this node. */
  readonly hasPublicServers?: boolean;
}

export type Sender = Pick<CommandEnvelope, 'actor' | 'idempotencyKey' | 'token'>;

/** Where a change is made. */
export interface Origin {
  readonly node: string;
  /** 12 random hex digits, new at every start, so that a restored node repeats no version. */
  readonly id: string;
  /** How far event time is ahead of the right time. The engine sets it for each command. Default: 0. */
  readonly aheadMs?: number;
}

export interface Rejection {
  readonly rejected: RejectionReason;
  /** What is wrong, as a sentence. */
  readonly error: string;
  /** How to fix it. */
  readonly remedy: string;
  /** The names that a guard protects. A start keeps these in their accepted form. */
  readonly names?: readonly string[];
}

/** The events of an accepted command; none if it changes nothing. A rule whose events are shared names their types. */
export type Decision<T extends EventType = EventType> = readonly NewEventOf<T>[] | Rejection;

export function isRejection(decision: object): decision is Rejection {
  return 'rejected' in decision;
}
