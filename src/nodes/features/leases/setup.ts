/** The leases of an overwatch, with their route and metrics. */

import { holdOverwatchLeases, type OverwatchLeases } from '../../../cluster/leases/overwatch-leases.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import { leaseMetrics } from './metrics.ts';
import { leaseRoutes } from './routes.ts';

export function setupLeases(node: Node): Omit<OverwatchLeases, 'update'> & { readonly facts: FactSources<'leases'> } {
  const { permission, isStandby, views, update } = holdOverwatchLeases(node.host, node);
  node.onReload(update);
  node.routes((api, context) => leaseRoutes(api, context, views));
  node.metrics((exposition) => leaseMetrics(exposition, views));
  return { permission, isStandby, views, facts: { leases: views } };
}
