/**
 * The latency of servers for the routing algorithm `latency`, as the health checks of this node measure it: an average for each server.
 *
 * The time from the request to the first byte of the response counts: one round trip, and the time that the server needs. The
 * time to connect would not show a slow application, because the kernel or a proxy accepts the connection for it. A TLS handshake and the
 * length of the response do not count. Only `tcp` checks send no request; there, the time to connect counts, which is one round trip as
 * well.
 */

import type { Mutable } from '../../base/mutable.ts';
import type { EventOf } from '../../events/event.ts';
import { latencyConfig } from '../../events/settings/domains.ts';
import { type ClientView, viewKey } from '../clients/client-views.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { type Endpoint, endpointText } from '../servers/endpoint.ts';
import { isValidationEnabled } from './check-settings.ts';

interface Measured {
  readonly averageUs: number;
  readonly samples: number;
}

/** The latency of a server for the clients of one view. */
export interface ServerLatency extends Measured {
  /** Latency of the fastest server that was selected instead; undefined: the server is selected. See `latency-selection.ts`. */
  readonly slowerThanUs: number | undefined;
}

export interface StoredLatency extends Measured {
  /** `slowerThanUs` by `viewKey`. Undefined: the server is selected in every view. */
  readonly slowerThan?: Readonly<Record<string, number>> | undefined;
}

/** service -> endpoint -> latency. Only services with the algorithm `latency` have an entry. */
export type ServerLatencies = ReadonlyMap<string, ReadonlyMap<string, StoredLatency>>;

export type LatencySettings = ReturnType<typeof latencyConfig.parse>;

const defaults: LatencySettings = latencyConfig.parse({});

/** Undefined: the latency of the service's servers is not used, or not measured. */
export function latencySettingsOf(active: ActiveConfiguration | undefined, service: string): LatencySettings | undefined {
  const domain = active?.domains.get(service);
  if (domain?.routing_algorithm !== 'latency' || !isValidationEnabled(active)) return undefined;
  return domain.latency_config ?? defaults;
}

/**
 * Returns whether servers should be selected again: when the first one was checked, so once in each round of checks. With each result it
 * would take too long for a service with many servers.
 */
export function evolveServerLatencies(
  latencies: Mutable<ServerLatencies>,
  { data }: EventOf<'validation.recorded'>,
  settings: LatencySettings | undefined,
): boolean {
  if (settings === undefined) return false;
  const { service, address, port, ok, firstByteUs, connectUs } = data;
  const endpoint = endpointText(address, port);
  const measuredUs = ok ? (firstByteUs ?? connectUs) : null;
  if (measuredUs !== null) {
    const servers = latencies.getOrInsertComputed(service, () => new Map<string, StoredLatency>());
    const before = servers.get(endpoint) ?? { averageUs: measuredUs, samples: 0 };
    const averageUs = Math.round(before.averageUs + settings.smoothing_factor * (measuredUs - before.averageUs));
    servers.set(endpoint, { ...before, averageUs, samples: before.samples + 1 });
  }
  return latencies.get(service)?.keys().next().value === endpoint;
}

export function latencyOfServer(
  latencies: ServerLatencies,
  { service, address, port }: Endpoint & { readonly service: string },
  allowed: ClientView['allowed'],
): ServerLatency | undefined {
  const latency = latencies.get(service)?.get(endpointText(address, port));
  return latency && { averageUs: latency.averageUs, samples: latency.samples, slowerThanUs: latency.slowerThan?.[viewKey(allowed)] };
}
