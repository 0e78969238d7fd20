/**
 * Member state transitions: alive, suspect, dead, left. Each message carries an incarnation, and only the member itself
 * increases its incarnation, so all members reach the same state in any message order. A member that is reported suspect or
 * dead refutes with a higher incarnation. These are the rules of SWIM with the suspicion of Lifeguard.
 */

import type { MemberDescription, Message } from '../wire/messages.ts';
import { type Address, addressBytes, addressOfBytes } from './address.ts';
import { queueBroadcast } from './broadcast.ts';
import {
  changeAwareness,
  emitChange,
  insertMember,
  isOwnName,
  type MemberRecord,
  reject,
  removeMembers,
  type Suspicion,
  type SwimState,
  selfRecord,
  wordMax,
} from './swim-state.ts';
import { type SuspicionLimits, suspicionLimits, suspicionMs } from './timing.ts';

/** Protocol and application versions: `[min, max, current, min, max, current]`. */
type Vsn = Uint8Array;

interface FailureUpdate {
  readonly name: string;
  readonly incarnation: number;
  readonly from: string;
}

/**
 * Applies an alive message. The first matching row applies:
 *
 *     member           incarnation           address     action
 *     local, leaving   any                   any         none
 *     any              any                   any         reject if the versions are invalid or incompatible
 *     unknown          any                   any         add, unless the member list is full
 *     known            any                   different   conflict, unless it left or is dead for longer than `deadReclaimMs`
 *     local            lower                 same        none
 *     local            equal, same content   same        none: the local member's own broadcast
 *     local            equal or higher       same        refute: the message is from an earlier run, or forged
 *     remote           not higher            same        none
 *     remote           higher                any         set alive, and broadcast
 *
 * Where the application authenticated a member, that address counts, not the one in the message.
 */
export function applyAlive(state: SwimState, name: string, received: MemberDescription, now: number) {
  const authenticated = state.authenticated.get(name);
  const update =
    authenticated === undefined ? received : { ...received, addr: addressBytes(authenticated.address), port: authenticated.port };
  const isLocal = isOwnName(state, name);
  if (isLocal && state.leaving !== undefined) return;
  const text = addressOfBytes(update.addr);
  if (text === undefined || !isCompatible(state, name, update.vsn)) return reject(state, 'incompatible-version');
  const address = { address: text, port: update.port === 0 ? state.self.port : update.port };
  const known = state.records.get(name);
  if (known === undefined) return addMember(state, name, update, address, now);
  const moved = known.address !== address.address || known.port !== address.port;
  if (moved && !mayChangeAddress(state, known, now)) return rejectConflict(state, known);
  if (isLocal ? update.incarnation < known.incarnation : update.incarnation <= known.incarnation && !moved) return;
  if (!isLocal) return setAlive(state, known, update, address, now);
  const isOwn = update.incarnation === known.incarnation && sameBytes(update.meta, known.meta) && sameBytes(update.vsn, known.vsn);
  if (!isOwn) refute(state, update.incarnation);
}

function mayChangeAddress(state: SwimState, known: MemberRecord, now: number): boolean {
  const { deadReclaimMs } = state.settings;
  return known.state === 'left' || (known.state === 'dead' && deadReclaimMs > 0 && now - known.since > deadReclaimMs);
}

function rejectConflict(state: SwimState, known: MemberRecord): void {
  reject(state, 'address-conflict');
  emitChange(state, 'conflict', known);
}

function addMember(state: SwimState, name: string, update: MemberDescription, address: Address, now: number) {
  if (!makeRoom(state, name, now)) return reject(state, 'too-many-members');
  const { meta, vsn } = update;
  const record: MemberRecord = { name, ...address, meta, vsn, incarnation: 0, state: 'dead', since: now, suspicion: undefined };
  insertMember(state, record, now);
  setAlive(state, record, update, address, now);
}

/** How long a member keeps its place in a full list without authentication. */
const unauthenticatedMs = 60_000;

/**
 * Any holder of the gossip key can invent members, so authenticated ones have priority. A node whose application authenticates no
 * members, such as an agent, keeps those that it has.
 *
 *     member list   new member      members without authentication                     result
 *     not full      any             any                                                added
 *     full          authenticated   any                                                replaces the oldest
 *     full          any other       older than `unauthenticatedMs`, and this node      replaces all of these
 *                                   authenticates members
 *     full          any other       newer, or none                                     rejected
 */
function makeRoom(state: SwimState, name: string, now: number): boolean {
  if (state.list.length < state.settings.limits.members) return true;
  const removed = new Set<MemberRecord>();
  for (const [record, addedAt] of state.unauthenticated) {
    const isExpired = state.authenticated.size > 0 && now - addedAt > unauthenticatedMs;
    if (!isExpired && (removed.size > 0 || !state.authenticated.has(name))) break;
    removed.add(record);
  }
  if (removed.size > 0) removeMembers(state, removed);
  return removed.size > 0;
}

function setAlive(state: SwimState, record: MemberRecord, update: MemberDescription, address: Address, now: number) {
  const before = record.state;
  const metaChanged = !sameBytes(record.meta, update.meta);
  clearSuspicion(state, record);
  // Most members use the same versions: thousands of records share one array.
  const vsn = sameBytes(update.vsn, state.self.vsn) ? state.self.vsn : update.vsn;
  Object.assign(record, address, { meta: update.meta, vsn, incarnation: update.incarnation, state: 'alive' });
  if (before !== 'alive') record.since = now;
  state.failedMembers.delete(record.name);
  queueBroadcast(state, record.name, aliveMessage(record, update.addr));
  if (before === 'dead' || before === 'left') return emitChange(state, 'joined', record);
  if (before === 'suspect') emitChange(state, 'cleared', record);
  if (metaChanged) emitChange(state, 'updated', record);
}

/**
 * Applies a suspect message:
 *
 *     member       incarnation   action
 *     unknown      any           none
 *     known        lower         none: already refuted
 *     suspect      not lower     count the confirmation, and broadcast it if it is new
 *     dead, left   not lower     none
 *     local        not lower     refute
 *     alive        not lower     start a suspicion, and broadcast
 */
export function applySuspect(state: SwimState, { name, incarnation, from }: FailureUpdate, now: number) {
  const known = state.records.get(name);
  if (known === undefined || incarnation < known.incarnation) return;
  const message: Message = { type: 'suspect', incarnation, node: name, from };
  if (known.suspicion !== undefined) {
    if (!confirmSuspicion(known.suspicion, from)) return;
    state.suspicionsEndAt = Math.min(state.suspicionsEndAt, known.suspicion.deadline);
    return queueBroadcast(state, name, message);
  }
  if (known.state !== 'alive') return;
  if (isOwnName(state, name)) return refute(state, incarnation);
  queueBroadcast(state, name, message);
  known.state = 'suspect';
  known.incarnation = incarnation;
  known.since = now;
  known.suspicion = startSuspicion(suspicionLimits(state.settings.timing, state.list.length), from, now);
  state.suspects.add(known);
  state.suspicionsEndAt = Math.min(state.suspicionsEndAt, known.suspicion.deadline);
  state.counters.suspicions++;
  emitChange(state, 'suspected', known);
}

/**
 * Applies a dead message. A member that sends one about itself leaves:
 *
 *     member               incarnation   action
 *     unknown              any           none: dead members are not added
 *     known                lower         none
 *     dead, left           not lower     none
 *     local, not leaving   not lower     refute
 *     local, leaving       not lower     set left, and broadcast
 *     alive, suspect       not lower     set dead or left, and broadcast
 */
export function applyDead(state: SwimState, { name, incarnation, from }: FailureUpdate, now: number) {
  const known = state.records.get(name);
  if (known === undefined || incarnation < known.incarnation) return;
  clearSuspicion(state, known);
  if (known.state === 'dead' || known.state === 'left') return;
  if (isOwnName(state, name) && state.leaving === undefined) return refute(state, incarnation);
  queueBroadcast(state, name, { type: 'dead', incarnation, node: name, from });
  known.incarnation = incarnation;
  known.state = name === from ? 'left' : 'dead';
  known.since = now;
  if (known.state === 'dead') rememberFailed(state, known);
  emitChange(state, known.state === 'left' ? 'left' : 'failed', known);
}

/** Stores the address of a failed member beyond its record, so that two halves of a cluster can reconnect. */
function rememberFailed(state: SwimState, { name, address, port, since }: MemberRecord): void {
  state.failedMembers.set(name, { address, port, since });
  const [oldest] = state.failedMembers.keys();
  if (state.failedMembers.size > state.settings.limits.failedMembers && oldest !== undefined) state.failedMembers.delete(oldest);
}

export function startSuspicion(limits: SuspicionLimits, from: string, now: number): Suspicion {
  return { limits, from: new Set([from]), startedAt: now, deadline: now + suspicionMs(limits, 0) };
}

/**
 * Counts a confirmation. Each independent one shortens the deadline, so that real failures are detected fast and one member with
 * a bad network path cannot cause a false positive (Lifeguard). Returns whether it is new and must be broadcast:
 *
 *     from                   confirmations       new
 *     a known confirmer      any                 no
 *     another member         as many as needed   no
 *     another member         fewer               yes
 */
export function confirmSuspicion(suspicion: Suspicion, from: string): boolean {
  if (suspicion.from.has(from)) return false;
  if (suspicion.from.size - 1 >= suspicion.limits.confirmationsRequired) return false;
  suspicion.from.add(from);
  suspicion.deadline = suspicion.startedAt + suspicionMs(suspicion.limits, suspicion.from.size - 1);
  return true;
}

/** Extends the deadline. */
export function extendSuspicion(suspicion: Suspicion, byMs: number): void {
  suspicion.startedAt += byMs;
  suspicion.deadline += byMs;
}

function clearSuspicion(state: SwimState, record: MemberRecord): void {
  record.suspicion = undefined;
  state.suspects.delete(record);
}

/** Declares suspects dead when their deadline expires. */
export function expireSuspicions(state: SwimState, now: number): void {
  if (state.suspicionsEndAt > now) return;
  let endAt = Infinity;
  for (const { name, incarnation, suspicion } of [...state.suspects]) {
    const deadline = suspicion?.deadline ?? Infinity;
    if (deadline <= now) applyDead(state, { name, incarnation, from: state.self.name }, now);
    else endAt = Math.min(endAt, deadline);
  }
  state.suspicionsEndAt = endAt;
}

/**
 * Refutes a message with a higher incarnation. The largest incarnation cannot be refuted; only an attacker with the gossip key
 * sends it.
 */
function refute(state: SwimState, incarnation: number): void {
  state.counters.refutes++;
  changeAwareness(state, 1);
  announceSelf(state, incarnation + 1);
}

/** Broadcasts that the local member is alive, with this incarnation or the largest possible one. */
export function announceSelf(state: SwimState, incarnation: number): void {
  const record = selfRecord(state);
  record.incarnation = Math.min(incarnation, wordMax);
  queueBroadcast(state, record.name, aliveMessage(record, addressBytes(record.address)));
}

function aliveMessage({ name, port, meta, vsn, incarnation }: MemberRecord, addr: Uint8Array): Message {
  return { type: 'alive', incarnation, node: name, addr, port, meta, vsn };
}

/** The versions of the local member are compatible. Others are compared with all known members, so that no record blocks push/pull. */
function isCompatible(state: SwimState, name: string, vsn: Vsn): boolean {
  if (!isValidVsn(vsn)) return false;
  if (sameBytes(vsn, state.self.vsn)) return true;
  const others = state.list
    .filter((record) => record.name !== name)
    .map((record) => ({ vsn: record.vsn, isAlive: record.state === 'alive' }));
  return versionsOverlap([...others, { vsn, isAlive: true }]);
}

/** Whether the versions are six bytes with a valid protocol range. */
export function isValidVsn(vsn: Vsn): boolean {
  const [min = 0, max = 0] = vsn;
  return vsn.length === 6 && min > 0 && max > 0 && min <= max;
}

/**
 * Whether all records are compatible: the current version of each member, alive or not, is in the range that all alive members
 * support. This applies to the protocol and to the application. One incompatible record blocks every push/pull of a cluster.
 */
export function versionsOverlap(records: readonly { readonly vsn: Vsn; readonly isAlive: boolean }[]): boolean {
  return [0, 3].every((offset) => {
    let [lowest, highest] = [0, 255];
    for (const { vsn, isAlive } of records) {
      if (!isAlive) continue;
      lowest = Math.max(lowest, vsn[offset] ?? 0);
      highest = Math.min(highest, vsn[offset + 1] ?? 0);
    }
    return records.every(({ vsn }) => {
      const current = vsn[offset + 2] ?? 0;
      return lowest <= current && current <= highest;
    });
  });
}

function sameBytes(one: Uint8Array, other: Uint8Array): boolean {
  // Most records share one array, so the first comparison is usually enough.
  return one === other || (one.length === other.length && one.every((byte, index) => byte === other[index]));
}
