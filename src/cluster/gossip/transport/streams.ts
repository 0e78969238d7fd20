/**
 * TCP streams of one member. Each stream carries one request frame and at most one reply frame. Each closes at its deadline,
 * and its resources are bounded by transport-limits.ts. Messages are passed as values; wire.ts encodes and decodes them.
 *
 * An application message can be answered on its stream as long as its sender keeps the stream open. So the answer arrives through
 * firewalls and address translation, and whatever address the gossip has for the sender.
 */

import { createServer, type Server, type Socket } from 'node:net';
import { clientNetwork } from '../../../platform/connection-limit.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Network } from '../../../platform/host/network.ts';
import { type Address, normalizeMemberAddress } from '../swim/address.ts';
import type { Message } from '../wire/messages.ts';
import { createStreamAdmission } from './stream-admission.ts';
import { createStreamSockets, type FrameSettings, type StreamSockets } from './stream-sockets.ts';

export interface StreamEvents {
  request(stream: number, message: Message, from: Address): void;
  response(stream: number, message: Message): void;
  /** Messages that belong to no exchange of the protocol: datagrams, and answers to application messages. */
  received(messages: readonly Message[], from: Address): void;
  /** `reason`: what failed, and what to check. */
  failed(stream: number, reason: string): void;
}

export interface StreamSettings extends FrameSettings {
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

export function createStreams(host: Host, settings: StreamSettings, events: StreamEvents): Streams {
  const sockets = createStreamSockets(host.time, settings);
  const { server, reply, drop } = createIncomingStreams(host.network, settings, sockets, events);
  return {
    server,
    open: createOutgoingStreams(host.network, settings, sockets, events),
    reply,
    drop,
    async close() {
      sockets.destroy();
      if (server.listening) await new Promise((resolve) => server.close(resolve));
    },
  };
}

type IncomingStreams = Pick<Streams, 'server' | 'reply' | 'drop'>;

function createIncomingStreams(
  network: Network,
  settings: StreamSettings,
  sockets: StreamSockets,
  events: Pick<StreamEvents, 'request'>,
): IncomingStreams {
  const { limits, counts } = settings;
  const admission = createStreamAdmission(limits, counts);
  const requests = new Map<number, Socket>();
  /** Streams of application messages, oldest first. */
  const answerable = new Set<Socket>();
  let lastRequest = 0;

  /** Keeps the stream open until the sender ends it. Most messages are not answered, so the number of streams is limited. */
  function keepForAnswer(socket: Socket): void {
    answerable.add(socket);
    socket.once('end', () => socket.end());
    socket.once('close', () => answerable.delete(socket));
    const [oldest] = answerable;
    if (answerable.size > limits.streamsAnswerable) oldest?.destroy();
  }

  function acceptStream(socket: Socket): void {
    const address = normalizeMemberAddress(socket.remoteAddress ?? '');
    if (socket.remoteAddress === undefined || !admission.admit(socket, clientNetwork(address))) {
      counts.dropped['streams-in'] += 1;
      socket.on('error', () => {});
      socket.destroy();
      return;
    }
    lastRequest += 1;
    const stream = lastRequest;
    socket.once('close', () => requests.delete(stream));
    sockets.track(socket, settings.timeoutMs, () => {});
    const from: Address = { address, port: socket.remotePort ?? 0 };
    sockets.readMessage(
      socket,
      (message) => {
        admission.received(socket);
        requests.set(stream, socket);
        if (message.type === 'user') keepForAnswer(socket);
        events.request(stream, message, from);
      },
      () => {},
    );
  }

  return {
    server: network.adopt(createServer({ allowHalfOpen: true }, acceptStream), 'gossip'),
    reply(stream, message) {
      requests.get(stream)?.end(sockets.encode(message));
    },
    drop(stream) {
      requests.get(stream)?.destroy();
    },
  };
}

function createOutgoingStreams(
  network: Network,
  settings: StreamSettings,
  sockets: StreamSockets,
  events: Omit<StreamEvents, 'request'>,
): Streams['open'] {
  const { limits, counts } = settings;
  let opened = 0;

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
    const socket = network.connect({ host: to.address, port: to.port, ...(localAddress === undefined ? {} : { localAddress }) });
    let isReported = !expectsReply;
    const reportOnce = (report: () => void) => {
      if (isReported) return;
      isReported = true;
      report();
    };
    socket.once('close', () => {
      opened -= 1;
    });
    sockets.track(socket, timeoutMs, () =>
      reportOnce(() => fail('timed out; check that the member runs and that the firewall allows TCP')),
    );
    sockets.readMessage(
      socket,
      (reply) => {
        if (reply.type === 'user') events.received([reply], to);
        else reportOnce(() => events.response(stream, reply));
        socket.destroy();
      },
      (reason) => reportOnce(() => fail(reason)),
    );
    const frame = sockets.encode(message);
    if (expectsReply) socket.write(frame);
    else socket.end(frame);
  }

  return open;
}
