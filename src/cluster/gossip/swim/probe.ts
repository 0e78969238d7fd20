/**
 * Failure detector. It probes one member at a time: directly, then through other members and over TCP, so that one bad network
 * path does not cause a failure. A member that does not respond is suspected, and has time to refute. This file also answers the
 * probes of other members and relays their indirect pings; their senders do not have to be known members.
 *
 *     0 ms                 ping                                       with a suspect message, if the target is suspected
 *     probeTimeoutMs       indirect pings, and a ping over TCP
 *     probeIntervalMs      suspect, unless an acknowledgement came    longer if the local member has a bad health score
 */
import type { IndirectPing, Message, Ping } from '../wire/messages.ts';
import { type Address, addressBytes, addressOfBytes, sameAddress } from './address.ts';
import { sendPacket } from './broadcast.ts';
import { applySuspect } from './member-status.ts';
import {
  changeAwareness,
  emit,
  isOwnName,
  type MemberRecord,
  nextSequence,
  type Probe,
  protocolMax,
  reject,
  removeMembers,
  type SwimState,
  selectMembers,
  shuffle,
} from './swim-state.ts';

/** Address of the requester, so that the response arrives even if the source address is translated. */
function probeSource(state: SwimState): { sourceAddr: Uint8Array; sourcePort: number; sourceNode: string } {
  return { sourceAddr: addressBytes(state.self.address), sourcePort: state.self.port, sourceNode: state.self.name };
}

/** Starts the next probe. One call checks each member at most once; without a member to probe, nothing happens. */
export function probeNext(state: SwimState, now: number) {
  // Intervals that pass during a probe are skipped.
  if (state.probe !== undefined) return;
  for (let checked = 0; checked < state.list.length; checked++) {
    if (state.probeIndex >= state.list.length) {
      startProbeRound(state, now);
      continue;
    }
    const record = state.list[state.probeIndex++] as MemberRecord;
    if (isOwnName(state, record.name) || record.state === 'dead' || record.state === 'left') continue;
    return startProbe(state, record, now);
  }
}

/**
 * Removes members that were dead or left for longer than the retention time, and shuffles the rest, so that each member is
 * probed once per round in an unpredictable order.
 */
function startProbeRound(state: SwimState, now: number): void {
  const isExpired = (record: MemberRecord) =>
    (record.state === 'dead' || record.state === 'left') &&
    !isOwnName(state, record.name) &&
    now - record.since > state.settings.timing.gossipToDeadMs;
  removeMembers(state, new Set(state.list.filter(isExpired)));
  shuffle(state, state.list);
  state.probeIndex = 0;
}

function startProbe(state: SwimState, target: MemberRecord, now: number) {
  const { timing } = state.settings;
  const sequence = nextSequence(state);
  state.probe = {
    target,
    incarnation: target.incarnation,
    sequence,
    indirectAt: now + timing.probeTimeoutMs,
    deadline: now + timing.probeIntervalMs * (state.awareness + 1),
    expectedNacks: 0,
    receivedNacks: 0,
    stream: undefined,
    acknowledgedByTcp: false,
  };
  state.counters.probes++;
  const ping: Message = { type: 'ping', seqNo: sequence, node: target.name, ...probeSource(state) };
  if (target.state === 'alive') return sendPacket(state, target, [ping]);
  const suspect: Message = { type: 'suspect', incarnation: target.incarnation, node: target.name, from: state.self.name };
  sendPacket(state, target, [ping, suspect], protocolMax(target) >= 5);
}

/** Processes the deadlines of the current probe. */
export function continueProbe(state: SwimState, now: number): void {
  const { probe } = state;
  if (probe === undefined) return;
  if (probe.indirectAt !== undefined && probe.indirectAt <= now) sendIndirectPings(state, probe);
  if (probe.deadline <= now) expireProbe(state, probe, now);
}

/** Sends indirect pings to some alive members, and a TCP ping to the target. */
function sendIndirectPings(state: SwimState, probe: Probe): void {
  const { target, sequence } = probe;
  const { timing } = state.settings;
  probe.indirectAt = undefined;
  const relays = selectMembers(state, timing.indirectChecks, (record) => record.state === 'alive' && record !== target);
  const request = { target: addressBytes(target.address), port: target.port, node: target.name };
  for (const relay of relays) {
    const nack = protocolMax(relay) >= 4;
    if (nack) probe.expectedNacks++;
    sendPacket(state, relay, [{ type: 'indirectPing', seqNo: sequence, ...request, nack, ...probeSource(state) }]);
  }
  if (!timing.tcpPings || protocolMax(target) < 3) return;
  probe.stream = ++state.stream;
  const message: Message = { type: 'ping', seqNo: sequence, node: target.name, ...probeSource(state) };
  const to = { address: target.address, port: target.port };
  emit(state, { type: 'open', stream: probe.stream, to, message, deadline: probe.deadline, expectsReply: true });
}

function expireProbe(state: SwimState, probe: Probe, now: number) {
  if (probe.acknowledgedByTcp) return completeProbe(state);
  state.probe = undefined;
  state.counters.probesFailed++;
  changeAwareness(state, failureScore(probe.expectedNacks, probe.receivedNacks));
  // The incarnation at the start of the probe: a member that refuted since then is alive.
  applySuspect(state, { name: probe.target.name, incarnation: probe.incarnation, from: state.self.name }, now);
}

/** Score of a failed probe. A nack shows that the relay was reached, so the local network path works. */
export function failureScore(expectedNacks: number, receivedNacks: number): number {
  return expectedNacks > 0 ? Math.max(0, expectedNacks - receivedNacks) : 1;
}

function completeProbe(state: SwimState): void {
  state.probe = undefined;
  changeAwareness(state, -1);
}

/** An acknowledgement belongs to the current probe or to a relayed ping; any other is too late. */
export function receiveAck(state: SwimState, sequence: number) {
  if (state.probe?.sequence === sequence) return completeProbe(state);
  const relay = state.relays.get(sequence);
  if (relay === undefined) return reject(state, 'unknown-acknowledgement');
  state.relays.delete(sequence);
  sendPacket(state, relay.requester, [{ type: 'ack', seqNo: relay.sequence, payload: new Uint8Array() }]);
}

export function receiveNack(state: SwimState, sequence: number): void {
  if (state.probe?.sequence === sequence) state.probe.receivedNacks++;
  else reject(state, 'unknown-acknowledgement');
}

/**
 * Processes the reply to a TCP ping; returns false if the stream is another one. It counts only at the deadline, because an
 * acknowledgement over UDP may still arrive, which shows that UDP works.
 */
export function acknowledgeTcpProbe(state: SwimState, stream: number, message: Message): boolean {
  if (state.probe === undefined || state.probe.stream !== stream) return false;
  state.probe.acknowledgedByTcp = message.type === 'ack' && message.seqNo === state.probe.sequence;
  return true;
}

/**
 * A datagram was not sent:
 *
 *     cause                         current probe of that address
 *     network or receiver           sends indirect pings now
 *     local error                   is cancelled: it does not show a remote failure
 */
export function handleSendFailure(state: SwimState, to: Address, remote: boolean): void {
  const { probe } = state;
  if (probe?.indirectAt === undefined || !sameAddress(probe.target, to)) return;
  if (remote) sendIndirectPings(state, probe);
  else state.probe = undefined;
}

/** Reply address: the address given in the message, else the source address of the datagram. */
function replyAddress({ sourceAddr, sourcePort }: Ping | IndirectPing, from: Address): Address {
  const address = sourceAddr === undefined ? undefined : addressOfBytes(sourceAddr);
  return address === undefined || sourcePort === undefined || sourcePort === 0 ? from : { address, port: sourcePort };
}

export function answerPing(state: SwimState, ping: Ping, from: Address) {
  if (ping.node !== '' && !isOwnName(state, ping.node)) return reject(state, 'not-for-us');
  sendPacket(state, replyAddress(ping, from), [{ type: 'ack', seqNo: ping.seqNo, payload: new Uint8Array() }]);
}

/** Pings the target for another member, and stores the requester until the acknowledgement arrives or the timeout expires. */
export function relayPing(state: SwimState, request: IndirectPing, from: Address, now: number) {
  const address = addressOfBytes(request.target);
  if (address === undefined) return reject(state, 'misplaced-message');
  if (state.relays.size >= state.settings.limits.relays) return reject(state, 'too-many-relays');
  const sequence = nextSequence(state);
  state.relays.set(sequence, {
    requester: replyAddress(request, from),
    sequence: request.seqNo,
    wantsNack: request.nack,
    deadline: now + state.settings.timing.probeTimeoutMs,
  });
  const to = { address, port: request.port === 0 ? state.self.port : request.port };
  sendPacket(state, to, [{ type: 'ping', seqNo: sequence, node: request.node, ...probeSource(state) }]);
}

/** Sends a nack to the requesters of expired indirect pings. */
export function expireRelays(state: SwimState, now: number): void {
  for (const [sequence, relay] of state.relays) {
    if (relay.deadline > now) continue;
    state.relays.delete(sequence);
    if (relay.wantsNack) sendPacket(state, relay.requester, [{ type: 'nack', seqNo: relay.sequence }]);
  }
}
