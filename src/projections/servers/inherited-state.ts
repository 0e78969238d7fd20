/**
 * Passes the failover state of a removed server to its replacements, so that a changed address does not count as a failure. Servers that
 * replace others are registered before those are removed.
 *
 *     other servers of the address family      new primary                             addresses that were healthy last
 *     of the same DNS name                     the first healthy or unchecked one      all of them
 *     of the same region                       the first healthy or unchecked one      the unchecked ones
 *     none of these                            none yet                                -
 */
import type { EventOf } from '../../events/event.ts';
import { familyOf } from '../answers/address-family.ts';
import { candidatesWithin } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { thresholdsOf } from '../health/check-settings.ts';
import { evolveHealth, healthOf } from '../health/health.ts';
import type { FailoverMemory, MutableState, State } from '../state.ts';
import { endpointText } from './endpoint.ts';
import { type Server, serversOf } from './registry.ts';

/** Must be called after the server was removed from the registry, and before the failover state is updated. */
export function replaceInFailoverState(state: MutableState, removed: Server): void {
  const { service } = removed;
  const before = state.failoverStates.get(service);
  if (before === undefined) return;
  const views = before.views?.map((view) => ({ ...view, ...replacedIn(state, view, removed, view.allowed) }));
  state.failoverStates.set(service, { ...before, ...replacedIn(state, before, removed), ...(views !== undefined && { views }) });
}

/** The changed part of the memory. */
function replacedIn(
  state: State,
  { primary, lastHealthy }: FailoverMemory,
  { service, address, region, dnsName }: Server,
  allowed?: readonly string[],
): Partial<FailoverMemory> {
  const family = familyOf(address);
  const wasLastHealthy = lastHealthy[family].includes(address);
  if (primary[family] !== address && !wasLastHealthy) return {};
  const others = candidatesWithin(state, service, allowed).filter((candidate) => candidate.family === family);
  // The address has another port.
  if (others.some((candidate) => candidate.address === address)) return {};
  const ofName = others.filter(({ servers }) => dnsName !== undefined && servers.some(({ server }) => server.dnsName === dnsName));
  const inRegion = others.filter(({ servers }) => servers.some(({ server }) => server.region === region));
  const successor = [...ofName, ...inRegion].find((candidate) => candidate.tier === 'healthy' || isUnchecked(candidate));
  const replacements = ofName.length > 0 ? ofName : inRegion.filter(isUnchecked);
  const remaining = [...lastHealthy[family], ...replacements.map((candidate) => candidate.address)].filter((other) => other !== address);
  return {
    ...(primary[family] === address && { primary: { ...primary, [family]: successor?.address ?? null } }),
    ...(wasLastHealthy && { lastHealthy: { ...lastHealthy, [family]: [...new Set(remaining)] } }),
  };
}

function isUnchecked({ servers: [{ effectiveStatus }] }: Candidate): boolean {
  return effectiveStatus.status === 'unknown';
}

/** The address of a DNS name in this service that has been healthy for the longest time; undefined: none is healthy. */
export function healthyServerOfName(state: State, { service, dnsName, port }: Pick<Server, 'service' | 'dnsName' | 'port'>) {
  const healthy = [...serversOf(state.registry, service)].flatMap((server) => {
    const health = server.dnsName === dnsName && server.port === port ? healthOf(state.health, service, server.address, port) : undefined;
    return health?.status === 'healthy' ? [{ server, since: health.since }] : [];
  });
  return healthy.sort((one, other) => one.since - other.since)[0];
}

/**
 * Applies the successful check of a new address of a DNS name, which is recorded just before its server is registered. The server is then
 * never unknown, and continues the record of the name: it has been healthy as long, for slow start and failback, and has its latency.
 */
export function evolveFirstCheck(state: MutableState, event: EventOf<'validation.recorded'>): void {
  const { service, address, port, ok } = event.data;
  const named = state.configuration?.named
    .get(service)
    ?.find((each) => each.port === port && state.dnsNames.get(each.dns_name)?.addresses.includes(address));
  if (!ok || named === undefined) return;
  const before = healthyServerOfName(state, { service, dnsName: named.dns_name, port });
  evolveHealth(state.health, event, thresholdsOf(state.configuration, { region: named.region, healthCheck: named.health_check }));
  const health = healthOf(state.health, service, address, port);
  if (before === undefined || health === undefined) return;
  health.since = before.since;
  const latencies = state.serverLatencies.get(service);
  const latency = latencies?.get(endpointText(before.server.address, port));
  if (latency !== undefined) latencies?.set(endpointText(address, port), latency);
}
