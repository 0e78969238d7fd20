/**
 * DNS over TCP (RFC 7766): any number of queries on a connection, answered in order. Limits bound what a client can cost:
 * the server stops reading while replies are unread, closes a connection on which no query was answered for `tcpIdleMs`, and
 * closes the longest-idle one for a new one where all are taken.
 */
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import type { Clock } from '../../platform/clock.ts';
import { clientNetwork } from '../../platform/connection-limit.ts';
import type { Network } from '../../platform/host/network.ts';
import { type ListenAddress, plainAddress } from '../../platform/listen.ts';
import type { Client } from '../authority/responder.ts';
import type { DnsLimits } from '../protocol/limits.ts';
import type { DropReason } from '../protocol/statistics.ts';

/** Returns the reply to a packet and counts it; null: no reply. */
export type Answer = (packet: Uint8Array, client: Client) => Buffer | null;

export interface TcpServer {
  /** Binds one more address; rejects with the error of the operating system. */
  listen(address: ListenAddress): Promise<TcpListener>;
  /** Stops accepting and reading, sends pending replies for up to `closeMs`, then closes all connections. */
  close(): Promise<void>;
}

export interface TcpListener {
  readonly port: number;
  /** Accepts no more connections. Open ones are kept. */
  stop(): void;
}

interface OpenConnection {
  /** An IPv4 address or an IPv6 /64. */
  readonly client: string;
  readonly socket: Socket;
  readonly connection: Connection;
}

/** The limits apply to the connections of all addresses together. */
export function createTcpServer(network: Network, options: TcpOptions): TcpServer {
  const { limits, clock, onDrop } = options;
  const connections = new Map<Socket, OpenConnection>();

  const servers = new Set<Server>();

  const accept = (socket: Socket): void => {
    const client = clientNetwork(socket.remoteAddress ?? '');
    makeRoom(client);
    connections.set(socket, { client, socket, connection: serveConnection(socket, options) });
    socket.on('close', () => connections.delete(socket));
  };
  /** Where a limit is reached, the longest-idle connection that counts for it is closed: of the client, or of all. */
  const makeRoom = (client: string): void => {
    const ofClient = [...connections.values()].filter((open) => open.client === client);
    if (ofClient.length >= limits.tcpConnectionsPerClientMax) closeLongestIdle(ofClient, 'client-connections');
    else if (connections.size >= limits.tcpConnectionsMax) closeLongestIdle([...connections.values()], 'connections');
  };
  const closeLongestIdle = (among: readonly OpenConnection[], reason: DropReason): void => {
    const { socket } = among.reduce((idle, open) => (open.connection.lastAnsweredAt < idle.connection.lastAnsweredAt ? open : idle));
    connections.delete(socket);
    socket.destroy();
    onDrop(reason);
  };

  return {
    async listen(address) {
      const server = network.adopt(createServer({ noDelay: true }, accept), 'dns');
      await listen(server, address);
      server.on('error', options.onSocketError);
      servers.add(server);
      server.on('close', () => servers.delete(server));
      return { port: portOf(server), stop: () => void server.close() };
    },
    async close() {
      const closed = Promise.all(Array.from(servers, (server) => once(server, 'close')));
      for (const server of servers) server.close();
      for (const { connection } of connections.values()) connection.finish();
      const cancelTimeout = clock.schedule(clock.now() + limits.closeMs, () => {
        for (const socket of connections.keys()) socket.destroy();
      });
      await closed;
      cancelTimeout();
    },
  };
}

async function listen(server: Server, address: ListenAddress): Promise<void> {
  const every = address.host === '';
  server.listen({ host: every ? '::' : address.host, port: address.port, ipv6Only: !every && address.host !== '::', exclusive: true });
  await once(server, 'listening');
}

function portOf(server: Server): number {
  const bound = server.address();
  return typeof bound === 'object' && bound !== null ? bound.port : 0;
}

/*
 * One connection. It holds at most one chunk of unread queries and a bounded number of unsent replies. While those wait,
 * or other connections have their turn, the socket is not read.
 */

const lengthBytes = 2;

export interface TcpOptions {
  /** A promised reply is sent after those of later queries (RFC 7766 section 6.2.1.1). It must not reject. */
  readonly answer: (...query: Parameters<Answer>) => ReturnType<Answer> | Promise<Buffer>;
  readonly onDrop: (reason: DropReason) => void;
  /** A listener reported an error, and continues. */
  readonly onSocketError: (error: Error) => void;
  readonly limits: DnsLimits;
  readonly clock: Clock;
}

export interface Connection {
  /** When it was opened, before the first response. */
  readonly lastAnsweredAt: number;
  /** Stops reading, and closes after pending replies are sent. */
  finish(): void;
}

export function serveConnection(socket: Socket, { answer, onDrop, limits, clock }: TcpOptions): Connection {
  const client: Client = { address: plainAddress(socket.remoteAddress ?? ''), port: socket.remotePort ?? 0, transport: 'tcp' };
  let unread: Buffer = Buffer.alloc(0);
  let isWaitingForTurn = false;
  let finishing = false;
  let lastAnsweredAt = clock.now();
  /** Replies of this turn, and their bytes including length fields. */
  let replies: Buffer[] = [];
  let replyBytes = 0;
  /** Replies that are promised. A client that waits for one is not idle. */
  let promised = 0;
  let cancelIdle = () => {};

  const closeWithDrop = (reason: 'oversized' | 'slow' | 'unfinished') => {
    if (socket.destroyed) return;
    send();
    onDrop(reason);
    socket.destroy();
  };
  const finish = () => {
    if (finishing) return;
    finishing = true;
    socket.pause();
    socket.end(() => socket.destroy());
  };
  /** Fires once per idle period, not once per query. */
  const watchIdle = () => {
    const until = lastAnsweredAt + limits.tcpIdleMs;
    if (clock.now() < until) cancelIdle = clock.schedule(until, watchIdle);
    else if (unread.length > 0 || socket.writableLength > 0) closeWithDrop('slow');
    else if (promised > 0) cancelIdle = clock.schedule(clock.now() + limits.tcpIdleMs, watchIdle);
    else finish();
  };
  const onBytes = (bytes: Buffer) => {
    unread = unread.length === 0 ? bytes : Buffer.concat([unread, bytes]);
    answerUnread();
  };

  const send = () => {
    if (replies.length === 0) return;
    lastAnsweredAt = clock.now();
    socket.write(framed(replies, replyBytes));
    replies = [];
    replyBytes = 0;
  };
  const sendPromised = (reply: Buffer) => {
    promised -= 1;
    if (socket.writable) socket.write(framed([reply], lengthBytes + reply.length));
  };
  /** Answers complete queries up to the limits of the peer and the turn; continues on `drain` or in the next turn. */
  const answerUnread = () => {
    answerComplete();
    send();
  };
  const answerComplete = () => {
    for (let answered = 0; !finishing && !socket.destroyed; answered += 1) {
      if (unread.length < lengthBytes) break;
      const end = lengthBytes + unread.readUInt16BE(0);
      if (end - lengthBytes > limits.queryBytesMax) return closeWithDrop('oversized');
      if (unread.length < end) break;
      // With a pending `drain` event, processing continues there.
      if (socket.writableNeedDrain && socket.writableLength > limits.tcpUnsentBytesMax) return void socket.pause();
      if (answered === limits.tcpQueriesPerTurn) return yieldTurn();
      const query = unread.subarray(lengthBytes, end);
      unread = unread.subarray(end);
      const reply = answer(query, client);
      if (reply === null) continue;
      if (reply instanceof Promise) {
        promised += 1;
        void reply.then(sendPromised);
        continue;
      }
      replies.push(reply);
      replyBytes += lengthBytes + reply.length;
      if (replyBytes >= limits.tcpWriteBytes) send();
    }
    if (!finishing && !socket.destroyed) socket.resume();
  };
  const yieldTurn = () => {
    socket.pause();
    if (isWaitingForTurn) return;
    isWaitingForTurn = true;
    setImmediate(() => {
      isWaitingForTurn = false;
      answerUnread();
    });
  };

  socket.on('data', onBytes);
  socket.on('drain', answerUnread);
  // All earlier data has been processed, so remaining bytes are an incomplete query.
  socket.on('end', () => {
    if (unread.length > 0) closeWithDrop('unfinished');
  });
  socket.on('error', () => onDrop('connection-failed'));
  socket.on('close', () => cancelIdle());
  watchIdle();
  return {
    finish,
    get lastAnsweredAt() {
      return lastAnsweredAt;
    },
  };
}

/** Joins replies and their length fields into one write (RFC 7766 section 8). */
function framed(replies: readonly Buffer[], bytes: number): Buffer {
  const stream = Buffer.allocUnsafe(bytes);
  let at = 0;
  for (const reply of replies) {
    at = stream.writeUInt16BE(reply.length, at);
    stream.set(reply, at);
    at += reply.length;
  }
  return stream;
}
