/**
 * The sockets of a host, under the names that Node has for them. The border lies just above TLS, so HTTP and every protocol of the program
 * are the same code on each host.
 */
import type { Socket as DatagramSocket, SocketOptions } from 'node:dgram';
import type { LookupAddress, ResolverOptions } from 'node:dns';
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';
import { createRequire } from 'node:module';
import type { NetConnectOpts, Server, Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { type Resolver, resolverWithFallback } from './resolver-fallback.ts';
import { createSharedLookup, socketLookup } from './shared-lookup.ts';
import { machineTime } from './time.ts';

export interface Network {
  readonly interfaces: typeof networkInterfaces;
  /** Returns the new server of `node:net`, `node:http` or `node:https`, whose `listen` then binds on this host. `listener`: its name. */
  readonly adopt: <Adopted extends Server>(server: Adopted, listener: string) => Adopted;
  /** Lets an adopted server listen on a Unix socket that only this user and root can open. */
  readonly listenPrivately: (server: Server, path: string, onListening: () => void) => void;
  readonly connect: (options: NetConnectOpts) => Socket;
  /** A `secureContext` does not reveal its authorities, so pass `ca` as well. */
  readonly connectTls: (options: ConnectionOptions) => TLSSocket;
  /** A socket that is not connected, for a driver with its own timers and TLS. A host that cannot run one throws `ENETUNREACH`. */
  readonly socketForDriver: () => Socket;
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

const sharedLookup = createSharedLookup(machineTime, (name, options) => dns().lookup(name, options));
const lookup = socketLookup(sharedLookup);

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
  connect: (options) => net().connect({ lookup, ...options }),
  connectTls: (options) => tls().connect({ lookup, ...options }),
  socketForDriver: () => new (net().Socket)(),
  request: (url, options, onResponse) => (url.protocol === 'https:' ? https() : http()).request(url, { lookup, ...options }, onResponse),
  createSocket: (options) => dgram().createSocket(options),
  lookup: sharedLookup,
  createResolver: (options) => resolverWithFallback(() => new (dns().Resolver)(options)),
};
