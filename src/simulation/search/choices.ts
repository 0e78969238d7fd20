/** The random choices of a search. */
import type { RandomSource } from '../../platform/clock.ts';
import { seededRandom } from '../world/seeded-random.ts';

export interface Choices {
  /** From 0 to below the limit. */
  upTo(limit: number): number;
  /** The list is not empty. */
  oneOf<T>(list: readonly T[]): T;
  chance(probability: number): boolean;
  /** The value with this probability, and else an empty object, for a spread. */
  perhaps<T extends object>(probability: number, value: T): T | Record<never, never>;
}

export function choicesFrom(random: RandomSource): Choices {
  const upTo = (limit: number): number => Math.floor(limit * random());
  const chance = (probability: number): boolean => random() < probability;
  return {
    upTo,
    chance,
    oneOf: <T>(list: readonly T[]) => list[upTo(list.length)] as T,
    perhaps: (probability, value) => (chance(probability) ? value : {}),
  };
}

/** `use`: names the sequence, which leaves the other choices of the seed as they are. */
export const choicesOf = (seed: number, use: string): Choices => choicesFrom(seededRandom(seed, use));

const usualChance = 0.8;

/** Mostly selects the first entry of a list, which is the usual case, and the likelier outcome of a chance. */
export function mostlyUsual(any: Choices): Choices {
  const chance = (probability: number): boolean => (any.chance(usualChance) ? probability >= 0.5 : any.chance(probability));
  return {
    upTo: any.upTo,
    chance,
    oneOf: (list) => any.oneOf(any.chance(usualChance) ? list.slice(0, 1) : list),
    perhaps: (probability, value) => (chance(probability) ? value : {}),
  };
}
