/**
 * Ends a process that still has worker threads by _exit(2). Node would terminate each thread and wait for it: that aborts the process if
 * one is loading koffi, and never ends if one is blocked in a system call. All listeners of `exit` still run, and the exit code stays.
 */
import { inspect } from 'node:util';
import { cFunction, hasKoffi } from '../../native/load-koffi.ts';

/** `threads`: those that have not exited. */
export function exitPastThreads(threads: ReadonlySet<{ readonly isBlocked: boolean }>): void {
  /** Node prints it only after the listeners of `exit`. */
  let uncaught: Error | undefined;
  process.on('uncaughtExceptionMonitor', (error) => {
    if (process.listenerCount('uncaughtException') === 0) uncaught = error;
  });
  process.on('exit', function onExit(code) {
    if (threads.size === 0) return;
    const canExit = process.platform !== 'win32' && hasKoffi();
    // Without koffi no thread can abort the process.
    if (!canExit && ![...threads].some(({ isBlocked }) => isBlocked)) return;
    try {
      const listeners = process.listeners('exit');
      for (const later of listeners.slice(listeners.indexOf(onExit) + 1)) later(code);
      if (uncaught !== undefined) process.stderr.write(`${inspect(uncaught)}\n`);
    } finally {
      if (canExit) cFunction('void _exit(int code)')(Number(process.exitCode ?? code));
      process.kill(process.pid, 'SIGKILL');
    }
  });
}
