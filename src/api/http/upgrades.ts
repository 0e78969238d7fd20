/**
 * Decides which requests change the protocol: only WebSockets of the event stream. Once a server has a listener for upgrades, Node passes
 * it every request with an `Upgrade` header, without the body. Java's HttpClient and `curl --http2` offer `h2c` with each request; RFC 9110
 * section 7.8 allows to ignore that.
 */
import { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Api } from './server.ts';

/** The request class of a server that upgrades WebSockets on one path. */
export function requestsUpgradedOn(path: string): typeof IncomingMessage {
  return class extends IncomingMessage {
    constructor(socket: Socket) {
      super(socket);
      let isOffered = false;
      // Node stores here whether the client offers an upgrade, and reads whether to accept it.
      Object.defineProperty(this, 'upgrade', {
        get: () => isOffered && this.headers.upgrade?.toLowerCase() === 'websocket' && this.url?.replace(/\?.*$/s, '') === path,
        set: (value: boolean) => {
          isOffered = value;
        },
      });
    }
  };
}

/** Node's parser skips what follows an ignored offer in the same packet, so the client must not send further requests. */
export function closeAfterIgnoredUpgrades(api: Api): void {
  api.addHook('onRequest', async ({ raw }, reply) => {
    if (raw.headers.upgrade !== undefined) reply.header('connection', 'close');
  });
}

/** Below the prefix of the API. */
export const streamPath = '/events/stream';
