/** The host of a command line: that of every program, and the streams, the signals and the end of its process. */
import type { Readable, Writable } from 'node:stream';
import type { HostWithLogs } from '../engine/log/log-storage.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import type { Systemd } from '../nodes/install/systemd-unit.ts';
import type { NodeHost } from '../nodes/node-host.ts';
import type { Windows } from '../nodes/service/installation.ts';
import type { NodeSize } from '../platform/host/save-memory.ts';
import type { NodeLog } from '../platform/logger.ts';
import type { ClientSettings } from './contexts/client-settings.ts';
import type { Signals } from './signals.ts';

export interface Input extends Readable {
  readonly isTTY?: boolean;
}

export interface Output extends Writable {
  readonly isTTY?: boolean;
  readonly columns?: number;
}

/** What the one command of a process remembers while it runs. */
export interface Invocation {
  /** Such as `servers list`. Undefined until the command line is parsed. */
  command?: string;
  /** The arguments, which may contain secrets. */
  words?: readonly string[];
  /** A command may select its nodes several times, but asks for the overwatches once. */
  followed?: Promise<ClientSettings>;
  /** The endpoints that have named a supported version in the header of a response. */
  withVersion?: Set<string>;
}

/** What the process of a node needs beside the node itself. */
export interface NodeProcess {
  /** Writes to standard output, according to `logging.level` and `logging.format`. */
  readonly openLog: (settings: Configuration['logging']) => NodeLog;
  /** See `release-memory.ts`. */
  readonly releaseUnusedMemory: () => Promise<void>;
  readonly keepMemorySmall: () => Promise<void>;
  /** See `save-memory.ts`. */
  readonly saveMemoryWhileSmall: (sizeOfNode: () => NodeSize) => NodeProcess['releaseUnusedMemory'];
  /** See `lock-code.ts`. */
  readonly lockCode: () => boolean;
}

export interface Io extends HostWithLogs {
  readonly stdin: Input;
  readonly stdout: Output;
  readonly stderr: Output;
  /** Sets the code with which the process ends when the command has returned. */
  readonly setExitCode: (code: number) => void;
  /** Ends the process, by default with the code that was set. It returns in the simulated world, so the caller must return too. */
  readonly exit: (code?: number) => void;
  readonly signals: Signals;
  readonly invocation: Invocation;
  readonly systemd: Systemd;
  /** Omitted on other systems. */
  readonly windows?: Windows;
  /** These two load the parts that only nodes need, so that other commands start quickly. */
  readonly nodeHost: () => Promise<NodeHost>;
  readonly nodeProcess: () => Promise<NodeProcess>;
}
