/**
 * Opens a log directory for reading, in another thread: reading a large log from LevelDB takes as long as applying its events. Each
 * read has a port of its own:
 *
 *     main thread   thread
 *     from, port    ->
 *     next          ->
 *                   <-  verified records, end or error
 */
import assert from 'node:assert/strict';
import { on, once } from 'node:events';
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads';
import { workerUrl } from '../platform/worker-url.ts';
import { codec } from './batch-codec.ts';
import type { VerifiedRecord } from './chained-log.ts';
import { openLevelLog } from './level-log.ts';
import { type EventLog, LogError, type LogErrorCode, noHash, type StoredLog, timeGoesBack } from './log.ts';
import { eventsOf, type PackedRecord, unpack } from './packed-records.ts';
import { openStoredLog } from './stored-log.ts';

/** The first message of the thread. */
export type ThreadedLogPlace = Omit<StoredLog, 'read'>;
/** `close` ends the thread. */
export type LogRequest = { readonly from: number; readonly port: MessagePort } | 'close';
interface VerifiedRecords {
  readonly kind: 'records';
  readonly packed: PackedRecord;
  /** Of all batches, one after the other. */
  readonly hashes: Uint8Array;
}
export type ReadReply =
  | VerifiedRecords
  | { readonly kind: 'end' }
  | { readonly kind: 'error'; readonly code: LogErrorCode; readonly message: string; readonly remedy: string };

/** Replies that the thread prepares while earlier ones are applied, so that neither thread waits when the other one pauses briefly. */
const readAhead = 16;

export async function openThreadedLog(directory: string): Promise<EventLog> {
  const worker = new Worker(workerUrl(import.meta.url, 'log-thread'), { name: 'log', workerData: directory });
  const ended = new AbortController();
  // Also after a failure of the thread, which ends it before `close`.
  const exited = new Promise<void>((resolve) => worker.once('exit', () => resolve()));
  worker.on('error', (error) => ended.abort(error));
  const place = await once(worker, 'message', { signal: ended.signal }).then(
    ([message]) => message as ThreadedLogPlace,
    () => undefined,
  );
  // An error loses its code and remedy between threads. Opening the log here fails with the complete one.
  if (place === undefined) return openLevelLog({ directory, createIfMissing: false });
  const send = (request: LogRequest, ports: readonly MessagePort[] = []) => worker.postMessage(request, ports);

  async function* readPacked(from: number): AsyncGenerator<VerifiedRecords> {
    const { port1: port, port2 } = new MessageChannel();
    send({ from, port: port2 }, [port2]);
    let requested = 1;
    port.postMessage('next');
    try {
      for await (const [reply] of on(port, 'message', { signal: ended.signal }) as AsyncIterable<[ReadReply]>) {
        if (reply.kind === 'end') return;
        if (reply.kind === 'error') throw new LogError(reply.code, reply.message, reply.remedy);
        yield reply;
        // Many readers need only the first reply.
        for (requested -= 1; requested < readAhead; requested += 1) port.postMessage('next');
      }
    } finally {
      port.close();
    }
  }

  async function* readVerified(from: number): AsyncGenerator<Iterable<VerifiedRecord>> {
    for await (const records of readPacked(from)) yield eachOf(records);
  }

  const log = openStoredLog({ ...place, read: () => assert.fail('the records of this log are verified') }, codec, readVerified);

  return {
    ...log,
    /** The same events as those of `log`, without an object for each batch. */
    async *readEvents({ from = log.oldest.position } = {}) {
      if (from < log.oldest.position || from > log.end.position) return yield* log.readEvents({ from });
      let at = 0;
      const decode = (bytes: Uint8Array, first: number, begin: number, end: number) => {
        const batch = codec.decodeEvents(bytes, first, log.node, begin, end);
        if (batch.at < at) throw timeGoesBack({ first, at: batch.at }, at);
        at = batch.at;
        return batch.events;
      };
      for await (const { packed } of readPacked(from)) yield* eventsOf(packed, decode);
    },
    async close() {
      send('close');
      await exited;
    },
  };
}

function* eachOf({ packed, hashes }: VerifiedRecords): Generator<VerifiedRecord> {
  let at = 0;
  for (const { first, bytes } of unpack(packed)) {
    yield { first, bytes, hash: hashes.subarray(at, at + noHash.length) };
    at += noHash.length;
  }
}
