/**
 * Replaces the random parts of a scenario by what a seed selects. A seed uses only a few kinds of steps, so that each of them occurs
 * several times and meets the others (Groce and others, "Swarm Testing", 2012).
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Scenario } from '../scenario.ts';
import { learnedDomainOf } from '../scenario-servers.ts';
import { calmScenario, isCalm } from './calm-scenario.ts';
import { type Choices, choicesOf } from './choices.ts';
import { narrowIncident } from './narrow-incidents.ts';
import { withChangedCheck, withDatagramChecks, withRandomChecks } from './random-checks.ts';
import { selectsClusters } from './random-clusters.ts';
import { containerKinds, withRandomContainers } from './random-containers.ts';
import { selectsHostWork, withHostWork, withSpareAddresses } from './random-host-work.ts';
import { hostIncident, selectsHosts, withClosedHost, withRandomHosts } from './random-hosts.ts';
import { illnessIncident, selectsIllness, withRandomDetection } from './random-illnesses.ts';
import { randomInstallation } from './random-installation.ts';
import { selectsIssuer, withProviderTokens } from './random-issuers.ts';
import { randomLatencies, withLatencyLearning } from './random-latencies.ts';
import { randomLeavers, selectsLeavers } from './random-leavers.ts';
import { randomLinks } from './random-links.ts';
import { withRandomMessages } from './random-messages.ts';
import { randomMoves, selectsMove, withoutFalseCommands, withRandomDelegation } from './random-moves.ts';
import { withRandomPages } from './random-pages.ts';
import { firstConnections, selectsProviders, withRandomProviders } from './random-providers.ts';
import { selectsStalls, withRandomStalls } from './random-stalls.ts';
import { quietMs, randomSteps } from './random-steps.ts';
import { takeoverIncident } from './random-takeovers.ts';
import { selectsTargets, targetKinds, withOutsideNames } from './random-targets.ts';
import { selectsTeams, teamKinds } from './random-teams.ts';
import { selectsZoneAtProvider, zoneAtProviderScenario } from './random-zones.ts';
import type { Trial } from './scene.ts';
import { configurationOf } from './scene.ts';
import { clusterThemes, moveThemes, providerThemes, type Theme, themes } from './themes.ts';

/** `given`: undefined only with `installation: random`. */
export function randomScenario(written: Scenario, given: Configuration | undefined, seed: number): Trial {
  const isAllRandom = given === undefined && written.random_steps > 0 && written.steps.length === 0;
  if (!isAllRandom) return mixedScenario(written, given, seed);
  const trial = drawnScenario(written, seed);
  const complete = withDatagramChecks(withRandomPages(withRandomMessages(selectsStalls(seed) ? withRandomStalls(trial) : trial)));
  return withChangedCheck(isCalm(seed) ? complete : withClosedHost(complete));
}

function drawnScenario(written: Scenario, seed: number): Trial {
  if (selectsZoneAtProvider(seed)) return zoneAtProviderScenario(written, seed);
  return isCalm(seed) ? calmScenario(written, seed) : mixedScenario(written, undefined, seed);
}

function mixedScenario(written: Scenario, given: Configuration | undefined, seed: number): Trial {
  const choices = choicesOf(seed, 'search');
  const hasClusters = given === undefined ? selectsClusters(seed) : written.clusters.length > 0;
  const [hasMove, hasTargets] = [given === undefined && selectsMove(seed), given === undefined && selectsTargets(seed)];
  const hasProviders = given === undefined && selectsProviders(seed);
  const withoutMove = hasProviders ? providerThemes : themes;
  const withoutClusters = hasMove ? moveThemes : withoutMove;
  const theme = choices.oneOf(Object.values(hasClusters ? clusterThemes : withoutClusters));
  const choicesFor = (use: string): Choices => choicesOf(seed, use);
  const [ofContainers, ofMoves, ofTargets] = [choicesFor('containers'), choicesFor('moves'), choicesFor('targets')];
  const hasHosts = given === undefined && selectsHosts(seed);
  const shape = { hasClusters, hasHosts, hasWork: hasHosts && selectsHostWork(seed) };
  let selected = given === undefined ? randomInstallation(choices, theme, shape) : undefined;
  if (selected && hasHosts) selected = withRandomHosts(seed, selected);
  if (selected && shape.hasWork) selected = withSpareAddresses(selected);
  if (selected) selected = withRandomChecks(seed, withRandomDetection(seed, selected));
  if (selected && hasMove) selected = withRandomDelegation(ofMoves, selected);
  const ofProviders = choicesFor('providers');
  if (selected && hasProviders) selected = withRandomProviders(ofProviders, selected);
  if (selected && hasTargets) selected = withOutsideNames(ofTargets, selected);
  let configuration = given ?? configurationOf(selected?.configuration);
  const ofLatencies = choicesFor('latencies');
  const hasLatencies = given === undefined && !hasProviders && learnedDomainOf(configuration) !== undefined && ofLatencies.chance(0.9);
  if (selected && hasLatencies) {
    selected = withLatencyLearning(ofLatencies, selected);
    configuration = configurationOf(selected.configuration);
  }
  const installation = written.installation === 'random' ? 'file' : written.installation;
  // An agent measures only the ports of the backends in its configuration, and so no container.
  const agents = selected && !hasProviders ? withRandomContainers(ofContainers, selected.agents) : (selected ?? written).agents;
  const scenario: Scenario = { ...written, installation, ...selected, agents, random_steps: 0 };
  if (written.random_steps === 0) return { scenario, configuration, seed };
  const third = Math.ceil(written.random_steps / 3);
  const [hasContainers, stepsOf] = [agents.some(({ containers }) => containers), randomSteps.bind(null, scenario, configuration)];
  const only = (kinds: object): Theme => ({ ...theme, kinds: Object.keys(kinds) as Theme['kinds'] });
  const withStaticTokens = [
    ...stepsOf(written.random_steps - (hasContainers ? third : 0), {
      ...choices,
      theme: { ...theme, hasLatencies: hasLatencies || hasProviders },
    }),
    ...(hasContainers ? stepsOf(third, { ...ofContainers, theme: only(containerKinds) }) : []),
    ...(hasTargets ? stepsOf(third, { ...ofTargets, theme: only(targetKinds) }) : []),
    ...(given === undefined && selectsTeams(seed) ? stepsOf(third, { ...choicesFor('teams'), theme: only(teamKinds) }) : []),
    ...(given === undefined ? narrowIncident(choicesFor('narrow incident'), scenario, configuration, theme) : []),
    ...(given === undefined ? takeoverIncident(choicesFor('takeover'), scenario, configuration, theme) : []),
    ...(hasMove ? randomMoves(ofMoves, scenario) : []),
    ...(hasProviders ? firstConnections(ofProviders, configuration) : []),
    ...(hasLatencies ? randomLatencies(ofLatencies, scenario, configuration, scenario.duration - quietMs) : []),
    ...(given === undefined && selectsLeavers(seed) ? randomLeavers(choicesFor('leavers'), scenario, scenario.duration - quietMs) : []),
  ];
  const withTokens = selectsIssuer(seed) ? withProviderTokens(choicesFor('issuer'), scenario, withStaticTokens) : withStaticTokens;
  const links = given === undefined ? randomLinks(choicesFor('links'), scenario, configuration, theme) : [];
  const hasIllness = given === undefined && selectsIllness(seed);
  const illness = hasIllness ? illnessIncident(choicesFor('illness'), scenario, configuration, theme) : [];
  const ofHosts = hasHosts ? hostIncident(choicesFor('host incident'), scenario, configuration) : [];
  const others = [...withTokens, ...links, ...illness, ...ofHosts].sort((one, other) => one.at - other.at);
  const drawn = shape.hasWork ? withHostWork(seed, scenario, configuration, others) : others;
  const steps = [...scenario.steps, ...(scenario.delegation === undefined ? drawn : withoutFalseCommands(drawn))];
  return { scenario: { ...scenario, peers: scenario.peers ?? true, steps }, configuration, seed };
}
