/**
 * Servers with a DNS name, and ALIAS records. The names of the servers in a configuration file are looked up before it is applied, so that
 * it never replaces servers by none.
 */

import type { Event } from '../../../events/event.ts';
import { resolveAliases } from '../../../inputs/dns-names/alias-lookups.ts';
import type { DnsNames } from '../../../inputs/dns-names/dns-names.ts';
import { resolveDnsNames } from '../../../inputs/dns-names/dns-names.ts';
import { changesConfiguration } from '../../../projections/configuration/runtime-changes.ts';
import { changesSection } from '../../../projections/intent/intent.ts';
import type { State } from '../../../projections/state.ts';
import type { Node } from '../../node.ts';
import { dnsNameMetrics } from './metrics.ts';

/** `configure` applies the first configuration. */
export async function setupDnsNames(node: Node, configure: () => Promise<void>): Promise<DnsNames> {
  const { engine, world, logger, secrets } = node;
  const dnsNames = resolveDnsNames(node.host, { engine, ...world, logger, secrets, probes: node.host.probes });
  node.onStop(dnsNames.stop);
  node.beforeReload(dnsNames.prepare);
  node.onReload(dnsNames.update);
  node.onChange(({ cause }) => {
    if (!('event' in cause)) return;
    if (mayChangeLoadBalancers(cause.event, dnsNames.isLookedUp) || mayChangeSharedNames(cause.event, engine.state)) dnsNames.update();
  });
  node.metrics((exposition) => dnsNameMetrics(exposition, dnsNames));
  await configure();
  dnsNames.update();
  await setupAliases(node);
  return dnsNames;
}

async function setupAliases(node: Node): Promise<void> {
  const { engine, world, logger } = node;
  const aliases = resolveAliases(node.host, { engine, ...world, logger });
  node.onStop(aliases.stop);
  // A name of a cluster may hide a wildcard CNAME that led outside the zones.
  node.onChange(({ cause }) => {
    if ('event' in cause && (changesConfiguration(cause.event) || cause.event.type.startsWith('domain.'))) void aliases.update();
  });
  await aliases.update();
}

/** A shared name is looked up only while its domain uses its region. */
function mayChangeSharedNames(event: Event, { runtimeChanges }: State): boolean {
  return changesConfiguration(event) && (runtimeChanges.servers !== undefined || 'servers' in event.data);
}

/** A drain, which is the usual report, must not visit all names. A load balancer that no name has any more is dropped with the next change. */
function mayChangeLoadBalancers(event: Event, isLookedUp: (name: string) => boolean): boolean {
  if (event.type !== 'cluster.reported') return changesSection(event, 'cluster');
  const { names, removed } = event.data;
  return removed.length > 0 || names.some(({ dnsNames }) => !dnsNames.every(isLookedUp));
}
