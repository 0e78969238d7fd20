/**
 * The listener for peers: HTTPS with TLS 1.3. Only peers are served; other clients receive the fingerprint of their certificate, so that an
 * operator can compare it. Every part of a request is bounded, and invalid input never throws.
 *
 *     client    request                 status
 *     unknown   any                     403
 *     peer      unknown path            404
 *     peer      too long                413
 *     peer      invalid                 400
 *     peer      cannot be served now    503
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { TLSSocket } from 'node:tls';
import type { OwnIdentity } from '../identity/own-certificate.ts';
import { limitConnections } from '../platform/connection-limit.ts';
import { openHttpListener, plainAddress } from '../platform/listen.ts';
import { parseJson } from '../platform/parse-json.ts';
import { readLimited } from '../platform/read-limited.ts';
import { channelLimits, type Operation, type Peer, PeerError, rotationHeader } from './operation.ts';
import { certificateOn, type RecognizedPeer, recognizePeer, rotationText, tlsIdentity, type UnknownPeer } from './peer-identity.ts';

export interface Service {
  readonly operation: Operation;
  readonly handle: (message: never, peer: Peer) => unknown;
}

export interface PeerServerOptions {
  readonly listenAddress: string;
  readonly identity: OwnIdentity;
  readonly peers: () => readonly Peer[];
  /** By path. */
  readonly services: ReadonlyMap<string, Service>;
  /** Called for each request of a peer, or of an unknown client. */
  readonly onPeer: (peer: RecognizedPeer<Peer>) => void;
  readonly onUnknownPeer: (unrecognized: UnknownPeer & { readonly address: string }) => void;
}

export interface PeerServer {
  readonly port: number;
  /** Stops accepting requests and closes open connections. */
  close(): Promise<void>;
}

/** Rejects with a `ListenError`. */
export async function startPeerServer(parts: PeerServerOptions): Promise<PeerServer> {
  const { handshakeMsMax, requestMsMax, idleMsMax, headBytesMax, connectionsMax } = channelLimits;
  const server = createServer(
    {
      ...tlsIdentity(parts.identity),
      requestCert: true,
      handshakeTimeout: handshakeMsMax,
      requestTimeout: requestMsMax,
      headersTimeout: handshakeMsMax,
      keepAliveTimeout: idleMsMax,
      maxHeaderSize: headBytesMax,
      connectionsCheckingInterval: 1_000,
    },
    (request, response) => void answer(parts, request, response),
  );
  limitConnections(server, connectionsMax);
  // Failed handshakes and invalid requests only close their connection.
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  server.on('clientError', (_error, socket) => socket.destroy());
  return openHttpListener(server, 'key-sync', parts.listenAddress);
}

async function answer(parts: PeerServerOptions, request: IncomingMessage, response: ServerResponse): Promise<void> {
  try {
    const [status, message] = await answerTo(parts, request);
    const body = Buffer.from(JSON.stringify(message));
    const { rotation } = parts.identity;
    response.sendDate = false;
    response.writeHead(status, {
      'content-type': 'application/json',
      'content-length': body.length,
      ...(rotation !== null && { [rotationHeader]: rotationText(rotation) }),
      ...(status !== 200 && { connection: 'close' }),
    });
    response.end(body);
  } catch {
    request.socket.destroy();
  }
}

/** Returns status and message by the table above. */
async function answerTo(parts: PeerServerOptions, request: IncomingMessage): Promise<readonly [status: number, message: unknown]> {
  const socket = request.socket as TLSSocket;
  const client = recognizePeer(certificateOn(socket), request.headers[rotationHeader], parts.peers());
  if ('unrecognized' in client) {
    parts.onUnknownPeer({ ...client.unrecognized, address: plainAddress(socket.remoteAddress ?? 'unknown') });
    return [403, { error: `unknown certificate fingerprint: ${client.unrecognized.fingerprint ?? 'none'}` }];
  }
  parts.onPeer(client);
  const service = request.method === 'POST' ? parts.services.get(request.url ?? '') : undefined;
  if (service === undefined) return [404, { error: 'unknown path' }];
  const body = await readLimited(request, service.operation.requestBytesMax);
  if (body === undefined) return [413, { error: 'request too long' }];
  const message = service.operation.request.safeParse(parseJson(body.toString()));
  if (!message.success) return [400, { error: 'invalid request' }];
  try {
    return [200, await service.handle(message.data as never, client.peer)];
  } catch (error) {
    if (error instanceof PeerError) return [503, { error: error.message }];
    throw error;
  }
}
