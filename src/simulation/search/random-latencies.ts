/**
 * The latency groups of a search. An operator enters latencies for networks beside the clients of the judge, so that a wider prefix decides
 * for these clients without a location database.
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import { overwatchNames, type Scenario, type Step } from '../scenario.ts';
import { learnedDomainOf } from '../scenario-servers.ts';
import type { Choices } from './choices.ts';
import { type RandomInstallation, second } from './scene.ts';

const networksAt = (...numbers: readonly number[]): string[] => numbers.map((number) => `198.19.${number}.0/24`);

/** These networks share a /20 with the unmapped clients of the judge. */
const neighbours = networksAt(4, 5, 6);
/** This network is in the same /20, but its mapping takes precedence over the group. */
const mappedNeighbour = '198.19.8.0/24';

/** Later steps turn the group, split it, outvote it in its /16, or measure the networks of an unmapped and of a mapped client. */
const laterNetworks = [neighbours, neighbours, networksAt(4), networksAt(64, 65, 66, 67), [...networksAt(0), '10.200.0.0/24']];

/**
 * No group applies to a mapped client, so a client of a group is restricted only through the default region, and only if that is `eu`.
 * The file of `init` has no region that could be the default, so many of these installations get files of their own.
 */
export function withLatencyLearning({ oneOf, chance, perhaps }: Choices, installation: RandomInstallation): RandomInstallation {
  const overwatch = Object(installation.configuration.overwatch);
  const needsInit = installation.clusters.length > 0 || installation.delegation !== undefined;
  const isFile = installation.installation === 'file' || (!needsInit && chance(0.7));
  const mappings = [...overwatch.geolocation.custom_mappings, { cidr: mappedNeighbour, region: oneOf(['eu', 'us']) }];
  const geolocation = { custom_mappings: mappings, ...(isFile && { default_region: oneOf(['eu', 'eu', 'eu', 'eu', 'us']) }) };
  const learning = { exploration_percent: oneOf([0, 0, 1, 20]), ...perhaps(0.3, { min_agents: oneOf([1, 2]) }) };
  const configuration = { ...installation.configuration, overwatch: { ...overwatch, geolocation, latency_learning: learning } };
  return { ...installation, installation: isFile ? 'file' : 'init', configuration };
}

/** The first step precedes all faults, and usually prefers the last region, which restricted clients must not get. */
export function randomLatencies(choices: Choices, scenario: Scenario, configuration: Configuration): readonly Step[] {
  const { oneOf, upTo, perhaps } = choices;
  const regions = learnedDomainOf(configuration)?.regions ?? [];
  const latency = (networks: string[], first: number) => ({
    on: oneOf(overwatchNames(scenario)),
    networks,
    nearest: [...regions.slice(first), ...regions.slice(0, first)],
  });
  const later = Array.from({ length: 1 + upTo(3) }, () => {
    const at = second * (40 + upTo(Math.max(0, scenario.duration / second - 60)));
    return { at, ...perhaps(0.5, { for: second * oneOf([5, 20, 60]) }), latency: latency(oneOf(laterNetworks), upTo(regions.length)) };
  });
  return [{ at: second * (5 + upTo(15)), latency: latency(neighbours, oneOf([-1, -1, upTo(regions.length)])) }, ...later];
}
