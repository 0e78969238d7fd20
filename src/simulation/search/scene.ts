/** What a random step can choose from: the nodes and names of one installation. */
import { type Configuration, configuration as configurationSchema } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { withFileDefaults } from '../../events/settings/file-defaults.ts';
import type { Scenario, Step } from '../scenario.ts';
import type { ServiceEndpoint } from '../world/servers.ts';
import type { Choices } from './choices.ts';

/** A scenario without random parts, and its configuration. */
export interface Trial {
  readonly scenario: Scenario;
  readonly configuration: Configuration;
  readonly seed: number;
}

export type RandomInstallation = Pick<
  Scenario,
  'installation' | 'overwatches' | 'hosts' | 'agents' | 'clusters' | 'spare_servers' | 'publish'
> &
  Partial<Pick<Scenario, 'outside_names' | 'delegation' | 'providers' | 'zone_at_provider' | 'clients'>> & {
    readonly configuration: Record<string, unknown>;
  };

/** The zone of each installation that a seed selects. */
export const randomZone = 'gslb.example.com';

export interface RandomScene extends Choices {
  readonly scenario: Scenario;
  readonly configuration: Configuration;
  readonly overwatches: readonly string[];
  readonly agents: readonly string[];
  /** The overwatch to which most steps of this seed happen. */
  readonly suspect: string;
  /** The name of this step, and its servers, of which it has at least one. */
  readonly domain: Domain;
  readonly servers: readonly ServiceEndpoint[];
  /** The configured domain that has the settings of that name: itself, or a wildcard above a name of clusters. */
  readonly template: Domain;
  /** The length of this step. */
  readonly forMs: number;
}

/** `at` counts from the beginning of the group. Without `for`, it has the length of the group. */
export type GroupStep = Omit<Step, 'at' | 'for'> & { readonly at?: number; readonly for?: number };

/** One kind of fault or request. Returns steps that belong together; none: the installation lacks what the kind needs. */
export type StepKind = (scene: RandomScene) => readonly GroupStep[];

export const second = 1_000;

/** The step takes the second half of its group. */
export const later = ({ forMs }: RandomScene, step: GroupStep): GroupStep => ({ ...step, at: forMs / 2, for: forMs / 2 });

export const anyOverwatch = ({ oneOf, overwatches, suspect }: RandomScene): string => oneOf([suspect, suspect, ...overwatches]);

/** The first server is the primary of most names, so it is chosen more often. */
export const anyAddress = ({ oneOf, servers }: RandomScene): string => oneOf([...servers.slice(0, 1), ...servers]).address;

/** In an installation that a seed selects, each address contains the number of its region. */
export function endpointsInRegions({ configuration, servers }: RandomScene, regions: readonly string[]): readonly ServiceEndpoint[] {
  const prefixes = configuration.regions.flatMap(({ name }, index) =>
    regions.includes(name) ? [`10.0.${index + 1}.`, `fd00:${index + 1}:`] : [],
  );
  return servers.filter(({ address }) => prefixes.some((prefix) => address.startsWith(prefix)));
}

export const hasHttpChecks = ({ configuration }: RandomScene): boolean =>
  configuration.regions.every(({ health_check: { type = 'http' } }) => type.startsWith('http'));

/** Undefined: there is only one. */
export function twoOverwatches(scene: RandomScene): readonly [string, string] | undefined {
  const one = anyOverwatch(scene);
  const others = scene.overwatches.filter((name) => name !== one);
  return others.length === 0 ? undefined : [one, scene.oneOf(others)];
}

/** Gives the settings of a random installation the defaults of a file. */
export const configurationOf = (settings: unknown): Configuration => withFileDefaults(configurationSchema.parse(settings));
