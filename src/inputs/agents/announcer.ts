/**
 * Announces the peers of this overwatch to its agents, so that they report to new ones and leave removed ones. The list answers a
 * heartbeat, which works through NAT, and is repeated until the agent confirms it. The repetitions
 * become rare. A confirmation also names the gossip keys of the agent.
 */
import { createHash } from 'node:crypto';
import {
  checkReplay,
  encodeAuthenticated,
  isAuthentic,
  type Mark,
  type MessageMac,
  type MessageOf,
} from '../../cluster/identity/agent-messages.ts';
import { backoffMs } from '../../platform/backoff.ts';
import type { Clock } from '../../platform/clock.ts';
import type { AgentMessenger, Sender } from './agent-messenger.ts';
import type { CredentialSender } from './credential-sender.ts';
import { agentLimits } from './limits.ts';
import type { Session, Sessions } from './sessions.ts';

export type PeerList = Pick<MessageOf<'peers'>, 'members' | 'removed'>;

export interface Announcer {
  /** Sends a changed list to all agents. Nothing is announced before the first call. */
  announce(list: PeerList): void;
  /** For an authentic heartbeat. */
  receiveHeartbeat(message: MessageOf<'heartbeat'>, from: Sender, session: Session): void;
  receiveAck(decoded: { readonly message: MessageOf<'peers-ack'>; readonly mac: MessageMac | undefined }): void;
  /** Fingerprints, the primary key first; undefined: not reported. */
  gossipKeysOf(agent: string): readonly string[] | undefined;
  /** Asks for another confirmation, in case one was lost. */
  refresh(agent: string): void;
}

/** What this node has exchanged with an agent since its last enrollment. */
interface Delivery {
  readonly enrollment: Mark | undefined;
  heartbeat: { readonly mark: Mark; readonly from: Sender };
  ack?: MessageOf<'peers-ack'>;
  isConfirmed: boolean;
  attempts: number;
  dueAt: number;
}

export interface AnnouncerOptions {
  readonly clock: Clock;
  readonly overwatch: string;
  readonly sessions: Sessions;
  readonly messenger: AgentMessenger;
  readonly agents: () => Iterable<string>;
  /** Answers the heartbeats of an agent that has confirmed the list. */
  readonly credentials: Pick<CredentialSender, 'send'>;
}

const unsent = { isConfirmed: false, attempts: 0, dueAt: 0 };

export function createAnnouncer({ clock, overwatch, sessions, messenger, agents, credentials }: AnnouncerOptions): Announcer {
  const deliveries = new WeakMap<Session, Delivery>();
  let current: (PeerList & { readonly digest: string }) | undefined;

  function deliveryTo(agent: string): Delivery | undefined {
    const session = sessions.get(agent);
    return session && deliveries.get(session);
  }

  function send(agent: string, { key }: Session, delivery: Delivery): void {
    const { mark, from } = delivery.heartbeat;
    // Only some heartbeats over TCP wait for an answer, so each of them is answered.
    if (current === undefined || delivery.isConfirmed || (from.stream === undefined && delivery.dueAt > clock.now())) return;
    delivery.dueAt = clock.now() + backoffMs(agentLimits.announcementRetry, delivery.attempts++);
    messenger.announce(agent, from, 'peers', encodeAuthenticated({ type: 'peers', overwatch, ...mark, ...current }, key));
  }

  function refresh(agent: string): void {
    const session = sessions.get(agent);
    const delivery = session && deliveries.get(session);
    if (session !== undefined && delivery !== undefined) send(agent, session, Object.assign(delivery, unsent));
  }

  return {
    refresh,
    gossipKeysOf: (agent) => deliveryTo(agent)?.ack?.gossipKeys ?? undefined,
    announce(list) {
      const digest = createHash('sha256').update(JSON.stringify(list)).digest('hex').slice(0, 16);
      if (digest === current?.digest) return;
      current = { ...list, digest };
      for (const agent of agents()) refresh(agent);
    },
    receiveHeartbeat({ agent, boot, sequence, claims }, from, session) {
      // The stream of claims is reserved for their acknowledgement.
      if (current === undefined || (claims !== null && from.stream !== undefined)) return;
      const heartbeat = { mark: { boot, sequence }, from };
      const known = deliveries.get(session);
      const isKnown = known !== undefined && known.enrollment === session.enrollmentMark;
      const delivery = isKnown ? known : { enrollment: session.enrollmentMark, heartbeat, ...unsent };
      delivery.heartbeat = heartbeat;
      deliveries.set(session, delivery);
      if (delivery.isConfirmed) credentials.send(agent, session, heartbeat);
      else send(agent, session, delivery);
    },
    receiveAck(decoded) {
      const { message } = decoded;
      const session = sessions.get(message.agent);
      const delivery = deliveryTo(message.agent);
      if (session === undefined || delivery === undefined || !isAuthentic(decoded, session.key)) return;
      // It may overtake a heartbeat, so it is ordered among the confirmations only.
      if (checkReplay(delivery.ack ?? delivery.enrollment, message) !== 'newer') return;
      delivery.ack = message;
      delivery.isConfirmed = message.digest === current?.digest;
      // A stream has had its one answer.
      if (delivery.isConfirmed && delivery.heartbeat.from.stream === undefined)
        credentials.send(message.agent, session, delivery.heartbeat);
    },
  };
}
