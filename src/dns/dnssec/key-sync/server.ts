/**
 * Key sync server: HTTPS with TLS 1.3 on its own listener. Only configured peers get keys; other clients receive the fingerprint of
 * their certificate, so that an operator can compare it. Every part of a request is bounded, and invalid input never throws.
 *
 *     client            request                      status
 *     unknown           any                          403
 *     peer              unknown path                 404
 *     peer              too long                     413
 *     peer              invalid                      400
 *     peer              keys, private keys, commands 200
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { TLSSocket } from 'node:tls';
import type { KeyPeer } from '../../../events/settings/overwatch.ts';
import type { OwnIdentity } from '../../../identity/own-certificate.ts';
import { limitConnections } from '../../../platform/connection-limit.ts';
import { openHttpListener, plainAddress } from '../../../platform/listen.ts';
import { readLimited } from '../../../platform/read-limited.ts';
import { isSigned, keysOf, type ZoneKey } from '../../../projections/key-rotation.ts';
import type { State } from '../../../projections/state.ts';
import type { Keys } from '../keys/keys.ts';
import { privateKeyText } from './import-keys.ts';
import { type RecognizedPeer, recognizePeer, rotationText, tlsIdentity, type UnknownPeer } from './peer-identity.ts';
import { keySyncLimits, type ListedKey, type Messages, paths, readMessage, rotationHeader, writeMessage } from './protocol.ts';

export interface KeySyncServerOptions {
  readonly listenAddress: string;
  readonly identity: OwnIdentity;
  /** Currently configured peers. */
  readonly peers: () => readonly KeyPeer[];
  readonly keysOf: (requested: Messages['zonesAsked']) => Messages['listing'];
  readonly privateKeysOf: (requested: Messages['keysAsked'], peer: KeyPeer) => Messages['privateKeys'];
  readonly commandsAfter: (requested: Messages['commandsAsked']) => Promise<Messages['commands']>;
  /** Called for each request from an unknown peer. */
  readonly onUnknownPeer: (unrecognized: UnknownPeer & { readonly address: string }) => void;
  /** Called for each request of a peer. */
  readonly onPeer: (peer: RecognizedPeer) => void;
}

export interface KeySyncServer {
  readonly port: number;
  /** Stops accepting requests and closes open connections. */
  close(): Promise<void>;
}

/** Rejects with a `ListenError`. */
export async function startKeySyncServer(parts: KeySyncServerOptions): Promise<KeySyncServer> {
  const { requestMsMax, idleMsMax, headBytesMax, connectionsMax } = keySyncLimits;
  const server = createServer(
    {
      ...tlsIdentity(parts.identity),
      requestCert: true,
      handshakeTimeout: requestMsMax,
      requestTimeout: requestMsMax,
      headersTimeout: requestMsMax,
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

async function answer(parts: KeySyncServerOptions, request: IncomingMessage, response: ServerResponse): Promise<void> {
  try {
    const [status, body] = await answerTo(parts, request);
    const { rotation } = parts.identity;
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

/** Returns status and body by the table above. */
async function answerTo(parts: KeySyncServerOptions, request: IncomingMessage): Promise<readonly [status: number, body: Buffer]> {
  const socket = request.socket as TLSSocket;
  const header = request.headers[rotationHeader];
  const client = recognizePeer(socket.getPeerX509Certificate()?.raw, typeof header === 'string' ? header : undefined, parts.peers());
  if ('unrecognized' in client) {
    parts.onUnknownPeer({ ...client.unrecognized, address: plainAddress(socket.remoteAddress ?? 'unknown') });
    return errorResponse(403, `unknown certificate fingerprint: ${client.unrecognized.fingerprint ?? 'none'}`);
  }
  parts.onPeer(client);
  const { url, method } = request;
  if (method !== 'POST' || !(Object.values(paths) as (string | undefined)[]).includes(url)) return errorResponse(404, 'unknown path');
  const body = await readLimited(request, keySyncLimits.requestBytesMax);
  if (body === undefined) return errorResponse(413, 'request too long');
  if (url === paths.keys) {
    const requested = readMessage('zonesAsked', body);
    return requested === undefined ? invalidRequest : [200, writeMessage('listing', parts.keysOf(requested))];
  }
  if (url === paths.commands) {
    const requested = readMessage('commandsAsked', body);
    return requested === undefined ? invalidRequest : [200, writeMessage('commands', await parts.commandsAfter(requested))];
  }
  const requested = readMessage('keysAsked', body);
  return requested === undefined ? invalidRequest : [200, writeMessage('privateKeys', parts.privateKeysOf(requested, client.peer))];
}

function errorResponse(status: number, error: string): readonly [number, Buffer] {
  return [status, Buffer.from(JSON.stringify({ error }))];
}

const invalidRequest = errorResponse(400, 'invalid request');

/* Responses: the keys of requested zones with their stages, and requested private keys. */

type KeysHere = Pick<Keys, 'signingKeyOf' | 'servedSince'>;

export function listingOf(
  state: State,
  keys: Pick<KeysHere, 'servedSince'>,
  zones: readonly string[],
  node: string,
  now: number,
): Messages['listing'] {
  const cachedSecondsOf = (key: ZoneKey) => cachedSeconds(key, keys.servedSince(key), now);
  return {
    node,
    zones: [...new Set(zones)].map((zone) => ({
      zone,
      signed: isSigned(state, zone),
      keys: keysOf(state, zone).map((key) => ({ ...listed(key, now), kept_seconds: cachedSecondsOf(key) })),
    })),
  };
}

/** Time for which caches may contain answers from before the key's current stage. It is the waiting period of that stage. */
function cachedSeconds({ since, until }: ZoneKey, servedSince: number | undefined, now: number): number {
  if (until === null) return 0;
  return Math.max(0, Math.ceil(((servedSince ?? now) + until - since - now) / 1_000));
}

function listed({ keyTag, algorithm, publicKey, successorOf, stage, createdAt, since, until }: ZoneKey, now: number): ListedKey {
  return {
    key_tag: keyTag,
    algorithm,
    public_key: publicKey,
    successor_of: successorOf,
    stage,
    created_at: createdAt,
    stage_seconds: Math.max(0, Math.floor((now - since) / 1_000)),
    left_seconds: until === null ? null : Math.max(0, Math.ceil((until - now) / 1_000)),
  };
}

/** Keys that this node does not have are omitted. */
export function privateKeysOf(keys: Pick<KeysHere, 'signingKeyOf'>, requested: Messages['keysAsked']['keys']): Messages['privateKeys'] {
  return {
    keys: requested.flatMap((named) => {
      const key = keys.signingKeyOf(named.zone, named.key_tag);
      return key === undefined ? [] : [{ ...named, private_key: privateKeyText(key.privateKey) }];
    }),
  };
}
