/** The DNS workers of the machine: one thread each, on sockets that the main thread opens and owns. */
import { hasKoffi } from '../../native/load-koffi.ts';
import { selectUdp } from '../../native/select-udp.ts';
import type { Udp } from '../../native/udp-batch.ts';
import { type Clock, every } from '../../platform/clock.ts';
import { usableProcessors } from '../../platform/control-groups.ts';
import type { Logger } from '../../platform/logger.ts';
import { workerLimits } from '../protocol/limits.ts';
import type { DnsWorkers, OpenWorkers, WorkerParts, WorkerPool } from './dns-workers.ts';
import { type DnsSockets, openDnsSockets } from './sockets.ts';
import { type SpareThreads, startSpareThreads } from './spare-threads.ts';
import { startWorkerPool } from './worker-pool.ts';

export interface ThreadWorkerOptions {
  /** How datagrams are received. Default: the fastest method available. */
  readonly udp?: Udp | undefined;
  /** The addresses behind a listen address. Default: those of the machine. */
  readonly addressesNow?: ((host: string) => readonly string[]) | undefined;
}

/** Each worker takes about 15 MB of memory. More are only useful at very high query rates, and can be configured. */
const defaultWorkersMax = 8;

/** Number of workers: the configured number, or all usable cores but one, at most eight. */
export function threadsFor(configured: number, cores: number = usableProcessors()): number {
  return configured > 0 ? configured : Math.min(defaultWorkersMax, Math.max(1, cores - 1));
}

/** The threads start at once, and load their code while the caller builds the answer table. */
export function startThreadWorkers(count: number, options: ThreadWorkerOptions = {}): DnsWorkers {
  const threads = startSpareThreads(count);
  // Sockets that cannot share a port leave threads over.
  return { count, open: (parts) => openThreads({ ...parts, ...options }, threads).finally(threads.close), close: threads.close };
}

async function selectUdpWithWarning(logger: Pick<Logger, 'warn'>): Promise<Udp> {
  const { udp, fallbackReason } = await selectUdp();
  const remedy = hasKoffi() ? undefined : 'install opengslb again, with the optional packages of npm';
  if (fallbackReason !== undefined)
    logger.warn({ reason: fallbackReason, remedy }, 'batched datagrams unavailable, DNS throughput reduced');
  return udp;
}

async function openThreads(options: WorkerParts & ThreadWorkerOptions, threads: SpareThreads): Promise<OpenWorkers> {
  const { listen, tcp, readers, clock, logger, limits } = options;
  const udp = options.udp ?? (await selectUdpWithWarning(logger));
  // If sockets cannot share a port, there is one worker.
  const counts = udp.sharesPorts ? readers.counts : readers.counts.slice(0, 1);
  const sockets = await openDnsSockets({ udp, tcp, listen, workers: counts.length, logger, addressesNow: options.addressesNow });
  try {
    const pool = await startWorkerPool({ ...options, counts, threads, socketsFor: sockets.socketsFor });
    const stopFollowing = followAddresses(sockets, pool, clock, { logger, onChange: options.onAddresses });
    return {
      port: sockets.port,
      kind: udp.kind,
      pool,
      addresses: () => sockets.addresses,
      async close() {
        await stopFollowing();
        await pool.close(limits.closeMs);
        sockets.close();
      },
    };
  } catch (error) {
    sockets.close();
    throw error;
  }
}

/** Opens sockets as the addresses of the machine change. Returns a function that stops it. */
function followAddresses(
  sockets: DnsSockets,
  pool: WorkerPool,
  clock: Clock,
  { logger, onChange }: { readonly logger: Pick<Logger, 'error'>; readonly onChange: (() => void) | undefined },
): () => Promise<void> {
  let updating: Promise<void> = Promise.resolve();
  const update = async () => {
    try {
      if (!(await sockets.updateAddresses())) return;
      await pool.replaceSockets();
      sockets.closeRemoved();
      onChange?.();
    } catch (error) {
      logger.error({ err: error }, 'cannot update DNS listen addresses');
    }
  };
  const cancel = every(clock, workerLimits.addressesEveryMs, () => {
    updating = updating.then(update);
  });
  return () => {
    cancel();
    return updating;
  };
}
