/** Runs the writes of a log one after the other. After a failed write there is no other, because its effect on the disk is unknown. */
import { closedLog, LogError, type LogErrorCode, unavailable } from '../log.ts';

export interface WriteQueue {
  /** The error with which writes are rejected; undefined: the store can be written. */
  failure(): LogError | undefined;
  write<T>(work: () => Promise<T>): Promise<T>;
  /** Runs `work` after all queued writes. Its error replaces the failure. */
  recover(work: () => Promise<void>): Promise<void>;
  endFailure(): void;
  /** Number of attempts to recover. */
  recoveries(): number;
  /** From now on, only work that was requested before is completed. */
  beginClosing(): void;
  isClosing(): boolean;
  /** For each new request: throws `log-closed` after `beginClosing`. */
  assertUsable(): void;
}

/** Error codes that `recover` passes on unchanged. Any other error may be temporary, so the log waits and retries. */
const passedThroughErrors: readonly LogErrorCode[] = ['log-unavailable', 'log-tail-lost', 'log-broken', 'log-too-new'];

export function createWriteQueue(initialFailure: LogError | undefined): WriteQueue {
  let failure = initialFailure;
  let lastWrite: Promise<unknown> = Promise.resolve();
  let recoveries = 0;
  let isClosing = false;
  return {
    failure: () => failure,
    write(work) {
      const turn = lastWrite.then(async () => {
        if (failure !== undefined) throw failure;
        try {
          return await work();
        } catch (cause) {
          failure = cause instanceof LogError ? cause : unavailable(cause);
          throw failure;
        }
      });
      lastWrite = turn.catch(() => undefined);
      return turn;
    },
    async recover(work) {
      await lastWrite;
      recoveries += 1;
      try {
        await work();
      } catch (cause) {
        failure = cause instanceof LogError && passedThroughErrors.includes(cause.code) ? cause : unavailable(cause);
        throw failure;
      }
    },
    endFailure() {
      failure = undefined;
    },
    recoveries: () => recoveries,
    beginClosing() {
      isClosing = true;
    },
    isClosing: () => isClosing,
    assertUsable() {
      if (isClosing) throw closedLog();
    },
  };
}
