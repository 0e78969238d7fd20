/** The results of the incidents as a table, and the targets that this build must meet. */
import { type Contender, contenders } from './contenders.ts';
import { incidents } from './incidents.ts';
import { hosts, provider, standby } from './network.ts';
import { ttlSeconds } from './outage.ts';
import type { Price } from './price.ts';

/** Seconds are those of outage for a client: the failed share of its requests, times the length of the incident. */
export interface Result {
  readonly computedSeconds: number;
  readonly unboundSeconds: number;
  readonly bindSeconds: number;
  /** Omitted: the contender states none. */
  readonly price?: Price | undefined;
  /** The share of direct requests to the primary that fail in the first minute. */
  readonly failedShareOfPrimary: number;
  /** The first answer of each nameserver, and each change. */
  readonly answers: Readonly<Record<string, readonly Answer[]>>;
}

interface Answer {
  /** They count from the start of the incident. */
  readonly seconds: number;
  readonly addresses: readonly string[];
}

export type Results = Readonly<Partial<Record<Contender, Result>>>;

/** With the checks of `add`, the first failing check starts after half an interval on average, and two retries follow. */
const detectionSeconds = { error: 2.5 + 2 * 2, timeout: 2.5 + 3 * 4 } as const;

/** An incident begins anywhere between two checks, so two runs of the same program differ by up to one interval. */
const noiseSeconds = 5;

/** The best that DNS allows with a fixed TTL: clients stay at the primary for the detection and half a TTL. */
export function bestSecondsOf(name: string, results: Results, seconds: number): number {
  const { checksFailBy, unavoidableShare = 0 } = incidents[name] ?? {};
  if (checksFailBy === undefined) return unavoidableShare * seconds;
  const all = Object.values(results);
  const failedShare = all.reduce((sum, result) => sum + result.failedShareOfPrimary, 0) / all.length;
  return failedShare * Math.min(seconds, detectionSeconds[checksFailBy] + ttlSeconds / 2);
}

const replacedWithinSeconds = 30;

const answersOfProvider = (results: Results): readonly Answer[] => results.provider?.answers[provider.name] ?? [];
const changesAtProvider = (results: Results): readonly Answer[] => answersOfProvider(results).filter(({ seconds }) => seconds >= 0);

function missedAtProvider(name: string, results: Results): readonly string[] {
  const { changesMax = Infinity, standbyIs } = incidents[name] ?? {};
  const changes = changesAtProvider(results).length;
  const isLate = answersOfProvider(results)
    .filter((_, index, all) => (all[index + 1]?.seconds ?? Infinity) > replacedWithinSeconds)
    .some(({ addresses }) => !addresses.includes(standby.address) || (standbyIs === 'alone' && addresses.length > 1));
  return [
    ...(changes > changesMax ? [`${name}: ${changes} changes at the provider are more than ${changesMax}`] : []),
    ...(standbyIs !== undefined && isLate ? [`${name}: the provider has a wrong answer after ${replacedWithinSeconds} s`] : []),
  ];
}

/** Only the computed clients are judged, because they are steady. */
export function missedTargetsOf(name: string, results: Results, seconds: number): readonly string[] {
  const [own, released, gdnsd] = [results.build, results.release, results.gdnsd].map((result) => result?.computedSeconds);
  const limits: readonly (readonly [string, number | false])[] = [
    ['its target', name === 'site-refuses' && 20],
    ['its target', name === 'host-goes-dark' && 25],
    ['1.3 times the best', name === 'closed-firewall' && 1.3 * bestSecondsOf(name, results, seconds)],
    ['a third of gdnsd', name === 'lossy-uplink' && gdnsd !== undefined && gdnsd / 3],
    [`1.1 times the release, plus ${noiseSeconds} s`, released !== undefined && 1.1 * released + noiseSeconds],
  ];
  const missed = limits.flatMap(([target, limit]) =>
    own === undefined || limit === false || own <= limit
      ? []
      : [`${name}: ${own.toFixed(1)} s is more than ${target} (${limit.toFixed(1)} s)`],
  );
  return [...missed, ...missedAtProvider(name, results)];
}

/** A cell has the seconds of the computed clients, and in brackets those of the clients of unbound and of BIND. */
export function tableOf(played: Readonly<Record<string, Results>>, seconds: number): string {
  const cellOf = (result: Result | undefined) =>
    result === undefined
      ? '-'
      : `${result.computedSeconds.toFixed(0)} (${result.unboundSeconds.toFixed(0)}, ${result.bindSeconds.toFixed(0)})`;
  const hostOf = (address: string) => hosts.find((host) => host.address === address)?.name ?? address;
  const changeText = ({ seconds: at, addresses }: Answer) => `${at} s: ${addresses.map(hostOf).join(' and ')}`;
  const head = ['seconds of outage: computed (unbound, BIND)', 'best', ...contenders, 'changes at the provider'];
  const rows = Object.entries(played).map(([name, results]) => [
    name,
    bestSecondsOf(name, results, seconds).toFixed(0),
    ...contenders.map((contender) => cellOf(results[contender])),
    changesAtProvider(results).map(changeText).join(', ') || '-',
  ]);
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
