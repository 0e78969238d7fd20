/** Servers with a DNS name. The names of a configuration are looked up before it is applied, so that it never replaces servers by none. */

import type { Event } from '../../../events/event.ts';
import type { DnsNames } from '../../../inputs/dns-names/dns-names.ts';
import { resolveDnsNames } from '../../../inputs/dns-names/dns-names.ts';
import { changesSection } from '../../../projections/intent/intent.ts';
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
    if ('event' in cause && mayChangeLoadBalancers(cause.event, dnsNames.isLookedUp)) dnsNames.update();
  });
  node.metrics((exposition) => dnsNameMetrics(exposition, dnsNames));
  await configure();
  dnsNames.update();
  return dnsNames;
}

/** A drain, which is the usual report, must not visit all names. A load balancer that no name has any more is dropped with the next change. */
function mayChangeLoadBalancers(event: Event, isLookedUp: (name: string) => boolean): boolean {
  if (event.type !== 'cluster.reported') return changesSection(event, 'cluster');
  const { names, removed } = event.data;
  return removed.length > 0 || names.some(({ dnsNames }) => !dnsNames.every(isLookedUp));
}
