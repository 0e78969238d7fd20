/** Removes temporary files when a signal or `process.exit` ends the process, because no `finally` block runs then. */
import { rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { constants } from 'node:os';

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const paths = new Set<string>();
/** Another thread can add a file to a folder while it is removed. */
const attemptsMax = 3;

/** `path` is a file or a folder. Returns a function that removes it earlier. */
export function removeAtExit(path: string): () => Promise<void> {
  if (paths.size === 0) {
    process.on('exit', removeAll);
    for (const signal of signals) process.prependListener(signal, onSignal);
  }
  paths.add(path);
  return async () => {
    await rm(path, { recursive: true, force: true });
    paths.delete(path);
    if (paths.size === 0) stopListening();
  };
}

function stopListening(): void {
  process.off('exit', removeAll);
  for (const signal of signals) process.off(signal, onSignal);
}

function onSignal(signal: NodeJS.Signals): void {
  // Another listener, such as that of a node, decides whether the process ends.
  if (process.listenerCount(signal) > 1) return;
  removeAll();
  stopListening();
  // A shell stops a script only if the signal itself ended the command.
  if (process.platform !== 'win32') process.kill(process.pid, signal);
  // The first process of a container ignores that signal.
  process.exit(128 + constants.signals[signal]);
}

function removeAll(): void {
  for (const path of paths) {
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      try {
        rmSync(path, { recursive: true, force: true });
        break;
      } catch {
        // A remaining file must not change the exit code.
      }
    }
  }
}
