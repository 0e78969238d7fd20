/**
 * Delays requests to Cloudflare, which counts those of all zones of a token together: 1,200 in 5 minutes. More of them block the token for
 * minutes. So at most 4 requests start within a second.
 */
import { type Clock, pause } from '../../../platform/clock.ts';

const requestsMax = 4;
/** A second, and a margin for requests that take different time to arrive. */
const windowMs = 1_050;

export interface RequestLimiter {
  /** Resolves when the request may start. Rejects if the signal is aborted before. */
  turn(signal: AbortSignal): Promise<void>;
  /** Cloudflare blocked the token until then. */
  block(until: number): void;
  /** Time until requests are accepted again; 0: now. */
  blockedMs(): number;
}

export function createRequestLimiter(clock: Pick<Clock, 'now' | 'schedule'>): RequestLimiter {
  /** Start times of the latest requests, also of those that wait. */
  const starts: number[] = [];
  let blockedUntil = 0;
  return {
    async turn(signal) {
      signal.throwIfAborted();
      const earliest = starts.length < requestsMax ? 0 : (starts[0] as number) + windowMs;
      const at = Math.max(clock.now(), earliest);
      starts.push(at);
      if (starts.length > requestsMax) starts.shift();
      if (at <= clock.now()) return;
      await pause(clock, at - clock.now(), signal);
      signal.throwIfAborted();
    },
    block(until) {
      blockedUntil = Math.max(blockedUntil, until);
    },
    blockedMs: () => Math.max(0, blockedUntil - clock.now()),
  };
}
