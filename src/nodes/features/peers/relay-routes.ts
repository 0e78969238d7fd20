/**
 * Reads the API of a peer through the channel. So a client that knows one overwatch can compare all, and wait for all. The peer serves the
 * request with the role `viewer`.
 */
import { z } from 'zod';
import { readAsPeer } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { path, readPeer } from '../../../api/operations/peers/relay.ts';
import type { Routes } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import type { Exchange } from '../../../cluster/peers/exchange.ts';
import { PeerError, type Peers } from '../../../cluster/peers/operation.ts';
import type { Randomness } from '../../../platform/host/randomness.ts';
import { parseJson } from '../../../platform/parse-json.ts';
import { findPeer } from './routes.ts';

const read = {
  path: '/v1/read',
  request: z.object({ path }),
  response: z.object({ status: z.int().min(200).max(599), body: z.unknown() }),
  requestBytesMax: 16 * 1024,
  responseBytesMax: 64 * 1024 * 1024,
};

const timeoutMs = 30_000;

/** Serves the reads of peers, and returns the route that sends them. */
export function openRelay(randomness: Randomness, channel: Peers, exchange: Exchange, hasApi: boolean): Routes {
  let served: Api | undefined;
  channel.serve(read, async (message, peer) => {
    if (served === undefined) throw new PeerError(hasApi ? 'it is starting' : 'its API is disabled');
    const { statusCode, body } = await readAsPeer(randomness, served, `/api/v1${message.path}`, peer.url);
    return { status: statusCode, body: parseJson(body) ?? null };
  });
  return (api) => {
    api.addHook('onListen', () => void (served = api));
    serve(api, readPeer, async ({ params, query }, reply) => {
      const { peer, name, connection } = findPeer(exchange, params.peer);
      try {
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
