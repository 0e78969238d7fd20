/** The environment of the engine: clock, random number source and log. A live node and a replay differ only in this. */

import type { Clock, RandomSource } from '../platform/clock.ts';
import type { QueryMix } from '../projections/clients/query-mix.ts';
import type { EventLog } from './log/log.ts';

export interface World {
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly log: EventLog;
  /** The recent DNS queries of this node, for `guards.max_shift`. Omitted: it counts none. */
  readonly recentQueries?: () => QueryMix;
}
