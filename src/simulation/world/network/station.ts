/** A machine on the simulated network, with its ports, and what arrives at them. */
import type { Lifetime } from '../lifetime.ts';
import type { Chain } from './tls.ts';

export type Traffic = 'checks' | 'gossip' | 'peers' | 'api' | 'dns';

/** A machine as the network sees it. */
export interface Station {
  readonly name: string;
  /** Its interface has these addresses. */
  readonly addresses: readonly string[];
  /** A NAT gateway translates between this address and the first one of the interface, but not for the machine itself. */
  readonly natAddress?: string | undefined;
  readonly ports: Ports;
  isOn: boolean;
}

/** One end of a path. `station`: undefined if the address belongs to no machine. */
export interface Place {
  readonly station: Station | undefined;
  readonly address: string;
  /** `address:port` of a server. */
  readonly endpoint?: string;
}

export const isLoopbackAddress = (address: string): boolean => address.startsWith('127.') || address === '::1';

export interface Ports {
  readonly tcp: PortTable<Listener>;
  readonly udp: PortTable<Receiver>;
  /** Unix sockets. They have no file, so none is left behind. */
  readonly paths: Map<string, Listener>;
  /** What was last served on a TCP port. It applies to the UDP port too, and stays after the listener has closed. */
  readonly traffic: Map<number, Traffic | undefined>;
  /** A port for a client, or for a listener on port 0. */
  nextFree(): number;
}

export interface PortTable<Owner> {
  /** Returns a function that frees the port, or the code of the error. */
  bind(address: string, port: number, owner: Owner): (() => void) | 'EADDRINUSE' | 'EADDRNOTAVAIL';
  find(address: string, port: number): Owner | undefined;
  isUsed(port: number): boolean;
}

export type Segment =
  | { readonly type: 'open' | 'end' | 'hello' }
  | { readonly type: 'data'; readonly bytes: Buffer }
  | { readonly type: 'certificate'; readonly chain: Chain }
  | { readonly type: 'failure'; readonly code: string };

export interface Endpoint extends Place {
  readonly station: Station;
  readonly port: number;
}

/** A process's end of a connection. */
export interface Connection {
  send(segment: Segment): void;
  close(): void;
}

export type Receive = (segment: Segment) => void;

export interface Listener {
  readonly lifetime: Lifetime;
  /** Called as an event of its process. */
  accept(connection: Connection, local: Endpoint, remote: Endpoint): Receive;
}

export interface Peer {
  readonly address: string;
  readonly port: number;
}

export type Receiver = (bytes: Buffer, from: Peer, delayMs: number) => void;
