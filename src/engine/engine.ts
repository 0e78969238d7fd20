/**
 * The event loop of a node: command -> decide -> append -> evolve -> publish. Only the engine appends to the log and
 * changes the state. A live node, a simulation and a replay differ only in the world that they pass in.
 *
 *     observations ──┐
 *     commands ──────┼─> one turn at a time ─> log ─> state ─> listeners
 *     deadlines ─────┘
 *
 * `turns.ts` has what a turn does, and `turn-loop.ts` when one is taken. Events are applied only after they are written, and time
 * advances only between turns, so a replay of the log goes through the same states. A command that reports an observation
 * (`isObservation`) is applied before it is synced, like any observation; its promise resolves after the sync.
 *
 * Check results that change nothing are held and written together (`held-results.ts`), before any later input.
 * While the disk fails, observations are buffered and DNS continues: `disk-failure.ts`.
 */

import assert from 'node:assert/strict';
import { runSteps, type Steps } from '../base/steps.ts';
import type { Command, CommandEnvelope, Rejection } from '../commands/command.ts';
import type { TriedEnvelope, Untried } from '../commands/trial/trial.ts';
import type { Event, NewEvent, NewEventOf } from '../events/event.ts';
import { eventTimeAheadMs, settlesWithin } from '../platform/clock.ts';
import type { Time } from '../platform/host/time.ts';
import { runInSlices } from '../platform/run-in-slices.ts';
import { changesNothing } from '../projections/health/repetition.ts';
import { initialState, type MutableState, type State } from '../projections/state.ts';
import { type Outcome, stopping, tooMany, unavailableRejection } from './command-outcomes.ts';
import { createDiskFailure } from './disk-failure.ts';
import { type DryRun, dryRunInSteps } from './dry-run.ts';
import { createGroupCommit } from './group-commit.ts';
import { isLarge } from './large-commands.ts';
import type { EventSource, LogError } from './log/log.ts';
import { createObservationQueue } from './observation-queue.ts';
import { createPublishedFold, type Listener, type PublishedFold } from './published-fold.ts';
import { createTrials, type Tried, type TryChecks } from './tried-commands.ts';
import { createTurnLoop, type TurnLoop } from './turn-loop.ts';
import { createTurns, type QueuedCommand, type TurnsOptions } from './turns.ts';
import type { World } from './world.ts';

export type { Outcome } from './command-outcomes.ts';
export type { Change, Follower, Listener } from './published-fold.ts';

/** Maximum number of queued commands; further ones are rejected (I9). */
const queuedCommandsMax = 1_024;

export interface Engine {
  /** The current state. Only the engine changes it. */
  readonly state: State;
  /** Observations dropped since the start because the queue was full. */
  readonly dropped: number;
  /** The disk failure because of which commands are rejected; undefined while the disk is available. */
  readonly logError: LogError | undefined;
  /** Queued observations and commands, without held results. */
  readonly waiting: { readonly observations: number; readonly commands: number };
  /** Applies the events of a source to the current state: for recovery and replay. */
  fold(source: EventSource, onEvents?: (events: readonly Event[]) => void): Promise<void>;
  /** Advances time to the clock's current time, and continues automatically. */
  start(): void;
  /**
   * Queues observations. They are appended in order, without waiting for the disk; those of one call are in one
   * batch, unless they exceed its limits (`observation-queue.ts`).
   */
  observe(event: NewEvent, ...others: readonly NewEvent[]): void;
  /** The same for the results of one check. If they change nothing, they are held for up to `holdMs`, at most a second. */
  observeResults(results: readonly NewEventOf<'validation.recorded'>[], holdMs: number): void;
  /** Queues the held results. */
  flush(): void;
  /** Resolves when the log has synced each event that has its time by now, so that readers see it; or when the disk fails. */
  sync(): Promise<void>;
  /** Makes a deferred sync now (`group-commit.ts`), and defers none for `forMs`. Waits only briefly, because the disk may hang. */
  syncForReader(forMs?: number): Promise<void>;
  /**
   * Executes a command. Resolves when its events are synced and applied, or with a rejection. With `mayBuffer` its
   * events are buffered while the disk fails, like observations. The caller acknowledges none as stored while there is a `logError`.
   */
  execute(envelope: CommandEnvelope, options?: { readonly mayBuffer?: boolean }): Promise<Tried<Outcome>>;
  /** Returns the events of a command and the resulting change of answers, or its rejection. Appends nothing. */
  dryRun(envelope: CommandEnvelope, changesMax?: number): Promise<Tried<DryRun>>;
  /** Runs steps that read the state for a command: in slices if the command is large. The state does not change between them. */
  examine<T>(command: Command, steps: Steps<T>): Promise<T | Rejection>;
  /** Stops accepting input, and waits until everything queued is appended and synced. */
  stop(): Promise<void>;
}

export interface EngineOptions {
  /** The initial state, from a snapshot. Default: empty. The engine modifies it. */
  readonly state?: MutableState;
  /** Called when the disk is available again and all buffered events are written. */
  readonly onRecovery?: () => void;
  /** Called before each turn, so that a process stall is recorded before the deadlines that it delayed. */
  readonly beforeTimePasses?: () => void;
  /** For the trial of a change with new health checks. Default: none is tried. */
  readonly tryChecks?: TryChecks;
}

const readerWaitMsMax = 250;

export function createEngine(
  time: Time,
  world: World,
  listeners: readonly Listener[],
  onError: (error: unknown) => void,
  { state = initialState(), onRecovery = () => {}, beforeTimePasses = () => {}, tryChecks }: EngineOptions = {},
): Engine {
  const published = createPublishedFold(state, listeners);
  const trials = createTrials(tryChecks);
  const foldEvents = (events: readonly Event[]): void => {
    trials.notice(events);
    published.foldEvents(events);
  };
  const parts = connectParts(time, world, { ...published, foldEvents }, onError, { state, onRecovery, beforeTimePasses });
  const { observations, commands, commit, disk, loop, flush } = parts;
  let stopped = false;

  function observe(newEvents: readonly NewEvent[]): void {
    if (stopped) return;
    observations.add(newEvents);
    loop.wake();
  }

  function execute(envelope: TriedEnvelope, mayBuffer: boolean): Promise<Outcome | Untried> {
    if (stopped) return Promise.resolve(stopping);
    if (disk.error !== undefined && !mayBuffer) return Promise.resolve(unavailableRejection(disk.error));
    if (commands.length >= queuedCommandsMax) return Promise.resolve(tooMany(queuedCommandsMax));
    observations.queueHeld();
    const origin = envelope.origin && { ...envelope.origin, aheadMs: eventTimeAheadMs(world.clock) };
    const timed = origin === undefined ? envelope : { ...envelope, origin };
    return new Promise((settle) => {
      commands.push({ envelope: timed, after: observations.appended() + observations.length(), mayBuffer, settle });
      loop.wake();
    });
  }

  async function examine<T>(command: Command, steps: Steps<T>): Promise<T | Rejection> {
    loop.wake();
    if (!loop.isRunning() || !isLarge(time, command, state)) return runSteps(steps);
    if (loop.queuedTasks() >= queuedCommandsMax) return tooMany(queuedCommandsMax);
    return new Promise((resolve, reject) => loop.runBetweenTurns(() => runInSlices(time, steps, 1).then(resolve, reject)));
  }

  async function sync(): Promise<void> {
    if (!loop.isRunning() || disk.error !== undefined) return;
    return new Promise((resolve) => {
      // The turn before this task may find that the disk fails.
      loop.runBetweenTurns(async () => (disk.error === undefined ? world.log.sync().finally(resolve) : resolve()));
      loop.wake();
    });
  }

  return {
    state,
    get dropped() {
      return disk.dropped;
    },
    get logError() {
      return disk.error;
    },
    get waiting() {
      return { observations: observations.length(), commands: commands.length };
    },
    async fold(source, onEvents) {
      assert(!loop.isRunning(), 'a running engine folds what it appends itself');
      // A log that begins with a checkpoint begins after position 1.
      for await (const events of source.readEvents(state.position === 0 ? {} : { from: state.position + 1 })) {
        published.foldEvents(events);
        onEvents?.(events);
      }
    },
    start: loop.start,
    observe: (...newEvents) => observe(newEvents),
    observeResults(results, holdMs) {
      const isRepeated = results.every((result) => changesNothing(state, result));
      if (isRepeated && loop.isRunning() && observations.isStateCurrent() && commands.length === 0)
        return observations.hold(results, holdMs);
      observe(results);
      if (!isRepeated && disk.error === undefined) observations.markChanging(results[0]?.data.service ?? '');
    },
    flush,
    sync,
    async syncForReader(forMs = 0) {
      if (commit.endDeferral(forMs)) await settlesWithin(world.clock, readerWaitMsMax, sync());
    },
    execute: (envelope, { mayBuffer = false } = {}) => trials.execute(envelope, (tried) => execute(tried, mayBuffer)),
    dryRun: (envelope, changesMax = Number.POSITIVE_INFINITY) =>
      trials.dryRun(envelope, (tried) => examine(tried.command, dryRunInSteps(tried, state, world.recentQueries, changesMax))),
    examine,
    async stop() {
      trials.stop();
      for (flush(); loop.turning() !== undefined; flush()) await loop.turning();
      loop.stop();
      stopped = true;
      for (const { settle } of commands.splice(0)) settle(stopping);
      disk.stop();
      commit.syncDone();
      // Last attempt to write the buffered events.
      if (disk.error?.code === 'log-unavailable') await disk.reopen();
      disk.stop();
      if (disk.error === undefined) await world.log.sync();
    },
  };
}

interface EngineParts extends Pick<Engine, 'flush'>, Pick<TurnsOptions, 'observations' | 'commands' | 'commit' | 'disk'> {
  readonly loop: TurnLoop;
}

/** Three parts have a timer that wakes the loop: for the sync, for reopening the log, and for held results. */
function connectParts(
  time: Time,
  world: World,
  { passTime, foldEvents }: PublishedFold,
  onError: (error: unknown) => void,
  { state, onRecovery, beforeTimePasses: checkForStall }: Required<Omit<EngineOptions, 'tryChecks'>>,
): EngineParts {
  const wake = (): void => loop.wake();
  const commit = createGroupCommit(world, { state, foldEvents, onSyncDue: wake });
  const disk = createDiskFailure(world, {
    state,
    foldEvents,
    onError,
    onReopenDue: wake,
    onRecovery() {
      commit.syncDone();
      onRecovery();
    },
  });
  const observations = createObservationQueue(world.clock, {
    checkForStall,
    onHeldDue(count) {
      if (!commit.mayDefer(count)) commit.requireSync();
      flush();
    },
    onDropped: (event) => disk.drop(event, 'lost'),
  });
  const commands: QueuedCommand[] = [];
  const turns = createTurns(time, world, { state, observations, commands, commit, disk, passTime, checkForStall, onError });
  const loop = createTurnLoop(world.clock, state, turns);

  function flush(): void {
    if (observations.queueHeld()) wake();
  }

  return { observations, commands, commit, disk, loop, flush };
}
