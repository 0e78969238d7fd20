/** Observes the addresses of a name (`addresses.ts`), from the ledger, the world and the last observation. */

import { isIPv6 } from 'node:net';
import { durationMs } from '../../base/values/duration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { type Condition, mistypedPath } from '../world/servers.ts';
import type { Address, CheckLimits, Durations, Port } from './addresses.ts';
import { balancerPortsOf, type ClusterWatch } from './clusters.ts';
import { mayBeWithheld, observeContainer } from './containers.ts';
import { isOpenToClients, observeHost } from './hosts/reports.ts';
import { observeRoutes } from './illnesses/check-routes.ts';
import { grown, type ObservingContext } from './ledger.ts';
import type { ListedServer } from './subjects.ts';
import { agentReconnectsMs, diskDelayMs, type Lasting, reaches, sightOf, type Truth } from './truth.ts';

export interface NameContext extends ObservingContext {
  readonly lasting: Lasting;
  readonly clusters: ClusterWatch;
  /** The domain that gives its settings to a name of clusters. Undefined: the name has its own. */
  readonly wildcard: string | undefined;
  readonly domains: readonly (Domain | undefined)[];
}

/** Time for the response of a server and the turn of the engine. */
const marginMs = 1_000;
const defaults = { timeoutMs: 5_000, failure: 3, success: 2 } as const;

export function observeAddresses(context: NameContext, before: readonly Address[]): readonly Address[] {
  const known = new Map(before.map((each) => [each.address, each]));
  const balancers = balancerPortsOf(context, before);
  // Commands reject the servers of a cluster.
  const others = [...portsOf(context), ...inheritedPortsOf(context)].filter(
    ({ server }) => !balancers.some((each) => each.server.address === server.address),
  );
  const ports = Map.groupBy([...withClosedFamilies(others), ...balancers], ({ server }) => server.address);
  return Array.from(ports, ([address, own]) => observeAddress(context, own, known.get(address)));
}

function portsOf({ truth, ledger, reader, service }: NameContext): readonly Port[] {
  const ports = new Map<string, Port>();
  for (const subject of ledger.subjects('server', service)) {
    const server = ledger.valuesOf(subject).find(Boolean);
    const values = reader.possible('server', service, subject.name);
    if (server !== undefined) ports.set(`${server.address} ${server.port}`, { server, values, agent: undefined });
  }
  for (const { name: agent, region, backends } of truth.agents) {
    for (const { address, port } of backends.filter((backend) => backend.service === service)) {
      const server = { address, port, region, weight: reader.possible('agent-leave', 'weight 0', agent).some(Boolean) ? 0 : 100 };
      const listed = ports.getOrInsertComputed(`${address} ${port}`, () => ({ server, values: [], agent }));
      ports.set(`${address} ${port}`, { ...listed, agent });
    }
  }
  return [...ports.values()];
}

/** A name of clusters may have the answer of its wildcard. */
function inheritedPortsOf(context: NameContext): readonly Port[] {
  const ports = context.wildcard === undefined ? [] : portsOf({ ...context, service: context.wildcard });
  const valuesOf = ({ server, values }: Port) => [...(values.length === 0 ? [server] : values), undefined];
  return ports.map((port) => ({ server: port.server, values: valuesOf(port), agent: undefined, isInherited: true }));
}

/** An agent may be unable to add an address family that the other servers of the name lack (`docs/reference/agents.md`). */
function withClosedFamilies(ports: readonly Port[]): readonly Port[] {
  const certain = new Set(
    ports.flatMap(({ server, values }) => (values.length > 0 && values.every(Boolean) ? isIPv6(server.address) : [])),
  );
  const possible = new Set(ports.flatMap(({ server, values }) => (values.some(Boolean) ? isIPv6(server.address) : [])));
  const isClosed = (isOfIpv6: boolean): boolean => possible.has(!isOfIpv6) && !certain.has(isOfIpv6);
  return ports.map((port) => (port.values.length === 0 && isClosed(isIPv6(port.server.address)) ? { ...port, mayBeIgnored: true } : port));
}

function observeAddress(context: NameContext, ports: readonly Port[], before: Address | undefined): Address {
  const { truth, overwatch, hasStarted } = context;
  const endpoints = ports.map(({ server }) => server);
  const { address } = endpoints[0] as ListedServer;
  const servers = ports.flatMap(({ server, values }) => (values.some(Boolean) ? values.flatMap((value) => value ?? []) : [server]));
  const checked = servers.flatMap((server) => checksOf(context, server));
  const usualLimits = slowest([...checked.map(({ limits }) => limits), ...(before === undefined ? [] : [before.usualLimits])]);
  const delayMs = diskDelayMs(truth, overwatch);
  const limits = { ...usualLimits, leavesMs: usualLimits.leavesMs + delayMs, returnsMs: usualLimits.returnsMs + delayMs };
  const balancer = ports[0]?.balancer;
  // A server that is removed and added again begins without results.
  const mayBeNew = hasStarted || context.domains.includes(undefined) || ports.some(({ values }) => values.includes(undefined));
  const routes = observeRoutes(context, checked, mayBeNew ? undefined : before);
  const overAllChecks = (find: Truth['conditionOf']): Condition =>
    behind(worst(checked.map(({ server, limits }) => find(server, limits.timeoutMs))), balancer, routes);
  const condition = overAllChecks(truth.conditionOf);
  const host = observeHost(context, address, limits.leavesMs + limits.returnsMs, before?.host);
  const isReached = host.checkedAt === 'local' || endpoints.every((server) => reaches(truth, overwatch, server));
  const mayBeReached =
    isReached || host.checkedAt === 'either' || endpoints.every((server) => truth.roundTripTo(overwatch, server) !== undefined);
  const throughFaults = (): Condition => (mayBeReached ? overAllChecks((server, ms) => sightOf(truth, overwatch, server, ms)) : 'fails');
  // Only a server that has passed before a mistyped check keeps its old one.
  const mayLackOldCheck = (before?.passingMs ?? -1) < 0 && checked.some(({ check }) => check.path === mistypedPath);
  const seen = isReached || host.checkedAt === 'either' ? condition : throughFaults();
  const sight = seen === 'works' && (mayLackOldCheck || host.checkedAt === 'either') ? 'unsteady' : seen;
  const agent = ports.find((port) => port.agent !== undefined)?.agent;
  const regions = [...new Set(servers.map(({ region }) => region))];
  const listing = listingOf(context, ports, regions, before?.isListed === true && sight === 'works');
  const exclusion = exclusionOf(context, address, { regions, agent, balancer });
  const statuses = ports.flatMap((port) => (port.agent === undefined ? [] : (truth.containerOf(port.agent, port.server) ?? [])));
  const isOnlyContainers = statuses.length === ports.length && ports.every(({ values }) => values.length === 0);
  const evidence = { ...limits, ...listing, statuses, isOnlyContainers, sight };
  const container = agent === undefined || statuses.length === 0 ? undefined : observeContainer(context, { ...evidence, agent }, before);
  const isListed = container === undefined ? listing.isListed : container.listedMs >= 0;
  const lasted = (key: keyof Durations, isTrue: boolean): number => grown(context, before?.[key], isTrue);
  const passingMs = lasted('passingMs', isListed && sight === 'works');
  return {
    address,
    family: isIPv6(address) ? 'AAAA' : 'A',
    endpoints,
    regions,
    agent,
    container,
    balancer,
    host,
    routes,
    mayBeReported: truth.now() <= host.reportedUntil,
    isInherited: ports.every(({ isInherited }) => isInherited),
    weight: Math.min(...servers.map(({ weight }) => weight)),
    sight,
    mayBePinged: checked.some(({ check }) => check.type === 'icmp'),
    isReached,
    mayBeReached,
    mayHavePassed: before?.mayHavePassed === true || sight !== 'fails',
    hasPassed: isListed && (before?.hasPassed === true || passingMs > limits.returnsMs),
    usualLimits,
    ...limits,
    ...listing,
    isListed,
    ...exclusion,
    passingMs,
    usableMs: lasted('usableMs', passingMs > limits.returnsMs && !exclusion.mayBeOut && !mayBeWithheld({ container })),
    servingMs: lasted('servingMs', passingMs > limits.returnsMs && !exclusion.mayBeOutByPlan && !mayBeWithheld({ container })),
    failingMs: Math.min(lasted('failingMs', sight === 'fails' && listing.mayBeListed), mayBeNew ? 0 : Infinity),
    settledMs: lasted('settledMs', balancer !== undefined && listing.isListed === listing.mayBeListed && isListed === before?.isListed),
    workingMs: lasted('workingMs', condition === 'works' && endpoints.every((server) => isOpenToClients(truth, server))),
    brokenMs: Math.min(lasted('brokenMs', condition === 'fails'), hasStarted ? 0 : Infinity),
  };
}

/** The server of an agent is listed once the agent has reported it. Without the agent, it stays while it passes: `isKept`. */
function listingOf(
  { domains, links, overwatch, reader }: NameContext,
  ports: readonly Port[],
  regions: readonly string[],
  isKept: boolean,
): Pick<Address, 'isListed' | 'mayBeListed'> {
  const isReported = (agent: string): boolean => {
    const mayHaveLeft = ['', 'rejected'].some((how) => reader.possible('agent-leave', how, agent).some(Boolean));
    return !mayHaveLeft && (isKept || links(agent, overwatch) > agentReconnectsMs);
  };
  const isPortListed = ({ values, agent, mayBeIgnored }: Port): boolean =>
    values.length > 0 ? values.every(Boolean) : agent !== undefined && !mayBeIgnored && isReported(agent);
  const isUsed = (domain: Domain | undefined): boolean => regions.every((region) => domain?.regions.includes(region));
  const mayBeUsed = (domain: Domain | undefined): boolean => regions.some((region) => domain?.regions.includes(region));
  return {
    isListed: domains.every(isUsed) && ports.every(isPortListed),
    mayBeListed: domains.some(mayBeUsed) && ports.some(({ values, agent }) => agent !== undefined || values.some(Boolean)),
  };
}

type Exclusion = Pick<Address, 'mayBeOut' | 'mayBeOutByPlan' | 'mayBeUp' | 'outBy'>;
type Membership = Pick<Address, 'regions' | 'agent' | 'balancer'>;

function exclusionOf({ reader, service }: NameContext, address: string, { regions, agent, balancer }: Membership): Exclusion {
  // A drain can include the address by each of these names.
  const groups = regions.concat(agent ?? balancer?.cluster ?? []);
  const overrides = reader.possible('override', service, address);
  const drainsOf = (target: string) => ['', service].map((scope) => reader.possible('drain', scope, target));
  const [own, ofGroups] = [drainsOf(address), groups.flatMap(drainsOf)];
  const ofAgent = agent === undefined ? [undefined] : reader.possible('agent-drain', '', agent);
  const isOut = (action: string | undefined): boolean => action === 'down' || action === 'drain';
  const mayBeUp = overrides.includes('up');
  const mayBeDrained = [...own, ...ofGroups, ofAgent].some((values) => values.some(Boolean)) || balancer?.mayBeDrained === true;
  const mayBeOutByPlan = overrides.some(isOut) || mayBeDrained;
  const doubts = { mayBeUp, mayBeOutByPlan, mayBeOut: mayBeOutByPlan || balancer?.mayBeUnready === true };
  // An `up` override wins over a cordon. An address in several possible regions is in none for certain.
  const isDrained = [...own, ...(mayBeUp || groups.length > 2 ? [] : ofGroups)].some((values) => values.every(Boolean));
  if (overrides.every((action) => action === 'down')) return { ...doubts, outBy: 'down' };
  if (overrides.every(isOut) || isDrained) return { ...doubts, outBy: 'drain' };
  return { ...doubts, outBy: !mayBeUp && (ofAgent.every(Boolean) || balancer?.isOut) ? 'agent' : undefined };
}

/** One for each possible value of its region and its domain. */
function checksOf({ truth, reader, domains }: NameContext, server: ListedServer) {
  return reader.possible('region', '', server.region).flatMap((region) =>
    domains.map((domain) => {
      const check = { ...region?.health_check, ...domain?.health_check, ...server.health_check };
      return { server, check, limits: limitsOf(truth, check) };
    }),
  );
}

function limitsOf({ configuration }: Truth, check: NonNullable<Domain['health_check']>): CheckLimits {
  const all = configuration.overwatch.validation;
  const intervalMs = durationMs(check.interval ?? all.check_interval);
  const timeout = check.timeout ?? all.check_timeout;
  const timeoutMs = timeout === undefined ? Math.min(defaults.timeoutMs, intervalMs) : durationMs(timeout);
  const within = (results: number): number => results * intervalMs + timeoutMs + marginMs;
  const leavesMs = all.enabled ? within(check.failure_threshold ?? all.failure_threshold ?? defaults.failure) : Infinity;
  // A check that began before a server worked again can still fail.
  const returnsMs = within((check.success_threshold ?? all.success_threshold ?? defaults.success) + 1);
  return { timeoutMs, intervalMs, leavesMs, returnsMs };
}

function slowest(all: readonly CheckLimits[]): CheckLimits {
  const most = (key: keyof CheckLimits): number => Math.max(...all.map((limits) => limits[key]));
  return { timeoutMs: most('timeoutMs'), intervalMs: most('intervalMs'), leavesMs: most('leavesMs'), returnsMs: most('returnsMs') };
}

/** A check passes only if all that lies on its way works. */
function behind(own: Condition, ...further: readonly ({ readonly condition: Condition } | undefined)[]): Condition {
  const all = [own, ...further.map((each) => each?.condition)];
  return (['fails', 'unsteady'] as const).find((condition) => all.includes(condition)) ?? 'works';
}

/** Conditions that differ, by port or by a timeout that is being changed, prove nothing. */
function worst(conditions: readonly Condition[]): Condition {
  return new Set(conditions).size === 1 ? (conditions[0] as Condition) : 'unsteady';
}
