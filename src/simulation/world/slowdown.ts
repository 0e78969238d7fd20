/**
 * Some seeds have slow machines, on which a few names take the ways of thousands: decisions and publication in slices, the order by queries,
 * standby signatures, and attestations that give way. The slowdown is no part of the scenario, so a shrunk scenario keeps it by its seed.
 */

/** A scenario with more names is not slowed down. */
const namesMax = 16;

/** By the last digit of the seed. With 256, the change of one name is still published at once, and overtakes slices. With 2,048, no change is. */
const slowdowns: Readonly<Record<number, number>> = { 6: 256, 9: 2_048 };

export function slowdownOf(seed: number, names: number): number {
  return names > namesMax ? 1 : (slowdowns[seed % 10] ?? 1);
}
