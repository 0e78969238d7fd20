/** The results of the incidents as a table, and the targets that this build must meet. */
import { type Contender, contenders } from './contenders.ts';
import { incidents } from './incidents.ts';
import { ttlSeconds } from './outage.ts';

/** Seconds are those of outage for a client: the failed share of its requests, times the length of the incident. */
export interface Result {
  readonly computedSeconds: number;
  readonly unboundSeconds: number;
  readonly bindSeconds: number;
  /** The share of direct requests to the primary that fail in the first minute. */
  readonly failedShareOfPrimary: number;
  /** Each change of a nameserver's answer, with the seconds since the start of the incident. */
  readonly answers: Readonly<Record<string, readonly string[]>>;
}

export type Results = Readonly<Partial<Record<Contender, Result>>>;

/** With the checks of `add`, the first failing check starts after half an interval on average, and two retries follow. */
const detectionSeconds = { error: 2.5 + 2 * 2, timeout: 2.5 + 3 * 4 } as const;

/** An incident begins anywhere between two checks, so two runs of the same program differ by up to one interval. */
const noiseSeconds = 5;

/** The best that DNS allows: clients stay at the primary for the detection and half a TTL. */
export function bestSecondsOf(name: string, results: Results, seconds: number): number {
  const { checksFailBy, unavoidableShare = 0 } = incidents[name] ?? {};
  if (checksFailBy === undefined) return unavoidableShare * seconds;
  const all = Object.values(results);
  const failedShare = all.reduce((sum, result) => sum + result.failedShareOfPrimary, 0) / all.length;
  return failedShare * Math.min(seconds, detectionSeconds[checksFailBy] + ttlSeconds / 2);
}

/** Only the computed clients are judged, because they are steady. */
export function missedTargetsOf(name: string, results: Results, seconds: number): readonly string[] {
  const [own, old] = [results.build?.computedSeconds, results['0.5.0']?.computedSeconds];
  const limits: readonly (readonly [string, number | false])[] = [
    ['1.3 times the best', name === 'closed-firewall' && 1.3 * bestSecondsOf(name, results, seconds)],
    ['a third of 0.5.0', name === 'lossy-uplink' && old !== undefined && old / 3],
    [`1.1 times 0.5.0, plus ${noiseSeconds} s`, old !== undefined && 1.1 * old + noiseSeconds],
  ];
  return limits.flatMap(([target, limit]) =>
    own === undefined || limit === false || own <= limit
      ? []
      : [`${name}: ${own.toFixed(1)} s is more than ${target} (${limit.toFixed(1)} s)`],
  );
}

/** A cell has the seconds of the computed clients, and in brackets those of the clients of unbound and of BIND. */
export function tableOf(played: Readonly<Record<string, Results>>, seconds: number): string {
  const cellOf = (result: Result | undefined) =>
    result === undefined
      ? '-'
      : `${result.computedSeconds.toFixed(0)} (${result.unboundSeconds.toFixed(0)}, ${result.bindSeconds.toFixed(0)})`;
  const head = ['seconds of outage: computed (unbound, BIND)', 'best', ...contenders];
  const rows = Object.entries(played).map(([name, results]) => [
    name,
    bestSecondsOf(name, results, seconds).toFixed(0),
    ...contenders.map((contender) => cellOf(results[contender])),
  ]);
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
