/**
 * The HTTP listener from which Traefik reads. The whole document is at one path; single sections are for people and tools, because Traefik
 * reads one URL. It is separate from the API, because Traefik sends no token, and its address often differs.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { BlockList, isIPv6 } from 'node:net';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import { requestPath } from '../../../base/values/request-path.ts';
import type { Network } from '../../../platform/host/network.ts';
import { type HttpListener, openHttpListener } from '../../../platform/listen.ts';
import { truncateText } from '../../../platform/truncate-text.ts';
import type { PublishedDocument } from './published-document.ts';
import type { Requests } from './requests.ts';

/** The path for `providers.http.endpoint`. */
const documentPath = '/api/providers/http';
const sectionPath = /^\/api\/(http|tcp|udp)\/(routers|services|middlewares)$/;

/** All limits of this listener (I9). */
const limits = {
  /** Open connections; a further one closes the longest-idle one. */
  connectionsMax: 1_024,
  /** Timeout for receiving a complete request. */
  requestMsMax: 5_000,
  /** Timeout for a client that does not read its response. */
  idleMsMax: 10_000,
} as const;

export interface DocumentListenerOptions {
  readonly address: string;
  /** In canonical form. */
  readonly allowedNetworks: () => readonly string[];
  /** Undefined: the services are not known yet. */
  readonly document: () => Promise<PublishedDocument | undefined>;
  readonly requests: Requests;
  /** Called when a client receives the whole document. */
  readonly onDelivered: (client: string, published: PublishedDocument) => void;
  readonly onError: (error: unknown) => void;
}

/** Rejects with a `ListenError`. */
export function listenForTraefik(network: Network, options: DocumentListenerOptions): Promise<HttpListener> {
  const { requestMsMax } = limits;
  const timeouts = { requestTimeout: requestMsMax, headersTimeout: requestMsMax, connectionsCheckingInterval: 1_000 };
  const server = createServer(timeouts, (request, response) => void respond(options, request, response));
  server.setTimeout(limits.idleMsMax);
  return openHttpListener(network, server, 'traefik', options.address, limits.connectionsMax);
}

async function respond(options: DocumentListenerOptions, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const path = requestPath(request.url ?? '/');
  const client = canonicalAddress(request.socket.remoteAddress?.replace(/%.*$/, '') ?? '') ?? 'unknown';
  const { code, text, version = null } = await responseTo(options, request.method, path, client);
  const isText = code !== 200 || path === '/health';
  response.writeHead(code, {
    'content-type': isText ? 'text/plain; charset=utf-8' : 'application/json',
    'cache-control': 'no-store',
    // Traefik polls every few seconds. An idle connection of each host would only use up the limit.
    connection: 'close',
    'x-content-type-options': 'nosniff',
    ...(version !== null && { etag: `"${version}"` }),
  });
  response.end(request.method === 'HEAD' ? undefined : text);
  if (path === documentPath)
    options.requests.add({ client, userAgent: truncateText(request.headers['user-agent'] ?? '', 100), code, version });
}

interface Response {
  readonly code: number;
  readonly text: string;
  /** Set with a document. */
  readonly version?: string;
}

async function responseTo(options: DocumentListenerOptions, method: string | undefined, path: string, client: string): Promise<Response> {
  const section = sectionPath.exec(path);
  if (path === '/health') return { code: 200, text: 'OK' };
  if (!isWithin(options.allowedNetworks(), client))
    return { code: 403, text: `${client} is not in publishers.traefik.allowed_networks.\n` };
  if (path !== documentPath && section === null) return { code: 404, text: `Not found. The document for Traefik is at ${documentPath}\n` };
  if (method !== 'GET' && method !== 'HEAD') return { code: 405, text: 'Only GET and HEAD are allowed.\n' };
  try {
    const published = await options.document();
    // Traefik keeps its last configuration after any other status than 200.
    if (published === undefined) return { code: 503, text: 'The node is starting, and its names have no check results yet.\n' };
    if (section === null && method === 'GET') options.onDelivered(client, published);
    if (section === null) return { code: 200, text: published.text, version: published.version };
    const [, protocol, map] = section as unknown as [string, 'http' | 'tcp' | 'udp', 'routers' | 'services' | 'middlewares'];
    return { code: 200, text: JSON.stringify(published.document[protocol]?.[map] ?? {}) };
  } catch (error) {
    options.onError(error);
    return { code: 500, text: 'The document cannot be built. The log has the reason.\n' };
  }
}

function isWithin(networks: readonly string[], address: string): boolean {
  const allowed = new BlockList();
  for (const network of networks) {
    const [first = '', prefix] = network.split('/');
    allowed.addSubnet(first, Number(prefix), isIPv6(first) ? 'ipv6' : 'ipv4');
  }
  return address !== 'unknown' && allowed.check(address, isIPv6(address) ? 'ipv6' : 'ipv4');
}
