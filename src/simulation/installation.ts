/** Sets up the machines of a scenario in the simulated world, and starts their nodes: with configurations that it writes, or as `init` and `join` do. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { shellCommand } from '../base/shell-command.ts';
import type { Io } from '../cli/io.ts';
import { fingerprintOfOverwatch } from '../cluster/identity/node-identity.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import { readConfiguration } from '../inputs/configuration/read.ts';
import { appliedFileOf, writeAppliedFile } from './applied-file.ts';
import type { AnswerChange } from './followed-answers.ts';
import { writeDatabases } from './location-databases.ts';
import { type MovingZone, startMovingZone } from './moving/moving-zone.ts';
import {
  agentConfiguration,
  dataFolder,
  hasPeers,
  initialisedConfiguration,
  overwatchConfiguration,
  type Setting,
  withMeasuring,
} from './node-configurations.ts';
import { addressBehindNat, zoneParty } from './parties.ts';
import { createUpdatableZone } from './publishing/nameserver.ts';
import type { DnsProvider } from './publishing/provider-zone.ts';
import { type PublishedZone, startPublishedZone } from './publishing/published-zone.ts';
import { type ServedZone, startServedZone } from './publishing/served-zone.ts';
import { hostOfNode, overwatchNames, type Scenario } from './scenario.ts';
import { createScenarioAgent, type ScenarioAgent } from './scenario-agent.ts';
import { createScenarioCluster, type ScenarioCluster } from './scenario-cluster.ts';
import { createScenarioOverwatch, type ScenarioOverwatch } from './scenario-overwatch.ts';
import { simulatedEndpointsOf } from './scenario-servers.ts';
import type { WebHost } from './visits/access-logs.ts';
import { createLogFiles, logFlags } from './visits/log-files.ts';
import type { Machine } from './world/machine.ts';
import type { World } from './world/world.ts';

export interface Installation {
  readonly overwatches: readonly ScenarioOverwatch[];
  readonly agents: readonly ScenarioAgent[];
  readonly clusters: readonly ScenarioCluster[];
  /** The machines with access logs. */
  readonly webHosts: readonly WebHost[];
  /** Undefined: nothing is published. */
  readonly zone: PublishedZone | undefined;
  /** Omitted: the overwatches are the nameservers. */
  readonly provider?: ServedZone | undefined;
  /** Undefined: the zone has no parent. */
  readonly moving: MovingZone | undefined;
  /** What the overwatches have at the beginning. */
  readonly configuration: Configuration;
  /** The overwatch starts with its present file from now on. Omitted: it has none. */
  readonly readFileAgain?: (overwatch: string) => Promise<void>;
}

type Changed = (change: AnswerChange) => void;

/** The first overwatch starts earlier by several requests, so that it is the first writer of a published zone with every seed. */
const headStartMs = 300;
/** A joined overwatch answers once it has checked the servers like its peers. */
const joinedWithinMs = 15_000;

function addMachine(world: World, { scenario, parties }: Setting, name: string): Machine {
  const { ipv6 = [], spare = [], nat } = hostOfNode(scenario, name) ?? {};
  return world.addMachine({
    name,
    addresses: [parties.addressOf(name), ...[ipv6].flat(), ...spare],
    localAddress: nat ? addressBehindNat : undefined,
  });
}

function addOverwatchMachines(world: World, setting: Setting): Machine[] {
  const machines = overwatchNames(setting.scenario).map((name) => addMachine(world, setting, name));
  for (const machine of machines) writeDatabases(machine, setting.scenario.providers);
  return machines;
}

/** Undefined: the scenario has no access log at these addresses. */
function createWebHost({ scenario, configuration }: Setting, machine: Machine, addresses: readonly string[]): WebHost | undefined {
  const log = scenario.access_logs.find(({ address }) => addresses.includes(address));
  if (log === undefined) return undefined;
  const servers = simulatedEndpointsOf(configuration, scenario).filter(({ address }) => addresses.includes(address));
  const names = [...new Set(servers.map(({ service }) => service))];
  return { machine, addresses, names, format: log.format, files: createLogFiles(machine, log.format, names) };
}

const backendAddresses = ({ backends }: Scenario['agents'][number]): readonly string[] => backends.map(({ address }) => address);

export function startInstallation(world: World, setting: Setting, changed: Changed, dnsProvider?: DnsProvider): Promise<Installation> {
  if (setting.scenario.installation !== 'init') return world.finish(configure(world, setting, changed));
  if (!setting.scenario.zone_at_provider) return initialise(world, setting, changed);
  return initialise(world, setting, changed, dnsProvider ?? createUpdatableZone({ isConditional: true, now: world.now }));
}

async function configure(world: World, setting: Setting, changed: Changed): Promise<Installation> {
  const { scenario, parties } = setting;
  const zone = scenario.publish && startPublishedZone(world, parties, scenario.publish.conditional_updates);
  const machines = addOverwatchMachines(world, setting);
  const fingerprints = new Map(hasPeers(scenario) ? await Promise.all(machines.map(createIdentity)) : []);
  const overwatches = machines.map((machine) =>
    createScenarioOverwatch({ world, machine, changed, configuration: overwatchConfiguration(machine.name, setting, fingerprints) }),
  );
  const webHosts: WebHost[] = [];
  const agents = scenario.agents.map((agent) => {
    const machine = addMachine(world, setting, agent.name);
    const web = createWebHost(setting, machine, backendAddresses(agent));
    const node = createScenarioAgent(world, machine, agent, withMeasuring(agentConfiguration(agent, setting, web?.files), scenario));
    if (web !== undefined) webHosts.push(web);
    return node;
  });
  await Promise.all(
    overwatches.map(async (overwatch, index) => {
      if (zone !== undefined && index > 0) await new Promise<void>((later) => world.scheduler.schedule(world.now() + headStartMs, later));
      await overwatch.start();
    }),
  );
  await Promise.all(agents.map((agent) => agent.start()));
  return {
    overwatches,
    agents,
    clusters: [],
    webHosts,
    zone,
    moving: undefined,
    configuration: overwatchConfiguration('ow-1', setting, fingerprints),
  };
}

/** As `opengslb dnssec identity`. */
function createIdentity(machine: Machine): Promise<readonly [name: string, fingerprint: string]> {
  const { name } = machine;
  return new Promise((resolve) => {
    machine.start(async (io) => resolve([name, fingerprintOfOverwatch(io, join(dataFolder, 'secrets'), name, io.time.wall())]));
  });
}

const readFile = (io: Io, file = 'config.yaml'): Configuration =>
  readConfiguration(io, { path: `/etc/opengslb/${file}`, environment: {} }).configuration;

const listenFlags = ({ localAddress }: Machine): string[] => (localAddress === undefined ? [] : ['--listen', localAddress]);

/** The steps of `docs/adding-agents.md`. */
async function initialise(world: World, setting: Setting, changed: Changed, dnsProvider?: DnsProvider): Promise<Installation> {
  const { scenario, configuration: wanted } = setting;
  const [first, ...others] = addOverwatchMachines(world, setting) as [Machine, ...Machine[]];
  const overwatches: ScenarioOverwatch[] = [];
  const agents: ScenarioAgent[] = [];
  const webHosts: WebHost[] = [];
  const moving = scenario.delegation && startMovingZone(world, setting, scenario.delegation);
  const zone = wanted.dns.zones[0]?.name ?? '';
  const provider = dnsProvider && startServedZone(world, setting.parties, dnsProvider, zone, wanted.domains[0]?.name ?? zone);
  const env = dnsProvider && { OPENGSLB_PROVIDER_TOKEN: dnsProvider.token };

  async function install(machine: Machine, args: readonly string[], file?: string): Promise<Configuration> {
    const { ipv6, serves_ipv6: hasBoth } = hostOfNode(scenario, machine.name) ?? {};
    const addresses = [machine.addresses[0], (hasBoth && ipv6) || []].flat();
    await succeed(machine, [...args, '--address', addresses.join(), ...listenFlags(machine), '--no-start'], env);
    return machine.call(async (io) => readFile(io, file));
  }
  function readFileAgain(name: string): Promise<void> {
    const { machine, reconfigure } = overwatches.find((overwatch) => overwatch.name === name) as ScenarioOverwatch;
    return new Promise((resolve) => machine.start(async (io) => resolve(reconfigure(initialisedConfiguration(readFile(io), setting)))));
  }
  async function addOverwatch(machine: Machine, args: readonly string[]): Promise<Configuration> {
    const configuration = initialisedConfiguration(await install(machine, args), setting);
    overwatches.push(createScenarioOverwatch({ world, machine, changed, configuration }));
    if (!scenario.steps.some(({ joins }) => joins === machine.name)) await world.finish((overwatches.at(-1) as ScenarioOverwatch).start());
    return configuration;
  }

  const written = await addOverwatch(first, ['init', '--zone', zone, ...(dnsProvider?.flags(setting.parties.addressOf(zoneParty)) ?? [])]);
  await succeed(first, ['apply', writeAppliedFile(first, appliedFileOf(wanted))]);
  for (const { cidr, region } of wanted.overwatch.geolocation.custom_mappings) await succeed(first, ['geo', 'set', cidr, region]);
  for (const machine of others) await addOverwatch(machine, ['join', await succeed(first, ['invite', 'overwatch'])]);
  for (const agent of scenario.agents) {
    const { name, region, backends } = agent;
    const token = await succeed(first, [
      'invite',
      'agent',
      ...backends.flatMap(({ service, port }) => ['--service', `${service}:${port}`]),
    ]);
    const machine = addMachine(world, setting, name);
    const web = createWebHost(setting, machine, backendAddresses(agent));
    const joined = await install(machine, ['join', token, '--region', region, ...logFlags(web?.files ?? [])], 'agent.yaml');
    agents.push(createScenarioAgent(world, machine, agent, withMeasuring(joined, scenario)));
    if (web !== undefined) webHosts.push(web);
    await world.finish((agents.at(-1) as ScenarioAgent).start());
  }
  for (const [index, { address }] of scenario.access_logs.entries()) {
    if (webHosts.some(({ addresses }) => addresses.includes(address))) continue;
    const shared = [first, ...others].find(({ addresses }) => addresses.includes(address));
    const machine = shared ?? world.addMachine({ name: `reader-${index + 1}`, addresses: [address] });
    const web = createWebHost(setting, machine, machine.addresses) as WebHost;
    const token = await succeed(first, ['invite', 'agent']);
    // A name that has only IPv6 here belongs to the reader only with that address.
    const atAddress = simulatedEndpointsOf(wanted, scenario).filter((each) => each.address === address);
    const hasAllNames = new Set(atAddress.map(({ service }) => service)).size === web.names.length;
    const own = hasAllNames ? [address] : [address, hostOfNode(scenario, machine.name)?.ipv6 ?? []].flat();
    await succeed(machine, ['join', token, '--address', own.join(), ...listenFlags(machine), ...logFlags(web.files)]);
    webHosts.push(web);
  }
  const clusters: ScenarioCluster[] = [];
  for (const cluster of scenario.clusters)
    clusters.push(createScenarioCluster(world, setting.parties, cluster, await succeed(first, invitationOf(cluster, wanted))));
  await world.pass(joinedWithinMs);
  const overwatch = { ...written.overwatch, geolocation: wanted.overwatch.geolocation };
  const configuration = { ...written, ...appliedFileOf(wanted), overwatch };
  return { overwatches, agents, clusters, webHosts, zone: undefined, provider, moving, configuration, readFileAgain };
}

/** The command that invites the cluster for all domains of its region. */
export function invitationOf({ name, region }: Scenario['clusters'][number], { domains }: Configuration): readonly string[] {
  const names = domains.filter(({ regions }) => regions.includes(region)).flatMap((domain) => ['--names', domain.name]);
  return ['invite', 'cluster', '--name', name, '--region', region, ...names];
}

async function succeed(machine: Machine, args: readonly string[], env?: NodeJS.ProcessEnv): Promise<string> {
  const { code, stdout, stderr } = await machine.run(args, { env });
  assert(code === 0, `${shellCommand`opengslb ${args.slice(0, 1)}`} succeeds on ${machine.name}, but: ${stderr}`);
  return stdout.trim();
}
