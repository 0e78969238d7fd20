/**
 * Servers with a DNS name that are added at run time. Overwatches share the name, and each looks it up. Its addresses become servers with
 * the source `api`, so they get no secrets of health checks:
 *
 *     an address of the name                                 is its server
 *     is outside `overwatch.server_networks`                 only a public one, with the permission of `public-names.ts`
 *     is a server by itself, or of a name in the file        no
 *     is of several shared names                             if it has the address, or is the first and none has it
 *     any other                                              yes
 *
 * A name without any such address keeps its present servers. Public ones also stay when a file loses `overwatch.public_servers`.
 */

import { isSame } from '../../base/plain-data.ts';
import { shellCommand } from '../../base/shell-command.ts';
import type { NewEvent } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import type { ActiveConfiguration, NamedServer } from '../../projections/configuration/configuration.ts';
import { entriesOf, nextTime, wholeEntry } from '../../projections/intent/intent.ts';
import { type Settings, serverName, settingsIn, targetOfName, toJson } from '../../projections/intent/intent-subjects.ts';
import { isOfSharedName, sharedNamesOf, sharedWeight } from '../../projections/servers/dns-names.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { serverOf, serversOf } from '../../projections/servers/registry.ts';
import type { ChangeNamedServer, Rejection } from '../command.ts';
import { unknownService } from '../configuration/unknown-service.ts';
import { type Configured, fieldsOf, isWanted, settingsOfServer, wholeSubject } from '../intent/intent-values.ts';
import { isPublicName, sharedAddressProblem } from './public-names.ts';
import { needsPublicServers } from './server-networks.ts';
import { onlyRegion, serverSettingsProblem } from './servers.ts';
import { type ServerEvent, withAgent } from './static-servers.ts';

/** The entry is validated with its effects. */
export function namedServerEntries(command: ChangeNamedServer, state: Configured): readonly IntentEntry[] | Rejection {
  const { action, service, dnsName: address, port } = command;
  const { configuration: active } = state;
  const subject = { section: 'server', name: serverName({ service, address, port }) };
  const text = `${endpointText(address, port)} of ${service}`;
  if (action === 'remove' && isWanted(state, subject)) return [wholeSubject(subject, null, state)];
  if (!active.domains.has(service)) return unknownService(state, service);
  const before = settingsIn(active, subject);
  if (action === 'add' && before !== undefined)
    return { rejected: 'server-exists', error: `${text} already exists`, remedy: 'update it, or deregister it first' };
  if (settingsIn(active.file, subject) !== undefined)
    return { rejected: 'static-server', error: `${text} is defined in the configuration`, remedy: 'change it there, and reload' };
  if (action !== 'add' && before === undefined) {
    const remedy = `"${shellCommand`opengslb explain ${service}`}" lists its servers`;
    return { rejected: 'unknown-server', error: `${service} has no server ${endpointText(address, port)}`, remedy };
  }
  const changed = Object.entries({ region: onlyRegion(active, service), weight: 100, ...before, ...command.settings });
  const settings: Settings = Object.fromEntries(changed.filter(([, value]) => value !== null));
  if (isSame(settings, before)) return [];
  const problem = namedServerProblem(active, { ...settings, service, dns_name: address, port } as NamedServer);
  const place = before === undefined ? { order: nextTime(state) } : fieldsOf(wholeEntry(entriesOf(state.intent, subject))?.value ?? null);
  return problem ?? [wholeSubject(subject, toJson({ ...place, settings }), state)];
}

/** The shared names of a removed domain do not return with a later domain of the same name. */
export function namedServerTombstones(service: string, state: Configured): readonly IntentEntry[] {
  return sharedNamesOf(state.configuration, service).map(({ dns_name: address, port }) =>
    wholeSubject({ section: 'server', name: serverName({ service, address, port }) }, null, state),
  );
}

/** The effects of the entries of one name on the servers. `state`: with their effects on the configuration. */
export function namedServerEffects(name: string, state: Configured): readonly NewEvent[] | string | Rejection {
  const { service, address: dnsName, port } = targetOfName(name);
  const subject = { section: 'server', name };
  // `runtimeChanges` lacks the effects of the entries, which may remove the server together with its region.
  const before = isWanted(state, subject) ? state.runtimeChanges.servers?.find((change) => change.name === name)?.settings : undefined;
  const settings = before && { ...before, ...settingsIn(state.configuration, subject) };
  if (settings && port !== null) {
    if (!state.configuration.domains.has(service)) return `there is no name ${service}`;
    const problem = namedServerProblem(state.configuration, { ...settings, service, dns_name: dnsName, port } as NamedServer);
    if (problem !== undefined) return problem;
  }
  return [...sharedNameEvents(state, service).values()];
}

function namedServerProblem(active: ActiveConfiguration, { dns_name: address, ...server }: NamedServer): Rejection | undefined {
  return serverSettingsProblem(active, { ...server, address }, undefined);
}

/**
 * By backend, the events that make the servers of a service follow the table above. Removals are last. `freed`: the backend of a server
 * that is being removed, so that a name can take it with its health.
 */
export function sharedNameEvents(state: Configured, service: string, freed?: string): ReadonlyMap<string, ServerEvent> {
  const wanted = wantedServers(state, service, freed);
  const events = new Map<string, ServerEvent>();
  for (const [key, { dns_name: dnsName, ...data }] of wanted) {
    const { region, weight, host, health_check } = data;
    const known = serverOf(state.registry, service, data.address, data.port);
    if (known?.dnsName !== dnsName) events.set(key, { type: 'server.registered', data: { ...data, source: 'api', dns_name: dnsName } });
    else if (!isSame(settingsOfServer(known), { region, weight, host, health_check }))
      events.set(key, withAgent({ type: 'server.updated', data }, state));
  }
  for (const server of serversOf(state.registry, service)) {
    const data = { service, address: server.address, port: server.port };
    if (isOfSharedName(server) && !wanted.has(backendKey(data))) events.set(backendKey(data), { type: 'server.deregistered', data });
  }
  return events;
}

/** The file or a cluster may use the name too, so a lookup may be recorded that has no address for a shared server. */
function presentAddresses(registry: Configured['registry'], { service, dns_name: name, port }: NamedServer): readonly string[] {
  return [...serversOf(registry, service)].flatMap((server) => (server.dnsName === name && server.port === port ? [server.address] : []));
}

type WantedServer = Omit<NamedServer, 'answer' | 'isShared'> & { readonly address: string };

function wantedServers(state: Configured, service: string, freed?: string): ReadonlyMap<string, WantedServer> {
  const { configuration: active, dnsNames, registry } = state;
  const wanted = new Map<string, WantedServer>();
  for (const named of sharedNamesOf(active, service)) {
    if (namedServerProblem(active, named) !== undefined) continue;
    const { answer: _answer, isShared: _isShared, ...settings } = named;
    const isPublic = isPublicName(state, named);
    const isAllowed = (address: string): boolean => sharedAddressProblem(active, address, isPublic) === undefined;
    const mayStay = (address: string): boolean => isAllowed(address) || (isPublic && needsPublicServers(active, address));
    const found = dnsNames.get(named.dns_name)?.addresses.filter(isAllowed) ?? [];
    const addresses = found.length > 0 ? found : presentAddresses(registry, named).filter(mayStay);
    for (const address of addresses) {
      const key = backendKey({ service, address, port: named.port });
      const known = key === freed ? undefined : serverOf(registry, service, address, named.port);
      if ((known !== undefined && !isOfSharedName(known)) || (wanted.has(key) && known?.dnsName !== named.dns_name)) continue;
      wanted.set(key, { ...settings, address, weight: sharedWeight(named.weight, addresses, address) });
    }
  }
  return wanted;
}
