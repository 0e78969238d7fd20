/**
 * Requests to one peer, over connections that stay open. A message is sent only after the certificate of the peer was recognized. If that
 * has changed, a request without content fetches the proof of its renewal first. Size and time are bounded.
 *
 * A peer may announce another URL than the configuration file has: it has moved, or the file names a way through NAT. Such requests then
 * find the URL at which it responds, before the first message and after each failure.
 */

import type { IncomingMessage } from 'node:http';
import { Agent, type AgentOptions, type RequestOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import { type ConnectionOptions, createSecureContext, type TLSSocket } from 'node:tls';
import { errorCode } from '../../platform/error-code.ts';
import type { Dial } from '../../platform/host/connect-first.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Time } from '../../platform/host/time.ts';
import { timeoutError } from '../../platform/host/time.ts';
import { isTimeout, type JsonResponse, requestJson } from '../../platform/http-request.ts';
import { certificatesOf, type Member } from '../../projections/intent/peers.ts';
import { type OwnIdentity, rotationAfter } from '../identity/own-certificate.ts';
import {
  channelLimits,
  decodeFailure,
  type Operation,
  type Peer,
  PeerError,
  pinnedHeader,
  RemovedError,
  removedMessage,
  rotationHeader,
  TooLongError,
} from './operation.ts';
import { certificateOn, recognizePeer, rotationText, tlsIdentity } from './peer-identity.ts';

export interface PeerClient extends Peer {
  /** Called whenever the peer has proven a certificate, also in its own requests. */
  seen(fingerprint: string): void;
  /** Cancels running requests. */
  close(): void;
}

class OtherCertificate extends PeerError {}

/** Hands a connection to a request only if the server has the expected certificate. */
class PinnedAgent extends Agent {
  expected: readonly Member[] = [];
  readonly connecting = new Set<TLSSocket>();
  readonly closing = new AbortController();
  readonly #host: Pick<Host, 'network' | 'time'>;

  constructor(host: Pick<Host, 'network' | 'time'>, options: AgentOptions) {
    super(options);
    this.#host = host;
  }

  override createConnection(options: RequestOptions, done: (error: Error | null, socket: Duplex) => void): undefined {
    const limits = { signal: this.closing.signal, timeoutMs: channelLimits.handshakeMsMax };
    this.#host.network
      .dial(options as Parameters<Dial>[0], limits)
      .then((socket) => this.#shakeHands({ ...(options as ConnectionOptions), socket }, done))
      .catch(done as (error: Error) => void);
  }

  #shakeHands(options: ConnectionOptions, done: (error: Error | null, socket: Duplex) => void): void {
    const { network, time } = this.#host;
    const socket = network.connectTls(options);
    const finish = (error: Error | null) => {
      if (!this.connecting.delete(socket)) return;
      time.clear(timer);
      if (error !== null) socket.destroy();
      done(error, socket);
    };
    const timer = time.setTimeout(() => finish(new Error('no TLS handshake')), channelLimits.handshakeMsMax).unref();
    this.connecting.add(socket);
    socket.on('error', finish).once('close', () => finish(new Error('connection closed')));
    socket.once('secureConnect', () =>
      finish(
        'unrecognized' in recognizePeer(certificateOn(socket), undefined, this.expected)
          ? new OtherCertificate('its certificate has changed')
          : null,
      ),
    );
  }
}

/** Limits the running requests of each operation. The agent's own limit would not count connections during their handshake. */
function createTurns(time: Time): <T>(path: string, timeoutMs: number, send: (leftMs: number) => Promise<T>) => Promise<T> {
  const queues = new Map<string, { running: number; readonly waiting: (() => void)[] }>();
  return async (path, timeoutMs, send) => {
    const queue = queues.getOrInsertComputed(path, () => ({ running: 0, waiting: [] }));
    const until = time.monotonic() + timeoutMs;
    if (queue.running < channelLimits.requestsPerOperation) queue.running += 1;
    else await new Promise<void>((resolve) => queue.waiting.push(resolve));
    try {
      if (time.monotonic() >= until) throw timeoutError();
      return await send(Math.ceil(until - time.monotonic()));
    } finally {
      const next = queue.waiting.shift();
      if (next === undefined) queue.running -= 1;
      else next();
    }
  };
}

export function connectPeer(host: Host, member: Member, identity: OwnIdentity, onRenewed: (fingerprint: string) => void): PeerClient {
  // The peer is authenticated by its certificate, not by its name or address.
  const tls = {
    secureContext: createSecureContext(tlsIdentity(identity)),
    rejectUnauthorized: false,
    maxCachedSessions: 0,
    checkServerIdentity: () => undefined,
  };
  // Connections are used in turn: a second one would else expire between overlapping requests, and need a new handshake each time. TCP
  // keepalive would probe each of them every second, although an idle one is closed soon.
  const { idleMsMax } = channelLimits;
  const agent = new PinnedAgent(host, { ...tls, keepAlive: true, keepAliveMsecs: idleMsMax, timeout: idleMsMax, scheduling: 'fifo' });
  const inTurn = createTurns(host.time);
  const { closing } = agent;
  const common = { method: 'POST', maxHeaderSize: channelLimits.headBytesMax, signal: closing.signal };
  const { announcedUrl } = member;
  let url = announcedUrl ?? member.url;
  let located: Promise<void> | undefined;
  let current = certificatesOf(member).at(-1) as string;
  let rejections = 0;
  let heardAt = host.time.monotonic();
  let answeredAt = heardAt;
  let isRefusing = false;
  agent.expected = [member];

  function heard(): void {
    heardAt = host.time.monotonic();
    isRefusing = false;
  }

  function seen(fingerprint: string): void {
    heard();
    if (fingerprint === current || certificatesOf(member).includes(fingerprint)) return;
    current = fingerprint;
    agent.expected = [member, { url: member.url, fingerprint }];
    onRenewed(fingerprint);
  }

  function checkRenewal({ socket, headers }: IncomingMessage): void {
    const recognized = recognizePeer(certificateOn(socket as TLSSocket), headers[rotationHeader], agent.expected);
    if ('unrecognized' in recognized)
      throw new PeerError(`certificate fingerprint ${recognized.unrecognized.fingerprint ?? 'none'} does not match the configuration`);
    seen(recognized.fingerprint);
  }

  /** After a rejection, the next request has the signature of another earlier certificate of this node. */
  function post(target: URL, { headers, onResponse, ...request }: Parameters<typeof requestJson>[2]): Promise<JsonResponse> {
    const offered = rejections;
    const rotation = rotationAfter(identity, offered);
    return requestJson(host, target, {
      ...common,
      ...request,
      headers: { ...headers, ...(rotation && { [rotationHeader]: rotationText(rotation) }) },
      onResponse(response) {
        if (response.statusCode === 403) rejections = Math.max(rejections, offered + 1);
        onResponse?.(response);
      },
    });
  }

  /** Sends no content. Resolves to the URL if the peer responds there. */
  async function probe(at: string, { path }: Operation, timeoutMs: number): Promise<string> {
    const request = { agent: new Agent(tls), headers: { [pinnedHeader]: current }, onResponse: checkRenewal };
    await post(new URL(path, at), { ...request, timeoutMs, bytesMax: channelLimits.headBytesMax });
    return at;
  }

  async function locate(announced: string, operation: Operation, timeoutMs: number): Promise<void> {
    const ofFile = probe(member.url, operation, timeoutMs);
    const ofPeer = Promise.race([ofFile, host.time.sleep(channelLimits.secondUrlDelayMs)])
      .catch(() => undefined)
      .then((found) => found ?? probe(announced, operation, timeoutMs));
    url = await Promise.any([ofFile, ofPeer]).catch(() => ofPeer);
  }

  async function send(operation: Operation, body: unknown, timeoutMs: number): Promise<JsonResponse> {
    const attempt = () => post(new URL(operation.path, url), { body, agent, timeoutMs, bytesMax: operation.responseBytesMax });
    try {
      if (announcedUrl !== undefined) await (located ??= locate(announcedUrl, operation, timeoutMs));
      return await attempt();
    } catch (error) {
      located = undefined;
      if (!(error instanceof OtherCertificate)) throw error;
      await probe(url, operation, timeoutMs);
      return attempt();
    }
  }

  return {
    ...member,
    get url() {
      return url;
    },
    currentFingerprint: () => current,
    contact: () => ({ silentMs: host.time.monotonic() - heardAt, isRefusing, unansweredMs: host.time.monotonic() - answeredAt }),
    seen,
    async request(operation, message, timeoutMs) {
      const { status, bytes, json } = await inTurn(operation.path, timeoutMs, (leftMs) => send(operation, message, leftMs)).catch(
        (cause) => {
          isRefusing ||= errorCode(cause) === 'ECONNREFUSED';
          if (cause instanceof PeerError) throw cause;
          if (isTimeout(cause)) throw new PeerError(`no response within ${timeoutMs} ms`, { cause });
          throw new PeerError(`request failed: ${cause instanceof Error ? cause.message || cause.name : String(cause)}`, { cause });
        },
      );
      if (bytes === undefined) throw new TooLongError('response too long', { status });
      if (status === 403 && Object(json()).removed === true) throw new RemovedError(removedMessage, { status });
      if (status === 403) throw new PeerError("rejected this node's certificate: add its fingerprint to the peers there", { status });
      heard();
      answeredAt = heardAt;
      if (status === 503) throw decodeFailure(json());
      if (status !== 200) throw new PeerError(`unexpected status ${status}`, { status });
      const response = operation.response.safeParse(json());
      if (!response.success) throw new PeerError('invalid response', { status });
      return response.data;
    },
    close() {
      closing.abort();
      for (const socket of agent.connecting) socket.destroy();
      agent.destroy();
    },
  };
}
