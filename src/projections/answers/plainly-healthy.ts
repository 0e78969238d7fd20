/**
 * Counts healthy addresses without computing an answer. The guard of a drain asks that for thousands of names before the first one may
 * change. The count is a lower bound of the healthy candidates of `candidate-tiers.ts`, and a property test compares them.
 */
import { clientViewsOf } from '../clients/client-views.ts';
import { reallyWorks } from '../decision/condition.ts';
import { readFlags } from '../servers/read-sources.ts';
import type { Server } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { drainOn, serversInUse } from '../traffic-moves/traffic-moves.ts';
import { familyOf } from './address-family.ts';

/** Above so many servers, the search for other ports of an address would cost more than the candidates. */
const serversMax = 16;

/** Whether the service has at least so many healthy addresses that stay. False may also mean that only the candidates can tell. */
export function hasPlainlyHealthy(state: State, service: string, needed: number): boolean {
  const servers = serversInUse(state, service);
  if (servers.length > serversMax || state.replacedServers.has(service) || state.frozenServices.has(service)) return false;
  let count = 0;
  for (const server of servers) {
    if (count < needed && isPlain(state, server, servers) && reallyWorks(readFlags(state, server))) count += 1;
  }
  return count >= needed;
}

/** Whether each region that can get clients has both families, so that none is lost. False may also mean that only the answer can tell. */
export function hasPlainlyBothFamilies(state: State, service: string): boolean {
  const { configuration: active, shifts, frozenServices, comparisons, replacedServers } = state;
  const domain = active?.domains.get(service);
  if (
    active === undefined ||
    domain === undefined ||
    [shifts, frozenServices, comparisons, replacedServers].some((each) => each.has(service))
  )
    return false;
  if (clientViewsOf(active, domain).some(({ allowed }) => allowed !== undefined)) return false;
  const servers = serversInUse(state, service);
  if (servers.length > serversMax) return false;
  const working = servers.filter((server) => reallyWorks(readFlags(state, server)));
  if (working.length === 0 || !working.every((server) => isPlain(state, server, servers))) return false;
  const byRegion = Map.groupBy(working, ({ region }) => region);
  return [...byRegion.values()].every((own) => new Set(own.map(({ address }) => familyOf(address))).size === 2);
}

/** Whether only its own flags decide the tier of its address. */
function isPlain(state: State, server: Server, servers: readonly Server[]): boolean {
  if (server.source === 'agent' || server.agent !== undefined || server.weight === 0) return false;
  if (drainOn(state, server.region, server.service)?.to === 0) return false;
  return servers.every((other) => other === server || other.address !== server.address);
}
