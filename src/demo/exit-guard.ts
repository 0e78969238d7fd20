/**
 * Loaded into every child process of the demo. When the demo ends, even by SIGKILL, the channel to it closes, and the child
 * stops as if it had received a signal.
 */
import { isMainThread } from 'node:worker_threads';

/** Timeout of an orderly stop. */
const stopTimeoutMs = 5_000;

if (isMainThread && process.channel) {
  process.once('disconnect', () => {
    setTimeout(() => process.exit(1), stopTimeoutMs).unref();
    process.kill(process.pid, 'SIGTERM');
  });
  // The listener must not keep a finished program running.
  process.channel.unref();
}
