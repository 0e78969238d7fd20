/** The kind of installation that a seed selects. Every second seed has a written file with nothing but defaults. */
import { choicesOf } from './choices.ts';

/** The others, with their weights. `hosts`: the overwatches run on the servers. `host-work`: people work on those hosts too. */
const weights = { tuned: 4, hosts: 3, 'host-work': 1, clusters: 3, move: 2, 'zone-at-provider': 3, providers: 1 } as const;

export type SetUp = 'defaults' | keyof typeof weights;

export const setUps = ['defaults', ...Object.keys(weights)] as readonly SetUp[];

export function setUpOf(seed: number): SetUp {
  const lots = Object.entries(weights).flatMap(([setUp, weight]) => Array<SetUp>(weight).fill(setUp as SetUp));
  return seed % 2 === 0 ? 'defaults' : choicesOf(seed, 'set-up').oneOf(lots);
}

/** In every third seed, only one or two things happen. In the others steps pile up, which finds rare combinations, but leaves more in doubt. */
export const isCalm = (seed: number): boolean => seed % 3 === 2;
