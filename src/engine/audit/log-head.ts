/**
 * Publishes the head of the log: position and hash of its last synced batch, as a log line and a metric. The hash authenticates
 * everything before it, so a copy on another machine reveals a log that was rewritten later (`opengslb log verify --head`).
 */

import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import type { EventLog, LogEnd } from '../log/log.ts';

/** Short enough to limit what can be rewritten unnoticed; each head is a series of the metric. */
const everyMs = 600_000;

export interface LogHead {
  /** As it was last published; undefined before that. */
  readonly published: () => LogEnd | undefined;
  start(): void;
  stop(): void;
}

export function createLogHead(clock: Clock, log: Pick<EventLog, 'synced'>, logger: Pick<Logger, 'info'>): LogHead {
  let published: LogEnd | undefined;
  let cancel: (() => void) | undefined;
  const publish = () => {
    const { synced } = log;
    if (synced.position !== (published?.position ?? 0)) {
      published = synced;
      logger.info({ head: `${synced.position}:${Buffer.from(synced.hash).toString('hex')}` }, 'log head');
    }
    cancel = clock.schedule(clock.now() + everyMs, publish);
  };
  return { published: () => published, start: publish, stop: () => cancel?.() };
}
