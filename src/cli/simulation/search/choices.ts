/** The random choices of a search. */
import type { RandomSource } from '../../../platform/clock.ts';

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
