/**
 * Interface of the membership protocol: settings, limits, inputs, outputs and counters. All are plain values, so that sockets,
 * tests and simulations use the same state machine. Streams opened by the protocol have its own numbers; an incoming request
 * has the number that the transport assigned, and its reply uses the same one.
 */
import { encryptionBytes } from '../wire/key-ring.ts';
import type { Message } from '../wire/messages.ts';
import { wireLimits } from '../wire/wire-limits.ts';
import type { Address } from './address.ts';
import type { Timing } from './timing.ts';

export type MemberState = 'alive' | 'suspect' | 'dead' | 'left';

export interface Member extends Address {
  readonly name: string;
  /** Metadata, at most 512 bytes. */
  readonly meta: Uint8Array;
  /** Protocol and application versions: `[min, max, current, min, max, current]`. */
  readonly vsn: Uint8Array;
  readonly incarnation: number;
  readonly state: MemberState;
  /** Time of the last state change. */
  readonly since: number;
}

export interface SelfDescription extends Address {
  readonly name: string;
  readonly meta: Uint8Array;
  /** Default: protocol 1 to 5, current 2; application 0. */
  readonly vsn?: Uint8Array;
}

/** Versions of this implementation; the application versions are 0. */
export const ownVsn: Uint8Array = Uint8Array.of(1, 5, 2, 0, 0, 0);

export interface SwimSettings {
  readonly timing: Timing;
  readonly limits: SwimLimits;
  /** Milliseconds after which the name of a dead member may be used at another address. 0: only after it left or was removed. */
  readonly deadReclaimMs: number;
  /** Interval in milliseconds for reconnecting to failed members and absent join addresses; 0 disables it. */
  readonly rejoinIntervalMs: number;
  /** Milliseconds after which reconnecting to a failed member stops. */
  readonly rejoinForMs: number;
}

/**
 * Limits of the protocol state. Any holder of the gossip key can send any message at any rate, so everything that grows with
 * input is bounded. Input beyond a limit is counted under the reason in the table.
 *
 *     limit                  beyond it
 *     members                unknown members are ignored: `too-many-members`; authenticated ones replace others
 *     relays                 indirect pings are rejected: `too-many-relays`
 *     broadcasts             the most transmitted broadcast is dropped: `queue-full`
 *     exchanges              joins wait; a periodic push/pull is skipped
 *     failedMembers          reconnecting to the member that failed first stops
 *     userBytes              an application message over UDP is rejected: `message-too-large`
 *     reliableBytes          the same over TCP
 */
export interface SwimLimits {
  readonly members: number;
  readonly relays: number;
  readonly broadcasts: number;
  readonly exchanges: number;
  readonly failedMembers: number;
  readonly userBytes: number;
  readonly reliableBytes: number;
}

const checksumBytes = 5;
const compoundBytes = 2;
/** Length field before each part of a compound message. */
export const partBytes = 2;
/** Bytes of a datagram that are available for messages; each message needs `partBytes` more. */
export const packetBudget = wireLimits.datagramBytesMax - encryptionBytes - checksumBytes - compoundBytes;

export const swimLimits: SwimLimits = {
  members: 20_000,
  relays: 1_024,
  broadcasts: 20_000,
  exchanges: 16,
  failedMembers: 1_024,
  userBytes: packetBudget - partBytes - 1,
  // Leaves space for encryption and headers in the longest frame.
  reliableBytes: 20 * 1_024 * 1_024 - 256,
};

/** Reasons for rejected inputs; counted, never thrown. */
export const swimRejections = [
  'address-conflict',
  'incompatible-version',
  'message-too-large',
  'misplaced-message',
  'not-for-us',
  'queue-full',
  'too-many-members',
  'too-many-relays',
  'unknown-acknowledgement',
  'unknown-member',
  'version-clash',
] as const;
export type SwimRejection = (typeof swimRejections)[number];

/** Source of an application message. Not authenticated. */
export interface Sender extends Address {
  /** The stream of a message that came over TCP, whose port is ephemeral; undefined: it came over UDP, from the member's own port. */
  readonly stream?: number;
}

export type Input =
  /** Fires expired timers; no other input does. All received messages must be passed on first. */
  | { readonly type: 'tick' }
  | { readonly type: 'datagram'; readonly messages: readonly Message[]; readonly from: Address }
  /** A datagram was not delivered. `remote`: because of the network or the receiver; else because of this machine. */
  | { readonly type: 'sendFailed'; readonly to: Address; readonly remote: boolean }
  /** First message of a stream that another member opened. */
  | { readonly type: 'request'; readonly stream: number; readonly message: Message; readonly from: Address }
  /** Reply on a stream that an output `open` requested. */
  | { readonly type: 'response'; readonly stream: number; readonly message: Message }
  | { readonly type: 'streamFailed'; readonly stream: number; readonly reason: string }
  /** Causes one output `joined`. `remember`: reconnect whenever no member is alive at one of these addresses. */
  | { readonly type: 'join'; readonly addresses: readonly Address[]; readonly remember: boolean }
  /** Causes one output `left`, at the latest after `timeoutMs`. */
  | { readonly type: 'leave'; readonly timeoutMs: number }
  /** Changes the IP address of the local member. */
  | { readonly type: 'advertise'; readonly address: string }
  | {
      readonly type: 'sendUser';
      readonly to: string | Address;
      readonly bytes: Uint8Array;
      readonly reliable: boolean;
      /** Keeps the stream of a reliable message open for an answer. Default: no. */
      readonly answered?: boolean;
    }
  | { readonly type: 'answerUser'; readonly to: Sender; readonly bytes: Uint8Array }
  /** The application has authenticated the member with this name at this address, which replaces the one in the gossip. */
  | { readonly type: 'authenticated'; readonly name: string; readonly address: Address };

export type MemberChange =
  | 'joined'
  | 'updated'
  | 'suspected'
  /** A suspicion was refuted. */
  | 'cleared'
  | 'failed'
  | 'left'
  /** The retention time of a dead or left member expired; it is no longer in the member list. */
  | 'removed'
  /** Another address uses the same name; the member is unchanged. */
  | 'conflict';

export interface JoinResult {
  readonly address: Address;
  /** Reason and remedy; undefined: joined. */
  readonly failure: string | undefined;
}

export type Output =
  /** Send one datagram. `crc`: the receiver supports checksums. */
  | { readonly type: 'send'; readonly to: Address; readonly messages: readonly Message[]; readonly crc: boolean }
  /** Open a stream and write the message. With `expectsReply`, an input `response` or `streamFailed` follows. */
  | {
      readonly type: 'open';
      readonly stream: number;
      readonly to: Address;
      readonly message: Message;
      readonly deadline: number;
      readonly expectsReply: boolean;
    }
  /** Write the message on the stream of a request, and close the stream. */
  | { readonly type: 'reply'; readonly stream: number; readonly message: Message }
  /** Close the stream of a request without a reply. Streams of application messages are closed by the transport. */
  | { readonly type: 'close'; readonly stream: number }
  | { readonly type: 'member'; readonly change: MemberChange; readonly member: Member }
  | { readonly type: 'user'; readonly bytes: Uint8Array; readonly from: Sender }
  | { readonly type: 'joined'; readonly results: readonly JoinResult[] }
  /** `complete`: the leave broadcast is complete, or there are no other members. */
  | { readonly type: 'left'; readonly complete: boolean };

export interface SwimCounters {
  probes: number;
  probesFailed: number;
  suspicions: number;
  refutes: number;
  /** Number of detected stalls, after which deadlines of other members were extended. */
  stalls: number;
  readonly rejected: Record<SwimRejection, number>;
}

export interface Swim {
  /** Applies one input. `now` never goes back. Changes only its own state; the outputs must be executed in order. */
  step(input: Input, now: number): readonly Output[];
  /** Time of the next timer; a tick before it does nothing. */
  nextDeadline(): number;
  /** All known members including the local one, ordered by name. */
  members(): readonly Member[];
  /** Health score of the local member. 0: healthy; higher: it misses responses and probes more slowly. */
  awareness(): number;
  queueLength(): number;
  counters(): SwimCounters;
}
