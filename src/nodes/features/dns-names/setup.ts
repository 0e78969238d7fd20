/**
 * Servers with a DNS name, and ALIAS records. The names of the servers in a configuration file are looked up before it is applied, so that
 * it never replaces servers by none.
 */

import { hostNamesOf } from '../../../commands/kubernetes/cluster-placements.ts';
import type { LookupFallback } from '../../../dns/resolution/name-resolver.ts';
import { followInput } from '../../../engine/follow-input.ts';
import type { Event } from '../../../events/event.ts';
import { type AliasLookups, resolveAliases } from '../../../inputs/dns-names/alias-lookups.ts';
import { type DnsNames, resolveDnsNames, serverNamesIn } from '../../../inputs/dns-names/dns-names.ts';
import { createPeerLookups, serveLookups } from '../../../inputs/dns-names/peer-lookups.ts';
import { secretsOfChecks } from '../../../inputs/secrets/reported-secrets.ts';
import { aliasLookupsOf } from '../../../projections/configuration/alias-records.ts';
import { changesConfiguration } from '../../../projections/configuration/runtime-changes.ts';
import { changesSection } from '../../../projections/intent/intent.ts';
import type { State } from '../../../projections/state.ts';
import type { Node } from '../../node.ts';
import { compareWithRestart } from '../../restart-invariant.ts';
import type { NodePeers } from '../peers/setup.ts';
import { dnsNameMetrics } from './metrics.ts';

interface NodeDnsNames extends DnsNames {
  /** Peers need the first configuration, so they come later. Call it before their port opens. */
  shareWith(peers: NodePeers): void;
}

/** `configure` applies the first configuration. */
export async function setupDnsNames(node: Node, configure: () => Promise<void>): Promise<NodeDnsNames> {
  const { engine, world, logger } = node;
  const secrets = secretsOfChecks(node.secrets, node.headerSecrets);
  let peers: NodePeers | undefined;
  const fallback: LookupFallback = {
    askPeers: createPeerLookups(node.host.time, () => peers?.exchange.views() ?? []),
    resolvers: () => engine.state.configuration?.configuration.overwatch.resolvers ?? node.host.network.createResolver().getServers(),
  };
  const dnsNames = resolveDnsNames(node.host, { engine, ...world, logger, secrets, fallback, probes: node.host.probes });
  node.onStop(dnsNames.stop);
  node.beforeReload(dnsNames.prepare);
  node.onReload(dnsNames.update);
  node.onChange(({ cause }) => {
    if (!('event' in cause)) return;
    if (mayChangeLoadBalancers(cause.event, dnsNames.isLookedUp) || mayChangeSharedNames(cause.event, engine.state)) dnsNames.update();
  });
  // A name that is no longer used may still be looked up, which has no effect.
  const names = () => serverNamesIn(engine.state);
  compareWithRestart(node, 'lookups of servers', () => names().filter(dnsNames.isLookedUp), names);
  node.metrics((exposition) => dnsNameMetrics(exposition, dnsNames));
  await configure();
  dnsNames.update();
  const aliases = await setupAliases(node, fallback);
  return {
    ...dnsNames,
    shareWith(given) {
      peers = given;
      serveLookups(given.channel, (name) => aliases.ownLookup(name) ?? dnsNames.ownLookup(name));
    },
  };
}

async function setupAliases(node: Node, fallback: LookupFallback): Promise<AliasLookups> {
  const { engine, world, logger } = node;
  const aliases = resolveAliases(node.host, { engine, ...world, logger, fallback });
  node.onStop(aliases.stop);
  node.onChange(followInput(() => engine.state.configuration, aliases.update));
  const targets = () => (engine.state.configuration === undefined ? [] : [...aliasLookupsOf(engine.state.configuration)]);
  compareWithRestart(node, 'lookups of aliases', () => targets().filter(aliases.isLookedUp), targets);
  await aliases.update();
  return aliases;
}

/** A shared name is looked up only while its domain uses its region, and its entry may permit public addresses. */
function mayChangeSharedNames(event: Event, { runtimeChanges }: State): boolean {
  if (runtimeChanges.servers !== undefined && changesSection(event, 'server')) return true;
  return changesConfiguration(event) && (runtimeChanges.servers !== undefined || 'servers' in event.data);
}

/** A drain, which is the usual report, must not visit all names. A load balancer that no name has any more is dropped with the next change. */
function mayChangeLoadBalancers(event: Event, isLookedUp: (name: string) => boolean): boolean {
  if (event.type !== 'cluster.reported') return changesSection(event, 'cluster');
  const { names, removed } = event.data;
  return removed.length > 0 || names.some((report) => !hostNamesOf(report).every(isLookedUp));
}
