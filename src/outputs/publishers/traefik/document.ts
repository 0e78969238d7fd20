/**
 * The dynamic configuration for Traefik's HTTP provider. Equal states give equal text, because Traefik reloads whenever a byte changes.
 * An empty map or an unknown element anywhere makes Traefik reject the whole document, so empty maps are omitted.
 *
 *     domain                                                routed
 *     its servers are proxies for others, or may be         no: Traefik would send requests to itself
 *     behind a wildcard                                     yes
 *     listed in `publishers.traefik.services`               yes
 *     any other                                             no: DNS answers with its servers
 */
import type { Domain } from '../../../events/settings/domains.ts';
import type { TraefikSettings } from '../../../events/settings/traefik.ts';
import type { ActiveConfiguration } from '../../../projections/configuration/configuration.ts';
import { proxyDomains } from '../../../projections/configuration/wildcards.ts';
import type { LoadBalancer, RoutedSection, RoutedService, Router } from './routed-service.ts';

export interface Section {
  readonly middlewares?: RoutedSection['middlewares'];
  readonly routers?: Readonly<Record<string, Router>>;
  readonly services?: Readonly<Record<string, LoadBalancer>>;
}

export type TraefikDocument = Readonly<Partial<Record<RoutedSection['protocol'], Section>>>;

/** The domains in the document, by name in order. */
export function routedDomains(
  { domains }: Pick<ActiveConfiguration, 'domains'>,
  { services }: Pick<TraefikSettings, 'services'>,
  proxies: ReadonlySet<string> = proxyDomains(domains.values()),
): readonly Domain[] {
  const routed: Domain[] = [];
  for (const domain of domains.values()) {
    const { name, behind } = domain;
    if ((behind !== undefined || Object.hasOwn(services, name)) && !proxies.has(name)) routed.push(domain);
  }
  return routed.sort((one, other) => (one.name < other.name ? -1 : 1));
}

/** Combines the routed services, in their order. */
export function combine(
  { domains, aliases }: Pick<ActiveConfiguration, 'domains' | 'aliases'>,
  { middlewares }: Pick<TraefikSettings, 'middlewares'>,
  routed: readonly RoutedService[],
): TraefikDocument {
  // Without a prototype: `__proto__` is a DNS name.
  const map = <T>(): Record<string, T> => Object.create(null);
  const empty = () => ({ routers: map<Router>(), services: map<LoadBalancer>() });
  const sections = { http: empty(), tcp: empty(), udp: empty() };
  const parts = routed.flatMap((service) => service.sections);
  for (const { protocol, routers, services } of parts) {
    Object.assign(sections[protocol].routers, routers);
    Object.assign(sections[protocol].services, services);
  }
  for (const { hosts } of routed) {
    const section = sections.http;
    for (const { name, key, router, service } of hosts) {
      if (domains.has(name) || aliases.has(name) || key in section.routers) continue;
      section.routers[key] = router;
      if (service !== undefined) section.services[key] = service;
    }
  }
  const definedFor = (used: string, ofSettings = {}) => {
    const maps = [
      ofSettings,
      ...parts.flatMap((part) => (part.protocol === used ? [part.middlewares] : [])),
    ] as RoutedSection['middlewares'][];
    return Object.fromEntries(maps.flatMap((one) => Object.entries(one)).sort(([one], [other]) => (one < other ? -1 : 1)));
  };
  return withoutEmpty({
    http: withoutEmpty({ middlewares: definedFor('http', middlewares), ...sections.http }),
    tcp: withoutEmpty({ middlewares: definedFor('tcp'), ...sections.tcp }),
    udp: withoutEmpty(sections.udp),
  });
}

function withoutEmpty<T extends object>(maps: T): Partial<T> {
  return Object.fromEntries(Object.entries(maps).filter(([, map]) => Object.keys(map as object).length > 0)) as Partial<T>;
}
