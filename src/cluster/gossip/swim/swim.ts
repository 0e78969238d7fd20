/**
 * Membership and failure detection: SWIM with Lifeguard, compatible with memberlist, as a state machine without I/O, clock or
 * random source. It takes one input at a time and returns outputs; the same inputs, times and random values give the same
 * outputs, byte for byte. This file dispatches inputs and timers to the rules in the other files of this folder.
 */
import { assertNever } from '../../../base/assert-never.ts';
import type { Message } from '../wire/messages.ts';
import type { Address } from './address.ts';
import { answerUser, deliverUser, gossip, sendUser } from './broadcast.ts';
import { emptyQueue } from './broadcast-queue.ts';
import { announceSelf, applyAlive, applyDead, applySuspect, expireSuspicions, extendSuspicion } from './member-status.ts';
import {
  acknowledgeTcpProbe,
  answerPing,
  continueProbe,
  expireRelays,
  handleSendFailure,
  probeNext,
  receiveAck,
  receiveNack,
  relayPing,
} from './probe.ts';
import {
  answerPushPull,
  authenticateMember,
  expirePushPulls,
  failPushPull,
  join,
  receivePushPull,
  rejoinFailed,
  startPeriodicPushPull,
} from './push-pull.ts';
import {
  type Input,
  ownVsn,
  type SelfDescription,
  type Swim,
  type SwimCounters,
  type SwimSettings,
  swimLimits,
  swimRejections,
} from './swim-interface.ts';
import { emit, insertMember, isOwnName, memberOf, reject, type SwimState, selfRecord } from './swim-state.ts';
import { scaledPushPullMs, type Timing } from './timing.ts';

/** Default settings: reconnects to failed members every 30 s for one day. */
export function swimSettings(timing: Timing): SwimSettings {
  return { timing, limits: swimLimits, deadReclaimMs: 30_000, rejoinIntervalMs: 30_000, rejoinForMs: 86_400_000 };
}

/** Creates a member without peers. `random` returns numbers from 0 up to, not including, 1. Throws if the address is invalid. */
export function createSwim(settings: SwimSettings, self: SelfDescription, random: () => number, now: number): Swim {
  const state = initialState(settings, { ...self, vsn: self.vsn ?? ownVsn }, random, now);
  return {
    step(input, at) {
      if (state.gossipAt <= at && !hasGossip(state)) state.gossipAt = nextInterval(state.gossipAt, gossipIntervalMs(state), at);
      apply(state, input, at);
      completeLeaveIfSent(state);
      const { outputs } = state;
      state.outputs = [];
      return outputs;
    },
    nextDeadline: () => nextDeadline(state),
    members: () => [...state.records.values()].map(memberOf).sort((one, other) => (one.name < other.name ? -1 : 1)),
    awareness: () => state.awareness,
    queueLength: () => state.membership.byName.size,
    counters: () => ({ ...state.counters, rejected: { ...state.counters.rejected } }),
  };
}

function initialState(settings: SwimSettings, self: SwimState['self'], random: () => number, now: number): SwimState {
  const randomStart = (intervalMs: number) => (intervalMs > 0 ? now + Math.floor(random() * intervalMs) : Infinity);
  const state: SwimState = {
    settings,
    self,
    random,
    records: new Map(),
    list: [],
    authenticated: new Map(),
    unauthenticated: new Map(),
    probeIndex: 0,
    sequence: 0,
    stream: 0,
    awareness: 0,
    membership: emptyQueue(),
    suspects: new Set(),
    suspicionsEndAt: Infinity,
    probe: undefined,
    relays: new Map(),
    exchanges: new Map(),
    joins: new Set(),
    failedMembers: new Map(),
    joinAddresses: new Map(),
    leaving: undefined,
    // Random start times, so that members that start together are not synchronized.
    probeAt: randomStart(settings.timing.probeIntervalMs),
    gossipAt: randomStart(settings.timing.gossipIntervalMs),
    pushPullAt: randomStart(settings.timing.pushPullIntervalMs),
    rejoinAt: randomStart(settings.rejoinIntervalMs),
    counters: zeroCounters(),
    outputs: [],
  };
  const { name, address, port, meta, vsn } = self;
  insertMember(state, { name, address, port, meta, vsn, incarnation: 0, state: 'alive', since: now, suspicion: undefined }, now);
  announceSelf(state, 1);
  return state;
}

function zeroCounters(): SwimCounters {
  const rejected = Object.fromEntries(swimRejections.map((reason) => [reason, 0])) as SwimCounters['rejected'];
  return {
    probes: 0,
    probesFailed: 0,
    suspicions: 0,
    refutes: 0,
    stalls: 0,
    rejected,
  };
}

function apply(state: SwimState, input: Input, now: number) {
  switch (input.type) {
    case 'tick':
      return tick(state, now);
    case 'datagram':
      for (const message of input.messages) receiveMessage(state, message, input.from, now);
      return;
    case 'sendFailed':
      return handleSendFailure(state, input.to, input.remote);
    case 'request':
      return receiveRequest(state, input.stream, input.message, input.from, now);
    case 'response':
      if (!acknowledgeTcpProbe(state, input.stream, input.message)) receivePushPull(state, input.stream, input.message, now);
      return;
    case 'streamFailed':
      return failPushPull(state, input.stream, input.reason, now);
    case 'join':
      return join(state, input.addresses, input.remember, now);
    case 'leave':
      return leave(state, input.timeoutMs, now);
    case 'advertise':
      return advertise(state, input.address);
    case 'sendUser':
      return sendUser(state, input, now);
    case 'answerUser':
      return answerUser(state, input, now);
    case 'authenticated':
      return authenticateMember(state, input.name, input.address, now);
    default:
      return assertNever(input);
  }
}

/** One message of a datagram. */
function receiveMessage(state: SwimState, message: Message, from: Address, now: number) {
  switch (message.type) {
    case 'ping':
      return answerPing(state, message, from);
    case 'indirectPing':
      return relayPing(state, message, from, now);
    case 'ack':
      return receiveAck(state, message.seqNo);
    case 'nack':
      return receiveNack(state, message.seqNo);
    case 'alive':
      return applyAlive(state, message.node, message, now);
    case 'suspect':
      return applySuspect(state, { name: message.node, incarnation: message.incarnation, from: message.from }, now);
    case 'dead':
      return applyDead(state, { name: message.node, incarnation: message.incarnation, from: message.from }, now);
    case 'user':
      return deliverUser(state, message.bytes, from);
    case 'pushPull':
    case 'err':
      return reject(state, 'misplaced-message');
    default:
      return assertNever(message);
  }
}

/** First message of a stream: a push/pull, a ping or an application message. Others are rejected, and the stream is closed. */
function receiveRequest(state: SwimState, stream: number, message: Message, from: Address, now: number) {
  if (message.type === 'pushPull') return answerPushPull(state, stream, message, now);
  if (message.type === 'ping' && (message.node === '' || isOwnName(state, message.node))) {
    return emit(state, { type: 'reply', stream, message: { type: 'ack', seqNo: message.seqNo, payload: new Uint8Array() } });
  }
  // The stream stays open for an answer.
  if (message.type === 'user') return deliverUser(state, message.bytes, { ...from, stream });
  reject(state, message.type === 'ping' ? 'not-for-us' : 'misplaced-message');
  emit(state, { type: 'close', stream });
}

const gossipIntervalMs = (state: SwimState) => state.settings.timing.gossipIntervalMs;

/** A member without others keeps its broadcasts until one joins, and needs no timer for them. */
const hasGossip = (state: SwimState): boolean => state.membership.byName.size > 0 && state.list.length > 1;

/** Next time after `now` of a timer with this interval; missed intervals are skipped. */
function nextInterval(at: number, intervalMs: number, now: number): number {
  return at + intervalMs * (Math.floor((now - at) / intervalMs) + 1);
}

function tick(state: SwimState, now: number): void {
  const { timing, rejoinIntervalMs } = state.settings;
  compensateStall(state, now);
  continueProbe(state, now);
  expireRelays(state, now);
  expireSuspicions(state, now);
  expirePushPulls(state, now);
  expireLeave(state, now);
  if (state.probeAt <= now) {
    state.probeAt = nextInterval(state.probeAt, timing.probeIntervalMs, now);
    probeNext(state, now);
  }
  if (state.gossipAt <= now) {
    state.gossipAt = nextInterval(state.gossipAt, timing.gossipIntervalMs, now);
    gossip(state, now);
  }
  if (state.pushPullAt <= now) {
    state.pushPullAt = nextInterval(state.pushPullAt, scaledPushPullMs(timing.pushPullIntervalMs, state.list.length), now);
    startPeriodicPushPull(state, now);
  }
  if (state.rejoinAt <= now) {
    state.rejoinAt = nextInterval(state.rejoinAt, rejoinIntervalMs, now);
    rejoinFailed(state, now);
  }
}

/**
 * A tick that is later than the answer timeout means that this process was stalled and received nothing. Deadlines of other
 * members are extended by the same time.
 */
function compensateStall(state: SwimState, now: number): void {
  const lateMs = now - nextDeadline(state);
  if (lateMs <= state.settings.timing.probeTimeoutMs) return;
  state.counters.stalls++;
  if (state.probe !== undefined) {
    state.probe.deadline += lateMs;
    if (state.probe.indirectAt !== undefined) state.probe.indirectAt += lateMs;
  }
  // A relay whose own deadline was the missed one must not expire in this tick, because its acknowledgement may be in the socket buffer.
  for (const relay of state.relays.values()) relay.deadline = Math.max(relay.deadline + lateMs, now + 1);
  for (const { suspicion } of state.suspects) if (suspicion !== undefined) extendSuspicion(suspicion, lateMs);
}

function nextDeadline(state: SwimState): number {
  const { probe, leaving } = state;
  let at = Math.min(state.probeAt, state.pushPullAt, state.rejoinAt, state.suspicionsEndAt);
  if (hasGossip(state)) at = Math.min(at, state.gossipAt);
  if (probe !== undefined) at = Math.min(at, probe.indirectAt ?? probe.deadline, probe.deadline);
  if (leaving !== undefined && !leaving.done) at = Math.min(at, leaving.deadline);
  // All relays have the same timeout, and so do all push/pulls, so the oldest one expires first.
  for (const relay of state.relays.values()) {
    at = Math.min(at, relay.deadline);
    break;
  }
  for (const exchange of state.exchanges.values()) {
    at = Math.min(at, exchange.deadline);
    break;
  }
  return at;
}

/** Members that have the earlier address keep it until it fails, as after a restart at another address. Ignored while leaving. */
function advertise(state: SwimState, address: string): void {
  if (state.leaving !== undefined || address === state.self.address) return;
  state.self = { ...state.self, address };
  const self = selfRecord(state);
  self.address = address;
  announceSelf(state, self.incarnation + 1);
}

/** Broadcasts a dead message about the local member, which other members process as a leave. */
function leave(state: SwimState, timeoutMs: number, now: number): void {
  if (state.leaving !== undefined) return;
  state.leaving = { deadline: now + timeoutMs, done: false };
  const { name, incarnation } = selfRecord(state);
  applyDead(state, { name, incarnation, from: name }, now);
}

function completeLeave(state: SwimState, complete: boolean): void {
  if (state.leaving === undefined || state.leaving.done) return;
  state.leaving.done = true;
  emit(state, { type: 'left', complete });
}

/** Reports a leave when its broadcast reached the retransmit limit, or at once if there are no other members. */
function completeLeaveIfSent(state: SwimState): void {
  if (state.leaving === undefined) return;
  const isAlone = !state.list.some((record) => !isOwnName(state, record.name) && (record.state === 'alive' || record.state === 'suspect'));
  // The queue holds at most one broadcast about the local member, the newest.
  if (isAlone || !state.membership.byName.has(state.self.name)) completeLeave(state, true);
}

function expireLeave(state: SwimState, now: number): void {
  if (state.leaving !== undefined && state.leaving.deadline <= now) completeLeave(state, false);
}
