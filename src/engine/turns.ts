/**
 * What the engine does in one turn. It fires the expired deadlines, and then does the first of these that applies:
 *
 *     a stall is queued             appends it
 *     the disk fails                reopens the log if that is due; else buffers a batch of observations, or one command
 *     events were dropped           appends `log.gap`
 *     observations are queued       appends a batch, unless a command is next: the two alternate, so that neither starves the other
 *     a command is queued           decides it, and appends its events
 *     a sync is due, or awaited     syncs the log
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { hasManyValues } from '../base/plain-data.ts';
import { runSteps, type Steps } from '../base/steps.ts';
import { type Command, isRejection, type Rejection } from '../commands/command.ts';
import { decideInSteps, isObservation } from '../commands/decide.ts';
import type { TriedEnvelope, Untried } from '../commands/trial/trial.ts';
import { TooLargeError } from '../events/encoded-value.ts';
import type { Event, NewEvent } from '../events/event.ts';
import type { Time } from '../platform/host/time.ts';
import { runUrgently } from '../platform/run-in-slices.ts';
import type { State } from '../projections/state.ts';
import { type Outcome, postponed, repeatOf, tooLarge, unavailableRejection, unknownResult } from './command-outcomes.ts';
import type { DiskFailure } from './disk-failure.ts';
import type { GroupCommit } from './group-commit.ts';
import { isLarge } from './large-commands.ts';
import { HungDiskError, type LogError } from './log/log.ts';
import type { ObservationQueue } from './observation-queue.ts';
import type { World } from './world.ts';

export interface Turns {
  /** Takes one turn. Returns whether there was anything to write. */
  take(): Promise<boolean>;
  /** Whether another turn is needed before the next deadline. */
  hasWork(): boolean;
  /** Call when a turn failed with this error: waiting commands are rejected, and DNS continues. */
  diskFailed(error: LogError): void;
}

export interface QueuedCommand {
  readonly envelope: TriedEnvelope;
  /** Number of observations that were queued before it. It is decided after them. */
  readonly after: number;
  /** Whether its events may be buffered while the disk fails. */
  readonly mayBuffer: boolean;
  readonly settle: (outcome: Outcome | Untried) => void;
}

export interface TurnsOptions {
  readonly state: State;
  readonly observations: ObservationQueue;
  /** In the order of their arrival. One stays here while it is executed, so that a failed write rejects it with the others. */
  readonly commands: QueuedCommand[];
  readonly commit: GroupCommit;
  readonly disk: DiskFailure;
  /** Fires the deadlines up to this time. Returns whether there were any. */
  readonly passTime: (to: number) => boolean;
  /** May add a stall to the observations. */
  readonly checkForStall: () => void;
  readonly onError: (error: LogError) => void;
}

export function createTurns(time: Time, world: World, options: TurnsOptions): Turns {
  const { clock, log } = world;
  const { observations, commands, commit, disk, passTime, checkForStall, onError } = options;
  let batchWasLast = false;

  async function take(): Promise<boolean> {
    checkForStall();
    const stall = observations.nextStall();
    // A stall is appended with the time at which it began, so that no deadline fires for messages that could not be received.
    if (passTime(clock.now() - (stall?.forMs ?? 0))) observations.queueHeldInTurn();
    if (stall !== undefined) {
      if (disk.error === undefined) await commit.append(stall.events, commit.syncIsDue());
      else disk.observe(stall.events);
      observations.removeStall();
      return true;
    }
    if (disk.error !== undefined) return takeWithoutDisk(options);
    const gapEvent = disk.gap.event();
    if (gapEvent !== undefined) {
      await commit.append([gapEvent], true);
      disk.gap.recorded(gapEvent);
      return true;
    }
    const next = commands[0];
    const commandIsNext = next !== undefined && next.after <= observations.appended() && batchWasLast;
    if (observations.length() > 0 && !commandIsNext) {
      observations.remove(await appendFitting(observations.nextBatch(commit.writeMs()), options));
      batchWasLast = true;
      return true;
    }
    if (next !== undefined) {
      batchWasLast = false;
      await execute(time, next, world, options);
      commands.shift();
      return true;
    }
    if (commit.syncIsDue() || commit.hasUnsettled()) {
      await log.sync();
      commit.syncDone();
      return true;
    }
    return false;
  }

  return {
    take,
    hasWork: () => observations.length() + commands.length > 0 || disk.reopenIsDue || (disk.error === undefined && commit.syncIsDue()),
    diskFailed(error) {
      commit.rejectUnsettled(unavailableRejection(error));
      for (const command of commands.splice(0)) {
        if (command.mayBuffer) commands.push(command);
        else command.settle(unavailableRejection(error));
      }
      disk.begin(error);
      onError(error);
    },
  };
}

/** Appends as many observations as one batch can hold, and returns their number. One that no batch can hold is dropped and counted. */
async function appendFitting(events: readonly NewEvent[], options: TurnsOptions): Promise<number> {
  const { observations, commit, disk } = options;
  try {
    await (observations.isStateCurrent() ? commit.appendRoutine(events) : commit.append(events, commit.syncIsDue()));
  } catch (error) {
    if (!(error instanceof TooLargeError)) throw error;
    if (events.length > 1) return appendFitting(events.slice(0, Math.ceil(events.length / 2)), options);
    for (const event of events) disk.drop(event, 'lost');
  }
  return events.length;
}

async function takeWithoutDisk({ observations, commands, disk }: TurnsOptions): Promise<boolean> {
  if (disk.reopenIsDue) {
    await disk.reopen();
    return true;
  }
  if (observations.length() === 0) {
    const next = commands.shift();
    next?.settle(disk.execute(next.envelope));
    return next !== undefined;
  }
  disk.observe(observations.takeBatch());
  return true;
}

async function execute(
  time: Time,
  { envelope, mayBuffer, settle }: QueuedCommand,
  { log, recentQueries }: World,
  { state, commit, commands }: TurnsOptions,
): Promise<void> {
  const steps = decideInSteps(envelope, state, recentQueries);
  const decision = isLarge(time, envelope.command, state)
    ? await runUrgently(time, mayBePostponed(envelope.command) ? untilOtherCommand(steps, commands) : steps)
    : runSteps(steps);
  if (isRejection(decision) || 'plan' in decision) return settle(decision);
  // A read has no deadline of its own, so no turn waits for one.
  if ('executed' in decision) return void repeatOf(log, decision.executed).then(settle);
  if (decision.facts.length === 0) return settle({ events: [], repeated: false });
  // Large commands are decided in steps. The event loop runs between them, and the state does not change.
  if (isLarge(time, envelope.command, state)) await nextTurn();
  const sync = commit.syncIsDue() || !isObservation(envelope.command);
  const events = await appendFacts(time, decision.facts, sync, commit).catch((error: unknown) => {
    if (error instanceof HungDiskError && !mayBuffer) settle(unknownResult);
    return tooLarge(error);
  });
  if (isRejection(events)) return settle(events);
  const outcome = { events, repeated: false, ...(decision.warnings && { warnings: decision.warnings }) };
  if (sync) settle(outcome);
  else commit.settleAfterSync(outcome, settle);
}

const mayBePostponed = (command: Command): boolean => command.kind === 'attestAnswers' && !command.isOverdue;

/** An attestation may compute every answer, which takes seconds, and a drain must not wait for that. The attester repeats it. */
function* untilOtherCommand<T>(steps: Steps<T>, commands: readonly QueuedCommand[]): Steps<T | Rejection> {
  const isWaiting = ({ envelope: { command } }: QueuedCommand): boolean => command.kind !== 'attestAnswers' && !isObservation(command);
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done) return step.value;
    if (commands.some(isWaiting)) return postponed;
    yield;
  }
}

/** The events of a command are one batch. Only the parts of a checkpoint have one each, and no other event comes between them. */
async function appendFacts(time: Time, facts: readonly NewEvent[], sync: boolean, commit: GroupCommit): Promise<readonly Event[]> {
  const type = facts.at(-1)?.type;
  const isLargeChange = (type === 'intent.changed' || type === 'intent.merged') && hasManyValues(facts);
  if (isLargeChange) return commit.append(facts, sync, (steps) => runUrgently(time, steps));
  if (type !== 'log.checkpoint_part') return commit.append(facts, sync);
  const events: Event[] = [];
  for (const fact of facts) events.push(...(await commit.append([fact], fact === facts.at(-1))));
  return events;
}
