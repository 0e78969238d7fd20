/**
 * The listener of the public status page. It is separate from the API, so that it can be exposed alone. The status is read and the page is
 * rendered at most once in `cacheMs`, however many visitors there are.
 *
 *     path                              node runs the checks   response
 *     /, /badges/ID/{status,uptime}.svg yes                    200
 *     the same                          no                     503 with unknown statuses, so that a proxy tries the next node
 *     another, or ID is not public      any                    404
 */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { domainToASCII } from 'node:url';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { requestPath } from '../../base/values/request-path.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Network } from '../../platform/host/network.ts';
import type { Time } from '../../platform/host/time.ts';
import { type HttpListener, openHttpListener } from '../../platform/listen.ts';
import { contentSecurityPolicy, type PublicStatus, renderBadge, renderPage } from './render.ts';

const cacheMs = 10_000;
const connectionsMax = 256;
const requestMsMax = 5_000;

type Content = () => ReturnType<typeof prepare>;

/** After `clear`, the next request reads the status again. */
export function cachePage(time: Time, read: () => Promise<PublicStatus>, clock: Clock): { readonly content: Content; clear(): void } {
  let cache: { until: number; readonly content: ReturnType<typeof prepare> } | undefined;
  const content = () => {
    if (cache !== undefined && clock.now() < cache.until) return cache.content;
    // From the end of the read, so that slow ones do not overlap.
    const expire = () => {
      next.until = clock.now() + cacheMs;
    };
    const prepared = read().then((status) => time.waitFor(prepare(status)));
    const next: NonNullable<typeof cache> = { until: Number.POSITIVE_INFINITY, content: prepared.finally(expire) };
    cache = next;
    return next.content;
  };
  return { content, clear: () => (cache = undefined) };
}

/** Rejects with a `ListenError`. */
export function listenStatusPage(network: Network, content: Content, address: string): Promise<HttpListener> {
  const timeouts = { requestTimeout: requestMsMax, headersTimeout: requestMsMax, connectionsCheckingInterval: 1_000 };
  const server = createServer(timeouts, (request, response) => {
    respond(request, response, content).catch(() => response.writeHead(500, plainText).end('The status is not available.\n'));
  });
  return openHttpListener(network, server, 'status-page', address, connectionsMax);
}

async function prepare(status: PublicStatus) {
  const page = Buffer.from(renderPage(status));
  const monitors = new Map(status.monitors.map((monitor) => [monitor.id, monitor]));
  return { code: status.isCurrent ? 200 : 503, monitors, page, compressed: await promisify(gzip)(page) };
}

const plainText = { 'content-type': 'text/plain; charset=utf-8' };
const sharedHeaders = {
  'cache-control': `public, max-age=${cacheMs / 1_000}`,
  'content-security-policy': contentSecurityPolicy,
  'x-content-type-options': 'nosniff',
  vary: 'accept-encoding',
};

async function respond(
  { method, url = '/', headers }: IncomingMessage,
  response: ServerResponse,
  content: Content,
): Promise<ServerResponse> {
  if (method !== 'GET' && method !== 'HEAD') {
    return response.writeHead(405, { ...plainText, allow: 'GET, HEAD' }).end('Only GET and HEAD are allowed.\n');
  }
  const { code, monitors, page, compressed } = await content();
  const path = requestPath(url);
  if (path === '/') {
    const isCompressed = /\bgzip\b(?!;q=0(\.0*)?(,|$))/.test(headers['accept-encoding'] ?? '');
    const type = { 'content-type': 'text/html; charset=utf-8', ...(isCompressed && { 'content-encoding': 'gzip' }) };
    return response.writeHead(code, { ...sharedHeaders, ...type }).end(isCompressed ? compressed : page);
  }
  const [, id = '', kind] = /^\/badges\/([^/]+)\/(status|uptime)\.svg$/.exec(path) ?? [];
  const monitor = monitors.get(id) ?? monitors.get(domainToASCII(id));
  if (monitor === undefined) return response.writeHead(404, plainText).end('Not found.\n');
  const badge = renderBadge(monitor, kind === 'uptime' ? kind : 'status');
  return response.writeHead(code, { ...sharedHeaders, 'content-type': 'image/svg+xml; charset=utf-8' }).end(badge);
}
