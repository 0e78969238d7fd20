/**
 * The machines of the agent demo: three web servers, each with an agent, and the overwatches that the agents report to.
 * The addresses match those of docker-compose.yml, on loopback.
 */
import { randomBytes } from 'node:crypto';
import type { DemoServer } from '../servers.ts';

export const ttlSeconds = 2;

/** A host of the demo: the address of its processes, and how to start them there. */
export interface Machine extends DemoServer {
  /** Command prefix that runs a program on the machine. Empty: this machine. */
  readonly within: readonly string[];
  /** Default: `demo`. */
  readonly region?: string;
}

/** The ports, equal on all machines. */
export interface AgentPorts {
  readonly web: number;
  readonly dns: number;
  /** On loopback of the overwatch's machine. */
  readonly api: number;
  /** UDP and TCP. */
  readonly gossip: number;
  /** Set if the overwatches are peers. They then share a loopback interface, and each has its API on its own address. */
  readonly peers?: number;
}

export interface AgentMachines {
  readonly overwatches: readonly [Machine, ...Machine[]];
  readonly webs: readonly [Machine, Machine, Machine];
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

export const loopbackMachines: AgentMachines = {
  overwatches: [here('overwatch', '127.20.0.10')],
  webs: [here('web1', '127.20.0.21'), here('web2', '127.20.0.22'), here('web3', '127.20.0.23')],
};

export function generateSecrets(): DemoSecrets {
  return { gossipKey: randomBytes(32).toString('base64'), token: randomBytes(24).toString('hex') };
}

export const apiAddressOf = ({ address }: Machine, ports: AgentPorts): string =>
  `${ports.peers === undefined ? '127.0.0.1' : address}:${ports.api}`;
