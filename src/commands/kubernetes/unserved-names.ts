/** The names of a cluster that this overwatch does not answer with it as reported, each with its reason. The state may change between steps. */

import type { Steps } from '../../base/steps.ts';
import { type ClusterName, clusterLimits, type SourceProblem, type UnservedName } from '../../events/kubernetes/clusters.ts';
import { answerOf } from '../../projections/answers/answers.ts';
import { yieldingText } from '../../projections/answers/wildcard-answer.ts';
import { statusText } from '../../projections/explain/statuses.ts';
import { isFormerLoadBalancer } from '../../projections/kubernetes/cluster-names.ts';
import { effectiveStatusOf } from '../../projections/servers/effective-status.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { serverOf, serversIn, serversOf } from '../../projections/servers/registry.ts';
import type { Configured } from '../intent/intent-values.ts';
import { serversMax } from '../servers/servers.ts';
import { placementsOf } from './cluster-placements.ts';
import { keptProblemOf } from './kept-names.ts';

export interface RejectedName extends SourceProblem {
  readonly report: ClusterName;
}

const tooManyServers = {
  reason: `the overwatch has reached its limit of ${serversMax} servers`,
  remedy: 'remove names, or use fewer addresses',
};

export function* rejectedNamesOf(state: Configured, cluster: string): Steps<readonly RejectedName[]> {
  const rejected: RejectedName[] = [];
  for (const [name, report] of [...(state.clusterNames.get(cluster) ?? [])]) {
    const placement = placementsOf(state, name).find((each) => each.cluster === cluster);
    const isMissing = placement?.servers.some(({ address, port }) => serverOf(state.registry, name, address, port) === undefined);
    const problem =
      keptProblemOf(cluster, report) ??
      placement?.problem ??
      (isMissing && serversIn(state.registry) >= serversMax ? tooManyServers : undefined);
    if (problem !== undefined) rejected.push({ report, ...problem });
    yield;
  }
  return rejected;
}

/** The first ones: those that are rejected, then those whose check fails. */
export function* unservedNamesOf(state: Configured, cluster: string): Steps<readonly UnservedName[]> {
  const rejected = (yield* rejectedNamesOf(state, cluster)).slice(0, clusterLimits.unservedMax);
  const unserved = new Map(rejected.map(({ report: { name }, reason, remedy }) => [name, { name, reason, remedy }]));
  for (const [name, report] of [...(state.clusterNames.get(cluster) ?? [])]) {
    if (unserved.size >= clusterLimits.unservedMax) break;
    const failure = unserved.has(name) ? undefined : failureOf(state, cluster, report);
    if (failure !== undefined) unserved.set(name, { name, ...failure });
    yield;
  }
  return [...unserved.values()];
}

/** Undefined while an address is healthy or not checked yet, and while the agent drains the name itself, unless a wildcard is answered instead. */
function failureOf(state: Configured, cluster: string, { name, healthPath, weight }: ClusterName): SourceProblem | undefined {
  const own = [...serversOf(state.registry, name)].filter((server) => server.agent === cluster && (server.weight > 0 || weight === 0));
  const former = own.filter((server) => isFormerLoadBalancer(state, server));
  const statuses = own.filter((server) => !former.includes(server)).map((server) => ({ server, status: effectiveStatusOf(state, server) }));
  const [first] = statuses;
  if (first === undefined || statuses.some(({ status }) => status.decidedBy === 'nothing')) return undefined;
  const wildcard = state.discovered.get(name)?.yields ? answerOf(state, name)?.fromWildcard : undefined;
  const isFine = ({ status: { status, decidedBy } }: typeof first) => status === 'healthy' || decidedBy === 'agent-drain';
  if (wildcard === undefined && statuses.some(isFine)) return undefined;
  const reason = [
    `${endpointText(first.server.address, first.server.port)} is ${statusText(first.status)}`,
    ...(weight === 0 ? ['it has the weight 0'] : []),
    ...former.slice(0, 1).map(({ address }) => `the earlier address ${address} stays until a new one passes`),
    ...(wildcard === undefined ? [] : [yieldingText(wildcard)]),
  ].join('; ');
  if (first.status.decidedBy === 'agent-drain') return { reason, remedy: 'check the Services and the readiness of their pods' };
  if (first.status.status === 'healthy' && weight === 0) return { reason, remedy: 'raise opengslb/weight to move the clients' };
  if (first.status.decidedBy !== 'validation' || isFine(first)) return { reason, remedy: 'ask the operators of the overwatches' };
  const path = healthPath === null ? '' : ', and opengslb/health-path';
  return { reason, remedy: `check the load balancer, its controller and the certificate from outside the cluster${path}` };
}
