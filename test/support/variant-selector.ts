/** A variant selector for the reference responder, with counters of its own. */
import type { VariantSelector } from '../../src/dns/authority/variant-selector.ts';
import type { RandomSource } from '../../src/platform/clock.ts';

/** Two counters for each service and region that was queried. */
export function createVariantSelector(random: RandomSource): VariantSelector {
  const counts = new Map<string, number>();
  return {
    sequence(service, family, place) {
      const key = `${family} ${place} ${service}`;
      const count = counts.get(key) ?? 0;
      counts.set(key, (count + 1) % Number.MAX_SAFE_INTEGER);
      return count;
    },
    random,
  };
}
