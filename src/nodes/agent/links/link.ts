/**
 * The link to one overwatch: its state, its events, and their text in the status and the log. `enrollment.ts` decides about trust,
 * `outgoing-messages.ts` sends the messages.
 */

import { assertNever } from '../../../base/assert-never.ts';
import type { Address } from '../../../cluster/gossip/swim/address.ts';
import type { Claims, MessageOf, Signals } from '../../../cluster/identity/agent-messages.ts';
import type { Credentials } from '../../../cluster/identity/credentials.ts';
import type { AgentIdentity, PendingEnrollment } from '../../../cluster/identity/handshake.ts';
import { overwatchMismatch, rejectionText } from '../../../cluster/identity/rejections.ts';
import type { AgentRejectionReason } from '../../../events/agents/agents.ts';
import type { Clock, RandomSource } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { Pins } from '../state-folder.ts';
import type { KnownOverwatches } from './known-overwatches.ts';
import type { LatencyOutbox } from './latency-outbox.ts';
import type { Outbox } from './outbox.ts';
import type { Reconnect } from './reconnect.ts';

/** Access of the links to the network. */
export interface AgentTransport {
  /** Joins the gossip through this node. Rejects with a sentence if it does not answer. */
  join(node: string): Promise<Address>;
  /** Does not wait. */
  send(to: Address, bytes: Uint8Array, over: Carrier): void;
  /** Reports the address of an authenticated overwatch to the gossip. */
  authenticated(overwatch: string, at: Address): void;
  /** Whether the node answers over UDP. */
  answersUdp(to: Address): Promise<boolean>;
  /** The gossip port of this agent. */
  port(): number;
}

/** `tcp-with-answer`: the overwatch answers on the same connection. Over UDP, it answers to the source of the message. */
export type Carrier = 'udp' | 'tcp' | 'tcp-with-answer';

export interface LinkOptions {
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly transport: AgentTransport;
  /** Boot number of this start. */
  readonly boot: number;
  /** Identity with the active configuration. */
  readonly identity: () => AgentIdentity;
  /** Whether the configuration lists the service. Others, of containers, may be unknown to an overwatch. Default: all are configured. */
  readonly isConfigured?: (service: string) => boolean;
  /** Whether only a container supplies this backend. Default: none does. */
  readonly isOfContainer?: (backend: { readonly service: string; readonly address: string }) => boolean;
  /** Receives the derived names that an application on another host has too. */
  readonly contest?: (names: readonly string[]) => void;
  readonly intervalMs: number;
  /** Called with the backends that an overwatch sends no requests to because of their labels. */
  readonly unserved?: (node: string, backends: MessageOf<'unserved'>['backends']) => void;
  /** The latest measurement; null: signals are not measured. */
  readonly signals: () => Signals | null;
  readonly pins: Pins;
  /** Default: announcements of peers are ignored. */
  readonly known?: KnownOverwatches;
  /** Resolves to whether they are stored. Default: they are ignored. */
  readonly credentials?: (overwatch: string, credentials: Credentials) => Promise<boolean>;
  /** Calls `confirm` once all files of the agent would outlast it, or never. Default: they do when they are written. */
  readonly whenStored?: (confirm: () => void) => void;
  /** Receives authentic acknowledgements of the names of a cluster. */
  readonly namesAck?: (message: MessageOf<'names-ack'>) => void;
  /** Replaces the usual meaning and remedy of a rejection, unless it returns undefined. */
  readonly remedyOf?: (rejection: { readonly by: 'agent' | 'overwatch'; readonly reason: AgentRejectionReason }) => string | undefined;
  /** Receives authentic messages about the checks of an overwatch. */
  readonly checks?: (message: MessageOf<'checks'>) => void;
  /** Receives authentic lists of the names that this host serves. */
  readonly requestNames?: (message: MessageOf<'request-names'>) => void;
  readonly outbox: Outbox<Claims>;
  readonly reconnect: Reconnect;
  /** Returns 16 random bytes. */
  readonly nonce: () => Uint8Array;
  readonly report: (event: LinkEvent) => void;
}

/** An enrollment in progress. */
export interface EnrollmentAttempt {
  readonly nonce: Uint8Array;
  /** When the `hello` message is repeated, and how often it was. */
  repeatAt: number;
  repeats: number;
  readonly repeatUntil: number;
  /** Set after the challenge of the node, with the fingerprint that was pinned under its name at that time. */
  enrollment?: PendingEnrollment;
  pinned?: string | undefined;
}

export interface Session {
  readonly overwatch: string;
  /** Authenticates all messages between the two. */
  readonly key: Uint8Array;
}

export interface Link {
  /** Address in the configuration, or as it was announced. */
  readonly node: string;
  readonly latencies: LatencyOutbox;
  address?: Address;
  attempt?: EnrollmentAttempt | undefined;
  session?: Session | undefined;
  helloAt?: number;
  /** When a node that was joined counts as not answering the enrollment; undefined: no answer is awaited. */
  answerBy?: number | undefined;
  /** Start of the wait for an acknowledgement; undefined: none is missing. Each `hello` message restarts it. */
  unacknowledgedSince?: number | undefined;
  /** When the oldest unacknowledged claims were sent; undefined: all claims are acknowledged. */
  behindSince?: number | undefined;
  /** Whether the overwatch answered the last `hello` message, over UDP or TCP. */
  isHelloAnswered?: boolean;
  /** Whether the last `hello` message over UDP arrived: the overwatch answered it on a new connection. */
  isUdpReceived?: boolean;
  /** Messages use TCP until an answer over UDP arrives. */
  isUdpSuspect?: boolean;
  /** What blocks UDP; undefined: nothing. */
  udpProblem?: UdpProblem | undefined;
  /** How often the overwatch has not recognized the certificate of this agent, since the last enrollment. */
  mismatches?: number;
  /** Whether the last attempt ended with a rejection. */
  isRejected?: boolean;
  /** Why the overwatch is not connected, or which services it declined; undefined: no problem. */
  problem?: string | undefined;
  /** The longest TTL of answers with this agent's backends, as reported by the overwatch; null: no answer depends on this agent. */
  ttlSeconds?: number | null;
  /** The sequence in its last message about checks. */
  checksSequence?: number;
  /** The sequence in its last list of the names of this host. */
  requestNamesSequence?: number;
  /** When a report of requests last waited for such a list on its connection. */
  requestsListenedAt?: number;
  /** The last list of its peers. */
  peers?: Pick<MessageOf<'peers'>, 'digest' | 'sequence'>;
  /** When a heartbeat over TCP last waited for such a list. */
  listenedAt?: number;
  /** A backend that the overwatch rejects; null: it accepts all. */
  rejectedBackend?: MessageOf<'ack'>['rejected'];
}

/** Whether the overwatch accepted this agent, and has not been lost since. */
export function isEnrolled({ node, session }: Link, reconnect: Pick<Reconnect, 'nodes'>): boolean {
  return session !== undefined && reconnect.nodes().some(({ address, isReached }) => address === node && isReached);
}

export interface UdpProblem {
  /** The direction in which no packet arrives, with the port that must be open. */
  readonly blocked: string;
  readonly remedy: string;
}

export type LinkEvent =
  | {
      readonly kind: 'enrolled';
      readonly node: string;
      readonly overwatch: string;
      readonly declined: MessageOf<'accept'>['declined'];
      /** Declined services that only containers need. */
      readonly unknownDiscovered?: readonly string[];
    }
  | { readonly kind: 'unreachable'; readonly node: string; readonly error: string }
  /** The node is a member of the gossip, but neither accepts nor rejects the agent. `wasEnrolled`: it has accepted the agent before. */
  | { readonly kind: 'unanswered'; readonly node: string; readonly wasEnrolled: boolean }
  /** `by`: which side rejected the other. `remedy`: in place of the usual one. */
  | {
      readonly kind: 'rejected';
      readonly node: string;
      readonly by: 'agent' | 'overwatch';
      readonly reason: AgentRejectionReason;
      readonly remedy?: string;
    }
  | { readonly kind: 'lost'; readonly node: string; readonly error: string }
  | ({ readonly kind: 'udp-blocked'; readonly node: string } & UdpProblem)
  | { readonly kind: 'udp-open'; readonly node: string }
  | { readonly kind: 'sent'; readonly node: string; readonly withClaims: boolean }
  | { readonly kind: 'latencies-sent'; readonly node: string }
  /** All claims are acknowledged. `afterMs`: since the oldest unacknowledged ones were sent. */
  | { readonly kind: 'acknowledged'; readonly node: string; readonly afterMs: number };

/**
 * Returns the problem of a link after an event, as a sentence for the status.
 *
 *     event                                           problem
 *     unreachable, unanswered, rejected, lost         the reason
 *     enrolled, with declined services                the services and reasons
 *     enrolled                                        none
 *     any other                                       as before
 */
export function problemAfter(event: LinkEvent, before: string | undefined, agent: string): string | undefined {
  const { node } = event;
  switch (event.kind) {
    case 'unreachable':
      return `${node} cannot be reached: ${event.error}`;
    case 'unanswered':
      return `${node} does not answer the enrollment: ${unansweredRemedy(event.wasEnrolled)}`;
    case 'rejected': {
      const text = event.by === 'agent' ? `${node} failed authentication` : `${node} rejected this agent`;
      return `${text} (${event.reason}): ${remedyOf(event, agent)}`;
    }
    case 'lost':
      return `${node} is disconnected: ${event.error}`;
    case 'enrolled': {
      const declined = event.declined.map(({ service, reason }) => `${service} (${reason})`);
      return declined.length === 0 ? undefined : `${node} declined ${declined.join(', ')}`;
    }
    case 'sent':
    case 'latencies-sent':
    case 'acknowledged':
    case 'udp-blocked':
    case 'udp-open':
      return before;
    default:
      return assertNever(event);
  }
}

function unansweredRemedy(wasEnrolled: boolean): string {
  if (wasEnrolled) return 'The overwatch may have stopped. Check that it runs, and read its log.';
  return 'Check that the node is a running overwatch, and read its log.';
}

function remedyOf({ by, reason, remedy }: LinkEvent & { readonly kind: 'rejected' }, agent: string): string {
  if (remedy !== undefined) return remedy;
  return by === 'agent' && reason === 'fingerprint-mismatch' ? overwatchMismatch : rejectionText(reason, agent);
}

/**
 * Logs the events of all links.
 *
 *     event                     level    logged
 *     enrolled                  info     always
 *     declined service          warn     always
 *     lost                      warn     always
 *     udp-blocked               warn     always
 *     udp-open                  info     always
 *     unreachable, rejected     warn     once, until the problem changes
 *     unanswered                warn     once, until the problem changes
 *     sent, acknowledged        debug    always
 */
export function createLinkLog(logger: Pick<Logger, 'info' | 'warn' | 'debug'>, agent: string): (event: LinkEvent) => void {
  const problems = new Map<string, string>();
  const warnOnce = (node: string, fields: object, message: string) => {
    const problem = JSON.stringify([message, fields]);
    if (problems.get(node) !== problem) logger.warn({ node, ...fields }, message);
    problems.set(node, problem);
  };
  return (event) => {
    const { kind, node } = event;
    switch (kind) {
      case 'enrolled':
        problems.delete(node);
        logger.info({ node, overwatch: event.overwatch }, 'enrolled with overwatch');
        for (const { service, reason } of event.declined)
          logger.warn({ node, service, reason, remedy: rejectionText(reason, agent) }, 'name declined by overwatch');
        return;
      case 'unreachable':
        return warnOnce(node, { error: event.error }, 'overwatch unreachable');
      case 'unanswered':
        return warnOnce(node, { remedy: unansweredRemedy(event.wasEnrolled) }, 'enrollment not answered');
      case 'rejected': {
        const fields = { reason: event.reason, remedy: remedyOf(event, agent) };
        return warnOnce(node, fields, event.by === 'agent' ? 'overwatch failed authentication' : 'enrollment rejected by overwatch');
      }
      case 'lost':
        problems.delete(node);
        return logger.warn({ node, error: event.error }, 'overwatch disconnected');
      case 'udp-blocked':
        return logger.warn({ node, blocked: event.blocked, remedy: event.remedy }, 'UDP blocked, using TCP');
      case 'udp-open':
        return logger.info({ node }, 'UDP no longer blocked');
      case 'sent':
        return logger.debug({ node, withClaims: event.withClaims }, 'heartbeat sent');
      case 'latencies-sent':
        return logger.debug({ node }, 'latencies sent');
      case 'acknowledged':
        return logger.debug({ node, afterMs: event.afterMs }, 'claims acknowledged');
      default:
        return assertNever(event);
    }
  };
}
