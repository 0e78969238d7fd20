/**
 * Answers questions about the past of a running node in a worker thread, because they can take seconds, and health checks and the API share
 * the main thread. Only one process can open the log, so the main thread reads it and passes on the bytes. Each side waits for the other:
 *
 *     main thread       thread
 *     HistoryRequest    ->
 *                       <-  read, from a position; or next
 *     PackedRecord      ->
 *                       <-  result, or error
 *
 * The thread answers one question at a time, so that it needs memory for few states. It ends when it is not used. A host without
 * threads answers in the process.
 */

import { once } from 'node:events';
import type { Worker } from 'node:worker_threads';
import type { Databases } from '../dns/geography/databases.ts';
import { closedLog, deletedEvents, type EventLog, LogError, type LogErrorCode, type StoredLog } from '../engine/log/log.ts';
import { type PackedRecord, pack } from '../engine/log/packed-records.ts';
import type { Host } from '../platform/host/host.ts';
import type { Timer } from '../platform/host/time.ts';
import { WatchedThread } from '../platform/threads/watched-thread.ts';
import { workerUrl } from '../platform/worker-url.ts';
import type { ChangeQueries } from './changes/change-queries.ts';
import type { Answerer } from './history-answerer.ts';
import type { ChangeSettings, HistoryRequest, SnapshotPlace, ThreadData } from './history-request.ts';
import { SettingError } from './what-if/policy-settings.ts';

/** A state of 100,000 names takes some hundred megabytes. */
const memoryMebibytes = 2_048;
const idleMs = 60_000;

export type ThreadMessage =
  | { readonly kind: 'read'; readonly from: number }
  | { readonly kind: 'next' }
  | { readonly kind: 'result'; readonly result: unknown }
  | { readonly kind: 'error'; readonly error: Error; readonly code?: LogErrorCode | 'setting'; readonly remedy?: string };

/** The reply to `read` and `next`. `end`: there are no more batches, or the question is no longer of interest. */
export type ThreadReply = PackedRecord | 'end' | 'cancel';

type Pause = () => Promise<void> | undefined;

export interface History {
  /** `pause` is awaited before the question and before each read of the log; if it rejects, the question is cancelled. */
  queries(pause: Pause): ChangeQueries;
  close(): Promise<void>;
}

export interface OpenHistoryOptions {
  /** Default: all events are applied. */
  readonly snapshots?: SnapshotPlace | undefined;
  readonly countryDatabase: () => Databases | undefined;
  /** `folder`: the data directory. Default: no changes are stored, and every question replays events. */
  readonly changes?: { readonly folder: string; readonly current: () => ChangeSettings };
}

interface Thread {
  readonly worker: Worker;
  /** Aborted when the thread ends. */
  readonly ended: AbortSignal;
  countryDatabase: Databases | undefined;
}

export function openHistory(
  host: Host,
  log: Pick<EventLog, 'stored' | 'oldest'>,
  { snapshots, countryDatabase, changes }: OpenHistoryOptions,
): History {
  const workerData: ThreadData = { snapshots, folder: changes?.folder };
  let thread: Thread | undefined;
  let answerer: Answerer | undefined;
  let last: Promise<unknown> = Promise.resolve();
  let idle: Timer | undefined;

  function start(): Thread {
    const resourceLimits = { maxOldGenerationSizeMb: memoryMebibytes };
    const worker = new WatchedThread('history', workerUrl(import.meta.url, 'history-thread'), { workerData, resourceLimits });
    const ended = new AbortController();
    const end = (reason: unknown) => {
      if (thread?.worker === worker) thread = undefined;
      ended.abort(reason);
    };
    worker.on('error', end);
    worker.on('exit', (code) => end(new Error(`worker thread exited with code ${code}`)));
    return { worker, ended: ended.signal, countryDatabase: undefined };
  }

  async function stop(): Promise<void> {
    const stopped = thread;
    // The next question starts another thread, also while this one ends.
    thread = undefined;
    answerer = undefined;
    await stopped?.worker.terminate();
  }

  async function execute(query: HistoryRequest['query'], parameters: readonly unknown[], pause: Pause) {
    // The client may have disconnected before it is its turn.
    await pause();
    host.time.clear(idle);
    const { read, ...place } = log.stored();
    const request: HistoryRequest = { query, parameters, log: place, changes: changes?.current() };
    try {
      return await (host.hasThreads ? askThread : askHere)(request, read, pause);
    } catch (error) {
      // Retention deleted batches while they were read.
      const wasDeleted = error instanceof LogError && error.code === 'log-broken' && log.oldest.position > place.start.position;
      throw wasDeleted ? deletedEvents('this moment', log.oldest) : error;
    } finally {
      idle = host.time.setTimeout(stop, idleMs).unref();
    }
  }

  /** The question and its result are copied, as between threads. */
  async function askHere(request: HistoryRequest, read: StoredLog['read'], pause: Pause): Promise<unknown> {
    // The main thread of the machine never needs this code.
    const { createAnswerer } = await host.time.waitFor(import('./history-answerer.ts'));
    const answer = (answerer ??= createAnswerer(host.files, workerData));
    async function* readPausing(from: number): ReturnType<StoredLog['read']> {
      for await (const records of read(from)) {
        await pause();
        if (answerer !== answer) throw closedLog();
        yield records;
      }
    }
    return structuredClone(await answer({ ...structuredClone(request), countryDatabase: countryDatabase() ?? null }, readPausing));
  }

  async function askThread(request: HistoryRequest, read: StoredLog['read'], pause: Pause): Promise<unknown> {
    thread ??= start();
    const { worker, ended } = thread;
    const database = countryDatabase();
    worker.postMessage(database === thread.countryDatabase ? request : { ...request, countryDatabase: database ?? null });
    thread.countryDatabase = database;
    let records: AsyncIterator<Parameters<typeof pack>[0]> | undefined;
    let cancelled: { readonly reason: unknown } | undefined;
    try {
      for (;;) {
        const [message] = (await once(worker, 'message', { signal: ended }).catch(() => {
          throw ended.reason;
        })) as [ThreadMessage];
        if (message.kind === 'result') return message.result;
        if (message.kind === 'error') throw cancelled?.reason ?? errorOf(message);
        if (message.kind === 'read') {
          await records?.return?.();
          records = read(message.from)[Symbol.asyncIterator]();
        }
        try {
          await pause();
          const next = await records?.next();
          send(worker, next === undefined || next.done ? 'end' : pack(next.value));
        } catch (reason) {
          cancelled = { reason };
          send(worker, 'cancel');
        }
      }
    } finally {
      await records?.return?.();
    }
  }

  return {
    queries(pause) {
      const ask = <Q extends keyof ChangeQueries>(query: Q): ChangeQueries[Q] =>
        ((...parameters: readonly unknown[]) => {
          const answer = last.then(() => execute(query, parameters, pause));
          last = answer.catch(() => undefined);
          return answer;
        }) as ChangeQueries[Q];
      return {
        explain: ask('explain'),
        overview: ask('overview'),
        problems: ask('problems'),
        regions: ask('regions'),
        configuration: ask('configuration'),
        differences: ask('differences'),
        timeline: ask('timeline'),
        availability: ask('availability'),
        figures: ask('figures'),
        whatIf: ask('whatIf'),
        verifyChanges: ask('verifyChanges'),
        recordChanges: ask('recordChanges'),
      };
    },
    async close() {
      host.time.clear(idle);
      await stop();
    },
  };
}

function errorOf({ error, code, remedy = '' }: ThreadMessage & { kind: 'error' }): Error {
  if (code === 'setting') return new SettingError(error.message, remedy);
  return code === undefined ? error : new LogError(code, error.message, remedy);
}

function send(worker: Worker, reply: ThreadReply): void {
  worker.postMessage(reply, typeof reply === 'string' ? [] : [reply.bytes.buffer]);
}
