/**
 * Decides which requests change the protocol: only WebSockets of the event stream. Every other offer is ignored, and its request gets the
 * normal response (RFC 9110 section 7.8). Java's HttpClient and `curl --http2` offer `h2c` with each request.
 *
 * Node removes its timeouts and its handler of errors from a connection that it passes to a listener for `upgrade`, and the next reset
 * would end the process. So no server has such a listener, apart from that of the WebSocket library, which takes over the connection.
 */
import type { IncomingMessage } from 'node:http';
import { requestPath } from '../../base/values/request-path.ts';
import type { Api } from './server.ts';

/** Whether a request that offers an upgrade opens a WebSocket at the path. */
export function opensWebSocket(api: Api, path: string, { method, headers, url = '/' }: IncomingMessage): boolean {
  // The library removes its listener when the stop begins.
  if (api.server.listenerCount('upgrade') === 0) return false;
  return method === 'GET' && headers.upgrade?.toLowerCase() === 'websocket' && requestPath(url) === path;
}

/** Node reads no further request after that for a WebSocket, so a client whose WebSocket is rejected must not send one. */
export function closeAfterRejectedUpgrades(api: Api): void {
  api.addHook('onRequest', async ({ raw }, reply) => {
    if (raw.headers.upgrade !== undefined) reply.header('connection', 'close');
  });
}

/** Below the prefix of the API. */
export const streamPath = '/events/stream';
