/**
 * The servers of a simulation. Health checks and clients get the same responses. Steps add disturbances, and several can affect one server:
 *
 *     disturbance    a request                                      the server
 *     down           is refused                                     fails
 *     slow           is answered later                              fails if that exceeds the timeout of a health check
 *     failing        gets status 503, at random                     is unsteady
 *     flapping       is refused and answered in turn                is unsteady
 *     none           is answered within some milliseconds           works
 */

import { assertNever } from '../../base/assert-never.ts';
import { connectionRejected } from '../../events/health/health.ts';
import type { RandomSource } from '../../platform/clock.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { Party } from './network.ts';

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** A server of a service. */
export interface ServiceEndpoint extends Endpoint {
  readonly service: string;
}

export type Disturbance =
  | { readonly kind: 'down' }
  | { readonly kind: 'slow'; readonly byMs: number }
  | { readonly kind: 'failing'; readonly share: number }
  | { readonly kind: 'flapping'; readonly everyMs: number; readonly since: number };

/** How a request ends, if the client waits long enough. */
export interface Response {
  readonly afterMs: number;
  /** null: the connection failed. */
  readonly status: number | null;
  readonly error: string | null;
}

export type Condition = 'works' | 'fails' | 'unsteady';

export interface Servers {
  readonly all: readonly Endpoint[];
  respond(server: Endpoint, now: number): Response;
  /** `timeoutMs`: of the observer. */
  conditionOf(server: Endpoint, timeoutMs: number): Condition;
  /** Returns a function that ends the disturbance. */
  disturb(servers: readonly Endpoint[], disturbance: Disturbance): () => void;
}

export const partyOf = ({ address, port }: Endpoint): Party => [address, endpointText(address, port), 'servers'];

const usualMsMax = 20;

export function createServers(all: readonly Endpoint[], random: RandomSource): Servers {
  const disturbances = new Map<string, Set<Disturbance>>();
  const none: ReadonlySet<Disturbance> = new Set();
  const disturbancesOf = ({ address, port }: Endpoint) => disturbances.get(endpointText(address, port)) ?? none;

  return {
    all,
    respond(server, now) {
      let afterMs = 1 + Math.floor(usualMsMax * random());
      let status = 200;
      for (const disturbance of disturbancesOf(server)) {
        if (isRefusing(disturbance, now)) return { afterMs: 1, status: null, error: connectionRejected.ECONNREFUSED };
        if (disturbance.kind === 'slow') afterMs += disturbance.byMs;
        if (disturbance.kind === 'failing' && random() < disturbance.share) status = 503;
      }
      return { afterMs, status, error: status === 200 ? null : `status ${status}, expected 200-299` };
    },
    conditionOf(server, timeoutMs) {
      let condition: Condition = 'works';
      let delayMs = 0;
      for (const disturbance of disturbancesOf(server)) {
        if (disturbance.kind === 'down') return 'fails';
        if (disturbance.kind === 'slow') delayMs += disturbance.byMs;
        else condition = 'unsteady';
      }
      if (delayMs >= timeoutMs) return 'fails';
      return delayMs + usualMsMax >= timeoutMs ? 'unsteady' : condition;
    },
    disturb(servers, disturbance) {
      for (const { address, port } of servers) {
        const key = endpointText(address, port);
        const known = disturbances.get(key) ?? new Set();
        disturbances.set(key, known.add(disturbance));
      }
      return () => {
        for (const { address, port } of servers) disturbances.get(endpointText(address, port))?.delete(disturbance);
      };
    },
  };
}

function isRefusing(disturbance: Disturbance, now: number): boolean {
  switch (disturbance.kind) {
    case 'down':
      return true;
    case 'flapping':
      return Math.floor((now - disturbance.since) / disturbance.everyMs) % 2 === 0;
    case 'slow':
    case 'failing':
      return false;
    default:
      return assertNever(disturbance);
  }
}
