/**
 * Keeps closer looks from causing the failures that they look for.
 *
 *     the check                                                 its looks
 *     usually takes more than half of its timeout               none: a scheduled check that waits behind one would fail
 *     usually takes longer than a quarter of a second           leave three times that time between them
 *     has had 180 looks in a short time                         one in three seconds
 *     or another one of its name has got the status 429         none for an hour
 *
 * Looks may have used up a quota. So for a quarter of an hour after the last look, the status 429 counts as no failure.
 */
import type { CheckResult, CheckTarget } from '../check.ts';

type Named = readonly { readonly service: string }[];

export interface LookLimits {
  /** `servers`: those that share the check. */
  allows(target: CheckTarget, usualUs: number | undefined, servers: Named, now: number): boolean;
  /** Counts a look, and returns the least time until the next one. */
  started(target: CheckTarget, usualUs: number | undefined, now: number): number;
  /** Notes a 429, and returns whether looks may have caused it. */
  limited(target: CheckTarget, servers: Named, now: number): boolean;
}

const burst = { looks: 180, everyMs: 3_000 } as const;
const usualTimesPerLook = 4;
const quotaMs = 900_000;
const suspendedMs = 3_600_000;

export const isRateLimited = ({ ok, status }: CheckResult): boolean => !ok && status === 429;

export function createLookLimits(): LookLimits {
  /** `paidAt`: when the looks so far would have ended at the lasting pace. */
  const used = new WeakMap<CheckTarget, { readonly lastAt: number; readonly paidAt: number }>();
  /** By service, the oldest first. */
  const suspended = new Map<string, { readonly until: number; readonly excusedUntil: number }>();

  function forgetExpired(now: number): void {
    for (const [service, { until }] of suspended) {
      if (until > now) return;
      suspended.delete(service);
    }
  }

  return {
    allows({ timeoutMs }, usualUs, servers, now) {
      forgetExpired(now);
      return (usualUs ?? 0) <= 500 * timeoutMs && !servers.some(({ service }) => suspended.has(service));
    },
    started(target, usualUs, now) {
      const paidAt = Math.max(now, used.get(target)?.paidAt ?? 0) + burst.everyMs;
      used.set(target, { lastAt: now, paidAt });
      return Math.max(paidAt - now - burst.looks * burst.everyMs, (usualTimesPerLook * (usualUs ?? 0)) / 1_000);
    },
    limited(target, servers, now) {
      forgetExpired(now);
      const excusedUntil = (used.get(target)?.lastAt ?? Number.NEGATIVE_INFINITY) + quotaMs;
      const excuses = servers.map(({ service }) => {
        const own = { until: now + suspendedMs, excusedUntil: Math.max(excusedUntil, suspended.get(service)?.excusedUntil ?? 0) };
        suspended.delete(service);
        suspended.set(service, own);
        return own.excusedUntil > now;
      });
      return excuses.includes(true);
    },
  };
}
