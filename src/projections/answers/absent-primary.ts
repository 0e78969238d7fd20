/**
 * With `failback: manual`, the primary belongs to the name, also while it is none of its servers. A name without a primary inherits one:
 * that of its other clients, its last choice, or a server in the region that was chosen for its wildcard, whichever of these two is later.
 *
 *     the primary                                              a healthy server                          result
 *     was removed, or is inherited and not registered yet      none                                      it stays the primary
 *     the same                                                 is new, and agents added it               wait: the primary may follow
 *     none yet, and the region of the wildcard has no server   is new                                    wait
 *     none yet, and an IPv4 server is not checked yet          is new, and none has IPv4                 wait
 *     none yet                                                 is new, and agents added it               wait briefly: others may follow
 *     any of these                                             any other, or the wait is over            `primary.ts` selects one
 *
 * An IPv6 primary whose region has no healthy IPv4 yields to the first healthy IPv4 server, which is selected as if there were no primary.
 */

import { isAtLeast } from '../../base/compatibility/versions.ts';
import { addressBits } from '../../base/network-bits.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { viewKey } from '../clients/client-views.ts';
import { derivedFrom } from '../configuration/discovered-domains.ts';
import { healthOf } from '../health/health.ts';
import { chosenPrimaryEntry, latestPrimaryEntry, valueOfPrimary } from '../intent/primary-entries.ts';
import type { FailoverMemory, State } from '../state.ts';
import type { Family } from './address-family.ts';
import type { Candidate } from './candidate-tiers.ts';
import { isUnchecked, isUsable } from './primary-choice.ts';
import { takeoverMsOf } from './takeover.ts';

/** Agents that start together reach the overwatches in different orders, but within this time. */
const arrivalMs = 3_000;

export type PrimaryMemory = Pick<FailoverMemory, 'primary' | 'takeoverSince'>;

/** The candidates of the families that have their primaries in one region, for the clients of one view. */
export interface PrimaryGroup {
  readonly domain: Domain;
  readonly families: readonly Family[];
  readonly candidates: readonly Candidate[];
  /** Undefined: all regions. */
  readonly allowed: readonly string[] | undefined;
}

export function withInheritedPrimary(state: State, group: PrimaryGroup, memory: PrimaryMemory): PrimaryMemory {
  return group.families.some((family) => memory.primary[family] !== null)
    ? memory
    : { ...memory, primary: inheritedPrimary(state, group, memory) ?? memory.primary };
}

function inheritedPrimary(state: State, group: PrimaryGroup, memory: PrimaryMemory): PrimaryMemory['primary'] | undefined {
  const { domain, candidates, allowed } = group;
  const ofOthers = allowed && state.failoverStates.get(domain.name)?.primary;
  if (candidates.some(({ address, family }) => address === ofOthers?.[family])) return ofOthers;
  const region = regionOfWildcard(state, group);
  if (region === undefined) {
    // A name that gets `failback: manual` while it is answered keeps its server.
    const chosen = candidates.some(isUsable) ? undefined : valueOfPrimary(latestPrimaryEntry(state.intent, domain.name));
    const view = chosen?.primaries.find((each) => viewKey(each.allowed) === viewKey(allowed));
    return view && { A: view.A, AAAA: view.AAAA };
  }
  if (!isUndecided(state, group, memory)) return undefined;
  const firstOf = (family: Family) => candidates.find((each) => each.family === family && each.regions.includes(region))?.address ?? null;
  return { A: firstOf('A'), AAAA: firstOf('AAAA') };
}

function regionOfWildcard({ discovered, intent }: State, { domain, allowed }: PrimaryGroup): string | undefined {
  const wildcard = derivedFrom(discovered, domain.name);
  const entry = wildcard === undefined ? undefined : chosenPrimaryEntry(intent, wildcard);
  if (entry === undefined || entry.change.version <= (latestPrimaryEntry(intent, domain.name)?.change.version ?? '')) return undefined;
  const region = valueOfPrimary(entry)?.region;
  return region !== undefined && domain.regions.includes(region) && (allowed?.includes(region) ?? true) ? region : undefined;
}

/** Whether a wait has begun, or no server has been healthy until now. */
function isUndecided({ at }: State, { families, candidates }: PrimaryGroup, { takeoverSince }: PrimaryMemory): boolean {
  return families.some((family) => takeoverSince[family] !== null) || candidates.every((each) => !isUsable(each) || each.since === at);
}

/** Implements the table above. Undefined: its last row applies, or none. Otherwise the primary stays as it is. */
export function waitForAbsent(
  state: State,
  group: PrimaryGroup,
  memory: PrimaryMemory,
): { readonly takeoverSince: number | null; readonly dueAt: number | null } | undefined {
  const competing = competingPart(state, group, memory);
  const { families, candidates } = competing;
  const named = families.flatMap((family) => memory.primary[family] ?? []);
  if (candidates.some(({ address }) => named.includes(address))) return undefined;
  const first = candidates.find(isUsable);
  if (first === undefined) return { takeoverSince: null, dueAt: null };
  const [{ server }] = first.servers;
  const awaitsIpv4 = first.family === 'AAAA' && candidates.some((each) => each.family === 'A' && isUnchecked(each));
  const mayFollow = named.length > 0 ? server.source === 'agent' : awaitsIpv4 || regionOfWildcard(state, group) !== undefined;
  const awaitsAgents = isOfAgent(first) && ignoresArrival(state);
  if (!(mayFollow || awaitsAgents) || !isUndecided(state, competing, memory)) return undefined;
  const [takeoverSince = state.at] = families.flatMap((family) => memory.takeoverSince[family] ?? []);
  const dueAt = takeoverSince + (mayFollow ? takeoverMsOf(state, server) : arrivalMs);
  return dueAt > state.at ? { takeoverSince, dueAt } : undefined;
}

/** Only IPv4, if it is about to replace an IPv6 primary. */
function competingPart(state: State, group: PrimaryGroup, { primary }: PrimaryMemory): PrimaryGroup {
  const ipv6 = primary.A === null ? group.candidates.find(({ address }) => address === primary.AAAA) : undefined;
  const ipv4 = ipv6 === undefined || !ignoresArrival(state) ? [] : group.candidates.filter(({ family }) => family === 'A');
  const yields = ipv4.some(isUsable) && ipv4.some(({ regions }) => regions.some((region) => ipv6?.regions.includes(region)));
  return yields ? { ...group, families: ['A'], candidates: ipv4 } : group;
}

/**
 * Agents reach the overwatches in different orders, and all must select the same primary. So the servers that agents added follow the others
 * of their region, in the order of their addresses.
 */
export function inAddressOrder(state: State, group: PrimaryGroup): PrimaryGroup {
  const { domain, candidates } = group;
  if (!ignoresArrival(state) || !candidates.some(isOfAgent)) return group;
  const placed = candidates.map((candidate) => ({
    candidate,
    region: domain.regions.indexOf(candidate.servers[0].server.region),
    address: isOfAgent(candidate) ? addressBits(candidate.address).value : -1n,
  }));
  placed.sort((one, other) => one.region - other.region || Number(one.address - other.address));
  return { ...group, candidates: placed.map(({ candidate }) => candidate) };
}

/** Whether only the order in which agents reached this overwatch can have made the other server the primary. */
export function hasArrivedWith(state: State, candidate: Candidate, { servers: [{ server }] }: Candidate): boolean {
  return ignoresArrival(state) && isOfAgent(candidate) && Math.abs(candidate.since - server.registeredAt) <= arrivalMs;
}

/**
 * Whether the candidate may still turn out to be the next primary, so that the name waits for its checks and answers it meanwhile. A server
 * that was added to a working name and has only failed since is probably a mistake, and must not get the clients of a removed primary.
 */
export function isAwaited(state: State, candidate: Candidate, others: readonly Candidate[]): boolean {
  if (!isUnchecked(candidate)) return false;
  const { service, address, port, registeredAt } = candidate.servers[0].server;
  const hasOnlyFailed = healthOf(state.health, service, address, port)?.lastOkAt === null && isAtLeast(state.version, '0.4');
  return !hasOnlyFailed || !others.some((other) => isUsable(other) && other.since + arrivalMs < registeredAt);
}

function isOfAgent({ servers: [{ server }] }: Candidate): boolean {
  return server.source === 'agent';
}

/** Releases before 0.4 took the healthy server that had arrived first, and a replay of their logs must not give a name another primary. */
function ignoresArrival({ version }: State): boolean {
  return isAtLeast(version, '0.4');
}
