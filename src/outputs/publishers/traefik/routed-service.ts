/**
 * The routers and services of one domain in the document for Traefik. Traefik selects the router with the highest priority, by default the
 * length of its rule. A wildcard has the number of its labels instead, so that each exact name precedes it, and a longer wildcard a shorter one.
 *
 *     protocol             rule                           servers
 *     http                 the name of the request        URLs, with weights
 *     tcp, passthrough     the server name of TLS         addresses
 *     tcp                  none: the entry point is its   addresses
 *     udp                  none: the entry point is its   addresses
 *
 * A router of labels (`labelled-routes.ts`) has the rule of the name and its own condition, and a service with the same name as itself.
 */

import { isDomainName } from '../../../base/values/dns-name.ts';
import type { Domain } from '../../../events/settings/domains.ts';
import type { TraefikService, TraefikSettings } from '../../../events/settings/traefik.ts';
import type { Options } from '../../../inputs/labels/label-table.ts';
import { type Route, serviceSettingsOf } from '../../../inputs/labels/server-routes.ts';
import type { Secrets } from '../../../inputs/secrets/secret-store.ts';
import { answerOf } from '../../../projections/answers/answers.ts';
import type { Candidate } from '../../../projections/answers/candidate-tiers.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import type { Server } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import type { PublisherProblem } from '../publisher-status.ts';
import { type BalancedServer, balancedServers } from './balanced-servers.ts';
import { definitionName, labelledRoutes, type RouteGroup } from './labelled-routes.ts';
import type { Proxies } from './proxies.ts';

export interface Router {
  readonly entryPoints?: readonly string[];
  readonly middlewares?: readonly string[];
  readonly observability?: Options;
  readonly priority?: number;
  /** Omitted for `udp`. */
  readonly rule?: string;
  readonly service: string;
  readonly tls?: { readonly certResolver?: string; readonly passthrough?: true; readonly domains?: readonly Options[] };
}

export interface LoadBalancer {
  readonly loadBalancer: {
    readonly servers: readonly ({ readonly url: string; readonly weight?: number } | { readonly address: string; readonly tls?: true })[];
    readonly serversTransport?: string;
  };
}

/** One router with its service. */
export interface RoutedSection {
  readonly protocol: TraefikService['protocol'];
  readonly routers: Readonly<Record<string, Router>>;
  readonly services: Readonly<Record<string, LoadBalancer>>;
  /** Those that labels define. */
  readonly middlewares: Readonly<Record<string, Options>>;
}

export interface RoutedService {
  readonly sections: readonly RoutedSection[];
  /** Whether it can depend on servers of other services. */
  readonly isShared: boolean;
  /** Names of single hosts. A domain with the same name precedes them. */
  readonly hosts: readonly HostRouter[];
  readonly problems: readonly PublisherProblem[];
}

export interface HostRouter {
  readonly name: string;
  /** Of the router and its service in the document. */
  readonly key: string;
  readonly router: Router;
  /** Undefined: the service of the domain has the same servers. */
  readonly service: LoadBalancer | undefined;
}

export function routedService(state: State, domain: Domain, settings: TraefikSettings, proxies: Proxies, secrets: Secrets): RoutedService {
  const own = serviceSettingsOf(settings, domain.name);
  const answer = answerOf(state, domain.name);
  const candidates = answer?.candidates ?? [];
  const { groups, problems, isShared } = labelledRoutes(state, answer, settings, secrets);
  const balanced = groups.map((group) => {
    const mayUse = (server: Server) => group.servers.has(server) && !proxies.has(server);
    return { group, mayUse, servers: answer === undefined ? [] : balancedServers(state, answer, mayUse) };
  });
  const keyOf = (name: string, { route }: RouteGroup) => (route === undefined ? name : `${definitionName(route)}~${name}`);
  /** The router of a label that has a server name is that of a service with `tls_passthrough`, but for its TLS. */
  const settingsOf = ({ route }: RouteGroup): TraefikService =>
    route === undefined ? own : { ...own, protocol: route.protocol, tls_passthrough: !route.takesEntryPoints };
  const routerOf = (name: string, group: RouteGroup) => {
    const plain = router(group.route?.isBelow ? `*.${name}` : name, keyOf(domain.name, group), settingsOf(group), settings);
    return group.route === undefined ? plain : withRoute(plain, group.route, settings);
  };
  const excluded = candidates.flatMap((candidate) => candidate.servers.filter(({ server }) => proxies.has(server)));
  const sections = balanced.map(({ group, servers }): RoutedSection => {
    const used = settingsOf(group);
    const names = selectsByName(used) && !group.route?.isBelow ? [domain.name, ...(domain.aliases ?? [])] : [domain.name];
    const definitions = group.route?.middlewares.filter((middleware) => typeof middleware !== 'string') ?? [];
    return {
      protocol: used.protocol,
      routers: Object.fromEntries(names.map((name) => [keyOf(name, group), routerOf(name, group)])),
      services: { [keyOf(domain.name, group)]: loadBalancer(servers, used, group) },
      middlewares: Object.fromEntries(definitions.map((definition) => [definitionName(definition), definition])),
    };
  });
  return {
    sections,
    isShared,
    hosts: settings.host_names ? [...hostRouters()] : [],
    problems: [
      ...excluded.map(({ server: { address, port } }) => ({
        message: `${domain.name}: ${endpointText(address, port)} is not used, because it is a proxy`,
        remedy: 'remove this server from the name',
      })),
      ...problems,
    ],
  };

  function* hostRouters(): Generator<HostRouter> {
    if (answer === undefined) return;
    for (const { group, mayUse, servers } of balanced) {
      if (settingsOf(group).protocol !== 'http' || group.route?.isBelow) continue;
      const byAgent = new Map<string, Set<Candidate>>();
      for (const candidate of candidates)
        for (const { server } of candidate.servers)
          if (server.agent !== undefined && group.servers.has(server))
            byAgent.getOrInsertComputed(server.agent, () => new Set()).add(candidate);
      for (const [agent, candidatesOfHost] of [...byAgent].sort(([one], [other]) => (one < other ? -1 : 1))) {
        const name = hostName(domain, agent);
        if (name === undefined) continue;
        const ofHost = balancedServers(
          state,
          { ...answer, candidates: [...candidatesOfHost] },
          (server) => server.agent === agent && mayUse(server),
        );
        const isWhole = ofHost.length === servers.length && ofHost.every(({ server }, index) => isSame(server, servers[index]?.server));
        const key = keyOf(name, group);
        const router = { ...routerOf(name, group), ...(!isWhole && { service: key }) };
        yield { name, key, router, service: isWhole ? undefined : loadBalancer(ofHost, own, group) };
      }
    }
  }
}

/** `cert_resolver` turns TLS on for HTTP at the entry points of the settings, and not for others that the labels name. */
function withRoute({ tls: _, ...plain }: Router, route: Route, { cert_resolver: certResolver }: TraefikSettings): Router {
  const usual = certResolver === undefined || route.tls?.passthrough === true ? undefined : { certResolver };
  const { condition, entryPoints, certificates, priority: written = route.ruleLength } = route;
  // Routers for the names below keep their order, after all others. Traefik may have 32 bits.
  const priority = route.isBelow ? Math.min(Math.max(written ?? 0, -1e8), 1e9) - 2e9 : written;
  const references = route.middlewares.map((middleware) => (typeof middleware === 'string' ? middleware : definitionName(middleware)));
  const middlewares = [...(plain.middlewares ?? []), ...references];
  const isUsual = route.protocol === 'http' && (entryPoints?.every((name) => plain.entryPoints?.includes(name)) ?? true);
  const domains = certificates.map(([main, ...sans]) => ({ main, ...(sans.length > 0 && { sans }) }));
  const defaultTls = isUsual ? usual : undefined;
  const tls = route.tls === undefined ? defaultTls : { ...usual, ...route.tls, ...(domains.length > 0 && { domains }) };
  return {
    ...plain,
    ...(entryPoints !== undefined && { entryPoints }),
    ...(middlewares.length > 0 && { middlewares }),
    ...(route.observability !== undefined && { observability: route.observability }),
    ...(priority !== undefined && { priority }),
    ...(condition !== true && { rule: `${plain.rule} && ${condition}` }),
    ...(tls !== undefined && { tls }),
  };
}

function isSame(one: Server, other: Server | undefined): boolean {
  return one.address === other?.address && one.port === other.port;
}

/** `app.HOST.example.com`. Undefined: a wildcard and its parent have none, and agents may have names that DNS does not permit. */
function hostName({ name, behind }: Domain, agent: string): string | undefined {
  const zone = behind?.slice('*.'.length) ?? name.split('.').slice(1).join('.');
  if (name.startsWith('*.') || zone === '' || zone === name) return undefined;
  const ofHost = `${name.slice(0, -zone.length)}${agent.toLowerCase()}.${zone}`;
  return isDomainName(ofHost) ? ofHost : undefined;
}

/** Otherwise the service gets all connections of its entry points. */
function selectsByName({ protocol, tls_passthrough: isPassthrough }: TraefikService): boolean {
  return protocol === 'http' || (protocol === 'tcp' && isPassthrough);
}

function router(
  name: string,
  service: string,
  own: TraefikService,
  { entry_points: common, cert_resolver: certResolver }: TraefikSettings,
): Router {
  const { protocol, middlewares, entry_points: entryPoints = common } = own;
  const onEntryPoints = { ...(entryPoints !== undefined && { entryPoints }) };
  if (protocol === 'udp') return { ...onEntryPoints, service };
  if (!selectsByName(own)) return { ...onEntryPoints, rule: 'HostSNI(`*`)', service };
  const matcher = protocol === 'tcp' ? 'HostSNI' : 'Host';
  const isWildcard = name.startsWith('*.');
  return {
    ...onEntryPoints,
    ...(protocol === 'http' && middlewares.length > 0 && { middlewares }),
    ...(isWildcard && { priority: name.split('.').length }),
    rule: isWildcard ? `${matcher}Regexp(\`^.+${name.slice(1).replaceAll('.', '\\.')}$\`)` : `${matcher}(\`${name}\`)`,
    service,
    ...(protocol === 'tcp' ? { tls: { passthrough: true } } : certResolver !== undefined && { tls: { certResolver } }),
  };
}

function loadBalancer(
  balanced: readonly BalancedServer[],
  { protocol, scheme, servers_transport: serversTransport }: TraefikService,
  { route, servers: ports }: RouteGroup,
): LoadBalancer {
  const servers = balanced.map(({ server, weight }) => {
    const endpoint = endpointText(server.address, ports.get(server) ?? server.port);
    if (protocol !== 'http') return { address: endpoint, ...(route?.serverTls === true && { tls: true as const }) };
    return { url: `${route?.scheme ?? scheme}://${endpoint}`, ...(weight !== undefined && { weight }) };
  });
  const transport = protocol === 'http' && serversTransport !== undefined && { serversTransport };
  const check = route?.loadBalancer.healthCheck as Options | undefined;
  // A redirect would make each Traefik request an address that the container chooses.
  const ofLabels = { ...route?.loadBalancer, ...(check !== undefined && { healthCheck: { ...check, followRedirects: false } }) };
  return { loadBalancer: { servers, ...transport, ...ofLabels } };
}
