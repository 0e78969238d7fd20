/** The part of a host that opens the sockets of DNS and answers datagrams. `thread-workers.ts` is that of the machine. */
import type { Udp } from '../../native/udp-batch.ts';
import type { Clock } from '../../platform/clock.ts';
import type { ListenAddress } from '../../platform/listen.ts';
import type { Logger } from '../../platform/logger.ts';
import type { DnsLimits } from '../protocol/limits.ts';
import type { UpdateService } from '../update/received-update.ts';
import type { TapSettings } from './dnstap-tap.ts';
import type { QuerySample } from './query-log.ts';
import type { LimitedResponse } from './rate-limit.ts';
import type { TableReaders } from './table-readers.ts';
import type { TcpServer } from './tcp.ts';

export interface DnsWorkers {
  /** The answer table needs a reader for each worker. */
  readonly count: number;
  /** Rejects with a `ListenError`. */
  open(parts: WorkerParts): Promise<OpenWorkers>;
  /** Ends the workers that `open` has not taken. */
  close(): Promise<void>;
}

export interface WorkerParts {
  readonly listen: readonly ListenAddress[];
  /** Listens on the same addresses and ports. */
  readonly tcp: TcpServer;
  readonly readers: TableReaders;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  readonly limits: DnsLimits;
  /** Share of the queries that are logged. */
  readonly sample: number;
  readonly dnstap?: TapSettings | undefined;
  readonly updates?: UpdateService;
  /** The addresses changed on which the workers listen. */
  readonly onAddresses?: () => void;
  readonly onSample: (worker: number, sample: QuerySample) => void;
  readonly onTapped: (worker: number, frames: Uint8Array, count: number) => void;
  /** Receives a response beyond the rate limit, at most one in 10 s from each worker. */
  readonly onLimited: (response: LimitedResponse) => void;
  readonly onError: (error: unknown) => void;
}

export interface OpenWorkers {
  readonly port: number;
  readonly kind: Udp['kind'];
  readonly pool: Pick<WorkerPool, 'serving' | 'crashes' | 'isAnswering'>;
  readonly addresses: () => readonly string[];
  /** Takes no more queries; resolves when the sockets are closed. */
  close(): Promise<void>;
}

export interface WorkerPool {
  /** Running workers. */
  readonly serving: number;
  /** Whether each worker looked for queries recently: none is stuck, or waits for its restart. */
  isAnswering(nowSeconds?: number): boolean;
  /** Crashed workers that were replaced. */
  readonly crashes: number;
  /** Passes the current sockets to the running workers, which keep answering. Afterwards no worker uses a removed one. */
  replaceSockets(): Promise<void>;
  /** Terminates a worker without a graceful stop, like a crash. */
  crash(worker: number): Promise<void>;
  /** Resolves when all workers have stopped: after their current batches, or after `withinMs`. */
  close(withinMs: number): Promise<void>;
}
