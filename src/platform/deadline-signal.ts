/**
 * Signals that abort after a time, or with other signals. They do not use `AbortSignal.any` and `AbortSignal.timeout`, whose end
 * depends on the garbage collector and on the real clock, so that a seed would not repeat a simulation. The former also leaves memory in a
 * long-lived signal for each operation.
 */
import { setMaxListeners } from 'node:events';
import type { Time } from './host/time.ts';

interface LinkedAbort extends Pick<AbortController, 'signal' | 'abort'> {
  /** Call it when the operation has ended. */
  release(): void;
}

/** A controller that also aborts with these signals, until it is released. */
export function linkedAbort(...sources: readonly (AbortSignal | undefined)[]): LinkedAbort {
  const controller = new AbortController();
  const signals = sources.filter((source) => source !== undefined);
  const follow = (): void => controller.abort(signals.find(({ aborted }) => aborted)?.reason);
  for (const source of signals) {
    if (source.aborted) follow();
    setMaxListeners(0, source);
    source.addEventListener('abort', follow);
  }
  return {
    signal: controller.signal,
    abort: (reason) => controller.abort(reason),
    release() {
      for (const source of signals) source.removeEventListener('abort', follow);
    },
  };
}

export function deadlineSignal(time: Time, timeoutMs: number, signal?: AbortSignal): AbortSignal {
  const deadline = linkedAbort(signal);
  function expire(): void {
    deadline.release();
    deadline.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  }
  time.setTimeout(expire, timeoutMs).unref();
  return deadline.signal;
}
