/**
 * Compares the document with what a Traefik has made of it. A service has one failure, the first of these:
 *
 *     in Traefik                                                          severity
 *     it has no router                                                    critical
 *     a router is disabled                                                critical
 *     all its routers are at entry points that redirect every request     critical
 *     the certificate of a router does not have its name                  critical
 *     a router has an error, and runs                                     warning
 *     the certificate does not have its name on this host                 warning
 *
 * The names of other hosts are left out: DNS does not lead them here.
 */
import type { X509Certificate } from 'node:crypto';
import type { RouteFailure } from '../../../projections/problems/facts.ts';
import type { LoadedRouter, LoadedRouters } from './traefik-api.ts';

export interface RouteEvidence extends LoadedRouters {
  /** The services that Traefik has had time to load. */
  readonly expected: ReadonlySet<string>;
  /** Whether it is a domain or an alias. Any other name of a router is that of a host. */
  readonly isConfigured: (name: string) => boolean;
  /** The name of this host. */
  readonly host: string;
  /** Undefined: it is not known. */
  readonly certificateAt: (listenAddress: string, name: string) => Promise<X509Certificate | undefined>;
}

type Failure = Omit<RouteFailure, 'service'>;

/** The service in the document is `NAME` or `label~DIGEST~NAME`. */
export const serviceOfRouter = ({ service }: { readonly service: string }): string => service.slice(service.lastIndexOf('~') + 1);

/** Undefined: it is for a wildcard, or takes its entry points. */
const nameOfRouter = ({ rule }: LoadedRouter): string | undefined => /^Host(?:SNI)?\(`([^`*]+)`\)/.exec(rule)?.[1];

export async function routeFailures(evidence: RouteEvidence): Promise<readonly RouteFailure[]> {
  const { routers, expected, isConfigured, host } = evidence;
  const own = new Map<string, LoadedRouter[]>();
  const ofThisHost = new Map<string, LoadedRouter[]>();
  const label = `.${host.toLowerCase()}.`;
  for (const router of routers.filter(({ provider }) => provider === 'http')) {
    const name = nameOfRouter(router);
    if (name === undefined || isConfigured(name)) own.getOrInsertComputed(serviceOfRouter(router), () => []).push(router);
    else if (name.includes(label)) ofThisHost.getOrInsertComputed(name.replace(label, '.'), () => []).push(router);
  }
  const redirects = routers.filter(({ provider, service }) => provider === 'internal' && service === 'noop@internal');
  const withoutCertificate = certificateCheck(evidence);
  const failures: RouteFailure[] = [];
  for (const service of expected) {
    const loaded = own.get(service) ?? [];
    const failure =
      notRouted(loaded, redirects) ??
      (await withoutCertificate(loaded, 'critical')) ??
      routerError(loaded) ??
      (await withoutCertificate(ofThisHost.get(service) ?? [], 'warning'));
    if (failure !== undefined) failures.push({ service, ...failure });
  }
  return failures;
}

const errorsOf = (routers: readonly LoadedRouter[]): string => [...new Set(routers.flatMap(({ error }) => error))].join('; ').slice(0, 500);

function notRouted(routers: readonly LoadedRouter[], redirects: readonly LoadedRouter[]): Failure | undefined {
  const failure = (reason: string): Failure => ({ kind: 'route', isCritical: true, reason });
  if (routers.length === 0) return failure('Traefik has not loaded its router');
  const disabled = routers.filter(({ status }) => status === 'disabled');
  if (disabled.length > 0) return failure(`Traefik has disabled its router: ${errorsOf(disabled)}`);
  const isRedirected = ({ using, priority, rule }: LoadedRouter): boolean =>
    /^Host(?:Regexp)?\(/.test(rule) &&
    using.every((name) => redirects.some((each) => each.using.includes(name) && each.priority > priority));
  if (!routers.every(isRedirected)) return undefined;
  return failure(`its routers have only the entry point ${routers[0]?.using.join(', ')}, which redirects to another`);
}

function routerError(routers: readonly LoadedRouter[]): Failure | undefined {
  const errors = errorsOf(routers);
  return errors === '' ? undefined : { kind: 'route', isCritical: false, reason: `its router in Traefik has an error: ${errors}` };
}

/** Returns a function that finds a router without a certificate for its name. One handshake serves all names of a wildcard certificate. */
function certificateCheck({ entryPoints, certificateAt }: RouteEvidence) {
  const covered = new Set<string>();
  const isCovered = (name: string): boolean => covered.has(name) || covered.has(name.replace(/^[^.]+/, '*'));
  return async (routers: readonly LoadedRouter[], severity: 'critical' | 'warning'): Promise<Failure | undefined> => {
    for (const router of routers) {
      const name = nameOfRouter(router);
      const address = entryPoints.get(router.using[0] ?? '');
      if (router.tls === undefined || router.tls.passthrough || name === undefined || address === undefined || isCovered(name)) continue;
      const certificate = await certificateAt(address, name);
      if (certificate === undefined) continue;
      for (const each of certificate.subjectAltName?.split(', ') ?? []) covered.add(each.replace(/^DNS:/, '').toLowerCase());
      if (!isCovered(name))
        return { kind: 'certificate', isCritical: severity === 'critical', reason: `Traefik serves ${name} with its default certificate` };
    }
    return undefined;
  };
}
