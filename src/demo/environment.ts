/**
 * The environment of the demos with three web servers: a temporary folder, child processes for overwatches, web servers and agents, and a client
 * in this process. Drains use `opengslb drain` on the host. Everything is removed at the end, also after a failed start.
 */
import { join } from 'node:path';
import { fingerprintOfOverwatch } from '../cluster/identity/node-identity.ts';
import type { Clock } from '../platform/clock.ts';
import { machine as realMachine } from '../platform/host/machine.ts';
import type { Child, ChildEnd } from './child.ts';
import { type Client, createDemoClient } from './client.ts';
import { type ClientLog, createClientLog } from './client-log.ts';
import { machineAgentText, machineOverwatchText } from './configurations.ts';
import { DemoError } from './demo-error.ts';
import { apiAddressOf, type DemoMachines, type DemoPorts, generateSecrets, type Machine, service } from './machines.ts';
import { type OverwatchApi, overwatchApi } from './overwatch-api.ts';
import { freePorts } from './ports.ts';
import {
  childFailed,
  createFolder,
  createProcessGroup,
  type DemoNode,
  readyTimeoutMs,
  removeFolder,
  stopInOrder,
  untilReady,
} from './processes.ts';
import { createResolver } from './resolver.ts';

export interface EnvironmentOptions {
  /** The absolute path of the `opengslb` program. */
  readonly program: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly machines: DemoMachines;
  /** Default: free ones. */
  readonly ports?: DemoPorts;
  /** Whether the client queries DNS without a cache as well. Default: true. */
  readonly witness?: boolean;
  /** Names of overwatches that rely on agents only. Default: none. */
  readonly withoutHealthChecks?: readonly string[];
  /** Names of machines whose agents report a failed server very late. Default: none. */
  readonly slowAgents?: readonly string[];
  /** Of the client. Default: true. */
  readonly keepAlive?: boolean;
}

/** The client uses the first overwatch. */
export interface DemoEnvironment {
  readonly ports: DemoPorts;
  /** The data directory of the overwatch; `opengslb replay` can read it after the stop. */
  readonly dataFolder: string;
  readonly api: OverwatchApi;
  readonly client: Client;
  readonly log: ClientLog;
  /** Undefined while the overwatch runs. */
  readonly overwatchEnd: ChildEnd | undefined;
  readonly overwatchEnded: Promise<ChildEnd>;
  /** Resolves after an orderly stop. */
  stopOverwatch(): Promise<void>;
  close(): Promise<void>;
  /** The process id of the web server. */
  pidOf(machine: Machine): number;
  startWeb(machine: Machine): Promise<void>;
  /** Sends SIGKILL to the web server; its agent keeps running. */
  killWeb(machine: Machine): Promise<void>;
  killAgent(machine: Machine): Promise<void>;
  /** Drains the machine with `opengslb drain on`. */
  drain(machine: Machine, reason: string): Promise<void>;
  endDrain(machine: Machine): Promise<void>;
  /** The output of `opengslb agent status --json` on the machine. */
  agentStatus(machine: Machine): Promise<string>;
  /** Runs an `opengslb` command and returns its output. */
  run(...args: readonly string[]): Promise<string>;
  /** Starts an `opengslb` command for the API of an overwatch. */
  startCommand(overwatch: Machine, args: readonly string[]): Child;
}

/** The failure threshold of slow agents, at two checks per second. */
const slowFailureThreshold = 60;

/** Free ports on the loopback addresses of all machines. */
function choosePorts({ overwatches, webs }: DemoMachines): Promise<DemoPorts> {
  const addresses = [...overwatches, ...webs].map(({ address }) => address);
  return freePorts(['web', 'dns', 'api', 'gossip'], [...new Set([...addresses, '127.0.0.1'])]);
}

export async function openEnvironment(options: EnvironmentOptions): Promise<DemoEnvironment> {
  const { program, clock, signal, machines, withoutHealthChecks = [], slowAgents = [], witness = true, keepAlive = true } = options;
  const ports = options.ports ?? (await choosePorts(machines));
  const [first] = machines.overwatches;
  const secrets = generateSecrets();
  const log = createClientLog();
  const dns = { address: first.address, port: ports.dns };
  const client = createDemoClient({ service, port: ports.web, dns, clock, log, witness, keepAlive });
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
    if (!machines.withoutAgents) await Promise.all(machines.webs.map(startAgent));
    for (const machine of machines.overwatches) await untilAnswered(machine, { ...options, ports }, nodes);
    const overwatch = nodes.get(first) as Child;
    const api = overwatchApi(`http://${apiAddressOf(first, ports)}`);
    // DNS answers with listed servers also before their first checks.
    if (machines.withoutAgents) await untilReady(first.name, overwatch, signal, () => api.allHealthy(service));
    return {
      ports,
      api,
      client,
      log,
      close,
      pidOf: (machine) => webs.get(machine)?.pid ?? 0,
      startWeb,
      killWeb: async (machine) => void (await webs.get(machine)?.kill()),
      killAgent: async (machine) => void (await nodes.get(machine)?.kill()),
      drain: async (machine, reason) => void (await run(machine, 'drain', 'on', '--reason', reason)),
      endDrain: async (machine) => void (await run(machine, 'drain', 'off')),
      agentStatus: (machine) => run(machine, 'agent', 'status', '--json'),
      run: (...args) => children.run(program, args),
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
function untilAnswered(
  overwatch: Machine,
  options: EnvironmentOptions & { ports: DemoPorts },
  nodes: ReadonlyMap<Machine, Child>,
): Promise<void> {
  const { clock, signal, machines, ports } = options;
  const until = performance.now() + readyTimeoutMs;
  const expected = machines.webs.map(({ address }) => address);
  const server = { address: overwatch.address, port: ports.dns };
  const { query } = createResolver({ server, name: service, clock, by: 'witness', onResult: () => {} });
  return untilReady(overwatch.name, nodes.get(overwatch) as Child, signal, async () => {
    const result = await query();
    if (result.kind === 'answer' && expected.every((address) => result.addresses.includes(address))) return true;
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
