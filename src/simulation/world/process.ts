/**
 * A process of the simulated world: it runs as root in /root, with streams, signals and an exit code of its own. It ends when its main
 * function has returned, unless that has started a node: the listeners of a node keep a real process alive too.
 */
import { EventEmitter } from 'node:events';
import { constants } from 'node:os';
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { inspect } from 'node:util';
import type { Io, NodeProcess, Output } from '../../cli/io.ts';
import { createSignals, type Signal, type Signals } from '../../cli/signals.ts';
import type { HostWithLogs } from '../../engine/log/log-storage.ts';
import { machineSystemd } from '../../nodes/install/machine-systemd.ts';
import type { Systemd } from '../../nodes/install/systemd-unit.ts';
import type { NodeHost } from '../../nodes/node-host.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import type { System } from '../../platform/host/system.ts';
import type { Time } from '../../platform/host/time.ts';
import { createLogger } from '../../platform/logger.ts';
import { createLifetime, type Ending, type Lifetime } from './lifetime.ts';
import type { Scheduler } from './scheduler.ts';
import { recordedOutput, withStandardInput } from './standard-streams.ts';

/** What the machine gives to a process. */
export interface MachineParts extends Omit<HostWithLogs, 'env' | 'system' | 'hasThreads' | 'temporaryFolder' | 'removeAtExit'> {
  /** Adds the parts of a node to the host of the process. */
  readonly nodeHost: (host: HostWithLogs) => NodeHost | Promise<NodeHost>;
  /** Default: every call fails. */
  readonly systemctl?: Systemd['systemctl'];
}

export interface ProcessParts {
  readonly scheduler: Scheduler;
  readonly partsFor: (lifetime: Lifetime) => MachineParts;
  readonly env?: NodeJS.ProcessEnv | undefined;
  readonly stdin?: string | Uint8Array | undefined;
}

export interface SimulatedProcess {
  readonly lifetime: Lifetime;
  /** Undefined while it runs. If a signal has ended it, 128 and the number of the signal, as in a shell. */
  readonly exitCode: number | undefined;
  /** The last megabyte of each. */
  readonly stdout: string;
  readonly stderr: string;
  /** Calls the listener with each further line of both outputs. */
  onLine(listener: (line: string) => void): void;
  /** Calls the listener with each message that the process sends to `NOTIFY_SOCKET`. */
  onNotify(listener: (message: string) => void): void;
  /** The signal arrives as the next event of the process. */
  signal(name: Signal): void;
  /** As `kill -9`. */
  kill(): void;
  end(ending: Ending): void;
  /** Holds the process until the returned function is called. */
  pause(): () => void;
}

const homeFolder = '/root';
const killedCode = 128 + constants.signals.SIGKILL;

export function startProcess(parts: ProcessParts, main: (io: Io) => Promise<unknown>): SimulatedProcess {
  const lifetime = createLifetime(parts.scheduler);
  const [stdout, stderr] = [recordedOutput(lifetime), recordedOutput(lifetime)];
  const events = new EventEmitter();
  const input = Buffer.from(parts.stdin ?? '');
  let exitCode: number | undefined;
  let plannedCode: number | undefined;
  let isNode = false;
  lifetime.onEnd(() => {
    exitCode ??= killedCode;
  });

  function exit(code: number = plannedCode ?? 0): void {
    if (lifetime.isEnded()) return;
    events.emit('exit');
    exitCode = code;
    lifetime.end('exit');
  }

  const on: Signals['on'] = (signal, listener) => {
    events.on(signal, listener);
    return () => void events.off(signal, listener);
  };
  const { nodeHost, systemctl = async () => 'systemd is not running', ...ofMachine } = parts.partsFor(lifetime);
  const host: HostWithLogs = {
    ...ofMachine,
    env: { HOME: homeFolder, ...parts.env },
    files: withStandardInput(ofMachine.files, input),
    system: simulatedSystem(ofMachine.time, (message) => lifetime.isEnded() || events.emit('notify', message)),
    temporaryFolder: () => '/tmp',
    removeAtExit: removalAtExit(ofMachine.files, events),
    hasThreads: false,
  };
  const io: Io = {
    ...host,
    stdin: Readable.from([input], { objectMode: false }),
    stdout: stdout.stream,
    stderr: stderr.stream,
    setExitCode(code) {
      plannedCode = code;
    },
    exit,
    signals: createSignals(on, exit),
    invocation: {},
    systemd: { ...machineSystemd, command: ['/usr/bin/node', '/usr/bin/opengslb'], systemctl },
    async nodeHost() {
      isNode = true;
      return nodeHost(host);
    },
    nodeProcess: async () => simulatedNodeProcess(host.time, stdout.stream),
  };

  async function run(): Promise<void> {
    try {
      await main(io);
      // The command line of a node returns only if the start has failed.
      if (!isNode || io.invocation.command !== undefined) exit();
    } catch (error) {
      io.stderr.write(`${inspect(error)}\n`);
      exit(1);
    }
  }
  lifetime.after(0, () => void run());

  return {
    lifetime,
    get exitCode() {
      return exitCode;
    },
    get stdout() {
      return stdout.bytes().toString();
    },
    get stderr() {
      return stderr.bytes().toString();
    },
    onLine(listener) {
      for (const output of [stdout, stderr]) output.onLine(listener);
    },
    onNotify: (listener) => void events.on('notify', listener),
    signal: (name) => void lifetime.after(0, () => events.emit(name) || exit(128 + constants.signals[name])),
    kill: () => lifetime.end('exit'),
    end: lifetime.end,
    pause: lifetime.pause,
  };
}

function simulatedSystem(time: Time, notify: (message: string) => void): System {
  return {
    processId: 1_000,
    userId: () => 0,
    resolve: (...paths) => posix.resolve(homeFolder, ...paths),
    homeFolder: () => homeFolder,
    isTerminal: () => false,
    pipes: new Map(),
    // That of the units.
    openFilesLimit: () => 65_536,
    freeDiskBytes: () => Infinity,
    async connectSupervisor() {
      let isOpen = true;
      return {
        send: (message) => void (isOpen && notify(message)),
        close() {
          isOpen = false;
        },
      };
    },
    monotonicUs: () => BigInt(time.monotonic() * 1_000),
  };
}

function removalAtExit(files: Files, events: EventEmitter): Host['removeAtExit'] {
  const paths = new Set<string>();
  events.on('exit', () => {
    for (const path of paths) files.rmSync(path, { recursive: true, force: true });
  });
  return (path) => {
    paths.add(path);
    return async () => {
      await files.promises.rm(path, { recursive: true, force: true });
      paths.delete(path);
    };
  };
}

function simulatedNodeProcess(time: Time, stdout: Output): NodeProcess {
  return {
    openLog: (settings) => ({ logger: createLogger(settings, time.wall, (line) => stdout.write(line)), lostLines: () => 0 }),
    releaseUnusedMemory: async () => {},
    keepMemorySmall: async () => {},
    saveMemoryWhileSmall: () => async () => {},
    lockCode: () => false,
  };
}
