/**
 * The listener for peers: HTTPS with TLS 1.3. Only peers are served, except for the redemption of a join token; other clients receive the fingerprint of their certificate, so that an
 * operator can compare it. Every part of a request is bounded, and invalid input never throws.
 *
 *     client    request                 status
 *     any       an open operation       as for a peer
 *     unknown   any other               403
 *     peer      unknown path            404
 *     peer      too long                413
 *     peer      invalid                 400
 *     peer      cannot be served now    503
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { TLSSocket } from 'node:tls';
import type { Network } from '../../platform/host/network.ts';
import { httpProtocols, openHttpListener, plainAddress } from '../../platform/listen.ts';
import { parseJson } from '../../platform/parse-json.ts';
import { readLimited } from '../../platform/read-limited.ts';
import type { OwnIdentity } from '../identity/own-certificate.ts';
import {
  type Caller,
  channelLimits,
  encodeFailure,
  type Operation,
  type Peer,
  PeerError,
  pinnedHeader,
  rotationHeader,
} from './operation.ts';
import {
  certificateOn,
  predecessorIn,
  type RecognizedPeer,
  recognizePeer,
  rotationFrom,
  rotationText,
  tlsIdentity,
  type UnknownPeer,
} from './peer-identity.ts';

export interface Service<Client = Peer> {
  readonly operation: Operation;
  readonly handle: (message: never, client: Client) => unknown;
}

export interface PeerServerOptions {
  readonly listenAddress: string;
  readonly identity: OwnIdentity;
  readonly peers: () => readonly Peer[];
  /** By path. */
  readonly services: ReadonlyMap<string, Service>;
  readonly openServices: ReadonlyMap<string, Service<Caller>>;
  readonly isRemoved: (fingerprint: string) => boolean;
  /** Called for each request of a peer, or of an unknown client. */
  readonly onPeer: (peer: RecognizedPeer<Peer>) => void;
  readonly onUnknownPeer: (unrecognized: UnknownPeer & { readonly address: string }) => void;
}

export interface PeerServer {
  readonly port: number;
  /** For new connections, after a renewal. */
  setIdentity(identity: OwnIdentity): void;
  /** Stops accepting requests and closes open connections. */
  close(): Promise<void>;
}

/** Rejects with a `ListenError`. */
export async function startPeerServer(network: Network, parts: PeerServerOptions): Promise<PeerServer> {
  const { handshakeMsMax, requestMsMax, idleMsMax, headBytesMax, connectionsMax } = channelLimits;
  let current = parts;
  const server = createServer(
    {
      ...tlsIdentity(parts.identity),
      requestCert: true,
      ALPNProtocols: httpProtocols,
      handshakeTimeout: handshakeMsMax,
      requestTimeout: requestMsMax,
      headersTimeout: handshakeMsMax,
      keepAliveTimeout: idleMsMax,
      maxHeaderSize: headBytesMax,
      connectionsCheckingInterval: 1_000,
    },
    (request, response) => void answer(current, request, response),
  );
  // Failed handshakes and invalid requests only close their connection.
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  server.on('clientError', (_error, socket) => socket.destroy());
  return {
    ...(await openHttpListener(network, server, 'key-sync', parts.listenAddress, connectionsMax)),
    setIdentity(identity) {
      current = { ...parts, identity };
      server.setSecureContext(tlsIdentity(identity));
    },
  };
}

async function answer(parts: PeerServerOptions, request: IncomingMessage, response: ServerResponse): Promise<void> {
  try {
    const [status, message] = await answerTo(parts, request);
    const body = Buffer.from(JSON.stringify(message));
    const rotation = rotationFrom(parts.identity, request.headers[pinnedHeader]);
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

type Answer = readonly [status: number, message: unknown];

/** Returns status and message by the table above. */
async function answerTo(parts: PeerServerOptions, request: IncomingMessage): Promise<Answer> {
  const socket = request.socket as TLSSocket;
  const client = recognizePeer(certificateOn(socket), request.headers[rotationHeader], parts.peers());
  const { fingerprint } = 'unrecognized' in client ? client.unrecognized : client;
  const caller = { fingerprint, address: plainAddress(socket.remoteAddress ?? 'unknown') };
  const path = request.method === 'POST' ? (request.url ?? '') : '';
  const open = parts.openServices.get(path);
  if (open !== undefined) return serve(open, request, caller);
  if ('unrecognized' in client) {
    parts.onUnknownPeer(caller);
    const removed = [fingerprint, predecessorIn(request.headers[rotationHeader])].some((each) => each != null && parts.isRemoved(each));
    return [403, { error: `unknown certificate fingerprint: ${fingerprint ?? 'none'}`, ...(removed && { removed }) }];
  }
  parts.onPeer(client);
  const service = parts.services.get(path);
  return service === undefined ? [404, { error: 'unknown path' }] : serve(service, request, client.peer);
}

async function serve<Client>(service: Service<Client>, request: IncomingMessage, client: Client): Promise<Answer> {
  const body = await readLimited(request, service.operation.requestBytesMax);
  if (body === undefined) return [413, { error: 'request too long' }];
  const message = service.operation.request.safeParse(parseJson(body.toString()));
  if (!message.success) return [400, { error: 'invalid request' }];
  try {
    return [200, await service.handle(message.data as never, client)];
  } catch (error) {
    if (error instanceof PeerError) return [503, encodeFailure(error)];
    throw error;
  }
}
