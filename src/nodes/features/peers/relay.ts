/**
 * Reads the API of a peer through the channel. So a client that knows one overwatch can compare all, and wait for all. The peer serves the
 * request with the role `viewer`.
 */
import { z } from 'zod';
import { readAsPeer } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { responses, viewerAccess } from '../../../api/http/shapes.ts';
import type { Routes } from '../../../api/route-context.ts';
import type { Exchange } from '../../../cluster/peers/exchange.ts';
import { PeerError, type Peers } from '../../../cluster/peers/operation.ts';
import { parseJson } from '../../../platform/parse-json.ts';
import { findPeer, peerPath } from './routes.ts';

/** Not what streams, leaves the API, or is relayed again. */
function isReadable(text: string): boolean {
  const { pathname } = new URL(`http://peer/api/v1${text}`);
  return (
    pathname.startsWith('/api/v1/') && /^\/[a-z-]+(?:[/?]|$)/.test(text) && !/^\/api\/v1\/(?:peers\/|bundle|events\/stream)/.test(pathname)
  );
}

const path = z.string().max(4_000).refine(isReadable, 'expected the path of a route after /api/v1, such as /overrides');

const read = {
  path: '/v1/read',
  request: z.object({ path }),
  response: z.object({ status: z.int().min(200).max(599), body: z.unknown() }),
  requestBytesMax: 16 * 1024,
  responseBytesMax: 64 * 1024 * 1024,
};

const timeoutMs = 30_000;

/** Serves the reads of peers, and returns the route that sends them. */
export function openRelay(channel: Peers, exchange: Exchange, hasApi: boolean): Routes {
  let served: Api | undefined;
  channel.serve(read, async (message, peer) => {
    if (served === undefined) throw new PeerError(hasApi ? 'it is starting' : 'its API is disabled');
    const { statusCode, body } = await readAsPeer(served, `/api/v1${message.path}`, peer.url);
    return { status: statusCode, body: parseJson(body) ?? null };
  });
  return (api) => {
    api.addHook('onListen', () => void (served = api));
    const schema = {
      summary: 'Read a route of a peer through this node',
      params: peerPath,
      querystring: z.strictObject({ path: path.describe('The route after /api/v1, with its query.') }),
      response: responses(z.unknown().describe('The response of the peer.')),
    };
    api.get('/peers/:peer/read', { config: { ...viewerAccess, takesTurns: true }, schema }, async ({ params, query }, reply) => {
      const { peer, name, connection, error: lastError } = findPeer(exchange, params.peer);
      try {
        if (connection === 'outdated') throw new PeerError(lastError ?? '');
        // A peer that is probably down gets little time.
        const { status, body } = await peer.request(read, query, connection === 'connected' ? timeoutMs : 1_000);
        return reply
          .code(status as 200)
          .type('application/json')
          .serializer(JSON.stringify)
          .send(body);
      } catch (error) {
        if (!(error instanceof PeerError)) throw error;
        const remedy = 'check that overwatch, or add its API to the context. If it is gone for good: opengslb peers remove';
        throw new ApiError('peer-unreachable', `cannot reach peer ${name}: ${error.message}`, remedy);
      }
    });
  };
}
