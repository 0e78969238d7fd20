/**
 * Limits the open connections of an HTTP server. At the limit, a new connection closes the longest-idle one, so idle clients
 * cannot lock out others, not even behind the same address. One client gets at most half of the connections. Connections with
 * an active request are closed last.
 *
 * Requests that a client sends without waiting for their responses (HTTP pipelining) are handled one after the other, and too many close
 * the connection. Node would begin all of them at once, and keep each response in memory until the client reads it.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server, Socket } from 'node:net';
import ipaddr from 'ipaddr.js';

interface Connection {
  readonly key: string;
  readonly client: string;
  readonly socket: Socket;
  activeRequests: number;
}

/** Of one connection. No client of ours, and no browser, sends a second request before the response to the first. */
const pendingRequestsMax = 16;

export interface Connections {
  /**
   * Counts a connection as active until it closes, because Node reports no request for a WebSocket. Returns false, and changes nothing,
   * if an earlier response is still being sent: the connection cannot change its protocol then.
   */
  reserveForUpgrade(socket: Socket): boolean;
  /** Node's `closeAllConnections` omits connections in a TLS handshake and upgraded ones, so one of these would delay a stop. */
  closeAll(): void;
}

/** The server must already have its handler of requests. */
export function limitConnections(server: Server, connectionsMax: number): Connections {
  /** Longest idle first. */
  const connections = new Map<string, Connection>();
  /** This set also has a socket whose key a later connection has taken. */
  const sockets = new Set<Socket>();

  function makeRoom(client: string): void {
    const all = [...connections.values()];
    const ofClient = all.filter((open) => open.client === client);
    const isClientAtLimit = ofClient.length >= connectionsMax / 2;
    if (!isClientAtLimit && all.length < connectionsMax) return;
    const among = isClientAtLimit ? ofClient : all;
    const closing = among.find(({ activeRequests }) => activeRequests === 0) ?? among[0];
    if (closing === undefined) return;
    connections.delete(closing.key);
    closing.socket.destroy();
  }

  function countRequest(connection: Connection, change: 1 | -1): void {
    connection.activeRequests += change;
    if (connections.get(connection.key) !== connection) return;
    connections.delete(connection.key);
    connections.set(connection.key, connection);
  }

  server.on('connection', (socket: Socket) => {
    const connection = { key: keyOf(socket), client: clientNetwork(socket.remoteAddress ?? ''), socket, activeRequests: 0 };
    makeRoom(connection.client);
    connections.set(connection.key, connection);
    sockets.add(socket);
    socket.on('close', () => {
      sockets.delete(socket);
      if (connections.get(connection.key) === connection) connections.delete(connection.key);
    });
  });
  const handlers = server.listeners('request');
  server.removeAllListeners('request').on('request', (request: IncomingMessage, response: ServerResponse) => {
    const { socket } = request;
    // The parser continues with the bytes that it has already read.
    if (socket.destroyed) return;
    // A connection that the client has reset has no remote address. A handler would report the request as rejected by its allow list.
    if (socket.remoteAddress === undefined) return void socket.destroy();
    const connection = connections.get(keyOf(socket));
    if (connection !== undefined) {
      if (connection.activeRequests >= pendingRequestsMax) return void socket.destroy();
      countRequest(connection, 1);
      response.on('close', () => countRequest(connection, -1));
    }
    // Node's parser skips what follows an ignored offer of an upgrade in the same packet, so the client must not send further requests.
    if (request.headers.upgrade !== undefined) response.setHeader('connection', 'close');
    const handleRequest = (): void => {
      for (const handle of handlers) handle.call(server, request, response);
    };
    // Node gives a response its socket when the previous response has been sent.
    if (response.socket === null) response.once('socket', () => queueMicrotask(handleRequest));
    else handleRequest();
  });
  return {
    reserveForUpgrade(socket) {
      const connection = connections.get(keyOf(socket));
      if (connection?.activeRequests !== 0) return false;
      countRequest(connection, 1);
      return true;
    },
    closeAll() {
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** With TLS, requests have another socket object than the connection, with the same addresses. */
function keyOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}

/** What limits count as one client: an IPv4 address, or an IPv6 /64, because a host can use all addresses of one. */
export function clientNetwork(address: string): string {
  const bare = address.replace(/%.*$/, '');
  if (!ipaddr.IPv6.isValid(bare)) return address;
  const parsed = ipaddr.process(bare);
  return parsed instanceof ipaddr.IPv6 ? parsed.parts.slice(0, 4).join(':') : parsed.toString();
}
