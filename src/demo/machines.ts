/** The machines of the demos with three web servers. They have addresses on loopback. */

import { randomBytes } from 'node:crypto';

export const service = 'app.demo.local';
export const ttlSeconds = 2;

/** A host of a demo: the address of its processes, and how to start them there. */
export interface Machine {
  readonly name: string;
  readonly address: string;
  /** Command prefix that runs a program on the machine. Empty: this machine. */
  readonly within: readonly string[];
  /** Default: `demo`. */
  readonly region?: string;
}

/** The ports, equal on all machines. */
export interface DemoPorts {
  readonly web: number;
  readonly dns: number;
  /** On loopback of the overwatch's machine. */
  readonly api: number;
  /** UDP and TCP. */
  readonly gossip: number;
  /** Set if the overwatches are peers. They then share a loopback interface, and each has its API on its own address. */
  readonly peers?: number;
}

export interface DemoMachines {
  readonly overwatches: readonly [Machine, ...Machine[]];
  readonly webs: readonly [Machine, Machine, Machine];
  /** Set if the configuration lists the web servers. Otherwise each has an agent, which registers it. */
  readonly withoutAgents?: true;
  /** Names that the web servers serve beside that of the client. Default: none. */
  readonly otherServices?: readonly string[];
  /** Default: one region `demo`. */
  readonly regions?: readonly { readonly name: string; readonly capacity: string }[];
}

/** The gossip key and the service token. */
export interface DemoSecrets {
  readonly gossipKey: string;
  readonly token: string;
}

const here = (name: string, address: string): Machine => ({ name, address, within: [] });

/** The servers of the first demo. */
export const servers = [here('web1', '127.0.0.21'), here('web2', '127.0.0.22'), here('web3', '127.0.0.23')] as const;
export const listedMachines: DemoMachines = { overwatches: [here('overwatch-1', '127.0.0.1')], webs: servers, withoutAgents: true };

/** Those of the agent demo. The addresses end like those of docker-compose.yml. */
export const loopbackMachines: DemoMachines = {
  overwatches: [here('overwatch', '127.20.0.10')],
  webs: [here('web1', '127.20.0.21'), here('web2', '127.20.0.22'), here('web3', '127.20.0.23')],
};

export function generateSecrets(): DemoSecrets {
  return { gossipKey: randomBytes(32).toString('base64'), token: randomBytes(24).toString('hex') };
}

export const apiAddressOf = ({ address }: Machine, ports: DemoPorts): string =>
  `${ports.peers === undefined ? '127.0.0.1' : address}:${ports.api}`;
