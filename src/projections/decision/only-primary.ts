/**
 * Keeps standbys out of the answers of a name with `failback: manual`. Otherwise clients could write to a standby, and later move back to
 * the primary without any command. DNS returns a standby only after the standby has become the primary (`primary.ts`). The usual tiers
 * (`ranks.ts`) decide only while the primary is healthy or taken out:
 *
 *     the primary                     a standby                   `when_all_unhealthy`   answered
 *     was deleted, and is awaited     is not taken out            any                    the servers in its place, or nothing
 *     is healthy, drained or down     any                         any                    by the tiers
 *     is not healthy                  waits for its takeover      any                    the primary
 *     is stale, unknown or unready    is not healthy              any                    the primary
 *     is unhealthy                    is not healthy              last_healthy, all      the primary, if the tiers answer at all
 *     is unhealthy                    is not healthy              servfail, nodata       nothing
 *     is none of the servers (yet)    waits for its takeover      any                    an earlier unchecked server, or nothing
 *     is none of the servers (yet)    is not healthy              any                    by the tiers
 *
 * With `failover_between: regions`, "the primary" means the whole region of the primary, and the tiers decide within that region.
 * An unchecked server is answered without the healthy IPv6 addresses of its region: it may fail its first check, and clients that have
 * written to those would then have to move. DNS never returns a server whose identity is not proven. DNS also omits an
 * unhealthy primary while the primary of the other address family is healthy, unless a takeover is pending in the unhealthy family.
 */
import type { Family } from '../routing/routed-service.ts';
import { isFailure, summaryOf } from './condition.ts';
import {
  type Contender,
  type Contest,
  inRegionOrder,
  isAwaited,
  isTakenOut,
  isUnchecked,
  isUsable,
  leadersOfRegions,
  ofFamily,
  type PrimaryMemory,
  sharesRegion,
} from './contest.ts';
import { ranks } from './ranks.ts';

interface Clients {
  /** The families whose primary is healthy. */
  readonly working: ReadonlySet<Family>;
  /** Whether `when_all_unhealthy` permits an unhealthy address. */
  readonly returnsUnhealthy: boolean;
}

/** Undefined: the tiers decide. */
type Answered = readonly Contender[] | undefined;

/** Implements the table above. */
export function answeredIn(contest: Contest, memory: PrimaryMemory, clients: Clients): Answered {
  return answeredWhileDeleted(contest, memory) ?? answeredOfPrimary(contest, memory, clients);
}

/** A standby that is taken out never takes over, so it remains the fallback. */
function answeredWhileDeleted({ contenders, deleted }: Contest, { takeoverSince }: PrimaryMemory): Answered {
  if (deleted === undefined) return undefined;
  const isWaiting = takeoverSince[deleted.family] !== null;
  if (!isWaiting && contenders.some((each) => each.answers && isTakenOut(each))) return undefined;
  if (!isWaiting && ofFamily(contenders, deleted.family).length === 0 && contenders.some(isUsable)) return undefined;
  return bestOf(contenders.filter(({ replacesDeleted }) => replacesDeleted));
}

function answeredOfPrimary(contest: Contest, { primary, takeoverSince }: PrimaryMemory, { working, returnsUnhealthy }: Clients): Answered {
  const { contenders, families, isBetweenRegions } = contest;
  const isWaiting = contenders.some(({ family }) => takeoverSince[family] !== null);
  const isPrimary = ({ address, family }: Contender): boolean => address === primary[family];
  const leader = contenders.find(isPrimary) ?? (isWaiting ? awaitedIn(contest) : undefined);
  if (leader === undefined) return isWaiting ? [] : undefined;
  const ofRegion = contenders.filter((each) => sharesRegion(each, leader));
  const isUncertain = !isPrimary(leader) && !ofFamily(ofRegion, leader.family).some(isUsable);
  const inRegion = isUncertain ? ofRegion.filter((each) => !isUsable(each)) : ofRegion;
  const placeOf = (family: Family): readonly Contender[] => {
    const own = ofFamily(inRegion, family);
    const named = isBetweenRegions ? [] : own.filter((each) => each === leader || isPrimary(each));
    return (named.length > 0 ? named : own).filter((each) => !isOut(each));
  };
  if (placeOf(leader.family).length === 0) return undefined;
  const isNeeded = isWaiting || (returnsUnhealthy && contenders.some(({ answers }) => answers));
  const answered = families.flatMap((family) => {
    const place = placeOf(family);
    const answering = ofFamily(inRegion, family).filter(({ answers }) => answers);
    if (place.length === 0 || (isBetweenRegions ? answering : place).some(({ answers }) => answers)) return answering;
    const hasOtherFamily = families.some((other) => other !== family && working.has(other));
    if (takeoverSince[family] === null && hasOtherFamily) return place.filter(({ tier }) => tier === 'unknown');
    const best = bestOf(place);
    if (best.length > 0 || !isNeeded) return best;
    return place.filter((each) => isPrimary(each) && each.servers.every(({ condition }) => condition.identity === 'proven'));
  });
  // Clients of a healthy primary may still overflow into other regions.
  const others = contenders.filter((each) => each.answers && !sharesRegion(each, leader) && !isUnchecked(each));
  return isUsable(leader) ? [...answered, ...others] : answered;
}

/** Empty: none has a rank. */
function bestOf(contenders: readonly Contender[]): readonly Contender[] {
  const best = contenders.reduce((least: number, { tierRank }) => Math.min(least, tierRank), ranks.failed);
  return contenders.filter(({ tierRank }) => tierRank === best);
}

/** At a first start: the server that the first healthy one waits for. */
function awaitedIn({ contenders, regions }: Contest): Contender | undefined {
  const ordered = inRegionOrder(leadersOfRegions(contenders), regions);
  const first = ordered.find((each) => isUsable(each) || isAwaited(each, contenders));
  return first !== undefined && isUnchecked(first) ? first : undefined;
}

/** Whether something other than a failure keeps the address out of the answers. */
function isOut({ servers }: Contender): boolean {
  return servers.some(({ condition }) => {
    const summary = summaryOf(condition);
    return ['down', 'drained', 'conflicting'].includes(summary) || (condition.isDisabled && !isFailure(summary));
  });
}
