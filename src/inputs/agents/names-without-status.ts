/** Lists the waiting names (`commands/kubernetes/waiting-names.ts`) whose objects have no address. Those with a rejected one have another problem. */

import type { Steps } from '../../base/steps.ts';
import { waitingPlacementsOf } from '../../commands/kubernetes/waiting-names.ts';
import type { Runtime } from '../../engine/runtime.ts';
import type { ClusterName } from '../../events/kubernetes/clusters.ts';
import { objectText } from '../../projections/kubernetes/cluster-names.ts';
import type { Facts } from '../../projections/problems/facts.ts';

const hasNoAddress = ({ addresses, dnsNames }: ClusterName): boolean => addresses.length + dnsNames.length === 0;

export function followNamesWithoutStatus(node: Pick<Runtime, 'engine' | 'world' | 'onChange'>): () => Steps<Facts['waitingNames']> {
  const { state } = node.engine;
  const startedAt = node.world.clock.now();
  /** By cluster and name. The state has no such time, so a restart begins the wait again. */
  const reportedAt = new Map<string, number>();

  node.onChange(({ cause }) => {
    if (!('event' in cause) || cause.event.type !== 'cluster.reported') return;
    const { data, at } = cause.event;
    for (const name of data.removed) reportedAt.delete(`${data.agent} ${name}`);
    for (const report of data.names) {
      const key = `${data.agent} ${report.name}`;
      if (hasNoAddress(report)) reportedAt.set(key, reportedAt.get(key) ?? at);
      else reportedAt.delete(key);
    }
  });

  return function* () {
    const all: Facts['waitingNames'][number][] = [];
    for (const [cluster, reports] of [...state.clusterNames]) {
      for (const report of [...reports.values()].filter(hasNoAddress)) {
        const { name } = report;
        if (waitingPlacementsOf(state, name).some((each) => each.cluster === cluster))
          all.push({ cluster, name, object: objectText(report), since: reportedAt.get(`${cluster} ${name}`) ?? startedAt });
        yield;
      }
    }
    return all;
  };
}
