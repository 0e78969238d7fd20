/**
 * With `failback: manual`, a name awaits a primary whose cluster has deleted it: a deployment may create the objects again, in any order
 * and with another address. The entry outlives the domain of the name. `decision/absence.ts` decides how long the name waits.
 * If a standby takes over, the entry records the lost primary.
 *
 * A lost primary is a problem until a person chooses one, which also ends a wait. With `failover_between: regions`, the cluster stands for its region.
 */

import { setList } from '../../base/maps.ts';
import { clusterLimits } from '../../events/kubernetes/clusters.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { ViewPrimaries } from '../../events/traffic-moves/primaries.ts';
import { viewKey } from '../clients/client-views.ts';
import { derivedFrom } from '../configuration/discovered-domains.ts';
import { isUsable } from '../decision/contest.ts';
import { chosenPrimaryEntry, valueOfPrimary } from '../intent/primary-entries.ts';
import { clusterNameOf } from '../kubernetes/cluster-names.ts';
import type { Server } from '../servers/registry.ts';
import { traitsOf } from '../servers/traits.ts';
import type { DeletedPrimary, FailoverMemory, MutableState, PrimaryPlace, State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import type { Candidate, View } from './candidate-tiers.ts';
import { leadingAddress, primariesOfService } from './primaries.ts';

/** Beyond this number of names, the oldest one is forgotten. */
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
  return domain.failover_between === 'regions'
    ? server.region === place.region
    : traitsOf(server).isReplacedByAgent && server.agent === place.cluster;
}

/** Call it before the removed server passes the primary on. A cluster that an operator removes does not return. */
export function noteDeletedPrimary(state: MutableState, removed: Server): void {
  const { service, address, region, agent: cluster = '' } = removed;
  const isDeleted =
    traitsOf(removed).isReplacedByAgent && state.clusterStatuses.has(cluster) && clusterNameOf(state, removed) === undefined;
  if (!isDeleted || !hasOnePrimary(state.configuration?.domains.get(service))) return;
  const views = primariesOfService(state, service).filter((view) => leadingAddress(view) === address);
  // The name does not wait if a person has already chosen another primary. A choice that lasts one millisecond is no such choice:
  // `inherited-state.ts` makes it for the successor of a removed server.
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
  setList(state.deletedPrimaries, service, [...noted, ...known.filter(({ allowed }) => !views.some(isOfView(allowed)))]);
  const [oldest] = state.deletedPrimaries.keys();
  if (oldest !== undefined && state.deletedPrimaries.size > namesMax) state.deletedPrimaries.delete(oldest);
}

/** The choice of another address ends the wait. A drain on a peer implies a choice of the awaited address, which must not end the wait. */
export function endDeletedPrimaries(state: MutableState, service: string, chosen: readonly ViewPrimaries[]): void {
  const stays = ({ allowed, awaited }: DeletedPrimary) => {
    const address = leadingAddress(chosen.find(isOfView(allowed)));
    return address === null || address === awaited?.address;
  };
  setList(state.deletedPrimaries, service, deletedPrimariesOf(state, service).filter(stays));
}

/** Updates the entry of a view after its primary was determined. */
export function settleDeletedPrimary(
  state: MutableState,
  { domain, candidates, allowed }: View,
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
  setList(state.deletedPrimaries, domain.name, settled);
}
