/** Keeps checks within the limit of open files, so that hanging servers leave descriptors for the log, the API and DNS over TCP. */
import { type ReadText, readText } from './control-groups.ts';
import type { Logger } from './logger.ts';

/** Left to the rest of the node: half of the limit, and at most this. */
const reservedMax = 1_024;

/** Returns the configured number of concurrent checks, or fewer with a warning; for 0, all that fit. Only Linux has a limit that can be read. */
export function concurrentChecksWithinFileLimit(configured: number, logger: Pick<Logger, 'warn'>, read: ReadText = readText): number {
  const openFilesMax = Number(/^Max open files +(\d+)/m.exec(read('/proc/self/limits') ?? '')?.[1] ?? Number.POSITIVE_INFINITY);
  const possible = Math.max(Math.floor(openFilesMax / 2), openFilesMax - reservedMax);
  if (configured === 0) return possible;
  if (configured <= possible) return configured;
  logger.warn({ configured, used: possible, openFilesMax }, 'max_concurrent lowered to fit ulimit -n');
  return possible;
}
