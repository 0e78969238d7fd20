/**
 * Hosts with a Docker Engine each: a network namespace of `network-namespaces.ts`, with its own processes, mounts and host name. The kernel
 * ends all processes of a host at once, as a power failure does.
 */
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import type { Machine } from '../../src/demo/machines.ts';
import { until } from '../support/until.ts';

const run = promisify(execFile);
const groupPrefix = 'opengslb-test-';

/** conda-forge has Traefik and Compose, so both can be in the folder of `OPENGSLB_TRAEFIK`. */
const path = [process.env.OPENGSLB_TRAEFIK ?? [], process.env.PATH ?? []].flat().join(delimiter);
export const findProgram = (program: string) => spawnSync('which', [program], { encoding: 'utf8', env: { PATH: path } }).stdout.trim();
const compose = findProgram('docker-compose');
const isCompose2 = compose !== '' && !spawnSync(compose, ['version', '--short'], { encoding: 'utf8' }).stdout.startsWith('1.');
export const composeMissing =
  !isCompose2 && 'docker-compose 2 is neither on PATH nor in the folder of OPENGSLB_TRAEFIK (conda-forge has it)';

/** Makes the folder a `DOCKER_CONFIG` with the plugin Compose, and returns it. */
export function withCompose(folder: string): string {
  mkdirSync(join(folder, 'cli-plugins'), { recursive: true });
  symlinkSync(compose, join(folder, 'cli-plugins/docker-compose'));
  return folder;
}

/** Control groups remain when the processes of a host were killed. Those in use cannot be removed. */
export function removeControlGroups(): void {
  spawnSync('find', ['/sys/fs/cgroup', '-depth', '-type', 'd', '-path', `*/${groupPrefix}*`, '-exec', 'rmdir', '{}', ';']);
}

export interface DockerHost {
  readonly name: string;
  /** Runs a line in a shell on the host, in its folder, and returns the output. Rejects if it fails. */
  type(line: string, limitMs?: number): Promise<string>;
  /** A power failure. */
  kill(): Promise<void>;
}

/** Its own /run, so that each host has the socket of its engine at the usual place. */
const boot = 'mount -t tmpfs none /run && hostname "$0" && exec dockerd "$@"';

/** `folder`: the working directory of its commands, and the data of its engine. `environment`: variables of its commands. */
export async function startDockerHost(
  { name, within }: Pick<Machine, 'name' | 'within'>,
  folder: string,
  environment: Readonly<Record<string, string>>,
): Promise<DockerHost> {
  mkdirSync(folder, { recursive: true });
  const data = `${folder}-docker`;
  const options = ['--data-root', data, '--ip6tables=false', '--log-level=error', `--cgroup-parent=${groupPrefix}${name}`];
  const namespaces = ['unshare', '--mount', '--uts', '--pid', '--fork', '--mount-proc', '--kill-child'];
  const [command = '', ...words] = [...within, ...namespaces, 'sh', '-c', boot, name, ...options];
  let output = '';
  const child: ChildProcess = spawn(command, words, { stdio: ['ignore', 'ignore', 'pipe'] });
  child.stderr?.on('data', (bytes: Buffer) => {
    output = (output + bytes).slice(-5_000);
  });
  const first = await until(`${name} runs`, () => {
    if (child.exitCode !== null) throw new Error(`${name} does not start: ${output}`);
    const text = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim();
    return text === '' ? undefined : text;
  });
  const inside = ['--target', first, '--mount', '--uts', '--net', '--pid', `--wd=${folder}`];

  async function type(line: string, limitMs = 60_000): Promise<string> {
    const { stdout } = await run('nsenter', [...inside, 'sh', '-ec', line], {
      env: { ...process.env, ...environment },
      timeout: limitMs,
      killSignal: 'SIGKILL',
    });
    return stdout.trim();
  }

  await until(`the engine of ${name} answers`, async () => {
    if (child.exitCode !== null) throw new Error(`dockerd of ${name} does not start: ${output}`);
    return type('docker version').then(
      () => true,
      () => undefined,
    );
  });
  return {
    name,
    type,
    async kill() {
      if (child.exitCode !== null || child.signalCode !== null) return;
      const exit = once(child, 'exit');
      process.kill(Number(first), 'SIGKILL');
      await exit;
    },
  };
}

export interface TestImage {
  readonly name: string;
  /** Command in its path. */
  readonly program: string;
  /** What it does, in a shell. */
  readonly script: string;
  /** Instructions of a Dockerfile. */
  readonly settings?: readonly string[];
  /** Whether it contains a shell of its own. Others need `/usr` of this machine. */
  readonly hasShell?: boolean;
}

/** Prepares images, and returns the commands that import them on a host. */
export async function makeImages(folder: string, images: readonly TestImage[]): Promise<string> {
  const commands = images.map(async ({ name, program, script, settings = [], hasShell = false }, index) => {
    const root = join(folder, `image-${index}`);
    for (const path of ['entry', 'usr/bin', 'sbin', 'tmp', 'etc', 'var/lib']) mkdirSync(join(root, path), { recursive: true });
    writeFileSync(join(root, 'etc/passwd'), 'root:x:0:0::/:/bin/sh\nnode:x:1000:1000::/:/bin/sh\n');
    writeFileSync(join(root, 'entry', program), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const links = 'for name in bin lib lib64; do ln -s "usr/$name" "$0/$name"; done';
    const shell = 'cp "$(command -v busybox)" "$0/usr/bin/busybox" && chroot "$0" /usr/bin/busybox --install -s /usr/bin';
    await run('sh', ['-ec', `${links}\n${hasShell ? shell : ''}\ntar -C "$0" -cf "$0.tar" .`, root]);
    const changes = ['ENV PATH=/entry:/usr/bin:/usr/sbin', ...settings].map((change) => `--change '${change}'`);
    return `docker import ${changes.join(' ')} ${root}.tar ${name}`;
  });
  return (await Promise.all(commands)).join('\n');
}
