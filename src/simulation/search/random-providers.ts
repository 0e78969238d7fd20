/** The providers of a search. Agents measure the clients of two providers, and the judge asks as their resolvers, which are in other networks. */
import type { Configuration } from '../../events/settings/configuration.ts';
import { databasePaths } from '../node-configurations.ts';
import type { Scenario, Step } from '../scenario.ts';
import { learnedDomainOf } from '../scenario-servers.ts';
import type { Choices } from './choices.ts';
import {
  anyOverwatch,
  endpointsInRegions,
  type GroupStep,
  type RandomInstallation,
  type RandomScene,
  type StepKind,
  second,
  twoOverwatches,
} from './scene.ts';

/** The resolvers are neighbours, and share no /16 with their clients. */
const providers = [
  { asn: 64500, country: 'MA', networks: ['198.19.128.0/24', '198.18.128.0/20', '2001:db8:100::/40'] },
  { asn: 64501, country: 'DE', networks: ['198.19.129.0/24', '198.18.144.0/20', '2001:db8:200::/40'] },
];

/** The networks of the clients of each provider. */
const clients = providers.map((_, index) => [
  ...[0, 1, 2].map((number) => `198.18.${128 + 16 * index + number}.0/24`),
  `2001:db8:${index + 1}00::/48`,
]);

/** MA belongs to `us`, and DE to `eu`, which may have `allowed_regions`. A region without agents gets one or two beside its servers. */
export function withRandomProviders({ oneOf, chance, perhaps }: Choices, installation: RandomInstallation): RandomInstallation {
  const { regions, domains, overwatch } = Object(installation.configuration);
  const places = [oneOf([{ countries: ['DE'] }, { continents: ['EU'] }]), { countries: ['MA'] }];
  const located = (domain: { name: string }, algorithm: string) => {
    const { failback: _a, failback_delay: _b, failover_between: _c, min_healthy_share: _d, overflow: _e, ...settings } = Object(domain);
    return { ...settings, routing_algorithm: algorithm };
  };
  const [learned, ...others] = domains;
  const learning = { exploration_percent: oneOf([0, 0, 1, 20]), ...perhaps(0.2, { min_agents: oneOf([1, 2]) }) };
  const agents = regions.flatMap(({ name: region }: { name: string }, index: number) =>
    (installation.agents.some((agent) => agent.region === region) ? [] : oneOf([[7], [7], [7, 8]])).map((number) => ({
      name: `web-${region}-${number}`,
      region,
      backends: domains.map(({ name }: { name: string }) => ({ service: name, address: `10.0.${index + 1}.${number}`, port: 80 })),
    })),
  );
  return {
    ...installation,
    providers,
    agents: [...installation.agents, ...agents],
    configuration: {
      ...installation.configuration,
      regions: regions.map((region: object, index: number) => ({ ...region, ...places[index] })),
      domains: [
        located(learned, 'learned_latency'),
        ...others.map((each: { name: string }) => (chance(0.4) ? located(each, 'geolocation') : each)),
      ],
      overwatch: { ...overwatch, geolocation: { ...overwatch.geolocation, ...databasePaths }, latency_learning: learning },
    },
  };
}

const rotated = (regions: readonly string[], first: number): string[] => [...regions.slice(first), ...regions.slice(0, first)];

/** These steps precede all faults. Most prefer a region that is not the configured one, or that restricted clients must not get. */
export function firstConnections({ oneOf, upTo, perhaps }: Choices, configuration: Configuration): readonly Step[] {
  const regions = learnedDomainOf(configuration)?.regions ?? [];
  const orders = [rotated(regions, oneOf([0, 0, -1])), oneOf([regions.toReversed(), rotated(regions, 1)])];
  return clients.map((networks, index) => ({
    at: second * (1 + upTo(3)),
    connections: { networks, nearest: orders[index] as string[], ...perhaps(0.4, { once: true }) },
  }));
}

const anyRegion = ({ oneOf, configuration }: RandomScene): string => oneOf(configuration.regions).name;
const anyOrder = ({ upTo, configuration }: RandomScene): string[] =>
  rotated(learnedDomainOf(configuration)?.regions ?? [], upTo(configuration.regions.length));

function moveCommand(scene: RandomScene): string {
  const { asn, country } = scene.oneOf(providers);
  return `geo move ${scene.oneOf([`AS${asn}`, country])} ${anyRegion(scene)}${scene.chance(0.7) ? ' --force --reason work' : ''}`;
}

/** Mostly the agents of all regions but one, so that no network can be compared any more. */
function revocations(scene: RandomScene): readonly GroupStep[] {
  const [kept, on, { agents }] = [anyRegion(scene), anyOverwatch(scene), scene.scenario];
  const revoked: Scenario['agents'] = scene.chance(0.7) ? agents.filter(({ region }) => region !== kept) : [scene.oneOf(agents)];
  return revoked.map(({ name }, index) => ({ at: index * second, run: { on, command: `agents revoke ${name} --reason stolen` } }));
}

/** Only for installations with providers. */
export const providerKinds = {
  'paths change': (scene) => {
    const networks = scene.oneOf(clients).slice(0, scene.oneOf([2, 4, 4, 4]));
    return [{ connections: { networks, nearest: anyOrder(scene) }, for: Math.max(scene.forMs, 60 * second) }];
  },
  'latencies are entered for a provider': (scene) => {
    const networks = scene.oneOf([...clients, ['198.18.131.0/24'], ['198.19.128.0/24']]);
    return [{ latency: { on: anyOverwatch(scene), networks, nearest: anyOrder(scene) }, for: scene.forMs }];
  },
  'a place is moved': (scene) => {
    const atEnd = scene.oneOf([{}, { at_end: 'undo --reason work' }, { at_end: moveCommand(scene) }]);
    return [{ run: { on: anyOverwatch(scene), command: moveCommand(scene), ...atEnd } }];
  },
  'two people move places': (scene) => {
    const both = twoOverwatches(scene) ?? [];
    const commands = both.map((on, index) => ({ at: (2 + 5 * index) * second, run: { on, command: moveCommand(scene) } }));
    return both[0] === undefined ? [] : [{ block: { from: both[0], to: ['overwatches'] }, for: 15 * second }, ...commands];
  },
  'a provider is mapped': (scene) => {
    const network = scene.oneOf(scene.oneOf(providers).networks.slice(0, 2));
    return [{ run: { on: anyOverwatch(scene), command: `geo set ${network} ${anyRegion(scene)}`, at_end: `geo remove ${network}` } }];
  },
  'a region fails': (scene) => endpointsInRegions(scene, [anyRegion(scene)]).map(({ address }) => ({ down: address })),
  'agents are revoked': revocations,
  'an overwatch starts without its databases': (scene) => {
    const node = anyOverwatch(scene);
    return [{ databases_lost: node }, { at: second, ...scene.oneOf([{ crash: node }, { power_cut: node }]), for: 3 * second }];
  },
} satisfies Record<string, StepKind>;
