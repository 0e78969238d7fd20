/**
 * DNS worker: receives UDP queries in batches on shared sockets and answers them in place from the answer table. Between
 * batches it reads updates from the main thread (shared memory and a message port); it never waits for it. Started by
 * spare-threads.ts only.
 */

import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { type MessagePort, parentPort, receiveMessageOnPort } from 'node:worker_threads';
import { peerAddressAt, peerFamily, peerPort } from '../../native/kernel-address.ts';
import { loadUdp } from '../../native/select-udp.ts';
import type { UdpSocketHandle } from '../../native/udp-batch.ts';
import { beat } from '../../platform/threads/heartbeat.ts';
import { createSharedGarbage } from '../../platform/threads/shared-garbage.ts';
import { header } from '../compiled/layout.ts';
import { packetBufferOf } from '../compiled/parsed-query.ts';
import { createPrefetch } from '../compiled/prefetch.ts';
import type { ReaderSlot, TableBuffers } from '../compiled/table-reader.ts';
import { createTableVariantSelector } from '../compiled/table-variant-selector.ts';
import { workerLimits } from '../protocol/limits.ts';
import { createTap, type TapSettings } from './dnstap-tap.ts';
import { peerText, type QuerySample, sampleOf, sampling } from './query-log.ts';
import { createQueryProcessor, type TableUpdate } from './query-processor.ts';
import { createResponseLimiter, type LimitedResponse, limitedResponse } from './rate-limit.ts';
import { monotonicSeconds, type ReaderCounts, serviceQueries, words } from './reader-counts.ts';
import { createUpdateRelay } from './update-relay.ts';

/** The first message to the thread of a DNS worker. */
export interface WorkerSettings {
  readonly sockets: readonly UdpSocketHandle[];
  readonly slot: ReaderSlot;
  readonly buffers: TableBuffers;
  readonly counts: ReaderCounts;
  /** Receives table updates and sends notices. */
  readonly port: MessagePort;
  /** For dynamic updates; undefined: they get NOTIMP. */
  readonly updatePort: MessagePort | undefined;
  /** Share of the queries that are sampled for the query log. */
  readonly sample: number;
  /** Undefined: no responses are sent to dnstap. */
  readonly tap: TapSettings | undefined;
}

export type WorkerMessage =
  /** The worker is ready to answer. */
  | { readonly kind: 'serving' }
  /** The worker uses only the sockets of the last message to its thread. */
  | { readonly kind: 'sockets-replaced' }
  | { readonly kind: 'sampled'; readonly sample: QuerySample }
  | { readonly kind: 'tapped'; readonly frames: Uint8Array; readonly count: number }
  /** A response exceeded the rate limit: sent once in `limitLogEveryMs`. */
  | { readonly kind: 'limited'; readonly response: LimitedResponse }
  /** Answering failed for the first time in this thread; further failures are only counted. */
  | { readonly kind: 'failed'; readonly error: string };

async function answerQueries({
  sockets,
  slot,
  buffers,
  counts,
  port,
  updatePort,
  sample,
  tap: tapSettings,
}: WorkerSettings): Promise<void> {
  const [firstSocket] = sockets;
  assert(firstSocket !== undefined, 'the worker has a socket');

  const send = (message: WorkerMessage) => port.postMessage(message);
  let hasFailed = false;
  let limitReportedAt = Number.NEGATIVE_INFINITY;
  const selector = createTableVariantSelector(Math.random);
  const garbage = createSharedGarbage();
  let newestTable = new Int32Array(buffers.table);
  const answers = createQueryProcessor({
    slot,
    buffers,
    counts,
    transport: 'udp' as const,
    selector,
    keepsUpdates: updatePort !== undefined,
    tsig: updatePort && { keys: () => relay?.keys() ?? [], nowSeconds: () => Math.floor(Date.now() / 1_000) },
    rateLimiter: createResponseLimiter(randomInt(2 ** 32)),
    onLimited: reportLimited,
    receive: receiveUpdate,
    onError(error) {
      if (hasFailed) return;
      hasFailed = true;
      send({ kind: 'failed', error: error instanceof Error ? (error.stack ?? error.message) : String(error) });
    },
  });

  const udp = await loadUdp(firstSocket.kind);
  const { slots, slotBytes, timeoutMs } = workerLimits;
  const batch = udp.batchOn(sockets, { slots, slotBytes, timeoutMs, counters: counts.udp });
  const packetBuffers = Array.from({ length: batch.slots }, (_, slot) =>
    packetBufferOf(batch.bytes.subarray(slot * slotBytes, (slot + 1) * slotBytes)),
  );
  const prefetch = createPrefetch(answers.reader, {
    packets: packetBuffers,
    lengthOf: batch.lengthOf,
    readSequence: selector.peek,
    readQueries: (service, type) => serviceQueries(counts, service, type),
  });
  const relay = updatePort && createUpdateRelay(updatePort, batch);
  const isSampled = sampling(sample, Math.random);
  const tap = tapSettings && createTap(tapSettings, counts, Math.random, (frames, count) => send({ kind: 'tapped', frames, count }));

  function receiveUpdate(): TableUpdate | undefined {
    const update = receiveMessageOnPort(port)?.message as TableUpdate | undefined;
    if (update === undefined) return undefined;
    // A small change sends the same memory again, which then has the new generation.
    if (Atomics.load(newestTable, header.generation) < update.buffers.generation) garbage.add(newestTable.byteLength);
    newestTable = new Int32Array(update.buffers.table);
    return update;
  }

  function reportLimited(): void {
    const now = performance.now();
    if (now < limitReportedAt + workerLimits.limitLogEveryMs) return;
    limitReportedAt = now;
    send({ kind: 'limited', response: limitedResponse(answers.reader) });
  }

  function sendSample(slot: number, length: number): void {
    const sampled = sampleOf(answers.reader, counts, 'udp', packetBuffers[slot]!.bytes.subarray(0, length), () =>
      peerText(batch.peers, slot),
    );
    if (sampled !== undefined) send({ kind: 'sampled', sample: sampled });
  }

  function takeSockets(): void {
    Atomics.store(counts.words, words.hasNewSockets, 0);
    const handles = receiveMessageOnPort(parentPort!)?.message as readonly UdpSocketHandle[] | undefined;
    // The flag may be left from a worker that crashed.
    if (handles === undefined) return;
    batch.replaceSockets(handles);
    send({ kind: 'sockets-replaced' });
  }

  let isReported = false;
  await batch.serve({
    shouldContinue() {
      beat();
      Atomics.store(counts.words, words.activeAt, monotonicSeconds());
      if (!isReported) send({ kind: 'serving' });
      isReported = true;
      answers.takeUpdates();
      garbage.collectIfLarge();
      relay?.sendResponses();
      if (Atomics.load(counts.words, words.hasNewSockets) !== 0) takeSockets();
      return Atomics.load(counts.words, words.stop) === 0;
    },
    handle(count) {
      answers.beginBatch();
      prefetch(count);
      for (let slot = 0; slot < count; slot += 1) {
        answers.setClient(batch.peers, peerAddressAt(batch.peers, slot), peerFamily(batch.peers, slot) === 4 ? 4 : 16);
        const length = answers.answer(packetBuffers[slot]!, batch.lengthOf(slot));
        if (length === 0) {
          relay?.receive(slot);
          continue;
        }
        batch.reply(slot, length);
        if (isSampled()) sendSample(slot, length);
        if (tap?.isSampled()) {
          const peerBytes = peerFamily(batch.peers, slot) === 4 ? 4 : 16;
          const client = {
            peer: batch.peers,
            peerAt: peerAddressAt(batch.peers, slot),
            peerBytes,
            port: peerPort(batch.peers, slot),
          } as const;
          tap.add({ transport: 'udp', ...client, response: packetBuffers[slot]!.bytes.subarray(0, length) });
        }
      }
      answers.endBatch();
      tap?.flush();
    },
  });
  port.close();
}

parentPort!.once('message', answerQueries);
