/**
 * Once after an upgrade, the changes in a log of release 0.1.0 become entries (`evidence.ts`). Until then the node merges
 * nothing, or an older change of a peer could replace a newer one here. DNS and local changes do not wait. An entry records that the work
 * is due, so it is repeated after a crash.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { z } from 'zod';
import { exchangeLimits } from '../cluster/peers/intent-protocol.ts';
import { askEach, type Peer, type Peers } from '../cluster/peers/operation.ts';
import { type Command, isRejection, type Origin } from '../commands/command.ts';
import type { Configured } from '../commands/intent/intent-values.ts';
import type { Engine } from '../engine/engine.ts';
import { type EventLog, LogError } from '../engine/log/log.ts';
import type { IntentChange } from '../events/intent/intent.ts';
import { type Clock, pause } from '../platform/clock.ts';
import type { Time } from '../platform/host/time.ts';
import type { Logger } from '../platform/logger.ts';
import { runInSlices } from '../platform/run-in-slices.ts';
import { entriesOf, subjectKey, timeOfVersion, wholeEntry } from '../projections/intent/intent.ts';
import type { State } from '../projections/state.ts';
import { keyedChanges, type Unversioned } from './commands-as-changes.ts';
import { addEvidence, changesFrom, commandsIn, type Evidence, type Execution } from './evidence.ts';
import { unsharedChanges } from './unshared-state.ts';

const listExecutions = {
  path: '/v1/executions',
  request: z.object({}),
  response: z.object({ executions: z.array(z.object({ key: z.string(), age_ms: z.int(), time: z.int().optional() })) }),
  requestBytesMax: 1024,
  responseBytesMax: exchangeLimits.transferBytesMax,
};

const marker = { section: 'upgrade', name: 'log' } as const;
/** The scan lets other work run after this time. */
const sliceMs = 5;
const retryMs = 5_000;

export interface FirstMergeParts {
  readonly engine: Engine;
  readonly log: Pick<EventLog, 'read' | 'oldest'>;
  readonly clock: Clock;
  readonly channel: Peers;
  readonly origin: Origin;
  readonly logger: Pick<Logger, 'info' | 'error'>;
}

export interface FirstMerge {
  /** Called when peers can reach this node: of two that are upgraded together, at least one then learns the times of the other. */
  start(): void;
  /** Resolves when the evidence is recorded, to the changes and the newer state of this node that they would replace. */
  beforeMerge(changes: readonly IntentChange[]): Promise<readonly IntentChange[]>;
  stop(): void;
}

/** Whether a release without intent wrote the log until this start. Ask before the node is configured. */
export const predatesIntent = ({ configuration, intent }: State): boolean => configuration !== undefined && intent.size === 0;

export async function openFirstMerge(time: Time, parts: FirstMergeParts, isUpgrade: boolean): Promise<FirstMerge> {
  const { engine, log, clock, channel, origin, logger } = parts;
  const state = engine.state as Configured;
  const execute = (command: Command) =>
    engine.execute({ actor: { kind: 'system', name: 'overwatch' }, origin, command }, { mayBuffer: true });
  const mark = (value: number | null) => execute({ kind: 'setEntries', entries: [{ ...marker, value }], force: true });
  if (isUpgrade) await mark(state.position);
  const end = wholeEntry(entriesOf(state.intent, marker))?.value;
  let isStopped = false;
  let start = () => {};
  const started = new Promise<void>((resolve) => (start = resolve));
  let scanned = typeof end === 'number' ? scan(end) : undefined;
  const recorded = scanned?.then(record);

  async function scan(last: number): Promise<readonly Unversioned[]> {
    const evidence: Evidence = new Map();
    let pauseAt = time.working() + sliceMs;
    for (let from = log.oldest.position; from <= last && !isStopped;) {
      try {
        for await (const batch of log.read({ from })) {
          if (batch.first > last || isStopped) break;
          addEvidence(evidence, batch.events, state);
          if (time.working() > pauseAt) pauseAt = await nextTurn().then(() => time.working() + sliceMs);
        }
        break;
      } catch (error) {
        if (!(error instanceof LogError)) throw error;
        // Retention has overtaken the scan. What was read may be outdated by what is lost.
        evidence.clear();
        if (error.code === 'log-dropped' && log.oldest.position > from) from = log.oldest.position;
        else {
          if (!isStopped) logger.error({ err: error, remedy: 'run opengslb sync' }, 'earlier changes not readable');
          break;
        }
      }
    }
    return commandsIn(evidence, origin.node, state);
  }

  async function executionsAt(peer: Peer): Promise<readonly Execution[]> {
    const { executions } = await peer.request(listExecutions, {}, exchangeLimits.firstMergeMsMax);
    return executions.map(({ key, age_ms: ageMs, time: eventTime }) => ({ key, at: clock.now() - ageMs, time: eventTime }));
  }

  async function record(commands: readonly Unversioned[]): Promise<void> {
    await started;
    const asked = commands.some(({ request }) => request !== undefined) ? channel.peers() : [];
    const executions = await askEach(asked, executionsAt);
    while (!isStopped) {
      const changes = await runInSlices(time, changesFrom(commands, executions, state));
      if (!isRejection(await execute({ kind: 'mergeIntent', from: origin.node, changes })) && !isRejection(await mark(null))) {
        scanned = undefined;
        return logger.info({ changes: changes.length }, 'changes of the earlier release shared');
      }
      if (!isStopped) await pause(clock, retryMs);
    }
    // Nothing is merged before the next start.
    await new Promise(() => {});
  }

  channel.serve(listExecutions, async () => {
    const own = (await scanned)?.flatMap(({ request, at }) => (request === undefined ? [] : [{ key: request.key, at }])) ?? [];
    const held = keyedChanges(state).map(({ key, change }) => ({ key, at: change.at, time: timeOfVersion(change.version) }));
    return { executions: [...own, ...held].map(({ at, ...execution }) => ({ ...execution, age_ms: clock.now() - at })) };
  });

  return {
    start,
    async beforeMerge(changes) {
      await recorded;
      if (end === undefined || log.oldest.position === 1) return changes;
      // The log of a peer may reach further back than this one.
      const older = changes.filter(({ at }) => at <= log.oldest.at).flatMap(({ entries }) => entries);
      const contested = new Set(older.filter((entry) => entriesOf(state.intent, entry).length === 0).map(subjectKey));
      const own = contested.size === 0 ? [] : unsharedChanges(state, origin.node);
      return [
        ...changes,
        ...own.filter(({ at, entries }) => at <= log.oldest.at && entries.some((entry) => contested.has(subjectKey(entry)))),
      ];
    },
    stop: () => void (isStopped = true),
  };
}
