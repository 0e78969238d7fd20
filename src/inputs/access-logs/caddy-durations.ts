/**
 * Reads the durations in one log of Caddy. Its `duration_format` selects seconds, milliseconds, nanoseconds or a text such as `1m2.5s`, and
 * no line names the unit of its number. So the responses in the log show the unit:
 *
 *     the duration of a response           unit
 *     has a fraction                       seconds, because Caddy writes the other units as whole numbers
 *     is a million or more                 nanoseconds, because few responses take a quarter of an hour
 *     is below ten thousand                milliseconds, because few responses take less than 10 µs
 *     is 0, or lies between these          that of the earlier responses
 */
import { sumOf } from '../../base/lists.ts';

/** `aborted`: newer versions of Caddy log 0 for a response that they could not finish. In milliseconds, a quick response has 0 too. */
export type CaddyDurations = (written: unknown, status: unknown) => number | 'aborted' | undefined;

const msPer = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1, ns: 1e-6 } as const;
type Unit = keyof typeof msPer;

export function createCaddyDurations(): CaddyDurations {
  let unit: Unit | undefined;
  let lastShown: Unit | undefined;
  return (written, status) => {
    if (typeof written === 'string') return written === '0s' ? 'aborted' : textMs(written);
    if (typeof written !== 'number') return undefined;
    if (written === 0) {
      unit ??= 'ms';
      return unit === 'ms' ? 0 : 'aborted';
    }
    const shown = unitShownBy(written);
    if (shown !== undefined && status !== 0 && status !== 499) {
      // A single response, such as a stream that has lasted for an hour, does not change the unit.
      if (unit === undefined || shown === lastShown) unit = shown;
      lastShown = shown;
    }
    return written * msPer[shown === 's' ? shown : (unit ?? (written < 1e4 ? 's' : 'ns'))];
  };
}

function unitShownBy(duration: number): Unit | undefined {
  if (!Number.isInteger(duration)) return 's';
  if (duration >= 1e6) return 'ns';
  return duration < 1e4 ? 'ms' : undefined;
}

/** A text below a millisecond has the unit `µs` or `ns`, and counts as 0. */
function textMs(text: string): number {
  const parts = text.slice(0, 32).matchAll(/(\d+(?:\.\d+)?)(ms|h|m|s)/g);
  return sumOf(Array.from(parts, ([, amount, unit]) => Number(amount) * msPer[unit as Unit]));
}
