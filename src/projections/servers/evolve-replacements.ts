/** Keeps a removed server while it has successors to wait for (`replaced-servers.ts`), and forgets it then. */

import { deleteNested, setList } from '../../base/maps.ts';
import { familyOf } from '../answers/address-family.ts';
import { deferFailoverState, replaceInFailoverState, updateFailoverState } from '../answers/failover-state.ts';
import { isValidationEnabled } from '../health/check-settings.ts';
import { forgetHealth, healthOf } from '../health/health.ts';
import { clusterNameOf } from '../kubernetes/cluster-names.ts';
import { forgetRecord } from '../outliers/server-records.ts';
import type { MutableState, State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import { endpointText } from './endpoint.ts';
import { type Server, serversOf, sizeOf } from './registry.ts';
import { noteRemoved } from './removed-servers.ts';
import { isKeptPrimary, isWaitingSuccessor } from './replaced-servers.ts';
import { traitsOf } from './traits.ts';

/** Each event searches the servers of a service for successors, so a service with more servers keeps no replaced ones. */
const serversMax = 1_000;

function hasWaitingSuccessor(state: State, replaced: Server): boolean {
  const mayWait = isValidationEnabled(state.configuration) && (!traitsOf(replaced).isReplacedByAgent || isServing(state, replaced));
  if (!mayWait || sizeOf(state.registry.get(replaced.service)) > serversMax) return false;
  for (const server of serversOf(state.registry, replaced.service)) if (isWaitingSuccessor(state, server, replaced)) return true;
  return false;
}

/** The drain of a server ends with its removal, so the report of its cluster decides. */
function isServing(state: State, server: Server): boolean {
  return clusterNameOf(state, server)?.draining === null;
}

/** Call it after a server was removed from the registry. The servers of DNS names and of the agents of hosts are never kept here. */
export function keepOrForget(state: MutableState, removed: Server): void {
  const { service, address, port, agent, dnsName } = removed;
  // The messages of an agent update only the services of registered servers, so checks alone decide about a kept primary.
  const isPrimary = isKeptPrimary(state, removed);
  const replaced = { ...removed, agent: isPrimary ? undefined : agent, updatedAt: state.at };
  const mayBeKept = isPrimary || traitsOf(removed).isReplacedByAgent || (agent === undefined && dnsName === undefined);
  const isHealthy = mayBeKept && healthOf(state.health, service, address, port)?.status === 'healthy';
  if (isHealthy && hasWaitingSuccessor(state, replaced))
    state.replacedServers.set(service, [...(state.replacedServers.get(service) ?? []), replaced]);
  else forget(state, { ...replaced, agent });
  endReplacements(state, service);
}

/** Forgets the replaced servers of a service that have no successor to wait for. Returns whether there were any. */
export function endReplacements(state: MutableState, service: string, hasEnded = withoutSuccessor(state)): boolean {
  const all = state.replacedServers.get(service);
  if (all === undefined) return false;
  const ended = new Set(all.filter(hasEnded));
  if (ended.size === 0) return false;
  const others = all.filter((server) => !ended.has(server));
  setList(state.replacedServers, service, others);
  for (const server of ended) forget(state, server);
  return true;
}

/** After the failover state was updated: a replaced primary ends when another server has taken over. */
export function endReplacedPrimaries(state: MutableState, service: string): void {
  if (!state.replacedServers.has(service) || !hasOnePrimary(state.configuration?.domains.get(service))) return;
  if (endReplacements(state, service)) updateFailoverState(state, service);
}

/** Servers that were replaced together have the same successors, except for a primary. */
function withoutSuccessor(state: State): (replaced: Server) => boolean {
  let last: { readonly server: Server; readonly hasEnded: boolean } | undefined;
  return (server) => {
    if (isKeptPrimary(state, server)) return !hasWaitingSuccessor(state, server);
    const { region, updatedAt, address } = last?.server ?? {};
    const isAlike = region === server.region && updatedAt === server.updatedAt && familyOf(address ?? '') === familyOf(server.address);
    if (last === undefined || !isAlike) last = { server, hasEnded: !hasWaitingSuccessor(state, server) };
    return last.hasEnded;
  };
}

/** A replaced server that is registered again keeps its health. */
export function returnReplaced(state: MutableState, { service, address, port }: Pick<Server, 'service' | 'address' | 'port'>): void {
  const others = state.replacedServers.get(service)?.filter((server) => server.address !== address || server.port !== port);
  if (others !== undefined) setList(state.replacedServers, service, others);
}

function forget(state: MutableState, server: Server): void {
  const { service, address, port } = server;
  noteRemoved(state, server);
  forgetHealth(state.health, service, address, port);
  forgetRecord(state, server);
  deleteNested(state.serverLatencies, service, endpointText(address, port));
  if (!deferFailoverState(state, service)) replaceInFailoverState(state, server);
}
