/**
 * Turns a disk that hangs into one that fails. A system call cannot be cancelled, so a late call is rejected and left running.
 *
 *     call                                  is rejected
 *     a write                               after 3 s. It may still complete, so `recover` waits for it and replaces what it stored
 *     a read, while a late write is running after 1 s, or at once if an earlier read is late, because each occupies a thread of libuv
 *     any other read; a first `recover`     never, because no answer waits for it. A late `recover` counts as a late write
 *
 * The time is counted in ticks of a timer, so a process that was paused or busy does not blame its disk.
 */
import type { Time } from '../../../platform/host/time.ts';
import type { BatchStore } from '../batch-store.ts';
import { HungDiskError } from '../log.ts';

type Kind = 'write' | 'read';

const tickMs = 250;
const deadlinesMs: Readonly<Record<Kind, number>> = { write: 3_000, read: 1_000 };

interface Call {
  readonly kind: Kind;
  readonly result: Promise<unknown>;
  readonly reject: (error: HungDiskError) => void;
  waitedMs: number;
}

export interface StoreWithDeadlines extends BatchStore, Pick<CallWatch, 'writesEnded' | 'hangs'> {
  /** Until this call, the store waits for as long as the disk needs. A write that is under way gets its deadline now. */
  startDeadlines(time: Time, onLateRead: () => void): void;
}

export function withDeadlines(store: BatchStore): StoreWithDeadlines {
  const { watch, writesEnded, hangs, start } = createCallWatch();
  const write = <T>(call: () => Promise<T>): Promise<T> => watch('write', call);
  const read = <T>(call: () => Promise<T>): Promise<T> => watch('read', call);
  return {
    startDeadlines: start,
    writesEnded,
    hangs,
    write: (...batch) => write(() => store.write(...batch)),
    sync: (end) => write(() => store.sync(end)),
    recordStart: (beginning) => write(() => store.recordStart(beginning)),
    remove: (from, before) => write(() => store.remove(from, before)),
    reclaim: (from, before) => store.reclaim(from, before),
    size: (from) => read(() => store.size(from)),
    async recover(synced, records, end, isOurs, isReopened) {
      await writesEnded();
      const recover = (): Promise<void> => store.recover(synced, records, end, isOurs, isReopened);
      if (isReopened) return write(recover);
      const recovering = recover();
      // Its caller waits without a deadline, but readers must not wait for a disk that hangs meanwhile.
      write(() => recovering).catch(() => {});
      return recovering;
    },
    async *read(from) {
      const chunks = store.read(from)[Symbol.asyncIterator]();
      try {
        for (let next = await read(() => chunks.next()); !next.done; next = await read(() => chunks.next())) yield next.value;
      } finally {
        const closing = chunks.return?.().catch(() => undefined);
        await read(async () => closing);
      }
    },
    close: () => writesEnded().then(() => store.close()),
  };
}

interface CallWatch {
  start(time: Time, onLateRead: () => void): void;
  hangs(kind: Kind): boolean;
  watch<T>(kind: Kind, call: () => Promise<T>): Promise<T>;
  /** Resolves when the running writes have ended, with or without an error. */
  writesEnded(): Promise<unknown>;
}

function createCallWatch(): CallWatch {
  const running = new Set<Call>();
  let time: Time | undefined;
  let onLateRead = (): void => {};
  let isTicking = false;

  const isLate = ({ kind, waitedMs }: Call): boolean => waitedMs > deadlinesMs[kind];
  const runningOf = (kind: Kind): readonly Call[] => [...running].filter((call) => call.kind === kind);
  const hangs = (kind: Kind): boolean => runningOf(kind).some(isLate);

  function tick(): void {
    const timelyReads = runningOf('read').filter((call) => !isLate(call));
    for (const call of running) call.waitedMs += tickMs;
    if (timelyReads.some(isLate)) onLateRead();
    if (hangs('write')) for (const call of [...running].filter(isLate)) call.reject(new HungDiskError());
    isTicking = false;
    scheduleTick();
  }

  function scheduleTick(): void {
    if (isTicking || time === undefined || running.size === 0) return;
    isTicking = true;
    time.setTimeout(tick, tickMs).unref();
  }

  return {
    hangs,
    start(timers, listener) {
      [time, onLateRead] = [timers, listener];
      scheduleTick();
    },
    watch(kind, begin) {
      if (time === undefined && kind === 'read') return begin();
      if (kind === 'read' && hangs('write') && hangs('read')) return Promise.reject(new HungDiskError());
      return new Promise((resolve, reject) => {
        const result = begin();
        const call: Call = { kind, result, reject, waitedMs: 0 };
        running.add(call);
        scheduleTick();
        result.finally(() => running.delete(call)).then(resolve, reject);
      });
    },
    writesEnded: () => Promise.allSettled(runningOf('write').map(({ result }) => result)),
  };
}
