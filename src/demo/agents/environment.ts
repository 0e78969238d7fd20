/**
 * The environment of the agent demo: a temporary folder, child processes for overwatches, web servers and agents, and a client
 * in this process. Drains use `opengslb drain` on the host. Everything is removed at the end, also after a failed start.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Clock } from '../../platform/clock.ts';
import { type Child, type ChildEnd, siblingFile } from '../child.ts';
import { type Client, createClient } from '../client.ts';
import { type ClientLog, createClientLog } from '../client-log.ts';
import { DemoError, throwIfInterrupted } from '../demo-error.ts';
import { childFailed, createProcessGroup } from '../environment.ts';
import { type OverwatchApi, overwatchApi } from '../overwatch-api.ts';
import { freePort } from '../ports.ts';
import { createResolver } from '../resolver.ts';
import { sameMembers } from '../scenario.ts';
import { service } from '../servers.ts';
import { agentText, overwatchText } from './configurations.ts';
import { type AgentMachines, type AgentPorts, generateSecrets, type Machine } from './machines.ts';

export interface AgentEnvironmentOptions {
  /** The absolute path of the `opengslb` program. */
  readonly program: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly machines: AgentMachines;
  readonly ports: AgentPorts;
  /** Names of overwatches that rely on agents only. Default: none. */
  readonly withoutHealthChecks?: readonly string[];
  /** Names of machines whose agents report a failed server very late. Default: none. */
  readonly slowAgents?: readonly string[];
}

export interface AgentEnvironment {
  readonly api: OverwatchApi;
  readonly client: Client;
  readonly log: ClientLog;
  startWeb(machine: Machine): Promise<void>;
  /** Sends SIGKILL to the web server; its agent keeps running. */
  killWeb(machine: Machine): Promise<void>;
  killAgent(machine: Machine): Promise<void>;
  /** Drains the machine with `opengslb drain on`. */
  drain(machine: Machine, reason: string): Promise<void>;
  endDrain(machine: Machine): Promise<void>;
  /** The output of `opengslb agent status --json` on the machine. */
  agentStatus(machine: Machine): Promise<string>;
  /** The data directory of the first overwatch. */
  readonly dataFolder: string;
  /** Resolves after an orderly stop of the first overwatch. */
  stopOverwatch(): Promise<void>;
  /** Undefined while the first overwatch runs. */
  readonly overwatchEnd: ChildEnd | undefined;
  readonly overwatchEnded: Promise<ChildEnd>;
  close(): Promise<void>;
}

/** Timeout until every overwatch answers with all web servers, and the polling interval. */
const readyTimeoutMs = 60_000;
const readyPollMs = 50;
/** The failure threshold of slow agents, at two checks per second. */
const slowFailureThreshold = 60;

/** Free ports on the loopback addresses of all machines. */
export async function chooseAgentPorts({ overwatches, webs }: AgentMachines): Promise<AgentPorts> {
  const all = [...overwatches, ...webs].map(({ address }) => address);
  const taken = new Set<number>();
  const choosePort = async (addresses: readonly string[]): Promise<number> => {
    for (;;) {
      const port = await freePort(addresses);
      if (!taken.has(port)) {
        taken.add(port);
        return port;
      }
    }
  };
  return { web: await choosePort(all), dns: await choosePort(all), api: await choosePort(['127.0.0.1']), gossip: await choosePort(all) };
}

export async function openAgentEnvironment(options: AgentEnvironmentOptions): Promise<AgentEnvironment> {
  const { clock, signal, machines, ports } = options;
  const [first] = machines.overwatches;
  const log = createClientLog();
  const client = createClient({ service, port: ports.web, dns: { address: first.address, port: ports.dns }, clock, log, witness: true });
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-demo-'));
  const processes = createProcesses(options, folder);
  const close = async () => {
    await client.stop();
    await processes.stop();
    await rm(folder, { recursive: true, force: true });
  };
  try {
    await writeConfigurations(options, processes.configurationPath);
    const overwatches = machines.overwatches.map((machine) => [machine.name, processes.startOverwatch(machine)] as const);
    await Promise.all(machines.webs.map(processes.startWeb));
    const waiting = { clock, signal, until: clock.now() + readyTimeoutMs };
    for (const [name, child] of overwatches) await waitUntilServing(name, child, waiting);
    const agents = machines.webs.map(processes.startAgent);
    await waitUntilAnswered(options, [...overwatches.map(([, child]) => child), ...agents], waiting);
    const overwatch = overwatches[0]?.[1] as Child;
    return {
      ...processes,
      client,
      log,
      close,
      dataFolder: join(folder, first.name),
      async stopOverwatch() {
        const { code } = await overwatch.stop();
        if (code !== 0) throw childFailed(first.name, overwatch);
      },
      api: overwatchApi(`http://127.0.0.1:${ports.api}`),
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

/** Starts and stops the processes of each machine. */
function createProcesses({ program, ports }: AgentEnvironmentOptions, folder: string) {
  const children = createProcessGroup(folder);
  const webs = new Map<Machine, Child>();
  const agents = new Map<Machine, Child>();
  const configurationPath = (machine: Machine) => join(folder, `${machine.name}.yaml`);
  const run = async ({ within }: Machine, ...args: readonly string[]) => {
    const child = children.start([program, ...args], within);
    const { code } = await child.ended;
    if (code !== 0) throw childFailed(`opengslb ${args.join(' ')}`, child);
    return child.output();
  };
  return {
    configurationPath,
    run,
    stop: () => children.stop(),
    startOverwatch: (machine: Machine) => children.start([program, 'overwatch', '--config', configurationPath(machine)], machine.within),
    async startWeb(machine: Machine) {
      const child = children.start([siblingFile('web-server'), machine.name, machine.address, String(ports.web)], machine.within);
      webs.set(machine, child);
      if ((await child.firstMessage) === undefined) throw childFailed(machine.name, child);
    },
    killWeb: async (machine: Machine) => void (await webs.get(machine)?.kill()),
    startAgent(machine: Machine) {
      const child = children.start([program, 'agent', '--config', configurationPath(machine)], machine.within);
      agents.set(machine, child);
      return child;
    },
    killAgent: async (machine: Machine) => void (await agents.get(machine)?.kill()),
    drain: async (machine: Machine, reason: string) =>
      void (await run(machine, 'drain', 'on', '--reason', reason, '--config', configurationPath(machine))),
    agentStatus: (machine: Machine) => run(machine, 'agent', 'status', '--json', '--config', configurationPath(machine)),
    endDrain: async (machine: Machine) => void (await run(machine, 'drain', 'off', '--config', configurationPath(machine))),
  };
}

async function writeConfigurations(
  { machines, ports, withoutHealthChecks = [], slowAgents = [] }: AgentEnvironmentOptions,
  configurationPath: (machine: Machine) => string,
): Promise<void> {
  const secrets = generateSecrets();
  const { overwatches, webs } = machines;
  const texts = [
    ...overwatches.map(
      (machine) => [machine, overwatchText(machine, { ports, secrets, validates: !withoutHealthChecks.includes(machine.name) })] as const,
    ),
    ...webs.map((machine) => {
      const failureThreshold = slowAgents.includes(machine.name) ? slowFailureThreshold : undefined;
      return [machine, agentText(machine, { ports, secrets, overwatches, ...(failureThreshold && { failureThreshold }) })] as const;
    }),
  ];
  for (const [machine, text] of texts) await writeFile(configurationPath(machine), text, { mode: 0o600 });
}

interface Waiting {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly until: number;
}

async function waitUntilServing(name: string, child: Child, { clock, signal, until }: Waiting): Promise<void> {
  while (!child.output().includes('"serving"')) {
    throwIfInterrupted(signal);
    if (child.end !== undefined || clock.now() > until) throw childFailed(name, child);
    await new Promise<void>((resolve) => void clock.schedule(clock.now() + readyPollMs, resolve));
  }
}

/** Queries each overwatch until its DNS answer contains all web servers. */
async function waitUntilAnswered(
  { machines, ports }: AgentEnvironmentOptions,
  children: readonly Child[],
  waiting: Waiting,
): Promise<void> {
  const { clock, signal, until } = waiting;
  const expected = machines.webs.map(({ address }) => address);
  for (const { name, address } of machines.overwatches) {
    const { query } = createResolver({ server: { address, port: ports.dns }, name: service, clock, by: 'witness', onResult: () => {} });
    for (;;) {
      const result = await query();
      if (result.kind === 'answer' && sameMembers(result.addresses, expected)) break;
      throwIfInterrupted(signal);
      const ended = children.find((child) => child.end !== undefined);
      if (ended !== undefined) throw childFailed('a process of the demo', ended);
      if (clock.now() > until) throw notAnswered(name, result.kind === 'answer' ? result.addresses : result.error, children);
      await new Promise<void>((resolve) => void clock.schedule(clock.now() + readyPollMs, resolve));
    }
  }
}

function notAnswered(name: string, received: readonly string[] | string, children: readonly Child[]): DemoError {
  const reason = typeof received === 'string' ? received : `DNS answer ${received.join(' ')}`;
  const output = children.map((child) => child.output().trim().split('\n').slice(-3).join('\n')).join('\n');
  const message = `${name} did not answer with all three web servers within ${readyTimeoutMs / 1000} s: ${reason}`;
  return new DemoError('child-failed', message, `last output of the processes:\n${output}`);
}
