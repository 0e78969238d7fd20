/**
 * The applications of the simulated world. Health checks and clients get the same responses. Several disturbances can affect one server:
 *
 *     disturbance    a request
 *     down           is refused
 *     slow           is answered later
 *     failing        gets status 503, at random
 *     flapping       is refused and answered in turn
 *     restarting     gets status 502
 *     failing-pages  of a client fails or hangs, at random; so does that of a check which requests the route
 *     small          of a client waits, and the excess gets 503
 *     limited        of a check is rejected if it comes too soon
 *     redirect       of a check by name gets status 301, unless it has TLS. Clients follow the redirect
 *     login          of a check by name gets status 401. Clients are logged in
 *     bots           of a check over HTTP gets status 403. Clients pass
 *     certificate    of a client, or of a check that verifies TLS, fails once the certificate has expired
 *     none           is answered within some milliseconds
 *
 * A server can also have a response time of its own, and a queue in which each request waits first.
 */

import { certificateOutOfDate, connectionRejected } from '../../events/health/check-errors.ts';
import type { CheckTarget } from '../../inputs/health/check.ts';
import type { RandomSource } from '../../platform/clock.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { RequestQueue } from './request-queue.ts';
import type { SmallServer } from './small-server.ts';

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** A server of a service. */
export interface ServiceEndpoint extends Endpoint {
  readonly service: string;
}

export interface Request extends Endpoint {
  /** The address of the sender. */
  readonly source?: string;
  readonly isCheck?: boolean;
  /** All settings of the health check that sends the request. */
  readonly check?: CheckTarget;
  /** Of a health check over HTTP. */
  readonly path?: string;
  /** These two matter only to a server with routes. Default: no Host header, and the statuses 200 to 299. */
  readonly host?: string | undefined;
  readonly expectedStatus?: readonly (readonly [from: number, to: number])[];
}

/** The requests that have all of these values. */
export interface Route {
  readonly path?: string | undefined;
  readonly host?: string | undefined;
  readonly port?: number | undefined;
}

export const isOnRoute = (request: Route, { path = request.path, host = request.host, port = request.port }: Route): boolean =>
  path === request.path && host === request.host && port === request.port;

export type Disturbance =
  | { readonly kind: 'down' }
  | { readonly kind: 'slow'; readonly byMs: number }
  | { readonly kind: 'failing'; readonly share: number }
  | { readonly kind: 'flapping'; readonly everyMs: number; readonly since: number }
  | { readonly kind: 'restarting' }
  | {
      readonly kind: 'failing-pages';
      readonly share: number;
      readonly as?: 'error' | 'maintenance' | 'hang' | undefined;
      readonly route?: Route | undefined;
    }
  | { readonly kind: 'small'; readonly share: number; readonly slowsChecks: boolean; readonly queuesOf: (endpoint: string) => SmallServer }
  | { readonly kind: 'limited'; readonly everyMs: number; readonly burst: number; readonly drops: boolean }
  | { readonly kind: 'redirect' | 'login' | 'bots' }
  | { readonly kind: 'certificate'; readonly expiresAt: number };

/** How a request ends, if the client waits long enough. */
export interface Response {
  readonly afterMs: number;
  /** The part of that time which lossy and slow links have added to the handshake. */
  readonly connectMs?: number;
  /** null: the connection failed. */
  readonly status: number | null;
  readonly error: string | null;
  /** Omitted: the request had no TLS handshake. */
  readonly certificateExpiresAt?: number;
}

/** How a server responds while nothing disturbs it. */
export interface Profile {
  /** The shortest response time, with the distance. */
  readonly usualMs: number;
  /** The mean of a further delay, which has an exponential distribution. */
  readonly jitterMs: number;
  /** Decides the jitter and the errors of a request at this time, instead of the sequence that all servers share. */
  readonly randomAt: (now: number) => RandomSource;
}

export interface Servers {
  readonly all: readonly Endpoint[];
  /** Starts an application. */
  add(server: Endpoint): void;
  has(server: Endpoint): boolean;
  /** The function is called for each request with a path, and `false` leads to status 404. Default: all paths but `mistypedPath`. */
  setPaths(server: Endpoint, hasPath: (path: string) => boolean): void;
  /** Makes it a reverse proxy: the function returns the status of each request with a host or a path. */
  setRoutes(server: Endpoint, statusOf: (request: Request) => number): void;
  /** Default: a response takes 1 to 20 ms. */
  setProfile(server: Endpoint, profile: Profile): void;
  /** Default: no request waits. */
  setQueue(server: Endpoint, queue: RequestQueue): void;
  /** Calls the listener with each request over HTTP that gets a status. */
  onRequest(listener: (request: Request, status: number, afterMs: number) => void): void;
  /** Calls the listener with each health check that arrives, also if its connection is refused. */
  onCheck(listener: (check: CheckTarget, source: string | undefined) => void): void;
  /** Refuses the connection if no application was added at the endpoint. */
  respond(request: Request, now: number): Response;
  disturbancesOf(server: Endpoint): ReadonlySet<Disturbance>;
  /** Returns a function that ends the disturbance. */
  disturb(servers: readonly Endpoint[], disturbance: Disturbance): () => void;
}

export const mistypedPath = '/helth';

/** Each application at port 80 also has this port, with the same disturbances. */
export const statusPort = 10_080;

const usualMsMax = 20;

/** A client gives up after this time. */
export const clientTimeoutMs = 5_000;

/** The end of each certificate that no step has replaced. */
const lastingCertificateAt = Date.UTC(2100, 0, 1);

export const hasTls = (checkType: string | undefined): boolean => checkType === 'https' || checkType === 'grpcs';

/** The status with which something in front of the application stops a check. Undefined: the check gets through. */
function statusInFront({ kind }: Disturbance, { isCheck, path, host, check }: Request): number | undefined {
  if (!isCheck || path === undefined) return undefined;
  if (kind === 'bots') return 403;
  if (host === undefined) return undefined;
  if (kind === 'login') return 401;
  return kind === 'redirect' && !hasTls(check?.type) ? 301 : undefined;
}

export function createServers(sharedRandom: RandomSource): Servers {
  const all: Endpoint[] = [];
  const byEndpoint = new Map<string, Set<Disturbance>>();
  const missing: ReadonlySet<Disturbance> = new Set([{ kind: 'down' }]);
  const disturbancesOf = ({ address, port }: Endpoint) => byEndpoint.get(endpointText(address, port === statusPort ? 80 : port)) ?? missing;
  const paths = new Map<string, (path: string) => boolean>();
  const routes = new Map<string, (request: Request) => number>();
  const profiles = new Map<string, Profile>();
  const queues = new Map<string, RequestQueue>();
  const isFound = ({ address, port, path }: Request): boolean =>
    path === undefined || (paths.get(endpointText(address, port))?.(path) ?? path !== mistypedPath);
  const listeners: Parameters<Servers['onRequest']>[0][] = [];
  const checkListeners: Parameters<Servers['onCheck']>[0][] = [];
  /** By server and source: the time at which the accepted checks no longer count. */
  const limitedUntil = new Map<string, number>();

  /** As `limit_req` of nginx with `nodelay`. */
  function exceedsLimit({ address, port, source, isCheck }: Request, everyMs: number, burst: number, now: number): boolean {
    if (!isCheck) return false;
    const key = `${endpointText(address, port)} ${source}`;
    const until = Math.max(now, limitedUntil.get(key) ?? now);
    if (until - now > burst * everyMs) return true;
    limitedUntil.set(key, until + everyMs);
    return false;
  }

  function responseTo(request: Request, now: number): Response {
    const endpoint = endpointText(request.address, request.port);
    const profile = profiles.get(endpoint);
    const random = profile?.randomAt(now) ?? sharedRandom;
    let afterMs = responseMs(profile, random) + Math.round(queues.get(endpoint)?.waitMs(now) ?? 0);
    let status = 200;
    const disturbances = [...disturbancesOf(request)];
    for (const disturbance of disturbances) {
      if (isRefusing(disturbance, now)) return { afterMs: 1, status: null, error: connectionRejected.ECONNREFUSED };
      if (disturbance.kind === 'slow') afterMs += disturbance.byMs;
      if (disturbance.kind === 'failing' && random() < disturbance.share) status = 503;
      if (disturbance.kind === 'failing-pages' && meetsPages(request, disturbance.route) && random() < disturbance.share) {
        if (disturbance.as === 'hang') afterMs = Infinity;
        else status = disturbance.as === 'maintenance' ? 503 : 500;
      }
      if (disturbance.kind === 'small' && request.isCheck && disturbance.slowsChecks)
        afterMs += Math.round(disturbance.queuesOf(endpoint).waitMs(now));
      if (disturbance.kind === 'small' && !request.isCheck) {
        const { waitMs, rejectedShare } = disturbance.queuesOf(endpoint).admit(request.host ?? '', now);
        if (random() < rejectedShare) status = 503;
        else afterMs += Math.round(waitMs);
      }
      if (disturbance.kind === 'restarting') status = 502;
      if (disturbance.kind !== 'limited' || !exceedsLimit(request, disturbance.everyMs, disturbance.burst, now)) continue;
      if (disturbance.drops) return { afterMs: Infinity, connectMs: Infinity, status: null, error: null };
      status = 503;
    }
    const certificateExpiresAt = disturbances.findLast((each) => each.kind === 'certificate')?.expiresAt ?? lastingCertificateAt;
    const usesTls = hasTls(request.check?.type);
    if (certificateExpiresAt <= now && (!request.isCheck || (usesTls && request.check?.verifyTls)))
      return { afterMs, status: null, error: certificateOutOfDate.CERT_HAS_EXPIRED };
    const inFront = disturbances.map((each) => statusInFront(each, request)).find(Boolean);
    const response = inFront === undefined ? fromApplication(request, afterMs, status) : routedResponse(request, afterMs, inFront);
    return usesTls ? { ...response, certificateExpiresAt } : response;
  }

  function fromApplication(request: Request, afterMs: number, given: number): Response {
    const endpoint = endpointText(request.address, request.port);
    const route = (request.host ?? request.path) === undefined ? undefined : routes.get(endpoint);
    if (route !== undefined) return routedResponse(request, afterMs, given === 200 ? route(request) : given);
    const status = isFound(request) ? given : 404;
    return { afterMs, status, error: status === 200 ? null : `status ${status}, expected 200-299` };
  }

  return {
    all,
    add({ address, port }) {
      if (byEndpoint.has(endpointText(address, port))) return;
      byEndpoint.set(endpointText(address, port), new Set());
      all.push({ address, port });
    },
    has: (server) => disturbancesOf(server) !== missing,
    setPaths: ({ address, port }, hasPath) => void paths.set(endpointText(address, port), hasPath),
    setRoutes: ({ address, port }, statusOf) => void routes.set(endpointText(address, port), statusOf),
    setProfile: ({ address, port }, profile) => void profiles.set(endpointText(address, port), profile),
    setQueue: ({ address, port }, queue) => void queues.set(endpointText(address, port), queue),
    onRequest: (listener) => void listeners.push(listener),
    onCheck: (listener) => void checkListeners.push(listener),
    respond(request, now) {
      if (request.check !== undefined) for (const listener of checkListeners) listener(request.check, request.source);
      const response = responseTo(request, now);
      if (response.status !== null && (request.host ?? request.path) !== undefined)
        for (const listener of listeners) listener(request, response.status, response.afterMs);
      return response;
    },
    disturbancesOf,
    disturb(servers, disturbance) {
      for (const { address, port } of servers) byEndpoint.get(endpointText(address, port))?.add(disturbance);
      return () => {
        for (const { address, port } of servers) byEndpoint.get(endpointText(address, port))?.delete(disturbance);
      };
    },
  };
}

const meetsPages = (request: Request, route: Route | undefined): boolean =>
  !request.isCheck || (route !== undefined && isOnRoute(request, route));

function responseMs(profile: Profile | undefined, random: RandomSource): number {
  if (profile === undefined) return 1 + Math.floor(usualMsMax * random());
  return Math.max(1, Math.round(profile.usualMs - profile.jitterMs * Math.log(1 - random())));
}

function routedResponse({ expectedStatus = [[200, 299]] }: Request, afterMs: number, status: number): Response {
  if (expectedStatus.some(([from, to]) => from <= status && status <= to)) return { afterMs, status, error: null };
  return { afterMs, status, error: `status ${status}, expected ${expectedStatus.map((range) => range.join('-')).join(', ')}` };
}

function isRefusing(disturbance: Disturbance, now: number): boolean {
  if (disturbance.kind !== 'flapping') return disturbance.kind === 'down';
  return Math.floor((now - disturbance.since) / disturbance.everyMs) % 2 === 0;
}
