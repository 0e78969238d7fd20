/**
 * Replaces the random parts of a scenario by what a seed selects. A seed uses only a few kinds of steps, so that each of them occurs
 * several times and meets the others (Groce and others, "Swarm Testing", 2012). Each part has a random sequence of its own, so a change
 * of one part leaves the others as they are.
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Scenario, Step } from '../scenario.ts';
import { learnedDomainOf } from '../scenario-servers.ts';
import { type Choices, choicesOf, mostlyUsual } from './choices.ts';
import { narrowIncident } from './narrow-incidents.ts';
import { withPhases } from './phases.ts';
import { withRandomChecks } from './random-checks.ts';
import { containerKinds, withRandomContainers } from './random-containers.ts';
import { eventKinds } from './random-events.ts';
import { withHostWork, withSpareAddresses } from './random-host-work.ts';
import { hostIncident, withRandomHosts } from './random-hosts.ts';
import { illnessIncident, withRandomDetection } from './random-illnesses.ts';
import { randomInstallation, withDefaultsOnly } from './random-installation.ts';
import { randomLatencies, withLatencyLearning } from './random-latencies.ts';
import { randomLeavers, withProviderTokens } from './random-leavers.ts';
import { randomLinks } from './random-links.ts';
import { randomMoves, withoutFalseCommands, withRandomDelegation } from './random-moves.ts';
import { randomPages, withAccessLogs } from './random-pages.ts';
import { firstConnections, withRandomProviders } from './random-providers.ts';
import { randomStalls } from './random-stalls.ts';
import { randomSteps } from './random-steps.ts';
import { takeoverIncident } from './random-takeovers.ts';
import { targetKinds, withOutsideNames } from './random-targets.ts';
import { teamKinds } from './random-teams.ts';
import { providerIncidents, zoneAtProvider } from './random-zones.ts';
import { configurationOf, type RandomInstallation, second, type Trial } from './scene.ts';
import { isCalm, type SetUp, setUpOf } from './set-ups.ts';
import { clusterThemes, moveThemes, providerThemes, type Theme, themes } from './themes.ts';

/** A seed, with the random sequence for each use. */
interface Draw {
  readonly seed: number;
  readonly theme: Theme;
  readonly choicesFor: (use: string) => Choices;
}

const themesOf: Partial<Record<SetUp, Readonly<Record<string, Theme>>>> = {
  clusters: clusterThemes,
  move: moveThemes,
  providers: providerThemes,
};

/** `given`: undefined only with `installation: random`. */
export function randomScenario(written: Scenario, given: Configuration | undefined, seed: number): Trial {
  const choicesFor = (use: string): Choices => choicesOf(seed, use);
  const ofWritten = written.clusters.length > 0 ? 'clusters' : 'tuned';
  const setUp = given === undefined ? setUpOf(seed) : ofWritten;
  const draw = { seed, choicesFor, theme: choicesFor('theme').oneOf(Object.values(themesOf[setUp] ?? themes)) };
  const selected = given === undefined ? installationOf(setUp, draw) : undefined;
  const configuration = given ?? configurationOf(selected?.configuration);
  const installation = written.installation === 'random' ? 'file' : written.installation;
  const unlogged: Scenario = { ...written, installation, ...selected };
  if (written.random_steps === 0) return { scenario: unlogged, configuration, seed };
  const scenario = selected ? withAccessLogs(choicesFor('logs'), unlogged, configuration) : unlogged;
  const drawn = selected ? stepsOfSetUp(setUp, draw, scenario, configuration) : mixedSteps(draw, scenario, configuration);
  // An overwatch joins only once.
  const steps = drawn.filter((step, index) => step.joins === undefined || drawn.findIndex((each) => each.joins) === index);
  const phased = withPhases(
    scenario,
    scenario.delegation === undefined ? steps : withoutFalseCommands(steps),
    choicesFor('phases'),
    isCalm(seed),
  );
  return { scenario: { ...phased, peers: scenario.peers ?? true }, configuration, seed };
}

function installationOf(setUp: SetUp, { seed, theme, choicesFor }: Draw): RandomInstallation {
  const { chance } = choicesFor('features');
  const clients = { cache: chance(0.15) ? 60 * second : 0, second_address: chance(0.25) };
  if (setUp === 'zone-at-provider') return { ...zoneAtProvider(choicesFor('installation')), clients };
  const hasHosts = setUp.startsWith('host') || (setUp === 'defaults' && chance(0.25));
  const shape = { hasClusters: setUp === 'clusters', hasHosts, hasWork: setUp === 'host-work' };
  const choices = isCalm(seed) ? mostlyUsual(choicesFor('installation')) : choicesFor('installation');
  let selected: RandomInstallation = { ...randomInstallation(choices, theme, shape), clients };
  if (setUp === 'defaults') selected = withDefaultsOnly(choicesFor('defaults'), selected);
  else selected = withRandomChecks(choicesFor('checks'), withRandomDetection(choicesFor('outliers'), selected));
  if (hasHosts) selected = withRandomHosts(choicesFor('hosts'), selected);
  if (shape.hasWork) selected = withSpareAddresses(selected);
  if (setUp === 'move') selected = withRandomDelegation(choicesFor('delegation'), selected);
  if (chance(1 / 6)) selected = withOutsideNames(choicesFor('outside names'), selected, setUp !== 'defaults');
  // An agent measures only the ports of the backends in its configuration, and so no container.
  if (setUp === 'providers') return withRandomProviders(choicesFor('providers'), selected);
  if (learnedDomainOf(configurationOf(selected.configuration))) selected = withLatencyLearning(choicesFor('learning'), selected);
  return { ...selected, agents: withRandomContainers(choicesFor('containers'), selected.agents) };
}

function stepsOfKinds({ theme, choicesFor }: Draw, scenario: Scenario, configuration: Configuration, kinds: object, count: number) {
  const names = Object.keys(kinds) as Theme['kinds'];
  return randomSteps(scenario, configuration, count, { ...choicesFor(String(names[0])), theme: { ...theme, kinds: names }, isAlone: true });
}

function mixedSteps(draw: Draw, scenario: Scenario, configuration: Configuration): readonly Step[] {
  const choices = draw.choicesFor('steps');
  const theme = { ...draw.theme, hasLatencies: learnedDomainOf(configuration) !== undefined };
  const events = choices.chance(0.5) ? stepsOfKinds(draw, scenario, configuration, eventKinds, 1) : [];
  return [...randomSteps(scenario, configuration, scenario.random_steps, { ...choices, theme }), ...events];
}

function stepsOfSetUp(setUp: SetUp, draw: Draw, scenario: Scenario, configuration: Configuration): readonly Step[] {
  const { seed, theme, choicesFor } = draw;
  const { chance, oneOf } = choicesFor('incidents');
  const of = (kinds: object) => (): readonly Step[] => stepsOfKinds(draw, scenario, configuration, kinds, isCalm(seed) ? 1 : 2);
  const incident =
    (use: string, stepsOf: (choices: Choices, scenario: Scenario, configuration: Configuration, theme: Theme) => readonly Step[]) => () =>
      stepsOf(choicesFor(use), scenario, configuration, theme);
  /** Each with its chance beside the mixed steps. */
  const parts: readonly (readonly [number, () => readonly Step[]])[] = [
    [Number(scenario.agents.some(({ containers }) => containers)), of(containerKinds)],
    [Number(scenario.outside_names.length > 0), of(targetKinds)],
    [Number(scenario.access_logs.length > 0), incident('pages', randomPages)],
    [Number(scenario.zone_at_provider), incident('provider incidents', providerIncidents)],
    [Number(scenario.hosts.length > 0 && !scenario.zone_at_provider) * 0.7, incident('host incident', hostIncident)],
    [0.6, incident('narrow incident', narrowIncident)],
    [0.6, incident('takeover incident', takeoverIncident)],
    [0.1, of(teamKinds)],
    [0.1, incident('leavers', randomLeavers)],
    [0.2, incident('links', randomLinks)],
    [0.2, incident('illness incident', illnessIncident)],
    [scenario.publish === undefined ? 0.2 : 0.6, incident('stalls', randomStalls)],
  ];
  const groups = parts.map(([probability, stepsOf]) => (chance(probability) ? stepsOf() : [])).filter(({ length }) => length > 0);
  const few = randomSteps(scenario, configuration, 2, { ...choicesFor('steps'), theme });
  const alone = oneOf([few, ...Array<readonly Step[]>(2).fill(of(eventKinds)()), ...groups].filter(({ length }) => length > 0)) ?? [];
  const mixed = scenario.zone_at_provider && chance(0.5) ? [] : mixedSteps(draw, scenario, configuration);
  const drawn = [
    ...(isCalm(seed) ? alone : [...mixed, ...groups.flat()]),
    ...(setUp === 'move' ? randomMoves(choicesFor('moves'), scenario) : []),
    ...(setUp === 'providers' ? firstConnections(choicesFor('connections'), configuration) : []),
    ...(setUp !== 'providers' && learnedDomainOf(configuration) ? incident('latencies', randomLatencies)() : []),
  ];
  const steps = chance(0.5) ? withProviderTokens(choicesFor('issuer'), scenario, drawn) : drawn;
  return setUp === 'host-work' ? withHostWork(choicesFor('work'), scenario, configuration, isCalm(seed) ? [] : steps) : steps;
}
