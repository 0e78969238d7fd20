/**
 * Decides which services agents may add as domains, and when these are removed:
 *
 *     claimed service                                  the closest wildcard above it      becomes a domain
 *     is the parent of a wildcard, and its alias       that one, with `discover`          yes, behind the wildcard
 *     is in the configuration, or an alias             any                                no
 *     is no ordinary host name                         any                                no
 *     any other                                        without `discover`, or none        no
 *     has records at or below it, or in between        with `discover`                    no: DNS would not answer with the wildcard
 *     any other, and a limit is reached                with `discover`                    no: agent.rejected: too-many-services
 *     any other, and no claimed server is accepted     with `discover`                    no
 *     any other                                        with `discover`                    yes, behind the wildcard
 *
 *     discovered domain                                removed
 *     the new configuration contains it                no: the domain of the configuration replaces it
 *     the new configuration has a closer wildcard      no, if an agent claims it: it moves behind that one
 *     the new configuration does not allow it          with the configuration
 *     its last server was removed                      after `overwatch.stale.remove_after`, or as soon as a new one needs its place
 *     all its agents are stale for that long           with their servers, unless the fallback needs these
 *
 * A domain that a new configuration no longer contains becomes a discovered one if agents claim it, and may add it. The
 * same applies to the domains of clusters, with the rules of `derived-domains.ts`. They do not count towards the limits.
 */

import { chunksOf } from '../../base/lists.ts';
import type { Mutable } from '../../base/mutable.ts';
import { durationMs } from '../../base/values/duration.ts';
import { discoveredDomainsMax } from '../../events/configuration/domains.ts';
import type { NewEvent, NewEventOf } from '../../events/event.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import type { DiscoveredDomains } from '../../projections/configuration/discovered-domains.ts';
import { discovererOf } from '../../projections/configuration/wildcards.ts';
import { isOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { Decision } from '../command.ts';
import { hidingName } from '../settings/hidden-names.ts';
import { templateOf } from './derived-domains.ts';

/** Without a wildcard and underscores, which `serviceName` allows. */
const ordinaryName = /^(?:[a-z0-9](?:[a-z0-9-]*[a-z0-9])?\.)+[a-z0-9-]+$/;

/** The domain of the wildcard behind which agents may add the service; undefined: they may not. */
export function wildcardFor(active: ActiveConfiguration, service: string): Domain | undefined {
  const wildcard = discovererOf(active, service);
  if (wildcard === undefined || !ordinaryName.test(service)) return undefined;
  return hidingName(active.configuration, wildcard, service) === undefined ? active.domains.get(wildcard) : undefined;
}

/** One agent must not use all places: it may claim a thousand services. */
const discoveredByAgentMax = discoveredDomainsMax / 4;

/** The services among these events that are not domains yet, by wildcard, and those beyond the limits. */
export function newDomains(
  { configuration: active, discovered: all, registry }: State,
  agent: string,
  events: readonly NewEvent[],
): { readonly added: readonly NewEvent[]; readonly beyond: ReadonlySet<string> } {
  const services = new Set(events.flatMap(({ type, data }) => (type === 'server.registered' ? [data.service] : [])));
  const wildcards = [...services].flatMap((service) => {
    const wildcard = active === undefined || active.domains.has(service) ? undefined : discovererOf(active, service);
    return wildcard === undefined ? [] : [{ service, wildcard }];
  });
  if (wildcards.length === 0) return { added: [], beyond: new Set() };
  const discovered = withoutDerived(all);
  const unused = [...discovered]
    .filter(([service, { unusedSince }]) => unusedSince !== null && !services.has(service))
    .sort(([, one], [, other]) => (one.unusedSince ?? 0) - (other.unusedSince ?? 0))
    .map(([service]) => service);
  const isOwn = (service: string) => [...serversOf(registry, service)].some((server) => server.agent === agent);
  const ofAgent = [...discovered.keys()].filter(isOwn).length;
  const places = Math.max(0, Math.min(discoveredDomainsMax - discovered.size + unused.length, discoveredByAgentMax - ofAgent));
  const byWildcard = new Map<string, string[]>();
  for (const { service, wildcard } of wildcards.slice(0, places)) byWildcard.getOrInsertComputed(wildcard, () => []).push(service);
  const added = Array.from(
    byWildcard,
    ([behind, services]): NewEvent => ({ type: 'domain.discovered', data: { agent, behind, services } }),
  );
  const excess = discovered.size + Math.min(places, wildcards.length) - discoveredDomainsMax;
  return {
    added: [...domainsRemoved(unused.slice(0, Math.max(0, excess))), ...added],
    beyond: new Set(wildcards.slice(places).map(({ service }) => service)),
  };
}

function withoutDerived(discovered: DiscoveredDomains): DiscoveredDomains {
  return new Map([...discovered].filter(([, { isDerived }]) => !isDerived));
}

/** The discovered domains with another configuration, which contains none of them itself. */
export interface DiscoveredUnder {
  readonly kept: DiscoveredDomains;
  readonly removed: readonly string[];
  /** They add those of the kept domains that were in the previous configuration, or behind another wildcard. */
  readonly added: readonly NewEventOf<'domain.discovered' | 'domain.derived'>[];
}

export function discoveredUnder(next: ActiveConfiguration, state: State): DiscoveredUnder {
  const { discovered, registry, clusterNames, position, at } = state;
  const kept: Mutable<DiscoveredDomains> = new Map();
  const removed: string[] = [];
  const added: DiscoveredUnder['added'][number][] = [];
  let places = discoveredDomainsMax;
  const mayDiscover = discovered.size + clusterNames.size > 0 || next.configuration.domains.some(({ discover }) => discover);
  for (const service of mayDiscover ? new Set([...discovered.keys(), ...registry.keys()]) : []) {
    if (next.domains.has(service)) continue;
    const before = discovered.get(service);
    const servers = [...serversOf(registry, service)];
    const isDerived = before === undefined ? servers.some(isOfCluster) : before.isDerived === true;
    const behind = isDerived ? templateOf(next, service) : wildcardFor(next, service)?.name;
    // Its agents do not register their servers again, so it would stay without a domain.
    const agent = servers.find((server) => server.agent !== undefined)?.agent;
    const isUnchanged = before !== undefined && before.behind === behind;
    if (before !== undefined && !isUnchanged) removed.push(service);
    if (isUnchanged) kept.set(service, before);
    else if (typeof behind === 'string' && agent !== undefined && (isDerived || places > 0)) {
      kept.set(service, { behind, ...(isDerived && { isDerived }), position, at, unusedSince: null });
      const services = [service];
      added.push(
        ...(isDerived ? domainsDerived(behind, services) : [{ type: 'domain.discovered', data: { agent, behind, services } } as const]),
      );
    }
    if (kept.has(service) && !isDerived) places -= 1;
  }
  return { kept, removed, added };
}

/** Discovered domains without servers for `overwatch.stale.remove_after`. */
export function unusedDomains({ configuration, discovered }: Pick<State, 'configuration' | 'discovered'>, now: number): readonly string[] {
  if (configuration === undefined || discovered.size === 0) return [];
  const removeAfterMs = durationMs(configuration.configuration.overwatch.stale.remove_after);
  return [...discovered].flatMap(([service, { unusedSince }]) =>
    unusedSince !== null && now - unusedSince >= removeAfterMs ? [service] : [],
  );
}

export function removeUnusedDomains(state: State): Decision {
  return domainsRemoved(unusedDomains(state, state.at));
}

export function domainsRemoved(services: readonly string[]): readonly NewEventOf<'domain.removed'>[] {
  return chunksOf(services, discoveredDomainsMax).map((portion) => ({ type: 'domain.removed', data: { services: portion } }));
}

export function domainsDerived(wildcard: string, services: readonly string[]): readonly NewEventOf<'domain.derived'>[] {
  return chunksOf(services, discoveredDomainsMax).map((portion) => ({ type: 'domain.derived', data: { wildcard, services: portion } }));
}
