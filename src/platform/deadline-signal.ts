/**
 * A signal that aborts after a time, or with another signal. It does not use `AbortSignal.any`: on Node 20, such a signal stays in memory
 * for as long as it has a listener, even after it has aborted, and a garbage collection can remove a timeout that only it refers to.
 */
import { setMaxListeners } from 'node:events';
import type { Time } from './host/time.ts';

export function deadlineSignal(time: Time, timeoutMs: number, signal?: AbortSignal): AbortSignal {
  const deadline = new AbortController();
  const follow = (): void => deadline.abort(signal?.reason);
  function expire(): void {
    signal?.removeEventListener('abort', follow);
    deadline.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  }
  if (signal?.aborted) follow();
  if (signal !== undefined) setMaxListeners(0, signal);
  signal?.addEventListener('abort', follow);
  time.setTimeout(expire, timeoutMs).unref();
  return deadline.signal;
}
