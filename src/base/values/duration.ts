/** Parses and formats durations (`500ms`, `30s`, `1h30m`) in the notation of the original OpenGSLB configuration. */

const unitMs: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

export const durationPattern = /^(?:\d+(?:\.\d+)?(?:ns|us|µs|ms|s|m|h|d))+$/;

/** Units as people write them. `M` is not among them: it is a month in many tools. */
const unitSpellings: readonly (readonly [spelling: RegExp, unit: string, factor?: number])[] = [
  [/^ns$/, 'ns'],
  [/^[uµμ]s$/, 'us'],
  [/^(?:ms|msecs?|millis|milliseconds?)$/i, 'ms'],
  [/^(?:s|secs?|seconds?)$/i, 's'],
  [/^m$/, 'm'],
  [/^(?:mins?|minutes?)$/i, 'm'],
  [/^(?:h|hrs?|hours?)$/i, 'h'],
  [/^(?:d|days?)$/i, 'd'],
  [/^(?:w|weeks?)$/i, 'd', 7],
];

/** Converts `1m 30s`, `2 hours`, `1w`, `PT5M` (ISO 8601) and `0` to the notation of `durationPattern`. Other text stays as it is. */
export function canonicalDuration(text: string): string {
  if (durationPattern.test(text) || text.length > 100) return text;
  if (text === '0') return '0s';
  const isIso = /^P(?:\d+W)?(?:\d+D)?(?:T(?:[\d.]+[HMS])+)?$/.test(text);
  const written = isIso ? text.replace(/[PT]/g, '').toLowerCase() : text.trim();
  const converted = written.replace(/(\d+(?:\.\d+)?)\s*(\p{L}+)\s*/gu, (part: string, amount: string, word: string) => {
    const [, unit, factor] = unitSpellings.find(([spelling]) => spelling.test(word)) ?? [];
    return unit === undefined ? part : `${factor === undefined ? amount : Number(amount) * factor}${unit}`;
  });
  return durationPattern.test(converted) ? converted : text;
}

/** Milliseconds, rounded to a whole number. `text` must match `durationPattern`; the schemas ensure it. */
export function durationMs(text: string): number {
  // Most have one whole number, and are read for each server or signature.
  if (/^\d+[smh]$/.test(text)) return Number.parseInt(text, 10) * (unitMs[text.slice(-1)] as number);
  let total = 0;
  for (const [, amount, unit] of text.matchAll(/(\d+(?:\.\d+)?)(ns|us|µs|ms|s|m|h|d)/gy)) {
    total += Number(amount) * (unitMs[unit as string] as number);
  }
  return Math.round(total);
}

/** The shortest notation of a whole number of milliseconds: 90000 is `1m30s`. */
export function durationText(ms: number): string {
  if (ms === 0) return '0s';
  let rest = ms;
  let text = '';
  for (const unit of ['d', 'h', 'm', 's', 'ms']) {
    const size = unitMs[unit] as number;
    const count = Math.floor(rest / size);
    if (count > 0) text += `${count}${unit}`;
    rest -= count * size;
  }
  return text;
}

export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;
export const dayMs = 24 * hourMs;

/** The beginning of the minute, hour or day in UTC. */
export const floorTo = (time: number, stepMs: number): number => Math.floor(time / stepMs) * stepMs;
