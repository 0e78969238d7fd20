/** Plays the same illnesses three times: with fixed answers, and with real nodes without and with `outlier_detection`. */
import assert from 'node:assert/strict';
import { createServers } from '../../../src/simulation/world/servers.ts';
import { meanOf, type Shares, watchAnswers } from './answers.ts';
import { createClients, type Play, type Second } from './clients.ts';
import { type Illness, playedSeconds } from './illnesses.ts';
import { startNodes } from './nodes.ts';
import type { Pool } from './pools.ts';

export const arms = ['fixed', 'off', 'on'] as const;
export type Arm = (typeof arms)[number];

export interface Comparison extends Play, Readonly<Record<Arm, readonly Second[]>> {}

type IllnessOf = (pool: Pool, shares: Shares) => Illness;

export const totalOf = (seconds: readonly Second[], field: 'demand' | 'lost' | 'unavoidable' | 'missing'): number =>
  seconds.reduce((sum, second) => sum + second[field], 0);

/** The pools share one world. */
export async function compare(pools: readonly Pool[], illnessOf: IllnessOf): Promise<readonly Comparison[]> {
  const off = await playWithNodes(pools, false, illnessOf);
  const on = await playWithNodes(pools, true, (pool) => off[pools.indexOf(pool)]!.play.illness);
  return off.map(({ play, seconds }, index) => ({ ...play, fixed: playFixed(play), off: seconds, on: on[index]!.seconds }));
}

function playFixed(play: Play): readonly Second[] {
  const step = createClients(play, createServers(Math.random));
  return Array.from({ length: playedSeconds }, (_, second) => step(play.first, 1_000 * second));
}

export async function playWithNodes(pools: readonly Pool[], detectsOutliers: boolean, illnessOf: IllnessOf) {
  const nodes = await startNodes(pools, { detectsOutliers });
  const { world } = nodes;
  const runs = pools.map((pool) => {
    const answers = watchAnswers(nodes, pool);
    const first = answers();
    const shares = meanOf(first);
    assert(shares.reduce((sum, share) => sum + share) > 0.999, `seed ${pool.seed}: all clients get an address before the illness`);
    const play = { pool, first, illness: illnessOf(pool, shares) };
    return { play, answers, step: createClients(play, world.servers), seconds: [] as Second[] };
  });
  for (let second = 0; second < playedSeconds; second++) {
    for (const { answers, step, seconds } of runs) seconds.push(step(answers(), world.now()));
    await world.pass(1_000);
  }
  for (const machine of world.machines) machine.cutPower();
  // Lets the ended processes release their memory.
  await world.pass(1);
  return runs;
}
