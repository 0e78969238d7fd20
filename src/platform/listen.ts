/**
 * Listen addresses, `host:port`: parses them, expands wildcards, and starts servers on them. A server that cannot listen
 * gets an error with a remedy and one stable code for each server and cause.
 */

import { once } from 'node:events';
import { isIP, type Server } from 'node:net';
import type { NetworkInterfaceInfo } from 'node:os';
import ipaddr from 'ipaddr.js';
import { CodedError } from '../base/program-error.ts';
import { joinHostPort, splitHostPort } from '../base/values/host-port.ts';
import { limitConnections } from './connection-limit.ts';
import { errorCode } from './error-code.ts';
import type { Network } from './host/network.ts';

export interface ListenAddress {
  /** IP address without brackets; empty: every IPv4 and IPv6 address of the machine. */
  readonly host: string;
  readonly port: number;
}

/** `127.0.0.1:53`, `[::1]:53` or `:53`. Undefined if the host is neither an IP address nor empty. */
export function parseListenAddress(text: string): ListenAddress | undefined {
  // `publishers.traefik.address` accepts IPv6 without brackets as well, such as `::1:8081`.
  const { host, port } = splitHostPort(text.replace(/^([^[]*:.*)(:\d+)$/, '[$1]$2'));
  if (port === undefined || port > 65_535) return undefined;
  if (host !== '' && isIP(host) === 0) return undefined;
  return { host: plainAddress(host), port };
}

/** The IPv4 address in an IPv4-mapped one such as `::ffff:192.0.2.1`, which sockets of both families report. */
export function plainAddress(address: string): string {
  return address.startsWith('::ffff:') && address.includes('.') ? address.slice('::ffff:'.length) : address;
}

/** As it is configured: one listen address, or a list. */
export type ListenSetting = string | readonly string[];

export function listenSettings(setting: ListenSetting): readonly string[] {
  return typeof setting === 'string' ? [setting] : setting;
}

type Interfaces = Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;

/**
 * Expands a wildcard to the addresses of all interfaces. A UDP reply must come from the address that received the query, which
 * the kernel guarantees only with one socket for each address. Addresses that no interface has (the rest of 127.0.0.0/8, a
 * network routed to this machine as local) are not found: configure them explicitly.
 *
 * | host | addresses |
 * |---|---|
 * | `0.0.0.0` | every IPv4 address of this machine |
 * | `::` or empty | every IPv4 and IPv6 address; link-local ones with their interface: `fe80::1%eth0`, except those of containers |
 * | any other | itself |
 *
 * Without duplicates, in the order of the interfaces.
 */
export function listenAddressesOf(network: Network, host: string, interfaces?: Interfaces): readonly string[] {
  const both = host === '' || host === '::';
  if (!both && host !== '0.0.0.0') return [host];
  const addresses = Object.entries(interfaces ?? network.interfaces()).flatMap(([name, entries]) =>
    (entries ?? []).filter(({ family }) => both || family === 'IPv4').map((entry) => addressOf(name, entry)),
  );
  // Each start of a container adds an interface with such an address, which no client uses.
  return [...new Set(addresses)].filter((address) => !internalInterface.test(address.split('%')[1] ?? ''));
}

/** Of containers and virtual machines on this machine: others cannot reach it there. */
export const internalInterface = /^(?:docker|br-|veth|virbr|cni|flannel|cali|lxc|podman)/;
const reachability: readonly (readonly string[])[] = [['unicast'], ['private', 'uniqueLocal', 'carrierGradeNat'], ['loopback']];

/**
 * The listen addresses with each wildcard replaced by the addresses at which others most likely reach this machine: one of each
 * family. Public addresses are preferred to private ones, and loopback is used only if there is nothing else.
 */
export function reachableListenAddresses(network: Network, setting: ListenSetting, interfaces?: Interfaces): readonly string[] {
  const entries = Object.entries(interfaces ?? network.interfaces());
  const external = Object.fromEntries(entries.filter(([name]) => !internalInterface.test(name)));
  return listenSettings(setting).flatMap((text) => {
    const { host, port } = parseListenAddress(text) ?? { host: text, port: 0 };
    const all = listenAddressesOf(network, host, external).filter((address) => !address.includes('%'));
    if (all[0] === host) return [text];
    const ofRange = (ranges: readonly string[]) => all.filter((address) => ranges.includes(ipaddr.parse(address).range()));
    const local = reachability.map(ofRange);
    const candidates = local[0]!.length + local[1]!.length > 0 ? [...local[0]!, ...local[1]!] : local[2]!;
    const chosen = [4, 6].flatMap((family) => candidates.find((address) => isIP(address) === family) ?? []);
    return chosen.map((address) => joinHostPort(address, port));
  });
}

/** The kernel binds a link-local address only with its interface. */
function addressOf(name: string, { address, family, scopeid }: NetworkInterfaceInfo): string {
  return family === 'IPv6' && scopeid !== undefined && scopeid > 0 && isIP(address) === 6 ? `${address}%${name}` : address;
}

/**
 * Listens on the address. Without a host it listens on all IPv6 and IPv4 addresses (`::`), or on all IPv4 addresses
 * if the machine has no IPv6. Rejects as `open` does.
 */
export async function openOnAddress<T>(address: ListenAddress, open: (address: ListenAddress) => Promise<T>): Promise<T> {
  if (address.host !== '') return await open(address);
  try {
    return await open({ ...address, host: '::' });
  } catch (error) {
    if (!['EAFNOSUPPORT', 'EADDRNOTAVAIL'].includes(errorCode(error) ?? '')) throw error;
    return await open({ ...address, host: '0.0.0.0' });
  }
}

/** Resolves when the server listens. Errors of single connections are ignored. Rejects with the error of the operating system. */
function listen(server: Server, address: ListenAddress): Promise<void> {
  return openOnAddress(address, async ({ host, port }) => {
    await once(server.listen({ host, port }), 'listening');
    server.on('error', () => {});
  });
}

/** The protocols that an HTTPS server accepts in a handshake (ALPN). Node's default rejects `curl --http1.0`. */
export const httpProtocols: string[] = ['http/1.1', 'http/1.0'];

export interface HttpListener {
  readonly port: number;
  /** Stops accepting requests, closes open connections, and resolves when everything is closed. */
  close(): Promise<void>;
}

/** Starts an HTTP or HTTPS server on `host:port`, and limits its connections. Port 0 selects a free port. Rejects with a `ListenError`. */
export async function openHttpListener(
  network: Network,
  server: Server,
  listener: 'metrics' | 'key-sync' | 'traefik' | 'status-page',
  listenAddress: string,
  connectionsMax: number,
): Promise<HttpListener> {
  const address = parseListenAddress(listenAddress);
  if (address === undefined) throw listenAddressInvalid(listener, listenAddress);
  const connections = limitConnections(server, connectionsMax);
  try {
    await listen(network.adopt(server, listener), address);
  } catch (error) {
    throw listenError(listener, address, error);
  }
  const bound = server.address();
  return {
    port: typeof bound === 'object' && bound !== null ? bound.port : address.port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        connections.closeAll();
      }),
  };
}

interface ListeningServer {
  readonly name: string;
  /** The setting that contains the listen address. */
  readonly setting: string;
  /** Addresses as they are written there. */
  readonly examples: string;
  /** How to find the process that uses the port. */
  readonly conflict: string;
}

const servers = {
  dns: {
    name: 'DNS',
    setting: 'dns.listen_address',
    examples: '192.0.2.53:53, [2001:db8::53]:53 or :53',
    conflict: 'often systemd-resolved or another nameserver; `ss -lnptu` shows it',
  },
  api: {
    name: 'the API',
    setting: 'api.address',
    examples: '127.0.0.1:8080, [::1]:8080 or :8080',
    conflict: '`ss -lntp` shows it',
  },
  metrics: {
    name: 'the metrics listener',
    setting: 'metrics.address',
    examples: '127.0.0.1:9090, [::1]:9090 or :9090',
    conflict: '`ss -lntp` shows it; Prometheus uses port 9090 by default',
  },
  'key-sync': {
    name: 'the listener for peers',
    setting: 'overwatch.peer_address or overwatch.dnssec.key_sync.listen_address',
    examples: '192.0.2.53:8443, [2001:db8::53]:8443 or :8443',
    conflict: '`ss -lntp` shows it',
  },
  traefik: {
    name: 'the publisher for Traefik',
    setting: 'publishers.traefik.address',
    examples: '127.0.0.1:8081, [::1]:8081 or :8081',
    conflict: '`ss -lntp` shows it',
  },
  'status-page': {
    name: 'the status page',
    setting: 'monitor.status_page.address or overwatch.status_page.address',
    examples: '127.0.0.1:8082, [::1]:8082 or :8082',
    conflict: '`ss -lntp` shows it',
  },
  gossip: {
    name: 'gossip',
    setting: 'gossip.bind_address',
    examples: '0.0.0.0:7946, [::]:7946 or :7946',
    conflict: 'often another agent or overwatch; `ss -lntup` shows it',
  },
} as const satisfies Readonly<Record<string, ListeningServer>>;
export type ListenerName = keyof typeof servers;

type Cause =
  /** The setting is not an address and port. */
  | 'listen-address-invalid'
  /** Another program uses the port. */
  | 'address-in-use'
  /** Ports below 1024 require a capability. */
  | 'address-not-permitted'
  /** No interface of the machine has the address. */
  | 'address-not-available'
  | 'listen-failed';

/** Programs match on the code. */
export type ListenErrorCode = `${ListenerName}-${Cause}`;

export class ListenError extends CodedError<ListenErrorCode> {
  /** Which server it is. */
  readonly listener: ListenerName;
  readonly reason: Cause;
  constructor(listener: ListenerName, reason: Cause, message: string, remedy: string, cause?: unknown) {
    super(`${listener}-${reason}`, message, remedy, cause);
    this.listener = listener;
    this.reason = reason;
  }
}

/** Descriptions of operating system errors, by code. */
const causes: Readonly<Record<string, readonly [reason: Cause, sentence: string, remedy: (server: ListeningServer) => string]>> = {
  EADDRINUSE: [
    'address-in-use',
    'address already in use',
    ({ conflict, setting }) => `stop the other program (${conflict}), or set ${setting} to another address or port`,
  ],
  EACCES: [
    'address-not-permitted',
    'permission denied',
    ({ setting }) => `grant CAP_NET_BIND_SERVICE, or set ${setting} to a port above 1023`,
  ],
  EADDRNOTAVAIL: [
    'address-not-available',
    'address not available on this machine',
    ({ setting }) =>
      `set ${setting} to an address that \`${process.platform === 'win32' ? 'ipconfig' : 'ip address'}\` lists. If the address of this host has changed, run "opengslb config set-address OLD NEW"`,
  ],
};

/** Windows has no privileged ports. It denies a port that another program uses exclusively, or that is reserved. */
function remedyOnWindows(reason: Cause, { setting }: ListeningServer): string | undefined {
  if (reason !== 'address-in-use' && reason !== 'address-not-permitted') return undefined;
  return `stop the program that has or reserves the port (see \`netstat -abno\`), or set ${setting} to another address or port`;
}

/** Converts an operating system error to one with a remedy. */
export function listenError(listener: ListenerName, { host, port }: ListenAddress, error: unknown): ListenError {
  const server = servers[listener];
  const [reason, sentence, remedy] = causes[errorCode(error) ?? ''] ?? ['listen-failed', String(error), () => `check ${server.setting}`];
  return new ListenError(
    listener,
    reason,
    `${server.name} cannot listen on ${joinHostPort(host, port)}: ${sentence}`,
    (process.platform === 'win32' && remedyOnWindows(reason, server)) || remedy(server),
    error,
  );
}

/** The setting is not a valid address and port. */
export function listenAddressInvalid(listener: ListenerName, text: string): ListenError {
  const { name, setting, examples } = servers[listener];
  const remedy = `set ${setting} to an address and a port, such as ${examples}`;
  return new ListenError(listener, 'listen-address-invalid', `${name} cannot listen on "${text}"`, remedy);
}
