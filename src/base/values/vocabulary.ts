/** Words and numbers that the API shows. They are apart from the code that decides by them, so that a client loads only this. */

/**
 *     state      meaning
 *     starting   waits for the first results of health checks
 *     active     keeps its receiver current
 *     standby    another node writes
 *     failing    its last attempt failed, and is repeated
 */
export const publisherStates = ['starting', 'active', 'standby', 'failing'] as const;

export const delayCauses = ['slots', 'endpoint', 'busy', 'resources', 'log', 'thread'] as const;

/** In order of preference: only the first tier that is not empty is answered (I5). */
export const tiers = ['healthy', 'draining', 'unknown', 'unhealthy'] as const;

/**
 * The maximum number of addresses in one answer, whatever is configured. A name with n servers has n answer variants,
 * so this limit keeps memory and update time proportional to n. Also, 64 IPv4 addresses with their signature still fit
 * into one datagram.
 */
export const answerAddressesMax = 64;

/** All statuses, and all sources in the order of the table. */
export const healthStatuses = ['healthy', 'unhealthy', 'draining', 'stale', 'unknown'] as const;

export const statusSources = [
  'human-override',
  'tool-override',
  'region-drain',
  'address-drain',
  'cordon',
  'agent-drain',
  'validation',
  'liveness',
  'agent-claim',
  'registration',
  'nothing',
] as const;

export const agentStatuses = ['healthy', 'stale', 'left', 'unknown', 'revoked'] as const;

/** Reasons for rejecting an agent or a part of its claims. The list is closed: programs match on it. */
export const agentRejectionReasons = [
  'address-held',
  'address-not-allowed',
  'agent-unknown',
  'certificate-invalid',
  'false-overwatch',
  'fingerprint-mismatch',
  'in-use-elsewhere',
  'legacy-refused',
  'malformed',
  'over-budget',
  'region-unknown',
  'replayed',
  'revoked',
  'service-not-proven',
  'superseded-certificate',
  'too-large',
  'too-many-agents',
  'too-many-servers',
  'too-many-services',
  'too-old-boot',
  'unknown-service',
  'unknown-version',
  'wrong-mac',
  'wrong-token',
] as const;

export const monitorStatuses = ['up', 'degraded', 'down', 'unknown'] as const;

/** The stages of a successor, in order; the first key of a zone is `active` immediately. */
export const keyStages = ['published', 'announced', 'trusted', 'active', 'retiring'] as const;

/** Zone key and secure entry point: every key is a combined one (RFC 4034 section 2.1.1). */
export const keyFlags = 257;

export const shiftStepsMax = 20;

export const shiftTargetKinds = ['region', 'address', 'dns_name', 'agent'] as const;

export const bucketCount = 256;

export const roles = ['viewer', 'operator', 'admin', 'probe'] as const;

/** What overwatches compare. */
export const sectionNames = [
  'configuration',
  'zone',
  'record',
  'region',
  'domain',
  'server',
  'network',
  'override',
  'cordon',
  'drain',
  'shift',
  'revocation',
  'key',
] as const;

/** Of a shared change on one overwatch. */
export const changeStatuses = ['applied', 'replaced', 'suspended'] as const;

export const webhookTemplates = [
  'json',
  'slack',
  'alertmanager',
  'teams',
  'discord',
  'pagerduty',
  'ntfy',
  'email',
  'telegram',
  'google_chat',
  'gotify',
  'heartbeat',
] as const;

export const webhookSeverities = ['warning', 'critical'] as const;

export const claimedStatuses = ['healthy', 'unhealthy', 'draining'] as const;

export const routingStages = ['allowed', 'available', 'selected', 'moved', 'families'] as const;

/** What has happened to the new gossip key of a rekey, in order. `alone`: all other keys are removed. */
export const rekeyStages = ['installed', 'used', 'alone'] as const;

/** The longest freeze: a forgotten one must end by itself. */
export const freezeMsMax = 86_400_000;
/** The same holds for a mute. */
export const muteMsMax = 86_400_000;

/** The kinds of Kubernetes objects whose hosts an agent reports, and how overwatches check their load balancers. */
export const objectKinds = ['Ingress', 'HTTPRoute', 'Service'] as const;
export const clusterCheckTypes = ['http', 'https', 'tcp'] as const;

/** What a change may do that its author does not intend. */
export const warningKinds = [
  'emptied-zone',
  'mail',
  'nameserver',
  'delegation',
  'hidden-wildcard',
  'dangling-cname',
  'removed-name',
  'wrong-value',
  'ended-shift',
  'lost-family',
  'agent-server',
  'removed-key',
  'set-by-person',
  'other-override',
  'ill-server',
  'check-without-host',
  'skipped-servers',
  'unanswered-server',
  'follows-failover',
  'bypasses-failover',
  'zone-at-provider',
] as const;
