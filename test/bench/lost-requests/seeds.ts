/**
 * Generated illnesses. Seeds with the same interval share a world, because an idle node costs as much as the checks of a seed. The other
 * seeds of a world can affect a result through the times of its checks, and through limits of the whole node.
 */
import assert from 'node:assert/strict';
import type { Play, Second } from './clients.ts';
import { type Arm, arms, type Comparison, totalOf } from './compare.ts';
import { harmlessKinds, type Kind, kindOf, kinds, playedSeconds } from './illnesses.ts';
import { drawPool, type Pool } from './pools.ts';
import { percentOf, type Report, tableText } from './text.ts';

type ByArm = Readonly<Record<Arm, number>>;

/** Losses are in seconds of the usual demand. */
export interface Outcome {
  readonly seed: number;
  readonly kind: Kind;
  readonly setUp: string;
  readonly unavoidable: number;
  readonly lost: ByArm;
  readonly avoidable: ByArm;
  /** Null: the answers of `latency` also change without an illness. */
  readonly missingSeconds: ByArm | null;
}

/** A seed is worse only if it also loses this share of its requests more. */
const worseShareMin = 0.005;
const worstCount = 10;
const seedsInWorld = 25;

const byArm = (figure: (arm: Arm) => number): ByArm => ({ fixed: figure('fixed'), off: figure('off'), on: figure('on') });

function poolOf(seed: number): Pool {
  const pool = drawPool(seed, kindOf(seed) === 'bad-release' ? 3 : 2);
  // A response that is late for clients must fit into the timeout.
  if (kindOf(seed) !== 'slow' || pool.timeoutMs >= 4_000) return pool;
  return { ...pool, intervalSeconds: Math.max(5, pool.intervalSeconds), timeoutMs: 4_000 };
}

/** The pools of each world. */
export function worldsOf(seeds: readonly number[]): readonly (readonly Pool[])[] {
  const pools = seeds.map(poolOf);
  return [...new Set(pools.map(({ intervalSeconds }) => intervalSeconds))].flatMap((interval) => {
    const alike = pools.filter(({ intervalSeconds }) => intervalSeconds === interval);
    const count = Math.ceil(alike.length / seedsInWorld);
    return Array.from({ length: count }, (_, world) => alike.filter((_, index) => index % count === world));
  });
}

function setUpText({ pool, illness }: Play): string {
  const ill = illness.phases[0]?.servers.length ?? pool.servers.length;
  const nodes = `${pool.overwatches} overwatches${pool.hasAgents ? ', agents' : ''}`;
  const times = `interval ${pool.intervalSeconds} s, timeout ${pool.timeoutMs} ms, TTL ${pool.ttlSeconds} s`;
  return `${ill} of ${pool.servers.length}: ${illness.text}; ${pool.routing}, answers ${pool.answers}, ${times}, ${nodes}`;
}

export function outcomeOf(comparison: Comparison): Outcome {
  const { seed, routing } = comparison.pool;
  const unavoidable = totalOf(comparison.fixed, 'unavoidable');
  const lost = byArm((arm) => totalOf(comparison[arm], 'lost'));
  return {
    seed,
    kind: kindOf(seed),
    setUp: setUpText(comparison),
    unavoidable,
    lost,
    // Queues hold a few seconds of requests, which the unavoidable loss ignores.
    avoidable: byArm((arm) => Math.max(0, lost[arm] - unavoidable)),
    missingSeconds: routing === 'latency' ? null : byArm((arm) => totalOf(comparison[arm], 'missing')),
  };
}

/** An earlier outcome with a new play of the setting. */
export function renewed(earlier: readonly Outcome[], play: Play, seconds: readonly Second[]): Outcome {
  const outcome = earlier.find(({ seed, setUp }) => seed === play.pool.seed && setUp === setUpText(play));
  assert(outcome !== undefined, `the baseline has seed ${play.pool.seed}, with the same set-up`);
  const lost = totalOf(seconds, 'lost');
  return {
    ...outcome,
    lost: { ...outcome.lost, on: lost },
    avoidable: { ...outcome.avoidable, on: Math.max(0, lost - outcome.unavoidable) },
    missingSeconds: outcome.missingSeconds && { ...outcome.missingSeconds, on: totalOf(seconds, 'missing') },
  };
}

function summaryOf(kind: Kind | 'total', outcomes: readonly Outcome[]) {
  const sum = (figure: (outcome: Outcome) => number): number => outcomes.reduce((total, outcome) => total + figure(outcome), 0);
  const watchedSeconds = sum(({ missingSeconds }) => (missingSeconds === null ? 0 : playedSeconds));
  return {
    kind,
    seeds: outcomes.length,
    unavoidable: sum(({ unavoidable }) => unavoidable),
    avoidable: byArm((arm) => sum(({ avoidable }) => avoidable[arm])),
    missingShare: byArm((arm) => sum(({ missingSeconds }) => missingSeconds?.[arm] ?? 0) / Math.max(1, watchedSeconds)),
  };
}

const harmOf = ({ avoidable }: Outcome): number => avoidable.on - avoidable.off;
const isWorse = (outcome: Outcome): boolean => harmOf(outcome) > Math.max(outcome.avoidable.off / 4, worseShareMin * playedSeconds);

export function outcomeText({ seed, kind, avoidable, unavoidable, setUp }: Outcome): string {
  const figures = arms.map((arm) => `${arm} ${avoidable[arm].toFixed(1)}`).join(', ');
  return `seed ${seed}, ${kind}: ${figures}, unavoidable ${unavoidable.toFixed(1)}\n    ${setUp}`;
}

export function reportOf(outcomes: readonly Outcome[]): Report {
  const ofKind = (kind: Kind) => outcomes.filter((outcome) => outcome.kind === kind);
  const byKind = kinds.map((kind) => summaryOf(kind, ofKind(kind))).filter(({ seeds }) => seeds > 0);
  const total = summaryOf('total', outcomes);
  const worse = outcomes.filter(isWorse).sort((one, other) => harmOf(other) - harmOf(one));
  const worst = outcomes.toSorted((one, other) => other.avoidable.on - one.avoidable.on).slice(0, worstCount);
  const lossRows = [...byKind, total].map(({ kind, seeds, unavoidable, avoidable }) => [
    kind,
    seeds,
    unavoidable.toFixed(0),
    ...arms.map((arm) => avoidable[arm].toFixed(0)),
    percentOf(avoidable.on, avoidable.off),
  ]);
  const missingRows = byKind
    .filter(({ kind }) => harmlessKinds.some((harmless) => harmless === kind))
    .map(({ kind, missingShare }) => [kind, percentOf(missingShare.off, 1), percentOf(missingShare.on, 1)]);
  const text = [
    `Avoidable losses in seconds of the usual demand, of ${playedSeconds} for each seed. Off and on: outlier_detection.\n`,
    tableText([['illness', 'seeds', 'unavoidable', ...arms, 'on, % of off'], ...lossRows]),
    tableText([['an address is missing, % of the time', 'off', 'on'], ...missingRows]),
    `Seeds that lose a quarter more with the setting, and at least ${100 * worseShareMin} % of their requests more: ${worse.length}`,
    ...worse.map(outcomeText),
    '\nThe seeds with the greatest avoidable losses with the setting:',
    ...worst.map(outcomeText),
  ];
  return { text: text.join('\n'), json: { total, byKind, worse: worse.map(({ seed }) => seed), outcomes } };
}
