/** The leases of an overwatch, with their route and metrics. */

import { isSame } from '../../../base/plain-data.ts';
import { leaseStoreOf } from '../../../cluster/leases/open-lease-store.ts';
import { holdOverwatchLeases, type OverwatchLeases } from '../../../cluster/leases/overwatch-leases.ts';
import { missingStoreErrors, missingStoreProblems, workOfOneOverwatch } from '../../../commands/settings/leases.ts';
import { membersOf } from '../../../projections/intent/peers.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import { leaseMetrics } from './metrics.ts';
import { leaseRoutes } from './routes.ts';

export function setupLeases(node: Node): Omit<OverwatchLeases, 'update'> & { readonly facts: FactSources<'leases' | 'unleasedWork'> } {
  const { permission, isStandby, views, update } = holdOverwatchLeases(node.host, node);
  const { state } = node.engine;
  node.guardReload(async (next, occasion) => {
    if (occasion !== 'reload') return undefined;
    // A reload of the same file renews certificates, which must not wait for the repair.
    if (isSame(next, state.configuration?.configuration)) return undefined;
    const [problem] = membersOf(state).length > 0 ? missingStoreProblems(next) : missingStoreErrors(next);
    return problem && { error: `${problem.path.join('.')}: ${problem.message}`, remedy: `${problem.remedy}; or use force with a reason` };
  });
  node.onReload(update);
  node.routes((api, context) => leaseRoutes(api, context, views));
  node.metrics((exposition) => leaseMetrics(exposition, views));
  return { permission, isStandby, views, facts: { leases: views, unleasedWork: () => unleasedWork(node) } };
}

/** A store and a leader apply only after a restart, and publishers after a reload. */
function unleasedWork({ configuration: started, engine: { state } }: Node): readonly string[] {
  const { overwatch, publishers } = state.configuration?.configuration ?? started;
  const hasStore = leaseStoreOf({ ...started, ...started.overwatch.lease }) !== 'local';
  if (hasStore || overwatch.lease.store === 'local' || membersOf(state).length === 0) return [];
  const work = workOfOneOverwatch({ publishers, overwatch: { ...overwatch, leader: started.overwatch.leader } });
  return work.map(({ path }) => path.join('.'));
}
