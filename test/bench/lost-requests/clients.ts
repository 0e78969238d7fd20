/**
 * The clients of a pool during an illness, second by second. They ask all overwatches equally, and their caches expire evenly within the
 * TTL. Losses are in seconds of the usual demand: 6 is a hundredth of the requests of ten minutes.
 *
 * A request is lost if it gets no address, if it fails, if its server takes more than `lateMs`, or if the queue rejects it. The wait in a
 * queue does not count as late: otherwise the slightest overload would lose all requests, and the best answer would sacrifice one server.
 */
import { createRequestQueue } from '../../../src/simulation/world/request-queue.ts';
import type { Servers } from '../../../src/simulation/world/servers.ts';
import { meanOf, type Shares } from './answers.ts';
import type { Illness, Phase } from './illnesses.ts';
import type { Pool } from './pools.ts';

export interface Second {
  /** Of each overwatch. */
  readonly answers: readonly Shares[];
  /** For each server: the share of its requests that its illness loses, its load, and the wait in its queue. */
  readonly failures: readonly number[];
  readonly loads: readonly number[];
  readonly waitsMs: readonly number[];
  readonly demand: number;
  readonly lost: number;
  /** What the best division of the clients would lose. */
  readonly unavoidable: number;
  /** The share of the overwatches that omit an address which they answered before the illness. */
  readonly missing: number;
}

export interface Play {
  readonly pool: Pool;
  readonly illness: Illness;
  /** The answers before the illness. */
  readonly first: readonly Shares[];
}

const lateMs = 2_000;

function failureOf(phases: readonly Phase[], usualMs: number): number {
  const passing = phases.map(({ disturbance }) => {
    if (disturbance.kind === 'failing') return 1 - disturbance.share;
    return disturbance.kind === 'slow' && usualMs + disturbance.byMs <= lateMs ? 1 : 0;
  });
  return 1 - passing.reduce((product, share) => product * share, 1);
}

/** Fills the best servers first. */
function leastLoss(demand: number, failures: readonly number[], capacities: Illness['capacities']): number {
  let [left, lost] = [demand, 0];
  for (const index of [...failures.keys()].sort((one, other) => failures[one]! - failures[other]!)) {
    const load = Math.min(left, capacities?.[index] ?? left);
    lost += load * failures[index]!;
    left -= load;
  }
  return lost + left;
}

/** Returns a function that disturbs and loads the servers for the next second, and accounts for that second. */
export function createClients({ pool, illness, first }: Play, servers: Servers): (answers: readonly Shares[], now: number) => Second {
  const { phases, capacities, surge } = illness;
  const queues = capacities?.map(createRequestQueue) ?? [];
  for (const [index, queue] of queues.entries()) servers.setQueue(pool.servers[index]!, queue);
  const cached = new Array<Shares>(pool.ttlSeconds).fill(meanOf(first));
  const ends = new Map<Phase, () => void>();
  let second = 0;

  function disturb(): readonly number[] {
    for (const phase of phases) if (phase.to === second) ends.get(phase)?.();
    for (const phase of phases.filter(({ from }) => from === second)) {
      const ill = phase.servers.map((index) => pool.servers[index]!);
      ends.set(phase, servers.disturb(ill, phase.disturbance));
    }
    const active = phases.filter(({ from, to }) => from <= second && second < to);
    const phasesOf = (index: number) => active.filter((phase) => phase.servers.includes(index));
    return pool.servers.map(({ usualMs }, index) => failureOf(phasesOf(index), usualMs));
  }

  return (answers, now) => {
    const failures = disturb();
    const demand = surge !== undefined && surge.from <= second && second < surge.to ? surge.factor : 1;
    cached[second % cached.length] = meanOf(answers);
    second += 1;
    const loads = meanOf(cached).map((share) => share * demand);
    let served = 0;
    for (const [index, load] of loads.entries()) {
      const queue = queues[index];
      queue?.setLoad(failures[index] === 1 ? 0 : load, now);
      const rejected = queue === undefined ? 0 : queue.rejected(now + 1_000) - queue.rejected(now);
      served += (load - rejected) * (1 - failures[index]!);
    }
    const omitting = answers.filter((shares, node) => shares.some((share, index) => share === 0 && first[node]![index]! > 0));
    return {
      answers,
      failures,
      loads,
      waitsMs: queues.map((queue) => queue.waitMs(now)),
      demand,
      lost: Math.max(0, demand - served),
      unavoidable: leastLoss(demand, failures, capacities),
      missing: omitting.length / answers.length,
    };
  };
}
