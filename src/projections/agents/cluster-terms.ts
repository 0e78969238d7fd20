/** What the invitation of a Kubernetes cluster permits. It is shared intent, under the name of the cluster, which is also that of its agent. */

import { z } from 'zod';
import { network } from '../../base/values/addresses.ts';
import { domainName, serviceName } from '../../base/values/scalars.ts';
import { matchesAny } from '../configuration/wildcards.ts';
import { type Entry, entriesOf, type Intent, wholeEntry } from '../intent/intent.ts';
import type { Registry } from '../servers/registry.ts';
import { clusterTokenName } from './cluster-token.ts';
import type { Pin } from './trust.ts';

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
const parsed = new WeakMap<Entry, ClusterTerms | undefined>();

/** Undefined: no such cluster is invited. */
export function clusterTermsOf(intent: Intent, cluster: string): ClusterTerms | undefined {
  const entry = wholeEntry(entriesOf(intent, { section: 'cluster', name: cluster }));
  if (entry === undefined) return undefined;
  if (!parsed.has(entry)) parsed.set(entry, clusterTerms.safeParse(entry.value).data);
  return parsed.get(entry);
}

export function invitedClusters(intent: Intent): readonly string[] {
  return [...(intent.get('cluster')?.keys() ?? [])].filter((cluster) => clusterTermsOf(intent, cluster) !== undefined);
}

/** Whether the agent has proven the token of the cluster with its name. */
export function isClusterAgent({ agent, services }: Pick<Pin, 'agent' | 'services'>): boolean {
  return services.includes(clusterTokenName(agent));
}

/** Whether the domain is a wildcard that only supplies the settings for the names of clusters, so that it needs no server. */
export function isOnlyTemplate({ intent, registry }: { readonly intent: Intent; readonly registry: Registry }, domain: string): boolean {
  if (!domain.startsWith('*') || registry.has(domain)) return false;
  return invitedClusters(intent).some((cluster) => matchesAny(domain, clusterTermsOf(intent, cluster)?.names ?? []));
}
