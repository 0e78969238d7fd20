/**
 * The world is at *rest* while no step begins or ends, no command completes, no node starts, and nothing expires. Most rules need
 * not hold at each moment, but only once the rest has lasted for a bound. A breach that ends within its bound is not reported.
 *
 *     the rule is about                     it applies              a breach is a violation
 *     what clients get, and what is said    also beside faults      after the short bound
 *     the return to the usual state         without any fault       after the long bound
 *
 * An earlier breach only shows that the product has not settled. So a phase can end early, when nothing has been wrong for a while.
 */
import { durationMs, hourMs, minuteMs } from '../../base/values/duration.ts';
import type { Findings, Recipient } from './laws.ts';
import type { Truth } from './truth.ts';

export interface Rest {
  readonly boundMs: number;
  /** These take the results of the two rows of the table. */
  readonly held: Recipient;
  readonly healed: Recipient;
  /** When the rest began. */
  since(): number;
  /** The world has changed at that time. */
  interrupt(at: number): void;
  /** For how long no rule has been broken during the rest, apart from those that are violated already. -1: one is broken now. */
  rightMs(withHealed: boolean): number;
}

const usualBoundsMs = { held: 10 * minuteMs, healed: hourMs } as const;
/** A slow check or wait extends both bounds to at least so many of its periods. */
const periodsMin = 10;

/** The bounds leave time for the slowest settings that people have written. */
function boundsOf({ configuration: { regions, domains, overwatch } }: Truth): Readonly<Record<keyof typeof usualBoundsMs, number>> {
  const slowest = { ms: 0, periods: periodsMin };
  JSON.stringify([regions, domains, overwatch.validation, overwatch.notifications], (key, value) => {
    if (/^(interval|check_interval|\w+_wait)$/.test(key)) slowest.ms = Math.max(slowest.ms, durationMs(value ?? '0s'));
    if (key.endsWith('_threshold')) slowest.periods = Math.max(slowest.periods, 2 * (value ?? 0));
    return value;
  });
  const held = Math.max(usualBoundsMs.held, slowest.ms * slowest.periods);
  const returnsMs = domains.map((domain) => durationMs(domain.failback_delay) + durationMs(domain.slow_start));
  return { held, healed: Math.max(usualBoundsMs.healed, held + Math.max(0, ...returnsMs)) };
}

export function createRest(truth: Truth, findings: Findings): Rest {
  const { now } = truth;
  const boundsMs = boundsOf(truth);
  const wrongAt = { held: -Infinity, healed: -Infinity };
  const violated = new Set<string>();
  let since = now();

  const recipientOf = (kind: keyof typeof boundsMs): Recipient => ({
    resultsOf(overwatch, service) {
      const results = findings.resultsOf(overwatch, service);
      return {
        ...results,
        check(guarantee, breach) {
          const key = `${guarantee} ${overwatch} ${service}`;
          if (!breach || violated.has(key)) return results.check(guarantee, false);
          const restMs = now() - since;
          if (restMs < boundsMs[kind]) return void (wrongAt[kind] = now());
          violated.add(key);
          results.check(guarantee, `${breach}, ${Math.floor(restMs / minuteMs)} minutes after the last change of the world`);
        },
      };
    },
  });

  return {
    boundMs: boundsMs.held,
    held: recipientOf('held'),
    healed: recipientOf('healed'),
    since: () => since,
    interrupt: (at) => void (since = Math.max(since, at)),
    rightMs(withHealed) {
      const lastWrongAt = Math.max(wrongAt.held, withHealed ? wrongAt.healed : -Infinity);
      return lastWrongAt === now() ? -1 : now() - Math.max(since, lastWrongAt);
    },
  };
}
