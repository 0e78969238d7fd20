/**
 * The HTTP listener for `/metrics`, `/health` (liveness) and `/manual/`. It is separate from the API, because other machines
 * connect to it without a token. The allowed networks apply only to `/metrics`: probes and readers of runbooks come from elsewhere.
 */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { allowList, normalizeAddress } from '../../base/values/allow-list.ts';
import { metricsPorts } from '../../base/values/metrics-ports.ts';
import { localNetworks } from '../../base/values/private-networks.ts';
import { requestPath } from '../../base/values/request-path.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Network } from '../../platform/host/network.ts';
import { type HttpListener, ListenError, openHttpListener } from '../../platform/listen.ts';
import type { Logger } from '../../platform/logger.ts';
import { builtManual } from '../../platform/manual/built-manual.ts';
import { createManualResponder, type ManualResponder } from '../../platform/manual/manual-responder.ts';
import type { Metrics } from './metrics.ts';

/** All limits of this listener (I9). */
const limits = {
  /** Open connections; a further one closes the longest-idle one. */
  connectionsMax: 32,
  /** Timeout for receiving a complete request. */
  requestMsMax: 5_000,
} as const;

type ReadableMetrics = Pick<Metrics, 'render' | 'contentType'>;

/** Further paths. Each function returns why its probe fails, or undefined. */
type Probes = Readonly<Record<`/${string}`, () => string | undefined>>;

interface Paths {
  readonly probes?: Probes;
  /** Returns the active `metrics.allowed_networks`, which a reload can change. Undefined: private networks and loopback. */
  readonly allowedNetworks: () => readonly string[] | undefined;
  /** Where the user writes those networks. Default: `metrics.allowed_networks`. */
  readonly networksSetting?: string;
}

/**
 * Listens on `host:port`. Port 0 selects a free port; without a host, it listens on all addresses. Rejects with a
 * ListenError.
 */
async function listenMetrics(network: Network, metrics: ReadableMetrics, listenAddress: string, paths: Paths): Promise<HttpListener> {
  const { requestMsMax } = limits;
  const timeouts = { requestTimeout: requestMsMax, headersTimeout: requestMsMax, connectionsCheckingInterval: 1_000 };
  const probes = new Map(Object.entries({ '/health': () => undefined, ...paths.probes }));
  const manual = createManualResponder(builtManual);
  const server = createServer(timeouts, (request, response) => void answer({ ...paths, metrics, probes, manual }, request, response));
  return openHttpListener(network, server, 'metrics', listenAddress, limits.connectionsMax);
}

const onLoopback = (port: number): string => `127.0.0.1:${port}`;

/** All kinds of nodes have the same default address, which must not keep a second node on a host from starting. */
async function listenOnFreePort(network: Network, metrics: ReadableMetrics, logger: Logger, paths: Paths): Promise<HttpListener> {
  for (let port: number = metricsPorts.first; ; port += 1) {
    try {
      const listener = await listenMetrics(network, metrics, onLoopback(port), paths);
      const remedy = 'give each node of this host its own metrics.address, so that the ports do not depend on the order of the starts';
      if (port !== metricsPorts.first) logger.warn({ address: onLoopback(port), remedy }, 'default metrics port taken, using another');
      return listener;
    } catch (error) {
      if (port === metricsPorts.last || !(error instanceof ListenError) || error.reason !== 'address-in-use') throw error;
    }
  }
}

/** Undefined: the listener is not required, and cannot start. */
export async function serveMetrics(
  network: Network,
  metrics: ReadableMetrics,
  { address, required }: Configuration['metrics'],
  logger: Logger,
  paths: Paths,
): Promise<HttpListener | undefined> {
  if (required === undefined && address === onLoopback(metricsPorts.first)) return listenOnFreePort(network, metrics, logger, paths);
  try {
    return await listenMetrics(network, metrics, address, paths);
  } catch (error) {
    if (required !== false || !(error instanceof ListenError)) throw error;
    logger.error({ reason: error.message, remedy: error.remedy }, 'metrics are not served');
    return undefined;
  }
}

interface Responders extends Omit<Paths, 'probes'> {
  readonly metrics: ReadableMetrics;
  readonly probes: ReadonlyMap<string, () => string | undefined>;
  readonly manual: ManualResponder;
}

async function answer(
  { metrics, probes, manual, allowedNetworks, networksSetting = 'metrics.allowed_networks' }: Responders,
  { method, url = '/', headers, socket }: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const path = requestPath(url);
  const plain = { 'content-type': 'text/plain; charset=utf-8' };
  const probe = probes.get(path);
  const isManual = `${path}/`.startsWith('/manual/');
  const networks = allowedNetworks();
  const client = normalizeAddress(socket.remoteAddress ?? '') ?? 'unknown';
  if (path !== '/metrics' && !isManual && probe === undefined) {
    response.writeHead(404, plain).end(`Not found. Available paths: ${['/metrics', ...probes.keys(), '/manual/'].join(', ')}\n`);
  } else if (method !== 'GET' && method !== 'HEAD') {
    response.writeHead(405, { ...plain, allow: 'GET, HEAD' }).end('Only GET and HEAD are allowed.\n');
  } else if (isManual) {
    const page = await manual(path, headers);
    response.writeHead(page.status, page.headers).end(page.body);
  } else if (probe !== undefined) {
    const failure = probe();
    response.writeHead(failure === undefined ? 200 : 503, plain).end(failure ?? 'OK');
  } else if (!allowList(networks ?? localNetworks)(client)) {
    const remedy = `add ${client}/${client.includes(':') ? 128 : 32} to ${networksSetting}`;
    const byDefault = networks === undefined ? ` That list replaces the default, which is ${localNetworks.join(', ')}.` : '';
    // Prometheus shows only the status line of a failed scrape.
    response.writeHead(403, `Forbidden: ${remedy}`, plain).end(`${client} may not read the metrics: ${remedy}.${byDefault}\n`);
  } else {
    try {
      const parts = await metrics.render();
      response.writeHead(200, { 'content-type': metrics.contentType });
      for (const part of parts) response.write(part);
      response.end();
    } catch {
      response.writeHead(500, plain).end('Cannot collect metrics.\n');
    }
  }
}
