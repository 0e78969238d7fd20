/** Agents with their certificates, status and claims, at the paths of the original. */

import { z } from 'zod';
import { agentName, isoTime } from '../../../base/values/scalars.ts';
import { agentRejectionReasons, agentStatuses } from '../../../base/values/vocabulary.ts';
import { effectiveStatus, numberIn } from '../fields.ts';
import { readOperation } from '../operation.ts';

const hostSchema = z.strictObject({
  public_addresses: z.array(z.string()),
  private_address: z.string().nullable().describe('Address at which other hosts reach its containers; null: unknown.'),
  priority: z.int().describe('The host with the highest priority becomes the leader.'),
  capabilities: z.array(z.string()),
  restarts: z.array(z.strictObject({ container: z.string(), reason: z.string(), at: isoTime })).describe('Newest restarts of containers.'),
});

const clusterProblems = z.array(z.strictObject({ reason: z.string(), remedy: z.string() }));

const invitationFields = {
  region: z.string(),
  names: z.array(z.string()),
  networks: z.array(z.string()).nullable().describe('Null: all ordinary addresses.'),
  dns_suffixes: z.array(z.string()),
};

export const agentSchema = z.strictObject({
  agent_id: z.string(),
  fingerprint: z.string().nullable().describe('SHA-256 of the certificate; null: none.'),
  region: z.string(),
  first_seen: isoTime.describe('Time when the current certificate was pinned.'),
  last_seen: isoTime.nullable().describe('Time of the last heartbeat; null: none.'),
  not_after: isoTime.nullable().describe('Expiry of the certificate; null: none.'),
  expires_in_hours: z.int().nullable(),
  revoked: z.boolean(),
  revoked_at: isoTime.optional(),
  revoked_reason: z.string().optional(),
  status: z.enum(agentStatuses),
  unauthenticated: z.boolean().describe('Whether it is an agent of the original OpenGSLB, which has no identity.'),
  connected: z.boolean().nullable().describe('Whether it is currently a gossip member; null: gossip is disabled.'),
  udp_blocked: z.boolean().nullable().describe('Whether its heartbeats use TCP, because UDP is blocked; null: gossip is disabled.'),
  heartbeat_age_seconds: z.number().nullable(),
  interval_seconds: z.number().nullable().describe('Heartbeat interval.'),
  stale_after_seconds: z.number().nullable().describe('Time without a heartbeat after which it is stale.'),
  stale_since: isoTime.nullable(),
  cordon: z
    .strictObject({ reason: z.string(), by: z.string().nullable(), since: isoTime })
    .nullable()
    .describe('An operator cordoned it: all of its backends drain. null: not cordoned.'),
  host: hostSchema.nullable().describe('Description of its host; null: none.'),
  services: z.array(z.string()).describe('Names that it may report about.'),
  of_cluster: z
    .literal(true)
    .optional()
    .describe('It is the agent of a Kubernetes cluster, and `services` are the names of its invitation.'),
  logs_of: z
    .array(z.string())
    .optional()
    .describe('It only reads the access logs of the host with these addresses, and has no `services`.'),
  cluster_problems: clusterProblems.optional().describe('What the agent of a cluster reports as wrong. Omitted: nothing.'),
  backend_count: z.int().describe('Number of backends that it reports.'),
  rejected_backends: z
    .array(z.strictObject({ reason: z.enum(agentRejectionReasons), count: z.int(), remedy: z.string() }))
    .describe('Reported backends that this overwatch rejects, by reason. The remedy is that of the first one.'),
  address: z.string().describe('Gossip address.'),
  boot: z.int().describe('Number of its start; `sequence` numbers its messages since then.'),
  sequence: z.int(),
  position: z.int().describe('Position of the event that pinned it.'),
});

const claimSchema = z.strictObject({
  service: z.string(),
  address: z.string(),
  port: z.int(),
  weight: z.int(),
  healthy: z.boolean().describe('Health as reported by the agent.'),
  draining: z.string().nullable().describe('Reason of the drain; null: not draining.'),
  since: isoTime,
  accepted: z.boolean().describe('Whether the server is assigned to this agent.'),
  effective_status: effectiveStatus.nullable().describe('Effective status; null: the server does not exist.'),
  rejected: z.enum(agentRejectionReasons).nullable().describe('Why the claim is rejected; null: accepted.'),
  remedy: z.string().nullable().describe('Explanation and remedy of the rejection.'),
});

export const agentDetailsSchema = agentSchema.extend({
  backends: z.array(claimSchema),
  cluster: z
    .strictObject({
      ...invitationFields,
      problems: clusterProblems.describe('What the agent cannot read.'),
      rejected: z.array(z.strictObject({ name: z.string(), object: z.string(), reason: z.string(), remedy: z.string() })),
    })
    .optional()
    .describe('The invitation and problems of its Kubernetes cluster. Omitted: it is no agent of one.'),
  weight_tenths: z.int().min(0).max(10).describe('Remaining share of the weights after the weight reduction, in tenths.'),
  signals: z.string().nullable().describe('Signals that reduce the weights; null: none.'),
});
export const thresholdDefault = 30;

const count = z.int().nonnegative();
const rejectedAgentSchema = z.strictObject({
  agent_id: z.string().describe('Name in the message.'),
  pinned: z.boolean().describe('Whether an agent of this name has enrolled; otherwise the sender may have invented the name.'),
  reason: z.enum(agentRejectionReasons),
  remedy: z.string(),
  address: z.string().nullable(),
  last_rejected: isoTime,
});

export const invitedClusterSchema = z.strictObject({ cluster: z.string(), ...invitationFields, remedy: z.string() });

const listAnswer = z.strictObject({
  agents: z.array(agentSchema),
  rejected: z.array(rejectedAgentSchema).describe('Agents whose enrollment or messages were rejected in the last minutes.'),
  invited: z
    .array(invitedClusterSchema)
    .optional()
    .describe('Invited Kubernetes clusters whose agent has not enrolled at this overwatch. Omitted: none.'),
  total: count,
  revoked: count,
  expiring: count.describe('Trusted agents whose certificate expires within the threshold.'),
  generated_at: isoTime,
});

const days = numberIn(0, 99_999, 'expected a number of days').prefault(String(thresholdDefault));

export const agentPath = z.strictObject({ id: agentName });

export const listAgents = readOperation({
  path: '/overwatch/agents',
  summary: 'List agents, including revoked ones',
  responses: { 200: listAnswer },
});

export const listExpiringAgents = readOperation({
  path: '/overwatch/agents/expiring',
  summary: 'List agents whose certificate expires soon',
  query: z.strictObject({ threshold_days: days }),
  responses: { 200: listAnswer },
});

export const getAgent = readOperation({
  path: '/overwatch/agents/:id',
  summary: 'Get an agent with its claims',
  params: agentPath,
  responses: { 200: agentDetailsSchema },
});
