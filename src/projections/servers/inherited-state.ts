/**
 * Passes the failover state of a removed server to its replacements, so that a changed address does not count as a failure. Servers that
 * replace others are registered before those are removed.
 *
 *     other servers of the address family      new primary                             addresses that were healthy last
 *     of the same DNS name                     the first healthy or unchecked one      all of them
 *     of the same cluster                      the same                                the unchecked ones
 *     of the same region                       the same, those of the change first     the unchecked ones
 *     none of these                            none yet; `manual`: unchanged           -
 */

import type { EventOf } from '../../events/event.ts';
import { familyOf } from '../answers/address-family.ts';
import { candidatesWithin } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { leadingAddress, primariesOfService } from '../answers/primaries.ts';
import { isAwaited, isUnchecked } from '../decision/contest.ts';
import { thresholdsOf } from '../health/check-settings.ts';
import { evolveHealth, healthOf } from '../health/health.ts';
import type { FailoverMemory, FailoverState, MutableState, State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import { endpointText } from './endpoint.ts';
import { type Server, serversOf } from './registry.ts';
import { traitsOf } from './traits.ts';

/** `removed`: it is not in the registry any more, and its `updatedAt` is the time of the removal. */
export function withoutServer(state: State, before: FailoverState, removed: Server): FailoverState {
  const views = before.views?.map((view) => ({ ...view, ...replacedIn(state, view, removed, view.allowed) }));
  const after = { ...before, ...replacedIn(state, before, removed), ...(views !== undefined && { views }) };
  return { ...after, ...choiceDuringChange(state, removed) };
}

/**
 * A change removes its servers one by one, and each would pass the primary to the next. As a choice for that moment, the first one
 * is the primary again if no server remains that could take over.
 */
function choiceDuringChange(state: State, { service, address }: Server): Pick<FailoverState, 'choice'> {
  if (!hasOnePrimary(state.configuration?.domains.get(service)) || state.failoverStates.get(service)?.choice !== undefined) return {};
  const primaries = primariesOfService(state, service);
  const isGone = ![...serversOf(state.registry, service)].some((server) => server.address === address);
  return isGone && primaries.some((view) => leadingAddress(view) === address) ? { choice: { primaries, until: state.at + 1 } } : {};
}

/** The changed part of the memory. */
function replacedIn(
  state: State,
  { primary, takeoverSince, lastHealthy }: FailoverMemory,
  removed: Server,
  allowed?: readonly string[],
): Partial<FailoverMemory> {
  const { service, address, region, dnsName, updatedAt, agent } = removed;
  const family = familyOf(address);
  const wasLastHealthy = lastHealthy[family].includes(address);
  if (primary[family] !== address && !wasLastHealthy) return {};
  const others = candidatesWithin(state, service, allowed).filter((candidate) => candidate.family === family);
  // The address has another port.
  if (others.some((candidate) => candidate.address === address)) return {};
  const ofName = others.filter(({ servers }) => dnsName !== undefined && servers.some(({ server }) => server.dnsName === dnsName));
  const inRegion = others.filter(({ servers }) => servers.some(({ server }) => server.region === region));
  const added = inRegion.filter(({ servers }) => servers.some(({ server }) => server.registeredAt >= updatedAt));
  const prefersCluster = traitsOf(removed).isReplacedByAgent;
  const ofCluster = prefersCluster ? [...added, ...inRegion].filter(({ servers }) => servers[0].server.agent === agent) : [];
  const successor =
    [...ofName, ...ofCluster, ...added].find((candidate) => candidate.tier === 'healthy' || isUnchecked(candidate)) ??
    inRegion.find((candidate) => candidate.tier === 'healthy' || isAwaited(withRecord(state, candidate), others));
  const next = successor?.address ?? (hasOnePrimary(state.configuration?.domains.get(service)) ? address : null);
  const replacements = ofName.length > 0 ? ofName : inRegion.filter(isUnchecked);
  const remaining = [...lastHealthy[family], ...replacements.map((candidate) => candidate.address)].filter((other) => other !== address);
  return {
    ...(primary[family] === address && { primary: { ...primary, [family]: next }, takeoverSince: { ...takeoverSince, [family]: null } }),
    ...(wasLastHealthy && { lastHealthy: { ...lastHealthy, [family]: [...new Set(remaining)] } }),
  };
}

function withRecord({ health }: State, candidate: Candidate): Parameters<typeof isAwaited>[0] {
  const { service, address, port, registeredAt } = candidate.servers[0].server;
  return { ...candidate, registeredAt, hasOnlyFailed: healthOf(health, service, address, port)?.lastOkAt === null };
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
  evolveHealth(state.health, event, thresholdsOf(state.configuration, { service, region: named.region, healthCheck: named.health_check }));
  const health = healthOf(state.health, service, address, port);
  if (before === undefined || health === undefined) return;
  health.since = before.since;
  const latencies = state.serverLatencies.get(service);
  const latency = latencies?.get(endpointText(before.server.address, port));
  if (latency !== undefined) latencies?.set(endpointText(address, port), latency);
}
