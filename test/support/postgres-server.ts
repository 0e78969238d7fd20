/**
 * A real PostgreSQL for tests: a cluster of its own in a temporary folder, on a free port of 127.0.0.1. It can be stopped, frozen,
 * copied to a replica and promoted. It ends with the process that started it, whatever happens.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { machine } from '../../src/platform/host/machine.ts';
import { openPostgres, type Postgres } from '../../src/platform/postgres/postgres.ts';
import { freePort } from '../e2e/overwatch-process.ts';
import { missing } from './programs.ts';
import { until } from './until.ts';

// Debian keeps the programs of each version in a folder that is in no path.
const debianFolder = '/usr/lib/postgresql';
const versions = (() => {
  try {
    return readdirSync(debianFolder).sort((a, b) => Number(b) - Number(a));
  } catch {
    return [];
  }
})();
const path = [...versions.map((version) => join(debianFolder, version, 'bin')), process.env.PATH, '/usr/sbin'].join(':');

export { path as postgresPath };

export const postgresMissing = missing('initdb', 'postgresql', path);

// PostgreSQL refuses to run as root.
const isRoot = process.getuid?.() === 0;
const asUser = isRoot ? ['--reuid=postgres', '--regid=postgres', '--clear-groups'] : [];
const environment = { PATH: path, LC_ALL: 'C.UTF-8', TZ: 'UTC' };

/** Starts a program as the user of PostgreSQL. It ends with this process. */
export function spawnAsPostgres(...command: readonly string[]): ChildProcess {
  return spawn('setpriv', [...asUser, '--pdeathsig=QUIT', ...command], { env: environment, stdio: ['ignore', 'ignore', 'pipe'] });
}

function run(...command: readonly string[]): void {
  execFileSync('setpriv', [...asUser, ...command], { env: environment, stdio: ['ignore', 'ignore', 'pipe'] });
}

export interface PostgresServer {
  readonly port: number;
  /** Of the superuser `postgres`, who needs no password. */
  readonly url: string;
  /** Connections to this URL, which `remove` closes. */
  readonly postgres: Postgres;
  readonly folder: string;
  /** Starts it again after `stop` or `kill`, on the same port. */
  start(): Promise<void>;
  /** Ends it with all connections, as a restart by an administrator does. */
  stop(): Promise<void>;
  /** Ends all of its processes at once, as a crash does. */
  kill(): Promise<void>;
  /** Stops all of its processes with SIGSTOP: connections stay open, and nothing answers. */
  freeze(): void;
  /** Continues them. */
  thaw(): void;
  /** Starts a replica that follows this server. */
  startReplica(): Promise<PostgresServer>;
  /** Makes a replica a primary of its own. */
  promote(): void;
  /** Ends it and deletes its data. */
  remove(): Promise<void>;
}

/** `settings`: lines for postgresql.conf. `parent`: folder of the data, such as a small tmpfs. */
export async function startPostgres(settings: readonly string[] = [], parent = tmpdir()): Promise<PostgresServer> {
  const folder = makeFolder(parent);
  run('initdb', '--pgdata', folder, '--auth=trust', '--username=postgres', '--no-sync', '--encoding=UTF8', '--locale=C');
  return await serve(folder, settings);
}

function makeFolder(parent: string): string {
  const folder = mkdtempSync(join(parent, 'opengslb-postgres-'));
  if (isRoot) execFileSync('chown', ['postgres:postgres', folder]);
  chmodSync(folder, 0o700);
  return folder;
}

async function serve(folder: string, settings: readonly string[]): Promise<PostgresServer> {
  const port = await freePort();
  appendFileSync(
    join(folder, 'postgresql.conf'),
    [
      "listen_addresses = '127.0.0.1'",
      `port = ${port}`,
      // Data survives the end of the processes, and no test cuts the power.
      'fsync = off',
      "unix_socket_directories = ''",
      'shared_buffers = 8MB',
      'autovacuum = off',
      ...settings,
      '',
    ].join('\n'),
  );
  let child: ChildProcess;
  let output = '';

  async function start(): Promise<void> {
    child = spawnAsPostgres('postgres', '-D', folder);
    child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
    output = '';
    await until('PostgreSQL accepts connections', () => {
      if (child.exitCode !== null) throw new Error(`PostgreSQL does not start: ${output}`);
      return /ready to accept (read-only )?connections/.test(output);
    });
  }

  async function end(signal: NodeJS.Signals): Promise<void> {
    if (child.exitCode !== null || child.signalCode !== null) return;
    const exit = once(child, 'exit');
    thaw();
    child.kill(signal);
    await exit;
  }

  const signalAll = (signal: NodeJS.Signals) => {
    for (const pid of [child.pid!, ...childrenOf(child.pid!)]) {
      try {
        process.kill(pid, signal);
      } catch {
        // It ended in between.
      }
    }
  };
  const freeze = () => {
    // First, so that it starts no others.
    child.kill('SIGSTOP');
    signalAll('SIGSTOP');
  };
  const thaw = () => signalAll('SIGCONT');

  await start();
  const url = `postgres://postgres@127.0.0.1:${port}/postgres`;
  const postgres = openPostgres(machine.network, { url, timeoutMs: 10_000, connectionsMax: 2 });
  return {
    port,
    url,
    postgres,
    folder,
    start,
    stop: () => end('SIGINT'),
    kill: () => end('SIGQUIT'),
    freeze,
    thaw,
    async startReplica() {
      const copy = makeFolder(tmpdir());
      run('pg_basebackup', '--pgdata', copy, '--write-recovery-conf', '--checkpoint=fast', '--no-sync', '--dbname', url);
      return await serve(copy, settings);
    },
    promote: () => run('pg_ctl', 'promote', '--pgdata', folder, '--wait'),
    async remove() {
      await postgres.close();
      await end('SIGQUIT');
      rmSync(folder, { recursive: true });
    },
  };
}

export function childrenOf(pid: number): readonly number[] {
  const text = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
  return text === '' ? [] : text.split(' ').map(Number);
}
