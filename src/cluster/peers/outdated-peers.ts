/**
 * Peers of the release 075815ea exchange commands instead of intent: each fetches those of the others. A command is known by its
 * idempotency key, so none returns to the node that it came from.
 */
import { z } from 'zod';
import { isRejection } from '../../commands/command.ts';
import { commandsAfter, isTooLargeForPage, keyedChanges } from '../../commands/intent/changes-as-commands.ts';
import { changeOfCommand, keyOfVersion } from '../../commands/intent/commands-as-changes.ts';
import type { Configured } from '../../commands/intent/intent-values.ts';
import type { Engine, Outcome } from '../../engine/engine.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import { commandPage, type OperatorCommand } from '../../events/intent/operator-events.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { versionOf } from '../../projections/intent/intent.ts';
import { exchangeLimits } from './intent-protocol.ts';
import { type Peer, PeerError, type Peers } from './operation.ts';

const listCommands = {
  path: '/v1/commands',
  request: z.object({ after: z.int().nonnegative() }),
  response: commandPage,
  requestBytesMax: 1024,
  responseBytesMax: 16 * 1024 * 1024,
};

export interface OutdatedParts {
  readonly engine: Engine;
  readonly clock: Clock;
  readonly channel: Peers;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  readonly beforeMerge: (changes: readonly IntentChange[]) => Promise<readonly IntentChange[]>;
  readonly raiseSerials: () => Promise<unknown>;
}

export interface OutdatedPeers {
  /** Rejects with a `PeerError`. */
  fetchCommands(peer: Peer): Promise<void>;
  /** Whether an outdated peer cannot fetch the change. */
  isTooLarge(change: IntentChange): boolean;
  /** The commands that this node does not know, as changes. */
  newChanges(from: string, commands: readonly OperatorCommand[]): Promise<readonly IntentChange[]>;
  /** Merges changes that come without serials. */
  merge(from: string, changes: readonly IntentChange[]): Promise<Outcome>;
}

/** The commands of a peer after a position, and the position for the next call. `at`: by the clock of this node. */
export async function commandsOf(peer: Peer, after: number, clock: Clock, timeoutMs: number) {
  const received: { readonly command: OperatorCommand; readonly at: number }[] = [];
  for (let position = after; ; ) {
    const page = await peer.request(listCommands, { after: position }, timeoutMs);
    const now = clock.now();
    received.push(...page.commands.map((command) => ({ command, at: now - command.age_ms })));
    if (page.complete || page.position <= position) return { received, position: page.position };
    position = page.position;
  }
}

export function serveOutdatedPeers({ engine, clock, channel, logger, beforeMerge, raiseSerials }: OutdatedParts): OutdatedPeers {
  const state = engine.state as Configured;
  const positions = new WeakMap<Peer, number>();
  /** A client that waits for a change asks about it twice a second. */
  let measured: { readonly version: string; readonly isTooLarge: boolean } | undefined;
  channel.serve(listCommands, ({ after }, peer) =>
    commandsAfter(state, after, clock.now(), false, ({ id }) =>
      logger.warn({ peer: peer.url, change: id, remedy: 'upgrade the peer' }, 'change too large for outdated peer'),
    ),
  );

  async function newChanges(from: string, commands: readonly OperatorCommand[]): Promise<readonly IntentChange[]> {
    const now = clock.now();
    await beforeMerge([]);
    const known = new Set(keyedChanges(state).flatMap(({ key, digest, change }) => [`${key} ${digest}`, keyOfVersion(change.version)]));
    for (const [key, { digest }] of state.executedCommands) known.add(`${key.replace(/\n.*/, '')} ${digest.replace(/@.*/, '')}`);
    const unknown = commands.filter(({ key, digest }) => !known.has(`${key} ${digest}`) && !known.has(key.slice(0, versionKeyLength)));
    let last = Number.NEGATIVE_INFINITY;
    // Commands of one millisecond keep their order.
    return unknown.map((command) => {
      last = Math.max(last + 1, now - command.age_ms);
      return changeOfCommand(command, from, state, last + command.age_ms);
    });
  }

  async function merge(from: string, received: readonly IntentChange[], mayBuffer = false): Promise<Outcome> {
    const command = { kind: 'mergeIntent', from, changes: await beforeMerge(received) } as const;
    const outcome = await engine.execute({ actor: { kind: 'system', name: 'peer' }, command }, { mayBuffer });
    if (!isRejection(outcome) && outcome.events.length > 1) await raiseSerials();
    return outcome;
  }

  return {
    newChanges,
    merge,
    isTooLarge(change) {
      if (measured?.version !== change.version)
        measured = { version: change.version, isTooLarge: isTooLargeForPage(change, state, clock.now()) };
      return measured.isTooLarge;
    },
    async fetchCommands(peer) {
      const after = positions.get(peer) ?? 0;
      const { received, position } = await commandsOf(peer, after, clock, exchangeLimits.compareMsMax);
      const commands = received.map(({ command, at }) => ({ ...command, age_ms: clock.now() - at }));
      const changes = commands.length === 0 ? [] : await newChanges(peer.url, commands);
      const outcome = changes.length === 0 ? undefined : await merge(peer.url, changes, true);
      if (outcome !== undefined && isRejection(outcome)) throw new PeerError(`its commands cannot be stored: ${outcome.error}`);
      if (outcome !== undefined) logger.info({ peer: peer.url, commands: changes.length }, 'commands of outdated peer merged');
      // A peer that was restored from a backup has an earlier position.
      positions.set(peer, position < after ? 0 : position);
    },
  };
}

/** The parts of a large change have a number after this. */
const versionKeyLength = keyOfVersion(versionOf(0, '0'.repeat(12))).length;
