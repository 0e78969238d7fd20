/**
 * The demo's environment: a temporary folder, three web servers and an overwatch as child processes, and a client in this
 * process. All processes and files are removed at the end, also after a failed start.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Clock } from '../platform/clock.ts';
import { type Child, type ChildEnd, siblingFile, startChild } from './child.ts';
import { type Client, createClient } from './client.ts';
import { type ClientLog, createClientLog } from './client-log.ts';
import { DemoError, throwIfInterrupted } from './demo-error.ts';
import { type OverwatchApi, overwatchApi } from './overwatch-api.ts';
import { freePort } from './ports.ts';
import { configurationText, type DemoServer, overwatchAddress, type Ports, servers, service } from './servers.ts';

export interface EnvironmentOptions {
  /** The absolute path of the `opengslb` program. */
  readonly program: string;
  readonly clock: Clock;
  /** Whether to query DNS without a cache as well. */
  readonly withProbe: boolean;
  readonly signal: AbortSignal;
}

export interface DemoEnvironment {
  readonly folder: string;
  /** The data directory of the overwatch; `opengslb replay` can read it after the stop. */
  readonly dataFolder: string;
  readonly ports: Ports;
  readonly api: OverwatchApi;
  readonly client: Client;
  readonly log: ClientLog;
  /** The process id of this server. */
  pidOf(server: DemoServer): number;
  killServer(server: DemoServer): Promise<void>;
  startServer(server: DemoServer): Promise<void>;
  /** Undefined while the overwatch runs. */
  readonly overwatchEnd: ChildEnd | undefined;
  readonly overwatchEnded: Promise<ChildEnd>;
  /** Resolves after an orderly stop. */
  stopOverwatch(): Promise<void>;
  /** Runs an `opengslb` command and returns its output. */
  run(...args: readonly string[]): Promise<string>;
  close(): Promise<void>;
}

/** Timeout until the overwatch reports all servers as healthy. */
const readyTimeoutMs = 60_000;
const readyPollMs = 50;

export async function openEnvironment({ program, clock, withProbe, signal }: EnvironmentOptions): Promise<DemoEnvironment> {
  const ports = await choosePorts();
  const log = createClientLog();
  const client = createClient({
    service,
    port: ports.web,
    dns: { address: overwatchAddress, port: ports.dns },
    clock,
    log,
    witness: withProbe,
  });
  const api = overwatchApi(`http://${overwatchAddress}:${ports.api}`);
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-demo-'));
  const children = createProcessGroup(folder);
  const close = async () => {
    await client.stop();
    await children.stop();
    await rm(folder, { recursive: true, force: true });
  };
  const webServers = new Map<DemoServer, Child>();
  const startServer = async (server: DemoServer) => {
    const child = children.start([siblingFile('web-server'), server.name, server.address, String(ports.web)]);
    webServers.set(server, child);
    if ((await child.firstMessage) === undefined) throw childFailed(server.name, child);
  };
  try {
    await Promise.all(servers.map(startServer));
    await writeFile(join(folder, 'config.yaml'), configurationText(ports), { mode: 0o600 });
    const overwatch = children.start([program, 'overwatch', '--config', join(folder, 'config.yaml')]);
    await untilReady(api, overwatch, clock, signal);
    return {
      folder,
      dataFolder: join(folder, 'data'),
      ports,
      api,
      client,
      log,
      pidOf: (server) => webServers.get(server)?.pid ?? 0,
      killServer: async (server) => void (await webServers.get(server)?.kill()),
      startServer,
      get overwatchEnd() {
        return overwatch.end;
      },
      overwatchEnded: overwatch.ended,
      async stopOverwatch() {
        const { code } = await overwatch.stop();
        if (code !== 0) throw childFailed('the overwatch', overwatch);
      },
      async run(...args) {
        const child = children.start([program, ...args]);
        const { code } = await child.ended;
        if (code !== 0) throw childFailed(`opengslb ${args.join(' ')}`, child);
        return child.output();
      },
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

export interface ProcessGroup {
  start(program: readonly string[], within?: readonly string[]): Child;
  stop(): Promise<void>;
}

/** Starts child processes in the demo's folder and stops them together. */
export function createProcessGroup(folder: string): ProcessGroup {
  const running = new Set<Child>();
  // Temporary files of the children are in the demo's folder, so that they are removed with it.
  const options = { folder, environment: { ...process.env, TMPDIR: folder } };
  return {
    start(program, within = []) {
      const child = startChild(program, { ...options, within });
      running.add(child);
      void child.ended.then(() => running.delete(child));
      return child;
    },
    async stop() {
      await Promise.all([...running].map((child) => child.stop()));
    },
  };
}

async function choosePorts(): Promise<Ports> {
  const web = await freePort(servers.map(({ address }) => address));
  const dns = await freePort([overwatchAddress]);
  for (;;) {
    const api = await freePort([overwatchAddress]);
    if (api !== dns) return { web, dns, api };
  }
}

async function untilReady(api: OverwatchApi, overwatch: Child, clock: Clock, signal: AbortSignal): Promise<void> {
  const until = clock.now() + readyTimeoutMs;
  for (;;) {
    const statuses = await api.serverStatuses(service);
    if (statuses?.every(({ status }) => status === 'healthy')) return;
    throwIfInterrupted(signal);
    if (overwatch.end !== undefined || clock.now() > until) throw childFailed('the overwatch', overwatch);
    await new Promise<void>((resolve) => void clock.schedule(clock.now() + readyPollMs, resolve));
  }
}

export function childFailed(name: string, child: Child): DemoError {
  const reason =
    child.end === undefined
      ? `was not ready within ${readyTimeoutMs / 1000} s`
      : `ended with ${child.end.signal ?? `code ${child.end.code}`}`;
  const output = `${child.errorOutput()}${child.output().split('\n').slice(-5).join('\n')}`.trim();
  return new DemoError(
    'child-failed',
    `${name} ${reason}`,
    output === '' ? 'the process printed nothing' : `output of the process:\n${output}`,
  );
}
