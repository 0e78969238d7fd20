/**
 * What is true of each address of a name, from the position of one overwatch. Where the ledger allows several values, `is` means in all of
 * them, and `may` in at least one. An observation has no memory, and no duration.
 */
import { isIPv6 } from 'node:net';
import { minuteMs } from '../../base/values/duration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { type Endpoint, mistypedPath } from '../world/servers.ts';
import { type Balancer, balancersOf, behindIngress } from './balancers.ts';
import type { ReadingContext } from './ledger.ts';
import { agreed, type Check, type Fate, fateOf, type Sight, sightOf } from './sights.ts';
import type { ListedServer } from './subjects.ts';

export interface Address {
  readonly address: string;
  readonly family: 'A' | 'AAAA';
  readonly regions: readonly string[];
  readonly agent: string | undefined;
  /** Undefined: it is no load balancer of a cluster. */
  readonly balancer: Balancer | undefined;
  /** The overwatch on its machine. Undefined: there is none. */
  readonly host: string | undefined;
  /** Whether it is a server of the wildcard above the name. */
  readonly isInherited: boolean;
  /** Whether the name has had it from the beginning. */
  readonly isOriginal: boolean;
  /** The lowest that is possible. */
  readonly weight: number;
  readonly isListed: boolean;
  readonly mayBeListed: boolean;
  /** Undefined: it is no container. `confirmed`: its agent reaches both its engine and the overwatch, and finds it healthy. */
  readonly container: 'confirmed' | 'stopped' | 'unconfirmed' | undefined;
  readonly fate: Fate;
  readonly sight: Sight;
  /** What its agent finds. Undefined: no agent is linked to the overwatch. */
  readonly agentSight: Sight | undefined;
  readonly mayBeOut: boolean;
  readonly mayBeUp: boolean;
  /** Undefined: nothing certainly takes it out. */
  readonly outBy: 'down' | 'drain' | 'agent' | undefined;
}

export interface NameContext extends ReadingContext {
  readonly overwatch: string;
  readonly service: string;
  /** The domain that gives its settings to a name of clusters. Undefined: the name has its own. */
  readonly wildcard: string | undefined;
  readonly domains: readonly (Domain | undefined)[];
  /** Whether the overwatch has answered the address, and has seen it pass ever since. */
  isKept(address: string): boolean;
  /** Whether the overwatch has run from the beginning with all its events. */
  readonly hasWholePast: boolean;
}

/** One port of an address. `server`: one of its possible values. */
interface Port {
  readonly server: ListedServer;
  readonly values: readonly (ListedServer | undefined)[];
  readonly isOriginal?: boolean;
  readonly agent?: string;
  readonly mayBeIgnored?: boolean;
  readonly balancer?: Balancer;
  readonly isInherited?: boolean;
}

/** A person watches a change for so long. A fault in that time may keep a new check or server from proving itself. */
export const watchedMs = minuteMs;

/** Whether it belongs in the answers as long as it works. */
export const isInUse = (each: Address): boolean => each.isListed && !each.isInherited && !each.mayBeOut && each.weight > 0;
/** Whether the overwatch must take it for healthy in the end. */
export const passes = ({ sight, agentSight = 'passes', container = 'confirmed' }: Address): boolean =>
  sight === 'passes' && agentSight === 'passes' && container === 'confirmed';
export const isUsable = (each: Address): boolean => isInUse(each) && passes(each) && each.fate === 'works';

export function observeAddresses(context: NameContext): readonly Address[] {
  const balancers = balancersOf(context).map((balancer): Port => {
    const { server, listings } = balancer;
    return { server, balancer, values: listings.map((isListed) => (isListed ? server : undefined)), isOriginal: balancer.isUntouched };
  });
  // Commands reject the servers of a cluster.
  const others = [...portsOf(context), ...inheritedPortsOf(context)].filter(
    ({ server }) => !balancers.some((each) => each.server.address === server.address),
  );
  const ports = Map.groupBy([...withClosedFamilies(others), ...balancers], ({ server }) => server.address);
  return Array.from(ports.values(), (own) => observeAddress(context, own));
}

function portsOf({ truth, ledger, reader, service }: NameContext): readonly Port[] {
  const ports = new Map<string, Port>();
  for (const subject of ledger.subjects('server', service)) {
    const entries = ledger.entriesOf(subject);
    const server = ledger.valuesOf(subject).find(Boolean);
    const isOriginal = entries[0]?.change.origin === '' && entries.every(({ values }) => values.every(Boolean));
    const values = reader.possible('server', service, subject.name);
    if (server !== undefined) ports.set(`${server.address} ${server.port}`, { server, values, isOriginal });
  }
  for (const { name: agent, region, backends } of truth.agents) {
    for (const { address, port } of backends.filter((backend) => backend.service === service)) {
      const server = { address, port, region, weight: reader.possible('agent-leave', 'weight 0', agent).some(Boolean) ? 0 : 1 };
      ports.set(`${address} ${port}`, { server, values: [], isOriginal: true, ...ports.get(`${address} ${port}`), agent });
    }
  }
  return [...ports.values()];
}

/** A name of clusters may have the answer of its wildcard. */
function inheritedPortsOf(context: NameContext): readonly Port[] {
  const ports = context.wildcard === undefined ? [] : portsOf({ ...context, service: context.wildcard });
  return ports.map(({ server, values }) => ({
    server,
    values: [...(values.length === 0 ? [server] : values), undefined],
    isInherited: true,
  }));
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

function observeAddress(context: NameContext, ports: readonly Port[]): Address {
  const { truth, overwatch } = context;
  const servers = ports.flatMap(({ server, values }) => (values.some(Boolean) ? values.flatMap((value) => value ?? []) : [server]));
  const [{ server, balancer }] = ports as [Port];
  const { address } = server;
  const agent = ports.find((port) => port.agent !== undefined)?.agent;
  const isHeard = agent !== undefined && truth.areLinked(agent, overwatch);
  const regions = [...new Set(servers.map(({ region }) => region))];
  const isOriginal = ports.every((port) => port.isOriginal);
  const mayLackOldCheck = !isOriginal || agent !== undefined || !context.hasWholePast;
  const sightBy = (each: Endpoint, check: Check): Sight =>
    check.path === mistypedPath && mayLackOldCheck ? 'unsteady' : ownSightOf(context, each, check);
  const sight = agreed(servers.flatMap((each) => checksOf(context, each).map((check) => sightBy(each, check))));
  const fate = agreed(servers.map((each) => fateOf(truth, each)));
  return {
    address,
    family: isIPv6(address) ? 'AAAA' : 'A',
    regions,
    agent,
    balancer,
    host: truth.overwatchAt(address),
    isInherited: ports.every(({ isInherited }) => isInherited),
    isOriginal,
    weight: Math.min(...servers.map(({ weight }) => weight)),
    ...listingOf(context, ports, regions),
    container: agent === undefined ? undefined : containerOf(context, agent, server),
    ...(balancer === undefined ? { fate, sight } : behindIngress(balancer, fate, sight)),
    agentSight: isHeard ? agreed(servers.map((each) => sightOf(truth, agent, each))) : undefined,
    ...exclusionOf(context, address, { regions, agent, balancer }),
  };
}

/** Behind NAT, an overwatch does not reach its own address, and checks the local one only if a peer has confirmed that. */
function ownSightOf({ truth, overwatch }: NameContext, server: Endpoint, check: Check): Sight {
  if (truth.overwatchAt(server.address) !== overwatch || !truth.isBehindNat(server.address))
    return sightOf(truth, overwatch, server, check);
  const isConfirmed = truth.overwatches.some(
    (peer) => truth.areLinked(peer, overwatch) && sightOf(truth, peer, server, check) === 'passes',
  );
  return isConfirmed ? 'passes' : 'unsteady';
}

function containerOf({ truth, overwatch }: NameContext, agent: string, server: Endpoint): Address['container'] {
  const status = truth.containerOf(agent, server);
  if (status === undefined) return undefined;
  const isStalled = truth.faults().some(({ stall }) => stall?.part === 'engine');
  if (!truth.areLinked(agent, overwatch) || !status.engine.isRunning || isStalled) return 'unconfirmed';
  if (status.state === 'stopped') return 'stopped';
  return status.state === 'healthy' ? 'confirmed' : 'unconfirmed';
}

/** The server of an agent is listed while the agent reports it. Without the agent, it stays while it passes. */
function listingOf(context: NameContext, ports: readonly Port[], regions: readonly string[]): Pick<Address, 'isListed' | 'mayBeListed'> {
  const { truth, ledger, reader, domains, overwatch } = context;
  function isReported(agent: string, { address }: Endpoint): boolean {
    const leaves = ledger.subjects('agent-leave').filter(({ name }) => name === agent);
    const mayHaveLeft = leaves.some(({ service: reason }) => reader.possible('agent-leave', reason, agent).some(Boolean));
    return !mayHaveLeft && (context.isKept(address) || truth.areLinked(agent, overwatch));
  }
  const mayBeReported = (agent: string | undefined): boolean =>
    agent !== undefined && !reader.possible('agent-leave', 'revoked', agent).every(Boolean);
  const isPortListed = ({ server, values, agent, mayBeIgnored }: Port): boolean =>
    values.length > 0 ? values.every(Boolean) : agent !== undefined && !mayBeIgnored && isReported(agent, server);
  const isUsed = (domain: Domain | undefined): boolean => regions.every((region) => domain?.regions.includes(region));
  const mayBeUsed = (domain: Domain | undefined): boolean => regions.some((region) => domain?.regions.includes(region));
  return {
    isListed: domains.every(isUsed) && ports.every(isPortListed),
    mayBeListed: domains.some(mayBeUsed) && ports.some(({ values, agent }) => mayBeReported(agent) || values.some(Boolean)),
  };
}

type Membership = Pick<Address, 'regions' | 'agent' | 'balancer'>;

function exclusionOf(
  { reader, service }: NameContext,
  address: string,
  { regions, agent, balancer }: Membership,
): Pick<Address, 'mayBeOut' | 'mayBeUp' | 'outBy'> {
  // A drain can include the address by each of these names.
  const groups = regions.concat(agent ?? balancer?.cluster ?? []);
  const overrides = reader.possible('override', service, address);
  const drainsOf = (target: string) => ['', service].map((scope) => reader.possible('drain', scope, target));
  const [own, ofGroups] = [drainsOf(address), groups.flatMap(drainsOf)];
  const ofAgent = agent === undefined ? [undefined] : reader.possible('agent-drain', '', agent);
  const isOut = (action: string | undefined): boolean => action === 'down' || action === 'drain';
  const mayBeUp = overrides.includes('up');
  const mayBeDrained = [...own, ...ofGroups, ofAgent].some((values) => values.some(Boolean)) || balancer?.mayBeOut === true;
  const doubts = { mayBeUp, mayBeOut: overrides.some(isOut) || mayBeDrained };
  // An `up` override wins over a cordon. An address in several possible regions is in none for certain.
  const isDrained = [...own, ...(mayBeUp || groups.length > 2 ? [] : ofGroups)].some((values) => values.every(Boolean));
  if (overrides.every((action) => action === 'down')) return { ...doubts, outBy: 'down' };
  if (overrides.every(isOut) || isDrained) return { ...doubts, outBy: 'drain' };
  return { ...doubts, outBy: !mayBeUp && (ofAgent.every(Boolean) || balancer?.isOut) ? 'agent' : undefined };
}

/** One for each possible value of its region and its domain. */
function checksOf({ truth, ledger, reader, domains, service }: NameContext, server: ListedServer): readonly Check[] {
  const entries = [
    ...ledger.entriesOf({ kind: 'region', service: '', name: server.region }),
    ...ledger.entriesOf({ kind: 'domain', service, name: '' }),
  ];
  const isProven = entries.every(({ change }) => change.origin === '' || truth.isCalm(change.at, change.at + watchedMs));
  return reader
    .possible('region', '', server.region)
    .flatMap((region) => domains.map((domain) => ({ ...region?.health_check, ...domain?.health_check, ...server.health_check, isProven })));
}
