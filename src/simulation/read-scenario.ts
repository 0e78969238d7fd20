/** Reads a scenario from a YAML file, or one of those that the package contains, and validates its names against a configuration. */
import { existsSync, readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { closestMatch } from '../base/closest-match.ts';
import { configurationProblems } from '../commands/settings/validate.ts';
import { type Configuration, configuration as configurationSchema } from '../events/settings/configuration.ts';
import { withFileDefaults } from '../events/settings/file-defaults.ts';
import { formatProblem, type Path, type Problem, pathText, problemList, quoted, type Report } from '../inputs/configuration/problem.ts';
import { readDocument } from '../inputs/configuration/read-document.ts';
import { withImpliedSettings, withoutRetiredSettings } from '../inputs/configuration/replace-retired.ts';
import { folderOf, readArgumentFile } from '../inputs/configuration/source-file.ts';
import { locationAt, type MapTree, plainValue } from '../inputs/configuration/tree.ts';
import { treeOf } from '../inputs/configuration/yaml/yaml-tree.ts';
import { machine } from '../platform/host/machine.ts';
import { matchesAny } from '../projections/configuration/wildcards.ts';
import { appliedFileOf, withChange } from './applied-file.ts';
import { commandWords, knownCommands, readCommandLine } from './judge/commands.ts';
import {
  clientsParty,
  issuerParty,
  leaseStoreParty,
  parentServers,
  partyGroups,
  providerServers,
  receiverParty,
  zoneParty,
} from './parties.ts';
import { actionOf, anyServer, otherServers, overwatchNames, type Scenario, type Step, scenario as schema } from './scenario.ts';
import { clustersWithAllNames, containersOfStep, learnedDomainOf, serversOfStep, simulatedEndpointsOf } from './scenario-servers.ts';
import { addressOfLog } from './visits/log-steps.ts';

const shippedFolder = fileURLToPath(new URL('../../config/scenarios/', import.meta.url));

export interface ReadScenario {
  readonly scenario: Scenario;
  /** The file of the configuration that it brings, or that configuration itself; undefined: none. */
  readonly configuration: string | Configuration | undefined;
  /** Values that are valid but probably unintended, one line each, with their location. */
  readonly warnings: readonly string[];
  /** Throws a `ConfigurationError` if a step names a server or node that does not exist. */
  validate(configuration: Configuration): void;
}

/** Names of the scenarios in the package. */
export function shippedScenarios(): readonly string[] {
  return readdirSync(shippedFolder)
    .filter((file) => file.endsWith('.yaml') && !file.startsWith('configuration'))
    .map((file) => file.slice(0, -'.yaml'.length))
    .sort();
}

/** `source`: a path, or the name of a scenario in the package. Throws a `ConfigurationError`. */
export function readScenario(source: string): ReadScenario {
  const isName = /^\w[\w-]*$/.test(source) && !existsSync(source);
  const file = isName ? resolve(shippedFolder, `${source}.yaml`) : source;
  const problems = problemList('scenario');
  const remedyOfName = `the scenarios are ${shippedScenarios().join(', ')}`;
  const text = readArgumentFile(machine, file, (message, remedy, line = 1) =>
    problems.report({ file: isName ? source : file, line, column: 1, path: '', message, remedy: isName ? remedyOfName : remedy }),
  )?.text;
  if (text === undefined) return problems.fail();
  const { value, tree, warnings } =
    readDocument(machine, schema, { text, file, environment: process.env, report: problems.report }) ?? problems.fail();
  const retired: string[] = [];
  const warn = (problem: Problem): void => void retired.push(formatProblem(problem));
  const own = typeof value.configuration === 'object' ? readOwnConfiguration(value.configuration, tree, problems.report, warn) : undefined;
  problems.failIfAny();
  const empty = tree.entries.size === 0 ? [formatProblem({ ...tree.location, path: '', message: 'is empty, so nothing fails' })] : [];
  const late = value.steps.flatMap(({ at }, index) => (at > value.duration ? [['steps', index, 'at']] : []));
  const neverRuns = { message: 'is after the end of the scenario, so the step never runs', remedy: 'increase duration' };
  return {
    scenario: value,
    configuration: typeof value.configuration === 'string' ? resolve(folderOf(machine.system, file), value.configuration) : own,
    warnings: [
      ...warnings,
      ...retired,
      ...empty,
      ...late.map((path) => formatProblem({ ...locationAt(tree, path), path: pathText(path), ...neverRuns })),
    ],
    validate(configuration) {
      const ownNames = `copy ${file} and name your own in it, or omit --config`;
      for (const problem of unknownNames(value, configuration, tree)) problems.report(isName ? { ...problem, remedy: ownNames } : problem);
      problems.failIfAny();
    },
  };
}

/**
 * The settings inside a scenario are read as a user's file: with the defaults of files, and without retired settings. `tree`: of the whole
 * scenario. Returns undefined if the settings do not have the form of a configuration.
 */
function readOwnConfiguration(settings: object, tree: MapTree, report: Report, warn: Report): Configuration | undefined {
  const placeOf = (path: readonly PropertyKey[]) => {
    const place = ['configuration', ...path] as Path;
    return { ...locationAt(tree, place), path: pathText(place) };
  };
  const warnInScenario: Report = (problem) => warn({ ...problem, ...placeOf(problem.path.split('.')) });
  const current = withoutRetiredSettings(treeOf(settings, tree.location) as MapTree, {}, warnInScenario);
  const { data, error } = configurationSchema.safeParse(plainValue(current.tree));
  for (const { path, message } of error?.issues ?? []) report({ ...placeOf(path), message });
  if (data === undefined) return undefined;
  const configuration = withImpliedSettings(withFileDefaults(data), settings, current.implying, warnInScenario);
  for (const { path, message, severity } of configurationProblems(configuration))
    if (severity !== 'warning') report({ ...placeOf(path), message });
  return configuration;
}

/** What hosts, containers, clusters, `init` and `join` need. */
function* installationProblems(
  { installation, hosts, agents, clusters, publish, delegation, zone_at_provider: isAtProvider, steps }: Scenario,
  { dns }: Configuration,
): Generator<readonly [Path, string]> {
  for (const [index, { backends, containers }] of agents.entries())
    if ((containers || installation === 'init') && new Set(backends.map(({ address }) => address)).size > 1)
      yield [['agents', index], `an agent ${containers ? 'with containers' : 'of join'} has one address`];
  const ofAgents = installation === 'init' ? agents.map(({ backends }) => backends[0]?.address) : [];
  for (const [index, { address }] of hosts.entries())
    if (ofAgents.includes(address) || hosts.slice(0, index).some((other) => other.address === address))
      yield [['hosts', index], 'another node has this address'];
  for (const [index, { joins }] of steps.entries())
    if (joins !== undefined && (installation !== 'init' || joins === 'ow-1'))
      yield [['steps', index, 'joins'], 'needs "installation: init", and another overwatch than ow-1'];
  const ofFile = steps.find((step) => step.reload ?? step.deploy ?? step.new_secret);
  if (installation === 'init' && ofFile) yield [['installation'], `must be "file" for the step "${actionOf(ofFile)}"`];
  if (installation !== 'init' && clusters.length > 0) yield [['clusters'], 'needs "installation: init"'];
  if (installation !== 'init' && delegation !== undefined) yield [['delegation'], 'needs "installation: init"'];
  if (isAtProvider && (installation !== 'init' || delegation !== undefined))
    yield [['zone_at_provider'], 'needs "installation: init", and no "delegation"'];
  for (const [index, step] of steps.entries())
    if (!isAtProvider && (step.provider_fails ?? step.record_edited ?? step.slow_transfers) !== undefined)
      yield [['steps', index, actionOf(step)], 'needs "zone_at_provider: true"'];
  if (installation !== 'init') return;
  if (dns.zones.length !== 1) yield [['installation'], 'init needs a configuration with one zone in dns.zones'];
  if (publish !== undefined) yield [['publish'], 'needs "installation: file"'];
}

function* accessLogProblems(
  { installation, agents, access_logs: logs, steps }: Scenario,
  addresses: readonly string[],
): Generator<readonly [Path, string]> {
  const hasAgent = (address: string): boolean => agents.some(({ backends }) => backends.some((each) => each.address === address));
  for (const [index, { address }] of logs.entries()) {
    const path = ['access_logs', index];
    if (!addresses.includes(address)) yield [path, 'needs the address of a server'];
    else if (logs.slice(0, index).some((other) => other.address === address)) yield [path, 'another log has this address'];
    else if (installation !== 'init' && !hasAgent(address)) yield [path, 'needs "installation: init", or an agent with this address'];
  }
  for (const [index, step] of steps.entries()) {
    const path = ['steps', index, actionOf(step)];
    const address = addressOfLog(step);
    if (address === undefined) continue;
    if (!logs.some((log) => log.address === address)) yield [path, 'needs an entry with this address in "access_logs"'];
    else if (step.reader_stopped && hasAgent(address)) yield [path, 'needs a log reader; use "stop" or "pause" for an agent with backends'];
  }
}

const noServers = {
  message: 'the configuration has no servers',
  remedy: 'add the regions and names of "opengslb config export" to it, and servers or the agents of a scenario',
} as const;

function* unknownNames(scenario: Scenario, configuration: Configuration, tree: MapTree): Generator<Problem> {
  const endpoints = simulatedEndpointsOf(configuration, scenario);
  const addresses = [...new Set(endpoints.map(({ address }) => address))];
  const overwatches = overwatchNames(scenario);
  const agents = scenario.agents.map(({ name }) => name);
  const clusters = scenario.clusters.map(({ name }) => name);
  const nodes = [...overwatches, ...agents, ...clusters];
  const ofProvider = scenario.delegation !== undefined || scenario.zone_at_provider ? providerServers : [];
  const nameservers: readonly string[] = [...(scenario.delegation === undefined ? [] : parentServers), ...ofProvider];
  const outsideNames = scenario.outside_names.map(({ name }) => name);
  const parties = [
    ...nodes,
    ...nameservers,
    ...partyGroups(scenario, endpoints).keys(),
    clientsParty,
    zoneParty,
    leaseStoreParty,
    issuerParty,
    receiverParty,
  ];
  const unknown = (path: Path, name: string, kind: string, known: readonly string[]): Problem => {
    const intended = closestMatch(name, known);
    const remedy = intended === undefined ? `known are ${known.slice(0, 10).join(', ')}` : `did you mean ${intended}?`;
    return { ...locationAt(tree, path), path: pathText(path), value: quoted(name), message: `unknown ${kind}`, remedy };
  };
  for (const [path, message] of [...installationProblems(scenario, configuration), ...accessLogProblems(scenario, addresses)])
    yield { ...locationAt(tree, path), path: pathText(path), message };
  const services = configuration.domains.map(({ name }) => name);
  const domains = configuration.domains.map(({ name }) => name);
  const regions = configuration.regions.map(({ name }) => name);
  for (const [agent, { region, backends }] of scenario.agents.entries()) {
    if (!regions.includes(region)) yield unknown(['agents', agent, 'region'], region, 'region', regions);
    for (const [index, { service }] of backends.entries())
      if (!services.includes(service)) yield unknown(['agents', agent, 'backends', index, 'service'], service, 'service', services);
  }
  const withAllNames = clustersWithAllNames(scenario);
  const learned = learnedDomainOf(configuration);
  for (const [index, { name, region, names }] of withAllNames.entries()) {
    const path = ['clusters', index];
    const domains = configuration.domains.filter((domain) => domain.regions.includes(region)).map((domain) => domain.name);
    if (nodes.indexOf(name) !== nodes.lastIndexOf(name))
      yield { ...locationAt(tree, path), path: pathText(path), value: quoted(name), message: 'another node has this name' };
    if (!regions.includes(region)) yield unknown([...path, 'region'], region, 'region', regions);
    else for (const host of names) if (!matchesAny(host, domains)) yield unknown([...path, 'names'], host, `name in ${region}`, domains);
  }
  for (const [index, step] of scenario.steps.entries()) {
    const action = actionOf(step);
    const path = ['steps', index, action];
    const server = serverOf(step);
    if (server !== undefined && server !== otherServers && serversOfStep(server, endpoints, endpoints[0]).length === 0) {
      const problem = unknown(path, server, 'server', [...addresses, 'all', anyServer, otherServers]);
      yield endpoints.length === 0 ? { ...problem, ...noServers } : problem;
    }
    const ended = step.crash ?? step.stop ?? step.power_cut ?? step.pause;
    if (ended !== undefined && !nodes.includes(ended)) yield unknown(path, ended, 'node', nodes);
    for (const command of [step.run?.command, step.run?.at_end, step.team?.command])
      if (command !== undefined && readCommandLine(commandWords(command)) === undefined)
        yield unknown(path, commandWords(command).slice(0, 2).join(' '), 'command for a scenario', knownCommands);
    for (const name of [step.team?.name, step.team?.also, step.reload?.name, step.new_secret?.name])
      if (name !== undefined && !domains.includes(name)) yield unknown(path, name, 'domain', domains);
    const { name: rotated, of: holder } = step.new_secret ?? {};
    if (holder === 'agents' && !scenario.agents.some(({ backends }) => backends.some(({ service }) => service === rotated)))
      yield { ...locationAt(tree, path), path: pathText(path), message: 'needs an agent with a backend of this name' };
    for (const problem of deploymentProblems(step, configuration)) yield { ...locationAt(tree, path), path: pathText(path), ...problem };
    if (step.drain !== undefined && !agents.includes(step.drain)) yield unknown(path, step.drain, 'agent', agents);
    for (const problem of [...containerProblems(step, scenario), ...stallProblems(step, scenario)])
      yield { ...locationAt(tree, path), path: pathText(path), ...problem };
    for (const cluster of clustersOf(step)) if (!clusters.includes(cluster)) yield unknown(path, cluster, 'cluster', clusters);
    const ingress = step.pods_down ?? step.ingress_changed ?? step.ingress_deleted;
    const hosts = (step.ingress_changed ? scenario.clusters : withAllNames).find(({ name }) => name === ingress?.cluster)?.names;
    if (ingress && hosts?.includes(ingress.name) === false) yield unknown(path, ingress.name, `name in ${ingress.cluster}`, hosts);
    const { resolves, resolver_fails: resolver, lagging = step.slow_transfers?.nameserver } = step;
    if (resolver && !overwatches.includes(resolver.on)) yield unknown(path, resolver.on, 'overwatch', overwatches);
    if (resolves && !outsideNames.includes(resolves.name)) yield unknown(path, resolves.name, 'name in outside_names', outsideNames);
    const ofMove = step.move ?? step.step_back ?? step.lower_ttls ?? (scenario.zone_at_provider ? undefined : step.lagging);
    if (ofMove !== undefined && scenario.delegation === undefined)
      yield { ...locationAt(tree, path), path: pathText(path), message: 'needs "delegation"' };
    else if (lagging !== undefined && !nameservers.includes(lagging)) yield unknown(path, lagging, 'nameserver', nameservers);
    if (step.latency !== undefined && learned === undefined)
      yield { ...locationAt(tree, path), path: pathText(path), message: 'needs a name with "routing_algorithm: learned_latency"' };
    for (const near of step.latency?.nearest ?? [])
      if (learned?.regions.includes(near) === false) yield unknown(path, near, `region of ${learned.name}`, learned.regions);
    if ((step.connections ?? step.databases_lost) !== undefined && scenario.providers.length === 0)
      yield { ...locationAt(tree, path), path: pathText(path), message: 'needs "providers"' };
    for (const near of step.connections?.nearest ?? []) if (!regions.includes(near)) yield unknown(path, near, 'region', regions);
    const { mistyped_check: region = 'all' } = step;
    if (region !== 'all' && !regions.includes(region)) yield unknown(path, region, 'region', [...regions, 'all']);
    for (const node of overwatchesOf(step)) if (!overwatches.includes(node)) yield unknown(path, node, 'overwatch', overwatches);
    for (const party of partiesOf(step))
      if (!parties.includes(party) && serversOfStep(party, endpoints, undefined).length === 0)
        yield unknown(path, party, 'party', [...parties, ...addresses]);
  }
}

function* deploymentProblems({ deploy }: Step, configuration: Configuration): Generator<Pick<Problem, 'value' | 'message' | 'remedy'>> {
  if (deploy === undefined) return;
  const file = appliedFileOf(configuration);
  const known = new Set<string>();
  JSON.stringify(file, (_key, value) => (typeof value === 'string' && known.add(value) ? undefined : value));
  for (const value of [deploy.replace?.[0] ?? [], deploy.without ?? []].flat().filter((each) => !known.has(each))) {
    const intended = closestMatch(value, [...known]);
    const remedy = intended === undefined ? 'use a whole value of the configuration' : `did you mean ${intended}?`;
    yield { value: quoted(value), message: 'unknown value of the regions and domains', remedy };
  }
  const [issue] = configurationSchema.safeParse(withChange(file, deploy)).error?.issues ?? [];
  if (issue !== undefined)
    yield { message: `makes ${pathText(issue.path as Path)} invalid, so no overwatch would start: ${issue.message}` };
}

function* containerProblems(step: Step, { agents }: Scenario): Generator<Pick<Problem, 'value' | 'message' | 'remedy'>> {
  const { engine_down: host, container_stopped: stopped, container_replaced: server = stopped } = step;
  if (server !== undefined && agents.every((agent) => containersOfStep(server, agent).length === 0))
    yield {
      value: quoted(server),
      message: 'unknown container',
      remedy: 'use the address of a backend of an agent with "containers: true"',
    };
  if (host !== undefined && !agents.some(({ name, containers }) => name === host && containers))
    yield { value: quoted(host), message: 'unknown host of containers', remedy: 'use the name of an agent with "containers: true"' };
}

function* stallProblems({ stall }: Step, scenario: Scenario): Generator<Pick<Problem, 'message' | 'remedy'>> {
  if (stall === undefined) return;
  const { agents, clusters, publish } = scenario;
  const owners: readonly (string | undefined)[] = {
    disk: ['overwatches', ...overwatchNames(scenario), ...(agents.length > 0 ? ['agents'] : []), ...agents.map(({ name }) => name)],
    engine: agents.flatMap(({ name, containers }) => (containers ? name : [])),
    'api-server': clusters.map(({ name }) => name),
    'lease-store': publish === undefined ? [] : [undefined],
    webhook: [undefined],
  }[stall.part];
  if (owners.length === 0) yield { message: `the scenario has no ${stall.part}` };
  else if (!owners.includes(stall.of)) {
    const remedy = owners[0] === undefined ? 'remove "of"' : `set "of" to one of ${owners.slice(0, 10).join(', ')}`;
    yield { message: `unknown ${stall.part}`, remedy };
  }
}

function partiesOf(step: Step): readonly string[] {
  const link = step.block ?? step.lossy_link ?? step.slow_link;
  return link === undefined ? (step.partition ?? []) : [link.from, ...(link.to ?? [])];
}

function clustersOf(step: Step): readonly string[] {
  const inCluster = step.pods_down ?? step.ingress_added ?? step.ingress_changed ?? step.ingress_deleted ?? step.wrong_token;
  return [inCluster?.cluster, step.wrong_token?.of, step.api_server_down ?? step.cluster_rebuilt ?? step.secret_copied].flatMap(
    (name) => name ?? [],
  );
}

function overwatchesOf(step: Step): readonly string[] {
  const node =
    step.disk_full ??
    step.log_lost ??
    step.no_ipv6 ??
    step.databases_lost ??
    step.late_updates ??
    step.follow_advice ??
    step.joins ??
    (step.clock_step ?? step.apply)?.node;
  return [
    node,
    (step.run ?? step.slip ?? step.team ?? step.move ?? step.latency ?? step.leave)?.on,
    step.run?.works_on,
    step.slip?.revert_on,
    step.leave?.ended_on,
  ].flatMap((name) => name ?? []);
}

/** The server that a step names, if it names one. */
function serverOf({ down, restart, slow, failing, flapping, override, ...step }: Step): string | undefined {
  const detailed = slow ?? failing ?? flapping ?? step.pages_fail ?? step.too_small ?? step.rate_limit ?? step.certificate ?? override;
  return down ?? restart ?? step.redirect ?? step.login ?? step.bot_protection ?? detailed?.server;
}
