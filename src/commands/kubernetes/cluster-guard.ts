/** Guards the servers of clusters against another server for their name, which ends a permission that only a wildcard gives. */
import { shellCommand } from '../../base/shell-command.ts';
import type { NewEvent } from '../../events/event.ts';
import { isOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { clusterTermsOf } from '../../projections/kubernetes/cluster-terms.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { Rejection } from '../command.ts';

export function clusterGuard(events: readonly NewEvent[], { clusterNames, intent, registry }: State): Rejection | undefined {
  if (clusterNames.size === 0) return undefined;
  for (const name of new Set(events.flatMap(({ type, data }) => (type === 'server.registered' ? [data.service] : [])))) {
    const clusters = [...serversOf(registry, name)].filter(isOfCluster).map(({ agent = '' }) => agent);
    const cluster = clusters.find((each) => !clusterTermsOf(intent, each)?.names.includes(name));
    if (cluster === undefined) continue;
    return {
      rejected: 'cluster-server',
      error: `another server for ${name} would take the name from cluster ${cluster}`,
      remedy: `to share it, first add ${shellCommand`--names ${name}`} to "${shellCommand`opengslb invite cluster --name ${cluster} --replace`}"; or use force with a reason`,
    };
  }
  return undefined;
}
