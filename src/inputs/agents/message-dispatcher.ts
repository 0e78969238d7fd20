/**
 * Decodes and validates gossip messages and passes them to their handlers; invalid messages are counted by reason.
 * No message from a peer can cause an exception here (I9). Overwatches do not exchange messages with each other.
 * Messages are processed in time slices, so that a burst does not delay DNS.
 */

import { assertNever } from '../../base/assert-never.ts';
import type { UserMessage } from '../../cluster/gossip/host/gossip.ts';
import { decodeAgentMessage, isAgentMessage, type MessageType } from '../../cluster/identity/agent-messages.ts';
import type { Time } from '../../platform/host/time.ts';
import { addressText } from './agent-messenger.ts';
import type { Announcer } from './announcer.ts';
import type { ClusterMessages } from './cluster-messages.ts';
import type { ConnectionMessages } from './connection-messages.ts';
import type { CredentialSender } from './credential-sender.ts';
import type { EnrollmentHandler } from './enrollment.ts';
import type { HeartbeatReceiver } from './heartbeats.ts';
import type { LegacyAgents } from './legacy-agents.ts';
import { agentLimits } from './limits.ts';
import type { LossMessages } from './loss-messages.ts';
import { type RejectionLog, unknownAgent } from './rejection-log.ts';
import type { RequestMessages } from './request-messages.ts';

export interface MessageDispatcher {
  receive(batch: readonly UserMessage[]): void;
  /** Valid messages by type. */
  readonly counts: ReadonlyMap<MessageType, number>;
  /** Messages dropped because the queue was full. */
  readonly dropped: number;
  /** Stops processing, including queued messages. */
  stop(): void;
}

export interface MessageDispatcherOptions {
  readonly enrollment: EnrollmentHandler;
  readonly heartbeats: HeartbeatReceiver;
  readonly announcer?: Announcer;
  readonly credentials?: Pick<CredentialSender, 'receiveAck'>;
  readonly connections?: Pick<ConnectionMessages, 'receive'>;
  readonly loss?: Pick<LossMessages, 'receive'>;
  readonly requests?: Pick<RequestMessages, 'receive'>;
  readonly clusters?: ClusterMessages;
  readonly legacy: LegacyAgents;
  readonly rejections: RejectionLog;
}

export function createMessageDispatcher(time: Time, options: MessageDispatcherOptions): MessageDispatcher {
  const { enrollment, heartbeats, legacy, rejections } = options;
  const counts = new Map<MessageType, number>();
  let waiting: UserMessage[] = [];
  /** Number of processed messages in `waiting`, and the size of the others. */
  let processed = 0;
  let waitingBytes = 0;
  let dropped = 0;
  let isScheduled = false;
  let stopped = false;

  function dispatchQueued(): void {
    isScheduled = false;
    const deadline = time.working() + agentLimits.dispatchMs;
    while (processed < waiting.length) {
      const message = waiting[processed++] as UserMessage;
      waitingBytes -= message.bytes.length;
      dispatch(message);
      if (time.working() >= deadline) break;
    }
    if (processed < waiting.length) {
      // Processed messages are removed in large steps: this is cheap and keeps the array at most twice as long as the queue.
      if (processed > waiting.length / 2) compact();
      isScheduled = true;
      setImmediate(dispatchQueued);
      return;
    }
    compact();
  }

  function compact(): void {
    waiting = waiting.slice(processed);
    processed = 0;
  }

  function dispatch({ from, bytes }: UserMessage) {
    if (!isAgentMessage(bytes)) return legacy.receive(bytes, from);
    const decoded = decodeAgentMessage(bytes);
    if ('rejected' in decoded) return rejections.record(unknownAgent, decoded.rejected, addressText(from));
    const { message, mac } = decoded;
    counts.set(message.type, (counts.get(message.type) ?? 0) + 1);
    if (message.type !== 'enroll' && 'agent' in message && 'boot' in message && enrollment.mustEnroll(message, from)) return;
    switch (message.type) {
      case 'hello':
        return enrollment.receiveHello(message, from);
      case 'enroll':
        return enrollment.receiveEnroll({ message, mac }, from);
      case 'heartbeat':
      case 'latency':
      case 'leave':
        return heartbeats.receive({ message, mac }, from);
      case 'peers-ack':
        return options.announcer?.receiveAck({ message, mac });
      case 'credentials-ack':
        return options.credentials?.receiveAck({ message, mac });
      case 'connections':
        return options.connections?.receive({ message, mac }, from);
      case 'loss':
        return options.loss?.receive({ message, mac });
      case 'requests':
        return options.requests?.receive({ message, mac }, from);
      case 'names':
        return options.clusters?.receive({ message, mac }, from);
      case 'names-ack':
      case 'request-names':
      case 'credentials':
      case 'checks':
      case 'peers':
      case 'challenge':
      case 'accept':
      case 'reject':
      case 'ack':
      case 'latency-ack':
      case 'unserved':
        return rejections.record(unknownAgent, 'malformed', addressText(from));
      default:
        return assertNever(message);
    }
  }

  return {
    counts,
    get dropped() {
      return dropped;
    },
    receive(batch) {
      if (stopped) return;
      for (const message of batch) {
        const isFull = waitingBytes + message.bytes.length > agentLimits.messagesQueuedBytesMax;
        if (isFull || waiting.length - processed >= agentLimits.messagesQueuedMax) dropped += 1;
        else {
          waiting.push(message);
          waitingBytes += message.bytes.length;
        }
      }
      if (!isScheduled) dispatchQueued();
    },
    stop() {
      stopped = true;
      waiting = [];
    },
  };
}
