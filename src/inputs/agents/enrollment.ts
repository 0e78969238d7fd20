/**
 * Enrolls agents. The overwatch answers a `hello` message with a challenge, and an `enroll` message with `accept` or `reject`.
 * It sends `accept` after the log has recorded the pin.
 *
 * The nonce of a challenge is valid for the host to which it was sent, so that an `enroll` message proves the address:
 *
 *     hello over   gossip member of that name   challenge sent to         recorded address
 *     UDP          alive                        the member, over TCP      that of the member
 *     UDP          none                         the source                the source, without a port
 *     TCP          at the source                the source, on its stream that of the member
 *     TCP          elsewhere, or none           the source, on its stream the source, without a port
 *
 * An agent first sends `hello` over UDP, and repeats it over TCP. A known agent keeps its recorded address while it, or its member, is
 * at that host. The repetition may just have been faster, or the member not known yet, so an address without a port is tested again: the
 * member is asked to enroll, and for a moment all challenges are sent to it.
 *
 * If a declined service has a replaced token, the enrollment is verified again with the services that the agent has proven to the peers.
 * A Kubernetes cluster that this node does not hear as the holder of its identity is verified again with the holder that the peers hear.
 *
 * `verifyEnrollment` decides first; the command decides again against the state at its execution.
 *
 *     verifyEnrollment       commands                        answer
 *     known                  pinAgent, if anything changed   accept
 *     first-use              pinAgent                        accept
 *     rotated                rotateAgent, pinAgent           accept
 *     replaced               pinAgent                        accept
 *     rejected               none                            reject, and event agent.rejected
 *     command rejected       -                               reject, and event agent.rejected
 *     disk write failed      -                               none: the agent retries; accept if it is known
 */

import { releaseRejection } from '../../base/oldest-release.ts';
import { hostOf } from '../../base/values/host-port.ts';
import type { MessageMac, MessageOf } from '../../cluster/identity/agent-messages.ts';
import { readCertificate } from '../../cluster/identity/certificate.ts';
import {
  createChallenge,
  isOwnNonce,
  type OverwatchIdentity,
  type RejectedEnrollment,
  type VerifiedEnrollment,
  verifyEnrollment,
} from '../../cluster/identity/handshake.ts';
import { uidInVersion } from '../../cluster/identity/member-metadata.ts';
import { rotationAfter } from '../../cluster/identity/own-certificate.ts';
import { isEqual, noNonce, nonceKeyFor } from '../../cluster/identity/proofs.ts';
import type { ClusterClaim } from '../../commands/agents/agent-commands.ts';
import { type Command, isRejection, type Rejection } from '../../commands/command.ts';
import type { RejectionReason } from '../../commands/rejection-reasons.ts';
import type { AgentRejectionReason } from '../../events/agents/agents.ts';
import { backoffMs } from '../../platform/backoff.ts';
import { likelyNow } from '../../platform/clock.ts';
import { isReachable } from '../../projections/agents/agent-terms.ts';
import { isClusterAgent, sharedInvitationTimeOf } from '../../projections/kubernetes/cluster-terms.ts';
import type { State } from '../../projections/state.ts';
import { type Sender, sourceText } from './agent-messenger.ts';
import type { HeartbeatBatcher, HeartbeatOptions } from './heartbeats.ts';
import { agentLimits, createTokenBucket } from './limits.ts';
import type { AgentCertificate } from './peer-enrollments.ts';
import { recordEnrollment, type Session } from './sessions.ts';

export interface EnrollmentHandler {
  receiveHello(message: MessageOf<'hello'>, from: Sender): void;
  receiveEnroll(decoded: { readonly message: MessageOf<'enroll'>; readonly mac: MessageMac | undefined }, from: Sender): void;
  /**
   * Whether the message is dropped, and its agent is asked to enroll. A pinned agent does not enroll again after a restart of this node,
   * so its release would never be checked. The version in the gossip only raises the question: the enrollment decides.
   */
  mustEnroll(message: { readonly agent: string; readonly boot: number }, from: Sender): boolean;
  /** For an authentic heartbeat: tests the address of an agent that was not reached yet, with growing delays. */
  testAddress(agent: string, session: Session): void;
  readonly counts: EnrollmentCounts;
}

export interface EnrollmentCounts {
  accepted: number;
  /** Messages dropped by the rate limits. */
  skipped: number;
  readonly rejected: Map<AgentRejectionReason, number>;
}

export interface EnrollmentOptions
  extends Pick<HeartbeatOptions, 'clock' | 'sessions' | 'commands' | 'budget' | 'rejections' | 'messenger'> {
  readonly state: Pick<State, 'configuration' | 'intent'>;
  /** Identity with the current tokens, and with the replaced ones of the services `proven`. */
  readonly self: (proven?: readonly string[]) => OverwatchIdentity;
  /** The services that an agent has proven to the peers. Omitted: there are no peers. */
  readonly provenToPeers?: ((agent: AgentCertificate) => Promise<readonly string[]>) | undefined;
  /** The UID of the cluster that rightfully holds an identity which `uid` claims; null: none is heard. Omitted: there are no peers. */
  readonly holderAmongPeers?: ((agent: string, uid: string) => Promise<string | null>) | undefined;
  readonly hasReplacedToken?: (service: string) => boolean;
  readonly batcher: Pick<HeartbeatBatcher, 'discard'>;
}

/** What the peers have responded. A field is undefined until they were asked. */
interface FromPeers {
  readonly proven?: readonly string[];
  readonly holder?: string | null;
}

/** A token may arrive between the verification and the acceptance. */
type Verified = VerifiedEnrollment & Pick<Session, 'hasSameTokens' | 'invitedAt'>;

export function createEnrollmentHandler(options: EnrollmentOptions): EnrollmentHandler {
  const { state, clock, self, provenToPeers, holderAmongPeers, hasReplacedToken, sessions, commands, budget, rejections, messenger } =
    options;
  const counts: EnrollmentCounts = { accepted: 0, skipped: 0, rejected: new Map() };
  const takeHello = createTokenBucket(clock, agentLimits.enrollmentBurst, agentLimits.enrollmentsPerSecond);
  const takeEnrollment = createTokenBucket(clock, agentLimits.enrollmentBurst, agentLimits.enrollmentsPerSecond);
  const takeNewAgent = createTokenBucket(clock, agentLimits.newAgentBurst, agentLimits.newAgentsPerSecond);
  const takeTest = createTokenBucket(clock, agentLimits.addressTestsPerSecond, agentLimits.addressTestsPerSecond);
  const addressTests = new WeakMap<Session, { attempts: number; until: number; dueAt: number }>();
  const hellos = new WeakMap<Session, { readonly nonce: Uint8Array; readonly failed: number }>();
  const requestToEnroll = () => ({ type: 'reject', overwatch: self().overwatch, agentNonce: noNonce, reason: 'agent-unknown' }) as const;

  /** Nonces are valid for one address only, which makes the address part of the proof. */
  const identityAt = (address: string, proven?: readonly string[]): OverwatchIdentity => {
    const identity = self(proven);
    return { ...identity, nonceKey: nonceKeyFor(identity.nonceKey, hostOf(address)) };
  };

  /** An agent that does not recognize the certificate of this node sends no rejection, but begins again with another nonce. */
  function failedAttempts(session: Session | undefined, nonce: Uint8Array): number {
    if (session === undefined) return 0;
    const last = hellos.get(session) ?? { nonce, failed: 0 };
    const failed = isEqual(last.nonce, nonce) ? last.failed : last.failed + 1;
    hellos.set(session, { nonce: Uint8Array.from(nonce), failed });
    return failed;
  }

  /** The address to which the nonce of this message was sent. */
  function challengedAddress(message: MessageOf<'enroll'>, from: Sender): string {
    const member = messenger.addressOf(message.agent);
    const isChallenged = member !== undefined && isOwnNonce(identityAt(member), message, likelyNow(clock));
    return isChallenged ? member : from.address;
  }

  /** The address of the last enrollment, if the agent is still there. */
  function recordedAddress({ as }: VerifiedEnrollment, { agent }: MessageOf<'enroll'>, address: string): string {
    const pinned = as === 'known' || as === 'rotated' ? sessions.addressOf(agent) : undefined;
    if (pinned === undefined || !isReachable(pinned) || isReachable(address)) return address;
    return [address, hostOf(messenger.addressOf(agent) ?? '')].includes(hostOf(pinned)) ? pinned : address;
  }

  function reject({ agent, agentNonce }: MessageOf<'enroll'>, from: Sender, reason: AgentRejectionReason): void {
    counts.rejected.set(reason, (counts.rejected.get(reason) ?? 0) + 1);
    rejections.record(agent, reason, sourceText(from));
    messenger.answerPlain(from, { type: 'reject', overwatch: self().overwatch, agentNonce, reason });
  }

  /** Executes the commands in sequence, then sends `accept`. */
  function execute([command, ...others]: readonly Command[], message: MessageOf<'enroll'>, from: Sender, verified: Verified) {
    const { agent } = message;
    if (command === undefined) return accept(agent, from, verified);
    // Uses its own lane, so that claims received meanwhile do not replace it.
    commands.submit(`\0enrollment of ${agent}`, { command, actor: { kind: 'agent', name: agent, address: from.address } }, (outcome) => {
      if (!isRejection(outcome)) return execute(others, message, from, verified);
      const reason = rejectionOf(outcome);
      if (reason !== undefined) reject(message, from, reason);
    });
  }

  function accept(agent: string, from: Sender, { mark, key, accept: bytes, hasSameTokens, invitedAt }: Verified): void {
    const session = sessions.get(agent);
    // The agent was revoked after its enrollment was verified: the latest decision applies.
    if (session === undefined) return;
    session.key = key;
    Object.assign(session, { hasSameTokens, invitedAt });
    hellos.delete(session);
    recordEnrollment(session, mark);
    counts.accepted += 1;
    messenger.answer(from, 'accept', bytes);
  }

  /** Shared tokens and their secrets arrive from peers, without a change of the configuration. */
  function watchTokens({ declined }: VerifiedEnrollment): Session['hasSameTokens'] {
    const sharedTokens = (): string =>
      declined.flatMap(({ service }) => self().sharedTokens?.(self().tokenNameOf(service), undefined)).join();
    const [configuration, shared] = [state.configuration, sharedTokens()];
    return () => state.configuration === configuration && sharedTokens() === shared;
  }

  function enroll(decoded: Parameters<EnrollmentHandler['receiveEnroll']>[0], from: Sender, fromPeers: FromPeers = {}): undefined {
    const { message } = decoded;
    const { agent } = message;
    const { proven, holder } = fromPeers;
    const address = challengedAddress(message, from);
    const uid = uidInVersion(message.version);
    const claim = uid === undefined ? undefined : { uid, isPreferred: holder === uid };
    const verifyAs = (identity: OverwatchIdentity) =>
      verifyEnrollment(identity, decoded, sessions.trustOf(agent, address, claim), likelyNow(clock));
    const result = verifyAs(identityAt(address, proven));
    if (
      proven === undefined &&
      provenToPeers !== undefined &&
      declinedIn(result, message).some(({ service }) => hasReplacedToken?.(service))
    ) {
      // Tokens are verified after the MAC, so the agent has the key of this certificate.
      const fingerprint = readCertificate(message.certificate)?.fingerprint as string;
      return void provenToPeers({ agent, fingerprint }).then((services) => enroll(decoded, from, { ...fromPeers, proven: services }));
    }
    if (uid !== undefined && holder === undefined && holderAmongPeers && hasProvenToken(result) && !sessions.isHeard(agent, uid))
      return void holderAmongPeers(agent, uid).then((heard) => enroll(decoded, from, { ...fromPeers, holder: heard }));
    if ('rejected' in result) return void reject(message, from, result.rejected);
    if ((holder ?? uid) !== uid) return void reject(message, from, 'in-use-elsewhere');
    if (result.as === 'first-use' && !takeNewAgent()) return void (counts.skipped += 1);
    if (!budget.allows(agent, 'change')) return void reject(message, from, 'over-budget');
    const ofCluster = isClusterAgent({ agent, services: result.services }) ? claim : undefined;
    const pins = commandsFor(result, message, recordedAddress(result, message, address), sessions.get(agent), ofCluster);
    const hasCurrentToken = ofCluster !== undefined && !('rejected' in verifyAs(withoutReplacedTokens(identityAt(address))));
    const invitedAt = hasCurrentToken ? sharedInvitationTimeOf(state.intent, agent) : undefined;
    silenceDisplaced(options, agent, ofCluster);
    execute(pins, message, from, { ...result, hasSameTokens: watchTokens(result), invitedAt });
  }

  return {
    counts,
    mustEnroll({ agent, boot }, from) {
      if (!needsReleaseCheck(options, agent, boot)) return false;
      if (takeTest()) messenger.answerPlain(from, requestToEnroll());
      return true;
    },
    testAddress(agent, session) {
      if (isReachable(sessions.addressOf(agent) ?? '')) return void addressTests.delete(session);
      const now = clock.now();
      const { attempts, dueAt } = addressTests.get(session) ?? { attempts: 0, dueAt: 0 };
      if (now < dueAt || messenger.addressOf(agent) === undefined || !takeTest()) return;
      const delayMs = backoffMs(agentLimits.addressTestRetry, attempts);
      addressTests.set(session, { attempts: attempts + 1, until: now + agentLimits.addressTestMs, dueAt: now + delayMs });
      messenger.sendToMember(agent, requestToEnroll());
    },
    receiveHello(message, from) {
      if (!takeHello()) return void (counts.skipped += 1);
      const session = sessions.get(message.agent);
      const isTested = session !== undefined && clock.now() < (addressTests.get(session)?.until ?? 0);
      const member = from.stream === undefined || isTested ? messenger.addressOf(message.agent) : undefined;
      const identity = identityAt(member ?? from.address);
      const rotation = rotationAfter(identity, failedAttempts(session, message.agentNonce));
      const challenge = createChallenge({ ...identity, rotation }, message, likelyNow(clock));
      if (member === undefined) messenger.answerPlain(from, challenge);
      else messenger.sendToMember(message.agent, challenge);
    },
    receiveEnroll(decoded, from) {
      if (!takeEnrollment()) return void (counts.skipped += 1);
      enroll(decoded, from);
    },
  };
}

function needsReleaseCheck({ sessions, messenger }: EnrollmentOptions, agent: string, boot: number): boolean {
  const session = sessions.get(agent);
  const version = session === undefined || session.enrollmentMark?.boot === boot ? undefined : messenger.versionOf(agent);
  return version !== undefined && releaseRejection(agent, version) !== undefined;
}

function withoutReplacedTokens(identity: OverwatchIdentity): OverwatchIdentity {
  return { ...identity, sharedTokens: (name) => identity.sharedTokens?.(name, undefined) ?? [] };
}

const displaces = (claim: ClusterClaim | undefined, pinned: Session | undefined): boolean =>
  claim !== undefined && (pinned?.holder ?? claim.uid) !== claim.uid;

/** A heartbeat of the previous holder that the log has after the takeover could raise the replay mark above the boot number of the winner. */
function silenceDisplaced({ sessions, batcher }: EnrollmentOptions, agent: string, claim: ClusterClaim | undefined): void {
  const session = sessions.get(agent);
  if (session === undefined || !displaces(claim, session)) return;
  session.enrollmentMark = undefined;
  batcher.discard(agent);
}

/** Other senders must not make this node ask its peers. */
function hasProvenToken(result: VerifiedEnrollment | RejectedEnrollment): boolean {
  return !('rejected' in result) || result.rejected === 'in-use-elsewhere' || result.rejected === 'fingerprint-mismatch';
}

/** The services whose tokens were not accepted, if nothing else is wrong. */
function declinedIn(
  result: VerifiedEnrollment | RejectedEnrollment,
  { proofs }: MessageOf<'enroll'>,
): readonly { readonly service: string }[] {
  if (!('rejected' in result)) return result.declined;
  return result.rejected === 'wrong-token' || result.rejected === 'unknown-service' ? proofs : [];
}

function commandsFor(
  { as, certificate: { fingerprint, der }, services }: VerifiedEnrollment,
  { agent, region }: MessageOf<'enroll'>,
  address: string,
  pinned: Session | undefined,
  claim: ClusterClaim | undefined,
): readonly Command[] {
  const certificate = Buffer.from(der).toString('base64');
  const pin: Command = {
    kind: 'pinAgent',
    agent,
    fingerprint,
    certificate,
    region,
    services,
    address,
    legacy: false,
    ...(claim && { claim }),
  };
  // A rotation by another cluster would supersede the certificate with which the displaced one returns.
  if (as !== 'rotated' || pinned === undefined || displaces(claim, pinned)) return [pin];
  return [{ kind: 'rotateAgent', agent, fingerprint, previous: pinned.fingerprint, certificate }, pin];
}

const agentRejections: Partial<Record<RejectionReason, AgentRejectionReason>> = {
  'agent-name-taken': 'fingerprint-mismatch',
  'agent-revoked': 'revoked',
  'certificate-superseded': 'superseded-certificate',
  'no-service-proven': 'unknown-service',
  'too-many-agents': 'too-many-agents',
};

/** Undefined: the command could not be executed now, for a reason other than the agent. */
export function rejectionOf({ rejected }: Rejection): AgentRejectionReason | undefined {
  return agentRejections[rejected];
}
