/** Finds and runs the programs of Kubernetes. The folder of `OPENGSLB_KUBERNETES` precedes those of `PATH`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { delimiter } from 'node:path';
import { missing, pathWithServers } from '../programs.ts';

export const kubernetesPath = [process.env.OPENGSLB_KUBERNETES ?? [], pathWithServers].flat().join(delimiter);

/** For `skip`: false where all programs are there. */
export function programsMissing(...programs: readonly string[]): string | false {
  const absent = programs.find((program) => missing(program, program, kubernetesPath));
  return absent !== undefined && `${absent} is neither on PATH nor in the folder of OPENGSLB_KUBERNETES (conda-forge has it)`;
}

export interface Outcome {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly input?: string | undefined;
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
}

/** Runs a command to its end, without the variables of this process: a proxy or another cluster may be set there. */
export async function attempt(words: readonly string[], { input = '', env, cwd }: RunOptions = {}): Promise<Outcome> {
  const child = spawn('setpriv', ['--pdeathsig=KILL', ...words], { env: { PATH: kubernetesPath, ...env }, cwd });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (text: string) => {
      output[name] += text;
    });
  }
  // A program may exit without reading its input.
  child.stdin.on('error', () => undefined).end(input);
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, ...output };
}

/** Returns standard output, and throws if the command fails. */
export async function run(words: readonly string[], options?: RunOptions): Promise<string> {
  const { code, stdout, stderr } = await attempt(words, options);
  if (code !== 0) throw new Error(`${words.join(' ')} failed with code ${code}: ${stderr}${stdout}`);
  return stdout;
}

export interface Daemon {
  readonly pid: number | undefined;
  /** Throws with the end of its output if it has exited. */
  assertRunning(): void;
  output(): string;
  signal(name: NodeJS.Signals): void;
  kill(): Promise<void>;
}

/** Starts a program that ends with this process at the latest. */
export function startDaemon(words: readonly string[]): Daemon {
  const child = spawn('setpriv', ['--pdeathsig=KILL', ...words], { env: { PATH: kubernetesPath }, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  const collect = (text: string) => {
    output = (output + text).slice(-20_000);
  };
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', collect);
  const hasExited = () => child.exitCode !== null || child.signalCode !== null;
  return {
    pid: child.pid,
    assertRunning() {
      if (hasExited()) throw new Error(`${words.join(' ')} has exited: ${output}`);
    },
    output: () => output,
    signal: (name) => void child.kill(name),
    async kill() {
      if (hasExited()) return;
      const exit = once(child, 'exit');
      child.kill('SIGKILL');
      await exit;
    },
  };
}

export const flags = (values: Readonly<Record<string, string | number | boolean>>): string[] =>
  Object.entries(values).map(([name, value]) => `--${name}=${value}`);
