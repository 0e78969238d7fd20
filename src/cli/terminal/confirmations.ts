/**
 * Shows which overwatches have applied a change, and waits for the others.
 *
 *     with --wait, the change is              exit code
 *     applied on all                          0
 *     replaced or suspended on one            1, at once
 *     not confirmed by one in the timeout     3; progress restarts a default timeout
 *     on a removed overwatch only             1, at once, also without --wait
 */

import { confirmationLines, confirmationText } from '../../history/change-text.ts';
import type { Confirmation } from '../client/changes.ts';
import { createCountdown, type Timeout } from '../client/long-wait.ts';
import type { Io } from '../io.ts';
import { style } from './colours.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { progress } from './progress.ts';
import { plain } from './table.ts';

const queryEveryMs = 500;
/** Each response has the whole change, so a node with many names left is asked less often. */
const slowQueries = { fromNames: 1_000, everyMs: 2_000 } as const;

function pendingText({ node, names_left: left, reason }: Confirmation): string {
  const detail = left === undefined ? reason : `names to publish: ${left}`;
  return detail === undefined ? node : `${node} (${detail})`;
}

const isPending = ({ status }: Confirmation) => status === 'missing' || status === 'unknown';
const notApplied = (overwatches: readonly Confirmation[]) => overwatches.filter(({ status }) => status !== 'applied');

const isOnRemovedNode = ([, ...peers]: readonly Confirmation[]) =>
  peers.length > 0 && peers.every(({ cause }) => cause === 'sender-removed');

/** `prefix`: of the message. */
export function requireMember(overwatches: readonly Confirmation[], prefix: string): void {
  if (!isOnRemovedNode(overwatches)) return;
  const message = plain(`${prefix}${overwatches[0]?.node} was removed from the peers: the change stays on this node`);
  throw new CommandFailure(message, exitCodes.failed, 'send the command to another overwatch, and take this one out of the context');
}

export async function waitForAll(io: Io, read: () => Promise<readonly Confirmation[]>, timeout: Timeout): Promise<readonly Confirmation[]> {
  const line = progress(io);
  const countdown = createCountdown(io.time, timeout);
  try {
    for (;;) {
      const overwatches = await read();
      const others = notApplied(overwatches);
      const namesLeft = others.reduce((sum, each) => sum + (each.names_left ?? 0), 0);
      const leftMs = countdown(others.length + namesLeft);
      if (others.length === 0 || !others.every(isPending) || isOnRemovedNode(overwatches) || leftMs <= 0) return overwatches;
      line.show(() => `accepted; waiting for ${plain(others.map(pendingText).join(', '))}: ${Math.ceil(leftMs / 1_000)} s left`);
      await io.time.sleep(namesLeft < slowQueries.fromNames ? queryEveryMs : Math.min(slowQueries.everyMs, leftMs));
    }
  } finally {
    line.clear();
  }
}

export function isOnlyPending(overwatches: readonly Confirmation[]): boolean {
  const others = notApplied(overwatches);
  return others.length > 0 && others.every(isPending);
}

/** `prefix`: of the message. */
export function requireApplied(overwatches: readonly Confirmation[], prefix: string): void {
  const others = notApplied(overwatches);
  if (others.length === 0) return;
  const message = plain(`${prefix}the change is ${others.map(confirmationText).join(', ')}`);
  if (!others.every(isPending)) throw new CommandFailure(message, exitCodes.failed, 'list the changes with "opengslb changes"');
  const remedy = 'check that overwatch, or wait longer with --timeout. The change stays in effect on the others';
  throw new CommandFailure(message, exitCodes.unreachable, remedy);
}

export function confirmationRows(overwatches: readonly Confirmation[]): readonly string[] {
  return confirmationLines(overwatches).map(({ isApplied, text }) => (isApplied ? style.good : style.odd)(plain(text)));
}
