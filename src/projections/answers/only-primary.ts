/**
 * Keeps standbys out of the answers of a name with `failback: manual`. Otherwise clients could write to a standby, and later move back to
 * the primary without any command. DNS returns a standby only after the standby has become the primary (`primary.ts`). The usual tiers
 * (`fallback.ts`) decide only while the primary is healthy or taken out:
 *
 *     the primary                     a standby                   `when_all_unhealthy`   answered
 *     was deleted, and is awaited     is not taken out            any                    its cluster, or nothing: `deleted-primary.ts`
 *     is healthy, drained or down     any                         any                    by the tiers
 *     is not healthy                  waits for its takeover      any                    the primary
 *     is stale, unknown or unready    is not healthy              any                    the primary
 *     is unhealthy                    is not healthy              last_healthy, all      the primary, if the tiers answer at all
 *     is unhealthy                    is not healthy              servfail, nodata       nothing
 *     is none of the servers (yet)    waits for its takeover      any                    an earlier server that is not checked yet, or
 * nothing
 *     is none of the servers (yet)    is not healthy              any                    by the tiers
 *
 * With `failover_between: regions`, "the primary" means the whole region of the primary, and the tiers decide within that region.
 * DNS never returns an unconfirmed container, nor a server that an agent added and that has not passed a check yet. DNS also omits an
 * unhealthy primary while the primary of the other address family is healthy, unless a takeover is pending in the unhealthy family.
 */

import { isUnconfirmed } from '../agents/container-servers.ts';
import { fallbackPolicyOf } from '../configuration/configuration.ts';
import type { PrimaryPlace, State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import { isAwaited, type PrimaryMemory } from './absent-primary.ts';
import { type Family, families, familyOf, otherFamily } from './address-family.ts';
import { type Candidate, failoverMemoryOf, type ServiceContext } from './candidate-tiers.ts';
import { awaitedPrimaryOf, isAtPlace } from './deleted-primary.ts';
import { ranks } from './fallback.ts';
import type { FamilyGroup } from './family-groups.ts';
import { isTakenOut, isUnchecked, isUsable } from './primary-choice.ts';

type Groups = readonly FamilyGroup<Candidate>[];

/** Implements the table above, for the groups of one view. */
export function withOnlyPrimary(context: ServiceContext, groups: Groups, allowed: readonly string[] | undefined): Groups {
  const { state, domain } = context;
  const memory = hasOnePrimary(domain) ? failoverMemoryOf(state, domain.name, allowed) : undefined;
  if (memory === undefined) return groups;
  const awaited = awaitedPrimaryOf(state, domain.name, allowed);
  const primaries = groups.flatMap(({ candidates }) => candidates.filter(({ address, family }) => address === memory.primary[family]));
  if (awaited === undefined && primaries.every(isUsable) && families.every((family) => memory.takeoverSince[family] === null))
    return groups;
  const working = new Set(primaries.filter(isUsable).map(({ family }) => family));
  return groups.map((group) => {
    const answered =
      (awaited && answeredWhileAwaiting(context, group.candidates, memory, awaited)) ??
      answeredOf(context, group.candidates, memory, working);
    return answered === undefined ? group : { ...group, candidates: group.candidates.map((each) => marked(each, answered.has(each))) };
  });
}

/** Undefined: the other rows apply. A standby that is taken out never takes over, so it remains the fallback. */
function answeredWhileAwaiting(
  { domain }: ServiceContext,
  candidates: readonly Candidate[],
  { takeoverSince }: PrimaryMemory,
  place: PrimaryPlace,
): ReadonlySet<Candidate> | undefined {
  const family = familyOf(place.address);
  if (takeoverSince[family] === null && candidates.some((each) => each.answers && isTakenOut(each))) return undefined;
  if (!candidates.some((each) => each.family === family) && candidates.some(isUsable) && takeoverSince[family] === null) return undefined;
  const own = candidates.filter((each) => each.tier !== undefined && isAtPlace(each, place, domain));
  const best = own.reduce((least, { tierRank }) => Math.min(least, tierRank), Number.POSITIVE_INFINITY);
  return new Set(own.filter(({ tierRank }) => tierRank === best));
}

/** Undefined: the tiers decide. `working`: the families whose primary is healthy. */
function answeredOf(
  { state, active, domain }: ServiceContext,
  candidates: readonly Candidate[],
  { primary, takeoverSince }: PrimaryMemory,
  working: ReadonlySet<Family>,
): ReadonlySet<Candidate> | undefined {
  const isWaiting = candidates.some(({ family }) => takeoverSince[family] !== null);
  const isPrimary = ({ address, family }: Candidate) => address === primary[family];
  const leader = candidates.find(isPrimary) ?? (isWaiting ? awaitedAmong(state, candidates) : undefined);
  if (leader === undefined) return isWaiting ? new Set() : undefined;
  const isInRegion = ({ regions }: Candidate) => regions.some((region) => leader.regions.includes(region));
  const inRegion = candidates.filter(isInRegion);
  const placeOf = (family: Family) => {
    const own = inRegion.filter((each) => each.family === family);
    const named = domain.failover_between === 'regions' ? [] : own.filter((each) => each === leader || isPrimary(each));
    return (named.length > 0 ? named : own).filter((each) => !isOut(each));
  };
  if (placeOf(leader.family).length === 0) return undefined;
  const returnsUnhealthy = ['last_healthy', 'all'].includes(fallbackPolicyOf(active.configuration, domain));
  const isNeeded = isWaiting || (returnsUnhealthy && candidates.some(({ answers }) => answers));
  const answeredIn = (family: Family): readonly Candidate[] => {
    const place = placeOf(family);
    const answering = inRegion.filter((each) => each.family === family && each.answers);
    const ofPrimary = domain.failover_between === 'regions' ? answering : place;
    if (place.length === 0 || ofPrimary.some(({ answers }) => answers)) return answering;
    // Clients have a working primary in the other family.
    if (takeoverSince[family] === null && working.has(otherFamily(family))) return place.filter(({ tier }) => tier === 'unknown');
    const best = place.reduce((least, { tierRank }) => Math.min(least, tierRank), Number.POSITIVE_INFINITY);
    if (best < ranks.none) return place.filter(({ tierRank }) => tierRank === best);
    return isNeeded ? place.filter((each) => isPrimary(each) && isProven(state, each)) : [];
  };
  const answered = families.flatMap(answeredIn);
  // Clients of a healthy primary may still overflow into other regions.
  return new Set(isUsable(leader) ? [...answered, ...candidates.filter((each) => each.answers && !isInRegion(each))] : answered);
}

/** At a first start: the server that the first healthy one waits for. */
function awaitedAmong(state: State, candidates: readonly Candidate[]): Candidate | undefined {
  const first = candidates.find((each) => isUsable(each) || isAwaited(state, each, candidates));
  return first !== undefined && isUnchecked(first) ? first : undefined;
}

/** Whether something other than a failure keeps it out of the answers. */
function isOut({ servers }: Candidate): boolean {
  return servers.some(({ server, effectiveStatus: { status, decidedBy, unready } }) => {
    if (status === 'unhealthy') return decidedBy !== 'validation' && decidedBy !== 'agent-claim';
    return (status === 'draining' && !unready) || server.weight === 0;
  });
}

function isProven(state: State, { servers }: Candidate): boolean {
  return servers.every(({ server, awaitsFirstCheck }) => !awaitsFirstCheck && !isUnconfirmed(state, server));
}

function marked(candidate: Candidate, answers: boolean): Candidate {
  if (candidate.answers === answers) return candidate;
  const tier = answers && candidate.tier === undefined ? { tier: 'unhealthy' as const, tierRank: ranks.failed } : {};
  return { ...candidate, ...tier, answers, isDecidedByPrimary: true };
}
