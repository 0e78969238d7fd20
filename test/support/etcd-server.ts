/** A real etcd for tests, with one or more members on free ports of 127.0.0.1. It ends with the process that started it. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../e2e/overwatch-process.ts';
import { freezeProcess } from './freeze-process.ts';
import { missing } from './programs.ts';
import { until } from './until.ts';

export const etcdMissing = missing('etcd', 'etcd-server');

export interface EtcdServer {
  readonly url: string;
  /** Starts it again after `kill`, on the same port. */
  start(): Promise<void>;
  kill(): Promise<void>;
  /** Stops it with SIGSTOP: connections stay open, and nothing answers. */
  freeze(): void;
  thaw(): void;
  remove(): Promise<void>;
}

/** `flags`: further ones of etcd. `tlsUrl`: a second address for clients. */
export async function startEtcd(flags: readonly string[] = [], tlsUrl?: string): Promise<EtcdServer> {
  const [server] = await startEtcdCluster(1, flags, tlsUrl);
  return server!;
}

/** Resolves when all members are healthy. Each needs most of the others, so they start together. */
export async function startEtcdCluster(size: number, flags: readonly string[] = [], tlsUrl?: string): Promise<readonly EtcdServer[]> {
  const members: Member[] = [];
  for (let index = 0; index < size; index += 1) {
    const [clients, peers] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`) as [string, string];
    members.push({ name: `test-${index}`, clients, peers });
  }
  const cluster = members.map(({ name, peers }) => `${name}=${peers}`).join(',');
  return await Promise.all(members.map((member) => startMember(member, cluster, flags, tlsUrl)));
}

interface Member {
  readonly name: string;
  /** URL for clients, and for other members. */
  readonly clients: string;
  readonly peers: string;
}

async function startMember(
  { name, clients, peers }: Member,
  cluster: string,
  flags: readonly string[],
  tlsUrl?: string,
): Promise<EtcdServer> {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-etcd-'));
  const options = {
    name,
    'data-dir': join(folder, 'data'),
    'listen-client-urls': tlsUrl === undefined ? clients : `${clients},${tlsUrl}`,
    'advertise-client-urls': clients,
    'listen-peer-urls': peers,
    'initial-advertise-peer-urls': peers,
    'initial-cluster': cluster,
    // The shortest lease lasts for one and a half elections.
    'heartbeat-interval': 50,
    'election-timeout': 500,
    'log-level': 'error',
  };
  let child: ChildProcess;

  async function start(): Promise<void> {
    let output = '';
    const words = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
    child = spawn('setpriv', ['--pdeathsig=KILL', 'etcd', ...words, ...flags], { stdio: ['ignore', 'ignore', 'pipe'] });
    child.stderr!.on('data', (bytes: Buffer) => {
      output = (output + bytes).slice(-10_000);
    });
    await until('etcd is healthy', async () => {
      if (child.exitCode !== null) throw new Error(`etcd does not start: ${output}`);
      const response = await fetch(`${clients}/health`, { signal: AbortSignal.timeout(1_000) }).catch(() => undefined);
      return response?.ok || undefined;
    });
  }

  async function kill(): Promise<void> {
    if (child.exitCode !== null || child.signalCode !== null) return;
    const exit = once(child, 'exit');
    child.kill('SIGKILL');
    await exit;
  }

  await start();
  return {
    url: clients,
    start,
    kill,
    freeze: () => freezeProcess(child),
    thaw: () => void child.kill('SIGCONT'),
    async remove() {
      await kill();
      rmSync(folder, { recursive: true });
    },
  };
}
