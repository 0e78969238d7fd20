/**
 * Answers questions about the past of a running node in a worker thread, because they can take seconds, and health checks and the API share
 * the main thread. The thread (`threads/reading-thread.ts`) answers one question at a time, so that it needs memory for few states. It ends when
 * it is not used. A host without threads answers in the process.
 */

import type { Databases } from '../dns/geography/databases.ts';
import { closedLog, type EventLog, type StoredLog } from '../engine/log/log.ts';
import type { Host } from '../platform/host/host.ts';
import type { Timer } from '../platform/host/time.ts';
import { createSequence } from '../platform/sequence.ts';
import { workerUrl } from '../platform/worker-url.ts';
import type { ChangeQueries } from './changes/change-queries.ts';
import type { Answerer } from './history-answerer.ts';
import type { ChangeSettings, HistoryRequest, SnapshotPlace, ThreadData } from './history-request.ts';
import { errorOfRead, type Pause, type ReadingThread, startReadingThread } from './threads/reading-thread.ts';
import { SettingError } from './what-if/policy-settings.ts';

const idleMs = 60_000;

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
  /** Called when anything but a recording is asked, which then waits for all that was asked before. */
  readonly onQuestion?: () => void;
}

export function openHistory(
  host: Host,
  log: Pick<EventLog, 'stored' | 'oldest'>,
  { snapshots, countryDatabase, changes, onQuestion }: OpenHistoryOptions,
): History {
  const workerData: ThreadData = { snapshots, folder: changes?.folder };
  let thread: ReadingThread | undefined;
  /** The country database that the thread has received. */
  let sentDatabase: Databases | undefined;
  let answerer: Answerer | undefined;
  const inTurn = createSequence();
  let idle: Timer | undefined;

  async function stop(): Promise<void> {
    const stopped = thread;
    // The next question starts another thread, also while this one ends.
    thread = undefined;
    answerer = undefined;
    await stopped?.stop();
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
      throw errorOfRead(error, log, place.start);
    } finally {
      idle = host.time.setTimeout(() => void stop(), idleMs).unref();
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
    return structuredClone(await answer({ ...structuredClone(request), countryDatabase: countryDatabase() ?? null }, readPausing, pause));
  }

  async function askThread(request: HistoryRequest, read: StoredLog['read'], pause: Pause): Promise<unknown> {
    if (thread === undefined || thread.hasEnded) {
      thread = startReadingThread(workerUrl(import.meta.url, 'history-thread'), workerData, SettingError);
      sentDatabase = undefined;
    }
    const database = countryDatabase();
    const question = database === sentDatabase ? request : { ...request, countryDatabase: database ?? null };
    sentDatabase = database;
    return (await thread.ask(question, read, pause).next()).value;
  }

  return {
    queries(pause) {
      const ask = <Q extends keyof ChangeQueries>(query: Q): ChangeQueries[Q] =>
        ((...parameters: readonly unknown[]) => {
          if (query !== 'recordChanges') onQuestion?.();
          return inTurn(() => execute(query, parameters, pause));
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
