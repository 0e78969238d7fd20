/**
 * Enrolls the agent with the overwatches. Each `hello` message has its own nonce, which identifies the answers to it, whatever
 * their source address. An unauthenticated message never ends an existing session.
 *
 * The first `hello` message is sent over UDP: the overwatch answers to the advertised address of this agent, which proves that
 * address. The repetitions are sent over TCP and answered on the same connection, because UDP may be blocked, the address may be
 * unreachable, and another member may use this agent's name.
 *
 *     disconnected --due--> joining --joined--> hello sent --challenge--> enroll sent --accept, pinned--> enrolled
 *          ^                   |                    |                         |
 *          +------failed-------+------timeout, rejected-----------------------+
 */

import { type Decoded, encodePlain, type MessageOf } from '../../../cluster/identity/agent-messages.ts';
import { createEnrollment, createHello, verifyAcceptance } from '../../../cluster/identity/handshake.ts';
import { rotationAfter } from '../../../cluster/identity/own-certificate.ts';
import { isEqual } from '../../../cluster/identity/proofs.ts';
import type { AgentRejectionReason } from '../../../events/agents/agents.ts';
import { backoffMs } from '../../../platform/backoff.ts';
import { isEnrolled, type Link, type LinkOptions } from './link.ts';
import { unknownDiscovered } from './service-tokens.ts';

export interface Enroller {
  /** Joins the node and starts the enrollment. */
  connect(link: Link): Promise<void>;
  /** Starts the enrollment with a connected node. */
  sendHello(link: Link): void;
  /** The same, at most every five seconds, because unauthenticated messages can cause it. */
  enrollAgain(link: Link): void;
  /** Repeats unanswered `hello` messages, and reports enrollments without an answer. */
  runDue(): void;
  /** When `runDue` has work; undefined: never. */
  nextDeadline(): number | undefined;
  /** `isConnectedBack`: the overwatch opened a connection to this agent. */
  receiveChallenge(message: MessageOf<'challenge'>, isConnectedBack: boolean): void;
  receiveAccept(decoded: Decoded, message: MessageOf<'accept'>): void;
  receiveReject(message: MessageOf<'reject'>): void;
}

const enrollAgainMs = 5_000;
/** Time from the join until a missing answer is reported. The attempt continues. */
const answerMs = 5_000;
/** Delay of the first repetition, which doubles each time, and the time after which the repetitions end. */
const repeatFirstMs = 250;
const repeatForMs = 15_000;

const isUnrecognized = (reason: AgentRejectionReason): boolean => reason === 'fingerprint-mismatch' || reason === 'certificate-invalid';

/** `rescheduled`: called when the next deadline may have changed. */
export function createEnroller(links: readonly Link[], options: LinkOptions, rescheduled: () => void): Enroller {
  const { clock, random, transport, boot, identity, pins, outbox, reconnect, report } = options;

  const failed = (link: Link) => {
    link.attempt = undefined;
    link.answerBy = undefined;
    reconnect.failed(link.node, clock.now(), random());
    rescheduled();
  };
  const reject = (link: Link, by: 'agent' | 'overwatch', reason: AgentRejectionReason) => {
    if (by === 'overwatch' && isUnrecognized(reason)) link.mismatches = (link.mismatches ?? 0) + 1;
    const remedy = options.remedyOf?.({ by, reason });
    report({ kind: 'rejected', node: link.node, by, reason, ...(remedy !== undefined && { remedy }) });
    failed(link);
  };
  const linkFor = (nonce: Uint8Array) => links.find(({ attempt }) => attempt !== undefined && isEqual(attempt.nonce, nonce));

  const sendHello = (link: Link) => {
    if (link.address === undefined) return;
    const now = clock.now();
    link.attempt = { nonce: options.nonce(), repeatAt: now + repeatFirstMs, repeats: 0, repeatUntil: now + repeatForMs };
    link.helloAt = now;
    Object.assign(link, { isHelloAnswered: false, isUdpReceived: false });
    transport.send(link.address, encodePlain(createHello(identity().agent, link.attempt.nonce)), 'udp');
  };
  const unanswered = () =>
    links.flatMap(({ address, attempt }) =>
      address === undefined || attempt === undefined || attempt.enrollment !== undefined || attempt.repeatAt > attempt.repeatUntil
        ? []
        : [{ address, attempt }],
    );
  const enrollAgain = (link: Link) => {
    if ((link.helloAt ?? 0) + enrollAgainMs <= clock.now()) sendHello(link);
  };

  return {
    sendHello,
    enrollAgain,
    runDue() {
      const now = clock.now();
      for (const link of links.filter(({ answerBy = Infinity }) => answerBy <= now)) {
        link.answerBy = undefined;
        report({ kind: 'unanswered', node: link.node, wasEnrolled: link.session !== undefined });
      }
      for (const { address, attempt } of unanswered().filter(({ attempt: { repeatAt } }) => repeatAt <= now)) {
        attempt.repeats += 1;
        attempt.repeatAt = now + backoffMs({ firstMs: repeatFirstMs, maxMs: Infinity }, attempt.repeats);
        transport.send(address, encodePlain(createHello(identity().agent, attempt.nonce)), 'tcp-with-answer');
      }
    },
    nextDeadline() {
      const times = [...unanswered().map(({ attempt: { repeatAt } }) => repeatAt), ...links.flatMap(({ answerBy }) => answerBy ?? [])];
      return times.length === 0 ? undefined : Math.min(...times);
    },
    async connect(link) {
      try {
        link.address = await transport.join(link.node);
      } catch (error) {
        if (!links.includes(link)) return;
        report({ kind: 'unreachable', node: link.node, error: (error as Error).message });
        return failed(link);
      }
      // The node was removed meanwhile.
      if (!links.includes(link)) return;
      if (!isEnrolled(link, reconnect)) link.answerBy = clock.now() + answerMs;
      sendHello(link);
      rescheduled();
    },
    receiveChallenge(message, isConnectedBack) {
      const link = linkFor(message.agentNonce);
      if (link !== undefined) link.isHelloAnswered = true;
      if (link !== undefined && isConnectedBack) link.isUdpReceived = true;
      if (link?.attempt === undefined || link.address === undefined || link.attempt.enrollment !== undefined) return;
      if ((options.known?.nameAt(link.node) ?? message.overwatch) !== message.overwatch)
        return reject(link, 'agent', 'fingerprint-mismatch');
      const mark = { boot, sequence: outbox.nextSequence() };
      const pinned = pins.fingerprintOf(message.overwatch);
      const self = { ...identity(), rotation: rotationAfter(identity(), link.mismatches ?? 0) };
      const enrollment = createEnrollment(self, message, { agentNonce: link.attempt.nonce, mark, pinned, now: clock.systemNow() });
      if ('rejected' in enrollment) return reject(link, 'agent', enrollment.rejected);
      Object.assign(link.attempt, { enrollment, pinned });
      transport.send(link.address, enrollment.bytes, 'tcp-with-answer');
    },
    receiveAccept(decoded, message) {
      const link = linkFor(message.agentNonce);
      if (link?.attempt?.enrollment === undefined) return;
      const { enrollment, pinned } = link.attempt;
      const accepted = verifyAcceptance(identity(), enrollment, decoded);
      // Without a valid MAC the message is not from the overwatch, whose answer may still arrive.
      if ('rejected' in accepted && ['wrong-mac', 'malformed'].includes(accepted.rejected)) return;
      if ('rejected' in accepted) return reject(link, 'agent', accepted.rejected);
      const { certificate, key, services } = accepted;
      const { isConfigured = () => true } = options;
      const declined = accepted.declined.filter(({ service }) => isConfigured(service));
      const ofContainers = accepted.declined.filter(({ service }) => !isConfigured(service));
      if (pins.pin(message.overwatch, certificate.fingerprint, pinned) === 'refused') return reject(link, 'agent', 'fingerprint-mismatch');
      link.answerBy = undefined;
      Object.assign(link, {
        attempt: undefined,
        mismatches: 0,
        unacknowledgedSince: undefined,
        session: { overwatch: message.overwatch, key },
      });
      // The overwatch may advertise an address that this host cannot reach. One with several links keeps its first address.
      const isFirst = links.find(({ session }) => session?.overwatch === message.overwatch) === link;
      if (isFirst && link.address !== undefined) transport.authenticated(message.overwatch, link.address);
      reconnect.reached(link.node);
      outbox.add(link.node, clock.now());
      const unknown = unknownDiscovered(ofContainers, services);
      report({
        kind: 'enrolled',
        node: link.node,
        overwatch: message.overwatch,
        declined,
        unknownDiscovered: unknown,
      });
      rescheduled();
    },
    receiveReject({ overwatch, agentNonce, reason }) {
      const link = linkFor(agentNonce);
      if (link !== undefined) return reject(link, 'overwatch', reason);
      // An unauthenticated hint: a new enrollment shows whether it is true.
      if (reason !== 'agent-unknown' && reason !== 'revoked' && reason !== 'too-old-boot') return;
      for (const known of links) if (known.session?.overwatch === overwatch) enrollAgain(known);
    },
  };
}
