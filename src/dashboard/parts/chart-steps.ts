/** The data of charts: steps of time with one value for each layer, from traffic and from health checks. */
import type { TrafficHistory } from '../../history/traffic/shapes.ts';
import { unrecordedText } from '../../history/traffic/unrecorded-text.ts';
import type { CheckResult } from '../sources/history-source.ts';

/** Times in milliseconds. A time without a step has no data. */
export interface ChartStep {
  readonly from: number;
  readonly to: number;
  /** From the bottom to the top; undefined: none were measured. */
  readonly values: readonly number[] | undefined;
  /** Why the measurement failed. */
  readonly failure?: string | undefined;
  /** Why the values may be too low, or that a check was slow. */
  readonly warning?: string;
}

/** Times, and the upper edge of each layer at them. An area covers its steps completely, and null separates it from the next one. */
export function stackedPoints(steps: readonly ChartStep[], layers: number): { times: number[]; edges: (number | null)[][] } {
  const times: number[] = [];
  const edges = Array.from({ length: layers }, (): (number | null)[] => []);
  const add = (at: number, values: readonly number[] | undefined) => {
    times.push(at);
    let sum = 0;
    for (const [layer, edge] of edges.entries()) edge.push(values === undefined ? null : (sum += values[layer] ?? 0));
  };
  const measured = steps.filter(({ values }) => values !== undefined);
  for (const [index, { from, to, values }] of measured.entries()) {
    if (measured[index - 1]?.to !== from) add(from, values);
    add((from + to) / 2, values);
    if (measured[index + 1]?.from === to) continue;
    add(to - 0.5, values);
    add(to - 0.25, undefined);
  }
  return { times, edges };
}

export function chartStepAt(steps: readonly ChartStep[], at: number): ChartStep | undefined {
  return steps.find(({ from, to }) => from <= at && at < to);
}

/** Queries per second: one value for each region, then the failed ones. */
export function trafficSteps({ steps, step_seconds: stepSeconds }: TrafficHistory, regions: readonly string[]): readonly ChartStep[] {
  return steps
    .filter((step) => step.recorded_seconds > 0)
    .map((step) => ({
      from: Date.parse(step.from),
      to: Date.parse(step.from) + stepSeconds * 1_000,
      values: [...regions.map((region) => step.regions[region] ?? 0), step.failed].map((count) => count / step.recorded_seconds),
      ...(step.unrecorded.length > 0 && { warning: unrecordedText(step.unrecorded) }),
    }));
}

/** `0.25`, `12.5`, `1.2k`: at most three digits. */
export function rateText(rate: number): string {
  if (rate > 0 && rate < 0.01) return '<0.01';
  const rounded = Number(rate < 1 ? rate.toFixed(2) : rate.toPrecision(3));
  if (rounded >= 1e6) return `${rounded / 1e6}M`;
  return rounded >= 1e3 ? `${rounded / 1e3}k` : String(rounded);
}

export interface ServerChecks {
  readonly server: string;
  /** With the durations of connect, TLS and first byte. A failed check has none. */
  readonly steps: readonly ChartStep[];
  /** Of the checks that succeeded; undefined: none did. */
  readonly meanMs: number | undefined;
  readonly failed: number;
  /** With the late ones. */
  readonly slow: number;
  readonly looks: number;
  /** The error of the newest check. */
  readonly error: string | undefined;
}

/** Servers that fail first, then those that had failed, then the slowest. `checks`: in chronological order. */
export function checksByServer(checks: readonly CheckResult[]): readonly ServerChecks[] {
  const groups = Map.groupBy(checks, ({ server }) => server);
  const rank = ({ error, failed }: ServerChecks) => (error !== undefined ? 2 : Number(failed > 0));
  return Array.from(groups, ([server, results]) => {
    const passed = results.filter(({ error }) => error === null);
    return {
      server,
      steps: checkSteps(results),
      meanMs: passed.length === 0 ? undefined : passed.reduce((sum, { totalMs }) => sum + totalMs, 0) / passed.length,
      failed: results.length - passed.length,
      slow: results.filter(({ delay }) => delay !== undefined).length,
      looks: results.filter(({ isLook }) => isLook).length,
      error: results.at(-1)?.error ?? undefined,
    };
  }).sort((a, b) => rank(b) - rank(a) || (b.meanMs ?? 0) - (a.meanMs ?? 0));
}

const delayTexts = { slow: 'Much slower than usual', late: 'Passed only after the timeout' };

/** A result lasts until the next one, unless that is later than three usual intervals of the scheduled checks. */
function checkSteps(results: readonly CheckResult[]): readonly ChartStep[] {
  const scheduled = results.filter(({ isLook }) => !isLook);
  const intervals = scheduled.slice(1).map(({ at }, index) => at - (scheduled[index] as CheckResult).at);
  const usualMs = intervals.sort((a, b) => a - b)[Math.floor(intervals.length / 2)] || 1_000;
  return results.flatMap(({ at, error, connectMs, tlsMs, firstByteMs, delay }, index) => {
    const next = results[index + 1]?.at ?? Number.POSITIVE_INFINITY;
    if (next === at) return [];
    const values = error === null ? [connectMs ?? 0, tlsMs ?? 0, firstByteMs ?? 0] : undefined;
    return {
      from: at,
      to: next - at > 3 * usualMs ? at + usualMs : next,
      values,
      failure: error ?? undefined,
      ...(delay && { warning: delayTexts[delay] }),
    };
  });
}
