/**
 * Drains and undrains of hosts, as entries, and the events that follow from drains of addresses. Each command is one change.
 *
 *     command   the host is   entries
 *     drain     an address    a drain of the address, for all services or for each given one
 *     drain     an agent      its cordon. With services, an expiry or `withoutCordons`: a drain of the endpoint of each of its servers
 *     undrain   an address    the end of each drain and drain override within the address, port and services. Without services, also
 *                             of the cordon of an agent that has no other server
 *     undrain   an agent      the end of each drain and drain override that covers one of its servers within the services. Without
 *                             services, also of its cordon
 *
 * A host with a name counts as each of its addresses. The undrain of such a host, also by the name of its agent, ends whatever another
 * client may have drained for it: its addresses, its agents, and each region that has no other machine.
 * A drain that exists as requested gets no new entry. `personal-entries.ts` decides what a tool may end.
 */
import { closestMatch } from '../../base/closest-match.ts';
import type { NewEvent } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { addressDrained, addressUndrained } from '../../events/traffic-moves/address-drains.ts';
import { trusted } from '../../projections/agents/trust.ts';
import { formerAddressesOf } from '../../projections/hosts/host-contents.ts';
import { drainedHosts, findHost, hostsOf } from '../../projections/hosts/hosts.ts';
import { entriesOf, subjectKey, wholeEntry } from '../../projections/intent/intent.ts';
import { isSet } from '../../projections/overrides/override-origin.ts';
import { coveringOverrides } from '../../projections/overrides/overrides.ts';
import { targetText } from '../../projections/servers/endpoint.ts';
import { allServers, type Server, serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import {
  type AddressDrain,
  type AddressDrainSubject,
  addressDrainName,
  addressDrainSubjectIn,
  addressDrainsOn,
  allAddressDrains,
} from '../../projections/traffic-moves/address-drains.ts';
import { addressTargetsOf, type Host, hostText, serversOfHost } from '../../projections/traffic-moves/host-drains.ts';
import { unknownAgent } from '../agents/agents.ts';
import { hasCordon } from '../agents/cordons.ts';
import { undrainableReader } from '../agents/log-readers.ts';
import type { Rejection } from '../command.ts';
import { unknownService } from '../configuration/unknown-service.ts';
import { cordonEntry, overrideEntries, presentCordonEntry } from '../intent/intent-entries.ts';
import { type Configured, fieldsOf, type Valued } from '../intent/intent-values.ts';
import type { DrainHost, UndrainHost, UndrainRegion } from './move-commands.ts';
import { onlyTemplate } from './only-template.ts';
import { presentDrainEntries, undrainEntries } from './region-drains.ts';

type Target = Omit<AddressDrainSubject, 'authority'>;

const knownDrain = ({ addressDrains }: State, subject: AddressDrainSubject): AddressDrain | undefined =>
  addressDrains.get(subject.address)?.get(addressDrainName(subject));

function valued(drain: Pick<AddressDrain, 'reason' | 'until'> | undefined): Valued {
  return drain === undefined ? { value: null } : { value: { reason: drain.reason }, ...(drain.until !== null && { until: drain.until }) };
}

function entryOf(subject: AddressDrainSubject, value: Valued, state: State): IntentEntry {
  return { section: 'address-drain', name: addressDrainName(subject), ...value, previous: valued(knownDrain(state, subject)) };
}

export function drainHostEntries(command: DrainHost, state: Configured): readonly IntentEntry[] | Rejection {
  const { host, services, reason, expiresInMs, authority, withoutCordons } = command;
  const rejection = unknownHost(host, state) ?? unknownServices(host, services, state);
  if (rejection !== undefined) return rejection;
  if ('agent' in host && services === null && expiresInMs === null && !withoutCordons)
    return hasCordon(state, host.agent, reason, authority) ? [] : [cordonEntry(host.agent, { reason }, state)];
  const targets = targetsOf(command, state);
  if (targets.length === 0)
    return { rejected: 'unknown-server', error: `agent ${hostText(host)} has no server`, remedy: 'drain its address, or cordon it' };
  const until = expiresInMs === null ? null : state.at + expiresInMs;
  const subjects = new Map(targets.map((target) => [addressDrainName({ ...target, authority }), { ...target, authority }]));
  return [...subjects.values()].flatMap((subject) => {
    const known = knownDrain(state, subject);
    return known?.reason === reason && known.until === until ? [] : [entryOf(subject, valued({ reason, until }), state)];
  });
}

/** The subjects of the command as they are now. The undrain of a person also ends the drains of tools. */
export function presentHostEntries(command: DrainHost | UndrainHost, state: Configured): readonly IntentEntry[] {
  const { host, services, withoutCordons } = command;
  const ofRegions = command.kind === 'undrainHost' ? regionReturns(command, state).flatMap((each) => presentDrainEntries(each, state)) : [];
  if ('agent' in host && services === null && !withoutCordons) return [presentCordonEntry(host.agent, state), ...ofRegions];
  const authorities = command.kind === 'undrainHost' && command.authority === 'human' ? (['human', 'tool'] as const) : [command.authority];
  const subjects = targetsOf(command, state).flatMap((target) => authorities.map((authority) => ({ ...target, authority })));
  return [...subjects.map((subject) => entryOf(subject, valued(knownDrain(state, subject)), state)), ...ofRegions];
}

function targetsOf({ host, services }: DrainHost | UndrainHost, state: State): readonly Target[] {
  if (!('agent' in host)) return addressTargetsOf(host).flatMap((target) => services?.map((service) => ({ ...target, service })) ?? target);
  return serversOfHost(state, host, services).map(({ address, port, service }) => ({ address, port, ...(services && { service }) }));
}

export function undrainHostEntries(command: UndrainHost, state: Configured): readonly IntentEntry[] | Rejection {
  const { host, services, reason } = command;
  const servers = serversOfHost(state, host, services);
  const machine = machineOf(host, state);
  const isWithin = withinHost(command, servers, machine.addresses);
  const covering = new Set<Target>(servers.flatMap((server) => [...addressDrainsOn(state, server), ...coveringOverrides(state, server)]));
  // A drain of a former port is ended by the present one too.
  const isEnded = (drain: Target): boolean =>
    isWithin(drain) || (drain.port !== null && covering.has(drain) && (services === null || drain.service !== undefined));
  const overrides = [...state.overrides.values()].flatMap((ofService) => [...ofService.values()]);
  const entries = [
    ...allAddressDrains(state).flatMap((drain) => (isEnded(drain) ? [entryOf(drain, { value: null }, state)] : [])),
    ...overrides
      .filter((override) => override.action === 'drain' && isEnded(override))
      .flatMap((override) => overrideEntries({ type: 'override.cleared', data: { ...override, reason } }, state)),
    ...endedCordons(command, servers, machine.agents, state).map((agent) => cordonEntry(agent, null, state)),
    ...regionReturns(command, state)
      .map((each) => undrainEntries(each, state))
      .flatMap((result) => ('rejected' in result ? [] : result)),
  ];
  // The drain of a host or service that was removed can still be ended.
  return entries.length > 0 ? entries : (unknownHost(host, state) ?? unknownServices(host, services, state) ?? []);
}

/** A region that is one machine, and has given it its name, is undrained as that host. A gradual return concerns only the region. */
export function undrainRegionEntries(command: UndrainRegion, state: Configured): readonly IntentEntry[] | Rejection {
  const own = undrainEntries(command, state);
  const host = 'rejected' in own || command.overMs > 0 ? undefined : drainedHosts(state).find(({ name }) => name === command.region);
  if ('rejected' in own || host === undefined) return own;
  const ofHost = { ...command, kind: 'undrainHost', host: { name: host.name, addresses: host.addresses }, authority: 'human' } as const;
  const all = regionReturns(ofHost, state).some(({ region }) => region === command.region) ? undrainHostEntries(ofHost, state) : own;
  return 'rejected' in all ? own : [...new Map([...all, ...own].map((entry) => [subjectKey(entry), entry])).values()];
}

/** Empty for an address, and for an agent that is no host. */
function machineOf(host: Host, state: State): Readonly<Record<'addresses' | 'agents', readonly string[]>> {
  const found = 'address' in host ? undefined : findHost(drainedHosts(state), hostText(host));
  const isMeant = found !== undefined && (!('agent' in host) || found.agents.includes(host.agent));
  return isMeant ? { addresses: [...found.addresses, ...formerAddressesOf(found)], agents: found.agents } : { addresses: [], agents: [] };
}

/** The undrains of the regions whose servers are all on the host. */
function regionReturns({ host, services, reason, force }: UndrainHost, state: Configured): readonly UndrainRegion[] {
  const { addresses, agents } = machineOf(host, state);
  const isOnHost = ({ address, agent = '' }: Server): boolean => addresses.includes(address) || agents.includes(agent);
  const byRegion = Map.groupBy(addresses.length === 0 ? [] : allServers(state.registry), ({ region }) => region);
  return [...byRegion].flatMap(([region, servers]) => {
    const named = services?.filter((service) => servers.some((server) => server.service === service)) ?? null;
    return servers.every(isOnHost) ? { kind: 'undrainRegion', region, services: named, overMs: 0, reason, force } : [];
  });
}

/** Returns a test for whether a drain is one of the host, and is for no other services. */
function withinHost({ host, services }: UndrainHost, servers: readonly Server[], ofMachine: readonly string[]): (drain: Target) => boolean {
  const names = services && new Set(services);
  const targets = new Set(servers.flatMap(({ address, port }) => [address, targetText(address, port)]));
  return ({ address, port, service }) => {
    if (names !== null && (service === undefined || !names.has(service))) return false;
    if (ofMachine.includes(address)) return true;
    if ('agent' in host) return targets.has(targetText(address, port));
    return addressTargetsOf(host).some((target) => address === target.address && (target.port === null || port === target.port));
  };
}

function endedCordons(command: UndrainHost, servers: readonly Server[], ofMachine: readonly string[], state: State): readonly string[] {
  const { host, services, withoutCordons } = command;
  if (services !== null || withoutCordons) return [];
  const agents = 'agent' in host ? [host.agent] : [...new Set(servers.flatMap(({ agent }) => agent ?? []))];
  const hasNoOtherServer = (agent: string) =>
    serversOfHost(state, { agent }, null).length === servers.filter((server) => server.agent === agent).length;
  return [...new Set([...agents.filter(hasNoOtherServer), ...ofMachine])].filter((agent) => state.cordons.has(agent));
}

/** Undefined: the host is known, by a server, an agent or a drain. */
export function unknownHost(host: Host, state: State): Rejection | undefined {
  if ('agent' in host) return unknownAgentName(host.agent, state);
  if (serversOfHost(state, host, null).length > 0) return undefined;
  // A host without servers may be drained before its reboot like any other.
  if ('name' in host || allAddressDrains(state).some((drain) => drain.address === host.address && drain.port === host.port))
    return undefined;
  const known = new Set(allServers(state.registry).map(({ address, port }) => targetText(address, host.port && port)));
  const error = `no name has a server at ${hostText(host)}${suggestion(hostText(host), [...known])}`;
  return { rejected: 'unknown-server', error, remedy: listServers };
}

function unknownAgentName(name: string, state: State): Rejection | undefined {
  const { trust, cordons, configuration, registry } = state;
  if (trusted(trust, name) !== undefined || cordons.has(name)) return undrainableReader(state, name);
  const service = configuration?.aliases.get(name) ?? name;
  if (configuration?.domains.has(service)) {
    const addresses = [...new Set(Array.from(serversOf(registry, service), ({ address }) => address))];
    const error = `${name} is a load-balanced name, not an address, agent or region${suggestion('', addresses)}`;
    return { rejected: 'unknown-server', error, remedy: listServers };
  }
  if (configuration?.regions.has(name))
    return { rejected: 'unknown-agent', error: `${name} is a region, not an agent`, remedy: `use /api/v1/regions/${name}/drain` };
  const known = [...[...trust.keys()].filter((agent) => trusted(trust, agent) !== undefined), ...(configuration?.regions.keys() ?? [])];
  const hosts = hostsOf(state).map((host) => host.name);
  return {
    ...unknownAgent(name),
    error: `${name} is no address, host, agent or region${suggestion(name, [...new Set([...hosts, ...known])])}`,
  };
}

const listServers = 'GET /api/v1/services/{service}/servers lists the servers of a name';
const suggestedMax = 5;

/** The end of an error: the nearest of the known names, or else the first ones. */
function suggestion(name: string, known: readonly string[]): string {
  const closest = closestMatch(name, known);
  if (closest !== undefined) return `; the nearest is ${closest}`;
  const more = known.length > suggestedMax ? `, or ${known.length - suggestedMax} more` : '';
  return known.length === 0 ? '' : `; use one of ${known.slice(0, suggestedMax).join(', ')}${more}`;
}

function unknownServices(host: Host, services: readonly string[] | null, state: State): Rejection | undefined {
  const service = services?.find((each) => serversOfHost(state, host, [each]).length === 0);
  if (service === undefined) return undefined;
  if (!state.configuration?.domains.has(service)) return unknownService(state, service);
  const template = onlyTemplate(state, service, `pass these names with --service, or omit it for all names of ${hostText(host)}`);
  if (template !== undefined) return template;
  const known = [...new Set(serversOfHost(state, host, null).map((server) => server.service))];
  return {
    rejected: 'unknown-server',
    error: `${service} has no server at ${hostText(host)}${suggestion('', known)}`,
    remedy: listServers,
  };
}

/** Also for an address that is unknown here yet, so that it never receives clients in between. Undefined: the entry is invalid. */
export function addressDrainEffects(name: string, state: Configured): readonly NewEvent[] | undefined {
  const entry = wholeEntry(entriesOf(state.intent, { section: 'address-drain', name }));
  const ended = addressUndrained.data.safeParse({ ...addressDrainSubjectIn(name), reason: entry?.change.reason || 'undrained' }).data;
  if (ended === undefined || addressDrainName(ended) !== name) return undefined;
  const known = knownDrain(state, ended);
  if (!isSet(entry, state.at)) return known === undefined ? [] : [{ type: 'address.undrained', data: ended, cause: known.position }];
  const data = addressDrained.data.safeParse({ ...ended, reason: fieldsOf(entry.value).reason, until: entry.until ?? null }).data;
  if (data === undefined) return undefined;
  return known?.reason === data.reason && known.until === data.until ? [] : [{ type: 'address.drained', data }];
}
