/**
 * The names of single hosts, with `publishers.traefik.host_names`: `*.HOST.example.com` for each agent that has a reverse proxy of
 * `*.example.com`. Their addresses are those of its proxies, whatever their health: a client that names a host wants no other.
 */

import { createMemo } from '../../base/memoize.ts';
import { isServiceName } from '../../base/values/dns-name.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { ttlSecondsOf } from '../configuration/configuration.ts';
import { proxyDomains } from '../configuration/wildcards.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';

export interface HostName {
  /** `*.HOST.example.com`. */
  readonly name: string;
  readonly ttlSeconds: number;
  /** Sorted. */
  readonly addresses: readonly string[];
}

/** A configuration is replaced, never changed. */
const knownWildcards = createMemo<Configuration, ReadonlySet<string>>();

/** The services whose servers decide the names of hosts. */
export function wildcardsWithHosts({ configuration: active }: Pick<State, 'configuration'>): ReadonlySet<string> | undefined {
  if (active?.configuration.publishers?.traefik?.host_names !== true) return undefined;
  return knownWildcards.get(active.configuration) ?? knownWildcards.keep(active.configuration, proxyDomains(active.domains.values()));
}

/** Sorted by name. Agents may have names that DNS does not permit; they get none. */
export function hostNamesOf(state: Pick<State, 'configuration' | 'registry'>): readonly HostName[] {
  const { configuration: active, registry } = state;
  const hosts: HostName[] = [];
  for (const wildcard of wildcardsWithHosts(state) ?? []) {
    const domain = active?.domains.get(wildcard);
    if (active === undefined || domain === undefined) continue;
    const byName = new Map<string, Set<string>>();
    for (const { agent, address } of serversOf(registry, wildcard))
      if (agent !== undefined) byName.getOrInsertComputed(`*.${agent.toLowerCase()}${wildcard.slice(1)}`, () => new Set()).add(address);
    const ttlSeconds = ttlSecondsOf(active.configuration, domain);
    for (const [name, addresses] of byName) if (isServiceName(name)) hosts.push({ name, ttlSeconds, addresses: [...addresses].sort() });
  }
  return hosts.sort((one, other) => (one.name < other.name ? -1 : 1));
}
