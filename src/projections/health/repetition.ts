/**
 * Whether a check result only repeats what is known, so that a node with little disk space may drop it. Later events
 * lead to the same answers with and without it. Only the time of the last observation is lost.
 *
 *     the server has a status  result equals the last one  no results against the status  its agent is stale  repetition
 *     yes                      yes                         yes                            no                  yes
 *     any other case, or its service compares when servers were last seen (`failback`)                        no
 */
import type { NewEvent } from '../../events/event.ts';
import { staleSinceOf } from '../agents/agent-status.ts';
import { awaitsCheck, delaysFailback } from '../answers/failover-state.ts';
import { serverOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { healthOf } from './health.ts';
import { latencySettingsOf } from './server-latencies.ts';
import { hasVantagePoints } from './votes.ts';

export function isRepetition(state: State, { type, data }: NewEvent): boolean {
  if (type !== 'validation.recorded') return false;
  const known = healthOf(state.health, data.service, data.address, data.port);
  if (known === undefined || known.last.ok !== data.ok || known.against.length > 0) return false;
  // The first failure after vantage points were configured or removed changes what later ones count as.
  if (!data.ok && hasVantagePoints(state.configuration) !== (known.repeated !== undefined)) return false;
  const domain = state.configuration?.domains.get(data.service);
  if (domain !== undefined && delaysFailback(domain)) return false;
  const agent = serverOf(state.registry, data.service, data.address, data.port)?.agent;
  return agent === undefined || staleSinceOf(state.liveness, agent) === null;
}

/**
 * Whether applying a check result now changes no status and no answer, so that it may be written later. These repetitions can:
 *
 *     a failure that is not confirmed yet       may withhold its address family (`family-failures.ts`)
 *     a success while a takeover is undecided   may make it final (`failover-state.ts`)
 *     any, under the algorithm `latency`        may select other servers
 */
export function changesNothing(state: State, event: NewEvent): boolean {
  if (event.type !== 'validation.recorded' || !isRepetition(state, event)) return false;
  const { service, address, port, ok } = event.data;
  if (latencySettingsOf(state.configuration, service) !== undefined) return false;
  return ok ? !awaitsCheck(state, service) : healthOf(state.health, service, address, port)?.confirmed === true;
}
