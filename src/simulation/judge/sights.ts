/**
 * What clients get from a server, and what a check that people have written finds there. The first row that applies decides.
 *
 *     the server                                              clients     a check
 *     has no power, or no packet gets through                 fail        is silent
 *     is behind a lossy or slow link                          unsteady    unsteady
 *     refuses, restarts, or fails each request                fail        fails
 *     has an expired certificate                              fail        fails if it verifies TLS
 *     fails all its pages                                     fail        fails if it has passed with their route, or may miss them
 *     is slow, flaps, or fails some requests                  unsteady    unsteady
 *     has a bot protection                                    work        responds, if it speaks HTTP
 *     redirects, or asks for a login                          work        responds if it names a host, and else passes
 */
import type { Domain } from '../../events/settings/domains.ts';
import { type Disturbance, type Endpoint, hasTls, isOnRoute, type Route } from '../world/servers.ts';
import { isClear, type Truth } from './truth.ts';

export type Fate = 'works' | 'fails' | 'unsteady';
/** `responds`: with a status below 500, which the check does not accept. */
export type Sight = 'passes' | 'responds' | 'silent' | 'fails' | 'unsteady';

export interface Check extends NonNullable<Domain['health_check']> {
  /** Whether the servers have certainly passed it. A new check that has never passed is not trusted. */
  readonly isProven?: boolean;
}

/** The most decisive of several findings about one request. */
const firstIn = <T>(order: readonly T[], found: readonly T[]): T => order.find((each) => found.includes(each)) ?? (order.at(-1) as T);

/** Findings about several ports, or for several possible checks, prove something only if they agree. */
export const agreed = <T>(all: readonly T[]): T | 'unsteady' => (new Set(all).size === 1 ? (all[0] as T) : 'unsteady');

function fateBy(disturbance: Disturbance, now: number): Fate {
  const { kind } = disturbance;
  if (kind === 'down' || kind === 'restarting') return 'fails';
  if (kind === 'certificate') return disturbance.expiresAt <= now ? 'fails' : 'works';
  if (kind === 'failing' || kind === 'failing-pages') return disturbance.share === 1 ? 'fails' : 'unsteady';
  return kind === 'slow' || kind === 'flapping' || kind === 'small' ? 'unsteady' : 'works';
}

export function fateOf(truth: Truth, server: Endpoint): Fate {
  const trip = truth.clientTripTo(server);
  if (trip === undefined || truth.isOff(server.address)) return 'fails';
  const found = truth.disturbancesOf(server).map((each) => fateBy(each, truth.now()));
  return firstIn(['fails', 'unsteady', 'works'], isClear(trip) ? found : [...found, 'unsteady']);
}

function sightOfPages(route: Route | undefined, isTotal: boolean, { port }: Endpoint, check: Check): Sight {
  if (route === undefined) return 'passes';
  const requests = (check.all ?? [{}]).map((part: Route) => ({
    path: part.path ?? check.path,
    host: part.host ?? check.host,
    port: part.port ?? port,
  }));
  return isTotal && check.isProven && requests.some((request) => isOnRoute(request, route)) ? 'fails' : 'unsteady';
}

function sightBy(disturbance: Disturbance, server: Endpoint, check: Check, now: number): Sight {
  const { kind } = disturbance;
  const isHttp = check.type === undefined || check.type.startsWith('http');
  if (kind === 'failing-pages') return sightOfPages(disturbance.route, isHttp && disturbance.share === 1, server, check);
  if (kind === 'certificate') return disturbance.expiresAt <= now && hasTls(check.type) && check.verify_tls !== false ? 'fails' : 'passes';
  if (kind === 'bots') return isHttp ? 'responds' : 'passes';
  if (kind === 'redirect' || kind === 'login')
    return isHttp && check.host !== undefined && (kind === 'login' || !hasTls(check.type)) ? 'responds' : 'passes';
  if (kind === 'small' && !disturbance.slowsChecks) return 'passes';
  if (fateBy(disturbance, now) !== 'fails') return 'unsteady';
  // A ping has no other way to fail.
  return check.type === 'icmp' ? 'silent' : 'fails';
}

export function sightOf(truth: Truth, node: string, server: Endpoint, check: Check = {}): Sight {
  const trip = truth.roundTripTo(node, server);
  if (trip === undefined || truth.isOff(server.address)) return 'silent';
  if (!isClear(trip)) return 'unsteady';
  const disturbances = truth.disturbancesOf(server);
  const refusal = disturbances.find(({ kind }) => kind === 'down');
  const found = (refusal ? [refusal] : disturbances).map((each) => sightBy(each, server, check, truth.now()));
  // What stands in front of the application hides its errors.
  if (found.includes('responds') && found.some((each) => each !== 'responds' && each !== 'passes')) return 'unsteady';
  return firstIn(['silent', 'fails', 'unsteady', 'responds', 'passes'], found);
}

/** Whether the check shows a failure, and not only the lack of a success. */
export const isFailure = (sight: Sight): boolean => sight === 'fails' || sight === 'silent';
