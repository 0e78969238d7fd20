/**
 * The demo's environment: a temporary folder, three web servers and an overwatch as child processes, and a client in this
 * process. All processes and files are removed at the end, also after a failed start.
 */
import { join } from 'node:path';
import type { Clock } from '../platform/clock.ts';
import type { Child, ChildEnd } from './child.ts';
import { type Client, createDemoClient } from './client.ts';
import { type ClientLog, createClientLog } from './client-log.ts';
import { configurationText } from './configuration.ts';
import { type OverwatchApi, overwatchApi } from './overwatch-api.ts';
import { freePort, freePorts } from './ports.ts';
import { createFolder, createProcessGroup, removeFolder, stopInOrder, untilReady } from './processes.ts';
import { type DemoServer, overwatchAddress, type Ports, servers, service } from './servers.ts';

export interface EnvironmentOptions {
  /** The absolute path of the `opengslb` program. */
  readonly program: string;
  readonly clock: Clock;
  /** Whether to query DNS without a cache as well. */
  readonly withProbe: boolean;
  readonly signal: AbortSignal;
}

/** One overwatch and its client. */
export interface ObservedOverwatch {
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
}

export interface DemoEnvironment extends ObservedOverwatch {
  readonly folder: string;
  readonly ports: Ports;
  /** The process id of this server. */
  pidOf(server: DemoServer): number;
  killServer(server: DemoServer): Promise<void>;
  startServer(server: DemoServer): Promise<void>;
  /** Runs an `opengslb` command and returns its output. */
  run(...args: readonly string[]): Promise<string>;
}

export async function openEnvironment({ program, clock, withProbe, signal }: EnvironmentOptions): Promise<DemoEnvironment> {
  const web = await freePort(servers.map(({ address }) => address));
  const ports = { web, ...(await freePorts(['dns', 'api'], [overwatchAddress])) };
  const log = createClientLog();
  const dns = { address: overwatchAddress, port: ports.dns };
  const client = createDemoClient({ service, port: web, dns, clock, log, witness: withProbe });
  const api = overwatchApi(`http://${overwatchAddress}:${ports.api}`);
  const folder = await createFolder();
  const children = createProcessGroup(folder);
  const close = async () => {
    await client.stop();
    await children.stop();
    await removeFolder(folder);
  };
  const webServers = new Map<DemoServer, Child>();
  const startServer = async (server: DemoServer) => void webServers.set(server, await children.startWebServer(server, [web]));
  try {
    await Promise.all(servers.map(startServer));
    const name = 'the overwatch';
    const overwatch = await children.startNode(
      program,
      { mode: 'overwatch', name, file: 'config.yaml', text: configurationText(ports) },
      signal,
    );
    await untilReady(name, overwatch, signal, () => api.allHealthy(service));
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
      stopOverwatch: () => stopInOrder(name, overwatch),
      run: (...args) => children.run(program, args),
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}
