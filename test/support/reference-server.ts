/**
 * A simple DNS server around the reference responder: UDP and TCP on one address and port, one query at a time. Tests and
 * benches compare the answer table with it.
 */

import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv4 } from 'node:net';
import type { Client, Outcome } from '../../src/dns/authority/responder.ts';
import { opcodeQuery, type Rcode, type TypeName, types } from '../../src/dns/protocol/codes.ts';
import { type DnsLimits, dnsLimits } from '../../src/dns/protocol/limits.ts';
import { emptyReply, encodeReply } from '../../src/dns/protocol/reply.ts';
import type { DropReason, Transport } from '../../src/dns/protocol/statistics.ts';
import { headerBytes } from '../../src/dns/protocol/wire.ts';
import { type Answer, createTcpServer, type TcpOptions } from '../../src/dns/server/tcp.ts';
import { type Clock, systemClock } from '../../src/platform/clock.ts';
import { errorCode } from '../../src/platform/error-code.ts';
import { machine } from '../../src/platform/host/machine.ts';
import {
  type ListenAddress,
  listenAddressInvalid,
  listenError,
  openOnAddress,
  parseListenAddress,
  plainAddress,
} from '../../src/platform/listen.ts';

export interface DnsServerOptions {
  /** `host:port`; port 0 takes one that is free for both, no host takes every address. */
  readonly listenAddress: string;
  readonly respond: Respond;
  readonly onCount?: (count: DnsCount) => void;
  /** For the deadlines of TCP. Default: the machine's. */
  readonly clock?: Clock;
  readonly limits?: Partial<DnsLimits>;
}

export interface DnsServer {
  /** The port that was bound. */
  readonly port: number;
  /** Stops accepting queries, sends pending replies, and resolves when all sockets are closed, within `closeMs`. */
  close(): Promise<void>;
}

/** Rejects with a ListenError. */
export async function startDnsServer(options: DnsServerOptions): Promise<DnsServer> {
  const { respond, onCount = () => {}, clock = systemClock(machine.time) } = options;
  const limits = { ...dnsLimits, ...options.limits };
  const shared = { answer: answerAndCount(respond, onCount), onCount, ...tcpCounts(onCount), limits, clock };
  const { port, close } = await listenUdpAndTcp(options.listenAddress, shared);
  let closing: Promise<unknown> | undefined;
  return {
    port,
    close: async () => {
      closing ??= close();
      await closing;
    },
  };
}

/** Rejects with a ListenError. */
async function listenUdpAndTcp(listenAddress: string, options: TcpOptions) {
  const address = parseListenAddress(listenAddress);
  if (address === undefined) throw listenAddressInvalid('dns', listenAddress);
  try {
    return await openOnAddress(address, (one) => openOnOnePort(one, options));
  } catch (error) {
    throw listenError('dns', address, error);
  }
}

/** TCP first, then UDP on the port that it got. A port that was free for TCP may be taken for UDP: then another is tried. */
async function openOnOnePort(address: ListenAddress, options: TcpOptions) {
  for (let attempt = 1; ; attempt += 1) {
    const tcp = createTcpServer(machine.network, options);
    const { port } = await tcp.listen(address);
    try {
      const udp = await listenUdp({ ...address, port }, options);
      return { port, close: () => Promise.all([udp.close(), tcp.close()]) };
    } catch (error) {
      await tcp.close();
      const another = address.port === 0 && errorCode(error) === 'EADDRINUSE' && attempt < options.limits.freePortAttempts;
      if (!another) throw error;
    }
  }
}

/*
 * UDP with node:dgram, one datagram at a time. Unsent replies are bounded, failed sends are counted, and socket errors
 * never end the process. On a wildcard socket the kernel chooses the source address of replies.
 */

export interface UdpOptions {
  readonly answer: Answer;
  readonly onCount: (count: DnsCount) => void;
  readonly limits: DnsLimits;
}

export interface UdpListener {
  /** Takes no more queries; resolves when the socket is closed. */
  close(): Promise<void>;
}

interface Peer {
  readonly address: string;
  readonly port: number;
}

/** Binds; rejects with the error of the operating system. */
async function listenUdp(address: ListenAddress, options: UdpOptions): Promise<UdpListener> {
  const bothFamilies = address.host === '' || address.host === '::';
  const socket = createSocket(isIPv4(address.host) ? { type: 'udp4' } : { type: 'udp6', ipv6Only: !bothFamilies });
  try {
    socket.bind({ address: address.host === '' ? '::' : address.host, port: address.port, exclusive: true });
    await once(socket, 'listening');
  } catch (error) {
    socket.close();
    throw error;
  }
  socket.on('error', (error) => options.onCount({ kind: 'socket-failed', transport: 'udp', error }));
  socket.on('message', (packet, peer) => reply(socket, packet, peer, options));
  return {
    close: async () => {
      socket.close();
      await once(socket, 'close');
    },
  };
}

function reply(socket: Socket, packet: Buffer, peer: Peer, { answer, onCount, limits }: UdpOptions): void {
  const hindrance = dropReasonFor(peer, socket.getSendQueueSize(), limits);
  if (hindrance !== undefined) {
    onCount({ kind: 'dropped', transport: 'udp', reason: hindrance });
    return;
  }
  const bytes = answer(packet, { address: plainAddress(peer.address), port: peer.port, transport: 'udp' });
  if (bytes === null) return;
  socket.send(bytes, peer.port, peer.address, (error) => {
    if (error) onCount({ kind: 'dropped', transport: 'udp', reason: 'send-failed' });
  });
}

/** Drop reason that does not depend on the query. Sending to port 0 would throw. */
export function dropReasonFor(peer: Peer, unsentBytes: number, limits: DnsLimits): DropReason | undefined {
  if (peer.port === 0) return 'no-source-port';
  return unsentBytes > limits.udpUnsentBytesMax ? 'unsent-replies' : undefined;
}

/* Answers a packet for UDP and TCP: calls the responder, counts the outcome, never throws. */

/** The responder with its variant selector bound. */
export type Respond = (packet: Uint8Array, client: Client) => Outcome;

export function answerAndCount(respond: Respond, onCount: (count: DnsCount) => void): Answer {
  return (packet, client) => {
    const { transport } = client;
    try {
      const outcome = respond(packet, client);
      if (outcome.reply === null) onCount({ kind: 'dropped', transport, reason: outcome.reason });
      else onCount({ kind: 'answered', transport, type: typeLabel(outcome.type), rcode: outcome.rcode });
      return outcome.reply;
    } catch (error) {
      onCount({ kind: 'failed', transport, error });
      onCount({ kind: 'answered', transport, type: 'none', rcode: 'SERVFAIL' });
      return failure(packet);
    }
  };
}

/** SERVFAIL that needs no more of the packet than its id, and is no answer to a response. */
function failure(packet: Uint8Array): Buffer | null {
  const [high = 0, low = 0, flags = 0] = packet;
  if (packet.length < headerBytes || flags >= 0x80) return null;
  const id = (high << 8) | low;
  return encodeReply({ id, opcode: opcodeQuery, recursionDesired: false }, emptyReply('SERVFAIL'), headerBytes);
}

function typeLabel(type: number | undefined): TypeName | 'other' | 'none' {
  return type === undefined ? 'none' : ((Object.keys(types) as TypeName[]).find((name) => types[name] === type) ?? 'other');
}

export type DnsCount =
  | { readonly kind: 'answered'; readonly transport: Transport; readonly type: TypeName | 'other' | 'none'; readonly rcode: Rcode }
  | { readonly kind: 'dropped'; readonly transport: Transport; readonly reason: DropReason }
  /** The responder threw an error; the query got SERVFAIL and is counted as answered too. */
  | { readonly kind: 'failed'; readonly transport: Transport; readonly error: unknown }
  /** A socket reported an error and continues. */
  | { readonly kind: 'socket-failed'; readonly transport: Transport; readonly error: unknown };

/** All counts of one server, with labels from fixed lists, so that clients cannot add any. */
export interface DnsTotals {
  readonly answered: readonly { readonly transport: Transport; readonly type: string; readonly rcode: string; readonly count: number }[];
  readonly dropped: readonly { readonly transport: Transport; readonly reason: DropReason; readonly count: number }[];
  readonly failed: number;
  readonly socketFailed: number;
}

export interface DnsCounter {
  readonly count: (count: DnsCount) => void;
  totals(): DnsTotals;
}

export function createDnsCounter(): DnsCounter {
  type Counted<K extends DnsCount['kind']> = { labels: Omit<Extract<DnsCount, { kind: K }>, 'kind'>; count: number };
  const answered = new Map<string, Counted<'answered'>>();
  const dropped = new Map<string, Counted<'dropped'>>();
  let failed = 0;
  let socketFailed = 0;
  const add = <L>(counts: Map<string, { labels: L; count: number }>, key: string, labels: L) => {
    const entry = counts.get(key) ?? { labels, count: 0 };
    entry.count += 1;
    counts.set(key, entry);
  };
  return {
    count(event) {
      if (event.kind === 'answered') {
        const { transport, type, rcode } = event;
        add(answered, `${transport} ${type} ${rcode}`, { transport, type, rcode });
      } else if (event.kind === 'dropped') {
        const { transport, reason } = event;
        add(dropped, `${transport} ${reason}`, { transport, reason });
      } else if (event.kind === 'failed') failed += 1;
      else socketFailed += 1;
    },
    totals: () => ({
      answered: [...answered.values()].map(({ labels, count }) => ({ ...labels, count })),
      dropped: [...dropped.values()].map(({ labels, count }) => ({ ...labels, count })),
      failed,
      socketFailed,
    }),
  };
}

const tcpCounts = (onCount: (count: DnsCount) => void) => ({
  onDrop: (reason: DropReason) => onCount({ kind: 'dropped', transport: 'tcp', reason }),
  onSocketError: (error: unknown) => onCount({ kind: 'socket-failed', transport: 'tcp', error }),
});
