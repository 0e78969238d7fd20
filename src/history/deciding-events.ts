/**
 * The events that decide an answer, besides those that define services, servers and agents: with these alone, a replay gives the same
 * answer. Tested with generated logs. Rare exceptions are an agent's claim that a drain hides, and votes without a majority that began the
 * minute after which this overwatch decides alone. The verdict on an outlier or a kept server rests on hundreds of results, of which
 * only the last bad ones are cited.
 */

import { claimOn } from '../projections/agents/claims.ts';
import type { ServiceAnswer } from '../projections/answers/answers.ts';
import { decidingReportOf } from '../projections/answers/candidate-tiers.ts';
import { comparedOf } from '../projections/explain/outliers.ts';
import { isValidationEnabled } from '../projections/health/check-settings.ts';
import { healthOf } from '../projections/health/health.ts';
import { isPassing, withVotedChecks } from '../projections/health/votes.ts';
import type { Server } from '../projections/servers/registry.ts';
import { bareStatusOf, statusOf } from '../projections/servers/status.ts';
import type { State } from '../projections/state.ts';

/** In the order of the log. */
export function decidingEvents(state: State, { service, candidates }: ServiceAnswer): number[] {
  const positions = candidates.flatMap(({ servers }) =>
    servers.flatMap(({ server, sources, rule, condition }) => [
      ...bareStatusOf(sources).causes,
      decidingReportOf({ rule, condition })?.position ?? 0,
      // The tier of a server that drains depends on whether it is unhealthy as well.
      ...(statusOf(condition) === 'draining' ? sources.observed.causes : []),
      ...confirmationOf(state, server),
      claimOn(state.claims, server)?.position ?? 0,
      heartbeatBehind(state, server),
      (server.agent === undefined ? undefined : state.weightReductions.get(server.agent)?.position) ?? 0,
    ]),
  );
  const compared = candidates.flatMap((candidate) => comparedOf(state, service, candidate)?.evidence.causes ?? []);
  return [...new Set([...positions, ...compared])].filter((position) => position > 0).sort((a, b) => a - b);
}

/** With the check of another server, which decides whether the address family is withheld: see `family-failures.ts`. */
function confirmationOf(state: State, { service, address, port }: Server): readonly number[] {
  const health = isValidationEnabled(state.configuration) ? healthOf(state.health, service, address, port) : undefined;
  return health?.confirmed && health.status === 'unhealthy' ? withVotedChecks(health.decidedBy, health.votedChecks) : [];
}

/** The newest heartbeat of a server's agent, if the server would have another status with a stale agent; 0: it would not. */
function heartbeatBehind(state: State, server: Server): number {
  const liveness = claimOn(state.claims, server) && state.liveness.get(server.agent as string);
  if (liveness === undefined || liveness.staleSince !== null) return 0;
  const { service, address, port } = server;
  const health = isValidationEnabled(state.configuration) ? healthOf(state.health, service, address, port) : undefined;
  const checksDecide = health?.status === 'unhealthy' || (health?.status === 'healthy' && isPassing(health));
  return checksDecide ? 0 : liveness.position;
}
