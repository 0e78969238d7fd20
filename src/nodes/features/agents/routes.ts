/**
 * Agent routes with the paths of the original: pinned agents, their certificates, status and claims, and revocation.
 * Deleting an agent also revokes it: without the pin, another host could enroll under the same name unnoticed.
 */
import { z } from 'zod';
import {
  changeFields,
  commandEnvelope,
  commandHeaders,
  dryRunSchema,
  executeChange,
  executeDryRun,
  reasonText,
  requireReasonWithForce,
} from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import {
  adminAccess,
  effectiveStatus,
  effectiveStatusText,
  flag,
  noQuery,
  operatorAccess,
  responses,
  routeSchema,
  viewerAccess,
} from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { agentName, isoTime } from '../../../base/values/scalars.ts';
import { readCertificate } from '../../../cluster/identity/certificate.ts';
import { type RejectedBackend, rejectionText } from '../../../cluster/identity/rejections.ts';
import type { SharedSecrets } from '../../../cluster/peers/shared-secrets.ts';
import { claimRejectionOf, hasToken } from '../../../commands/agents/claims.ts';
import { type AgentRejectionReason, agentRejectionReasons } from '../../../events/agents/agents.ts';
import { commandCheckFails, containersCapability } from '../../../events/agents/heartbeats.ts';
import type { Agents } from '../../../inputs/agents/agents.ts';
import { hostOf } from '../../../projections/agents/agent-host.ts';
import { agentStatuses, agentStatusOf } from '../../../projections/agents/agent-status.ts';
import { backendCount } from '../../../projections/agents/claims.ts';
import type { Pin } from '../../../projections/agents/trust.ts';
import { describeWeightReduction, remainingTenths } from '../../../projections/agents/weight-reduction.ts';
import { servicesOf } from '../../../projections/configuration/configuration.ts';
import { serverOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

const millisecondsPerHour = 3_600_000;

const hostSchema = z.strictObject({
  public_addresses: z.array(z.string()),
  private_address: z.string().nullable().describe('Address at which other hosts reach its containers; null: unknown.'),
  priority: z.int().describe('The host with the highest priority becomes the leader.'),
  capabilities: z.array(z.string()),
  restarts: z.array(z.strictObject({ container: z.string(), reason: z.string(), at: isoTime })).describe('Newest restarts of containers.'),
});

const agentSchema = z.strictObject({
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
  services: z.array(z.string()).describe('Services that it may report about.'),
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

const agentDetailsSchema = agentSchema.extend({
  backends: z.array(claimSchema),
  weight_tenths: z.int().min(0).max(10).describe('Remaining share of the weights after the weight reduction, in tenths.'),
  signals: z.string().nullable().describe('Signals that reduce the weights; null: none.'),
});

export interface AgentContext extends RouteContext {
  /** Undefined: gossip is off, and no agent messages are received. */
  readonly agents: Pick<Agents, 'isConnected' | 'isUdpBlocked' | 'rejectedAgents' | 'gossip'> | undefined;
  /** Undefined: gossip keys change on this node only, and without a guard. */
  readonly keySharing?: { readonly secrets: SharedSecrets; readonly announcer: Agents['announcer'] } | undefined;
}

function encodeAgent({ engine: { state }, agents, clock }: AgentContext, pin: Pin): z.output<typeof agentSchema> {
  const { agent, fingerprint, region, address, services, boot, sequence, position, revokedAt, revokedBecause } = pin;
  const liveness = state.liveness.get(agent);
  const notAfter = certificateExpiry(pin);
  const now = clock.now();
  return {
    agent_id: agent,
    fingerprint,
    region,
    first_seen: formatTime(pin.pinnedAt),
    last_seen: liveness === undefined ? null : formatTime(liveness.heardAt),
    not_after: notAfter === null ? null : formatTime(notAfter),
    expires_in_hours: notAfter === null ? null : Math.floor((notAfter - clock.systemNow()) / millisecondsPerHour),
    revoked: revokedAt !== null,
    ...(revokedAt !== null && { revoked_at: formatTime(revokedAt), revoked_reason: revokedBecause ?? '' }),
    status: agentStatusOf(state, pin),
    unauthenticated: pin.legacy,
    connected: agents?.isConnected(agent, address) ?? null,
    udp_blocked: agents?.isUdpBlocked(agent) ?? null,
    heartbeat_age_seconds: liveness === undefined ? null : Math.max(0, now - liveness.heardAt) / 1_000,
    interval_seconds: liveness === undefined ? null : liveness.intervalMs / 1_000,
    stale_after_seconds: liveness === undefined ? null : liveness.limitMs / 1_000,
    stale_since: liveness === undefined || liveness.staleSince === null ? null : formatTime(liveness.staleSince),
    cordon: encodeCordon(state, agent),
    host: encodeHost(state, agent),
    services: [...services],
    backend_count: backendCount(state, agent),
    rejected_backends: rejectedBackends(state, agent),
    address,
    boot,
    sequence,
    position,
  };
}

function encodeCordon({ cordons }: State, agent: string): z.output<typeof agentSchema>['cordon'] {
  const cordon = cordons.get(agent);
  return cordon === undefined ? null : { reason: cordon.reason, by: cordon.actor?.name ?? null, since: formatTime(cordon.at) };
}

function encodeHost(state: State, agent: string): z.output<typeof agentSchema>['host'] {
  const description = hostOf(state, agent);
  if (description === undefined) return null;
  const { publicAddresses, privateAddress, priority, capabilities, restarts } = description;
  return {
    public_addresses: [...publicAddresses],
    private_address: privateAddress,
    priority,
    capabilities: capabilities.filter((name) => !name.startsWith(containersCapability)),
    restarts: restarts.map(({ at, ...restart }) => ({ ...restart, at: formatTime(at) })),
  };
}

function rejectedBackends(state: State, agent: string): z.output<typeof agentSchema>['rejected_backends'] {
  const byReason = new Map<AgentRejectionReason, { reason: AgentRejectionReason; count: number; remedy: string }>();
  for (const claim of state.claims.get(agent)?.backends.values() ?? []) {
    const reason = claimRejectionOf(state, agent, claim);
    if (reason === undefined) continue;
    const known = byReason.get(reason);
    if (known === undefined) byReason.set(reason, { reason, count: 1, remedy: remedyOf(state, reason, agent, claim) });
    else known.count += 1;
  }
  return [...byReason.values()];
}

function encodeAgentDetails(context: AgentContext, pin: Pin): z.output<typeof agentDetailsSchema> {
  const { state } = context.engine;
  const { agent } = pin;
  const reduction = state.weightReductions.get(agent);
  const backends = [...(state.claims.get(agent)?.backends.values() ?? [])].map((claim) => {
    const { service, address, port, weight, healthy, draining, since } = claim;
    const server = serverOf(state.registry, service, address, port);
    const rejected = claimRejectionOf(state, agent, claim) ?? null;
    return {
      service,
      address,
      port,
      weight,
      healthy,
      draining: draining === commandCheckFails ? null : draining,
      since: formatTime(since),
      accepted: server?.agent === agent,
      effective_status: server === undefined ? null : effectiveStatusText(state, server),
      rejected,
      remedy: rejected === null ? null : remedyOf(state, rejected, agent, claim),
    };
  });
  const tenths = remainingTenths(state.weightReductions, agent);
  return {
    ...encodeAgent(context, pin),
    backends,
    weight_tenths: tenths,
    signals: reduction === undefined ? null : describeWeightReduction(reduction),
  };
}

/** For a wrong name, with the names that exist. */
function remedyOf(state: State, rejected: AgentRejectionReason, agent: string, backend: RejectedBackend): string {
  const { configuration } = state;
  const names =
    rejected === 'unknown-service'
      ? [...servicesOf(configuration)].filter((name) => hasToken(state, name))
      : rejected === 'region-unknown'
        ? (configuration?.domains.get(backend.service)?.regions ?? [])
        : [];
  const message = rejectionText(rejected, agent, backend);
  return names.length === 0 ? message : `${message} Existing: ${names.slice(0, 10).join(', ')}.`;
}

/** Cached, because parsing a certificate is slow and its content does not change. */
const certificateExpiries = new WeakMap<Pin, number | null>();

/** null: it has no certificate. */
function certificateExpiry(pin: Pin): number | null {
  let end = certificateExpiries.get(pin);
  if (end === undefined) {
    const { certificate } = pin;
    end = certificate === null ? null : (readCertificate(new Uint8Array(Buffer.from(certificate, 'base64')))?.notAfter ?? null);
    certificateExpiries.set(pin, end);
  }
  return end;
}

const millisecondsPerDay = 86_400_000;
const thresholdDefault = 30;

const count = z.int().nonnegative();
const rejectedAgentSchema = z.strictObject({
  agent_id: z.string().describe('Name in the message.'),
  pinned: z.boolean().describe('Whether an agent of this name has enrolled; otherwise the sender may have invented the name.'),
  reason: z.enum(agentRejectionReasons),
  remedy: z.string(),
  address: z.string().nullable(),
  last_rejected: isoTime,
});

const listAnswer = z.strictObject({
  agents: z.array(agentSchema),
  rejected: z.array(rejectedAgentSchema).describe('Agents whose enrollment or messages were rejected in the last minutes.'),
  total: count,
  revoked: count,
  expiring: count.describe('Trusted agents whose certificate expires within the threshold.'),
  generated_at: isoTime,
});

const days = z
  .string()
  .regex(/^\d{1,5}$/, 'expected a number of days')
  .default(String(thresholdDefault))
  .transform(Number);

const agentPath = z.strictObject({ id: agentName });
const force = flag.describe('Skips the protection of the last healthy server.');
const dryRun = flag.describe('Returns the effect without applying it.');
const changeQuery = z.strictObject({ force, dry_run: dryRun });
const changeBody = z.strictObject({ reason: reasonText });
const deleteQuery = requireReasonWithForce(
  z.strictObject({ force, dry_run: dryRun, reason: reasonText.optional().describe('Required with `force`.') }),
);
const done = z.strictObject({ success: z.literal(true), message: z.string(), ...changeFields });

const changes = [
  { verb: 'revoke', done: 'revoked', kind: 'revokeAgent', config: adminAccess, summary: 'Revoke an agent and its certificate' },
  {
    verb: 'forget',
    done: 'forgotten',
    kind: 'removeAgent',
    config: adminAccess,
    summary: 'Remove an agent that is gone, with its servers',
  },
  { verb: 'cordon', done: 'cordoned', kind: 'cordonAgent', config: operatorAccess, summary: 'Drain all backends of an agent' },
  { verb: 'uncordon', done: 'uncordoned', kind: 'uncordonAgent', config: operatorAccess, summary: 'End the cordon of an agent' },
] as const;

export function agentRoutes(api: Api, context: AgentContext): void {
  const { engine, clock, generatedAt } = context;
  const { state } = engine;

  const listed = (pins: readonly Pin[], thresholdDays: number) => ({
    agents: pins.map((pin) => encodeAgent(context, pin)),
    rejected: (context.agents?.rejectedAgents() ?? []).map(({ agent, isPinned, reason, address, at }) => {
      return { agent_id: agent, pinned: isPinned, reason, remedy: rejectionText(reason, agent), address, last_rejected: formatTime(at) };
    }),
    total: pins.length,
    revoked: pins.filter(({ revokedAt }) => revokedAt !== null).length,
    expiring: pins.filter((pin) => expiresWithin(pin, clock.systemNow(), thresholdDays)).length,
    generated_at: generatedAt(),
  });

  const agentsRoute = routeSchema('List agents, including revoked ones', noQuery, listAnswer);
  api.get('/overwatch/agents', { config: viewerAccess, schema: agentsRoute }, () => listed([...state.trust.values()], thresholdDefault));

  const expiringSchema = routeSchema('List agents whose certificate expires soon', z.strictObject({ threshold_days: days }), listAnswer);
  api.get('/overwatch/agents/expiring', { config: viewerAccess, schema: expiringSchema }, ({ query: { threshold_days: threshold } }) => {
    const pins = [...state.trust.values()].filter((pin) => expiresWithin(pin, clock.systemNow(), threshold));
    return listed(pins, threshold);
  });

  const oneSchema = {
    summary: 'Get an agent with its claims',
    params: agentPath,
    querystring: noQuery,
    response: responses(agentDetailsSchema),
  };
  api.get('/overwatch/agents/:id', { config: viewerAccess, schema: oneSchema }, ({ params: { id } }) =>
    encodeAgentDetails(context, findPin(state, id)),
  );

  const changeSchema = {
    params: agentPath,
    querystring: changeQuery,
    headers: commandHeaders,
    body: changeBody,
    response: responses(z.union([done, dryRunSchema])),
  };
  for (const { verb, done, kind, config, summary } of changes) {
    api.post(`/overwatch/agents/:id/${verb}`, { config, schema: { ...changeSchema, summary } }, async (request) => {
      const { params, query, headers, body } = request;
      const command = { kind, agent: params.id, reason: body.reason, force: query.force };
      const envelope = commandEnvelope(identityOf(request), headers['idempotency-key'], command);
      if (query.dry_run) return executeDryRun(engine, envelope);
      const { change } = await executeChange(context, request, envelope);
      const rejected = verb === 'cordon' ? rejectedBackends(state, params.id) : [];
      const notes = rejected.map(({ reason, count }) => `; no effect on ${count} of its backends, whose claims are rejected: ${reason}`);
      return { success: true as const, message: `agent ${params.id} ${done}${notes.join('')}`, change };
    });
  }

  const deleteSchema = {
    summary: 'Revoke an agent',
    params: agentPath,
    querystring: deleteQuery,
    headers: commandHeaders,
    response: { ...responses(dryRunSchema), 204: z.undefined().describe('The agent is revoked.') },
  };
  api.delete('/overwatch/agents/:id', { config: adminAccess, schema: deleteSchema }, async (request, reply) => {
    const { params, query, headers } = request;
    const reason = query.reason ?? 'deleted';
    const command = { kind: 'revokeAgent', agent: params.id, reason, force: query.force } as const;
    const envelope = commandEnvelope(identityOf(request), headers['idempotency-key'], command);
    if (query.dry_run) return reply.send(await executeDryRun(engine, envelope));
    await executeChange(context, request, envelope);
    return reply.code(204).send();
  });
}

function expiresWithin(pin: Pin, now: number, thresholdDays: number): boolean {
  const end = pin.revokedAt === null ? certificateExpiry(pin) : null;
  return end !== null && end - now <= thresholdDays * millisecondsPerDay;
}

function findPin({ trust }: State, agent: string): Pin {
  const pin = trust.get(agent);
  if (pin !== undefined) return pin;
  throw new ApiError('unknown-agent', `there is no agent ${agent}`, 'GET /api/v1/overwatch/agents lists the agents');
}
