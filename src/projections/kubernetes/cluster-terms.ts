/** What the invitation of a Kubernetes cluster permits. It is shared intent, under the name of the cluster, which is also that of its agent. */

import { z } from 'zod';
import { memoize } from '../../base/memoize.ts';
import { network } from '../../base/values/addresses.ts';
import { domainName, serviceName } from '../../base/values/scalars.ts';
import type { Pin } from '../agents/trust.ts';
import { matchesAny } from '../configuration/wildcards.ts';
import { type Entry, entriesOf, type Intent, timeOfVersion, wholeEntry } from '../intent/intent.ts';
import type { Registry } from '../servers/registry.ts';
import type { ClusterStatuses } from './cluster-names.ts';
import { clusterTokenName } from './cluster-token.ts';

const clusterTerms = z.object({
  region: z.string(),
  /** Domains. A wildcard includes the names below it. */
  names: z.array(serviceName),
  /** Omitted: all ordinary addresses, and `overwatch.server_networks`. */
  networks: z.array(network).optional(),
  /** Of the host names that load balancers may have instead of addresses. */
  dns_suffixes: z.array(domainName),
});
export type ClusterTerms = z.output<typeof clusterTerms>;

/** Entries are replaced, never changed. */
const termsIn = memoize((entry: Entry): ClusterTerms | undefined => clusterTerms.safeParse(entry.value).data);

/** Undefined: no such cluster is invited. */
export function clusterTermsOf(intent: Intent, cluster: string): ClusterTerms | undefined {
  const entry = wholeEntry(entriesOf(intent, { section: 'cluster', name: cluster }));
  return entry && termsIn(entry);
}

/** Undefined: the cluster was never invited. */
export function invitedAtOf(intent: Intent, cluster: string): number | undefined {
  return wholeEntry(entriesOf(intent, { section: 'cluster', name: cluster }))?.change.at;
}

/** That time by the version of the change. Unlike `invitedAtOf`, it is the same on all overwatches, so they can compare it. */
export function sharedInvitationTimeOf(intent: Intent, cluster: string): number | undefined {
  const entry = wholeEntry(entriesOf(intent, { section: 'cluster', name: cluster }));
  return entry && timeOfVersion(entry.change.version);
}

export function invitedClusters(intent: Intent): readonly string[] {
  return [...(intent.get('cluster')?.keys() ?? [])].filter((cluster) => clusterTermsOf(intent, cluster) !== undefined);
}

/** The invited clusters of which this node may lack names. */
export function unlistedClusters(state: { readonly intent: Intent; readonly clusterStatuses: ClusterStatuses }): readonly string[] {
  return invitedClusters(state.intent).filter((cluster) => !state.clusterStatuses.get(cluster)?.isListed);
}

/** The wildcards in the invitations of those clusters. */
export function unlistedWildcards(state: Parameters<typeof unlistedClusters>[0]): readonly string[] {
  const names = unlistedClusters(state).flatMap((cluster) => clusterTermsOf(state.intent, cluster)?.names ?? []);
  return [...new Set(names.filter((name) => name.startsWith('*')))].sort();
}

/** Those of them that may have names below this domain. Empty: it is no wildcard. */
export function unlistedClustersOf(state: Parameters<typeof unlistedClusters>[0], domain: string): readonly string[] {
  if (!domain.startsWith('*')) return [];
  return unlistedClusters(state).filter((cluster) => matchesAny(domain, clusterTermsOf(state.intent, cluster)?.names ?? []));
}

/** Whether the agent has proven the token of the cluster with its name. */
export function isClusterAgent({ agent, services }: Pick<Pin, 'agent' | 'services'>): boolean {
  return services.includes(clusterTokenName(agent));
}

interface Templates {
  readonly intent: Intent;
  readonly registry: Registry;
}

/** The clusters for whose names a wildcard without servers supplies the settings. */
function clustersOfTemplate({ intent, registry }: Templates, domain: string): readonly string[] {
  if (!domain.startsWith('*') || registry.has(domain)) return [];
  return invitedClusters(intent).filter((cluster) => matchesAny(domain, clusterTermsOf(intent, cluster)?.names ?? []));
}

/** Whether the domain is such a wildcard, so that it needs no server. */
export function isOnlyTemplate(state: Templates, domain: string): boolean {
  return clustersOfTemplate(state, domain).length > 0;
}

/**
 * Whether such a wildcard may answer that a name has no address. Until each of its clusters has listed its names here, a name may only be
 * missing on this node, and SERVFAIL makes resolvers ask another one.
 */
export function isCompleteTemplate(state: Templates & { readonly clusterStatuses: ClusterStatuses }, domain: string): boolean {
  const clusters = clustersOfTemplate(state, domain);
  return clusters.length > 0 && clusters.every((cluster) => state.clusterStatuses.get(cluster)?.isListed);
}
