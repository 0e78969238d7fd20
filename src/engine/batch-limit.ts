/**
 * Ends a batch of observations after a few services whose answers may change, because each takes a quarter of a millisecond to compile and
 * sign, and the API waits meanwhile. Many results of one service stay together, so that its answer is compiled once. The limit grows with
 * the duration of the previous write, so that a busy event loop or a slow disk does not hold the results back.
 */

export const changesInBatch = { min: 16, perMs: 1 } as const;

/** Observations are numbered in the order in which they are queued. */
export interface BatchLimit {
  /** The observations up to `end` may change the answer of the service. */
  add(end: number, service: string): void;
  /** Where the batch that follows `appended` ends at the latest. */
  endAfter(appended: number, writeMs: number): number;
}

export function createBatchLimit(checksMax: number): BatchLimit {
  const changing: { readonly end: number; readonly service: string }[] = [];
  return {
    add(end, service) {
      if (changing.length < checksMax) changing.push({ end, service });
    },
    endAfter(appended, writeMs) {
      changing.splice(0, changing.findLastIndex(({ end }) => end <= appended) + 1);
      const services = new Set<string>();
      const servicesMax = changesInBatch.min + changesInBatch.perMs * writeMs;
      return changing.find(({ service }) => services.add(service).size >= servicesMax)?.end ?? Infinity;
    },
  };
}
