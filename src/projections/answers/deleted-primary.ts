/**
 * With `failback: manual`, a name awaits a primary whose cluster has deleted it: a deployment may create the objects again, in any order
 * and with another address. The entry outlives the domain of the name. Meanwhile only that cluster is answered:
 *
 *     the cluster                                 a standby                  result
 *     has a healthy server again                  any                        it is the primary, and the entry ends
 *     has one that an operator has taken out      any                        `primary.ts` selects one
 *     has none, or it is not healthy              is not healthy             the name waits
 *     the same                                    is healthy                 the name waits as long as for a takeover
 *     the same                                    has waited that long       it takes over, and the entry records the lost primary
 *
 * A lost primary is a problem until a person chooses one, which also ends a wait. With `failover_between: regions`, the cluster stands for its region.
 */
import { isAtLeast } from '../../base/compatibility/versions.ts';
import { clusterLimits } from '../../events/agents/clusters.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { ViewPrimaries } from '../../events/traffic-moves/primaries.ts';
import { clusterNameOf, isOfCluster } from '../agents/cluster-names.ts';
import { viewKey } from '../clients/client-views.ts';
import { derivedFrom } from '../configuration/discovered-domains.ts';
import { chosenPrimaryEntry, valueOfPrimary } from '../intent/primary-entries.ts';
import type { Server } from '../servers/registry.ts';
import type { DeletedPrimary, FailoverMemory, MutableState, PrimaryPlace, State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import type { PrimaryGroup, PrimaryMemory } from './absent-primary.ts';
import { type Family, familyOf } from './address-family.ts';
import type { Candidate } from './candidate-tiers.ts';
import { leadingAddress, primariesOfService } from './primaries.ts';
import { isTakenOut, isUsable, mayBeUsable } from './primary-choice.ts';
import { takeoverMsOf } from './takeover.ts';

/** Beyond it, the oldest name is forgotten. */
const namesMax = clusterLimits.namesMax;

/**
 * Returns the entry of each view that has one. A later choice replaces the entries, even if the name had no domain at that time. But a
 * person who moves the wildcard to the region of the deleted primary has not promoted a standby, so that choice replaces nothing.
 */
export function deletedPrimariesOf(state: State, service: string): readonly DeletedPrimary[] {
  const entries = state.deletedPrimaries.get(service);
  if (entries === undefined || !hasOnePrimary(state.configuration?.domains.get(service))) return [];
  const [own, latest] = [choiceVersionOf(state, service), latestChoice(state, service)];
  const chosenRegion = valueOfPrimary(chosenPrimaryEntry(state.intent, derivedFrom(state.discovered, service) ?? service))?.region;
  return entries.filter(({ choice, awaited, lost }) => choice >= ((awaited ?? lost)?.region === chosenRegion ? own : latest));
}

const choiceVersionOf = ({ intent }: State, name: string): string => chosenPrimaryEntry(intent, name)?.change.version ?? '';

function latestChoice(state: State, service: string): string {
  const own = choiceVersionOf(state, service);
  const inherited = choiceVersionOf(state, derivedFrom(state.discovered, service) ?? service);
  return own > inherited ? own : inherited;
}

const isOfView = (allowed: readonly string[] | undefined) => (view: Pick<DeletedPrimary, 'allowed'>) =>
  viewKey(view.allowed) === viewKey(allowed);

export function awaitedPrimaryOf(state: State, service: string, allowed: readonly string[] | undefined): PrimaryPlace | undefined {
  return deletedPrimariesOf(state, service).find(isOfView(allowed))?.awaited;
}

export function isAtPlace({ servers: [{ server }] }: Candidate, place: PrimaryPlace, domain: Domain): boolean {
  return domain.failover_between === 'regions' ? server.region === place.region : isOfCluster(server) && server.agent === place.cluster;
}

/** Call it before the removed server passes the primary on. A cluster that an operator removes does not return. */
export function noteDeletedPrimary(state: MutableState, removed: Server): void {
  const { service, address, region, agent: cluster = '' } = removed;
  const isDeleted = isOfCluster(removed) && state.clusterStatuses.has(cluster) && clusterNameOf(state, removed) === undefined;
  if (!isDeleted || !hasOnePrimary(state.configuration?.domains.get(service)) || !isAtLeast(state.version, '0.4')) return;
  const views = primariesOfService(state, service).filter((view) => leadingAddress(view) === address);
  // A person has chosen another primary, which only waits for its check. The choice of `inherited-state.ts` lasts a millisecond.
  const pending = state.failoverStates.get(service)?.choice;
  const isLeft = pending !== undefined && pending.until > state.at + 1 && leadingAddress(pending.primaries[0]) !== address;
  if (views.length === 0 || isLeft) return;
  const known = deletedPrimariesOf(state, service);
  const choice = latestChoice(state, service);
  const noted = views.map(({ allowed }) => ({
    ...known.find(isOfView(allowed)),
    ...(allowed && { allowed }),
    choice,
    awaited: { address, region, cluster },
  }));
  // The map stays in the order of the deletions.
  state.deletedPrimaries.delete(service);
  store(state, service, [...noted, ...known.filter(({ allowed }) => !views.some(isOfView(allowed)))]);
  const [oldest] = state.deletedPrimaries.keys();
  if (oldest !== undefined && state.deletedPrimaries.size > namesMax) state.deletedPrimaries.delete(oldest);
}

/** A choice of the awaited address, as a drain on a peer implies, changes nothing. */
export function endDeletedPrimaries(state: MutableState, service: string, chosen: readonly ViewPrimaries[]): void {
  const stays = ({ allowed, awaited }: DeletedPrimary) => {
    const address = leadingAddress(chosen.find(isOfView(allowed)));
    return address === null || address === awaited?.address;
  };
  store(state, service, deletedPrimariesOf(state, service).filter(stays));
}

function store({ deletedPrimaries }: MutableState, service: string, entries: readonly DeletedPrimary[]): void {
  if (entries.length === 0) deletedPrimaries.delete(service);
  else deletedPrimaries.set(service, entries);
}

interface AwaitedDecision {
  readonly primary: PrimaryMemory['primary'];
  /** Undefined: `primary.ts` decides, beginning with that primary. */
  readonly wait?: { readonly takeoverSince: number | null; readonly dueAt: number | null };
}

/** Implements the table above. Undefined: the group awaits no deleted primary. `eligibleAmong` selects those that count as healthy. */
export function waitForDeleted(
  state: State,
  group: PrimaryGroup,
  memory: PrimaryMemory,
  eligibleAmong: (candidates: readonly Candidate[]) => readonly Candidate[],
): AwaitedDecision | undefined {
  const { domain, candidates, allowed, families } = group;
  const place = awaitedPrimaryOf(state, domain.name, allowed);
  if (place === undefined || !families.includes(familyOf(place.address))) return undefined;
  const family = familyOf(place.address);
  const returnedIn = (wanted: Family): Candidate | undefined => {
    const own = candidates.filter((each) => each.family === wanted && isAtPlace(each, place, domain));
    const same = own.filter(({ address }) => address === place.address);
    return same.find(mayBeUsable) ?? own.find(isUsable) ?? same[0] ?? own.find(({ fullWeight }) => fullWeight !== 0) ?? own[0];
  };
  const returned = returnedIn(family);
  const primary = { A: null, AAAA: returnedIn('AAAA')?.address ?? null, [family]: returned?.address ?? place.address };
  const eligible = eligibleAmong(candidates);
  if (returned !== undefined && (eligible.includes(returned) || isTakenOut(returned))) return { primary };
  const standby = eligible.find((each) => !isAtPlace(each, place, domain));
  if (standby === undefined) return { primary, wait: { takeoverSince: null, dueAt: null } };
  const takeoverSince = memory.takeoverSince[family] ?? state.at;
  const dueAt = takeoverSince + takeoverMsOf(state, standby.servers[0].server);
  return dueAt > state.at ? { primary, wait: { takeoverSince, dueAt } } : { primary };
}

/** Updates the entry of a view after its primary was determined. */
export function settleDeletedPrimary(
  state: MutableState,
  { domain, candidates, allowed }: Omit<PrimaryGroup, 'families'>,
  { primary }: Pick<FailoverMemory, 'primary'>,
): void {
  if (!state.deletedPrimaries.has(domain.name)) return;
  const all = deletedPrimariesOf(state, domain.name);
  const settled = all.flatMap((entry): readonly DeletedPrimary[] => {
    const { awaited, lost, ...rest } = entry;
    const leader = candidates.find(({ address }) => address === (primary.A ?? primary.AAAA));
    if (!isOfView(allowed)(entry) || leader === undefined) return [entry];
    if (awaited !== undefined && isAtPlace(leader, awaited, domain) && !isUsable(leader)) return [entry];
    const first = (lost ?? awaited) as PrimaryPlace;
    return isAtPlace(leader, first, domain) ? [] : [{ ...rest, lost: first }];
  });
  store(state, domain.name, settled);
}
