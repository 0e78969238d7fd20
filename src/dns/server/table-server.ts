/**
 * The DNS server of an overwatch: workers answer UDP and the main thread answers TCP, all from the shared answer table.
 * The main thread opens and owns the sockets but answers no datagram, so its other work delays none.
 */
import { type Clock, every, type RandomSource } from '../../platform/clock.ts';
import type { Network } from '../../platform/host/network.ts';
import { type ListenSetting, listenAddressInvalid, listenSettings, parseListenAddress } from '../../platform/listen.ts';
import type { Logger } from '../../platform/logger.ts';
import { typeText } from '../protocol/codes.ts';
import { type DnsLimits, dnsLimits, workerLimits } from '../protocol/limits.ts';
import type { DnsStatistics, DropReason } from '../protocol/statistics.ts';
import { isUpdate } from '../protocol/wire.ts';
import type { UpdateService } from '../update/received-update.ts';
import type { DnsWorkers, OpenWorkers, WorkerParts } from './dns-workers.ts';
import { type DnstapOutput, openDnstapOutput } from './dnstap-output.ts';
import type { TapSettings } from './dnstap-tap.ts';
import { createQueryLog, printableName } from './query-log.ts';
import { type ReaderCounts, words } from './reader-counts.ts';
import type { TableReaders } from './table-readers.ts';
import { createTcpServer } from './tcp.ts';

export interface TableServerOptions {
  /** `host:port`, one or several; port 0: any port that is free for UDP and TCP; no host: all addresses. */
  readonly listenAddress: ListenSetting;
  readonly readers: TableReaders;
  readonly workers: DnsWorkers;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  /** Share of the queries that are logged. Default: none. */
  readonly sample?: number;
  /** Sends responses to a dnstap receiver. Default: none. */
  readonly dnstap?: (TapSettings & { readonly socket: string }) | undefined;
  /** Executes dynamic updates, and has the keys of signed queries. Default: updates get NOTIMP. */
  readonly updates?: UpdateService;
  readonly limits?: Partial<DnsLimits>;
  /** The addresses changed on which it listens. */
  readonly onAddresses?: () => void;
  /** Receives a client network that exceeds the rate limit, as a CIDR. */
  readonly onLimited?: (network: string) => void;
}

export interface TableServer {
  /** The port that was bound. */
  readonly port: number;
  readonly numbers: DnsStatistics;
  readonly pool: OpenWorkers['pool'];
  /** Addresses of the UDP sockets. */
  readonly addresses: readonly string[];
  /** Stops accepting queries, sends pending replies, and resolves when all sockets are closed, within `closeMs`. */
  close(): Promise<void>;
}

/** Rejects with a ListenError. */
export async function startTableServer(network: Network, options: TableServerOptions): Promise<TableServer> {
  const { readers, workers, clock, random, logger, updates, sample = 0 } = options;
  const limits = { ...dnsLimits, ...options.limits };
  const listen = listenSettings(options.listenAddress).map((text) => {
    const address = parseListenAddress(text);
    if (address === undefined) throw listenAddressInvalid('dns', text);
    return address;
  });
  const tcpCounts = { dropped: new Map<DropReason, number>(), socketErrors: 0 };
  const queryLog = createQueryLog(logger, readers.counts);
  const onError = (error: unknown) => logger.error({ err: error }, 'DNS query failed, please report this error');
  const { dnstap: tap } = options;
  const dnstap = tap && openDnstapOutput({ socket: tap.socket, clock, logger });
  const answer = readers.answerTcp({
    random,
    sample,
    onSample: queryLog.write,
    onError,
    tsig: updates && { keys: () => updates.keys(), nowSeconds: () => Math.floor(clock.systemNow() / 1_000) },
    ...(tap && dnstap && { tap: { ...tap, write: dnstap.write } }),
  });
  const tcp = createTcpServer(network, {
    answer: (packet, client) =>
      updates !== undefined && isUpdate(packet, packet.length) ? updates.respond(packet, client.address) : answer(packet, client),
    onDrop: (reason) => tcpCounts.dropped.set(reason, (tcpCounts.dropped.get(reason) ?? 0) + 1),
    onSocketError: () => (tcpCounts.socketErrors += 1),
    limits,
    clock,
  });
  const threads = await workers
    .open({
      ...options,
      tcp,
      listen,
      sample,
      limits,
      onSample: queryLog.writeFromWorker,
      onError,
      onLimited({ network: client, name, type }) {
        logger.warn({ network: client, name: printableName(name), type: typeText(type) }, 'DNS rate limit exceeded');
        options.onLimited?.(client);
      },
      onTapped: tappedByWorkers(readers.counts, dnstap),
    })
    .catch((error: unknown) => {
      dnstap?.close();
      throw error;
    });
  const stopCollecting = every(clock, workerLimits.gatherEveryMs, () => readers.collectCounts());
  const numbers = readers.numbers({ tcp: tcpCounts, kind: () => threads.kind, pool: () => threads.pool, dnstap });
  let closing: Promise<unknown> | undefined;
  return {
    port: threads.port,
    numbers,
    pool: threads.pool,
    get addresses() {
      return threads.addresses();
    },
    close: async () => {
      stopCollecting();
      closing ??= Promise.all([threads.close(), tcp.close()]);
      await closing;
      dnstap?.close();
    },
  };
}

/** Frames received from a worker leave its queue. */
function tappedByWorkers(counts: readonly ReaderCounts[], output: DnstapOutput | undefined): WorkerParts['onTapped'] {
  return (worker, frames, count) => {
    const ofWorker = counts[worker];
    if (ofWorker !== undefined) Atomics.sub(ofWorker.words, words.tapsWaiting, count);
    output?.write(frames, count);
  };
}
