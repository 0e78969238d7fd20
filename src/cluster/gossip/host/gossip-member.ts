/**
 * One running gossip member: the protocol of swim.ts on the sockets of transport.ts, with the system clock. It runs in a worker
 * thread or in the owner's thread; in both cases it receives commands and sends notifications as defined in gossip-commands.ts.
 */
import assert from 'node:assert/strict';
import { assertNever } from '../../../base/assert-never.ts';
import { type Clock, systemClock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Address } from '../swim/address.ts';
import { createSwim, swimSettings } from '../swim/swim.ts';
import type { Input, Member, MemberState, Output, Swim } from '../swim/swim-interface.ts';
import { openTransport, type Transport, type TransportEvents } from '../transport/transport.ts';
import { zeros } from '../transport/transport-limits.ts';
import type { KeyRing } from '../wire/key-ring.ts';
import { type Message, messageTypes } from '../wire/messages.ts';
import type { GossipCounters } from './gossip.ts';
import type { MemberCommand, MemberNotification, MemberRequest, MemberResponses, MemberSettings, Started } from './gossip-commands.ts';
import { changeKeys, type KeyTexts, keyViews, ringOf } from './gossip-keys.ts';
import { createInbox, type Inbox } from './inbox.ts';
import { createTimer, type Timer } from './timer.ts';
import { createUdpProbes, type UdpProbes } from './udp-probes.ts';

export interface GossipMember {
  readonly started: Started;
  execute(command: MemberCommand): void;
}

/** The parts that exist before the sockets are open. */
interface MemberParts {
  readonly settings: MemberSettings;
  readonly notify: (notification: MemberNotification) => void;
  readonly clock: Clock;
  readonly inbox: Inbox;
  readonly sent: Record<Message['type'], number>;
  readonly received: Record<Message['type'], number>;
  keys: KeyTexts;
  ring: KeyRing;
}

interface RunningMember extends MemberParts {
  readonly transport: Transport;
  readonly swim: Swim;
  readonly timer: Timer;
  readonly udpProbes: UdpProbes;
  /** Ids of pending requests. A join is identified by its first address object. */
  readonly joins: Map<Address, number>;
  readonly leaves: number[];
  /** Result of the leave; undefined: it has not left. */
  left: boolean | undefined;
  /** Addresses of all members; undefined: to be computed again. */
  memberAddresses: ReadonlySet<string> | undefined;
  isBatchScheduled: boolean;
  isClosed: boolean;
}

/** Throws a `ListenError` if a socket cannot be bound. `notify` is never called during `execute`. */
export async function startMember(
  host: Host,
  settings: MemberSettings,
  notify: (notification: MemberNotification) => void,
): Promise<GossipMember> {
  const parts: MemberParts = {
    settings,
    notify,
    clock: systemClock(host.time),
    keys: settings.keys,
    ring: ringOf(settings.keys),
    inbox: createInbox(settings.limits),
    sent: zeros(messageTypes),
    received: zeros(messageTypes),
  };
  // Messages that arrive before the protocol has started are dropped; their senders retry.
  let member: RunningMember | undefined;
  const transport = await openTransport(
    host,
    {
      bind: settings.bind,
      limits: settings.limits,
      streamTimeoutMs: settings.timing.tcpTimeoutMs,
      ring: () => (member ?? parts).ring,
      isMember: (address) => member !== undefined && isMemberAddress(member, address),
      now: parts.clock.now,
    },
    transportEvents(() => member),
  );
  const running = startProtocol(host, parts, transport);
  member = running;
  running.timer.set(running.swim.nextDeadline());
  const self = running.swim.members().find(({ name }) => name === settings.name);
  assert(self !== undefined, 'the member list contains the local member');
  const started = { advertised: { address: self.address, port: self.port }, port: transport.port, self: compact(self) };
  return { started, execute: (command) => executeCommand(running, command) };
}

function startProtocol(host: Host, parts: MemberParts, transport: Transport): RunningMember {
  const { settings, clock } = parts;
  const { name, meta, vsn, timing, rejoinIntervalMs, advertise } = settings;
  const self = { name, address: advertise.address, port: advertise.port === 0 ? transport.port : advertise.port, meta, vsn };
  const swim = createSwim({ ...swimSettings(timing), rejoinIntervalMs }, self, host.randomness.number, clock.now());
  const receivedCount = () => transport.counts.receivedDatagrams + transport.counts.receivedStreamBytes;
  const member: RunningMember = {
    ...parts,
    transport,
    swim,
    timer: createTimer(clock, receivedCount, () => step(member, { type: 'tick' })),
    joins: new Map(),
    leaves: [],
    left: undefined,
    udpProbes: createUdpProbes(clock, (message, to) => sendDatagram(member, { type: 'send', messages: [message], to, crc: false })),
    memberAddresses: undefined,
    isBatchScheduled: false,
    isClosed: false,
  };
  return member;
}

function transportEvents(current: () => RunningMember | undefined): TransportEvents {
  const withMember = (action: (member: RunningMember) => void) => {
    const member = current();
    if (member !== undefined) action(member);
  };
  return {
    received: (messages, from) =>
      withMember((member) => {
        for (const message of messages) member.received[message.type] += 1;
        const others = messages.filter((message) => message.type !== 'ack' || !member.udpProbes.acknowledged(message.seqNo));
        step(member, { type: 'datagram', messages: others, from });
      }),
    sendFailed: (to, remote) => withMember((member) => step(member, { type: 'sendFailed', to, remote })),
    request: (stream, message, from) =>
      withMember((member) => {
        countStreamMessage(member, message);
        step(member, { type: 'request', stream, message, from });
      }),
    response: (stream, message) =>
      withMember((member) => {
        countStreamMessage(member, message);
        step(member, { type: 'response', stream, message });
      }),
    failed: (stream, reason) => withMember((member) => step(member, { type: 'streamFailed', stream, reason })),
    broken: (error) =>
      withMember((member) => {
        if (!member.isClosed) void closeMember(member).then(() => member.notify({ type: 'broken', error }));
      }),
  };
}

function countStreamMessage({ received, transport }: RunningMember, message: Message): void {
  received[message.type] += 1;
  if (message.type === 'pushPull') transport.counts.rejected['bad-field'] += message.rejectedRecords ?? 0;
}

/** Applies one input, and executes the outputs in order. */
function step(member: RunningMember, input: Input): void {
  if (member.isClosed) return;
  for (const output of member.swim.step(input, member.clock.now())) executeOutput(member, output);
  member.timer.set(member.swim.nextDeadline());
}

function executeOutput(member: RunningMember, output: Output) {
  const { transport, sent, inbox } = member;
  switch (output.type) {
    case 'send':
      return sendDatagram(member, output);
    case 'open':
      sent[output.message.type] += 1;
      return transport.open({ ...output, timeoutMs: Math.max(0, output.deadline - member.clock.now()) });
    case 'reply':
      sent[output.message.type] += 1;
      return transport.reply(output.stream, output.message);
    case 'close':
      return transport.drop(output.stream);
    case 'member':
      member.memberAddresses = undefined;
      inbox.addUpdate({ change: output.change, member: compact(output.member) });
      return scheduleBatch(member);
    case 'user':
      if (!inbox.addMessage({ from: output.from, bytes: output.bytes })) transport.counts.dropped['inbox-full'] += 1;
      return scheduleBatch(member);
    case 'joined':
      return respondToJoin(member, output.results);
    case 'left':
      member.left = output.complete;
      for (const id of member.leaves.splice(0)) respond(member, id, 'leave', output.complete);
      return;
    default:
      return assertNever(output);
  }
}

function sendDatagram({ sent, transport }: RunningMember, { messages, to, crc }: Output & { type: 'send' }): void {
  for (const message of messages) sent[message.type] += 1;
  transport.send(messages, to, crc);
}

/** The results contain the same address objects as the join. */
function respondToJoin(member: RunningMember, results: MemberResponses['join']): void {
  const first = results[0]?.address;
  const id = first === undefined ? undefined : member.joins.get(first);
  assert(first !== undefined && id !== undefined, 'each join has one result');
  member.joins.delete(first);
  respond(member, id, 'join', results);
}

/** Executes a command of the owner. A closed member does not respond. */
function executeCommand(member: RunningMember, command: MemberCommand) {
  if (member.isClosed) return;
  switch (command.type) {
    case 'sendUser':
    case 'answerUser':
    case 'authenticated':
    case 'advertise':
      return step(member, command);
    case 'acknowledge':
      member.inbox.acknowledge();
      return scheduleBatch(member);
    default:
      return executeRequest(member, command, command.id);
  }
}

function executeRequest(member: RunningMember, request: MemberRequest, id: number) {
  switch (request.type) {
    case 'join': {
      // Copies, because each join is identified by its first address object.
      const addresses = request.addresses.map((address) => ({ ...address }));
      const [first] = addresses;
      if (first === undefined) return respond(member, id, 'join', []);
      member.joins.set(first, id);
      return step(member, { type: 'join', addresses, remember: request.remember });
    }
    case 'leave':
      if (member.left !== undefined) return respond(member, id, 'leave', member.left);
      member.leaves.push(id);
      return step(member, { type: 'leave', timeoutMs: request.timeoutMs });
    case 'listKeys':
      return respond(member, id, 'listKeys', keyViews(member.keys));
    case 'changeKeys': {
      const { texts, outcome } = changeKeys(member.keys, request.action, request.key);
      member.keys = texts;
      member.ring = ringOf(texts);
      return respond(member, id, 'changeKeys', outcome);
    }
    case 'counters':
      return respond(member, id, 'counters', countersOf(member));
    case 'probeUdp':
      return member.udpProbes.start(request.to, (isAnswered) => respond(member, id, 'probeUdp', isAnswered));
    case 'close':
      return void closeMember(member).then(() => respond(member, id, 'close', undefined));
    default:
      return assertNever(request);
  }
}

/** Deferred, so that the owner is never notified during its own call. */
function respond<Type extends MemberRequest['type']>(
  { notify }: MemberParts,
  id: number,
  _type: Type,
  response: MemberResponses[Type],
): void {
  setImmediate(notify, { type: 'done', id, response });
}

/** Delivers everything that arrives in this turn of the event loop as one batch. */
function scheduleBatch(member: RunningMember): void {
  if (member.isBatchScheduled) return;
  member.isBatchScheduled = true;
  setImmediate(() => {
    member.isBatchScheduled = false;
    const batch = member.isClosed ? undefined : member.inbox.takeBatch();
    if (batch !== undefined) member.notify({ type: 'batch', ...batch });
  });
}

function isMemberAddress(member: RunningMember, address: string): boolean {
  member.memberAddresses ??= new Set(member.swim.members().map((one) => one.address));
  return member.memberAddresses.has(address);
}

function countersOf({ sent, received, transport, swim }: RunningMember): GossipCounters {
  const members: Record<MemberState, number> = { alive: 0, suspect: 0, dead: 0, left: 0 };
  for (const member of swim.members()) members[member.state] += 1;
  return {
    sent: { ...sent },
    received: { ...received },
    rejected: { ...transport.counts.rejected },
    dropped: { ...transport.counts.dropped },
    swim: swim.counters(),
    members,
    queueLength: swim.queueLength(),
    awareness: swim.awareness(),
  };
}

async function closeMember(member: RunningMember): Promise<void> {
  if (member.isClosed) return;
  member.isClosed = true;
  member.timer.stop();
  member.udpProbes.stop();
  await member.transport.close();
}

/** Copies the bytes, because passing a view to another thread would copy its whole buffer. */
function compact(member: Member): Member {
  return { ...member, meta: new Uint8Array(member.meta), vsn: new Uint8Array(member.vsn) };
}
