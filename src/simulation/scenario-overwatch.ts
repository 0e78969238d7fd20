/** An overwatch of a scenario: the real node on a simulated machine, with what the steps do to it and what the timeline reads from it. */
import { join } from 'node:path';
import type { Command } from '../commands/command.ts';
import type { Listener, Outcome } from '../engine/engine.ts';
import type { EventLog } from '../engine/log/log.ts';
import type { Actor } from '../events/event.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import { type Overwatch, startOverwatch } from '../nodes/overwatch/overwatch.ts';
import { silentLogger } from '../platform/logger.ts';
import { version as release } from '../platform/version.ts';
import type { ServiceAnswer } from '../projections/answers/answers.ts';
import type { State } from '../projections/state.ts';
import { type AnswerChange, type Answers, followAnswers } from './followed-answers.ts';
import { dataFolder } from './node-configurations.ts';
import { createNodeProcess, type ScenarioNode } from './node-process.ts';
import { createLifetime } from './world/lifetime.ts';
import type { Machine } from './world/machine.ts';
import { simulatedLogs } from './world/simulated-logs.ts';
import type { World } from './world/world.ts';

export interface ScenarioOverwatch extends ScenarioNode {
  /** Undefined: it does not run. */
  state(): State | undefined;
  /** Undefined: the service is unknown, or the node does not run. */
  answerOf(service: string): ServiceAnswer | undefined;
  hasFullDisk(): boolean;
  /** Since when its events may be only in memory. A node notices free space only at its next attempt to reopen the log. */
  unstoredSince(): number | undefined;
  /** For its next start. */
  reconfigure(configuration: Configuration): void;
  /** Changes its file, for a reload and for its next start. */
  editFile(edited: (file: Configuration) => Configuration): void;
  fillDisk(): () => void;
  /** Infinity: it hangs. Meanwhile, the disk counts as full. */
  stallDisk(delayMs: number): () => void;
  /** Deletes the log of the node, which must have ended. */
  loseLog(): void;
  /** On this node only. Undefined: it does not run. */
  execute(command: Command, actor: Actor): Promise<Outcome | undefined>;
  /** Ends the node after everything queued is written. The log can be read without moving the time. */
  finish(): Promise<{ readonly log: EventLog; readonly state: State }>;
}

export interface ScenarioOverwatchOptions {
  readonly world: World;
  readonly machine: Machine;
  readonly configuration: Configuration;
  readonly changed: (change: AnswerChange) => void;
}

/** Some rules of the projections depend on the release. */
export const version = `${release}+simulated`;

/** The longest delay between two attempts to reopen a log, and the time for the write. */
const reopensWithinMs = 31_000;

/** It is in memory, like all of /run, and only a reload reads it. */
const path = '/run/overwatch.yaml';
const logFolder = join(dataFolder, 'log');

export function createScenarioOverwatch({ world, machine, changed, ...options }: ScenarioOverwatchOptions): ScenarioOverwatch {
  let { configuration } = options;
  const { name } = machine;
  const diskClearers = new Set<() => void>();
  const unstored = { since: 0, until: 0 };
  const unstoredSince = (): number | undefined => (diskClearers.size > 0 || world.now() < unstored.until ? unstored.since : undefined);
  let answers: Answers | undefined;
  /** Up to which the log of the last process is known to equal its state. */
  let storedPosition = -1;
  /** A timer has changed an answer after this event. The log has no timers, so a restored node fires it again before it serves. */
  let timedPosition = -1;

  /** A crash can fall between the writing of events and their application. The restored answers then differ with good reason. */
  function onRestored(state: State): Listener {
    const mustBeEqual = state.position <= storedPosition && state.position !== timedPosition;
    answers = followAnswers({ name, state, now: world.now, changed, known: answers?.known, mustBeEqual });
    const { listener } = answers;
    return (change, current) => {
      if ('deadline' in change.cause && change.services.length > 0) timedPosition = state.position;
      listener(change, current);
    };
  }
  const child = createNodeProcess<Overwatch>(machine, world.now, {
    start: async (io) => startOverwatch({ configuration, path, version, logger: silentLogger, onRestored }, await io.nodeHost()),
    stop: (overwatch) => overwatch.stop('stopped by the scenario'),
  });

  function noteDiskFault(clearDisk: () => void): () => void {
    function clear(): void {
      if (!diskClearers.delete(clear)) return;
      clearDisk();
      unstored.until = world.now() + reopensWithinMs;
    }
    unstored.since = unstoredSince() ?? world.now();
    diskClearers.add(clear);
    return clear;
  }

  return {
    ...child,
    state: () => child.node()?.engine.state,
    answerOf: (service) => child.node() && answers?.of(service),
    end(how) {
      const { engine } = child.node() ?? {};
      const isStored = how === 'crash' && engine !== undefined && engine.logError === undefined && diskClearers.size === 0;
      storedPosition = isStored ? engine.state.position : -1;
      child.end(how);
    },
    hasFullDisk: () => diskClearers.size > 0,
    unstoredSince,
    reconfigure: (next) => void (configuration = next),
    editFile(edited) {
      configuration = edited(configuration);
      if (machine.isOn()) machine.disk.files.writeFileSync(path, JSON.stringify(configuration), { mode: 0o600 });
    },
    fillDisk: () => noteDiskFault(machine.disk.fill()),
    stallDisk: (delayMs) => noteDiskFault(machine.disk.slow(delayMs)),
    loseLog() {
      storedPosition = -1;
      machine.disk.files.rmSync(logFolder, { recursive: true, force: true });
    },
    execute: (command, actor) => child.run(({ engine }) => engine.execute({ command, actor })),
    async finish() {
      for (const clear of diskClearers) clear();
      if (child.runningSince() === undefined) await child.start();
      const state = (await child.run(({ engine }) => engine.stop().then(() => engine.state))) as State;
      child.end('crash');
      const logs = simulatedLogs(machine.disk, new Set(), createLifetime(world.scheduler));
      return { state, log: await logs.openStopped(logFolder) };
    },
  };
}
