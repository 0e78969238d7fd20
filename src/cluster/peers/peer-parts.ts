/** What a feature needs to ask peers, to respond to them, and to record what it learns. */
import type { Engine } from '../../engine/engine.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Exchange } from './exchange.ts';
import type { Peers } from './operation.ts';

export interface PeerParts {
  readonly engine: Engine;
  readonly clock: Clock;
  readonly channel: Peers;
  readonly exchange: Pick<Exchange, 'views'>;
}
