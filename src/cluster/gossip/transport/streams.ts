/**
 * TCP streams of one member. Each stream carries one request frame and at most one reply frame. Each closes at its deadline,
 * and its resources are bounded by transport-limits.ts. Messages are passed as values; wire.ts encodes and decodes them.
 *
 * An application message can be answered on its stream as long as its sender keeps the stream open. So the answer arrives through
 * firewalls and address translation, and whatever address the gossip has for the sender.
 */
import { randomBytes } from 'node:crypto';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { clientNetwork } from '../../../platform/connection-limit.ts';
import { errorCode } from '../../../platform/error-code.ts';
import { type Address, normalizeAddress } from '../swim/address.ts';
import { type KeyRing, nonceBytes } from '../wire/key-ring.ts';
import type { Message } from '../wire/messages.ts';
import { createStreamReader, encodeStream } from '../wire/wire.ts';
import { type RejectionReason, rejectionMessages } from '../wire/wire-limits.ts';
import type { TransportCounts, TransportLimits } from './transport-limits.ts';

export interface StreamEvents {
  request(stream: number, message: Message, from: Address): void;
  response(stream: number, message: Message): void;
  /** Messages that belong to no exchange of the protocol: datagrams, and answers to application messages. */
  received(messages: readonly Message[], from: Address): void;
  /** `reason`: what failed, and what to check. */
  failed(stream: number, reason: string): void;
}

export interface StreamSettings {
  readonly ring: () => KeyRing;
  readonly limits: TransportLimits;
  readonly counts: TransportCounts;
  readonly compress: boolean;
  /** Timeout of incoming streams. */
  readonly timeoutMs: number;
  /** Source address of outgoing streams; undefined: selected by the system. */
  readonly localAddress: string | undefined;
}

export interface OpenStream {
  readonly stream: number;
  readonly to: Address;
  readonly message: Message;
  readonly timeoutMs: number;
  readonly expectsReply: boolean;
}

export interface Streams {
  /** Not listening yet. */
  readonly server: Server;
  open(opening: OpenStream): void;
  /** Writes the reply to a request, and ends its stream. */
  reply(stream: number, message: Message): void;
  /** Closes the stream of a request without a reply. */
  drop(stream: number): void;
  /** Closes all streams and stops listening. */
  close(): Promise<void>;
}

export function createStreams(settings: StreamSettings, events: StreamEvents): Streams {
  const { limits, counts, compress } = settings;
  const requests = new Map<number, Socket>();
  /** Streams of application messages, oldest first. */
  const answerable = new Set<Socket>();
  const incoming = new Map<string, number>();
  /** Accepted streams without a message yet, by client, the oldest first. */
  const silent = new Map<Socket, string>();
  const sockets = new Set<Socket>();
  let opened = 0;
  let accepted = 0;
  let lastRequest = 0;
  /** Received bytes of all unfinished streams. */
  let pendingBytes = 0;

  function encode(message: Message): Buffer {
    const frame = encodeStream(message, settings.ring(), randomBytes(nonceBytes), { compress });
    counts.streams.sent += 1;
    counts.streams.sentBytes += frame.length;
    return Buffer.from(frame.buffer, frame.byteOffset, frame.length);
  }

  /** Closes the socket after `timeoutMs`. */
  function track(socket: Socket, timeoutMs: number, onTimeout: () => void): void {
    sockets.add(socket);
    socket.setNoDelay(true);
    const timer = setTimeout(() => {
      counts.dropped['stream-late'] += 1;
      onTimeout();
      socket.destroy();
    }, timeoutMs);
    socket.once('close', () => {
      clearTimeout(timer);
      sockets.delete(socket);
    });
  }

  /** Reports the first message or the error, once. */
  function readMessage(socket: Socket, onMessage: (message: Message) => void, onError: (reason: string) => void): void {
    const reader = createStreamReader(settings.ring());
    let receivedBytes = 0;
    let isDone = false;
    const finish = (report: () => void) => {
      if (isDone) return;
      isDone = true;
      pendingBytes -= receivedBytes;
      report();
    };
    const reject = (reason: RejectionReason) =>
      finish(() => {
        counts.rejected[reason] += 1;
        onError(`response rejected: ${rejectionMessages[reason]}`);
        socket.destroy();
      });
    const accept = (message: Message) =>
      finish(() => {
        counts.streams.received += 1;
        onMessage(message);
      });
    socket.on('data', (bytes) => {
      counts.streams.receivedBytes += bytes.length;
      if (isDone) return;
      receivedBytes += bytes.length;
      pendingBytes += bytes.length;
      if (pendingBytes > limits.streamBytesPending) {
        counts.dropped['stream-bytes'] += 1;
        return finish(() => {
          onError('too much data is received at the same time; try again');
          socket.destroy();
        });
      }
      const result = reader.push(bytes);
      if (result.type === 'message') accept(result.message);
      else if (result.type === 'rejected') reject(result.reason);
    });
    socket.once('end', () => {
      if (receivedBytes > 0) return reject('truncated');
      finish(() => {
        onError(closedWithoutResponse);
        socket.destroy();
      });
    });
    // After an error this does nothing.
    socket.once('close', () => finish(() => onError('connection closed before a response; try again')));
    socket.on('error', (error) =>
      finish(() => {
        counts.dropped['stream-broken'] += 1;
        onError(connectionErrorText(error));
      }),
    );
  }

  /** Keeps the stream open until the sender ends it. Most messages are not answered, so the number of streams is limited. */
  function keepForAnswer(socket: Socket): void {
    answerable.add(socket);
    socket.once('end', () => socket.end());
    socket.once('close', () => answerable.delete(socket));
    const [oldest] = answerable;
    if (answerable.size > limits.streamsAnswerable) oldest?.destroy();
  }

  /** At a limit, the stream that has waited longest for its message is closed. Without one, the new stream is refused. */
  function makeRoom(client: string): boolean {
    const isFull = accepted >= limits.streamsIn;
    if (!isFull && (incoming.get(client) ?? 0) < limits.streamsInPerAddress) return true;
    for (const [socket, other] of silent) {
      if (!isFull && other !== client) continue;
      counts.dropped['streams-in'] += 1;
      silent.delete(socket);
      socket.destroy();
      return true;
    }
    return false;
  }

  function acceptStream(socket: Socket): void {
    const address = normalizeAddress(socket.remoteAddress ?? '');
    const client = clientNetwork(address);
    if (socket.remoteAddress === undefined || !makeRoom(client)) {
      counts.dropped['streams-in'] += 1;
      socket.on('error', () => {});
      socket.destroy();
      return;
    }
    accepted += 1;
    incoming.set(client, (incoming.get(client) ?? 0) + 1);
    silent.set(socket, client);
    lastRequest += 1;
    const stream = lastRequest;
    socket.once('close', () => {
      accepted -= 1;
      requests.delete(stream);
      silent.delete(socket);
      const left = (incoming.get(client) ?? 1) - 1;
      if (left === 0) incoming.delete(client);
      else incoming.set(client, left);
    });
    track(socket, settings.timeoutMs, () => {});
    const from: Address = { address, port: socket.remotePort ?? 0 };
    readMessage(
      socket,
      (message) => {
        silent.delete(socket);
        requests.set(stream, socket);
        if (message.type === 'user') keepForAnswer(socket);
        events.request(stream, message, from);
      },
      () => {},
    );
  }

  function open({ stream, to, message, timeoutMs, expectsReply }: OpenStream): void {
    const fail = (reason: string) => events.failed(stream, reason);
    if (opened >= limits.streamsOut) {
      counts.dropped['streams-out'] += 1;
      // Deferred, because the caller must not receive an event during its call.
      setImmediate(fail, 'too many open streams; try again');
      return;
    }
    opened += 1;
    const { localAddress } = settings;
    const socket = connect({ host: to.address, port: to.port, ...(localAddress === undefined ? {} : { localAddress }) });
    let isReported = !expectsReply;
    const reportOnce = (report: () => void) => {
      if (isReported) return;
      isReported = true;
      report();
    };
    socket.once('close', () => {
      opened -= 1;
    });
    track(socket, timeoutMs, () => reportOnce(() => fail('timed out; check that the member runs and that the firewall allows TCP')));
    readMessage(
      socket,
      (reply) => {
        if (reply.type === 'user') events.received([reply], to);
        else reportOnce(() => events.response(stream, reply));
        socket.destroy();
      },
      (reason) => reportOnce(() => fail(reason)),
    );
    const frame = encode(message);
    if (expectsReply) socket.write(frame);
    else socket.end(frame);
  }

  const server = createServer({ allowHalfOpen: true }, acceptStream);
  return {
    server,
    open,
    reply(stream, message) {
      requests.get(stream)?.end(encode(message));
    },
    drop(stream) {
      requests.get(stream)?.destroy();
    },
    async close() {
      for (const socket of sockets) socket.destroy();
      if (server.listening) await new Promise((resolve) => server.close(resolve));
    },
  };
}

const closedWithoutResponse = 'connection closed without a response; check that both nodes have the same gossip key';

/** What failed, and what to check. */
function connectionErrorText(error: Error): string {
  switch (errorCode(error)) {
    case 'ECONNREFUSED':
      return 'connection refused; check that the member runs and that the port is correct';
    case 'ENETUNREACH':
    case 'EHOSTUNREACH':
    case 'ETIMEDOUT':
      return 'no route or no response; check that the member runs and that the firewall allows TCP';
    case 'ECONNRESET':
    case 'EPIPE':
      return closedWithoutResponse;
    default:
      return `connection failed: ${error.message}`;
  }
}
