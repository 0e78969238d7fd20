/**
 * Lets a real server of `node:net`, `node:http` or `node:https` listen in the simulated world. It is never bound: its methods that need the
 * kernel are replaced, and it receives simulated sockets as events. The timeouts of idle sockets apply. Those for a handshake and for a whole
 * request do not, because Node measures them in real time.
 */
import assert from 'node:assert/strict';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo, ListenOptions, Server } from 'node:net';
import { type TlsOptions, Server as TlsServer } from 'node:tls';
import { heldBy } from '../lifetime.ts';
import { familyName, reportedOn, socketError } from './ports.ts';
import type { ProcessOnNetwork } from './process.ts';
import { SimulatedSocket } from './socket.ts';
import type { Listener, Traffic } from './station.ts';

const trafficOf: Readonly<Record<string, Traffic>> = { api: 'api', dns: 'dns', gossip: 'gossip', 'key-sync': 'peers' };

/** Node keeps the options of a server in its fields, also after `setSecureContext`. */
type ServerWithOptions = Server & Pick<TlsOptions, 'allowHalfOpen' | 'ca' | 'cert' | 'rejectUnauthorized' | 'requestCert'>;

/** Node's HTTP adds the response that is being written. */
type HttpSocket = SimulatedSocket & { readonly _httpMessage?: unknown };

interface Binding {
  readonly address: AddressInfo | string;
  readonly release: () => void;
}

export function adoptServer<Adopted extends Server>(own: ProcessOnNetwork, server: Adopted, name: string): Adopted {
  const sockets = new Set<HttpSocket>();
  let binding: Binding | undefined;
  let isClosing = false;

  const listener: Listener = {
    lifetime: own.lifetime,
    accept(connection, local, remote) {
      const socket = new SimulatedSocket(own, (server as ServerWithOptions).allowHalfOpen ?? false);
      socket.connection = connection;
      if (binding === undefined || sockets.size >= server.maxConnections) return socket.resetAndDestroy().receive;
      if (typeof binding.address !== 'string') {
        const bound = binding.address.address;
        const [localAddress, remoteAddress] = [local, remote].map(({ address }) => reportedOn(bound, address));
        Object.assign(socket, { localAddress, localPort: local.port, remoteAddress, remotePort: remote.port });
      }
      sockets.add(socket);
      socket.once('close', () => sockets.delete(socket) && finishClosing());
      if (server instanceof TlsServer) awaitHandshake(own, server, socket);
      server.emit('connection', socket);
      return socket.receive;
    },
  };

  function listen(options: ListenOptions, onListening?: () => void): Adopted {
    assert(typeof options === 'object', 'a simulated server takes its address as options');
    if (own.lifetime.isEnded()) return server;
    const bound = bind(own, options, listener, trafficOf[name]);
    if (!(bound instanceof Error)) binding = bound;
    if (onListening !== undefined) server.once('listening', onListening);
    process.nextTick(() => (bound instanceof Error ? server.emit('error', bound) : server.emit('listening')));
    return server;
  }

  function close(onClosed?: () => void): Adopted {
    if (onClosed !== undefined) server.once('close', onClosed);
    binding?.release();
    binding = undefined;
    isClosing = true;
    closeIdleConnections();
    finishClosing();
    return server;
  }

  function finishClosing(): void {
    if (!isClosing || sockets.size > 0) return;
    isClosing = false;
    process.nextTick(() => server.emit('close'));
  }

  function closeIdleConnections(): void {
    for (const socket of sockets) if (socket.parser && !socket._httpMessage) socket.destroy();
  }

  function closeAllConnections(): void {
    for (const socket of sockets) if (socket.parser !== null) socket.destroy();
  }

  leaveRealTime(own, server);
  Object.defineProperty(server, 'listening', { get: () => binding !== undefined });
  return Object.assign(server, { listen, close, closeIdleConnections, closeAllConnections, address: () => binding?.address ?? null });
}

function bind({ station, lifetime }: ProcessOnNetwork, options: ListenOptions, listener: Listener, traffic?: Traffic): Binding | Error {
  const { ports } = station;
  const { path, host = '::' } = options;
  if (path !== undefined) {
    if (ports.paths.has(path)) return socketError('listen', 'EADDRINUSE', path);
    ports.paths.set(path, listener);
    return { address: path, release: heldBy(lifetime, () => ports.paths.delete(path)) };
  }
  const port = options.port || ports.nextFree();
  const free = ports.tcp.bind(host, port, listener);
  if (typeof free === 'string') return socketError('listen', free, `${host}:${port}`);
  ports.traffic.set(port, traffic);
  return { address: { address: host, port, family: familyName(host) }, release: heldBy(lifetime, free) };
}

/** Removes Node's own listeners that start a real timer or a real handshake, and dates responses by the simulated clock. */
function leaveRealTime({ time }: ProcessOnNetwork, server: Server): void {
  const remove = (event: string, name: string): boolean => {
    const listener = server.listeners(event).find((one) => one.name === name);
    if (listener !== undefined) server.off(event, listener as () => void);
    return listener !== undefined;
  };
  remove('listening', 'setupConnectionsTracking');
  assert(remove('connection', 'tlsConnectionListener') === server instanceof TlsServer, 'no real handshake begins');
  server.prependListener('request', (_request: IncomingMessage, response: ServerResponse) =>
    response.setHeader('Date', new Date(time.wall()).toUTCString()),
  );
}

function awaitHandshake({ certificates, time }: ProcessOnNetwork, server: ServerWithOptions, socket: SimulatedSocket): void {
  socket.encrypted = true;
  socket.opening = (segment) => {
    if (segment.type === 'hello') return socket.connection?.send({ type: 'certificate', chain: certificates.read(server.cert) });
    if (segment.type !== 'certificate') return void socket.destroy();
    if (server.requestCert) socket.peerChain = segment.chain;
    if (server.requestCert && server.rejectUnauthorized && certificates.verify(segment.chain, server.ca, time.wall()))
      return void socket.destroy();
    socket.proceed();
    server.emit('secureConnection', socket);
  };
}
