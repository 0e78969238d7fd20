/**
 * A log file of limited size, for the output of a service. A full file is renamed between two lines, and the oldest is deleted:
 * `agent.log`, `agent.log.1` .. `agent.log.4`.
 */

import { closeSync, fstatSync, mkdirSync, openSync, renameSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { succeeds } from '../../base/try-or.ts';

export interface LogFile {
  /** Text that the disk does not accept is lost. */
  write(text: Uint8Array | string): void;
  close(): void;
}

const olderFiles = 4;
const lineEnd = 0x0a;

/** Appends to the file. Throws if it cannot be opened. `bytesMax`: size at which the next one begins. */
export function openLogFile(path: string, bytesMax = 10 * 1024 * 1024): LogFile {
  mkdirSync(dirname(path), { recursive: true });
  /** Undefined: the next line opens the file. */
  let descriptor: number | undefined = openSync(path, 'a', 0o600);
  let size = fstatSync(descriptor).size;
  let isAtLineEnd = true;

  function close(): void {
    if (descriptor !== undefined) closeSync(descriptor);
    descriptor = undefined;
  }

  /** If another program has the file open, Windows does not rename it. Then it grows, and the older files stay as well. */
  function beginNext(): void {
    close();
    if (!rename(path, `${path}.0`)) return;
    for (let number = olderFiles; number > 0; number--) rename(`${path}.${number - 1}`, `${path}.${number}`);
    size = 0;
  }

  return {
    write(text) {
      const bytes = Buffer.from(text);
      try {
        if (isAtLineEnd && size >= bytesMax) beginNext();
        descriptor ??= openSync(path, 'a', 0o600);
        writeSync(descriptor, bytes);
      } catch {
        // The service continues without its log.
      }
      size += bytes.length;
      isAtLineEnd = bytes.at(-1) === lineEnd;
    },
    close,
  };
}

/** Returns whether the file exists and no other program has it open. */
function rename(from: string, to: string): boolean {
  return succeeds(() => renameSync(from, to));
}
