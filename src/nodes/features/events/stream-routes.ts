/**
 * `/api/v1/events/stream`: streams the events of this node over a WebSocket, from any position, without gaps.
 * Messages from the client are ignored. The request is authorized like any other before the protocol upgrade. With
 * tokens configured, browsers send the token as a subprotocol (`authentication.ts`). Without tokens, a page must belong
 * to this API, because browsers allow any page to open a WebSocket to any host.
 */

import type { Socket } from 'node:net';
import websocket from '@fastify/websocket';
import type { FastifyRequest } from 'fastify';
import { type Identity, identityOf, streamProtocol } from '../../../api/http/authentication.ts';
import { followsMode } from '../../../api/http/compatibility.ts';
import { crossSiteError } from '../../../api/http/cross-site.ts';
import { ApiError, shortened } from '../../../api/http/errors.ts';
import { apiLimits } from '../../../api/http/limits.ts';
import type { Api } from '../../../api/http/server.ts';
import { streamPath } from '../../../api/http/upgrades.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { scanOwnerOf } from '../../../api/stream/log-scans.ts';
import { createLogTail } from '../../../api/stream/log-tail.ts';
import { openLongRead } from '../../../api/stream/long-reads.ts';
import {
  accessChanged,
  closeCodes,
  type StreamConsumer,
  type StreamSource,
  serveStream,
  stopping,
} from '../../../api/stream/stream-consumer.ts';
import { parseStreamQuery, type StreamQuery } from '../../../api/stream/stream-query.ts';
import { hasOldWords } from '../../../base/compatibility/mode.ts';
import { oldStreamMessage } from '../../../base/compatibility/old-outputs.ts';
import { truncateTextToBytes } from '../../../platform/truncate-text.ts';

/** RFC 6455 section 5.5: a control frame has at most 125 bytes, of which the code takes two. */
const closeReasonBytesMax = 123;

export function streamRoutes(api: Api, context: RouteContext): void {
  const { log, scans, logger, access, clock, recentChanges, compatibility } = context;
  const { slices } = scans;
  const onError = (error: unknown) => logger.error({ err: error }, 'event stream failed');
  const openRead: StreamSource['openRead'] = (pause) => openLongRead(context, pause);
  const source: StreamSource = { log, recent: recentChanges, openRead, tail: createLogTail(log, slices), slices, clock, onError };
  const open = new Set<StreamConsumer>();
  /** Of each stream: its client, and the function that ends its scan of the log. */
  const admitted = new Map<Socket, { readonly client: string; readonly endScan: () => void }>();

  function admit(request: FastifyRequest): void {
    rejectCrossSite(request);
    if (!request.ws) return;
    const { socket } = request.raw;
    const identity = identityOf(request);
    const client = scanOwnerOf(identity);
    rejectTooMany(
      [...admitted.values()].map((stream) => stream.client),
      client,
    );
    admitted.set(socket, { client, endScan: scans.begin(identity, socket) });
    socket.on('close', () => admitted.delete(socket));
  }

  /** A token or network of the client may be gone. Returns the function that ends the checks. */
  function closeOnAccessChange(consumer: StreamConsumer, { hasEnded }: Identity): () => void {
    const accessAtStart = access();
    let cancel = () => {};
    const check = () => {
      if (access() !== accessAtStart || hasEnded?.()) return consumer.close(...accessChanged);
      cancel = clock.schedule(clock.now() + apiLimits.streamAccessMs, check);
    };
    check();
    return () => cancel();
  }

  void api.register(async (scope) => {
    await scope.register(websocket, {
      options: {
        maxPayload: apiLimits.streamMessageBytesMax,
        perMessageDeflate: false,
        // By default it would be the first one, which may contain a token.
        handleProtocols: (offered) => offered.has(streamProtocol) && streamProtocol,
        // @ts-expect-error: missing in the types of the package.
        closeTimeout: apiLimits.streamClosingMsMax,
      },
      errorHandler: (_error, socket) => socket.terminate(),
      preClose(done) {
        for (const consumer of open.keys()) consumer.close(...stopping);
        const cancel = clock.schedule(clock.now() + apiLimits.closeMs, () => {
          for (const socket of this.websocketServer.clients) socket.terminate();
        });
        this.websocketServer.close(cancel);
        done();
      },
    });
    // Node reads no further requests from a connection after an upgrade request, so the connection is closed.
    scope.addHook('onResponse', async ({ raw }) => {
      if (raw.headers.upgrade !== undefined) raw.socket.destroySoon();
    });
    scope.route({
      method: 'GET',
      url: streamPath,
      schema: { summary: 'Stream events over a WebSocket' },
      config: { access: 'viewer' },
      preHandler: async (request) => admit(request),
      handler: () => {
        throw new ApiError('upgrade-required', 'this route requires a WebSocket', 'open a WebSocket, or use GET /api/v1/events');
      },
      wsHandler(socket, request) {
        const query = parseStreamQuery(request.query);
        const problem = 'problem' in query ? { code: closeCodes.badFilter, reason: query.problem } : positionError(query, source);
        if (problem !== undefined) return socket.close(problem.code, truncateTextToBytes(problem.reason, closeReasonBytesMax));
        const translation = hasOldWords(compatibility) && followsMode(request) ? oldStreamMessage : undefined;
        const consumer = serveStream(source, socket, request.raw.socket, query as StreamQuery, translation);
        void consumer.caughtUp.then(admitted.get(request.raw.socket)?.endScan);
        open.add(consumer);
        const endAccessChecks = closeOnAccessChange(consumer, identityOf(request));
        socket.on('close', () => {
          endAccessChecks();
          open.delete(consumer);
        });
      },
    });
  });
}

function rejectCrossSite(request: FastifyRequest): void {
  const { host, origin } = request.headers;
  const { byToken } = identityOf(request);
  // The rule for changes applies, although the stream is read-only.
  const browserRequest = { method: 'WEBSOCKET', host, origin, fromLoopback: false, byToken };
  if (crossSiteError(browserRequest) === undefined) return;
  const error = `cross-site WebSocket from ${shortened(origin ?? '')} rejected`;
  throw new ApiError('cross-site', error, 'open this API by its IP address or as localhost, or use a client other than a browser');
}

/** `clients`: of the open streams. */
function rejectTooMany(clients: readonly string[], client: string): void {
  const { streamsMax, streamsPerClientMax } = apiLimits;
  const ofClient = clients.filter((other) => other === client).length;
  if (clients.length < streamsMax && ofClient < streamsPerClientMax) return;
  const error = `too many event streams: ${clients.length} open, ${ofClient} of this client (limits: ${streamsMax} and ${streamsPerClientMax})`;
  throw new ApiError('too-many-requests', error, 'close unused streams, or retry later');
}

/** Why the log cannot be read from that position. */
function positionError({ from, changes, touched }: StreamQuery, { log, recent }: StreamSource) {
  if (changes && recent === undefined) return { code: closeCodes.badFilter, reason: 'query.changes: this node derives no changes' };
  if (touched && recent === undefined) return { code: closeCodes.badFilter, reason: 'query.touched: this node has no answers' };
  if (from === undefined) return undefined;
  const [oldest, end] = [log.oldest.position, log.synced.position];
  if (from < oldest) return { code: closeCodes.belowRetention, reason: String(oldest) };
  return from > end + 1 ? { code: closeCodes.badFilter, reason: `query.from: the log ends at ${end}` } : undefined;
}
