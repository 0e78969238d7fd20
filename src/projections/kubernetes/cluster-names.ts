/**
 * The names that the agents of Kubernetes clusters have reported, accepted or not. They are no claims: they last while the agent is
 * silent, until it reports their deletion. `commands/kubernetes/cluster-servers.ts` decides which servers follow from them.
 */

import type { Mutable } from '../../base/mutable.ts';
import type { EventOf } from '../../events/event.ts';
import type { ClusterName, ReportProgress, SourceProblem } from '../../events/kubernetes/clusters.ts';
import { type Registry, type Server, serversOf } from '../servers/registry.ts';

/** cluster -> name -> its latest report. */
export type ClusterNames = ReadonlyMap<string, ReadonlyMap<string, ClusterName>>;

export interface ClusterStatus {
  /** Whether this node has received all its names since it started, and since the agent was last stale. */
  readonly isListed: boolean;
  /** What its agent cannot read, and since when it has had problems, or none. */
  readonly problems: readonly SourceProblem[];
  readonly since: number;
  /** Undefined: its stored reports lack it. */
  readonly progress?: ReportProgress | undefined;
}

/** cluster -> its status. */
export type ClusterStatuses = ReadonlyMap<string, ClusterStatus>;

interface ClusterState {
  readonly clusterNames: ClusterNames;
  readonly clusterStatuses: ClusterStatuses;
}

interface MutableClusterState extends ClusterState {
  readonly clusterNames: Mutable<ClusterNames>;
  readonly clusterStatuses: Mutable<ClusterStatuses>;
}

export function evolveClusterReport(
  { clusterNames, clusterStatuses }: MutableClusterState,
  { data, at }: EventOf<'cluster.reported'>,
): void {
  const { agent, isListed, problems } = data;
  const names = clusterNames.getOrInsertComputed(agent, () => new Map<string, ClusterName>());
  if (data.marking !== undefined) for (const [name, report] of markedNames(names, data.marking.keptFor)) names.set(name, report);
  for (const name of data.removed) names.delete(name);
  for (const reported of data.names) names.set(reported.name, reported);
  if (names.size === 0) clusterNames.delete(agent);
  const known = clusterStatuses.get(agent);
  const since = known !== undefined && Math.sign(known.problems.length) === Math.sign(problems.length) ? known.since : at;
  const progress = data.progress ?? known?.progress;
  clusterStatuses.set(agent, { isListed, problems, since, ...(progress !== undefined && { progress }) });
}

/** With each name kept for that cluster; null: for none. */
export function markedNames(names: ReadonlyMap<string, ClusterName>, keptFor: string | null): ReadonlyMap<string, ClusterName> {
  return new Map(Array.from(names, ([name, { keptFor: _, ...report }]) => [name, keptFor === null ? report : { ...report, keptFor }]));
}

/** This node may miss reports from now on. Returns whether it had all names. */
export function endListing({ clusterStatuses }: MutableClusterState, cluster: string): boolean {
  const status = clusterStatuses.get(cluster);
  if (status?.isListed) clusterStatuses.set(cluster, { ...status, isListed: false });
  return status?.isListed === true;
}

export function forgetCluster({ clusterNames, clusterStatuses }: MutableClusterState, cluster: string): void {
  clusterNames.delete(cluster);
  clusterStatuses.delete(cluster);
}

/** Whether it is a load balancer of a cluster. No other server that an agent adds is checked with a host name. */
export function isOfCluster({ source, host }: Pick<Server, 'source' | 'host'>): boolean {
  return source === 'agent' && host !== undefined;
}

/** The report behind a server; undefined: it is not of a cluster. */
export function clusterNameOf({ clusterNames }: Pick<ClusterState, 'clusterNames'>, server: Server): ClusterName | undefined {
  return isOfCluster(server) ? clusterNames.get(server.agent ?? '')?.get(server.service) : undefined;
}

/** Whether its cluster reports other load balancers now. `commands/kubernetes/cluster-placements.ts` decides how long it stays. */
export function isFormerLoadBalancer(
  state: Pick<ClusterState, 'clusterNames'> & { readonly dnsNames: ReadonlyMap<string, { readonly addresses: readonly string[] }> },
  server: Server,
): boolean {
  const report = clusterNameOf(state, server);
  if (report === undefined || report.addresses.includes(server.address)) return false;
  const isOrHasAddress = (target: string) => target === server.address || state.dnsNames.get(target)?.addresses.includes(server.address);
  return !report.dnsNames.some(isOrHasAddress) && !report.spares?.some(isOrHasAddress);
}

/** Whether it is the load balancer of a further object with the weight 0. The report does not name that object. */
export function isSpareLoadBalancer(state: Parameters<typeof isFormerLoadBalancer>[0], server: Server): boolean {
  const report = server.weight === 0 ? clusterNameOf(state, server) : undefined;
  return report?.spares !== undefined && !isFormerLoadBalancer(state, server);
}

export function serversOfCluster(state: Pick<ClusterState, 'clusterNames'> & { readonly registry: Registry }, cluster: string): Server[] {
  const names = [...(state.clusterNames.get(cluster)?.keys() ?? [])];
  return names.flatMap((name) => [...serversOf(state.registry, name)].filter((server) => server.agent === cluster && isOfCluster(server)));
}

/** Continues a sentence about a wildcard. */
export function unlistedText(clusters: readonly string[]): string {
  const subject =
    clusters.length === 1 ? `cluster ${clusters[0]} has not listed its` : `clusters ${clusters.join(', ')} have not listed their`;
  return `${subject} names to this overwatch, so it denies no name below the wildcard, and responds with SERVFAIL instead`;
}

/** Such as `Ingress shop/web`. */
export function objectText({ kind, namespace, object }: Readonly<Record<'kind' | 'namespace' | 'object', string>>): string {
  return `${kind} ${namespace}/${object}`;
}

/** Such as `Ingress shop/web in cluster eu`. */
export function clusterObjectText({
  cluster,
  kind,
  namespace,
  name,
}: Readonly<Record<'cluster' | 'kind' | 'namespace' | 'name', string>>): string {
  return `${objectText({ kind, namespace, object: name })} in cluster ${cluster}`;
}
