/**
 * The addresses that the writer publishes while overwatches are cut off from each other, or have been lately.
 *
 *     the name                                      addresses of a family
 *     is frozen, or has `failback: manual`          those of the answer
 *     has `failover`, and the union is of a hold    those of the answer if one works and is not held, or else the first such address
 *     works somewhere, and the union applies        all that work for this overwatch or for a present peer
 *     otherwise                                     those of the answer
 *     then, if another address works                without the held ones
 *
 * The union has all working addresses, and not only the selected ones, so a link that comes and goes does not change it.
 */
import { answerOf, hasHealthyServer } from '../../../projections/answers/answers.ts';
import { type Candidate, isLeaving } from '../../../projections/answers/candidate-tiers.ts';
import { primaryStatusOf } from '../../../projections/answers/primary-status.ts';
import { isRequestedOut } from '../../../projections/decision/condition.ts';
import { ranks } from '../../../projections/decision/ranks.ts';
import type { KeptViews } from '../../../projections/kept-views.ts';
import type { State } from '../../../projections/state.ts';
import type { AddressChoice } from '../records/desired-records.ts';
import type { FoundRecords } from '../records/record-target.ts';
import type { AddressResults, PeerNote } from './peer-note.ts';

/** No note of a peer overrules an operator or an agent. */
export const isPermitted = (candidate: Candidate): boolean =>
  !isLeaving(candidate) &&
  candidate.servers.every(({ condition }) => !isRequestedOut(condition) && !condition.isDisabled && condition.identity === 'proven');

/** The published answers have no candidates, so they are kept as a view. */
function ownResultsOf(state: State, service: string) {
  const answer = answerOf(state, service);
  const addresses = (answer?.candidates ?? []).map((candidate) => {
    const { address, family, tierRank } = candidate;
    // A peer that reports the own host as failed may be the one that is cut off from the clients.
    const passes = tierRank === ranks.healthy || tierRank === ranks.passesInside;
    return { address, family, isPermitted: isPermitted(candidate), works: isPermitted(candidate) && passes };
  });
  return { addresses, isHealthy: answer !== undefined && hasHealthyServer(answer) };
}

/** The content of the own note, by address. */
export function addressResults(views: KeptViews): ReadonlyMap<string, AddressResults> {
  const results = new Map<string, { working: string[]; others: string[] }>();
  for (const service of views.state.configuration?.domains.keys() ?? [])
    for (const { address, works } of views.of(ownResultsOf, service).addresses) {
      const { working, others } = results.getOrInsertComputed(address, () => ({ working: [], others: [] }));
      (works ? working : others).push(service);
    }
  return results;
}

export interface Sharing {
  readonly hasUnion: boolean;
  /** Whether the union only results from a host that was off the network. That host does not know yet which addresses work. */
  readonly isUnionOfHold: boolean;
  readonly notes: readonly PeerNote[];
  /** The addresses that this overwatch holds. */
  readonly held: readonly string[];
}

/** Undefined: no overwatch holds an address. */
export function heldAddresses({ notes, held }: Pick<Sharing, 'notes' | 'held'>): ((address: string) => boolean) | undefined {
  if (held.length === 0 && !notes.some(({ hasHeld }) => hasHeld)) return undefined;
  return (address) => held.includes(address) || notes.some((note) => note.holds(address));
}

/** Implements the table above. Undefined: all names have the addresses of their answers. */
export function sharedAddresses(views: KeptViews, { hasUnion, isUnionOfHold, notes, held }: Sharing): AddressChoice | undefined {
  const isHeld = heldAddresses({ notes, held });
  if (!hasUnion && isHeld === undefined) return undefined;
  const { frozenServices, configuration } = views.state;
  const isFree = (address: string): boolean => isHeld?.(address) !== true;
  return (answer, family, answered) => {
    const service = answer.fromWildcard ?? answer.service;
    if (answer.isIncomplete || frozenServices.has(service) || configuration?.domains.get(service)?.failback === 'manual') return answered;
    const { addresses, isHealthy } = views.of(ownResultsOf, service);
    const anywhere = addresses.filter(
      ({ address, isPermitted, works }) => works || (hasUnion && isPermitted && notes.some((note) => note.works(service, address))),
    );
    const working = anywhere.flatMap((each) => (each.family === family ? each.address : []));
    const free = working.filter(isFree);
    const [spare] = free;
    // Otherwise a further standby would come and go with the link of the held host.
    if (isUnionOfHold && spare !== undefined && answer.algorithm === 'failover')
      return answered.some((address) => free.includes(address)) ? answered.filter(isFree) : [spare];
    // A healthy answer may have further addresses, such as the canary of a shift.
    const selected = hasUnion && anywhere.length > 0 ? [...working, ...(isHealthy ? answered : [])] : answered;
    if (spare === undefined || selected.length === 0) return selected;
    return selected.some(isFree) ? selected.filter(isFree) : [spare];
  };
}

/**
 * No overwatch writes during a short silence, so a failover of that time has moved no client. With `failback: delay`, clients stay at
 * the published servers if those work again. Otherwise clients would leave now, and return after the delay.
 */
export function unmovedAddresses(state: State, found: Pick<FoundRecords, 'sets'> | undefined): AddressChoice {
  return ({ service: name, fromWildcard: service = name }, family, answered) => {
    if (state.configuration?.domains.get(service)?.failback !== 'delay' || state.shifts.has(service)) return answered;
    const status = primaryStatusOf(state, service);
    if (status?.failbackAt === undefined || status.chosen !== undefined) return answered;
    const published = found?.sets.find((set) => set.name === name && set.type === family)?.values ?? [];
    const working = (answerOf(state, service)?.candidates ?? []).filter((each) => isPermitted(each) && each.tierRank === ranks.healthy);
    const standby = working.findIndex(({ address }) => answered.includes(address));
    const earlier = working.slice(0, Math.max(0, standby)).map(({ address }) => address);
    return published.length > 0 && published.every((address) => earlier.includes(address)) ? published : answered;
  };
}
