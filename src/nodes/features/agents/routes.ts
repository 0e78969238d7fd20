/**
 * Agent routes with the paths of the original: pinned agents, their certificates, status and claims, and revocation.
 * Deleting an agent also revokes it: without the pin, another host could enroll under the same name unnoticed.
 */

import type { z } from 'zod';
import { encodeCluster, encodeInvited } from '../../../api/cluster-details.ts';
import { executeChange, executeDryRun, requestEnvelope } from '../../../api/execute-command.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { cordonAgent, deleteAgent, forgetAgent, revokeAgent, uncordonAgent } from '../../../api/operations/agents/agent-changes.ts';
import {
  type agentDetailsSchema,
  type agentSchema,
  getAgent,
  listAgents,
  listExpiringAgents,
  thresholdDefault,
} from '../../../api/operations/agents/agents.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve, withStatus } from '../../../api/serve.ts';
import { effectiveStatusText } from '../../../api/shown-values.ts';
import { formatTime } from '../../../base/format-time.ts';
import { memoize } from '../../../base/memoize.ts';
import { hostOf } from '../../../base/values/host-port.ts';
import { readCertificate } from '../../../cluster/identity/certificate.ts';
import { clusterRejectionText, type RejectedBackend, rejectionText } from '../../../cluster/identity/rejections.ts';
import type { SharedSecrets } from '../../../cluster/peers/shared-secrets.ts';
import { claimRejectionOf, hasToken } from '../../../commands/agents/claims.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import type { AgentRejectionReason } from '../../../events/agents/agents.ts';
import { commandCheckFails, containersCapability, exposedCapability, timeoutsCapability } from '../../../events/agents/heartbeats.ts';
import type { Agents } from '../../../inputs/agents/agents.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { agentHostOf } from '../../../projections/agents/agent-host.ts';
import { agentStatusOf } from '../../../projections/agents/agent-status.ts';
import { backendCount } from '../../../projections/agents/claims.ts';
import { readerTermsOf } from '../../../projections/agents/log-readers.ts';
import { isLogReader } from '../../../projections/agents/reader-tokens.ts';
import type { Pin } from '../../../projections/agents/trust.ts';
import { describeWeightReduction, remainingTenths } from '../../../projections/agents/weight-reduction.ts';
import { servicesOf } from '../../../projections/configuration/configuration.ts';
import { clusterTermsOf } from '../../../projections/kubernetes/cluster-terms.ts';
import { serverOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

const millisecondsPerHour = 3_600_000;

export interface AgentContext extends RouteContext {
  /** Undefined: gossip is off, and no agent messages are received. */
  readonly agents: Pick<Agents, 'isConnected' | 'isUdpBlocked' | 'sourceOf' | 'rejectedAgents' | 'gossip'> | undefined;
  /** Undefined: gossip keys change on this node only, and without a guard. */
  readonly keySharing?: { readonly secrets: SharedSecrets; readonly announcer: Agents['announcer'] } | undefined;
}

function encodeAgent({ engine: { state }, agents, clock }: AgentContext, pin: Pin): z.output<typeof agentSchema> {
  const { agent, fingerprint, region, address, services, boot, sequence, position, revokedAt, revokedBecause } = pin;
  const liveness = state.liveness.get(agent);
  const notAfter = certificateExpiry(pin);
  const now = clock.now();
  const problems = state.clusterStatuses.get(agent)?.problems ?? [];
  // After a takeover the pin may keep the gossip address of the displaced cluster, whose member has the same name.
  const source = pin.holder === undefined ? undefined : agents?.sourceOf(agent);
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
    services: [...(clusterTermsOf(state.intent, agent)?.names ?? services)],
    ...(clusterTermsOf(state.intent, agent) && { of_cluster: true as const }),
    ...(isLogReader(pin) && { services: [], logs_of: readerTermsOf(state.intent, agent)?.addresses ?? [] }),
    ...(problems.length > 0 && { cluster_problems: [...problems] }),
    backend_count: backendCount(state, agent),
    rejected_backends: rejectedBackends(state, agent),
    address: source === undefined || source === hostOf(address) ? address : source,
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
  const description = agentHostOf(state, agent);
  if (description === undefined) return null;
  const { publicAddresses, privateAddress, priority, capabilities, restarts } = description;
  return {
    public_addresses: [...publicAddresses],
    private_address: privateAddress,
    priority,
    capabilities: capabilities.filter(
      (name) => ![containersCapability, exposedCapability, timeoutsCapability].some((own) => name.startsWith(own)),
    ),
    restarts: restarts.map(({ at, ...restart }) => ({ ...restart, at: formatTime(at) })),
  };
}

export function rejectedBackends(state: State, agent: string): z.output<typeof agentSchema>['rejected_backends'] {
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
  const names = existingNames(state, rejected, backend);
  const message = rejectionText(rejected, agent, backend);
  return names.length === 0 ? message : `${message} Existing: ${names.slice(0, 10).join(', ')}.`;
}

function existingNames(state: State, rejected: AgentRejectionReason, { service }: RejectedBackend): readonly string[] {
  if (rejected === 'unknown-service') return [...servicesOf(state.configuration)].filter((name) => hasToken(state, name));
  return rejected === 'region-unknown' ? (state.configuration?.domains.get(service)?.regions ?? []) : [];
}

/** null: it has no certificate. Parsing one is slow, and its content does not change. */
const certificateExpiry = memoize(({ certificate }: Pin): number | null =>
  certificate === null ? null : (readCertificate(new Uint8Array(Buffer.from(certificate, 'base64')))?.notAfter ?? null),
);

const millisecondsPerDay = 86_400_000;

const changes = [
  { operation: revokeAgent, done: 'revoked', kind: 'revokeAgent' },
  { operation: forgetAgent, done: 'forgotten', kind: 'removeAgent' },
  { operation: cordonAgent, done: 'cordoned', kind: 'cordonAgent' },
  { operation: uncordonAgent, done: 'uncordoned', kind: 'uncordonAgent' },
] as const;

export function agentRoutes(api: Api, context: AgentContext): void {
  const { engine, clock, generatedAt } = context;
  const { state } = engine;

  const listed = (pins: readonly Pin[], thresholdDays: number) => ({
    agents: pins.map((pin) => encodeAgent(context, pin)),
    rejected: (context.agents?.rejectedAgents() ?? []).map(({ agent, isPinned, reason, address, at }) => {
      const remedy = clusterTermsOf(state.intent, agent) === undefined ? rejectionText(reason, agent) : clusterRejectionText(reason, agent);
      return { agent_id: agent, pinned: isPinned, reason, remedy, address, last_rejected: formatTime(at) };
    }),
    ...encodeInvited(state),
    total: pins.length,
    revoked: pins.filter(({ revokedAt }) => revokedAt !== null).length,
    expiring: pins.filter((pin) => expiresWithin(pin, clock.systemNow(), thresholdDays)).length,
    generated_at: generatedAt(),
  });

  serve(api, listAgents, () => listed([...state.trust.values()], thresholdDefault));

  serve(api, listExpiringAgents, ({ query: { threshold_days: threshold } }) => {
    const pins = [...state.trust.values()].filter((pin) => expiresWithin(pin, clock.systemNow(), threshold));
    return listed(pins, threshold);
  });

  serve(api, getAgent, async ({ params: { id } }) => ({
    ...encodeAgentDetails(context, findPin(state, id)),
    ...(await runInSlices(context.host.time, encodeCluster(state as Configured, id))),
  }));

  for (const { operation, done, kind } of changes) {
    serve(api, operation, async (request) => {
      const { params, query, body } = request;
      const command = { kind, agent: params.id, reason: body.reason, force: query.force };
      const envelope = requestEnvelope(request, command);
      if (query.dry_run) return executeDryRun(context, envelope);
      const { change } = await executeChange(context, request, envelope);
      const rejected = kind === 'cordonAgent' ? rejectedBackends(state, params.id) : [];
      const notes = rejected.map(({ reason, count }) => `; no effect on ${count} of its backends, whose claims are rejected: ${reason}`);
      return { success: true as const, message: `agent ${params.id} ${done}${notes.join('')}`, change };
    });
  }

  serve(api, deleteAgent, async (request, reply) => {
    const { params, query } = request;
    const reason = query.reason ?? 'deleted';
    const command = { kind: 'revokeAgent', agent: params.id, reason, force: query.force } as const;
    const envelope = requestEnvelope(request, command);
    if (query.dry_run) return executeDryRun(context, envelope);
    await executeChange(context, request, envelope);
    return withStatus(reply, 204, undefined);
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
