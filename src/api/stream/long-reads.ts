/**
 * Reads of the log that need a state of their own, and last as long as their client takes: a bundle, and the past changes of a stream.
 * Restoring a large state, or applying an event that changes all its names, cannot be divided into slices. So on a large node each such
 * read has a worker thread. A small node saves the start of that thread.
 */
import type { EventLog, StoredLog } from '../../engine/log/log.ts';
import type { SnapshotPlace } from '../../history/history-request.ts';
import type { PastStateOptions } from '../../history/past-state.ts';
import { errorOfRead, type Pause, type ReadingThread, startReadingThread } from '../../history/threads/reading-thread.ts';
import { BundleError, type BundleOptions, bundleText } from '../../history/write-bundle.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Randomness } from '../../platform/host/randomness.ts';
import { workerUrl } from '../../platform/worker-url.ts';
import { subjectsIn } from '../../projections/intent/intent.ts';
import { serversIn } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { createPastReader, type PastPart, type PastQuestion } from './past-changes.ts';

/** From this number of names, servers and shared entries on, one step of such a read takes tens of milliseconds. */
export const manyEntries = 2_000;

type BundleQuestion = Pick<BundleOptions, 'from' | 'to' | 'redact' | 'version'>;
type Question = { readonly bundle: BundleQuestion } | { readonly changes: PastQuestion };
export type ThreadQuestion = Question & { readonly log: Omit<StoredLog, 'read'> };

export interface LongRead {
  bundle(question: BundleQuestion): AsyncGenerator<string>;
  /** Ends with the log as it is at the call. A call that continues the previous one reuses its state. */
  changes(question: PastQuestion): AsyncGenerator<PastPart>;
  close(): void;
}

export interface LongReadSource {
  readonly host: Host;
  readonly log: EventLog;
  readonly engine: { readonly state: State };
  readonly restore?: PastStateOptions['restore'] | undefined;
  readonly snapshots?: SnapshotPlace | undefined;
}

export function openLongRead({ host, log, engine, restore, snapshots }: LongReadSource, pause: Pause): LongRead {
  const { configuration, registry, intent } = engine.state;
  const isLarge = (configuration?.domains.size ?? 0) + serversIn(registry) + subjectsIn(intent) >= manyEntries;
  const answer = createLongAnswerer(host.randomness);
  let thread: ReadingThread | undefined;

  async function* askThread(question: Question): AsyncGenerator<unknown> {
    const { read, ...place } = log.stored();
    thread ??= startReadingThread(workerUrl(import.meta.url, 'long-read-thread'), snapshots, BundleError);
    try {
      yield* thread.ask({ ...question, log: place }, read, pause);
    } catch (error) {
      throw errorOfRead(error, log, place.start);
    }
  }

  const ask = <Part>(question: Question) =>
    (host.hasThreads && isLarge
      ? askThread(question)
      : answer(question, log, { pause, ...(restore && { restore }) })) as AsyncGenerator<Part>;
  return { bundle: (bundle) => ask({ bundle }), changes: (changes) => ask({ changes }), close: () => void thread?.stop() };
}

/** Answers the questions of one read, in either thread. */
export function createLongAnswerer(randomness: Randomness) {
  const readChanges = createPastReader();
  return (question: Question, log: EventLog, options: PastStateOptions): AsyncGenerator<unknown> =>
    'bundle' in question ? bundleText(randomness, log, { ...question.bundle, ...options }) : readChanges(log, question.changes, options);
}
