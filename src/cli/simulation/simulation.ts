/**
 * Runs a scenario in the simulated world (`world/`), where overwatches and agents are processes as on a machine. One seed always leads to
 * the same events, byte for byte.
 *
 *     steps ──> world ──> nodes ──> DNS ──> clients
 *                 └─ truth ─> guarantees <── answers
 */

import assert from 'node:assert/strict';
import type { EventLog } from '../../engine/log/log.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { stateAt } from '../../history/past-state.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import { digest } from '../../projections/digest.ts';
import { shown } from '../../projections/explain/timeline.ts';
import { type ClientExperience, createClients } from './clients.ts';
import type { AnswerChange } from './followed-answers.ts';
import { type GuaranteeId, isSettled, type Violation, violationsOf } from './guarantees.ts';
import { startInstallation } from './installation.ts';
import { createObserver, type Observer } from './observation.ts';
import { createParties } from './parties.ts';
import { randomSteps } from './random-steps.ts';
import type { Scenario, Step } from './scenario.ts';
import type { ScenarioOverwatch } from './scenario-overwatch.ts';
import { createSteps, simulatedEndpointsOf } from './steps.ts';
import { seededRandom } from './world/seeded-random.ts';
import { createWorld, type World } from './world/world.ts';

/** The first health checks fill the answers. The timeline begins with the result. */
const startMs = 1_000;

/** A step that takes longer has met a fault of a node. */
const stepMsMax = 300_000;

export interface SimulationOptions {
  readonly scenario: Scenario;
  /** With secrets: they are replaced, so that the logs can be shared. */
  readonly configuration: Configuration;
  readonly seed: number;
  /** Called once in each simulated second, before the guarantees are checked. `afterMs`: since the beginning. */
  readonly onSecond?: (afterMs: number, overwatches: readonly ScenarioOverwatch[]) => void;
}

export interface StepEntry {
  readonly at: number;
  readonly step: string;
}

export interface SimulationReport {
  readonly from: number;
  readonly to: number;
  /** In chronological order. */
  readonly timeline: readonly (AnswerChange | StepEntry)[];
  readonly clients: readonly ClientExperience[];
  /** The first of each guarantee, overwatch and service. */
  readonly violations: readonly Violation[];
  /** One for each overwatch. */
  readonly logs: readonly EventLog[];
}

type Violated = (guarantee: GuaranteeId, overwatch: string, service: string | null, reason: string) => void;

export async function simulate({ scenario, configuration, seed, onSecond = () => {} }: SimulationOptions): Promise<SimulationReport> {
  const world = createWorld({ seed });
  const [from, to] = [world.now(), world.now() + scenario.duration];
  const services = configuration.domains.map(({ name }) => name);
  const endpoints = simulatedEndpointsOf(configuration, scenario);
  for (const endpoint of endpoints) world.servers.add(endpoint);
  const parties = createParties(scenario, endpoints);
  const timeline: (AnswerChange | StepEntry)[] = [];
  const violations = new Map<string, Violation>();
  let phase: 'start' | 'scenario' | 'end' = 'start';

  const violated: Violated = (guarantee, overwatch, service, reason) => {
    const key = `${guarantee} ${overwatch} ${service}`;
    if (!violations.has(key)) violations.set(key, { at: Math.min(world.now(), to), guarantee, overwatch, service, reason });
  };
  const note = (step: string): void => void timeline.push({ at: world.now(), step });
  const changed = (change: AnswerChange): void => {
    if (phase === 'scenario') timeline.push(change);
    if (change.isRestart) violated('restart-keeps-answers', change.overwatch, change.service, 'the answer after the restart differs');
  };
  const installation = await settled(world, startInstallation(world, { scenario, configuration, parties }, changed));
  const { overwatches } = installation;
  const scene = { ...installation, world, parties, endpoints };
  const observer = createObserver({ ...scene, isDisturbed: () => steps.running > 0, appliedTtl: () => steps.appliedTtl });
  const steps = createSteps({ ...scene, observer, note, random: seededRandom(seed, 'steps') });
  const clients = createClients({ ...scene, services, random: seededRandom(seed, 'clients') });
  const judge = createJudge(observer, overwatches, services, violated);

  let nextSecond = from + startMs * Math.max(1, Math.ceil((world.now() - from) / startMs));
  /** `isDone`: of a step that is under way. The observer does not know the truth until then, so nothing is judged. */
  async function moveTo(time: number, isDone?: () => boolean): Promise<void> {
    for (; nextSecond <= Math.min(time, to); nextSecond += 1_000) {
      if (await world.scheduler.runUntil(nextSecond, isDone)) return;
      if (phase === 'start') timeline.push(...firstAnswers(overwatches, services, nextSecond));
      phase = 'scenario';
      onSecond(nextSecond - from, overwatches);
      clients.request();
      if (isDone === undefined) judge.check();
    }
    await world.scheduler.runUntil(time, isDone);
  }

  const chance = endpoints.length === 0 ? [] : randomSteps(scenario, endpoints, seededRandom(seed, 'random steps'));
  for (const { at, step, isBegin } of momentsOf([...scenario.steps, ...chance], scenario.duration)) {
    await moveTo(from + at);
    note(steps.describe(step, isBegin));
    await settled(world, isBegin ? steps.begin(step) : steps.end(step), moveTo);
    judge.update();
  }
  await moveTo(to);
  phase = 'end';

  const ends = await settled(world, Promise.all(overwatches.map((overwatch) => overwatch.stop())));
  for (const { log, state } of ends) {
    const replayed = await stateAt(log, { at: state.at }, { isRunning: true });
    if (digest(replayed) !== digest(state)) violated('replay-agrees', log.node, null, 'the state after a replay differs');
  }
  return { from, to, timeline, clients: clients.experiences, violations: [...violations.values()], logs: ends.map(({ log }) => log) };
}

/** Moves the time until the work has ended. */
async function settled<T>(
  world: World,
  work: Promise<T>,
  moveTo: (time: number, isDone: () => boolean) => Promise<unknown> = world.scheduler.runUntil,
): Promise<T> {
  let isDone = false;
  void Promise.allSettled([work]).then(() => (isDone = true));
  await moveTo(world.now() + stepMsMax, () => isDone);
  assert(isDone, 'the nodes of a simulation respond');
  return work;
}

function* firstAnswers(overwatches: readonly ScenarioOverwatch[], services: readonly string[], at: number): Generator<AnswerChange> {
  for (const { name: overwatch, answerOf } of overwatches) {
    for (const service of services) {
      const answer = answerOf(service);
      if (answer !== undefined)
        yield { at, overwatch, service, from: null, to: shown(answer), isRestart: false, cause: 'first health checks' };
    }
  }
}

interface Judge {
  /** Checks the guarantees. */
  check(): void;
  /** Call it after each step. */
  update(): void;
}

function createJudge(
  observer: Observer,
  overwatches: readonly ScenarioOverwatch[],
  services: readonly string[],
  violated: Violated,
): Judge {
  /** Answers that need no check before they change. */
  const unchanging = new Map<string, ServiceAnswer>();
  return {
    check() {
      for (const overwatch of overwatches) {
        for (const service of services) {
          const key = `${overwatch.name} ${service}`;
          const answer = overwatch.answerOf(service);
          if (answer === undefined || unchanging.get(key) === answer) continue;
          const observed = observer.observe(overwatch, service);
          if (observed === undefined) continue;
          for (const { guarantee, reason } of violationsOf(observed)) violated(guarantee, overwatch.name, service, reason);
          if (isSettled(observed)) unchanging.set(key, answer);
        }
      }
    },
    update() {
      unchanging.clear();
      observer.update();
    },
  };
}

interface StepMoment {
  readonly at: number;
  readonly step: Step;
  readonly isBegin: boolean;
}

/** When steps begin and end, in chronological order; at the same time, ends are first. */
function momentsOf(steps: readonly Step[], durationMs: number): readonly StepMoment[] {
  const moments = steps.flatMap((step) => [
    { at: step.at, step, isBegin: true },
    ...(step.for === undefined ? [] : [{ at: step.at + step.for, step, isBegin: false }]),
  ]);
  return moments.filter(({ at }) => at <= durationMs).sort((a, b) => a.at - b.at || Number(a.isBegin) - Number(b.isBegin));
}
