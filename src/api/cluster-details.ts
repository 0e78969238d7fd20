/** What the routes of agents add about Kubernetes clusters. */
import type { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import type { Steps } from '../base/steps.ts';
import type { Configured } from '../commands/intent/intent-values.ts';
import { rejectedNamesOf } from '../commands/kubernetes/unserved-names.ts';
import { clusterNameOf, objectText, serversOfCluster } from '../projections/kubernetes/cluster-names.ts';
import { clusterTermsOf, invitedClusters } from '../projections/kubernetes/cluster-terms.ts';
import { missingClusterRemedy } from '../projections/problems/cluster-rules.ts';
import type { State } from '../projections/state.ts';
import type { agentDetailsSchema, invitedClusterSchema } from './operations/agents/agents.ts';
import { effectiveStatusText } from './shown-values.ts';

type Details = z.output<typeof agentDetailsSchema>;

export function* encodeCluster(state: Configured, agent: string): Steps<Partial<Pick<Details, 'backends' | 'cluster'>>> {
  const terms = clusterTermsOf(state.intent, agent);
  if (terms === undefined) return {};
  const backends: Details['backends'] = [];
  for (const server of serversOfCluster(state, agent)) {
    const { service, address, port, weight, registeredAt } = server;
    const reported = { healthy: true, draining: clusterNameOf(state, server)?.draining ?? null, since: formatTime(registeredAt) };
    const result = { accepted: true, effective_status: effectiveStatusText(state, server), rejected: null, remedy: null };
    backends.push({ service, address, port, weight, ...reported, ...result });
    yield;
  }
  const rejected = yield* rejectedNamesOf(state, agent);
  return {
    backends,
    cluster: {
      ...terms,
      networks: terms.networks ?? null,
      problems: [...(state.clusterStatuses.get(agent)?.problems ?? [])],
      rejected: rejected.map(({ report, reason, remedy }) => ({ name: report.name, object: objectText(report), reason, remedy })),
    },
  };
}

export function encodeInvited({ intent, trust }: State): { readonly invited?: z.output<typeof invitedClusterSchema>[] } {
  const invited = invitedClusters(intent).flatMap((cluster) => {
    const terms = trust.has(cluster) ? undefined : clusterTermsOf(intent, cluster);
    return terms === undefined ? [] : { cluster, ...terms, networks: terms.networks ?? null, remedy: missingClusterRemedy(cluster) };
  });
  return invited.length === 0 ? {} : { invited };
}
