/**
 * Push/pull: two members exchange their complete member lists over a stream. It is used to join a cluster, to recover missed
 * broadcasts and to merge a cluster after a partition. Received records follow the same rules as broadcasts; a remote report of
 * a dead member only starts a suspicion, so that the member can refute it.
 */

import type { Message, NodeRecord, PushPull } from '../wire/messages.ts';
import { type Address, addressBytes, sameAddress } from './address.ts';
import { applyAlive, applyDead, applySuspect, isValidVsn, versionsOverlap } from './member-status.ts';
import type { JoinResult } from './swim-interface.ts';
import {
  emit,
  emitChange,
  type JoinBatch,
  type PushPullExchange,
  randomBelow,
  reject,
  type SwimState,
  selectMembers,
} from './swim-state.ts';

/** All members in any state, including the local one. */
function localState(state: SwimState, join: boolean): Message {
  const nodes = state.list.map(({ name, address, port, meta, vsn, incarnation, state: nodeState }) => {
    return { name, addr: addressBytes(address), port, meta, vsn, incarnation, state: nodeState };
  });
  return { type: 'pushPull', join, nodes, userState: new Uint8Array() };
}

/** The reply is sent before the request is applied, so that it contains the state before the request. */
export function answerPushPull(state: SwimState, stream: number, request: PushPull, now: number): void {
  emit(state, { type: 'reply', stream, message: localState(state, request.join) });
  mergeState(state, request, now);
}

/**
 * Applies the records of a remote member. Returns the reason if all were rejected.
 *
 *     record                    action
 *     with invalid versions     reject, so that it does not spread
 *     alive                     apply as an alive message
 *     left                      apply as a dead message from the member itself
 *     suspect or dead           apply as a suspect message from the local member
 *
 * Only other programs send application state, which is ignored.
 */
function mergeState(state: SwimState, { nodes }: PushPull, now: number): string | undefined {
  const valid = nodes.filter(({ vsn }) => isValidVsn(vsn));
  for (let invalid = nodes.length - valid.length; invalid > 0; invalid--) reject(state, 'incompatible-version');
  const versions = [...valid, ...state.list].map(({ vsn, state: nodeState }) => ({ vsn, isAlive: nodeState === 'alive' }));
  if (!versionsOverlap(versions)) {
    reject(state, 'version-clash');
    return 'incompatible protocol versions; run the same version on all members';
  }
  for (const node of valid) mergeRecord(state, node, now);
  return undefined;
}

function mergeRecord(state: SwimState, node: NodeRecord, now: number): void {
  const { name, incarnation } = node;
  if (node.state === 'alive') applyAlive(state, name, node, now);
  else if (node.state === 'left') applyDead(state, { name, incarnation, from: name }, now);
  else applySuspect(state, { name, incarnation, from: state.self.name }, now);
}

function startPushPull(state: SwimState, to: Address, join: PushPullExchange['join'], now: number): void {
  const stream = ++state.stream;
  const deadline = now + state.settings.timing.tcpTimeoutMs;
  state.exchanges.set(stream, { to, deadline, join });
  emit(state, { type: 'open', stream, to, message: localState(state, join !== undefined), deadline, expectsReply: true });
}

function hasCapacity(state: SwimState): boolean {
  return state.exchanges.size < state.settings.limits.exchanges;
}

/** One push/pull with a random member. */
export function startPeriodicPushPull(state: SwimState, now: number): void {
  const [member] = selectMembers(state, 1, (record) => record.state === 'alive');
  if (member !== undefined && hasCapacity(state)) startPushPull(state, { address: member.address, port: member.port }, undefined, now);
}

/**
 * Reconnects to absent members, so that a cluster recovers from partitions of any length. Each call selects at random:
 *
 *     candidates                                    selected
 *     join addresses at which no member is alive    one
 *     failed members                                one, with the probability `failed / alive`, so that the members of a large
 *                                                   cluster do not all connect to the same one
 */
export function rejoinFailed(state: SwimState, now: number): void {
  for (const [name, { since }] of state.failedMembers) if (now - since > state.settings.rejoinForMs) state.failedMembers.delete(name);
  const alive = state.list.filter((record) => record.state === 'alive');
  const absent = [...state.joinAddresses.values()].filter((address) => !alive.some((record) => sameAddress(record, address)));
  const failed = [...state.failedMembers.values()];
  const configured = absent[randomBelow(state, absent.length)];
  const lost = state.random() < failed.length / alive.length ? failed[randomBelow(state, failed.length)] : undefined;
  for (const target of [configured, lost]) {
    if (target === undefined || !hasCapacity(state)) continue;
    startPushPull(state, { address: target.address, port: target.port }, undefined, now);
  }
}

/**
 * Stores the address at which the application authenticated a member, which replaces any other address of that name. If the
 * member is absent, a push/pull adds it.
 */
export function authenticateMember(state: SwimState, name: string, address: Address, now: number): void {
  if (name === state.self.name) return;
  state.authenticated.delete(name);
  state.authenticated.set(name, address);
  const [oldest] = state.authenticated.keys();
  if (state.authenticated.size > state.settings.limits.members && oldest !== undefined) state.authenticated.delete(oldest);
  const record = state.records.get(name);
  if (record !== undefined) {
    state.unauthenticated.delete(record);
    if (!sameAddress(record, address)) emitChange(state, 'updated', Object.assign(record, address));
  }
  const isAbsent = record === undefined || record.state === 'dead' || record.state === 'left';
  if (isAbsent && hasCapacity(state)) startPushPull(state, address, undefined, now);
}

/** Starts a push/pull with each address, with limited concurrency. Reports the result when all are done. */
export function join(state: SwimState, addresses: readonly Address[], remember: boolean, now: number): void {
  if (remember) for (const address of addresses) state.joinAddresses.set(`${address.address} ${address.port}`, address);
  const batch: JoinBatch = { waiting: [...addresses], results: addresses.map(() => undefined) };
  state.joins.add(batch);
  startPendingJoins(state, now);
}

function startPendingJoins(state: SwimState, now: number): void {
  for (const batch of state.joins) {
    while (batch.waiting.length > 0 && hasCapacity(state)) {
      const index = batch.results.length - batch.waiting.length;
      const to = batch.waiting.shift() as Address;
      const failure = joinErrorOf(state, to);
      if (failure === undefined) startPushPull(state, to, { batch, index }, now);
      else batch.results[index] = { address: to, failure };
    }
    if (batch.results.includes(undefined)) continue;
    state.joins.delete(batch);
    emit(state, { type: 'joined', results: batch.results as readonly JoinResult[] });
  }
}

/** All members may have the same list of join addresses, which then contains their own address. */
function joinErrorOf(state: SwimState, to: Address): string | undefined {
  if (state.leaving !== undefined) return 'this member is leaving; restart it to join again';
  return sameAddress(state.self, to) ? 'this is the address of the local member; add the address of another member' : undefined;
}

/** Processes the reply on a stream: the remote member list, or an error. */
export function receivePushPull(state: SwimState, stream: number, message: Message, now: number) {
  const exchange = state.exchanges.get(stream);
  // The reply to a TCP ping is too late if the probe was acknowledged over UDP.
  if (exchange === undefined) return reject(state, message.type === 'ack' ? 'unknown-acknowledgement' : 'misplaced-message');
  finishPushPull(state, stream, exchange, failureOf(state, message, now), now);
}

function failureOf(state: SwimState, message: Message, now: number): string | undefined {
  if (message.type === 'pushPull') return mergeState(state, message, now);
  return message.type === 'err'
    ? `remote error: ${message.error}`
    : `unexpected response of type ${message.type}; check that the address is a gossip member`;
}

/** Handles a failed stream, which may belong to a push/pull. */
export function failPushPull(state: SwimState, stream: number, reason: string, now: number): void {
  const exchange = state.exchanges.get(stream);
  if (exchange !== undefined) finishPushPull(state, stream, exchange, reason, now);
}

function finishPushPull(
  state: SwimState,
  stream: number,
  { to, join: joining }: PushPullExchange,
  failure: string | undefined,
  now: number,
): void {
  state.exchanges.delete(stream);
  if (joining !== undefined) joining.batch.results[joining.index] = { address: to, failure };
  startPendingJoins(state, now);
}

/** Cancels expired push/pulls, in case the transport reported nothing. */
export function expirePushPulls(state: SwimState, now: number): void {
  for (const [stream, exchange] of state.exchanges) {
    if (exchange.deadline > now) continue;
    finishPushPull(state, stream, exchange, 'timed out; check that the member runs and that the firewall allows TCP', now);
  }
}
