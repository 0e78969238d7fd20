/** The event about how long clients took to leave drained servers, by the new connections that their agents counted. */
import { z } from 'zod';
import { serviceName } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';

/** From the moment the servers left DNS; null: not reached, or too few connections to tell. */
const leftAfterMs = z.int().nonnegative().nullable();

export const drainMeasured = defineEvent({
  type: 'drain.measured',
  code: 84,
  meaning: 'After servers of this name left DNS in a drain, their clients took this long to leave.',
  data: z.strictObject({
    service: serviceName,
    /** How many left together. */
    servers: z.int().positive(),
    ttlSeconds: z.int().nonnegative(),
    /** New connections before the drain. */
    perMinute: z.int().nonnegative(),
    observedMs: z.int().nonnegative(),
    /** false: connections still came when the measurement reached its limit. */
    ceased: z.boolean(),
    /** Until the rate of new connections had fallen by 50, 95 and 99 %. */
    p50Ms: leftAfterMs,
    p95Ms: leftAfterMs,
    p99Ms: leftAfterMs,
  }),
});
