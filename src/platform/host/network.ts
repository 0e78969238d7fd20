/**
 * The sockets of a host, under the names that Node has for them. The border lies just above TLS, so HTTP and every protocol of the program
 * are the same code on each host.
 */
import type { Socket as DatagramSocket, SocketOptions } from 'node:dgram';
import type { LookupAddress, ResolverOptions } from 'node:dns';
import { once } from 'node:events';
import type { Agent, ClientRequest, IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';
import { createRequire } from 'node:module';
import { isIP, type NetConnectOpts, type Server, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { Duplex } from 'node:stream';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { createDial, type Dial, type DialLimits } from './connect-first.ts';
import { type Resolver, resolverWithFallback } from './resolver-fallback.ts';
import { createSharedLookup } from './shared-lookup.ts';
import { machineTime, timeoutError } from './time.ts';

export interface Network {
  readonly interfaces: typeof networkInterfaces;
  /** Returns the new server of `node:net`, `node:http` or `node:https`, whose `listen` then binds on this host. `listener`: its name. */
  readonly adopt: <Adopted extends Server>(server: Adopted, listener: string) => Adopted;
  /** Lets an adopted server listen on a Unix socket that only this user and root can open. */
  readonly listenPrivately: (server: Server, path: string, onListening: () => void) => void;
  /** Connects to an IP address or a Unix socket. A host name needs `dial`. */
  readonly connect: (options: NetConnectOpts) => Socket;
  /** Resolves to an open TCP connection to a host name or an address (`connect-first.ts`). */
  readonly dial: Dial;
  /** Pass an open `socket`. A `secureContext` does not reveal its authorities, so pass `ca` as well. */
  readonly connectTls: (options: ConnectionOptions) => TLSSocket;
  /** HTTP or HTTPS, as the URL says. An agent with its own `createConnection` must connect through this host. */
  readonly request: (url: URL, options: RequestOptions, onResponse: (response: IncomingMessage) => void) => ClientRequest;
  readonly createSocket: (options: SocketOptions) => DatagramSocket;
  /** All addresses of a host name, as the C library finds them. While it hangs, they are the last ones (`shared-lookup.ts`). */
  readonly lookup: (name: string) => Promise<readonly LookupAddress[]>;
  readonly createResolver: (options?: ResolverOptions) => Resolver;
}

interface Modules {
  dgram: typeof import('node:dgram');
  'dns/promises': typeof import('node:dns/promises');
  http: typeof import('node:http');
  https: typeof import('node:https');
  net: typeof import('node:net');
  tls: typeof import('node:tls');
}

/** Loads a module at its first use: the command line starts faster without TLS. */
function lazily<Name extends keyof Modules>(name: Name): () => Modules[Name] {
  let loaded: Modules[Name] | undefined;
  return () => (loaded ??= createRequire(process.execPath)(`node:${name}`) as Modules[Name]);
}

const dgram = lazily('dgram');
const dns = lazily('dns/promises');
const http = lazily('http');
const https = lazily('https');
const net = lazily('net');
const tls = lazily('tls');

const lookup = createSharedLookup(machineTime, (name) => dns().lookup(name, { all: true }));
const connect = (options: NetConnectOpts): Socket => net().connect(options);
const dial = createDial(machineTime, lookup, connect);

function request(url: URL, options: RequestOptions, onResponse: (response: IncomingMessage) => void): ClientRequest {
  const client = url.protocol === 'https:' ? https() : http();
  const agent = options.agent === false ? new client.Agent() : ((options.agent ?? client.globalAgent) as Agent);
  // An agent that has a proxy from the environment connects to that proxy by itself.
  const isDirect = (agent as { options?: { proxyEnv?: unknown } }).options?.proxyEnv === undefined;
  if (isDirect && agent.createConnection === client.Agent.prototype.createConnection) dialHostNames(agent, url.protocol === 'https:');
  // Node does not pass the signal of a request to its agent, and adds the idle timeout of the agent.
  const dialLimits: DialLimits = { signal: options.signal, timeoutMs: options.timeout };
  return client.request(url, { ...options, agent, dialLimits } as RequestOptions, onResponse);
}

function dialHostNames(agent: Agent, usesTls: boolean): void {
  const own = agent.createConnection.bind(agent);
  agent.createConnection = (
    options: RequestOptions & { dialLimits?: DialLimits },
    done?: (error: Error | null, socket: Duplex) => void,
  ) => {
    const { host, port, socketPath, dialLimits, timeout = 0 } = options;
    if (dialLimits === undefined || socketPath || !host || isIP(host) !== 0) return own(options, done);
    dial({ ...(options as NetConnectOpts), host, port: Number(port) }, dialLimits)
      .then((socket) =>
        usesTls ? afterHandshake((own({ ...options, socket } as RequestOptions) as Socket).setTimeout(timeout), dialLimits) : socket,
      )
      .then((socket) => done?.(null, socket), done as (error: Error) => void);
    return undefined;
  };
}

/**
 * Node fails a request with ECONNRESET if its socket has unread bytes when the request gets it. That would happen during a handshake,
 * whenever the server answers sooner than this thread continues. The session tickets of the server arrive only in a later turn.
 */
async function afterHandshake(socket: Socket, { signal, timeoutMs }: DialLimits): Promise<Socket> {
  const timer = timeoutMs === undefined ? undefined : machineTime.setTimeout(() => socket.destroy(timeoutError()), timeoutMs);
  try {
    await once(socket, 'secureConnect', { signal });
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  } finally {
    machineTime.clear(timer);
  }
}

export const machineNetwork: Network = {
  interfaces: () => networkInterfaces(),
  adopt: (server) => server,
  listenPrivately(server, path, onListening) {
    // The socket must never have a wider mode, not even for a moment. It is created before `listen` returns.
    const before = process.umask(0o177);
    try {
      server.listen(path, onListening);
    } finally {
      process.umask(before);
    }
  },
  connect,
  dial,
  connectTls: (options) => tls().connect(options),
  request,
  createSocket: (options) => dgram().createSocket(options),
  lookup,
  createResolver: (options) => resolverWithFallback(() => new (dns().Resolver)(options)),
};
