/**
 * What peers can request from each other: JSON over mutually pinned TLS, one POST path for each operation. Invalid messages are rejected
 * as a whole.
 */
import type { z } from 'zod';
import { ProgramError } from '../../base/program-error.ts';
import { truncateText } from '../../platform/truncate-text.ts';

export interface Operation<Request = unknown, Response = unknown> {
  readonly path: string;
  readonly request: z.ZodType<Request>;
  readonly response: z.ZodType<Response>;
  readonly requestBytesMax: number;
  readonly responseBytesMax: number;
}

/** A client that need not be a peer. It has proven the key of this certificate; null: it sent no valid one. */
export interface Caller {
  readonly fingerprint: string | null;
  readonly address: string;
}

/** A request to a peer failed; the message is a sentence. `status`: of its response, if there was one. */
export class PeerError extends ProgramError<undefined> {
  readonly status: number | undefined;

  constructor(message: string, { cause, status }: { readonly cause?: unknown; readonly status?: number } = {}) {
    super(message, undefined, cause);
    this.status = status;
  }
}

/** The response exceeds the limit of its operation. */
export class TooLongError extends PeerError {}

/** The peer has removed this node. */
export class RemovedError extends PeerError {}

/** The peer runs a release that this one rejects: see `release-check.ts`. */
export class OutdatedError extends PeerError {}

/** The log of this node can neither write nor buffer the changes, which is no fault of the peer. */
export class NotStoredError extends PeerError {}

/** The same at the peer, which has dropped the changes of the request. */
export class UnwritableError extends PeerError {}

/** The body of the response with status 503 for the error of a handler. */
export function encodeFailure(error: PeerError): { readonly error: string; readonly code?: string } {
  return { error: error.message, ...(error instanceof NotStoredError && { code: 'log-unavailable' }) };
}

/** The error of a request that has received such a body. */
export function decodeFailure(body: unknown): PeerError {
  const { error, code } = Object(body);
  const message = truncateText(String(error), 300);
  return new (code === 'log-unavailable' ? UnwritableError : PeerError)(message, { status: 503 });
}

/** The error of a request to a peer that has removed this node. */
export const removedMessage =
  'this node was removed from the peers, so it receives no changes, and its own stay on it: stop it, and take it out of the delegation';

interface Contact {
  /** The time since the last request or response of the peer. */
  readonly silentMs: number;
  /** Whether its host has refused a connection since then. */
  readonly isRefusing: boolean;
  /** The time since its last response. A peer behind NAT may only send requests. */
  readonly unansweredMs: number;
}

export interface Peer {
  /** Where it last responded. */
  readonly url: string;
  /** Known before it responds, if it has joined or invited. */
  readonly name?: string | undefined;
  /** As in the configuration or the intent. */
  readonly fingerprint: string;
  /** That of its current certificate, which may have been renewed since. */
  currentFingerprint(): string;
  contact(): Contact;
  /** Rejects with a `PeerError`. */
  request<Request, Response>(operation: Operation<Request, Response>, message: Request, timeoutMs: number): Promise<Response>;
}

/** The connections of a node to its peers. A simulation has them in memory. */
export interface Peers {
  /** Without this node itself. A peer is the same object while it is a member. */
  peers(): readonly Peer[];
  /** A `PeerError` of the handler becomes the error of the request. */
  serve<Request, Response>(
    operation: Operation<Request, Response>,
    handle: (message: Request, peer: Peer) => Response | Promise<Response>,
  ): void;
}

/** For `catch`: undefined stands for a request that has failed. Any other error is a fault of this node, and is thrown again. */
export function unanswered(error: unknown): undefined {
  if (error instanceof PeerError) return undefined;
  throw error;
}

/** Asks all at once. A peer that does not respond contributes nothing. */
export async function askEach<Asked, Item>(peers: readonly Asked[], ask: (peer: Asked) => Promise<readonly Item[]>): Promise<Item[]> {
  return (await Promise.all(peers.map((peer) => ask(peer).catch(unanswered)))).flatMap((items) => items ?? []);
}

/** The responses of all peers that give one. */
export function requestAll<Request, Response>(
  channel: Peers,
  operation: Operation<Request, Response>,
  message: Request,
  timeoutMs: number,
): Promise<readonly Response[]> {
  return askEach(channel.peers(), async (peer) => [await peer.request(operation, message, timeoutMs)]);
}

/** Header with the predecessor's signature of a renewed certificate. */
export const rotationHeader = 'opengslb-rotation';
/** Header with the fingerprint that the client has pinned for the server, whose response then has the signature of that certificate. */
export const pinnedHeader = 'opengslb-pinned';

/** Limits of the channel (I9). */
export const channelLimits = {
  /** Longest signature of a certificate over its successor, in base64. */
  rotationTextMax: 4_096,
  /** Request line and headers together. */
  headBytesMax: 8_192,
  /** Open connections to this node; further ones are closed. */
  connectionsMax: 256,
  /** Running requests of one operation to one peer. Further ones wait, and delay no other operation. */
  requestsPerOperation: 4,
  /** Timeouts of the TLS handshake or the headers, and of a complete request. */
  handshakeMsMax: 10_000,
  requestMsMax: 60_000,
  /** Idle connections are closed after this time. Digests are compared more often, so one stays open. */
  idleMsMax: 8_000,
  /** Of a peer with two URLs, the second is tried so much later than the first (RFC 8305 section 5). */
  secondUrlDelayMs: 250,
  /** Time between attempts to renew the certificate of this node. */
  renewalRetryMs: 3_600_000,
  /** Fingerprints of unknown clients that are logged. */
  unknownClientsMax: 1_000,
} as const;
