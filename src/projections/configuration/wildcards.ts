/**
 * Services behind a wildcard: its servers are reverse proxies, which answer for all names below it. One agent token, that of the
 * wildcard, covers them all.
 */
import type { Domain } from '../../events/settings/domains.ts';
import type { Pin } from '../agents/trust.ts';
import type { ActiveConfiguration } from './configuration.ts';

/** From the closest to the widest. The wildcard answers for the name unless the zone has records in between. */
export function wildcardsAbove(name: string): readonly string[] {
  const labels = name.split('.');
  return labels.map((_, index) => `*.${labels.slice(index + 1).join('.')}`);
}

/** Whether the name is below the wildcard, at any depth. */
export function isBelow(name: string, wildcard: string): boolean {
  return wildcard.startsWith('*.') && name !== wildcard && name.endsWith(wildcard.slice(1));
}

/** Whether a name is one of these, or below one that is a wildcard. */
export function matchesAny(name: string, patterns: readonly string[]): boolean {
  return patterns.some((pattern) => pattern === name || isBelow(name, pattern));
}

/** The names of the domains whose servers are proxies: other domains are behind them, or may be. */
export function proxyDomains(domains: Iterable<Pick<Domain, 'name' | 'behind' | 'discover'>>): ReadonlySet<string> {
  const names = new Set<string>();
  for (const { name, behind, discover } of domains) {
    if (discover === true) names.add(name);
    if (behind !== undefined) names.add(behind);
  }
  return names;
}

type Names = Pick<ActiveConfiguration, 'domains' | 'aliases'>;

/** The wildcard behind which agents may add the service: one above it, or that of which it is parent and alias. Undefined: there is none, or it is a domain already. */
export function discovererOf({ domains, aliases }: Names, service: string): string | undefined {
  const isKnown = (name: string) => domains.has(name) || aliases.has(name);
  const isApex = !domains.has(service) && aliases.get(service) === `*.${service}`;
  if (!isApex && isKnown(service)) return undefined;
  const closest = isApex ? `*.${service}` : wildcardsAbove(service).find(isKnown);
  return closest !== undefined && domains.get(closest)?.discover === true ? closest : undefined;
}

/**
 * The entry of `overwatch.agent_tokens` that applies to a service:
 *
 *     the service                    has its own entry  applies
 *     any                            yes                its own
 *     is behind a wildcard           no                 that of the wildcard
 *     may be added below a wildcard  no                 that of the wildcard
 *     any other                      no                 none: its own is missing
 */
export function tokenNameOf(active: Names & Pick<ActiveConfiguration, 'configuration'>, service: string): string {
  if (Object.hasOwn(active.configuration.overwatch.agent_tokens, service)) return service;
  return active.domains.get(service)?.behind ?? discovererOf(active, service) ?? service;
}

/** Whether the agent proved the token that applies to the service. */
export function hasProven(active: ActiveConfiguration | undefined, { services }: Pick<Pin, 'services'>, service: string): boolean {
  return services.includes(service) || (active !== undefined && services.includes(tokenNameOf(active, service)));
}

export function wildcardDomainsOf(active: ActiveConfiguration | undefined): readonly string[] {
  return [...(active?.domains.keys() ?? [])].filter((name) => name.startsWith('*'));
}
