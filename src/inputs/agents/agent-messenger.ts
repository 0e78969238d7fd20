/**
 * Sends messages to agents. Answers go to the source of the message, because any holder of the gossip key can claim the name of
 * an agent in the gossip. Only the challenge of an enrollment can go to the claimed address, which proves that the agent has it.
 */
import { hostOf, joinHostPort } from '../../base/values/host-port.ts';
import type { Gossip, MemberUpdate, UserMessage } from '../../cluster/gossip/host/gossip.ts';
import type { Address } from '../../cluster/gossip/swim/address.ts';
import type { Member } from '../../cluster/gossip/swim/swim-interface.ts';
import { encodePlain, fitsDatagram, type MessageOf } from '../../cluster/identity/agent-messages.ts';
import { memberNameOf, readMetadata } from '../../cluster/identity/member-metadata.ts';
import { isReachable } from '../../projections/agents/agent-terms.ts';

/** The source of a message. */
export type Sender = UserMessage['from'];

export interface AgentMessenger {
  /** Answers a message on its stream, or over UDP. */
  answer(from: Sender, kind: 'accept' | 'ack' | 'latency-ack' | 'names-ack', bytes: Uint8Array): void;
  /** The same, without authentication. */
  answerPlain(from: Sender, message: MessageOf<'challenge'> | MessageOf<'reject'>): void;
  /** Answers a heartbeat; if the message is too long for a datagram, the gossip member receives it. */
  announce(agent: string, from: Sender, kind: 'peers' | 'credentials' | 'request-names', bytes: Uint8Array): void;
  /** Sends a message that answers none. A stream has one answer, which others need, so the gossip member receives it then. */
  notify(agent: string, from: Sender, kind: 'unserved' | 'checks', bytes: Uint8Array): void;
  /** Sends a message to the gossip member with the agent's name, over TCP. */
  sendToMember(agent: string, message: MessageOf<'challenge'> | MessageOf<'reject'>): void;
  /** The gossip address of the member with this name; undefined: none is alive. Not authenticated. */
  addressOf(agent: string): string | undefined;
  /**
   * Reports the gossip address of an agent that sent an authentic message. `pinned`: the address of its enrollment.
   *
   *     the member with its name                     reported
   *     is at the source or at the pinned address    the address of the member
   *     is elsewhere, or missing                     the source, if the message came over UDP
   */
  authenticated(agent: string, from: Sender, pinned: string): void;
  /** Whether the agent with this pinned address is a member now. */
  isConnected(agent: string, address: string): boolean;
  /** Of the member with its name. Not authenticated. */
  versionOf(agent: string): string | undefined;
  membersChanged(updates: readonly MemberUpdate[]): void;
  /** Clears all members after a failure of the gossip, until it reports them again. */
  clear(): void;
  readonly counts: ReadonlyMap<SentKind, number>;
}

/** Messages handed to the gossip, by kind; the gossip counts network results. */
export type SentKind =
  | 'challenge'
  | 'accept'
  | 'reject'
  | 'ack'
  | 'latency-ack'
  | 'names-ack'
  | 'peers'
  | 'unserved'
  | 'checks'
  | 'request-names'
  | 'credentials';

export function addressText({ address, port }: Address): string {
  return joinHostPort(address, port);
}

/** The source of a message. The port of a TCP connection is left out, because the agent does not listen on it. */
export function sourceText(from: Sender): string {
  return from.stream === undefined ? addressText(from) : from.address;
}

export function createAgentMessenger(gossip: () => Pick<Gossip, 'send' | 'answer' | 'authenticated'> | undefined): AgentMessenger {
  const byName = new Map<string, Member>();
  const namesAt = new Map<string, Set<string>>();
  const counts = new Map<SentKind, number>();
  /** The last reported address of each member. */
  const reported = new Map<string, string>();
  const isAlive = ({ state }: Member) => state === 'alive' || state === 'suspect';

  function remove(name: string): void {
    const known = byName.get(name);
    if (known === undefined) return;
    byName.delete(name);
    const address = addressText(known);
    const names = namesAt.get(address);
    names?.delete(name);
    if (names?.size === 0) namesAt.delete(address);
  }

  const aliveMember = (agent: string) => {
    const member = byName.get(memberNameOf(agent));
    return member !== undefined && isAlive(member) ? member : undefined;
  };
  const count = (kind: SentKind) => counts.set(kind, (counts.get(kind) ?? 0) + 1);
  const answer = (from: Sender, kind: SentKind, bytes: Uint8Array) => {
    count(kind);
    gossip()?.answer(from, bytes);
  };
  const sendToMember = (agent: string, kind: SentKind, bytes: Uint8Array) => {
    count(kind);
    gossip()?.send(memberNameOf(agent), bytes, { reliable: true });
  };
  const membersAt = (address: string) => [...(namesAt.get(address) ?? [])].map((name) => byName.get(name) as Member);

  return {
    answer,
    answerPlain: (from, message) => answer(from, message.type, encodePlain(message)),
    announce(agent, from, kind, bytes) {
      if (from.stream === undefined && !fitsDatagram(bytes)) return sendToMember(agent, kind, bytes);
      count(kind);
      gossip()?.answer(from, bytes);
    },
    notify: (agent, from, kind, bytes) => (from.stream === undefined ? answer(from, kind, bytes) : sendToMember(agent, kind, bytes)),
    versionOf(agent) {
      const member = aliveMember(agent);
      return member && readMetadata(member.meta)?.version;
    },
    sendToMember: (agent, message) => sendToMember(agent, message.type, encodePlain(message)),
    counts,
    addressOf(agent) {
      const member = aliveMember(agent);
      return member === undefined ? undefined : addressText(member);
    },
    authenticated(agent, from, pinned) {
      const member = aliveMember(agent);
      const isAuthentic = member !== undefined && (member.address === from.address || isAt(member, pinned));
      if (!isAuthentic && from.stream !== undefined) return;
      const address = isAuthentic ? member : from;
      const text = addressText(address);
      const name = memberNameOf(agent);
      if (reported.get(name) === text) return;
      reported.set(name, text);
      gossip()?.authenticated(name, { address: address.address, port: address.port });
    },
    isConnected(agent, address) {
      const member = aliveMember(agent);
      if (member !== undefined && (!isReachable(address) || isAt(member, address))) return true;
      return membersAt(address).some(isAlive);
    },
    clear() {
      byName.clear();
      namesAt.clear();
      reported.clear();
    },
    membersChanged(updates) {
      for (const { change, member } of updates) {
        if (change === 'conflict') continue;
        remove(member.name);
        if (change === 'removed') continue;
        byName.set(member.name, member);
        const address = addressText(member);
        namesAt.set(address, (namesAt.get(address) ?? new Set()).add(member.name));
      }
    },
  };
}

/** Whether the overwatch reached the agent on the host of this member. */
function isAt(member: Member, pinned: string): boolean {
  return isReachable(pinned) && hostOf(pinned) === member.address;
}
