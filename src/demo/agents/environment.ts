/**
 * The environment of the agent demo: a temporary folder, child processes for overwatches, web servers and agents, and a client
 * in this process. Drains use `opengslb drain` on the host. Everything is removed at the end, also after a failed start.
 */
import { join } from 'node:path';
import { fingerprintOfOverwatch } from '../../cluster/identity/node-identity.ts';
import { machine as realMachine } from '../../platform/host/machine.ts';
import type { Child } from '../child.ts';
import { createDemoClient } from '../client.ts';
import { createClientLog } from '../client-log.ts';
import { DemoError } from '../demo-error.ts';
import type { EnvironmentOptions, ObservedOverwatch } from '../environment.ts';
import { overwatchApi } from '../overwatch-api.ts';
import { freePorts } from '../ports.ts';
import {
  childFailed,
  createFolder,
  createProcessGroup,
  type DemoNode,
  readyTimeoutMs,
  removeFolder,
  stopInOrder,
  untilReady,
} from '../processes.ts';
import { createResolver } from '../resolver.ts';
import { sameMembers } from '../scenario.ts';
import { service } from '../servers.ts';
import { machineAgentText, machineOverwatchText } from './configurations.ts';
import { type AgentMachines, type AgentPorts, apiAddressOf, generateSecrets, type Machine } from './machines.ts';

export interface AgentEnvironmentOptions extends Omit<EnvironmentOptions, 'withProbe'> {
  readonly machines: AgentMachines;
  readonly ports: AgentPorts;
  /** Names of overwatches that rely on agents only. Default: none. */
  readonly withoutHealthChecks?: readonly string[];
  /** Names of machines whose agents report a failed server very late. Default: none. */
  readonly slowAgents?: readonly string[];
  /** Of the client. Default: true. */
  readonly keepAlive?: boolean;
}

/** The client uses the first overwatch. */
export interface AgentEnvironment extends ObservedOverwatch {
  startWeb(machine: Machine): Promise<void>;
  /** Sends SIGKILL to the web server; its agent keeps running. */
  killWeb(machine: Machine): Promise<void>;
  killAgent(machine: Machine): Promise<void>;
  /** Drains the machine with `opengslb drain on`. */
  drain(machine: Machine, reason: string): Promise<void>;
  endDrain(machine: Machine): Promise<void>;
  /** The output of `opengslb agent status --json` on the machine. */
  agentStatus(machine: Machine): Promise<string>;
  /** Starts an `opengslb` command for the API of an overwatch. */
  startCommand(overwatch: Machine, args: readonly string[]): Child;
}

/** The failure threshold of slow agents, at two checks per second. */
const slowFailureThreshold = 60;

/** Free ports on the loopback addresses of all machines. */
export function chooseAgentPorts({ overwatches, webs }: AgentMachines): Promise<AgentPorts> {
  const addresses = [...overwatches, ...webs].map(({ address }) => address);
  return freePorts(['web', 'dns', 'api', 'gossip'], [...addresses, '127.0.0.1']);
}

export async function openAgentEnvironment(options: AgentEnvironmentOptions): Promise<AgentEnvironment> {
  const { program, clock, signal, machines, ports, withoutHealthChecks = [], slowAgents = [], keepAlive = true } = options;
  const [first] = machines.overwatches;
  const secrets = generateSecrets();
  const log = createClientLog();
  const dns = { address: first.address, port: ports.dns };
  const client = createDemoClient({ service, port: ports.web, dns, clock, log, witness: true, keepAlive });
  const folder = await createFolder();
  const children = createProcessGroup(folder);
  const close = async () => {
    await client.stop();
    await children.stop();
    await removeFolder(folder);
  };
  const webs = new Map<Machine, Child>();
  const nodes = new Map<Machine, Child>();
  const startWeb = async (machine: Machine) => void webs.set(machine, await children.startWebServer(machine, [ports.web]));
  const startNode = async (machine: Machine, mode: DemoNode['mode'], text: string) =>
    void nodes.set(machine, await children.startNode(program, { ...machine, mode, file: `${machine.name}.yaml`, text }, signal));
  const startOverwatch = (machine: Machine) => {
    const peers = (ports.peers === undefined ? [] : machines.overwatches).map(({ name, address }) => ({
      url: `https://${address}:${ports.peers}`,
      fingerprint: fingerprintOfOverwatch(realMachine, join(folder, name, 'secrets'), name, clock.now()),
    }));
    const validates = !withoutHealthChecks.includes(machine.name);
    return startNode(machine, 'overwatch', machineOverwatchText(machine, { ...machines, ports, secrets, validates, peers }));
  };
  const startAgent = (machine: Machine) => {
    const slow = slowAgents.includes(machine.name) && { failureThreshold: slowFailureThreshold };
    return startNode(machine, 'agent', machineAgentText(machine, { ...machines, ports, secrets, ...slow }));
  };
  const run = ({ name, within }: Machine, ...args: readonly string[]) =>
    children.run(program, [...args, '--config', join(folder, `${name}.yaml`)], within);
  try {
    await Promise.all([...machines.overwatches.map(startOverwatch), ...machines.webs.map(startWeb)]);
    await Promise.all(machines.webs.map(startAgent));
    for (const machine of machines.overwatches) await untilAnswered(machine, options, nodes);
    const overwatch = nodes.get(first) as Child;
    return {
      api: overwatchApi(`http://${apiAddressOf(first, ports)}`),
      client,
      log,
      close,
      startWeb,
      killWeb: async (machine) => void (await webs.get(machine)?.kill()),
      killAgent: async (machine) => void (await nodes.get(machine)?.kill()),
      drain: async (machine, reason) => void (await run(machine, 'drain', 'on', '--reason', reason)),
      endDrain: async (machine) => void (await run(machine, 'drain', 'off')),
      agentStatus: (machine) => run(machine, 'agent', 'status', '--json'),
      startCommand: (machine, args) => children.start([program, ...args, '--api', `http://${apiAddressOf(machine, ports)}`]),
      dataFolder: join(folder, first.name),
      stopOverwatch: () => stopInOrder(first.name, overwatch),
      get overwatchEnd() {
        return overwatch.end;
      },
      overwatchEnded: overwatch.ended,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Queries an overwatch until its DNS answer contains all web servers. */
function untilAnswered(overwatch: Machine, options: AgentEnvironmentOptions, nodes: ReadonlyMap<Machine, Child>): Promise<void> {
  const { clock, signal, machines, ports } = options;
  const until = performance.now() + readyTimeoutMs;
  const expected = machines.webs.map(({ address }) => address);
  const server = { address: overwatch.address, port: ports.dns };
  const { query } = createResolver({ server, name: service, clock, by: 'witness', onResult: () => {} });
  return untilReady(overwatch.name, nodes.get(overwatch) as Child, signal, async () => {
    const result = await query();
    if (result.kind === 'answer' && sameMembers(result.addresses, expected)) return true;
    for (const [{ name }, child] of nodes) if (child.end !== undefined) throw childFailed(name, child);
    if (performance.now() < until) return false;
    throw notAnswered(overwatch.name, result.kind === 'answer' ? result.addresses : result.error, [...nodes.values()]);
  });
}

function notAnswered(name: string, received: readonly string[] | string, children: readonly Child[]): DemoError {
  const reason = typeof received === 'string' ? received : `DNS answer ${received.join(' ')}`;
  const output = children.map((child) => child.output().trim().split('\n').slice(-3).join('\n')).join('\n');
  const message = `${name} did not answer with all three web servers within ${readyTimeoutMs / 1000} s: ${reason}`;
  return new DemoError('child-failed', message, `last output of the processes:\n${output}`);
}
