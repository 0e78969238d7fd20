/**
 * Runs a child process of the demo. An exit guard stops it when the demo ends, and it is ended only by its process id.
 * The end of its standard error is kept for error messages.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import type { Server } from 'node:net';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Timeout of an orderly stop, before the child is killed. */
const stopTimeoutMs = 5_000;
/** Characters of output that are kept; the newest. */
const outputMax = 1 << 20;
const errorOutputMax = 4_096;

export interface ChildEnd {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface Child {
  readonly pid: number;
  /** Undefined while it runs. */
  readonly end: ChildEnd | undefined;
  readonly ended: Promise<ChildEnd>;
  /** The end of its standard output. */
  output(): string;
  /** The end of its standard error. */
  errorOutput(): string;
  /** The first message that it sends; undefined: it ended without one. */
  readonly firstMessage: Promise<unknown>;
  /** Calls the listener with each later message. */
  onMessage(listener: (message: unknown) => void): void;
  /** Sends it a listening socket, which it receives with a message. Also resolves if it has ended. */
  sendServer(server: Server): Promise<void>;
  /** Sends SIGKILL to it and to the programs that it started, which simulates a crash. */
  kill(): Promise<ChildEnd>;
  /** Sends SIGTERM, and SIGKILL after the timeout. */
  stop(timeoutMs?: number): Promise<ChildEnd>;
}

export interface ChildOptions {
  readonly folder: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Command prefix, for example to run it in a network namespace. Default: none. */
  readonly within?: readonly string[];
}

/** A file of this folder, in the language in which this one runs: TypeScript from the sources, JavaScript once built. */
export function siblingFile(name: string): string {
  return fileURLToPath(new URL(`./${name}${extname(import.meta.url)}`, import.meta.url));
}

/** `program` is a script and its arguments, for the Node that runs this. */
export function startChild(program: readonly string[], options: ChildOptions): Child {
  const [file = '', ...args] = [...(options.within ?? []), process.execPath, ...process.execArgv, '--import', exitGuard(), ...program];
  const child = spawn(file, args, {
    cwd: options.folder,
    env: { ...options.environment },
    // A separate process group: Ctrl-C reaches only the demo, which stops its children in order.
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  });
  const output = endOf(child.stdout, outputMax);
  const errorOutput = endOf(child.stderr, errorOutputMax);
  let end: ChildEnd | undefined;
  const ended = new Promise<ChildEnd>((resolve) => {
    child.once('error', () => resolve((end = { code: null, signal: null })));
    child.once('close', (code, signal) => resolve((end = { code, signal })));
  });
  const firstMessage = new Promise<unknown>((resolve) => {
    child.once('message', resolve);
    void ended.then(() => resolve(undefined));
  });
  const kill = () => {
    try {
      if (process.platform === 'win32') child.kill('SIGKILL');
      else process.kill(-(child.pid as number), 'SIGKILL');
    } catch {
      // It ended, or did not start.
    }
  };
  return {
    pid: child.pid ?? 0,
    get end() {
      return end;
    },
    ended,
    firstMessage,
    onMessage: (listener) => void child.on('message', listener),
    sendServer: (server) => new Promise((resolve) => child.send('server', server, () => resolve())),
    output,
    errorOutput,
    kill() {
      kill();
      return ended;
    },
    async stop(timeoutMs = stopTimeoutMs) {
      if (process.platform === 'win32') child.send('SIGTERM', () => {});
      else child.kill('SIGTERM');
      const killer = setTimeout(kill, timeoutMs);
      const result = await ended;
      clearTimeout(killer);
      return result;
    },
  };
}

/** A module that loads the exit guard in the main thread only, because worker threads inherit `--import`. */
function exitGuard(): string {
  const file = new URL(`./exit-guard${extname(import.meta.url)}`, import.meta.url).href;
  const module = `import { isMainThread } from 'node:worker_threads'; if (isMainThread) await import(${JSON.stringify(file)});`;
  return `data:text/javascript,${encodeURIComponent(module)}`;
}

function endOf(stream: ChildProcess['stdout'], charactersMax: number): () => string {
  let text = '';
  stream?.setEncoding('utf8').on('data', (piece: string) => {
    text = (text + piece).slice(-charactersMax);
  });
  return () => text;
}
