/**
 * Broadcasts membership updates: in their own packets, several times a second to a few random members, and piggybacked on probes and
 * acknowledgements. An application message is sent to one member, and the protocol transports it unread:
 *
 *     application message   transport                   delivery
 *     best effort           one datagram                at most once
 *     reliable              its own TCP stream          once, or the transport counts a failure
 *     answer                that of the message         as above; see `answerUser`
 */
import { encode, type Message } from '../wire/messages.ts';
import type { Address } from './address.ts';
import { enqueue, takeBroadcasts } from './broadcast-queue.ts';
import { type Input, packetBudget, partBytes, type Sender } from './swim-interface.ts';
import { emit, isOwnName, type MemberRecord, protocolMax, reject, type SwimState, selectMembers } from './swim-state.ts';
import { retransmitLimit } from './timing.ts';

function sizeOf(message: Message): number {
  return encode(message).length;
}

/** Queues a membership update, replacing an older one about the same member. */
export function queueBroadcast(state: SwimState, name: string, message: Message): void {
  const broadcast = { name, message, bytes: sizeOf(message) };
  for (let dropped = enqueue(state.membership, broadcast, state.settings.limits.broadcasts); dropped > 0; dropped--)
    reject(state, 'queue-full');
}

/** Broadcasts that fit into `budget` bytes. */
function takePiggyback(state: SwimState, budget: number): readonly Message[] {
  if (state.membership.byName.size === 0) return [];
  const limit = retransmitLimit(state.settings.timing.retransmitMult, state.list.length);
  return takeBroadcasts(state.membership, budget, partBytes, limit);
}

/** Sends one packet, with piggybacked broadcasts in the remaining space. */
export function sendPacket(state: SwimState, to: Address, messages: readonly Message[], crc = false): void {
  const left = messages.reduce((rest, message) => rest - sizeOf(message) - partBytes, packetBudget);
  emit(state, { type: 'send', to: { address: to.address, port: to.port }, messages: [...messages, ...takePiggyback(state, left)], crc });
}

/** Whether a member receives broadcasts: alive and suspect ones, and recently dead ones, so that they can refute. */
function receivesGossip(state: SwimState, record: MemberRecord, now: number): boolean {
  if (record.state === 'alive' || record.state === 'suspect') return true;
  return record.state === 'dead' && now - record.since <= state.settings.timing.gossipToDeadMs;
}

/** One gossip round: sends pending broadcasts to each selected member, until the queue is empty. */
export function gossip(state: SwimState, now: number): void {
  if (state.membership.byName.size === 0) return;
  const targets = selectMembers(state, state.settings.timing.gossipNodes, (record) => receivesGossip(state, record, now));
  for (const record of targets) {
    const messages = takePiggyback(state, packetBudget);
    if (messages.length === 0) return;
    const to = { address: record.address, port: record.port };
    emit(state, { type: 'send', to, messages, crc: protocolMax(record) >= 5 });
  }
}

/** Sends an application message to one member, by name or address. `answered`: the receiver may answer on the same stream. */
export function sendUser(state: SwimState, { to, bytes, reliable, answered = false }: Input & { type: 'sendUser' }, now: number) {
  const record = typeof to === 'string' ? state.records.get(to) : undefined;
  const target = typeof to === 'string' ? record : to;
  if (target === undefined || (record !== undefined && isOwnName(state, record.name))) return reject(state, 'unknown-member');
  const address = { address: target.address, port: target.port };
  const { limits, timing } = state.settings;
  if (bytes.length > (reliable ? limits.reliableBytes : limits.userBytes)) return reject(state, 'message-too-large');
  if (!reliable) {
    const crc = record !== undefined && protocolMax(record) >= 5;
    return emit(state, { type: 'send', to: address, messages: [{ type: 'user', bytes }], crc });
  }
  const deadline = now + timing.tcpTimeoutMs;
  emit(state, { type: 'open', stream: ++state.stream, to: address, message: { type: 'user', bytes }, deadline, expectsReply: answered });
}

/**
 * Answers an application message, whatever address the gossip has for its sender:
 *
 *     received over     answer               sent
 *     TCP               any                  on the same stream, if its sender waits for it
 *     UDP               fits a datagram      over UDP to its source
 *     UDP               larger               over TCP to its source
 */
export function answerUser(state: SwimState, { to, bytes }: Input & { type: 'answerUser' }, now: number) {
  if (to.stream !== undefined) return emit(state, { type: 'reply', stream: to.stream, message: { type: 'user', bytes } });
  sendUser(state, { type: 'sendUser', to, bytes, reliable: bytes.length > state.settings.limits.userBytes }, now);
}

/** Passes a received application message on. */
export function deliverUser(state: SwimState, bytes: Uint8Array, from: Sender): void {
  if (bytes.length > 0) emit(state, { type: 'user', bytes, from });
}
