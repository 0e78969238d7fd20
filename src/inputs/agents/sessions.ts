/**
 * Keeps a session in memory for each pinned agent: the shared key, and the highest sequence received. Both are derived from
 * the log when the first message of an agent arrives, and again when another certificate or cluster is pinned. The sequence here is
 * ahead of the projection by the events that are not yet recorded.
 */

import { type KeyObject, X509Certificate } from 'node:crypto';
import { hostOf } from '../../base/values/host-port.ts';
import { highestMark, type Mark } from '../../cluster/identity/agent-messages.ts';
import { isP256, type OwnCertificate } from '../../cluster/identity/certificate.ts';
import type { KnownAgent, Trust } from '../../cluster/identity/handshake.ts';
import { deriveSharedKey } from '../../cluster/identity/proofs.ts';
import type { ClusterClaim } from '../../commands/agents/agent-commands.ts';
import { isReplaceable } from '../../commands/agents/server-owner.ts';
import { agentStatusOf } from '../../projections/agents/agent-status.ts';
import { type Pin, trusted } from '../../projections/agents/trust.ts';
import { lifeOfHolder, otherHolderOf } from '../../projections/kubernetes/cluster-holders.ts';
import { isClusterAgent } from '../../projections/kubernetes/cluster-terms.ts';
import type { State } from '../../projections/state.ts';

export interface Session {
  readonly fingerprint: string;
  /** The UID of the cluster to which the identity is bound. */
  readonly holder?: string | undefined;
  /** Authenticates all messages between the agent and this node. It outlasts a renewal of this node until the agent enrolls again. */
  key: Uint8Array;
  mark: Mark | undefined;
  /** Mark of the last accepted `enroll` message since the node started. */
  enrollmentMark: Mark | undefined;
  /** Whether this node has the tokens with which it verified the last enrollment. False if there was none since the node started. */
  hasSameTokens: () => boolean;
  /** Of the last enrollment of a bound cluster: the time of its invitation. Undefined: its token is replaced. */
  invitedAt?: number | undefined;
}

export interface Sessions {
  /** Returns the session of an agent with a valid pin and a certificate. */
  get(agent: string): Session | undefined;
  /** The recorded address of a trusted agent. */
  addressOf(agent: string): string | undefined;
  /** Returns the trust state of this name; `address`: of the agent that uses it now. */
  trustOf(agent: string, address: string, claim?: ClusterClaim): Trust;
  /** Whether this node hears that cluster as the holder of the identity. */
  isHeard(agent: string, uid: string): boolean;
}

/** `ownCertificate`: the current one. */
export function createSessions(state: State, ownCertificate: () => Pick<OwnCertificate, 'fingerprint' | 'privateKey'>): Sessions {
  const sessions = new Map<string, Session>();

  function get(agent: string): Session | undefined {
    const pin = trusted(state.trust, agent);
    if (pin === undefined || pin.fingerprint === null || pin.certificate === null) {
      sessions.delete(agent);
      return undefined;
    }
    const known = sessions.get(agent);
    if (known?.fingerprint === pin.fingerprint && known.holder === pin.holder?.uid) return known;
    const { fingerprint } = pin;
    const publicKey = publicKeyIn(pin.certificate);
    if (publicKey === undefined) return undefined;
    const own = ownCertificate();
    const key = deriveSharedKey(own.privateKey, publicKey, [fingerprint, own.fingerprint]);
    const session = { fingerprint, holder: pin.holder?.uid, key, mark: markOf(pin), enrollmentMark: undefined, hasSameTokens: () => false };
    sessions.set(agent, session);
    return session;
  }

  /**
   *     pin of the name     result
   *     none                undefined
   *     revoked             undefined: the certificate stays revoked, a new one with a valid token is accepted
   *     of another cluster  the agent without its mark; it is elsewhere while that cluster lives
   *     valid               the agent
   */
  function knownAgent(agent: string, address: string, claim: ClusterClaim | undefined): KnownAgent | undefined {
    const pin = trusted(state.trust, agent);
    if (pin === undefined) return undefined;
    if (otherHolderOf(state, agent, claim?.uid) !== undefined) {
      const isStale = claim?.isPreferred === true || lifeOfHolder(state, agent) === 'gone';
      return { fingerprint: pin.fingerprint, mark: undefined, isStale, isElsewhere: !isStale };
    }
    const session = pin.fingerprint === null ? undefined : get(agent);
    return {
      fingerprint: pin.fingerprint,
      mark: enrollmentMarkOf(session, session?.mark ?? markOf(pin)),
      isStale: isReplaceable(state, pin, address),
      // The next pod of a cluster's agent has another address.
      isElsewhere: !isClusterAgent(pin) && agentStatusOf(state, pin) === 'healthy' && hostOf(pin.address) !== hostOf(address),
    };
  }

  return {
    get,
    addressOf: (agent) => trusted(state.trust, agent)?.address,
    isHeard: (agent, uid) => trusted(state.trust, agent)?.holder?.uid === uid && lifeOfHolder(state, agent) === 'heard',
    trustOf: (agent, address, claim) => ({
      agent: knownAgent(agent, address, claim),
      isDisplaced: (fingerprint) => otherHolderOf(state, agent, claim?.uid)?.displaced.includes(fingerprint) ?? false,
      isSuperseded: (fingerprint) => state.trust.get(agent)?.past.includes(fingerprint) ?? false,
      isRevoked: (fingerprint) => isRevoked(state.trust.get(agent), fingerprint),
    }),
  };
}

/** A certificate contains the name of its agent, so only the pin of that name can match. */
function isRevoked(pin: Pin | undefined, fingerprint: string): boolean {
  return pin !== undefined && pin.revokedAt !== null && pin.fingerprint === fingerprint;
}

/**
 * The mark that an `enroll` message must exceed. The nonce of this node proves that it is new. It may arrive later than heartbeats
 * that were sent after it, so within a boot it is compared with the previous `enroll` message only.
 */
function enrollmentMarkOf(session: Session | undefined, mark: Mark | undefined): Mark | undefined {
  if (mark === undefined) return undefined;
  const previous = session?.enrollmentMark;
  return { boot: mark.boot, sequence: previous?.boot === mark.boot ? previous.sequence : -1 };
}

/** Certificates are validated before they are pinned. A damaged one, or one on another curve, has no key. */
function publicKeyIn(certificate: string): KeyObject | undefined {
  try {
    const { publicKey } = new X509Certificate(Buffer.from(certificate, 'base64'));
    return isP256(publicKey) ? publicKey : undefined;
  } catch {
    return undefined;
  }
}

/** Undefined for an agent without received messages. */
function markOf({ boot, sequence }: Pin): Mark | undefined {
  return boot === 0 && sequence === 0 ? undefined : { boot, sequence };
}

/** Records that this `enroll` message was accepted. */
export function recordEnrollment(session: Session, mark: Mark): void {
  recordMessage(session, mark);
  session.enrollmentMark = highestMark(session.enrollmentMark, mark);
}

/** Records that this message was accepted. */
export function recordMessage(session: Session, { boot, sequence }: Mark): void {
  session.mark = highestMark(session.mark, { boot, sequence });
}
