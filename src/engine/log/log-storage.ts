/**
 * Where a host keeps event logs: in LevelDB on the machine (`level-storage.ts`), and in a plain file in the simulated world. A log is a
 * directory among the files of the host, with the names of `log-file-names.ts`, so it is found, moved and deleted like other files.
 */
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import type { ChainStart, StoredRecord } from './hash-chain.ts';
import type { EventLog, LogEnd } from './log.ts';

/** Errors have a `LogErrorCode`. */
export interface LogStorage {
  /** Opens or creates the log of a node, and locks it. On a full disk it can be read, and rejects writes until `reopen` succeeds. */
  readonly openOwn: (directory: string, options: OwnLogOptions) => Promise<EventLog>;
  /** For reading; the directory stays unchanged. Rejects with `log-in-use` if a process has opened the log. */
  readonly openStopped: (directory: string) => Promise<EventLog>;
  /** For reading, as the log is at this moment. Its node may be running. */
  readonly openLive: (directory: string) => Promise<EventLog>;
  /** Creates a log that begins with the batch at `start`. Rejects with `log-in-use` if there is one. */
  readonly create: (directory: string, node: string, start: ChainStart) => Promise<LogWriter>;
  /** Locks a log, which may be damaged or missing. Returns the function that releases it; undefined: a process has opened the log. */
  readonly lock: (directory: string) => Promise<(() => Promise<void>) | undefined>;
  /** Rejects with `log-in-use` if a process has opened the log. Unlike `lock`, it writes nothing. */
  readonly rejectOpen: (directory: string) => Promise<void>;
}

export interface OwnLogOptions {
  /** The name for a new log. An existing log keeps its name. */
  readonly node: string;
  /** Whether the name was configured explicitly, so that a different name in the log is an error. */
  readonly nodeIsExplicit: boolean;
  readonly logger: Pick<Logger, 'warn'>;
}

/** Writes the batches of an existing log unchanged. */
export interface LogWriter {
  /** Writes one batch; `end` is the end of the log after it. The caller guarantees the hash chain. */
  write(record: StoredRecord, end: LogEnd): Promise<void>;
  /** Syncs what was written. */
  close(): Promise<void>;
}

export interface HostWithLogs extends Host {
  readonly logs: LogStorage;
}
