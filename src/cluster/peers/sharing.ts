/** What a feature needs to make a change for all overwatches. */
import type { Origin, PeerSettings } from '../../commands/command.ts';
import type { Exchange } from './exchange.ts';

export interface Sharing
  extends Pick<Exchange, 'confirm'>,
    Partial<Pick<Exchange, 'propagate' | 'isPublished' | 'unconfirmedPeers' | 'fetchSettings' | 'unrecorded'>> {
  readonly origin: Origin;
  readonly peers?: () => readonly PeerSettings[];
  /** Resolves when the node has merged what it missed, soon after its start. A change before that could lose to an older one. */
  readonly caughtUp: Promise<void>;
}
