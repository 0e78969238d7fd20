/** The hosts of the constellation demo, their services, and the place where they run. */
import type { Machine } from '../machines.ts';

export const zone = 'demo.local';
/** Its servers are the reverse proxies, which answer for every service. */
export const wildcard = `*.${zone}`;

export const hostNames = ['host1', 'host2', 'host3'] as const;
export type HostName = (typeof hostNames)[number];

export interface Host extends Machine {
  readonly name: HostName;
}

export interface Service {
  readonly name: string;
  readonly hosts: readonly HostName[];
  /** Its port on these hosts. */
  readonly port: 'app' | 'notes';
}

export const services: readonly Service[] = [
  { name: `app.${zone}`, hosts: hostNames, port: 'app' },
  { name: `notes.${zone}`, hosts: ['host1', 'host3'], port: 'notes' },
];

export const portNames = ['proxy', 'app', 'notes', 'dns', 'api', 'gossip', 'agentGossip', 'traefik'] as const;
/** Equal on all hosts. `proxy`: the reverse proxy. `traefik`: the document that it follows. */
export type HostPorts = Readonly<Record<(typeof portNames)[number], number>>;

/** Where the hosts run. */
export interface Site {
  readonly hosts: readonly Host[];
  readonly ports: HostPorts;
  /** Address of this process, of the lease store and of the nameserver. */
  readonly address: string;
  /** The network of all addresses. */
  readonly network: string;
  /** After this, no packet reaches the host. */
  disconnect(host: Host): Promise<void>;
}
