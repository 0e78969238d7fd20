/**
 * Gossip transport: one UDP socket and one TCP listener on the same port, with shared limits, counters and current keys. It
 * sends messages in encrypted packets and passes validated messages on; excess and invalid packets are counted and dropped. It
 * contains no membership rules. streams.ts has the TCP part.
 */

import { randomBytes } from 'node:crypto';
import type { RemoteInfo, Socket } from 'node:dgram';
import { isIP } from 'node:net';
import { errorCode } from '../../../platform/error-code.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Network } from '../../../platform/host/network.ts';
import { type ListenAddress, listenError } from '../../../platform/listen.ts';
import { type Address, normalizeMemberAddress, socketAddress } from '../swim/address.ts';
import { type KeyRing, nonceBytes } from '../wire/key-ring.ts';
import type { Message } from '../wire/messages.ts';
import { decodeDatagram, encodeDatagram } from '../wire/wire.ts';
import { createStreams, type StreamEvents, type Streams } from './streams.ts';
import { createTransportCounts, type TransportCounts, type TransportLimits } from './transport-limits.ts';

export interface TransportSettings {
  readonly bind: ListenAddress;
  readonly limits: TransportLimits;
  /** Timeout of incoming streams. */
  readonly streamTimeoutMs: number;
  readonly ring: () => KeyRing;
  readonly isMember: (address: string) => boolean;
  readonly now: () => number;
}

export interface TransportEvents extends StreamEvents {
  /** `remote`: the network or the receiver is the cause; else this machine. */
  sendFailed(to: Address, remote: boolean): void;
  /** An open socket failed. */
  broken(error: Error): void;
}

export interface Transport extends Omit<Streams, 'server'> {
  readonly port: number;
  readonly counts: TransportCounts;
  send(messages: readonly Message[], to: Address, crc: boolean): void;
}

/** Attempts to find a port that is free for UDP and TCP, if port 0 is configured. */
const bindAttempts = 32;

/** Receive buffer of the UDP socket, for packets that arrive while this thread is busy. */
const receiveBufferBytes = 2 * 1024 * 1024;

/** Send errors with a local cause, which do not show a problem of the remote member. */
const localErrors = new Set(['ENOBUFS', 'ENOMEM', 'EAGAIN']);

/** Throws a `ListenError` if a socket cannot be bound. */
export async function openTransport(host: Host, settings: TransportSettings, events: TransportEvents): Promise<Transport> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await openSockets(host, settings, events);
    } catch (error) {
      const mayRetry = settings.bind.port === 0 && errorCode(error) === 'EADDRINUSE' && attempt < bindAttempts;
      if (!mayRetry) throw listenError('gossip', settings.bind, error);
    }
  }
}

async function openSockets(host: Host, settings: TransportSettings, events: TransportEvents): Promise<Transport> {
  const { bind, limits, ring } = settings;
  const counts = createTransportCounts();
  const isAny = bind.host === '' || bind.host === '0.0.0.0' || bind.host === '::';
  // An empty host means all IPv4 and IPv6 addresses, or all IPv4 addresses if the machine has no IPv6.
  for (const address of bind.host === '' ? ['::', '0.0.0.0'] : [bind.host]) {
    const localAddress = isAny ? undefined : address;
    const streams = createStreams(host, { ring, limits, counts, timeoutMs: settings.streamTimeoutMs, localAddress }, events);
    const datagrams = createDatagrams(host.network, settings, isIP(address) === 6 ? 6 : 4, counts, events);
    const close = async () => void (await Promise.all([streams.close(), datagrams.close()]));
    try {
      const port = await bindSockets(streams, datagrams, address, bind.port);
      streams.server.on('error', events.broken);
      datagrams.socket.on('error', events.broken);
      return { port, counts, send: datagrams.send, open: streams.open, reply: streams.reply, drop: streams.drop, close };
    } catch (error) {
      await close();
      const lacksFamily = ['EAFNOSUPPORT', 'EADDRNOTAVAIL'].includes(errorCode(error) ?? '');
      if (!(bind.host === '' && address === '::' && lacksFamily)) throw error;
    }
  }
  throw new Error('this machine has neither IPv6 nor IPv4');
}

/** Binds both sockets to the same port, and returns it. */
async function bindSockets({ server }: Streams, { socket }: Datagrams, host: string, requestedPort: number): Promise<number> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port: requestedPort, backlog: 512 }, () => {
      server.off('error', reject);
      resolve();
    });
  });
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : requestedPort;
  await new Promise<void>((resolve, reject) => {
    socket.once('error', reject);
    socket.bind({ address: host, port, exclusive: true }, () => {
      socket.off('error', reject);
      resolve();
    });
  });
  return port;
}

interface Datagrams {
  /** Not bound yet. */
  readonly socket: Socket;
  send(messages: readonly Message[], to: Address, crc: boolean): void;
  close(): Promise<void>;
}

function createDatagrams(
  network: Network,
  settings: TransportSettings,
  family: 4 | 6,
  counts: TransportCounts,
  events: TransportEvents,
): Datagrams {
  const limiter = createReceiveLimiter(settings.limits, settings.isMember);
  // Addresses are never host names, so no lookup is needed.
  const lookup = (name: string, _options: unknown, done: (error: null, address: string, family: number) => void) =>
    done(null, name, family);
  const socket = network.createSocket({ type: family === 6 ? 'udp6' : 'udp4', lookup: lookup as never });
  let isClosed = false;

  socket.on('message', (bytes: Buffer, remote: RemoteInfo) => {
    counts.receivedDatagrams += 1;
    const address = normalizeMemberAddress(remote.address);
    const dropReason = limiter.check(address, settings.now());
    if (dropReason !== undefined) {
      counts.dropped[dropReason] += 1;
      return;
    }
    const { messages, rejected } = decodeDatagram(bytes, settings.ring());
    for (const reason of rejected) counts.rejected[reason] += 1;
    if (rejected.length > 0 && messages.length === 0) limiter.countInvalid(address);
    if (messages.length > 0) events.received(messages, { address, port: remote.port });
  });
  socket.on('listening', () => {
    try {
      socket.setRecvBufferSize(receiveBufferBytes);
    } catch {
      // With a smaller buffer more packets are lost while this thread is busy; the protocol tolerates that.
    }
  });

  return {
    socket,
    send(messages, to, crc) {
      if (isClosed) return;
      // The port comes from other members, and `send` throws if it is invalid.
      if (to.port < 1 || to.port > 65_535) {
        counts.dropped['send-failed'] += 1;
        return;
      }
      const packet = encodeDatagram(messages, settings.ring(), randomBytes(nonceBytes), { crc });
      socket.send(packet, to.port, socketAddress(to.address, family), (error) => {
        if (error === null || isClosed) return;
        counts.dropped['send-failed'] += 1;
        events.sendFailed(to, !localErrors.has(errorCode(error) ?? ''));
      });
    },
    async close() {
      if (isClosed) return;
      isClosed = true;
      await new Promise<void>((resolve) => socket.close(() => resolve()));
    },
  };
}

export interface ReceiveLimiter {
  /** Counts a datagram. Returns why it must be dropped, or undefined. */
  check(address: string, now: number): 'flood' | 'garbage' | undefined;
  /** Counts an invalid datagram. */
  countInvalid(address: string): void;
}

/**
 * Rate limits for incoming datagrams. Source addresses can be forged, so invalid packets from a member's address must not block
 * the member:
 *
 *     datagrams in this second         address                                     result
 *     above datagramsPerSecond         any                                         flood
 *     below                            member                                      accepted
 *     below                            at least invalidPerSecond invalid packets   garbage
 *     below                            any other                                   accepted
 */
export function createReceiveLimiter(
  limits: Pick<TransportLimits, 'datagramsPerSecond' | 'invalidPerSecond' | 'invalidSources'>,
  isMember: (address: string) => boolean,
): ReceiveLimiter {
  let second = Number.NEGATIVE_INFINITY;
  let datagrams = 0;
  let invalidBySource = new Map<string, number>();
  const otherSources = '';
  const sourceOf = (address: string) =>
    invalidBySource.has(address) || invalidBySource.size < limits.invalidSources ? address : otherSources;

  return {
    check(address, now) {
      if (Math.floor(now / 1_000) !== second) {
        second = Math.floor(now / 1_000);
        datagrams = 0;
        if (invalidBySource.size > 0) invalidBySource = new Map();
      }
      datagrams += 1;
      if (datagrams > limits.datagramsPerSecond) return 'flood';
      const invalid = invalidBySource.size === 0 ? 0 : (invalidBySource.get(sourceOf(address)) ?? 0);
      return invalid >= limits.invalidPerSecond && !isMember(address) ? 'garbage' : undefined;
    },
    countInvalid(address) {
      const source = sourceOf(address);
      invalidBySource.set(source, (invalidBySource.get(source) ?? 0) + 1);
    },
  };
}
