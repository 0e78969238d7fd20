/**
 * A real Docker Engine for tests, with its own socket and data, and with one image, `busybox`. It needs root. Containers survive a restart of
 * the engine.
 */
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { missing } from './programs.ts';
import { until } from './until.ts';

/** Why tests with an engine are skipped, or false. */
export const engineMissing: string | false =
  (process.getuid?.() !== 0 && 'needs root for a test engine') ||
  missing('dockerd', 'docker.io') ||
  missing('docker', 'docker.io') ||
  missing('busybox', 'busybox-static') ||
  (spawnSync('unshare', ['--mount', '--net', '--propagation', 'private', 'true']).status !== 0 && 'this machine permits no namespaces');

export interface DockerEngine {
  readonly socket: string;
  /** Runs `docker` and returns its output. Rejects if it fails. */
  docker(...words: readonly string[]): Promise<string>;
  /** Stops the engine. Containers continue. */
  stop(): Promise<void>;
  /** Starts it again after `stop`. */
  start(): Promise<void>;
  /** Removes the engine and all containers. */
  remove(): Promise<void>;
}

const run = promisify(execFile);

/**
 * `network`: with `shared`, containers use that of the test (`--network host`), so nodes in the test reach them on loopback. With `own`, the
 * engine can create networks, whose containers reach each other and nothing outside.
 */
export async function startDockerEngine(network: 'shared' | 'own'): Promise<DockerEngine> {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-docker-'));
  const socket = join(folder, 'docker.sock');
  const paths = ['--data-root', join(folder, 'data'), '--exec-root', join(folder, 'run'), '--pidfile', join(folder, 'pid')];
  const noNetwork = ['--bridge=none', '--iptables=false', '--ip6tables=false', '--ip-forward=false', '--ip-masq=false'];
  const words = ['--host', `unix://${socket}`, ...paths, ...noNetwork, '--storage-driver=vfs', '--live-restore', '--log-level=error'];
  let daemon: ChildProcess;

  const docker = async (...command: readonly string[]) => {
    const { stdout } = await run('docker', ['--host', `unix://${socket}`, ...command]);
    return stdout.trim();
  };

  async function start(): Promise<void> {
    let output = '';
    // Its mounts stay out of the machine's list.
    const namespaces = ['--mount', '--propagation', 'private', ...(network === 'own' ? ['--net'] : [])];
    const script = 'ip link set lo up; exec dockerd "$@"';
    const program = ['--pdeathsig=TERM', 'unshare', ...namespaces, 'sh', '-c', script, 'sh', ...words];
    daemon = spawn('setpriv', program, { stdio: ['ignore', 'ignore', 'pipe'] });
    daemon.stderr?.on('data', (bytes: Buffer) => {
      output = (output + bytes).slice(-5_000);
    });
    await until('the engine answers', async () => {
      if (daemon.exitCode !== null) throw new Error(`dockerd does not start: ${output}`);
      return docker('version').then(
        () => true,
        () => undefined,
      );
    });
  }

  async function stop(): Promise<void> {
    if (daemon.exitCode !== null || daemon.signalCode !== null) return;
    const exit = once(daemon, 'exit');
    daemon.kill('SIGTERM');
    await exit;
  }

  async function remove(): Promise<void> {
    if (daemon.exitCode !== null) await start();
    const containers = (await docker('ps', '--all', '--quiet')).split('\n').filter(Boolean);
    if (containers.length > 0) await docker('rm', '--force', ...containers);
    await stop();
    rmSync(folder, { recursive: true, force: true });
  }

  try {
    await start();
    await importBusybox(folder, docker);
  } catch (error) {
    await stop();
    rmSync(folder, { recursive: true, force: true });
    throw error;
  }
  return { socket, docker, stop, start, remove };
}

async function importBusybox(folder: string, docker: DockerEngine['docker']): Promise<void> {
  const root = join(folder, 'busybox');
  for (const name of ['bin', 'tmp']) mkdirSync(join(root, name), { recursive: true });
  const script = 'cp "$(command -v busybox)" "$1/bin/busybox" && chroot "$1" /bin/busybox --install -s /bin && tar -C "$1" -cf "$1.tar" .';
  await run('sh', ['-c', script, 'sh', root]);
  await docker('import', '--change', 'ENV PATH=/bin', `${root}.tar`, 'busybox:latest');
}
