/**
 * Clients for each combination of resolver and C library: `client.c`, compiled here, with its own `/etc` that contains the resolver.
 * Requests are stored in the order in which they ended.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Machine } from '../../src/demo/machines.ts';
import { clientHost, type ResolverName, resolverMachines } from './sites.ts';

const compilers = { glibc: ['gcc', '-pthread'], musl: ['musl-gcc', '-static'] } as const;

export interface Request {
  /** The client, such as `unbound, glibc`. */
  readonly client: string;
  readonly name: string;
  /** On the monotonic clock. */
  readonly startedMs: number;
  readonly endedMs: number;
  /** The received page, or the reason of the failure: `ok:server-1a`, `resolve:again`. */
  readonly outcome: string;
  /** The resolved addresses. The first is the one that was used. */
  readonly addresses: readonly string[];
}

export interface Clients {
  readonly names: readonly string[];
  readonly requests: readonly Request[];
  /** Stops them after their last requests. */
  stop(): Promise<void>;
}

export const nowMs = () => Number(process.hrtime.bigint() / 1_000_000n);

/** Compiles one program for each C library, and returns the names of the libraries. */
export async function compileClients(folder: string): Promise<readonly string[]> {
  const source = fileURLToPath(new URL('client.c', import.meta.url));
  for (const [library, [compiler, ...flags]] of Object.entries(compilers))
    await promisify(execFile)(compiler, ['-O2', ...flags, '-o', join(folder, `client-${library}`), source]);
  return Object.keys(compilers);
}

/** `askedAt`: the names for the clients of a resolver. `everyMs`: interval between requests of a client for a name. */
export async function startClients(
  folder: string,
  askedAt: (resolver: ResolverName) => readonly string[],
  seed: number,
  everyMs = 500,
): Promise<Clients> {
  const requests: Request[] = [];
  const running: ChildProcess[] = [];
  const names: string[] = [];
  for (const library of await compileClients(folder)) {
    for (const resolver of Object.values(resolverMachines)) {
      const name = `${resolver.name}, ${library}`;
      const asked = askedAt(resolver.name as ResolverName);
      running.push(
        await startClient(folder, { name, library, host: clientHost, resolver, seed: seed + names.length, everyMs, asked }, requests),
      );
      names.push(name);
    }
  }
  return {
    names,
    requests,
    async stop() {
      for (const child of running) child.kill('SIGTERM');
      await Promise.all(running.map((child) => child.exitCode ?? once(child, 'close')));
    },
  };
}

interface Client {
  readonly name: string;
  readonly library: string;
  readonly host: Machine;
  readonly resolver: Machine;
  /** By default, the file lists only the resolver. */
  readonly resolvConf?: string;
  readonly seed: number;
  readonly everyMs: number;
  readonly asked: readonly string[];
}

/** Starts one of the programs that `compileClients` has compiled in the folder, and adds its requests to the list. */
export async function startClient(folder: string, client: Client, requests: Request[]): Promise<ChildProcess> {
  const { name, library, host, resolver, seed, everyMs, asked } = client;
  const etc = join(folder, `etc-of-${resolver.name}`);
  await mkdir(etc, { recursive: true });
  await writeFile(join(etc, 'resolv.conf'), client.resolvConf ?? `nameserver ${resolver.address}\n`);
  await writeFile(join(etc, 'nsswitch.conf'), 'hosts: files dns\n');
  await writeFile(join(etc, 'hosts'), '127.0.0.1 localhost\n');
  const within = [...host.within, 'unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc && exec "$@"', etc];
  const [command = '', ...words] = [...within, join(folder, `client-${library}`), String(seed), String(everyMs), ...asked];
  const child = spawn(command, words, { stdio: ['ignore', 'pipe', 'inherit'] });
  createInterface({ input: child.stdout }).on('line', (line) => requests.push(requestOf(name, line)));
  return child;
}

function requestOf(client: string, line: string): Request {
  const [started, ended, name = '', outcome = '', addresses = ''] = line.split(' ');
  return { client, name, startedMs: Number(started), endedMs: Number(ended), outcome, addresses: addresses.split(',').filter(Boolean) };
}
