/**
 * The events that make domains, servers and drains follow the reports of clusters. Like a controller, this compares what the placements
 * (`cluster-placements.ts`) require with what exists, so it runs after any change of their inputs, and a second pass changes nothing.
 */

import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import type { NewEvent } from '../../events/event.ts';
import type { ClusterName } from '../../events/kubernetes/clusters.ts';
import type { HealthCheck } from '../../events/settings/health-check.ts';
import { agentDrainOn } from '../../projections/agents/agent-drains.ts';
import { isOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { serverOf, serversIn, serversOf } from '../../projections/servers/registry.ts';
import { templateOf } from '../configuration/derived-domains.ts';
import { domainsDerived, domainsRemoved } from '../configuration/discovered-domains.ts';
import type { Configured } from '../intent/intent-values.ts';
import { attributes, serversMax } from '../servers/servers.ts';
import { type LoadBalancer, type PendingReports, type Placement, placementsOf } from './cluster-placements.ts';

/** After a change of the configuration, an invitation or a DNS name, and after the removal of an agent. */
export function* reconcileClusters(state: Configured): Steps<readonly NewEvent[]> {
  const names = new Set([...state.clusterNames.values()].flatMap((ofCluster) => [...ofCluster.keys()]));
  for (const [name, { isDerived }] of state.discovered) if (isDerived) names.add(name);
  for (const name of state.registry.keys()) {
    if (!names.has(name) && [...serversOf(state.registry, name)].some(isOfCluster)) names.add(name);
    yield;
  }
  return yield* reconcileNames(state, names);
}

/** In an order in which no name is without servers in between. */
export function* reconcileNames(state: Configured, names: Iterable<string>, pending?: PendingReports): Steps<readonly NewEvent[]> {
  const derived = new Map<string, string[]>();
  const events: NewEvent[] = [];
  const emptied: string[] = [];
  const hasRoom = roomIn(state);
  for (const name of names) {
    const placements = placementsOf(state, name, pending);
    const wanted = placements.flatMap((placement) =>
      placement.servers
        .filter(({ address, port }) => serverOf(state.registry, name, address, port) !== undefined || hasRoom())
        .map((server) => ({ server, placement })),
    );
    for (const { server, placement } of wanted) events.push(...registration(state, placement, server), ...drain(state, placement, server));
    const servers = [...serversOf(state.registry, name)];
    // At the limit of servers, a cluster keeps those that it has until a new one fits.
    const waiting = placements.filter((each) => each.servers.length > 0 && !wanted.some(({ placement }) => placement === each));
    const unwanted = servers.filter(
      (known) =>
        isOfCluster(known) &&
        !waiting.some(({ cluster }) => cluster === known.agent) &&
        !wanted.some(({ server }) => server.address === known.address && server.port === known.port),
    );
    for (const { address, port } of unwanted) events.push({ type: 'server.deregistered', data: { service: name, address, port } });
    const template = wanted.length === 0 || state.configuration.domains.has(name) ? undefined : templateOf(state.configuration, name);
    if (typeof template === 'string') derived.getOrInsertComputed(template, () => []).push(name);
    if (wanted.length === 0 && state.discovered.get(name)?.isDerived && unwanted.length === servers.length) emptied.push(name);
    yield;
  }
  return [...[...derived].flatMap(([wildcard, services]) => domainsDerived(wildcard, services)), ...events, ...domainsRemoved(emptied)];
}

/** Returns a function that takes the place of one new server. Most changes add none, and counting visits all services. */
function roomIn({ registry }: Configured): () => boolean {
  let remaining: number | undefined;
  return () => {
    remaining ??= serversMax - serversIn(registry);
    remaining -= 1;
    return remaining >= 0;
  };
}

function registration({ registry }: Configured, { cluster, region, report }: Placement, wanted: LoadBalancer): readonly NewEvent[] {
  const { address, port, weight } = wanted;
  const backend = { service: report.name, address, port };
  const known = serverOf(registry, report.name, address, port);
  // A server that is only kept, on a port that is no longer reported, keeps its check too.
  const check = port === report.port ? checkOf(report) : known?.healthCheck;
  const data = { ...backend, ...attributes(region, weight, report.name.replace('*', 'opengslb-check'), check, cluster) };
  if (known === undefined) return [{ type: 'server.registered', data: { ...data, source: 'agent' } }];
  const isUnchanged = known.region === region && known.weight === weight && known.host === data.host && isSame(known.healthCheck, check);
  return isUnchanged ? [] : [{ type: 'server.updated', data }];
}

/** Only what the cluster has stated, so that the rest is inherited: `projections/health/check-settings.ts`. */
function checkOf({ check: type, healthPath: path }: ClusterName): HealthCheck {
  return type === 'tcp' || path === null ? { type } : { type, path };
}

function drain({ agentDrains }: Configured, { cluster: agent, report }: Placement, { address, port }: LoadBalancer): readonly NewEvent[] {
  const { name: service, draining: reason } = report;
  const known = agentDrainOn(agentDrains, service, address, port)?.reason ?? null;
  if (known === reason) return [];
  if (reason !== null) return [{ type: 'drain.started', data: { agent, service, address, port, reason } }];
  return [{ type: 'drain.ended', data: { agent, service, address, port, reason: known as string } }];
}
