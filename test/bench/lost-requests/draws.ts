/** Ways to draw parameters from a seed. */
import { seededRandom } from '../../../src/simulation/world/seeded-random.ts';

export type Draws = ReturnType<typeof createDraws>;

export function createDraws(seed: number, use: string) {
  const random = seededRandom(seed, use);
  const between = (low: number, high: number): number => low + (high - low) * random();
  /** Both limits are included. */
  const whole = (low: number, high: number): number => Math.floor(between(low, high + 1));
  return {
    between,
    whole,
    /** Each doubling is equally likely. */
    scaled: (low: number, high: number): number => low * (high / low) ** random(),
    chance: (share: number): boolean => random() < share,
    oneOf: <T>(values: readonly T[]): T => values[whole(0, values.length - 1)]!,
    shuffled: <T>(values: readonly T[]): T[] =>
      values
        .map((value) => ({ value, place: random() }))
        .sort((one, other) => one.place - other.place)
        .map(({ value }) => value),
  };
}
