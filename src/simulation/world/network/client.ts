/** The outgoing connections of a simulated process: TCP, Unix sockets, TLS on top of them, and Node's HTTP client on top of those. */
import http from 'node:http';
import https from 'node:https';
import { isIP, type Socket } from 'node:net';
import { type ConnectionOptions, checkServerIdentity, type PeerCertificate, type TLSSocket } from 'node:tls';
import type { Network } from '../../../platform/host/network.ts';
import type { Destination } from './connections.ts';
import { isAnyAddress, socketError, sourceAddress, translatedSource } from './ports.ts';
import type { ProcessOnNetwork } from './process.ts';
import { SimulatedSocket } from './socket.ts';
import type { Segment } from './station.ts';
import { type Chain, legacyCertificate } from './tls.ts';

interface ConnectOptions {
  readonly host?: string | undefined;
  readonly port?: number | string | undefined;
  readonly path?: string | null | undefined;
  readonly localAddress?: string | undefined;
  readonly allowHalfOpen?: boolean | undefined;
  readonly timeout?: number | undefined;
}

export function simulatedClient(own: ProcessOnNetwork): Pick<Network, 'connect' | 'connectTls' | 'request'> {
  const connectPlain = (options: ConnectOptions) => connect(own, options) as unknown as Socket;
  const connectSecure = (options: ConnectionOptions) => connectTls(own, options) as unknown as TLSSocket;
  // The settings of Node's global agents.
  const shared = { keepAlive: true, timeout: 5_000 };
  const clients = {
    plain: { module: http, global: new http.Agent(shared), createConnection: connectPlain },
    secure: { module: https, global: new https.Agent(shared), createConnection: connectSecure },
  };
  return {
    connect: connectPlain,
    connectTls: connectSecure,
    request(url, options, onResponse) {
      const { module, global, createConnection } = url.protocol === 'https:' ? clients.secure : clients.plain;
      const agent = options.agent === false ? new module.Agent() : ((options.agent ?? global) as http.Agent);
      if (agent.createConnection === module.Agent.prototype.createConnection) Object.assign(agent, { createConnection });
      return module.request(url, { ...options, agent }, onResponse);
    },
  };
}

/** `onConnect` replaces the start of reading and writing. */
function connect(own: ProcessOnNetwork, options: ConnectOptions, onConnect?: (socket: SimulatedSocket) => void): SimulatedSocket {
  const socket = new SimulatedSocket(own, options.allowHalfOpen ?? false);
  const to = destinationOf(own, options);
  const fail = (code: string) => socket.destroy(socketError('connect', code, to && (to.path ?? `${to.address}:${to.port}`)));
  socket.connecting = true;
  if (options.timeout) socket.setTimeout(options.timeout);
  socket.opening = (segment) => {
    if (segment.type === 'failure') return void fail(segment.code);
    socket.connecting = false;
    if (onConnect === undefined) socket.proceed();
    else onConnect(socket);
    socket.emit('connect');
  };
  const address = to && (options.localAddress ?? sourceAddress(own.station, to.address));
  if (to === undefined) own.lifetime.after(1, () => socket.destroy(socketError('getaddrinfo', 'ENOTFOUND', options.host)));
  else if (address === undefined) own.lifetime.after(0, () => fail('ENETUNREACH'));
  else if (isIP(address) !== isIP(to.address)) own.lifetime.after(0, () => fail('EINVAL'));
  else {
    const port = own.station.ports.nextFree();
    if (to.path === undefined)
      Object.assign(socket, { localAddress: address, localPort: port, remoteAddress: to.address, remotePort: to.port });
    const from = { station: own.station, address: translatedSource(own.station, address, to.address), port };
    socket.connection = own.connections.open(own.lifetime, from, to, socket.receive);
  }
  return socket;
}

/** Undefined: the name is unknown. Of its addresses, only the first one with a route is tried. */
function destinationOf({ names, station }: ProcessOnNetwork, { host = 'localhost', port, path }: ConnectOptions): Destination | undefined {
  if (path) return { address: '127.0.0.1', port: 0, path };
  const addresses = names.addressesOf(isAnyAddress(host) ? 'localhost' : host);
  const address = addresses.find((one) => sourceAddress(station, one) !== undefined) ?? addresses[0];
  return address === undefined ? undefined : { address, port: Number(port) };
}

/** A socket that is passed in is used for TLS itself, and returned. */
function connectTls(own: ProcessOnNetwork, options: ConnectionOptions): SimulatedSocket {
  const shakeHands = (socket: SimulatedSocket): SimulatedSocket => {
    socket.opening = (segment) => {
      const error = segment.type === 'certificate' ? verifyServer(own, socket, segment.chain, options) : handshakeError(socket, segment);
      if (error !== undefined) return void socket.destroy(error);
      socket.connection?.send({ type: 'certificate', chain: own.certificates.ofClient(options) });
      socket.proceed();
      socket.emit('secureConnect');
    };
    socket.connection?.send({ type: 'hello' });
    return socket;
  };
  const socket = options.socket instanceof SimulatedSocket ? shakeHands(options.socket) : connect(own, options, shakeHands);
  socket.encrypted = true;
  return socket;
}

/** Returns the error that ends the connection. */
function verifyServer(own: ProcessOnNetwork, socket: SimulatedSocket, chain: Chain, options: ConnectionOptions): Error | undefined {
  const { ca, servername, host = 'localhost', checkServerIdentity: checkName = checkServerIdentity, rejectUnauthorized } = options;
  socket.peerChain = chain;
  const error =
    own.certificates.verify(chain, ca, own.time.wall()) ?? checkName(servername || host, legacyCertificate(chain) as PeerCertificate);
  socket.authorized = error === undefined;
  socket.authorizationError = (error as NodeJS.ErrnoException | undefined)?.code;
  return rejectUnauthorized === false ? undefined : error;
}

function handshakeError(socket: SimulatedSocket, segment: Segment): Error {
  if (segment.type === 'failure') return socketError('read', segment.code);
  const [code, message] =
    segment.type === 'end'
      ? ['ECONNRESET', 'Client network socket disconnected before secure TLS connection was established']
      : [socket.writableLength > 0 ? 'EPROTO' : 'ERR_SSL_WRONG_VERSION_NUMBER', 'SSL routines: wrong version number'];
  return Object.assign(new Error(message), { code });
}
