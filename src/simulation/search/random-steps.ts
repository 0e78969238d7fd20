/** Selects the kinds of steps for an installation, and the subject and time of each step. */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { wildcardsAbove } from '../../projections/configuration/wildcards.ts';
import { isFault, overwatchNames, type Scenario, type Step } from '../scenario.ts';
import { simulatedEndpointsOf } from '../scenario-servers.ts';
import type { Choices } from './choices.ts';
import { clusterKinds } from './random-clusters.ts';
import { faultKinds } from './random-faults.ts';
import { providerKinds } from './random-providers.ts';
import { requestKinds } from './random-requests.ts';
import { type GroupStep, type RandomScene, type StepKind, second } from './scene.ts';
import { allKinds, type Theme } from './themes.ts';

/** No step begins before the first health checks have settled. */
const marginMs = 30 * second;
const longFirstChance = 0.7;
const themeKindChance = 0.85;
const lengthsMs = [5, 20, 20, 45, 60, 90, 120].map((seconds) => seconds * second);

interface Span {
  readonly from: number;
  readonly forMs: number;
}

/** `isAlone`: exactly so many kinds of the theme happen, and no others. */
export function randomSteps(
  scenario: Scenario,
  configuration: Configuration,
  count: number,
  { theme, isAlone, ...choices }: Choices & { readonly theme: Theme; readonly isAlone?: true },
): readonly Step[] {
  const { oneOf, upTo } = choices;
  const sceneOf = scenesOf(scenario, configuration, choices, theme);
  if (sceneOf === undefined) return [];
  const isPossible = (kind: StepKind | undefined): kind is StepKind => kind !== undefined && kind(sceneOf(second)).length > 0;
  const some = (table: Readonly<Record<string, StepKind>>, number: number): readonly StepKind[] =>
    Array.from({ length: number }, () => oneOf(Object.values(table).filter(isPossible))).filter(Boolean);
  const ofTheme = theme.kinds
    .map((name) => allKinds[name])
    .filter((kind) => isPossible(kind) && (isAlone || choices.chance(themeKindChance))) as StepKind[];
  const span = randomSpans(choices, scenario);
  const stepsOf = (kind: StepKind, { from, forMs } = span()): readonly Step[] => placed(kind(sceneOf(forMs)), { from, forMs });
  if (isAlone) return Array.from({ length: ofTheme.length && count }, () => stepsOf(oneOf(ofTheme))).flat();
  const others = ofTheme.length === 0 ? [0, 2, 3, 3] : [0, 1];
  const kinds = [...ofTheme, ...some(faultKinds, oneOf(others)), ...some(requestKinds, Math.max(1 - ofTheme.length, oneOf(others)))];
  if (scenario.clusters.length > 0) kinds.push(...some(clusterKinds, oneOf([0, 1])));
  if (theme.hasPlaces) kinds.push(...some(providerKinds, oneOf([0, 1])));
  // Few installations allow these kinds, so each that does needs them.
  kinds.push(...[faultKinds['a writer of published records is delayed'], faultKinds['IPv4 is lost']].filter(isPossible));
  // With fewer steps, each has more time to show its effect.
  const shuffled = kinds
    .map((kind) => ({ kind, rank: upTo(1_000) - (ofTheme.includes(kind) ? 500 : 0) }))
    .sort((one, other) => one.rank - other.rank);
  return Array.from({ length: count - upTo(count / 2) }, (_, index) => stepsOf(shuffled[index]?.kind ?? oneOf(kinds))).flat();
}

/** Returns a function that selects the scene of the next step. Undefined: no name has a server. */
export function scenesOf(
  scenario: Scenario,
  configuration: Configuration,
  choices: Choices,
  theme: Partial<Theme> = {},
): ((forMs: number) => RandomScene) | undefined {
  const { oneOf } = choices;
  const clusters = scenario.clusters.map((cluster) => ({ ...cluster, load_balancers: cluster.load_balancers.slice(0, 1) }));
  const endpoints = simulatedEndpointsOf(configuration, { ...scenario, clusters, spare_servers: [] });
  const templates = templatesOf(configuration, scenario);
  const domains = [...templates.keys()].filter(({ name }) => endpoints.some(({ service }) => service === name));
  if (domains.length === 0) return undefined;
  const preferred = domains.filter(
    (domain) =>
      (theme.hasDatabase && domain.failback === 'manual') ||
      (theme.hasWildcard && templates.get(domain) !== domain) ||
      (theme.hasLatencies && domain.routing_algorithm === 'learned_latency'),
  );
  const focus = oneOf(preferred.length > 0 ? preferred : domains);
  const suspect = oneOf(overwatchNames(scenario));
  return (forMs) => {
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
export function randomSpans({ chance, oneOf, upTo }: Choices, scenario: Scenario): () => Span {
  const latest = Math.max(marginMs + second, scenario.duration - marginMs);
  let first: Span | undefined;
  const within = (from: number, to: number, lengths: readonly number[]) => {
    const at = from + second * upTo(Math.max(0, to - from) / second);
    return { from: at, forMs: oneOf(lengths) };
  };
  return () => {
    if (first === undefined && chance(longFirstChance)) return (first = within(marginMs, (marginMs + latest) / 2, lengthsMs.slice(-3)));
    if (first === undefined) return (first = within(marginMs, latest, lengthsMs));
    return chance(0.5) ? within(first.from, Math.min(latest, first.from + first.forMs), lengthsMs) : within(marginMs, latest, lengthsMs);
  };
}

export function placed(group: readonly GroupStep[], { from, forMs }: Span): readonly Step[] {
  return group.map(({ at = 0, for: length = forMs, ...action }) => withEnd({ at: from + at, ...action }, length));
}

const stoppedBy = ({ run }: Pick<Step, 'run'>): string | undefined => (run?.command.endsWith('--wait') ? run.works_on : undefined);

function withEnd({ at, ...action }: Step, forMs: number): Step {
  const step = { at, ...action };
  return isFault(step) ||
    (action.drain ?? action.slip ?? action.team ?? action.latency ?? action.connections ?? action.run?.at_end ?? stoppedBy(action)) !==
      undefined
    ? { at, for: forMs, ...action }
    : step;
}
