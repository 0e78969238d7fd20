/**
 * Gossip interface of a node: options, members, messages, keys, counters and errors. It is the same for a worker thread and the
 * current thread. `startGossip` in start-gossip.ts implements it. It does not depend on agents, health or DNS.
 */
import { CodedError, type Complaint } from '../../../base/program-error.ts';
import type { Address } from '../swim/address.ts';
import type { Member, MemberChange, MemberState, Sender, SwimCounters } from '../swim/swim-interface.ts';
import type { Timing, TimingPreset } from '../swim/timing.ts';
import type { DropReason, TransportLimits } from '../transport/transport-limits.ts';
import type { Message } from '../wire/messages.ts';
import type { RejectionReason } from '../wire/wire-limits.ts';

export interface GossipOptions {
  /** Unique in the cluster, at most 255 bytes. */
  readonly name: string;
  /** `address:port` of the UDP socket and the TCP listener, as in `gossip.bind_address`. Port 0: a free port. */
  readonly bind: string;
  /**
   * `host:port` that this member advertises to others; port 0: the port of the sockets. Default: the bind address, or the address
   * from which this machine reaches its peers. The start fails if there is none.
   */
  readonly advertise?: string;
  /** Members that this one will join, as `host:port`. They determine the default of `advertise`. */
  readonly peers?: readonly string[];
  /** Primary key: 32 bytes in base64. The start fails if it is invalid. */
  readonly key: string;
  /** Keys used only for decryption. Default: none. */
  readonly otherKeys?: readonly string[];
  /** Metadata, at most 512 bytes. Default: none. */
  readonly meta?: Uint8Array;
  /** Default `lan`. */
  readonly preset?: TimingPreset;
  /** Overrides single values of the preset. */
  readonly timing?: Partial<Timing>;
  /** Application versions, the same range on all members. Default 0, 0, 0. */
  readonly applicationVersions?: readonly [min: number, max: number, current: number];
  /** Default: see transport-limits.ts. */
  readonly limits?: Partial<TransportLimits>;
  /** Interval in ms for reconnecting to failed members and `remember` addresses. Default 30,000; 0: never. */
  readonly rejoinIntervalMs?: number;
  /** Run in a worker thread, so that a busy main thread delays no probe. Default: yes; no: for tests. */
  readonly thread?: boolean;
  readonly listeners: GossipListeners;
}

/** Called in the owner's thread, one at a time. Exceptions are not caught. */
export interface GossipListeners {
  /** Application messages, in any order. */
  readonly messages?: (batch: readonly UserMessage[]) => void;
  /** Membership events; see `MemberUpdate`. */
  readonly members?: (batch: readonly MemberUpdate[]) => void;
  /** The member has stopped because of an error. Not called after `close`. */
  readonly failed?: (error: Error) => void;
}

export interface UserMessage {
  readonly from: Sender;
  readonly bytes: Uint8Array;
}

/** At most one for each member in one batch, the latest. A member that joined and then changed is reported as `joined`. */
export interface MemberUpdate {
  readonly change: MemberChange;
  readonly member: Member;
}

export interface Gossip {
  readonly name: string;
  /** The advertised address. */
  readonly advertised: Address;
  /** Changes the advertised IP address, and keeps the port. */
  advertise(address: string): void;
  /** The port of the sockets. */
  readonly port: number;
  /** All known members including the local one, ordered by name, as of the last delivered event. */
  members(): readonly Member[];
  /**
   * Joins the cluster through each `host[:port]`; the default port is 7946. Resolves when each address has a result, at the
   * latest after one TCP timeout for every 16 addresses. `remember`: reconnect whenever no member is alive at the address.
   * Default: no.
   */
  join(addresses: readonly string[], options?: { readonly remember?: boolean }): Promise<readonly JoinOutcome[]>;
  /**
   * Sends a message to a member, by name or address. `reliable`: over TCP, at most 20 MiB; else in one datagram of at most
   * `swimLimits.userBytes`. `answered`: the receiver may answer a reliable message on the same stream. Does not wait and does not
   * throw; failures are counted.
   */
  send(to: string | Address, bytes: Uint8Array, options?: { readonly reliable?: boolean; readonly answered?: boolean }): void;
  /**
   * Sends an answer to the source of a message, at most once for each. The source of a message over TCP gets it only if it was
   * sent with `answered`.
   */
  answer(to: Sender, bytes: Uint8Array): void;
  /**
   * Reports that a message proved the identity of the member with this name, and the address where it is reached. From then on
   * that address counts, whatever the gossip claims, and the member has priority in a full member list.
   */
  authenticated(name: string, address: Address): void;
  /** Leaves the cluster; call `close` afterwards. True: the broadcast was completed, or there were no other members. */
  leave(timeoutMs: number): Promise<boolean>;
  readonly keys: GossipKeys;
  /** Whether a gossip member at this address answers over UDP within two seconds. Rejects after an error or `close`. */
  answersUdp(to: Address): Promise<boolean>;
  /** Rejects after an error or `close`. */
  counters(): Promise<GossipCounters>;
  /** Closes the sockets and stops the thread, without a leave. Idempotent. */
  close(): Promise<void>;
}

export interface JoinOutcome {
  /** The address as passed to `join`. */
  readonly address: string;
  /** The first address of the host that joined, for messages to it: the others may not be reachable. Undefined: none did. */
  readonly joined: Address | undefined;
  /** Reason and remedy; undefined: joined. */
  readonly failure: string | undefined;
}

/** Keys in use on one node. Rotation: install on every member, use on every member, remove the old one on every member. */
export interface GossipKeys {
  list(): Promise<readonly GossipKeyView[]>;
  /** Adds a decryption key. */
  install(key: string): Promise<GossipKeyOutcome>;
  /** Makes an installed key the primary key, which encrypts. */
  use(key: string): Promise<GossipKeyOutcome>;
  /** Removes a key. Rejected for the primary key. */
  remove(key: string): Promise<GossipKeyOutcome>;
}

export interface GossipKeyView {
  /** 16 hex digits of a hash that identifies the key. */
  readonly fingerprint: string;
  /** Whether it is the primary key, which encrypts. */
  readonly primary: boolean;
}

/** `error`: why the change was rejected. `changed`: whether the key ring is different now. */
export type GossipKeyOutcome =
  { readonly keys: readonly GossipKeyView[]; readonly fingerprint: string; readonly changed: boolean } | { readonly error: Complaint };

/** Counts since the start. */
export interface GossipCounters {
  /** Messages sent and accepted, by type. */
  readonly sent: Readonly<Record<Message['type'], number>>;
  readonly received: Readonly<Record<Message['type'], number>>;
  /** Rejected input by reason; `undecryptable`: no key decrypts it. */
  readonly rejected: Readonly<Record<RejectionReason, number>>;
  /** Dropped because of a limit or a network error. */
  readonly dropped: Readonly<Record<DropReason, number>>;
  /** Counters of the membership protocol. */
  readonly swim: SwimCounters;
  /** Current number of members by state, including the local one. */
  readonly members: Readonly<Record<MemberState, number>>;
  /** Current number of queued broadcasts. */
  readonly queueLength: number;
  /** Current health score. 0: healthy; up to 7: this member misses responses and probes more slowly. */
  readonly awareness: number;
}

/** Stable error codes. */
export type GossipErrorCode =
  /** The configured key is missing or invalid. */
  | 'gossip-key-invalid'
  /** The stored keys cannot be read. */
  | 'gossip-keys-unusable'
  | 'gossip-settings-invalid'
  /** The advertised address cannot be determined. */
  | 'gossip-no-address'
  | 'gossip-address-invalid'
  | 'gossip-name-unresolved'
  /** The worker thread exited unexpectedly. */
  | 'gossip-thread-died'
  | 'gossip-closed';

export class GossipError extends CodedError<GossipErrorCode> {}
