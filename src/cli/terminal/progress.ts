/** A progress line for long tasks. It appears only on a terminal, and only after the first second. */
import type { Io } from '../io.ts';

export interface Progress {
  /** Shows as much of the text as fits into one line, at most ten times per second. */
  show(text: () => string): void;
  /** Removes the line. */
  clear(): void;
}

const quietMs = 1000;
const betweenMs = 100;

export function progress(io: Io): Progress {
  let next = io.time.wall() + quietMs;
  let shown = false;
  return {
    show(text) {
      if (!io.stderr.isTTY || io.time.wall() < next) return;
      next = io.time.wall() + betweenMs;
      shown = true;
      io.stderr.write(`\r\x1b[2K${text().slice(0, (io.stderr.columns || Infinity) - 1)}`);
    },
    clear() {
      if (shown) io.stderr.write('\r\x1b[2K');
      shown = false;
    },
  };
}
