/** Exponential backoff: the delay doubles with each retry, up to a maximum. */

export interface Backoff {
  readonly firstMs: number;
  readonly maxMs: number;
}

/**
 * `retries`: how many delays came before this one. `random`, from 0 to 1, selects 50 to 100 % of the delay, so that nodes which failed
 * together do not retry together; without it, the delay is exact.
 */
export function backoffMs({ firstMs, maxMs }: Backoff, retries: number, random = 1): number {
  // The exponent is limited, because 0 times Infinity is not a number.
  return Math.min(maxMs, firstMs * 2 ** Math.min(retries, 64)) * (0.5 + random / 2);
}
