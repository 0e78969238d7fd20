/**
 * Asks each peer to fetch the keys of this node after a step of a rotation. The request is repeated until the peer has done so, so one that
 * was down or cut off follows as soon as it is back.
 */
import { type Peer, PeerError } from '../../../cluster/peers/operation.ts';
import type { Clock } from '../../../platform/clock.ts';
import { announceKeys, keySyncLimits } from './protocol.ts';

export interface Announcements {
  /** Resolves when each peer has responded or failed once. */
  send(): Promise<void>;
  stop(): void;
}

export function createAnnouncements(clock: Clock, peers: () => readonly Peer[]): Announcements {
  /** The peers that may lack a step. */
  const due = new Set<Peer>();
  const running = new Map<Peer, Promise<void>>();
  let cancelRetry: (() => void) | undefined;
  let isStopped = false;

  /** Steps that come during a request share the next one. */
  async function announce(peer: Peer): Promise<void> {
    while (!isStopped && due.delete(peer) && peers().includes(peer)) {
      try {
        await peer.request(announceKeys, {}, keySyncLimits.syncNowMsMax);
      } catch (error) {
        if (!(error instanceof PeerError)) throw error;
        return isStopped ? undefined : retry(peer);
      }
    }
  }

  function retry(peer: Peer): void {
    due.add(peer);
    cancelRetry ??= clock.schedule(clock.now() + keySyncLimits.announceRetryMs, () => {
      cancelRetry = undefined;
      void sendDue();
    });
  }

  function ended(peer: Peer): void {
    running.delete(peer);
    // A step may have come just after the last request.
    if (due.has(peer) && cancelRetry === undefined && !isStopped) void sendDue();
  }

  async function sendDue(): Promise<void> {
    for (const peer of [...due].filter((each) => !running.has(each)))
      running.set(
        peer,
        announce(peer).finally(() => ended(peer)),
      );
    await Promise.all(running.values());
  }

  return {
    send() {
      for (const peer of peers()) due.add(peer);
      return sendDue();
    },
    stop() {
      isStopped = true;
      cancelRetry?.();
    },
  };
}
