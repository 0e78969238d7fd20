/**
 * State of one gossip member, and the operations that all rules need: emit an output, count a rejection, get random members,
 * change the health score. The rules are in the other files of this folder; each changes this object in place.
 */
import type { Address } from './address.ts';
import type { BroadcastQueue } from './broadcast-queue.ts';
import type {
  JoinResult,
  Member,
  MemberChange,
  Output,
  SelfDescription,
  SwimCounters,
  SwimRejection,
  SwimSettings,
} from './swim-interface.ts';
import type { SuspicionLimits } from './timing.ts';

/** A member in the member list. */
export interface MemberRecord extends Address {
  readonly name: string;
  address: string;
  port: number;
  meta: Uint8Array;
  vsn: Uint8Array;
  incarnation: number;
  state: Member['state'];
  since: number;
  /** Set only in the state `suspect`. */
  suspicion: Suspicion | undefined;
}

/** Suspicion of one member: the confirmations, and the deadline for a refutation. */
export interface Suspicion {
  readonly limits: SuspicionLimits;
  /** Names of all members that confirmed, including the first; at most `confirmationsRequired + 1`. */
  readonly from: Set<string>;
  startedAt: number;
  /** Deadline of the refutation. Stored, because every step reads it. */
  deadline: number;
}

/** The current probe. */
export interface Probe {
  readonly target: MemberRecord;
  readonly incarnation: number;
  readonly sequence: number;
  /** Time of the indirect pings; undefined: already sent. */
  indirectAt: number | undefined;
  deadline: number;
  expectedNacks: number;
  receivedNacks: number;
  /** The stream of the TCP ping, and whether it was acknowledged. */
  stream: number | undefined;
  acknowledgedByTcp: boolean;
}

/** An indirect ping, sent for another member. */
export interface Relay {
  readonly requester: Address;
  readonly sequence: number;
  readonly wantsNack: boolean;
  deadline: number;
}

/** The addresses of one join, which is complete when each has a result. */
export interface JoinBatch {
  readonly waiting: Address[];
  readonly results: (JoinResult | undefined)[];
}

/** A push/pull started by this member. */
export interface PushPullExchange {
  readonly to: Address;
  readonly deadline: number;
  readonly join: { readonly batch: JoinBatch; readonly index: number } | undefined;
}

export interface SwimState {
  readonly settings: SwimSettings;
  self: SelfDescription & { readonly vsn: Uint8Array };
  readonly random: () => number;
  readonly records: Map<string, MemberRecord>;
  /** The same records in probe order. */
  readonly list: MemberRecord[];
  /** Addresses of the members that the application has authenticated, by name; members that it never authenticates are missing. */
  readonly authenticated: Map<string, Address>;
  /** All other members with the time when they were added, oldest first. */
  readonly unauthenticated: Map<MemberRecord, number>;
  probeIndex: number;
  sequence: number;
  stream: number;
  awareness: number;
  readonly membership: BroadcastQueue;
  readonly suspects: Set<MemberRecord>;
  /** Earliest suspicion deadline. Stored, because a partition causes thousands of suspicions, and every step reads it. */
  suspicionsEndAt: number;
  probe: Probe | undefined;
  readonly relays: Map<number, Relay>;
  readonly exchanges: Map<number, PushPullExchange>;
  readonly joins: Set<JoinBatch>;
  /** Last addresses of failed members, oldest failure first, for reconnecting. */
  readonly failedMembers: Map<string, Address & { readonly since: number }>;
  readonly joinAddresses: Map<string, Address>;
  leaving: { readonly deadline: number; done: boolean } | undefined;
  probeAt: number;
  gossipAt: number;
  pushPullAt: number;
  rejoinAt: number;
  readonly counters: SwimCounters;
  outputs: Output[];
}

/** Largest incarnation and sequence number: both are unsigned 32-bit integers. */
export const wordMax = 2 ** 32 - 1;

export function emit(state: SwimState, output: Output): void {
  state.outputs.push(output);
}

export function reject(state: SwimState, reason: SwimRejection): void {
  state.counters.rejected[reason]++;
}

/** A random integer from 0 up to, not including, `below`. */
export function randomBelow(state: SwimState, below: number): number {
  return Math.floor(state.random() * below);
}

/** Sequence numbers start at 1 and wrap to 0. */
export function nextSequence(state: SwimState): number {
  state.sequence = state.sequence >= wordMax ? 0 : state.sequence + 1;
  return state.sequence;
}

/**
 * Changes the health score of the local member, from 0 (healthy) up. A member that misses many responses is more likely faulty
 * itself than all others (Lifeguard), so a higher score lengthens its own probe interval and the time others have to respond.
 *
 *     event                                           change
 *     a probe was acknowledged                        -1
 *     a probe failed, and no nacks were expected      +1
 *     a probe failed, and nacks were expected         +1 for each missing nack
 *     the local member refuted a suspicion            +1
 */
export function changeAwareness(state: SwimState, change: number): void {
  state.awareness = Math.min(Math.max(0, state.awareness + change), state.settings.timing.awarenessMax - 1);
}

export function isOwnName(state: SwimState, name: string): boolean {
  return name === state.self.name;
}

export function selfRecord(state: SwimState): MemberRecord {
  return state.records.get(state.self.name) as MemberRecord;
}

/** An immutable copy. */
export function memberOf({ suspicion: _, ...member }: MemberRecord): Member {
  return { ...member };
}

/** Reports a change of another member; changes of the local member are not reported. */
export function emitChange(state: SwimState, change: MemberChange, record: MemberRecord): void {
  if (!isOwnName(state, record.name)) emit(state, { type: 'member', change, member: memberOf(record) });
}

/** Above 2: the member sends nacks. Above 4: it supports checksums. */
export function protocolMax(record: MemberRecord): number {
  return record.vsn[1] ?? 0;
}

/** Inserts a record at a random position of the probe order. */
export function insertMember(state: SwimState, record: MemberRecord, now: number): void {
  state.records.set(record.name, record);
  if (!isOwnName(state, record.name) && !state.authenticated.has(record.name)) state.unauthenticated.set(record, now);
  const index = randomBelow(state, state.list.length + 1);
  state.list.push(record);
  const other = state.list[index] as MemberRecord;
  state.list[index] = record;
  state.list[state.list.length - 1] = other;
}

/** Removes records from the member list. */
export function removeMembers(state: SwimState, removed: ReadonlySet<MemberRecord>): void {
  const remaining = state.list.filter((record) => !removed.has(record));
  state.list.splice(0, state.list.length, ...remaining);
  for (const record of removed) {
    state.records.delete(record.name);
    state.suspects.delete(record);
    state.unauthenticated.delete(record);
    emitChange(state, 'removed', record);
  }
}

export function shuffle(state: SwimState, list: MemberRecord[]): void {
  for (let last = list.length - 1; last > 0; last--) {
    const index = randomBelow(state, last + 1);
    const record = list[last] as MemberRecord;
    list[last] = list[index] as MemberRecord;
    list[index] = record;
  }
}

/**
 * Selects up to `count` random members, never the local one:
 *
 *     members                  method
 *     fewer than 3 * `count`   shuffle all of them, so that none is missed
 *     more                     random picks, at most three for each member of the list, which is faster for thousands of members
 */
export function selectMembers(state: SwimState, count: number, isEligible: (record: MemberRecord) => boolean): readonly MemberRecord[] {
  const matches = (record: MemberRecord) => !isOwnName(state, record.name) && isEligible(record);
  if (state.list.length < 3 * count) {
    const copy = state.list.filter(matches);
    shuffle(state, copy);
    return copy.slice(0, count);
  }
  const selected = new Set<MemberRecord>();
  for (let attempts = 3 * state.list.length; attempts > 0 && selected.size < count; attempts--) {
    const record = state.list[randomBelow(state, state.list.length)] as MemberRecord;
    if (matches(record)) selected.add(record);
  }
  return [...selected];
}
