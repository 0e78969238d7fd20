/**
 * When a starting overwatch may answer. One that was away should not answer with a server that was drained meanwhile, but silent peers must
 * not keep it from answering. So it waits briefly for their responses, and longer only while it merges their changes.
 */
import { setTimeout } from 'node:timers/promises';
import type { Exchange } from './exchange.ts';
import { exchangeLimits } from './intent-protocol.ts';

export interface CatchUp {
  /** Resolves when the node has merged what it missed, or has waited long enough. */
  readonly caughtUp: Promise<void>;
  /** Resolves when a peer has sent its time, so that the first signatures are not made by a wrong clock; or after long enough. */
  readonly hasPeerTime: Promise<void>;
  /** Call when the port for peers is open. Resolves when DNS may open. */
  mayAnswer(): Promise<void>;
}

/** Starts the exchange. `isUpgrade`: the first start after a release without intent, whose merging begins only when the port is open. */
export function startCatchUp(exchange: Exchange, isUpgrade: boolean, isClockPlausible: boolean): CatchUp {
  const { responded, merged } = exchange.start();
  const after = (ms: number): Promise<void> => setTimeout(ms, undefined, { ref: false });
  const mergedInTime = (): Promise<void> => Promise.race([merged, after(exchangeLimits.firstMergeMsMax)]);
  const caughtUp = mergedInTime();
  const whileTransferring = (): Promise<void> | undefined =>
    exchange.views().some(({ connection }) => connection === 'connected') ? caughtUp : undefined;
  const isCurrent = Promise.race([responded.then(() => caughtUp), after(exchangeLimits.firstResponseMsMax).then(whileTransferring)]);
  const hasPeerTime = Promise.race([responded, after(isClockPlausible ? exchangeLimits.firstResponseMsMax : exchangeLimits.compareMsMax)]);
  return { caughtUp, hasPeerTime, mayAnswer: () => (isUpgrade ? mergedInTime() : isCurrent) };
}
