/**
 * A signal that aborts after a time, or with another signal. On Node 20, `AbortSignal.any` refers to a signal of `AbortSignal.timeout` only
 * weakly, so a garbage collection can remove the timeout, and the operation then waits for ever.
 */
import type { Time } from './host/time.ts';

export function deadlineSignal(time: Time, timeoutMs: number, signal?: AbortSignal): AbortSignal {
  const timeout = new AbortController();
  const deadline = AbortSignal.any(signal === undefined ? [timeout.signal] : [signal, timeout.signal]);
  const expire = (_kept: AbortSignal) => timeout.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  time.setTimeout(() => expire(deadline), timeoutMs).unref();
  return deadline;
}
