/**
 * Runs a scenario in the simulated world (`world/`), where overwatches and agents are processes as on a machine. One seed always leads to
 * the same events, byte for byte.
 *
 *     steps ──> world ──> nodes ──> DNS ──> clients
 *                 └─ truth ─> judge <── responses, commands, webhooks
 *
 * The steps are the *storm*. In the *hold*, the faults stay as they are, and in the *heal*, all are repaired. These two phases last until the
 * judge has found nothing wrong for their time, or has found a violation.
 */

import assert from 'node:assert/strict';
import type { EventLog } from '../engine/log/log.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import { withFileDefaults } from '../events/settings/file-defaults.ts';
import { stateAt } from '../history/past-state.ts';
import { digest } from '../projections/digest.ts';
import { shown } from '../projections/explain/timeline.ts';
import { type ClientExperience, createClients, resolversOf } from './clients.ts';
import type { AnswerChange } from './followed-answers.ts';
import { startIdentityProvider } from './identity-provider.ts';
import { startInstallation } from './installation.ts';
import { createJudge } from './judge/judge.ts';
import { createFindings, type Findings, type Judgements, type Reached, type Violation } from './judge/laws.ts';
import { hasPeers } from './node-configurations.ts';
import { createOutsideNames } from './outside-names.ts';
import { clientsParty, createParties } from './parties.ts';
import type { DnsProvider } from './publishing/provider-zone.ts';
import { isFault, type Scenario, type Step } from './scenario.ts';
import type { ScenarioOverwatch } from './scenario-overwatch.ts';
import { simulatedEndpointsOf, simulatedServicesOf } from './scenario-servers.ts';
import { startWebhookReceiver, truthOf } from './scenario-truth.ts';
import type { Stage } from './stage.ts';
import { createSteps } from './steps.ts';
import { createAccessLogs } from './visits/access-logs.ts';
import { seededRandom } from './world/seeded-random.ts';
import { slowdownOf } from './world/slowdown.ts';
import { createWorld, type World, type WorldOptions, workMsMax } from './world/world.ts';

/** The first health checks fill the answers. The timeline begins with the result. */
const startMs = 1_000;
/** The operator of a move may wait for TTLs during a phase, but nothing else keeps changing the world. */
const restlessMsMax = 7_200_000;
/** With more servers, checking the invariants after each step would take most of the time. No random installation has more. */
const checkedServersMax = 200;

export interface SimulationOptions extends WorldOptions {
  /** Without random parts: see `search/random-scenario.ts`. */
  readonly scenario: Scenario;
  /** With secrets: they are replaced, so that the logs can be shared. */
  readonly configuration: Configuration;
  /** Makes the provider for `zone_at_provider`. Default: a nameserver with dynamic updates. */
  readonly dnsProvider?: (now: () => number) => DnsProvider;
  /** Called once in each simulated second, before the laws are checked. `afterMs`: since the beginning. */
  readonly onSecond?: (afterMs: number, overwatches: readonly ScenarioOverwatch[], world: World) => void;
  /** Called once, when the nodes run and no step has begun. `from`: the true time of the beginning. */
  readonly onStage?: (stage: Stage, from: number) => void;
  /** Called with each message that the webhook receives, at the time of its arrival. */
  readonly onWebhook?: (body: string) => void;
  /** Default: true. Otherwise the run ends with the written duration, and the report has no violations and no logs. */
  readonly isJudged?: boolean;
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
  readonly reached: ReadonlySet<Reached>;
  readonly judgements: Judgements;
  /** Whether the run has waited for servers to return, and for alerts to end. */
  readonly isReturnJudged: boolean;
  /** One for each overwatch. */
  readonly logs: readonly EventLog[];
}

export async function simulate(given: SimulationOptions): Promise<SimulationReport> {
  const { scenario, configuration: written, dnsProvider, onSecond = () => {}, onStage, onWebhook, isJudged = true, ...options } = given;
  const configuration = withFileDefaults(written);
  const { seed } = options;
  const endpoints = simulatedEndpointsOf(configuration, scenario);
  const services = simulatedServicesOf(configuration, scenario);
  const onBrokenInvariant = (node: string, breach: string): void => findings.resultsOf(node, null).check('invariants-hold', breach);
  const world = createWorld({ slowdown: slowdownOf(seed, services.length), ...(isJudged && { onBrokenInvariant }), ...options });
  const beginning = world.now();
  for (const endpoint of endpoints) world.servers.add(endpoint);
  const parties = createParties(scenario, endpoints);
  const timeline: (AnswerChange | StepEntry)[] = [];
  let phase: 'start' | 'scenario' | 'end' = 'start';
  const findings: Findings = createFindings(() => (phase === 'end' ? to : world.now()));

  const note = (step: string): void => void (phase === 'end' || timeline.push({ at: world.now(), step }));
  const changed = (change: AnswerChange): void => {
    if (phase === 'scenario') timeline.push(change);
    const results = findings.resultsOf(change.overwatch, change.service);
    results.check('restart-keeps-answers', change.isRestart && 'the answer after the restart differs');
  };
  const earlyWebhooks: string[] = [];
  const receiver = startWebhookReceiver(world, parties, (body) => {
    onWebhook?.(body);
    if (phase === 'start') earlyWebhooks.push(body);
    if (phase === 'scenario') judge.receiveWebhook(body);
  });
  const outsideNames = createOutsideNames(world, scenario);
  const installation = await startInstallation(world, { scenario, configuration, parties }, changed, dnsProvider?.(world.now));
  const from = scenario.installation === 'init' ? world.now() : beginning;
  let to = from + scenario.duration;
  const { overwatches } = installation;
  const stage: Stage = {
    ...installation,
    world,
    scenario,
    parties,
    endpoints,
    any: world.servers.all[Math.floor(world.servers.all.length * seededRandom(seed, 'steps')())],
    arePeers: hasPeers(scenario),
    receiver,
    accessLogs: createAccessLogs(world, installation.webHosts),
    outsideNames,
    periods: [],
    running: new Map(),
    findings,
    note,
    isOver: () => phase === 'end',
  };
  const judge = createJudge(truthOf(stage, from), findings);
  const hasIssuer = scenario.steps.some(({ team, leave }) => (team ?? leave)?.jwt);
  const steps = createSteps({ ...stage, judge, issuer: hasIssuer ? startIdentityProvider(world, parties) : undefined });
  const machine = world.addMachine({ name: clientsParty, addresses: [parties.addressOf(clientsParty)] });
  const clients = createClients({ machine, services, endpoints, habits: scenario.clients }, resolversOf(stage));
  onStage?.(stage, from);

  let nextSecond = from + startMs * Math.max(1, Math.ceil((world.now() - from) / startMs));
  /** `isDone`: of a step that is under way. The judge does not know the truth until then, so nothing is checked. */
  async function moveTo(time: number, isDone?: () => boolean): Promise<void> {
    for (; nextSecond <= time; nextSecond += 1_000) {
      if (await world.scheduler.runUntil(nextSecond, isDone)) return;
      if (phase === 'start') timeline.push(...firstAnswers(overwatches, services, nextSecond));
      for (const body of earlyWebhooks.splice(0)) judge.receiveWebhook(body);
      phase = 'scenario';
      onSecond(nextSecond - from, overwatches, world);
      for (const text of installation.provider?.takeChanges() ?? []) note(text);
      clients.request(nextSecond);
      stage.accessLogs.write();
      if (isJudged && isDone === undefined) judge.check(nextSecond >= from + scenario.duration);
    }
    await world.scheduler.runUntil(time, isDone);
  }

  async function play(step: Step, isBegin: boolean): Promise<void> {
    note(steps.describe(step, isBegin));
    await settled(world, isBegin ? steps.begin(step) : steps.end(step), moveTo);
    judge.update();
    if (endpoints.length <= checkedServersMax) for (const listener of world.stepListeners) listener();
  }

  async function stayUntilRight(forMs: number): Promise<void> {
    const since = world.now();
    // A step in the last second of the storm comes after the check of that second.
    if (judge.rest.since() >= nextSecond - 1_000) await moveTo(nextSecond);
    while (Math.min(world.now() - since, judge.rest.rightMs(scenario.heal !== undefined)) < forMs) {
      assert(judge.rest.since() - since < restlessMsMax + forMs, 'the world of a simulation comes to rest');
      await moveTo(nextSecond);
    }
    judge.settle();
  }

  for (const { at, step, isBegin } of momentsOf(scenario.steps, scenario.duration)) {
    await moveTo(from + at);
    await play(step, isBegin);
  }
  await moveTo(to);
  const hasPhases = scenario.hold > 0 || scenario.heal !== undefined;
  // Without written phases, the report is about the written duration, unless a law is broken later.
  const ofStorm = { to, timeline: [...timeline], clients: structuredClone(clients.experiences) };
  if (!isJudged) {
    world.close();
    return { from, ...ofStorm, violations: [], reached: new Set(), judgements: {}, isReturnJudged: false, logs: [] };
  }
  note('hold: the faults stay as they are');
  await stayUntilRight(scenario.hold);
  const held = stage.periods.flatMap(({ step, until }) => (until === Infinity && (isFault(step) || step.for !== undefined) ? step : []));
  if (scenario.heal !== undefined && held.length > 0) {
    note('heal: everything is repaired');
    for (const step of held) await play(step, false);
    await stayUntilRight(scenario.heal);
  }
  to = Math.max(to, world.now());
  phase = 'end';
  findings.resultsOf('', null).reach('invariants-hold');
  const logs = await finishOverwatches(world, overwatches, findings);
  world.close();
  const { reached, judgements } = findings;
  const violations = findings.violations();
  const isWhole = hasPhases || violations.some(({ at }) => at > ofStorm.to);
  const shownPart = isWhole ? { to, timeline, clients: clients.experiences } : ofStorm;
  return { from, ...shownPart, violations, reached, judgements, isReturnJudged: scenario.heal !== undefined, logs };
}

async function settled(world: World, work: Promise<void>, moveTo: (time: number, isDone: () => boolean) => Promise<void>): Promise<void> {
  let isDone = false;
  void Promise.allSettled([work]).then(() => (isDone = true));
  await moveTo(world.now() + workMsMax, () => isDone);
  assert(isDone, 'the nodes of a simulation respond');
  return work;
}

async function finishOverwatches(
  world: World,
  overwatches: readonly ScenarioOverwatch[],
  findings: Findings,
): Promise<readonly EventLog[]> {
  const ends = await world.finish(Promise.all(overwatches.map((overwatch) => overwatch.finish())));
  for (const { log, state } of ends) {
    const replayed = await stateAt(log, { at: state.at }, { isRunning: true });
    findings.resultsOf(log.node, null).check('replay-agrees', digest(replayed) !== digest(state) && 'the state after a replay differs');
  }
  return ends.map(({ log }) => log);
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
