/**
 * Decides whether an unhealthy container is restarted now. Restarts that do not help must not continue for ever, and a container needs time
 * to recover between them.
 *
 *     restarts in the window    since the newest one          decision
 *     `max` or more             any                           exhausted, until the oldest one has left the window
 *     none                      -                             restart
 *     n                         less than backoff * 2^(n-1)   wait
 *     n                         more                          restart
 */
import { backoffMs } from '../../../platform/backoff.ts';
export interface RestartLimits {
  /** Maximum number of restarts in `windowMs`. */
  readonly max: number;
  readonly windowMs: number;
  /** Delay before the second restart, which doubles with each further one. */
  readonly backoffMs: number;
}

export type RestartDecision =
  | { readonly decision: 'restart' }
  /** `until`: when to decide again. */
  | { readonly decision: 'wait' | 'exhausted'; readonly until: number };

/** `restarts`: times of earlier restarts, in ascending order. */
export function decideRestart(
  restarts: readonly number[],
  { max, windowMs, backoffMs: firstMs }: RestartLimits,
  now: number,
): RestartDecision {
  const recent = restarts.filter((at) => at + windowMs > now);
  if (recent.length >= max) return { decision: 'exhausted', until: (recent.at(-max) ?? now) + windowMs };
  const last = recent.at(-1);
  if (last === undefined) return { decision: 'restart' };
  const until = last + backoffMs({ firstMs, maxMs: Infinity }, recent.length - 1);
  return until > now ? { decision: 'wait', until } : { decision: 'restart' };
}
