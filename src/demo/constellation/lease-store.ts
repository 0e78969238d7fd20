/**
 * The lease store of the demo: a server that is installed on this machine, with new data in the demo's folder. It stands for the one that
 * all hosts share, and none of the hosts runs it.
 */
import { spawnSync } from 'node:child_process';
import { appendFileSync, readdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { DemoError } from '../demo-error.ts';
import { freePort } from '../ports.ts';
import { childFailed, type ProcessGroup, untilReady } from '../processes.ts';
import { findProgram, startProgram } from './other-program.ts';

export interface LeaseStoreServer {
  readonly name: 'etcd' | 'PostgreSQL';
  /** The section of a node's configuration. */
  readonly settings: object;
}

export interface ServerOptions {
  readonly children: ProcessGroup;
  readonly folder: string;
  /** Where it listens. */
  readonly address: string;
  /** For its administrator. */
  readonly password: string;
  readonly signal: AbortSignal;
}

/** Starts a server that is not running yet. */
export type StartServer = (options: ServerOptions) => Promise<LeaseStoreServer>;

/** Prefers etcd, which starts faster. Throws if neither is installed. */
export function findLeaseStore(find = findProgram): StartServer {
  const etcd = find('etcd');
  if (etcd !== undefined) return (options) => startEtcd(etcd, options);
  const folders = postgresFolders();
  const [initdb, postgres] = [find('initdb', folders), find('postgres', folders)];
  if (initdb !== undefined && postgres !== undefined) return (options) => startPostgres(initdb, postgres, options);
  throw new DemoError(
    'lease-store-missing',
    'the demo needs etcd or PostgreSQL to elect a leader, and neither is installed',
    'install one of them, for example with "apt install etcd-server", "apt install postgresql" or "brew install etcd"',
  );
}

async function startEtcd(file: string, { children, folder, address, signal }: ServerOptions): Promise<LeaseStoreServer> {
  const [clients, peers] = [await freePort([address]), await freePort([address])].map((port) => `http://${address}:${port}`);
  const settings = {
    name: 'demo',
    'data-dir': join(folder, 'etcd'),
    'listen-client-urls': clients,
    'advertise-client-urls': clients,
    'listen-peer-urls': peers,
    'initial-advertise-peer-urls': peers,
    'initial-cluster': `demo=${peers}`,
    // The shortest lease lasts for one and a half elections.
    'heartbeat-interval': 50,
    'election-timeout': 500,
    'log-level': 'error',
  };
  const args = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
  const child = startProgram(children, { file, args, stopSignal: 'SIGKILL' });
  await untilReady('etcd', child, signal, async () => {
    const response = await fetch(`${clients}/health`, { signal: AbortSignal.timeout(1_000) }).catch(() => undefined);
    return response?.ok === true;
  });
  return { name: 'etcd', settings: { etcd: { endpoints: [clients] } } };
}

/** Debian installs each version in a folder of its own. */
function postgresFolders(): readonly string[] {
  const parent = '/usr/lib/postgresql';
  try {
    const versions = readdirSync(parent).sort((one, other) => Number(other) - Number(one));
    return versions.map((version) => join(parent, version, 'bin'));
  } catch {
    return [];
  }
}

async function startPostgres(
  initdb: string,
  postgres: string,
  { children, folder, address, password, signal }: ServerOptions,
): Promise<LeaseStoreServer> {
  const within = asOrdinaryUser();
  const [data, passwordFile] = [join(folder, 'postgresql'), join(folder, 'postgresql-password')];
  const start = (...command: readonly [string, ...string[]]) => {
    const [file, ...args] = [...within, ...command] as [string, ...string[]];
    return startProgram(children, { file, args, stopSignal: 'SIGQUIT' });
  };
  writeFileSync(passwordFile, password, { mode: 0o600 });
  const settings = ['--username=postgres', `--pwfile=${passwordFile}`, '--auth=scram-sha-256', '--no-sync', '--locale=C'];
  const creating = start(initdb, '--pgdata', data, ...settings);
  if ((await creating.ended).code !== 0) throw childFailed('initdb', creating);
  appendFileSync(join(data, 'pg_hba.conf'), 'host all all samenet scram-sha-256\n');
  const port = await freePort([address]);
  const options = { listen_addresses: address, port, unix_socket_directories: '', fsync: 'off', shared_buffers: '8MB' };
  const child = start(postgres, '-D', data, ...Object.entries(options).flatMap(([name, value]) => ['-c', `${name}=${value}`]));
  await untilReady('PostgreSQL', child, signal, () => accepts(address, port));
  return { name: 'PostgreSQL', settings: { postgres: { url: `postgres://postgres:${password}@${address}:${port}/postgres` } } };
}

/**
 * Command prefix that makes PostgreSQL run for root, which it rejects. In a new user namespace the process has no privileges, and still owns
 * its files. Throws if this machine permits none.
 */
function asOrdinaryUser(): readonly string[] {
  const within = ['unshare', '--user'] as const;
  if (process.getuid?.() !== 0) return [];
  if (spawnSync(within[0], [within[1], 'true']).status === 0) return within;
  throw new DemoError('lease-store-missing', 'PostgreSQL does not run as root', 'run the demo as another user, or install etcd');
}

function accepts(address: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, address);
    const settle = (isOpen: boolean) => {
      socket.destroy();
      resolve(isOpen);
    };
    socket.once('connect', () => settle(true));
    socket.once('error', () => settle(false));
  });
}
