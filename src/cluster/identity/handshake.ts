/**
 * Enrollment of an agent with an overwatch, as pure functions for both sides. Each side proves that it knows the token of a
 * service, without sending it, and pins the certificate of the other.
 *
 *     agent                                     overwatch
 *     createHello          -- hello -------->   createChallenge
 *     createEnrollment     <- challenge -----
 *                          -- enroll ------->   verifyEnrollment
 *     verifyAcceptance     <- accept --------
 *
 * A node that has only the gossip key receives a proof that is valid for its own certificate alone, and is not pinned. It can
 * use that proof to guess tokens offline: tokens have at least 16 characters, and their strength depends on their randomness.
 * A node that knows a token can impersonate an overwatch to an agent that has no pin under that name yet.
 */
import { formerAcceptFields } from '../../base/former-fields.ts';
import { releaseRejection } from '../../base/oldest-release.ts';
import type { AgentRejectionReason } from '../../events/agents/agents.ts';
import {
  checkReplay,
  type Decoded,
  encodeAuthenticated,
  isAuthentic,
  type Mark,
  type MessageMac,
  type MessageOf,
  type Rotation,
} from './agent-messages.ts';
import { type Certificate, commonNameOf, mayBePinned, readCertificate } from './certificate.ts';
import { identityLimits } from './limits.ts';
import type { OwnIdentity } from './own-certificate.ts';
import { agentProof, challengeNonce, deriveSharedKey, isEqual, overwatchProof, type Transcript, verifyRotation } from './proofs.ts';

interface Identity extends OwnIdentity {
  /** Tokens by service. */
  readonly tokens: ReadonlyMap<string, string>;
}

/** Identity and secrets of the agent. */
export interface AgentIdentity extends Identity {
  readonly agent: string;
  readonly region: string;
  readonly version: string;
}

/** Pending enrollment: the agent waits for the `accept` message. */
export interface PendingEnrollment {
  readonly overwatch: string;
  readonly certificate: Certificate;
  readonly transcript: Transcript;
  /** Authenticates all further messages between the two. */
  readonly key: Uint8Array;
  /** The encoded `enroll` message. */
  readonly bytes: Uint8Array;
}

export interface AcceptedEnrollment {
  /** Certificate to pin; must be on disk before further messages are sent. */
  readonly certificate: Certificate;
  /** Services for which the overwatch accepts claims of this agent. */
  readonly services: readonly string[];
  readonly declined: MessageOf<'accept'>['declined'];
  readonly key: Uint8Array;
}

type Rejected = { readonly rejected: AgentRejectionReason };

export function createHello(agent: string, agentNonce: Uint8Array): MessageOf<'hello'> {
  return { type: 'hello', agent, agentNonce };
}

interface ChallengeContext {
  /** Nonce of the `hello` message. */
  readonly agentNonce: Uint8Array;
  /** Boot and sequence of the `enroll` message. */
  readonly mark: Mark;
  /** The fingerprint pinned under the name of this overwatch. */
  readonly pinned: string | undefined;
  readonly now: number;
}

/**
 *     the challenge contains                             pinned certificate   result
 *     another nonce than the hello                       any                  replayed
 *     no certificate, or one for another name            any                  certificate-invalid
 *     the pinned certificate                             the same             enroll message
 *     a successor signed with the pinned one's key       another              enroll message; pinned when accepted
 *     a certificate whose dates are off by over a day    another, none        certificate-invalid
 *     any other certificate                              another              fingerprint-mismatch
 *     a certificate                                      none                 enroll message; pinned when accepted
 */
export function createEnrollment(
  self: AgentIdentity,
  challenge: MessageOf<'challenge'>,
  context: ChallengeContext,
): PendingEnrollment | Rejected {
  if (!isEqual(challenge.agentNonce, context.agentNonce)) return { rejected: 'replayed' };
  const certificate = readCertificate(challenge.certificate);
  if (certificate?.commonName !== commonNameOf('overwatch', challenge.overwatch)) return { rejected: 'certificate-invalid' };
  const rejected = checkPin(certificate, challenge.rotation, context);
  if (rejected !== undefined) return { rejected };

  const fingerprints = [self.certificate.fingerprint, certificate.fingerprint] as const;
  const key = deriveSharedKey(self.certificate.privateKey, certificate.publicKey, fingerprints);
  const { agentNonce, overwatchNonce } = challenge;
  const transcript = { agentFingerprint: fingerprints[0], overwatchFingerprint: fingerprints[1], agentNonce, overwatchNonce };
  const bytes = encodeAuthenticated(enrollMessage(self, transcript, context.mark), key);
  return { overwatch: challenge.overwatch, certificate, transcript, key, bytes };
}

function checkPin(
  certificate: Certificate,
  rotation: Rotation | null,
  { pinned, now }: ChallengeContext,
): AgentRejectionReason | undefined {
  if (pinned === certificate.fingerprint || (pinned !== undefined && isSuccessor(certificate, rotation, pinned))) return undefined;
  if (!mayBePinned(certificate, now)) return 'certificate-invalid';
  return pinned === undefined ? undefined : 'fingerprint-mismatch';
}

/** Whether the key of the pinned certificate signed this one as its successor. */
export function isSuccessor({ fingerprint }: Certificate, rotation: Rotation | null, pinned: string): boolean {
  const previous = rotation === null ? undefined : readCertificate(rotation.previousCertificate);
  if (rotation === null || previous?.fingerprint !== pinned) return false;
  return verifyRotation(previous.publicKey, pinned, fingerprint, rotation.signature);
}

function enrollMessage(self: AgentIdentity, transcript: Transcript, { boot, sequence }: Mark): MessageOf<'enroll'> {
  const { agent, region, version, rotation, tokens } = self;
  const { agentNonce, overwatchNonce } = transcript;
  const proofs = [...tokens].map(([service, token]) => ({ service, proof: agentProof(token, transcript, service) }));
  const certificate = self.certificate.der;
  return { type: 'enroll', agent, region, version, certificate, rotation, agentNonce, overwatchNonce, boot, sequence, proofs };
}

/**
 *     the answer                                                     result
 *     is no `accept` message of this overwatch                       malformed
 *     has an invalid MAC                                             wrong-mac
 *     has the nonce of another hello                                 replayed
 *     accepts no service, or one without a valid proof               false-overwatch
 *     accepts services, each with a valid proof                      accepted: the certificate is pinned
 */
export function verifyAcceptance(self: AgentIdentity, pending: PendingEnrollment, decoded: Decoded): AcceptedEnrollment | Rejected {
  if ('rejected' in decoded) return { rejected: decoded.rejected };
  const { message } = decoded;
  if (message.type !== 'accept' || message.overwatch !== pending.overwatch) return { rejected: 'malformed' };
  if (!isAuthentic(decoded, pending.key)) return { rejected: 'wrong-mac' };
  if (!isEqual(message.agentNonce, pending.transcript.agentNonce)) return { rejected: 'replayed' };

  const isProven = ({ service, proof }: MessageOf<'accept'>['accepted'][number]) => {
    const token = self.tokens.get(service);
    return token !== undefined && isEqual(proof, overwatchProof(token, pending.transcript, service));
  };
  if (message.accepted.length === 0 || !message.accepted.every(isProven)) return { rejected: 'false-overwatch' };
  const services = message.accepted.map(({ service }) => service);
  return { certificate: pending.certificate, services, declined: message.declined, key: pending.key };
}

/** Identity and secrets of the overwatch. */
export interface OverwatchIdentity extends Identity {
  readonly overwatch: string;
  /** Random bytes of this start, from which the nonces are derived. */
  readonly nonceKey: Uint8Array;
  /** Whether the token alone is enough to replace the certificate of a stale agent. */
  readonly replaceLostCertificate: 'when-stale' | 'never';
  /** The name in `tokens` whose token covers the service: its own, or a wildcard above it. */
  readonly tokenNameOf: (service: string) => string;
  /** Further valid tokens under such a name. `enrolled`: the name of the agent, if it has the pinned certificate or its successor. */
  readonly sharedTokens?: (name: string, enrolled: string | undefined) => readonly string[];
}

/** Recorded state of the agent with that name. */
export interface KnownAgent {
  /** Fingerprint of the pinned certificate; null: an agent of the original OpenGSLB has none. */
  readonly fingerprint: string | null;
  /** Replay mark: the next `enroll` message must be newer. */
  readonly mark: Mark | undefined;
  readonly isStale: boolean;
  /** Whether it sends heartbeats from another address than this message. */
  readonly isElsewhere: boolean;
}

export interface Trust {
  /** Undefined: no agent is pinned under that name. */
  readonly agent: KnownAgent | undefined;
  /** Whether the agent replaced this certificate itself. */
  readonly isSuperseded: (fingerprint: string) => boolean;
  /** Whether another cluster took the identity from this certificate, which still counts as enrolled. Default: no. */
  readonly isDisplaced?: (fingerprint: string) => boolean;
  readonly isRevoked: (fingerprint: string) => boolean;
}

export interface VerifiedEnrollment {
  /** The change that must be in the log before the `accept` message is sent. */
  readonly as: 'known' | 'first-use' | 'rotated' | 'replaced';
  readonly certificate: Certificate;
  /** Services whose token the agent has proven; a wildcard in place of the services that its token covers. */
  readonly services: readonly string[];
  readonly declined: MessageOf<'accept'>['declined'];
  readonly mark: Mark;
  /** Authenticates all further messages between the two. */
  readonly key: Uint8Array;
  /** The encoded `accept` message. */
  readonly accept: Uint8Array;
}

/** The reason is logged; the response is sent to the agent. */
export interface RejectedEnrollment {
  readonly rejected: AgentRejectionReason;
  readonly response: MessageOf<'reject'>;
}

const periodAt = (now: number) => Math.floor(now / identityLimits.nonceLifeMs);

/**
 * Answers a `hello` message. The overwatch stores nothing for it, because any holder of the gossip key can send millions of
 * them: the nonce is derived from the message, and only an `enroll` message with that nonce is processed.
 */
export function createChallenge(self: OverwatchIdentity, { agent, agentNonce }: MessageOf<'hello'>, now: number): MessageOf<'challenge'> {
  const { overwatch, certificate, rotation, nonceKey } = self;
  const overwatchNonce = challengeNonce(nonceKey, agent, agentNonce, periodAt(now));
  return { type: 'challenge', overwatch, certificate: certificate.der, rotation, agentNonce, overwatchNonce };
}

type EnrollMessage = MessageOf<'enroll'>;
type DecodedEnrollment = { readonly message: EnrollMessage; readonly mac: MessageMac | undefined };

/**
 * The first row that matches is the result:
 *
 *     the enroll message                                           result
 *     has no nonce that this agent received recently               replayed
 *     has no certificate, or one for another name                  certificate-invalid
 *     has a revoked certificate                                    revoked
 *     has a certificate that its agent replaced                    superseded-certificate
 *     has an invalid MAC                                           wrong-mac
 *     names no service that has a token here                       unknown-service
 *     proves none of their tokens                                  wrong-token
 *     is of a release that is too old                              unknown-version
 *     otherwise, by the pinned certificate; `known` and `rotated` must also be newer, or are too-old-boot or replayed, and not
 *     from a later start at another address while the agent sends heartbeats, or are in-use-elsewhere:
 *
 *     pinned certificate         condition                                    result
 *     the same                   -                                            known
 *     none, or a legacy agent    dates off by more than a day                 certificate-invalid
 *     none, or a legacy agent    -                                            first-use
 *     another                    its key signed this one as successor         rotated
 *     another                    dates off by more than a day                 certificate-invalid
 *     another                    its agent is stale, and may be replaced      replaced
 *     another                    -                                            fingerprint-mismatch
 */
export function verifyEnrollment(
  self: OverwatchIdentity,
  decoded: DecodedEnrollment,
  trust: Trust,
  now: number,
): VerifiedEnrollment | RejectedEnrollment {
  const { message } = decoded;
  const reject = (rejected: AgentRejectionReason): RejectedEnrollment => {
    return { rejected, response: { type: 'reject', overwatch: self.overwatch, agentNonce: message.agentNonce, reason: rejected } };
  };
  if (!isOwnNonce(self, message, now)) return reject('replayed');
  const certificate = readCertificate(message.certificate);
  if (certificate?.commonName !== commonNameOf('agent', message.agent)) return reject('certificate-invalid');
  if (trust.isRevoked(certificate.fingerprint)) return reject('revoked');
  const isDisplaced = trust.isDisplaced?.(certificate.fingerprint) === true;
  if (trust.isSuperseded(certificate.fingerprint) && !isDisplaced) return reject('superseded-certificate');

  const transcript = transcriptOf(self, message, certificate);
  const key = deriveSharedKey(self.certificate.privateKey, certificate.publicKey, [certificate.fingerprint, self.certificate.fingerprint]);
  if (!isAuthentic(decoded, key)) return reject('wrong-mac');
  const as = comparePin(self, message, certificate, trust.agent, now);
  const services = verifyServices(self, message, transcript, as === 'known' || as === 'rotated' || isDisplaced);
  if (services.accepted.length === 0) return reject(services.declined.some(isWrongToken) ? 'wrong-token' : 'unknown-service');
  if (releaseRejection(message.agent, message.version) !== undefined) return reject('unknown-version');

  if (as === 'certificate-invalid' || as === 'fingerprint-mismatch') return reject(as);
  // A replacement starts a new sequence: the host lost its boot number together with its certificate.
  if (as === 'known' || as === 'rotated') {
    const order = checkReplay(trust.agent?.mark, message);
    if (order !== 'newer') return reject(order);
    // A copy of the agent's host. An agent that only changed its address has not started again.
    if (trust.agent?.isElsewhere && message.boot !== trust.agent.mark?.boot) return reject('in-use-elsewhere');
  }
  return {
    as,
    certificate,
    services: [...new Set(services.accepted.map(({ service }) => self.tokenNameOf(service)))],
    declined: services.declined,
    mark: { boot: message.boot, sequence: message.sequence },
    key,
    accept: encodeAuthenticated(
      {
        type: 'accept',
        overwatch: self.overwatch,
        agentNonce: message.agentNonce,
        ...services,
        ...formerAcceptFields,
      },
      key,
    ),
  };
}

/**
 * Whether this overwatch sent the nonce of the message to the agent. Nonces of this period and the previous one are valid, so that
 * a nonce from the end of a period can still be used.
 */
export function isOwnNonce(
  { nonceKey }: Pick<OverwatchIdentity, 'nonceKey'>,
  { agent, agentNonce, overwatchNonce }: EnrollMessage,
  now: number,
): boolean {
  const current = periodAt(now);
  return [current, current - 1].some((period) => isEqual(overwatchNonce, challengeNonce(nonceKey, agent, agentNonce, period)));
}

function transcriptOf(self: OverwatchIdentity, { agentNonce, overwatchNonce }: EnrollMessage, certificate: Certificate): Transcript {
  const overwatchFingerprint = self.certificate.fingerprint;
  return { agentFingerprint: certificate.fingerprint, overwatchFingerprint, agentNonce, overwatchNonce };
}

type ServiceResults = Pick<MessageOf<'accept'>, 'accepted' | 'declined'>;
const isWrongToken = ({ reason }: ServiceResults['declined'][number]) => reason === 'wrong-token';

/**
 *     token that covers the service       result
 *     none here                           declined: unknown-service
 *     not proven                          declined: wrong-token
 *     proven                              accepted, with the proof of this overwatch
 */
function verifyServices(
  self: OverwatchIdentity,
  { agent, proofs }: EnrollMessage,
  transcript: Transcript,
  isEnrolled: boolean,
): ServiceResults {
  const accepted: ServiceResults['accepted'][number][] = [];
  const declined: ServiceResults['declined'][number][] = [];
  // Each service is verified once, however often the message contains it: a proof costs time.
  for (const [service, proof] of new Map(proofs.map(({ service, proof }) => [service, proof]))) {
    const name = self.tokenNameOf(service);
    const tokens = [self.tokens.get(name) ?? [], self.sharedTokens?.(name, isEnrolled ? agent : undefined) ?? []].flat();
    const token = tokens.find((each) => isEqual(proof, agentProof(each, transcript, service)));
    if (token === undefined) declined.push({ service, reason: tokens.length === 0 ? 'unknown-service' : 'wrong-token' });
    else accepted.push({ service, proof: overwatchProof(token, transcript, service) });
  }
  return { accepted, declined };
}

function comparePin(
  { replaceLostCertificate }: OverwatchIdentity,
  { rotation }: EnrollMessage,
  certificate: Certificate,
  agent: KnownAgent | undefined,
  now: number,
): VerifiedEnrollment['as'] | 'certificate-invalid' | 'fingerprint-mismatch' {
  if (agent?.fingerprint === certificate.fingerprint) return 'known';
  if (agent?.fingerprint && isSuccessor(certificate, rotation, agent.fingerprint)) return 'rotated';
  if (!mayBePinned(certificate, now)) return 'certificate-invalid';
  if (agent === undefined || agent.fingerprint === null) return 'first-use';
  return agent.isStale && replaceLostCertificate === 'when-stale' ? 'replaced' : 'fingerprint-mismatch';
}
