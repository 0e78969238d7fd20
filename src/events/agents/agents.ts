/**
 * Events about agents: which agents are trusted, for which services, and which were rejected. They contain public
 * data only, never tokens or private keys.
 */
import { z } from 'zod';
import { agentName, serviceName, sha256 } from '../../base/values/scalars.ts';
import { agentRejectionReasons } from '../../base/values/vocabulary.ts';
import { defineEvent } from '../define-event.ts';

/** Number of starts of an agent, and of its messages since the last start. The pair only increases. */
export const mark = { boot: z.int().nonnegative(), sequence: z.int().nonnegative() };

/** DER in base64. */
const certificate = z.base64().max(8_192);
const gossipAddress = z.string().max(300);

export const agentPinned = defineEvent({
  type: 'agent.pinned',
  code: 40,
  meaning: 'An agent enrolled. Its certificate is pinned, and it may report backends of the names whose tokens it proved.',
  data: z.strictObject({
    agent: agentName,
    /** SHA-256 of the certificate; null: a legacy agent, which has none. */
    fingerprint: sha256.nullable(),
    certificate: certificate.nullable(),
    /** Region of its backends. */
    region: z.string(),
    services: z.array(serviceName).max(1_000),
    /** Gossip address of the agent; without a port, the source of its connections, because the overwatch did not reach it. */
    address: gossipAddress,
    /** Whether it is an agent of the original OpenGSLB, which is not authenticated. */
    legacy: z.boolean(),
  }),
});

export const agentRotated = defineEvent({
  type: 'agent.rotated',
  code: 41,
  meaning: 'An agent replaced its certificate. The previous certificate signed the new one and is no longer accepted.',
  data: z.strictObject({ agent: agentName, fingerprint: sha256, previous: sha256, certificate }),
});

export const agentRevoked = defineEvent({
  type: 'agent.revoked',
  code: 42,
  meaning: 'An agent was revoked. Its certificate is never accepted again.',
  data: z.strictObject({ agent: agentName, fingerprint: sha256.nullable(), reason: z.string().min(1).max(1_000) }),
});

export const agentForgotten = defineEvent({
  type: 'agent.forgotten',
  code: 105,
  meaning: 'An agent that is gone was removed. It may enroll again.',
  data: z.strictObject({ agent: agentName, reason: z.string().min(1).max(1_000) }),
});

export type AgentRejectionReason = (typeof agentRejectionReasons)[number];

export const agentRejected = defineEvent({
  type: 'agent.rejected',
  code: 43,
  meaning: 'Messages or enrollments under the name of this agent were rejected. The event counts them since the previous one.',
  data: z.strictObject({
    agent: agentName,
    reason: z.enum(agentRejectionReasons),
    /** Source address, or the backend concerned; null: unknown. */
    address: gossipAddress.nullable(),
    count: z.int().positive(),
  }),
});

const cordon = { agent: agentName, reason: z.string().min(1).max(1_000) };

export const agentCordoned = defineEvent({
  type: 'agent.cordoned',
  code: 77,
  meaning: 'An operator cordoned the host of an agent: all backends of the agent drain until it is uncordoned.',
  data: z.strictObject(cordon),
});

export const agentUncordoned = defineEvent({
  type: 'agent.uncordoned',
  code: 78,
  meaning: 'An operator ended the cordon of an agent.',
  data: z.strictObject(cordon),
});

export const agentLeft = defineEvent({
  type: 'agent.left',
  code: 44,
  meaning: 'An agent left in order. Its claims do not apply until its next heartbeat.',
  data: z.strictObject({ agent: agentName, ...mark }),
});
