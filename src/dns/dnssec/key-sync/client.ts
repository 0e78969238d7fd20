/**
 * Key sync client for one peer. The peer is authenticated by its certificate before its response is read; size and time
 * are bounded.
 */
import type { IncomingMessage } from 'node:http';
import { Agent } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { ProgramError } from '../../../errors/program-error.ts';
import type { KeyPeer } from '../../../events/settings/overwatch.ts';
import type { OwnIdentity } from '../../../identity/own-certificate.ts';
import { isTimeout, requestJson } from '../../../platform/http-request.ts';
import { type RecognizedPeer, recognizePeer, rotationText, tlsIdentity } from './peer-identity.ts';
import {
  keySyncLimits,
  type ListedZone,
  type Messages,
  type NamedKey,
  paths,
  readMessage,
  rotationHeader,
  writeMessage,
} from './protocol.ts';

/** A request to a peer failed; the message is a sentence. */
export class KeySyncError extends ProgramError<undefined> {
  constructor(message: string, cause?: unknown) {
    super(message, undefined, cause);
  }
}

export interface KeySyncClient {
  /** Returns keys of the requested zones only. Rejects with a `KeySyncError`, as `privateKeys` does. */
  zones(names: readonly string[]): Promise<readonly ListedZone[]>;
  /** Private keys in the order of the request; undefined: the peer does not have it. */
  privateKeys(named: readonly NamedKey[]): Promise<readonly (string | undefined)[]>;
  /** Operators' commands after a position of the peer's log. */
  commands(after: number): Promise<Messages['commands']>;
  close(): void;
}

export interface KeySyncClientOptions {
  readonly peer: KeyPeer;
  readonly identity: OwnIdentity;
  /** Timeout of each request. */
  readonly timeoutMs: number;
  /** Cancels running requests. */
  readonly signal: AbortSignal;
  /** Called with the identity of the peer for each response. */
  readonly onPeer?: (peer: RecognizedPeer) => void;
}

export function createKeySyncClient(parts: KeySyncClientOptions): KeySyncClient {
  const agent = new Agent({
    ...tlsIdentity(parts.identity),
    keepAlive: true,
    maxSockets: 1,
    maxCachedSessions: 0,
    // The peer is authenticated by its certificate, not by its name or address.
    checkServerIdentity: () => undefined,
  });
  return {
    async zones(names) {
      const listing = readMessage('listing', await send(parts, agent, paths.keys, writeMessage('zonesAsked', { zones: [...names] })));
      if (listing === undefined) throw new KeySyncError('invalid response');
      const asked = new Set(names);
      for (const { zone } of listing.zones)
        if (!asked.delete(zone)) throw new KeySyncError(`invalid response: ${zone} was not requested, or is repeated`);
      return listing.zones;
    },
    async privateKeys(named) {
      const bytes = await send(parts, agent, paths.privateKeys, writeMessage('keysAsked', { keys: [...named] }));
      const answer = readMessage('privateKeys', bytes);
      if (answer === undefined) throw new KeySyncError('invalid response');
      return named.map(({ zone, key_tag: tag }) => answer.keys.find((key) => key.zone === zone && key.key_tag === tag)?.private_key);
    },
    async commands(after) {
      const answer = readMessage('commands', await send(parts, agent, paths.commands, writeMessage('commandsAsked', { after })));
      if (answer === undefined) throw new KeySyncError('invalid response');
      return answer;
    },
    close: () => agent.destroy(),
  };
}

/** Returns the body of a successful response. Rejects with a `KeySyncError` in all other cases. */
async function send(parts: KeySyncClientOptions, agent: Agent, path: string, body: Buffer): Promise<Buffer> {
  const { peer, identity, timeoutMs, signal } = parts;
  try {
    const { status, bytes } = await requestJson(new URL(path, peer.url), {
      method: 'POST',
      headers: identity.rotation === null ? {} : { [rotationHeader]: rotationText(identity.rotation) },
      body,
      agent,
      onResponse: (response) => checkPeer(parts, response),
      maxHeaderSize: keySyncLimits.headBytesMax,
      bytesMax: keySyncLimits.answerBytesMax,
      timeoutMs,
      signal,
    });
    if (bytes === undefined) throw new KeySyncError('response too long');
    if (status === 403) throw new KeySyncError("rejected this node's certificate: add its fingerprint to the peers there");
    if (status !== 200) throw new KeySyncError(`unexpected status ${status}`);
    return bytes;
  } catch (error) {
    if (error instanceof KeySyncError) throw error;
    if (isTimeout(error)) throw new KeySyncError(`no response within ${timeoutMs} ms`, error);
    throw new KeySyncError(`request failed: ${error instanceof Error ? error.message || error.name : String(error)}`, error);
  }
}

/** Node returns the peer certificate of a connection only once. */
const certificates = new WeakMap<TLSSocket, Uint8Array>();

function certificateOn(socket: TLSSocket): Uint8Array | undefined {
  const known = certificates.get(socket) ?? socket.getPeerX509Certificate()?.raw;
  if (known !== undefined) certificates.set(socket, known);
  return known;
}

function checkPeer({ peer, onPeer }: KeySyncClientOptions, response: IncomingMessage): void {
  const certificate = certificateOn(response.socket as TLSSocket);
  const header = response.headers[rotationHeader];
  const recognized = recognizePeer(certificate, typeof header === 'string' ? header : undefined, [peer]);
  if ('unrecognized' in recognized) {
    const fingerprint = recognized.unrecognized.fingerprint ?? 'none';
    throw new KeySyncError(`certificate fingerprint ${fingerprint} does not match the configuration`);
  }
  onPeer?.(recognized);
}
