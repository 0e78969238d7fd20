/**
 * Decides when a starting overwatch may answer DNS. An overwatch that was down should not return a server that was drained meanwhile. But
 * silent peers must not keep the overwatch from answering. So the overwatch waits briefly for responses of its peers. It waits longer only
 * while it merges their changes and builds its table, and while a peer is connected that can answer meanwhile.
 */

import type { Time } from '../../platform/host/time.ts';
import type { Exchange } from './exchange.ts';
import { exchangeLimits } from './intent-protocol.ts';

export interface CatchUp {
  /** Resolves when the node has merged what it missed, or has waited long enough. */
  readonly caughtUp: Promise<void>;
  /** Resolves when a peer has sent its time, so that the first signatures are not made by a wrong clock; or after long enough. */
  readonly hasPeerTime: Promise<void>;
  /** Call when the port for peers is open. Resolves when DNS may open. `hasJustJoined`: the node has never merged with a peer. */
  mayAnswer(hasJustJoined?: boolean): Promise<void>;
}

/** Starts the exchange. `isMigrating`: the log is being migrated, so merging begins only when the port is open. */
export function startCatchUp(time: Time, exchange: Exchange, isMigrating: boolean, isClockPlausible: boolean): CatchUp {
  const { responded, merged } = exchange.start();
  const mergedInTime = (): Promise<void> => within(time, exchangeLimits.firstMergeMsMax, merged);
  const hasPeerTime = within(time, isClockPlausible ? exchangeLimits.firstResponseMsMax : exchangeLimits.compareMsMax, responded);
  const hasResponse = (): boolean => exchange.views().some(({ connection }) => connection === 'connected');
  async function untilMerged(hasJustJoined: boolean): Promise<void> {
    // Peers found the port closed when they responded to the first comparison, and would not wait for this node until their next one.
    // The first comparison may also have timed out while the start kept this thread busy.
    const compared = exchange.syncNow();
    if (isMigrating) return mergedInTime();
    const hasMerged = (): boolean => exchange.views().some(({ syncedAt }) => syncedAt !== null);
    // Until then the node knows no name and no other host, so a command that follows `join` would fail. A refusal ends both rounds at once.
    if (hasJustJoined) return within(time, 2 * exchangeLimits.compareMsMax, compared.then(exchange.syncNow), hasMerged);
    await within(time, exchangeLimits.firstResponseMsMax, compared, hasResponse);
    await within(time, exchangeLimits.downAfterMs, compared, () => hasMerged() || !hasResponse());
  }
  async function mayAnswer(hasJustJoined = false): Promise<void> {
    await untilMerged(hasJustJoined);
    // The table of the names is rebuilt after a merge. Until then it has the addresses from before the stop.
    const isPending = (): boolean => !exchange.isPublished() && hasResponse();
    for (let waitedMs = 0; waitedMs < tableMsMax && isPending(); waitedMs += stepMs) await time.sleep(stepMs);
  }
  return { caughtUp: mergedInTime(), hasPeerTime, mayAnswer };
}

const stepMs = 20;
/** Changes that never pause must not keep DNS closed. */
const tableMsMax = 60_000;

/** Waits in steps, and a late one counts no more: while the start keeps this thread busy, it can read no response. */
async function within(time: Time, ms: number, awaited: Promise<void>, isEnough = (): boolean => false): Promise<void> {
  const done = awaited.then(() => true);
  for (let waitedMs = 0; waitedMs < ms && !isEnough(); waitedMs += stepMs) {
    if (await Promise.race([done, time.sleep(stepMs, { ref: false }).then(() => false)])) return;
  }
}
