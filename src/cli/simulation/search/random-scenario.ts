/**
 * Replaces the random parts of a scenario by what a seed selects. A seed uses only a few kinds of steps, so that each of them occurs
 * several times and meets the others (Groce and others, "Swarm Testing", 2012).
 */
import { type Configuration, configuration as configurationSchema } from '../../../events/settings/configuration.ts';
import type { Domain } from '../../../events/settings/domains.ts';
import { wildcardsAbove } from '../../../projections/configuration/wildcards.ts';
import { isFault, overwatchNames, type Scenario, type Step } from '../scenario.ts';
import { learnedDomainOf, simulatedEndpointsOf } from '../scenario-servers.ts';
import { seededRandom } from '../world/seeded-random.ts';
import { type Choices, choicesFrom } from './choices.ts';
import { clusterKinds, selectsClusters } from './random-clusters.ts';
import { containerKinds, withRandomContainers } from './random-containers.ts';
import { faultKinds } from './random-faults.ts';
import { randomInstallation } from './random-installation.ts';
import { selectsIssuer, withProviderTokens } from './random-issuers.ts';
import { randomLatencies, withLatencyLearning } from './random-latencies.ts';
import { randomLeavers, selectsLeavers } from './random-leavers.ts';
import { moveKinds, randomMoves, selectsMove, withoutFalseCommands, withRandomDelegation } from './random-moves.ts';
import { firstConnections, providerKinds, selectsProviders, withRandomProviders } from './random-providers.ts';
import { requestKinds } from './random-requests.ts';
import { selectsTargets, targetKinds, withOutsideNames } from './random-targets.ts';
import { selectsTeams, teamKinds } from './random-teams.ts';
import { type RandomScene, type StepKind, second } from './scene.ts';
import { clusterThemes, moveThemes, providerThemes, type Theme, themes } from './themes.ts';

/** A scenario without random parts, and its configuration. */
export interface Trial {
  readonly scenario: Scenario;
  readonly configuration: Configuration;
  readonly seed: number;
}

/** No step begins before the first health checks have settled. */
const marginMs = 40 * second;
/** All steps end before this part, so that it shows whether everything recovers. */
const quietMs = 180 * second;
const longFirstChance = 0.7;
const themeKindChance = 0.85;
const lengthsMs = [5, 20, 45, 90, 120, 180, 300].map((seconds) => seconds * second);

/** `given`: undefined only with `installation: random`. */
export function randomScenario(written: Scenario, given: Configuration | undefined, seed: number): Trial {
  const choices = choicesFrom(seededRandom(seed, 'search'));
  const hasClusters = given === undefined ? selectsClusters(seed) : written.clusters.length > 0;
  const [hasMove, hasTargets] = [given === undefined && selectsMove(seed), given === undefined && selectsTargets(seed)];
  const hasProviders = given === undefined && selectsProviders(seed);
  const withoutMove = hasProviders ? providerThemes : themes;
  const withoutClusters = hasMove ? moveThemes : withoutMove;
  const theme = choices.oneOf(Object.values(hasClusters ? clusterThemes : withoutClusters));
  const choicesFor = (use: string): Choices => choicesFrom(seededRandom(seed, use));
  const [ofContainers, ofMoves, ofTargets] = [choicesFor('containers'), choicesFor('moves'), choicesFor('targets')];
  let selected = given === undefined ? randomInstallation(choices, theme, hasClusters) : undefined;
  if (selected && hasMove) selected = withRandomDelegation(ofMoves, selected);
  const ofProviders = choicesFor('providers');
  if (selected && hasProviders) selected = withRandomProviders(ofProviders, selected);
  if (selected && hasTargets) selected = withOutsideNames(ofTargets, selected);
  let configuration = given ?? configurationSchema.parse(selected?.configuration);
  const ofLatencies = choicesFor('latencies');
  const hasLatencies = given === undefined && !hasProviders && learnedDomainOf(configuration) !== undefined && ofLatencies.chance(0.5);
  if (selected && hasLatencies) {
    selected = withLatencyLearning(ofLatencies, selected);
    configuration = configurationSchema.parse(selected.configuration);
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
    ...(hasMove ? randomMoves(ofMoves, scenario) : []),
    ...(hasProviders ? firstConnections(ofProviders, configuration) : []),
    ...(hasLatencies ? randomLatencies(ofLatencies, scenario, configuration, scenario.duration - quietMs) : []),
    ...(given === undefined && selectsLeavers(seed) ? randomLeavers(choicesFor('leavers'), scenario, scenario.duration - quietMs) : []),
  ];
  const withTokens = selectsIssuer(seed) ? withProviderTokens(choicesFor('issuer'), scenario, withStaticTokens) : withStaticTokens;
  const drawn = withTokens.toSorted((one, other) => one.at - other.at);
  const steps = [...scenario.steps, ...(scenario.delegation === undefined ? drawn : withoutFalseCommands(drawn))];
  return { scenario: { ...scenario, peers: scenario.peers ?? true, steps }, configuration, seed };
}

function randomSteps(
  scenario: Scenario,
  configuration: Configuration,
  count: number,
  { theme, ...choices }: Choices & { readonly theme: Theme },
): readonly Step[] {
  const { oneOf, upTo } = choices;
  const clusters = scenario.clusters.map((cluster) => ({ ...cluster, load_balancers: cluster.load_balancers.slice(0, 1) }));
  const endpoints = simulatedEndpointsOf(configuration, { ...scenario, clusters, spare_servers: [] });
  const templates = templatesOf(configuration, scenario);
  const domains = [...templates.keys()].filter(({ name }) => endpoints.some(({ service }) => service === name));
  if (domains.length === 0) return [];
  const preferred = domains.filter(
    (domain) =>
      (theme.hasDatabase && domain.failback === 'manual') ||
      (theme.hasWildcard && templates.get(domain) !== domain) ||
      (theme.hasLatencies && domain.routing_algorithm === 'learned_latency'),
  );
  const focus = oneOf(preferred.length > 0 ? preferred : domains);
  const suspect = oneOf(overwatchNames(scenario));
  const sceneOf = (forMs: number): RandomScene => {
    const domain = choices.chance(0.7) ? focus : oneOf(domains);
    const nodes = { suspect, overwatches: overwatchNames(scenario), agents: scenario.agents.map(({ name }) => name) };
    return {
      ...choices,
      ...nodes,
      scenario,
      configuration,
      domain,
      template: templates.get(domain) as Domain,
      forMs,
      servers: endpoints.filter(({ service }) => service === domain.name),
    };
  };
  const all: Readonly<Record<string, StepKind>> = {
    ...faultKinds,
    ...requestKinds,
    ...containerKinds,
    ...clusterKinds,
    ...moveKinds,
    ...targetKinds,
    ...providerKinds,
    ...teamKinds,
  };
  const isPossible = (kind: StepKind | undefined): kind is StepKind => kind !== undefined && kind(sceneOf(second)).length > 0;
  const some = (table: Readonly<Record<string, StepKind>>, number: number): readonly StepKind[] =>
    Array.from({ length: number }, () => oneOf(Object.values(table).filter(isPossible))).filter(Boolean);
  const ofTheme = theme.kinds.map((name) => all[name]).filter((kind) => isPossible(kind) && choices.chance(themeKindChance)) as StepKind[];
  const others = ofTheme.length === 0 ? [0, 2, 3, 3] : [0, 1];
  const kinds = [...ofTheme, ...some(faultKinds, oneOf(others)), ...some(requestKinds, Math.max(1 - ofTheme.length, oneOf(others)))];
  if (scenario.clusters.length > 0) kinds.push(...some(clusterKinds, oneOf([0, 1])));
  if (theme.hasPlaces) kinds.push(...some(providerKinds, oneOf([0, 1])));
  // Few installations allow these kinds, so each that does needs them.
  kinds.push(...[faultKinds['a writer of published records is delayed'], faultKinds['IPv4 is lost']].filter(isPossible));
  const latest = Math.max(marginMs + second, scenario.duration - quietMs);
  const span = randomSpan(choices, latest);
  // With fewer steps, each has more time to show its effect.
  const groups = Array.from({ length: count - upTo(count / 2) }, (_, index) => {
    const { from, forMs } = span();
    const group = (kinds[index] ?? oneOf(kinds))(sceneOf(forMs));
    return group.map(({ at = 0, for: length = forMs, ...action }) => withEnd({ at: from + at, ...action }, length));
  });
  return groups.flat();
}

/** The configured domains and the names of clusters, each with the configured domain that has its settings. */
function templatesOf({ domains }: Configuration, { clusters }: Scenario): ReadonlyMap<Domain, Domain> {
  const domainOf = (name: string): readonly Domain[] => domains.filter((domain) => domain.name === name);
  const derived = [...new Set(clusters.flatMap(({ names }) => names))].filter((name) => domainOf(name).length === 0);
  const ofDerived = derived.flatMap((name) =>
    wildcardsAbove(name)
      .flatMap(domainOf)
      .slice(0, 1)
      .map((wildcard) => [{ ...wildcard, name }, wildcard] as const),
  );
  return new Map([...domains.map((domain) => [domain, domain] as const), ...ofDerived]);
}

/** The first step is often long, and half of the others begin during it: most faults need one step to meet the lasting effect of another. */
function randomSpan({ chance, oneOf, upTo }: Choices, latest: number): () => { readonly from: number; readonly forMs: number } {
  let first: { readonly from: number; readonly forMs: number } | undefined;
  const within = (from: number, to: number, lengths: readonly number[]) => {
    const at = from + second * upTo(Math.max(0, to - from) / second);
    return { from: at, forMs: Math.min(oneOf(lengths), latest - at) };
  };
  return () => {
    if (first === undefined && chance(longFirstChance)) return (first = within(marginMs, (marginMs + latest) / 2, lengthsMs.slice(-3)));
    if (first === undefined) return (first = within(marginMs, latest, lengthsMs));
    return chance(0.5) ? within(first.from, first.from + first.forMs, lengthsMs) : within(marginMs, latest, lengthsMs);
  };
}

function withEnd({ at, ...action }: Step, forMs: number): Step {
  const step = { at, ...action };
  return isFault(step) ||
    (action.drain ?? action.slip ?? action.team ?? action.latency ?? action.connections ?? action.run?.at_end) !== undefined
    ? { at, for: forMs, ...action }
    : step;
}
