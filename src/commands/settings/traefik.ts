/**
 * Combinations of settings for Traefik that would disable a router, or send it requests of others:
 *
 *     a service                                             problem
 *     uses a middleware that is not defined                 error: Traefik disables its router
 *     has no name to select it by, and no entry points      error: it would receive everything
 *     shares such an entry point with another service       error: one of them receives nothing
 *     uses an entry point that is reserved for another      error: it receives nothing
 *     has a setting that its protocol does not use          warning
 *     has no domain, and no agent may add it                warning
 *     has servers that are proxies for others               warning: it is not published
 *     none at all is published                              warning
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { TraefikService, TraefikSettings } from '../../events/settings/traefik.ts';
import { isBelow, proxyDomains } from '../../projections/configuration/wildcards.ts';
import { type ConfigurationPath, type ConfigurationProblem, error, warning } from './problem.ts';

const section = ['publishers', 'traefik'] as const;

export function* traefikProblems({ publishers: { traefik }, domains }: Configuration): Iterable<ConfigurationProblem> {
  if (traefik === undefined) return;
  yield* missingMiddlewares(traefik);
  yield* sharedEntryPoints(traefik);
  yield* reservedEntryPoints(traefik);
  const proxies = proxyDomains(domains);
  const names = new Set(domains.map(({ name }) => name));
  const isDiscoverable = (name: string) => domains.some((domain) => domain.discover && isBelow(name, domain.name));
  for (const [name, service] of Object.entries(traefik.services)) {
    const path = [...section, 'services', name];
    yield* ignoredSettings(path, service);
    if (proxies.has(name)) yield warning(path, 'ignored: its servers are proxies, which would send requests to themselves', 'remove it');
    else if (!names.has(name) && !isDiscoverable(name))
      yield warning(path, `ignored: there is no name ${name}`, 'add it under domains:, or remove it');
  }
  if (proxies.size === 0 && Object.keys(traefik.services).length === 0) {
    const remedy = 'set behind: for a name, discover: for a wildcard, or list names in publishers.traefik.services';
    yield warning(section, 'no name is published for Traefik', remedy);
  }
}

function* missingMiddlewares({ services, middlewares }: TraefikSettings): Iterable<ConfigurationProblem> {
  const uses: readonly (readonly [ConfigurationPath, readonly string[]])[] = [
    ...Object.entries(services).map(([name, service]) => [[...section, 'services', name, 'middlewares'], service.middlewares] as const),
    ...Object.entries(middlewares).map(
      ([name, { chain }]) =>
        [
          [...section, 'middlewares', name, 'chain', 'middlewares'],
          (chain as { readonly middlewares: readonly string[] } | undefined)?.middlewares ?? [],
        ] as const,
    ),
  ];
  for (const [path, names] of uses) {
    for (const [index, name] of names.entries()) {
      if (name.includes('@') || Object.hasOwn(middlewares, name)) continue;
      const remedy = `define it in publishers.traefik.middlewares, or name its provider, such as ${name}@file`;
      yield error([...path, index], `there is no middleware named ${name}`, remedy);
    }
  }
}

function* sharedEntryPoints({ services, entry_points: common = [] }: TraefikSettings): Iterable<ConfigurationProblem> {
  const isWhole = ({ protocol, tls_passthrough: isPassthrough }: TraefikService) =>
    protocol === 'udp' || (protocol === 'tcp' && !isPassthrough);
  const transportOf = ({ protocol }: TraefikService) => (protocol === 'udp' ? 'udp' : 'tcp');
  for (const [name, service] of Object.entries(services)) {
    if (!isWhole(service)) continue;
    const path = [...section, 'services', name, 'entry_points'];
    if (service.entry_points === undefined) {
      yield error(path, `required: a ${service.protocol} service receives everything of its entry points`, 'add an entry point of its own');
      continue;
    }
    const others = Object.entries(services).filter(
      ([other, { protocol }]) => other !== name && (protocol === 'udp') === (service.protocol === 'udp'),
    );
    for (const entryPoint of service.entry_points) {
      const sharing = others.find(([, other]) => (other.entry_points ?? common).includes(entryPoint))?.[0];
      const isCommon = transportOf(service) === 'tcp' && common.includes(entryPoint);
      if (sharing === undefined && !isCommon) continue;
      yield error(path, `${entryPoint} is also used by ${sharing ?? 'all other services'}`, 'add an entry point of its own');
    }
  }
}

function* reservedEntryPoints({
  services,
  entry_points: common = [],
  reserved_entry_points: reserved = {},
}: TraefikSettings): Iterable<ConfigurationProblem> {
  for (const [entryPoint, owner] of Object.entries(reserved)) {
    const other = Object.entries(services).find(([name, service]) => name !== owner && service.entry_points?.includes(entryPoint))?.[0];
    if (other === undefined && !common.includes(entryPoint)) continue;
    yield error(
      [...section, 'reserved_entry_points', entryPoint],
      `${entryPoint} is also used by ${other ?? 'all other services'}`,
      'add an entry point of its own',
    );
  }
}

function* ignoredSettings(path: ConfigurationPath, service: TraefikService): Iterable<ConfigurationProblem> {
  const { protocol } = service;
  const settings = [
    ['scheme', service.scheme !== 'http' && protocol !== 'http'],
    ['servers_transport', service.servers_transport !== undefined && protocol !== 'http'],
    ['middlewares', service.middlewares.length > 0 && protocol !== 'http'],
    ['tls_passthrough', service.tls_passthrough && protocol !== 'tcp'],
  ] as const;
  for (const [setting, isIgnored] of settings)
    if (isIgnored) yield warning([...path, setting], `ignored: its protocol is ${protocol}`, 'remove it, or change protocol');
}
