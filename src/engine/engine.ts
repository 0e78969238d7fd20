/**
 * The event loop of a node: command -> decide -> append -> evolve -> publish. Only the engine appends to the log and
 * changes the state. A live node, a simulation and a replay differ only in the world that they pass in.
 *
 *     observations ──┐
 *     commands ──────┼─> one turn at a time ─> log ─> state ─> listeners
 *     deadlines ─────┘
 *
 * Each turn does one of these: fire expired deadlines; append the queued observations as one batch; decide one command
 * and append its events, synced; run a large dry run; sync the log.
 * Events are applied only after they are written, and time advances only
 * between turns, so a replay of the log goes through the same states. A command that reports an observation
 * (`isObservation`) is applied before it is synced, like any observation; its promise resolves after the sync.
 *
 * Check results that change nothing are held and written together (`held-results.ts`), before any later input.
 * While the disk fails, observations are buffered and DNS continues: `disk-failure.ts`.
 */

import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { runSteps } from '../base/steps.ts';
import { type CommandEnvelope, isRejection, type Rejection } from '../commands/command.ts';
import { decide, decideInSteps, isObservation } from '../commands/decide.ts';
import type { Event, NewEvent, NewEventOf } from '../events/event.ts';
import { runInSlices } from '../platform/run-in-slices.ts';
import { earliestDeadline } from '../projections/deadlines.ts';
import { changesNothing } from '../projections/health/repetition.ts';
import { initialState, type State } from '../projections/state.ts';
import { createBatchLimit } from './batch-limit.ts';
import { type Outcome, repeatOf, stopping, tooMany, unavailable } from './command-outcomes.ts';
import { createDiskFailure } from './disk-failure.ts';
import { type DryRun, dryRunInSteps } from './dry-run.ts';
import { createHeldResults } from './held-results.ts';
import { isLarge } from './large-commands.ts';
import { type EventSource, LogError } from './log/log.ts';
import { createPublishedFold, type Listener } from './published-fold.ts';
import type { World } from './world.ts';

export type { Outcome } from './command-outcomes.ts';
export type { Change, Listener } from './published-fold.ts';

/** Maximum time between appending observations and syncing them to stable storage. */
export const syncWithinMs = 50;

/** Maximum number of queued observations; further ones are dropped and counted (I9). */
const observationsMax = 65_536;
/** The largest batch of observations. */
const batchMax = 4_096;
/** Maximum number of queued commands; further ones are rejected (I9). */
const queuedCommandsMax = 1_024;

interface QueuedCommand {
  readonly envelope: CommandEnvelope;
  /** Number of observations that were queued before it. */
  readonly after: number;
  readonly mayBuffer: boolean;
  readonly settle: (outcome: Outcome) => void;
}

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
   * batch.
   */
  observe(event: NewEvent, ...others: readonly NewEvent[]): void;
  /** The same for the results of one check. If they change nothing, they are held for up to `holdMs`, at most a second. */
  observeResults(results: readonly NewEventOf<'validation.recorded'>[], holdMs: number): void;
  /** Queues the held results. */
  flush(): void;
  /**
   * Executes a command. Resolves when its events are synced and applied, or with a rejection. With `mayBuffer` its
   * events are buffered while the disk fails, like observations: for commands that a node needs to start.
   */
  execute(envelope: CommandEnvelope, options?: { readonly mayBuffer?: boolean }): Promise<Outcome>;
  /** Returns the events of a command and the resulting change of answers, or its rejection. Appends nothing. */
  dryRun(envelope: CommandEnvelope, changesMax?: number): Promise<DryRun | Rejection>;
  /** Stops accepting input, and waits until everything queued is appended and synced. */
  stop(): Promise<void>;
}

export interface EngineOptions {
  /** The initial state, from a snapshot. Default: empty. The engine modifies it. */
  readonly state?: State;
  /** Called when the disk is available again and all buffered events are written. */
  readonly onRecovery?: () => void;
  /** Called before each turn, so that a process stall is recorded before the deadlines that it delayed. */
  readonly beforeTimePasses?: () => void;
}

export function createEngine(
  world: World,
  listeners: readonly Listener[],
  onError: (error: unknown) => void,
  { state = initialState(), onRecovery = () => {}, beforeTimePasses = () => {} }: EngineOptions = {},
): Engine {
  const { clock, log, recentQueries } = world;
  const observations: NewEvent[] = [];
  /** `events`: the results that were held when the stall began, and the stall. */
  const stalls: { readonly forMs: number; readonly events: readonly NewEvent[] }[] = [];
  const queuedCommands: QueuedCommand[] = [];
  /** Executed commands whose promises resolve with the next sync. */
  const unsettled: { readonly outcome: Outcome; readonly settle: QueuedCommand['settle'] }[] = [];
  /** Large dry runs. Each takes a turn, so that the state does not change between its steps. */
  const dryRuns: (() => Promise<void>)[] = [];
  let running = false;
  let stopped = false;
  /** Set before the first turn: a listener may send a command while a deadline fires. */
  let inTurn = false;
  let turning: Promise<void> | undefined;
  let cancelWake: (() => void) | undefined;
  let cancelSync: (() => void) | undefined;
  let syncIsDue = false;
  /** Number of appended observations; a command is decided `after` those that were queued before it. */
  let appended = 0;
  /** When so many are appended, the state includes every observation that may change it. */
  let changingUpTo = 0;
  const batchLimit = createBatchLimit(observationsMax);
  let writeMs = 0;
  let batchWasLast = false;
  const held = createHeldResults(clock, () => {
    syncIsDue = true;
    flush();
  });
  const { passTime, foldEvents } = createPublishedFold(state, listeners);
  const disk = createDiskFailure(world, {
    state,
    foldEvents,
    onError,
    onReopenDue: turn,
    onRecovery() {
      syncDone();
      onRecovery();
    },
  });

  /** Appends at the time of the state, so that decisions made there are still valid when they are applied. */
  async function append(newEvents: readonly NewEvent[], sync: boolean): Promise<readonly Event[]> {
    const batch = await log.append(newEvents, state.at, { sync });
    writeMs = Math.max(0, clock.now() - state.at);
    if (sync) syncDone();
    // The state may be ahead of the clock after the clock was set back; the sync does not wait for the clock.
    else cancelSync ??= clock.schedule(Math.min(state.at, clock.now()) + syncWithinMs, askForSync);
    foldEvents(batch.events);
    return batch.events;
  }

  function queue(newEvents: readonly NewEvent[]): void {
    for (const event of newEvents) {
      if (event.type === 'node.stalled') stalls.push({ forMs: event.data.forMs, events: [...held.take(), event] });
      else if (observations.length >= observationsMax) disk.drop(event, 'lost');
      else observations.push(event);
    }
  }

  function queueHeld(): void {
    if (held.count === 0) return;
    beforeTimePasses();
    queue(held.take());
  }

  function flush(): void {
    if (held.count === 0) return;
    queueHeld();
    turn();
  }

  function observe(newEvents: readonly NewEvent[]): void {
    if (stopped) return;
    if (newEvents[0]?.type !== 'node.stalled') queueHeld();
    queue(newEvents);
    changingUpTo = appended + observations.length;
    turn();
  }

  function askForSync(): void {
    syncIsDue = true;
    turn();
  }

  function syncDone(): void {
    syncIsDue = false;
    cancelSync?.();
    cancelSync = undefined;
    for (const { outcome, settle } of unsettled.splice(0)) settle(outcome);
  }

  async function execute({ envelope, settle }: QueuedCommand): Promise<void> {
    const decision = isLarge(envelope.command, state)
      ? await runInSlices(decideInSteps(envelope, state, recentQueries))
      : decide(envelope, state, recentQueries);
    if (isRejection(decision)) return settle(decision);
    if ('executed' in decision) return settle(await repeatOf(log, decision.executed));
    if (decision.facts.length === 0) return settle({ events: [], repeated: false });
    // Large commands are decided in steps. The event loop runs between them, and the state does not change.
    if (isLarge(envelope.command, state)) await nextTurn();
    const sync = syncIsDue || !isObservation(envelope.command);
    const outcome = { events: await append(decision.facts, sync), repeated: false };
    if (sync) settle(outcome);
    else unsettled.push({ outcome, settle });
  }

  async function oneTurn(): Promise<boolean> {
    beforeTimePasses();
    const stall = stalls[0];
    // A stall is appended with the time at which it began, so that no deadline fires for messages that could not be received.
    if (passTime(clock.now() - (stall?.forMs ?? 0))) queue(held.take());
    if (stall !== undefined) {
      if (disk.error === undefined) await append(stall.events, syncIsDue);
      else disk.observe(stall.events);
      stalls.shift();
      return true;
    }
    if (disk.error !== undefined) return turnWithoutDisk();
    const gapEvent = disk.gap.event();
    if (gapEvent !== undefined) {
      await append([gapEvent], true);
      disk.gap.recorded(gapEvent);
      return true;
    }
    const next = queuedCommands[0];
    // Batches and commands alternate, so that neither can starve the other.
    const commandIsNext = next !== undefined && next.after <= appended && batchWasLast;
    if (observations.length > 0 && !commandIsNext) {
      const batch = observations.slice(0, Math.min(batchMax, batchLimit.endAfter(appended, writeMs) - appended));
      await append(batch, syncIsDue);
      observations.splice(0, batch.length);
      appended += batch.length;
      batchWasLast = true;
      return true;
    }
    if (next !== undefined) {
      batchWasLast = false;
      await execute(next);
      queuedCommands.shift();
      return true;
    }
    if (syncIsDue || unsettled.length > 0) {
      await log.sync();
      syncDone();
      return true;
    }
    return false;
  }

  async function turnWithoutDisk(): Promise<boolean> {
    if (disk.reopenIsDue) {
      await disk.reopen();
      return true;
    }
    if (observations.length === 0) {
      const next = queuedCommands.shift();
      next?.settle(disk.execute(next.envelope));
      return next !== undefined;
    }
    const batch = observations.splice(0, batchMax);
    appended += batch.length;
    disk.observe(batch);
    return true;
  }

  async function turns(): Promise<void> {
    for (;;) {
      try {
        const hasWorked = await oneTurn();
        const dryRun = dryRuns.shift();
        if (dryRun !== undefined) await dryRun();
        else if (!hasWorked) return;
      } catch (error) {
        fail(error);
      }
    }
  }

  /** On a disk failure, waiting commands are rejected and DNS continues. Any other error is a broken invariant. */
  function fail(error: unknown): void {
    if (!(error instanceof LogError)) {
      running = false;
      throw error;
    }
    const buffered = queuedCommands.filter(({ mayBuffer }) => mayBuffer);
    const rejected = queuedCommands.filter(({ mayBuffer }) => !mayBuffer);
    queuedCommands.splice(0, queuedCommands.length, ...buffered);
    for (const { settle } of [...unsettled.splice(0), ...rejected]) settle(unavailable(error));
    disk.begin(error);
    onError(error);
  }

  function turn(): void {
    if (!running || inTurn) return;
    inTurn = true;
    turning = turns().finally(() => {
      inTurn = false;
      turning = undefined;
      if (observations.length + queuedCommands.length + dryRuns.length > 0 || disk.reopenIsDue || (disk.error === undefined && syncIsDue))
        turn();
      else wakeAtDeadline();
    });
  }

  function wakeAtDeadline(): void {
    cancelWake?.();
    const next = running ? earliestDeadline(state.deadlines) : undefined;
    cancelWake = next && clock.schedule(next.at, turn);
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
      return { observations: observations.length, commands: queuedCommands.length };
    },
    async fold(source, onEvents) {
      assert(!running, 'a running engine folds what it appends itself');
      // A log that begins with a checkpoint begins after position 1.
      for await (const events of source.readEvents(state.position === 0 ? {} : { from: state.position + 1 })) {
        foldEvents(events);
        onEvents?.(events);
      }
    },
    start() {
      running = true;
      turn();
    },
    observe: (...newEvents) => observe(newEvents),
    observeResults(results, holdMs) {
      const isRepeated = results.every((result) => changesNothing(state, result));
      if (isRepeated && running && appended >= changingUpTo && queuedCommands.length === 0) return held.add(results, holdMs);
      observe(results);
      if (!isRepeated && disk.error === undefined) batchLimit.add(changingUpTo, results[0]?.data.service ?? '');
    },
    flush,
    execute(envelope, { mayBuffer = false } = {}) {
      if (stopped) return Promise.resolve(stopping);
      if (disk.error !== undefined && !mayBuffer) return Promise.resolve(unavailable(disk.error));
      if (queuedCommands.length >= queuedCommandsMax) return Promise.resolve(tooMany(queuedCommandsMax));
      queueHeld();
      return new Promise((settle) => {
        queuedCommands.push({ envelope, after: appended + observations.length, mayBuffer, settle });
        turn();
      });
    },
    async dryRun(envelope, changesMax = Number.POSITIVE_INFINITY) {
      turn();
      const steps = dryRunInSteps(envelope, state, recentQueries, changesMax);
      if (!running || !isLarge(envelope.command, state)) return runSteps(steps);
      if (dryRuns.length >= queuedCommandsMax) return tooMany(queuedCommandsMax);
      return new Promise((resolve, reject) => dryRuns.push(() => runInSlices(steps).then(resolve, reject)));
    },
    async stop() {
      for (flush(); turning !== undefined; flush()) await turning;
      running = false;
      stopped = true;
      for (const { settle } of queuedCommands.splice(0)) settle(stopping);
      cancelWake?.();
      disk.stop();
      syncDone();
      // Last attempt to write the buffered events.
      if (disk.error?.code === 'log-unavailable') await disk.reopen();
      disk.stop();
      if (disk.error === undefined) await log.sync();
    },
  };
}
