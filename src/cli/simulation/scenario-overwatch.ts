/** An overwatch of a scenario: the real node on a simulated machine, with what the steps do to it and what the guarantees read from it. */
import { join } from 'node:path';
import { applyConfiguration } from '../../api/operations/configuration/apply.ts';
import type { Command } from '../../commands/command.ts';
import type { Listener, Outcome } from '../../engine/engine.ts';
import type { EventLog } from '../../engine/log/log.ts';
import type { Actor } from '../../events/event.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { startOverwatch } from '../../nodes/overwatch/overwatch.ts';
import type { Clock } from '../../platform/clock.ts';
import { silentLogger } from '../../platform/logger.ts';
import { version as release } from '../../platform/version.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import type { State } from '../../projections/state.ts';
import { createClient } from '../client/client.ts';
import { NodeError } from '../client/node-error.ts';
import type { Io } from '../io.ts';
import { type AnswerChange, type Answers, followAnswers } from './followed-answers.ts';
import { dataFolder, ports } from './node-configurations.ts';
import { createNodeProcess } from './node-process.ts';
import { createLifetime } from './world/lifetime.ts';
import type { Machine } from './world/machine.ts';
import { simulatedLogs } from './world/simulated-logs.ts';
import type { World } from './world/world.ts';

export interface ScenarioOverwatch {
  readonly name: string;
  readonly isRunning: boolean;
  /** Undefined: it does not run. */
  readonly state: State | undefined;
  /** When its last start ended; true time. */
  readonly startedAt: number;
  /** The last start at which event times did not continue, because the system clock had been set; true time. 0: there was none. */
  readonly clockJumpedAt: number;
  /** Undefined: the service is unknown, or the node does not run. */
  answerOf(service: string): ServiceAnswer | undefined;
  start(): Promise<void>;
  crash(): void;
  fillDisk(): () => void;
  stepClock(byMs: number): void;
  /** On this node only. Undefined: it does not run. */
  execute(command: Command, actor: Actor): Promise<Outcome | undefined>;
  /** Applies the domains of the configuration with another TTL, through the API. Resolves to whether it has accepted them. */
  applyTtl(ttl: number): Promise<boolean>;
  /** Ends the node after everything queued is written. The log can be read without moving the time. */
  stop(): Promise<{ readonly log: EventLog; readonly state: State }>;
}

export interface ScenarioOverwatchOptions {
  readonly world: World;
  readonly machine: Machine;
  readonly configuration: Configuration;
  readonly changed: (change: AnswerChange) => void;
}

/** Some rules of the projections depend on the release. */
export const version = `${release}+simulated`;

const applyMsMax = 60_000;

export function createScenarioOverwatch({ world, machine, configuration, changed }: ScenarioOverwatchOptions): ScenarioOverwatch {
  const { name } = machine;
  const times = { startedAt: 0, clockJumpedAt: 0 };
  const diskClearers = new Set<() => void>();
  let answers: Answers | undefined;
  /** How far event times are ahead. */
  let eventOffsetMs = (): number => 0;
  /** Of the process that was killed last. */
  let killed: { readonly position: number; readonly areEventsLost: boolean; readonly eventOffsetMs: number } | undefined;

  /** A crash can fall between the writing of events and their application. The restored answers then differ with good reason. */
  function onRestored(state: State, clock: Clock): Listener {
    eventOffsetMs = () => clock.now() - world.now();
    const mustBeEqual = killed !== undefined && !killed.areEventsLost && state.position <= killed.position;
    answers = followAnswers({ name, state, now: world.now, changed, known: answers?.known, mustBeEqual });
    return answers.listener;
  }
  const child = createNodeProcess(machine, async (io) =>
    startOverwatch({ configuration, path: undefined, version, logger: silentLogger, onRestored }, await io.nodeHost()),
  );

  async function start(): Promise<void> {
    await child.start();
    times.startedAt = world.now();
    if (killed !== undefined && Math.abs(eventOffsetMs() - killed.eventOffsetMs) > 1_000) times.clockJumpedAt = world.now();
  }

  return {
    name,
    get isRunning() {
      return child.running() !== undefined;
    },
    get state() {
      return child.running()?.engine.state;
    },
    get startedAt() {
      return times.startedAt;
    },
    get clockJumpedAt() {
      return times.clockJumpedAt;
    },
    answerOf: (service) => child.running() && answers?.of(service),
    start,
    crash() {
      const { engine } = child.running() ?? {};
      if (engine === undefined) return;
      killed = { position: engine.state.position, areEventsLost: engine.logError !== undefined, eventOffsetMs: eventOffsetMs() };
      child.kill();
    },
    fillDisk() {
      const clear = machine.disk.fill();
      diskClearers.add(clear);
      return clear;
    },
    stepClock: machine.stepClock,
    execute: (command, actor) => child.run(({ engine }) => engine.execute({ command, actor })),
    applyTtl: async (ttl) =>
      (await child.run((_overwatch, io) =>
        applyDomains(
          io,
          configuration.domains.map((domain) => ({ ...domain, ttl })),
        ),
      )) ?? false,
    async stop() {
      for (const clear of diskClearers) clear();
      if (child.running() === undefined) await start();
      const state = (await child.run(({ engine }) => engine.stop().then(() => engine.state))) as State;
      child.kill();
      const logs = simulatedLogs(machine.disk.files, new Set(), createLifetime(world.scheduler));
      return { state, log: await logs.openStopped(join(dataFolder, 'log')) };
    },
  };
}

async function applyDomains(io: Io, domains: Configuration['domains']): Promise<boolean> {
  const client = createClient(io, { endpoint: `http://127.0.0.1:${ports.api}`, timeoutMs: applyMsMax });
  try {
    await client.call(applyConfiguration, { query: { force: true, reason: 'applied by the scenario' }, body: { domains } });
    return true;
  } catch (error) {
    if (error instanceof NodeError && error.kind === 'rejected') return false;
    throw error;
  }
}
