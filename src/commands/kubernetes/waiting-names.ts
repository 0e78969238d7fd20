/**
 * A name *waits* if a cluster reports it and may serve it, but it is no domain yet, because no cluster has a usable address for it. So it is
 * with a new Ingress until its controller writes the status. The name exists, and resolvers must not cache a denial of it.
 */

import { objectText } from '../../projections/kubernetes/cluster-names.ts';
import type { State } from '../../projections/state.ts';
import type { Rejection } from '../command.ts';
import type { Configured } from '../intent/intent-values.ts';
import { type Placement, placementsOf } from './cluster-placements.ts';

/** Those of the clusters that may serve the name. Empty: it does not wait. */
export function waitingPlacementsOf(state: State, name: string): readonly Placement[] {
  if (state.configuration === undefined || state.configuration.domains.has(name) || state.discovered.has(name)) return [];
  return placementsOf(state as Configured, name).filter(({ region }) => region !== '');
}

export function waitingNamesOf(state: State): ReadonlySet<string> {
  const names = new Set<string>();
  for (const reports of state.clusterNames.values())
    for (const name of reports.keys()) if (waitingPlacementsOf(state, name).length > 0) names.add(name);
  return names;
}

/** For a request to explain the name. Undefined: it does not wait. */
export function waitingRejection(state: State, name: string): Rejection | undefined {
  const [first] = waitingPlacementsOf(state, name);
  if (first === undefined) return undefined;
  const cause = `${objectText(first.report)} in cluster ${first.cluster}: ${first.problem?.reason ?? 'its status has no address'}`;
  return {
    rejected: 'unknown-service',
    error: `${name} waits for an address, and gets SERVFAIL unless its wildcard has servers; ${cause}`,
    remedy: first.problem?.remedy ?? 'read the events of "kubectl describe"',
  };
}
