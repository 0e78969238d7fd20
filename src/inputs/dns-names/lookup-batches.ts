/** Thousands of names may be looked up at once, so their results reach the engine and the logger in batches. */
import type { LookupFallback, NameProblem } from '../../dns/resolution/name-resolver.ts';
import type { Engine } from '../../engine/engine.ts';
import type { World } from '../../engine/world.ts';
import type { Logger } from '../../platform/logger.ts';

export interface LookupOptions extends Pick<World, 'clock' | 'random'> {
  readonly engine: Engine;
  readonly fallback: LookupFallback;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

/** Names in one command, so that it takes a few milliseconds. */
const recordedAtOnce = 256;

/** Records the newest results of all names together that were looked up while the previous ones were being recorded. */
export function createBatches<T>(record: (results: readonly T[]) => Promise<unknown>): (name: string, result: T) => Promise<void> {
  const waiting = new Map<string, T>();
  let recording: Promise<void> | undefined;

  async function recordAll(): Promise<void> {
    while (waiting.size > 0) {
      const taken = [...waiting].slice(0, recordedAtOnce);
      for (const [name] of taken) waiting.delete(name);
      await record(taken.map(([, result]) => result));
    }
    recording = undefined;
  }

  return (name, result) => {
    waiting.set(name, result);
    recording ??= recordAll();
    return recording;
  };
}

const logIntervalMs = 60_000;
const namesShown = 10;

interface ProblemLog {
  add(name: string, problem: NameProblem | undefined): void;
  stop(): void;
}

/** Logs when problems begin and end: at once, and then at most once a minute for all names together. */
export function createProblemLog(
  clock: World['clock'],
  logger: Pick<Logger, 'info' | 'warn'>,
  messages: { readonly begun: string; readonly ended: string },
): ProblemLog {
  const changes = new Map<string, NameProblem | undefined>();
  let cancel: (() => void) | undefined;

  function log(): void {
    cancel = undefined;
    if (changes.size === 0) return;
    const begun = [...changes].flatMap(([name, problem]) => (problem === undefined ? [] : [{ name, reason: problem.reason }]));
    const ended = [...changes].flatMap(([name, problem]) => (problem === undefined ? [name] : []));
    const remedy = 'check the name and the resolvers; the addresses that a peer finds, or the last known ones, are in use';
    if (begun.length > 0) logger.warn({ count: begun.length, names: begun.slice(0, namesShown), remedy }, messages.begun);
    if (ended.length > 0) logger.info({ count: ended.length, names: ended.slice(0, namesShown) }, messages.ended);
    changes.clear();
    cancel = clock.schedule(clock.now() + logIntervalMs, log);
  }

  return {
    add(name, problem) {
      changes.set(name, problem);
      if (cancel === undefined) log();
    },
    stop: () => cancel?.(),
  };
}
