/**
 * Finds a name with `failback: manual` whose standbys can never take over, because a server of weight 0 never becomes the primary. Health
 * does not count here: a failed standby has its own problem. Each view is judged by the servers that its clients may receive:
 *
 *     the servers outside the place of the primary                         problem
 *     none                                                                 no: the name has no standby to rely on
 *     one has a weight, even if it is drained                              no: the others may be canaries
 *     all have weight 0, and are drained, set down or a shift's target     no: that is planned work
 *     all have weight 0                                                    yes
 *
 * A place is a region with `failover_between: regions`. Otherwise it is a cluster, a DNS name or an address, together with the addresses
 * of the other family in its region.
 */

import type { Domain } from '../../events/settings/domains.ts';
import { groupsWithin } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { clientViewsOf } from '../clients/client-views.ts';
import { isRequestedOut } from '../decision/condition.ts';
import { isOfCluster } from '../kubernetes/cluster-names.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { hasOnePrimary, isTarget } from '../traffic-moves/traffic-moves.ts';

export interface UnusableStandbys {
  readonly service: string;
  readonly addresses: readonly string[];
  /** The regions whose servers the affected clients may receive; undefined: all regions. */
  readonly allowed: readonly string[] | undefined;
}

/** Returns the standbys of the first view that has the problem; undefined: no view has it. */
export function unusableStandbysOf(state: State, service: string): UnusableStandbys | undefined {
  const active = state.configuration;
  const domain = active?.domains.get(service);
  if (active === undefined || domain === undefined || !hasOnePrimary(domain)) return undefined;
  if ([...serversOf(state.registry, service)].every(({ weight }) => weight > 0)) return undefined;
  for (const { allowed } of clientViewsOf(active, domain)) {
    const unusable = groupsWithin(state, service, allowed).flatMap(({ candidates }) => unusableAmong(state, domain, candidates));
    if (unusable.length > 0) return { service, addresses: unusable.map(({ address }) => address), allowed };
  }
  return undefined;
}

/** Implements the table above. If only one place has a weight, that place is the primary. */
function unusableAmong(state: State, domain: Domain, candidates: readonly Candidate[]): readonly Candidate[] {
  const primary = candidates.find(hasWeight);
  const standbys = primary === undefined ? [] : candidates.filter((each) => !sharePlace(domain, primary, each));
  return standbys.some(hasWeight) ? [] : standbys.filter((each) => !hasPlannedWork(state, each));
}

/** An address has the lowest weight of its ports. */
function hasWeight({ servers }: Candidate): boolean {
  return servers.every(({ server }) => server.weight > 0);
}

function sharePlace(domain: Domain, one: Candidate, other: Candidate): boolean {
  if (domain.failover_between !== 'regions' && one.family === other.family) return placeOf(one) === placeOf(other);
  return one.regions.some((region) => other.regions.includes(region));
}

function placeOf({ address, servers: [{ server }] }: Candidate): string {
  return (isOfCluster(server) ? server.agent : server.dnsName) ?? address;
}

function hasPlannedWork({ shifts }: State, { servers }: Candidate): boolean {
  return servers.some(({ server, condition }) => {
    const shift = shifts.get(server.service);
    return isRequestedOut(condition) || (shift !== undefined && shift.aborted === undefined && isTarget(shift.to, server));
  });
}
