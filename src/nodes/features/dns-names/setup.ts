/** Servers with a DNS name. The names of a configuration are looked up before it is applied, so that it never replaces servers by none. */

import type { DnsNames } from '../../../inputs/dns-names/dns-names.ts';
import { resolveDnsNames } from '../../../inputs/dns-names/dns-names.ts';
import type { Node } from '../../node.ts';
import { dnsNameMetrics } from './metrics.ts';

/** `configure` applies the first configuration. */
export async function setupDnsNames(node: Node, configure: () => Promise<void>): Promise<DnsNames> {
  const dnsNames = resolveDnsNames({ engine: node.engine, ...node.world, logger: node.logger, secrets: node.secrets });
  node.onStop(dnsNames.stop);
  node.beforeReload(dnsNames.prepare);
  node.onReload(dnsNames.update);
  node.metrics((exposition) => dnsNameMetrics(exposition, dnsNames));
  await configure();
  dnsNames.update();
  return dnsNames;
}
