/**
 * The answer table with its readers: the DNS workers, and the main thread for TCP. Passes table updates to them and adds
 * up their counters.
 */

import { type Udp, udpCounterAt } from '../../native/udp-batch.ts';
import type { RandomSource } from '../../platform/clock.ts';
import type { AnswerTable } from '../compiled/answer-table.ts';
import { controlOf, cookieSecretsIn, rateLimitModes, rateLimitWords, setNsidIn } from '../compiled/control.ts';
import type { RegionsOf } from '../compiled/counters/region-tally.ts';
import { ruleNumbers } from '../compiled/layout.ts';
import { setPulseIn } from '../compiled/pulse.ts';
import type { TableBuffers } from '../compiled/table-reader.ts';
import { createTableVariantSelector } from '../compiled/table-variant-selector.ts';
import { createTableWriter, type TableWriter, type TableWriterOptions } from '../compiled/table-writer.ts';
import type { DnsStatistics, DropReason } from '../protocol/statistics.ts';
import type { QueryKeys } from '../update/signed-query.ts';
import type { DnstapOutput } from './dnstap-output.ts';
import { createTap, type TapSettings } from './dnstap-tap.ts';
import { openQueryCounts, type QueryCounts } from './query-counts.ts';
import { type QuerySample, sampling } from './query-log.ts';
import { answerFromTable, createQueryProcessor, type TableUpdate } from './query-processor.ts';
import { createCounterTotals, createReaderCounts, type ReaderCounts, words } from './reader-counts.ts';
import type { Answer } from './tcp.ts';

export interface TableReaders extends Pick<DnsStatistics, 'decidedBy'> {
  readonly writer: TableWriter;
  /** Counters of the workers. */
  readonly counts: readonly ReaderCounts[];
  /** The initial table update for a worker. */
  updateFor(thread: number): TableUpdate;
  /** Registers a callback for table updates. */
  onUpdate(callback: () => void): void;
  /** Sets the secrets of DNS cookies (`cookieSecretsBytes`), for all threads and at any time. */
  setCookieSecrets(secrets: Uint8Array): void;
  /** Sets the rate limit of responses over UDP, for all threads and at any time. Default: off. */
  setRateLimit(limit: RateLimit): void;
  /** Sets the name for queries with the NSID option, for all threads and at any time. Default: none. */
  setNsid(name: string | undefined): void;
  /** Shows the peers that the main thread ran at this time. */
  setPulse(fingerprint: string, seconds: number): void;
  /** Answers on the main thread. */
  answerTcp(options: TcpAnswerOptions): Answer;
  /** Adds up the counters; call it periodically. */
  collectCounts(): void;
  /** Counts queries by service and region. Call it before the first query. */
  openQueryCounts(regionsOf: RegionsOf): QueryCounts;
  numbers(server: ServerNumbers): DnsStatistics;
}

export interface RateLimit {
  readonly mode: keyof typeof rateLimitModes;
  /** For each client network and DNS worker: identical responses in a second, and all. */
  readonly responsesPerSecond: number;
  readonly networkResponsesPerSecond: number;
}

export interface TcpAnswerOptions {
  readonly random: RandomSource;
  /** Share of the queries that are sampled for the query log. */
  readonly sample: number;
  readonly onSample: (sample: QuerySample) => void;
  /** Sends responses to dnstap. Default: none. */
  readonly tap?: TapSettings & { readonly write: (frames: Uint8Array, count: number) => void };
  readonly onError: (error: unknown) => void;
  /** Default: the TSIG of a query is ignored. */
  readonly tsig?: QueryKeys | undefined;
}

/** Statistics that the server adds to those of the readers. */
export interface ServerNumbers {
  readonly tcp: { readonly dropped: ReadonlyMap<DropReason, number>; readonly socketErrors: number };
  readonly kind: () => Udp['kind'] | undefined;
  readonly pool: () => { readonly serving: number; readonly crashes: number } | undefined;
  /** Undefined: no responses are sent to dnstap. */
  readonly dnstap?: DnstapOutput | undefined;
}

/** Drop reasons by socket counter, for counted answers that were not sent. */
const dropReasons = { unanswerable: 'no-source-port', crowdedOut: 'unsent-replies', refused: 'send-failed' } as const satisfies Partial<
  Record<keyof typeof udpCounterAt, DropReason>
>;

/** Spare capacity for new services. */
const capacityFor = (services: number) => services + (services >> 2) + 256;

export function createTableReaders(
  source: AnswerTable,
  threads: number,
  options: Pick<TableWriterOptions, 'runInBackground' | 'namesAtOnceMax'> = {},
): TableReaders {
  const readers = threads + 1;
  const counts = Array.from({ length: readers }, () => createReaderCounts(capacityFor(servicesOf(source))));
  const main = counts[threads]!;
  let buffers: TableBuffers | undefined;
  let hasUpdate = false;
  let notifyReaders = () => {};
  let createdWriter: TableWriter | undefined;
  const totals = createCounterTotals({ writer: () => writer, counts });
  const updateFor = (reader: number): TableUpdate => ({ buffers: buffers as TableBuffers, domains: counts[reader]!.services });

  const writer = createTableWriter(source, {
    ...options,
    workers: readers,
    onBuffers(latest) {
      buffers = latest;
      const services = createdWriter?.serviceNumbers().size ?? 0;
      if (services > totals.capacity) totals.grow(capacityFor(services));
      hasUpdate = true;
      notifyReaders();
    },
  });
  createdWriter = writer;
  const ofThreads = counts.slice(0, threads);
  const subscribers: Parameters<DnsStatistics['onDecisions']>[0][] = [];
  const reportDecision: (typeof subscribers)[number] = (decision, count) => {
    for (const report of subscribers) report(decision, count);
  };
  const decidedBy: DnsStatistics['decidedBy'] = (rule) => counts.reduce((sum, { rules }) => sum + rules[ruleNumbers[rule]]!, 0);

  return {
    writer,
    decidedBy,
    counts: ofThreads,
    updateFor,
    onUpdate(callback) {
      notifyReaders = callback;
    },
    setCookieSecrets(secrets) {
      const shared = cookieSecretsIn(controlOf(writer.control, readers));
      for (const [at, byte] of secrets.entries()) shared.setUint8(at, byte);
    },
    setRateLimit({ mode, responsesPerSecond, networkResponsesPerSecond }) {
      const shared = controlOf(writer.control, readers).words;
      shared[rateLimitWords.identical] = responsesPerSecond;
      shared[rateLimitWords.network] = networkResponsesPerSecond;
      shared[rateLimitWords.mode] = rateLimitModes[mode];
    },
    setNsid: (name) => setNsidIn(controlOf(writer.control, readers), name),
    setPulse: (fingerprint, seconds) => setPulseIn(controlOf(writer.control, readers), fingerprint, seconds),
    collectCounts() {
      totals.collect();
      writer.counters.gather(reportDecision);
    },
    openQueryCounts: (regionsOf) => openQueryCounts(writer, counts, regionsOf),
    answerTcp({ random, sample, onSample, tap: tapSettings, onError, tsig }) {
      const answers = createQueryProcessor({
        buffers: buffers as TableBuffers,
        counts: main,
        transport: 'tcp' as const,
        selector: createTableVariantSelector(random),
        onError,
        tsig,
        slot: { control: writer.control, workers: readers, worker: threads },
        receive() {
          if (!hasUpdate) return undefined;
          hasUpdate = false;
          return updateFor(threads);
        },
      });
      const tap =
        tapSettings &&
        createTap(tapSettings, main, random, (frames, count) => {
          // Responses of this thread are written immediately, so none is queued.
          Atomics.sub(main.words, words.tapsWaiting, count);
          tapSettings.write(frames, count);
        });
      return answerFromTable(answers, { isSampled: sampling(sample, random), counts: main, onSample, tap });
    },
    numbers({ tcp, kind, pool, dnstap }) {
      const udp = (counter: keyof typeof udpCounterAt) => ofThreads.map((each) => each.udp[udpCounterAt[counter]]!);
      const total = (numbers: readonly number[]) => numbers.reduce((sum, number) => sum + number, 0);
      return {
        queries: totals.queries,
        dropped: () => {
          const ofSockets = Object.entries(dropReasons).map(([counter, reason]) => ({
            transport: 'udp' as const,
            reason,
            count: total(udp(counter as keyof typeof dropReasons)),
          }));
          const ofTcp = Array.from(tcp.dropped, ([reason, count]) => ({ transport: 'tcp' as const, reason, count }));
          return [...totals.dropped(), ...ofSockets.filter(({ count }) => count > 0), ...ofTcp];
        },
        durations: totals.durations,
        limited: () => ({
          reported: total(ofThreads.map((each) => each.words[words.limitReported]! >>> 0)),
          truncated: total(ofThreads.map((each) => each.words[words.limitTruncated]! >>> 0)),
        }),
        dnstap: () =>
          dnstap && {
            isConnected: dnstap.isConnected,
            dropped: dnstap.dropped + total(counts.map((each) => each.words[words.tapsDropped]! >>> 0)),
          },
        decidedBy,
        failed: () => total(counts.map((each) => each.words[words.failed]!)),
        socketFailed: () => tcp.socketErrors + total(udp('receiveFailed')),
        collectDecisions: () => writer.collectDecisions(reportDecision),
        openTally: writer.counters.openTally,
        onDecisions: (report) => void subscribers.push(report),
        table: () => {
          const { names, bufferBytes } = writer.size();
          return { names, bytes: bufferBytes, publication: writer.publication.number };
        },
        threads: () => ({
          kind: kind(),
          serving: pool()?.serving ?? 0,
          crashes: pool()?.crashes ?? 0,
          received: udp('received'),
          batches: udp('batches'),
          samplesDropped: total(counts.map((each) => each.words[words.samplesDropped]!)),
        }),
      };
    },
  };
}

function servicesOf({ zones }: AnswerTable): number {
  let count = 0;
  for (const { nodes } of zones.zones.values()) for (const { service } of nodes.values()) if (service !== undefined) count += 1;
  return count;
}
