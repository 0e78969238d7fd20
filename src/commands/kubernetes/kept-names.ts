/**
 * Protects the names of a displaced cluster, because its successor may be a staging cluster with a copy of the Secret. The first report of
 * another cluster marks all names as kept, and a name loses the mark when the successor changes it. While one has it, the displaced cluster
 * may take the identity back (`peer-holders.ts`). The first row that matches decides:
 *
 *     the reporting cluster                                    a kept name
 *     is not bound, or is the displaced one                    follows the report
 *     has the token of a later invitation                      follows the report
 *     has overruled the cluster that reported before           follows the report
 *     has no name at all                                       stays
 *     has the name with all its load balancers                 follows the report
 *     any other                                                stays while a load balancer may serve it
 */
import { shellCommand } from '../../base/shell-command.ts';
import type { ClusterName, SourceProblem } from '../../events/kubernetes/clusters.ts';
import { isValidationEnabled } from '../../projections/health/check-settings.ts';
import { healthOf } from '../../projections/health/health.ts';
import { keptForOf } from '../../projections/kubernetes/cluster-holders.ts';
import { isOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { ReceiveNames, TakeNames } from '../agents/agent-commands.ts';

/** The first three rows. Returns the UID for which all names are kept from now on; null: none is; undefined: the marks stay. */
export function markingBy({ agent, invitedAt = 0 }: ReceiveNames, state: State): string | null | undefined {
  const [holder, progress] = [state.trust.get(agent)?.holder, state.clusterStatuses.get(agent)?.progress];
  const keptFor = keptForOf(state, agent);
  const isInvitedAnew = invitedAt > (progress?.invitedAt ?? 0);
  if (keptFor !== undefined) return holder === undefined || holder.uid === keptFor || isInvitedAnew ? null : undefined;
  const previous = progress?.holder ?? undefined;
  if (holder === undefined || isInvitedAnew || previous === holder.uid || previous === holder.overruled) return undefined;
  return state.clusterNames.has(agent) ? previous : undefined;
}

/** The other rows. `reported`: undefined if the message deletes the name. */
export function keptNameStays(state: State, { agent, names, range }: ReceiveNames, kept: ClusterName, reported?: ClusterName): boolean {
  if (names.length === 0 && range?.after === null) return true;
  const targetsOf = ({ addresses, dnsNames }: ClusterName) => [...addresses, ...dnsNames];
  if (reported !== undefined && targetsOf(kept).every((target) => targetsOf(reported).includes(target))) return false;
  return mayServe(state, agent, kept.name);
}

/** Whether a peer that never had the names would pass on the empty list of a successor. */
export function passesOnEmptyList({ cluster, progress, names, removed }: TakeNames, state: State): boolean {
  const own = state.clusterStatuses.get(cluster)?.progress;
  const owner = keptForOf(state, cluster) ?? own?.holder ?? progress.holder;
  const isSuccessor = progress.holder !== null && progress.holder !== owner && (progress.invitedAt ?? 0) <= (own?.invitedAt ?? 0);
  return isSuccessor && names.length === 0 && removed.length === state.clusterNames.get(cluster)?.size;
}

/** Whether a new list would change a kept name. What the successor reported for it is not stored. */
export function hasDeadKeptName(state: State, { agent, kinds }: Pick<ReceiveNames, 'agent' | 'kinds'>): boolean {
  for (const { name, kind, keptFor } of state.clusterNames.get(agent)?.values() ?? [])
    if (keptFor !== undefined && kinds.includes(kind) && !mayServe(state, agent, name)) return true;
  return false;
}

/** A server that is not checked yet counts, as on an overwatch that has just taken the name from a peer. */
function mayServe({ configuration, registry, health }: State, cluster: string, name: string): boolean {
  const own = [...serversOf(registry, name)].filter((server) => server.agent === cluster && isOfCluster(server));
  return (
    isValidationEnabled(configuration) && own.some(({ address, port }) => healthOf(health, name, address, port)?.status !== 'unhealthy')
  );
}

export function keptProblemOf(cluster: string, { keptFor }: ClusterName): SourceProblem | undefined {
  if (keptFor === undefined) return undefined;
  return {
    reason: `another cluster has taken the identity with a copy of the Secret, and the name stays as the cluster with the UID ${keptFor} reported it`,
    remedy: `start the agent of that cluster, and uninstall the copy; to move on purpose, give the copy a token of "${shellCommand`opengslb invite cluster --name ${cluster} --replace`}"`,
  };
}
