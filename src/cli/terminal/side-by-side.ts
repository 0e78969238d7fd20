/** Commands with `--all` read the nodes of a context, and their peers through them. */

import { type Edge, parseTime } from '../../history/moments/parse-moment.ts';
import type { Time } from '../../platform/host/time.ts';
import type { NodeClient } from '../client/client.ts';
import { type NodeOutcome, requestEach } from '../client/many-nodes.ts';
import { NodeError } from '../client/node-error.ts';
import { allOverwatches } from '../client/peers.ts';
import type { ClientFlags } from '../contexts/settings.ts';
import type { Io } from '../io.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { canonicalTime, nodeMoment } from './moment-flag.ts';
import { nodesOf } from './node-selection.ts';

/** An overwatch that cannot be read, such as the peer of a peer, is a failed outcome. */
export async function overwatchesOf<T>(
  io: Io,
  flags: ClientFlags,
  read: (client: NodeClient) => Promise<T>,
): Promise<readonly NodeOutcome<T>[]> {
  const { overwatches, doubts } = await allOverwatches(await nodesOf(io, flags));
  const outcomes = [...(await requestEach(overwatches, read))];
  for (const error of doubts) {
    const { endpoint } = error;
    if (!outcomes.some((outcome) => outcome.endpoint === endpoint)) outcomes.push({ endpoint, ok: false, error });
  }
  return outcomes;
}

/** A moment as it is sent to several nodes. */
export function commonMoment<T extends string | undefined>(time: Time, text: T, edge?: Edge): string | T {
  const moment = nodeMoment(time, text, edge);
  if (text === undefined || !/^\d+$/.test(moment ?? '')) return moment;
  if (!('problem' in parseTime(text, time.wall()))) return canonicalTime(time, text, edge);
  throw new CommandFailure(
    `${text} is a position, and each node has its own`,
    exitCodes.usage,
    'with --all, use a time such as 03:12 or -10m',
  );
}

export function beforeLog({ endpoint }: NodeClient): NodeError {
  return new NodeError('rejected', endpoint, 'its log does not reach back to that moment', 'select a later moment');
}

export function nodeFailureOf({ endpoint, kind, message, remedy }: NodeError) {
  return { endpoint, error: { kind, message, remedy } };
}

/** Without every node, equal results prove nothing. */
export function failIfIncomplete(outcomes: readonly NodeOutcome<unknown>[]): void {
  const errors = outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error]));
  const worst = errors.find(({ kind }) => kind !== 'rejected') ?? errors[0];
  if (worst === undefined) return;
  const exitCode = worst.kind === 'rejected' ? exitCodes.failed : exitCodes.unreachable;
  throw new CommandFailure(`not compared: ${errors.map(({ endpoint }) => endpoint).join(', ')}`, exitCode, worst.remedy);
}
