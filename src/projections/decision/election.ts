/**
 * Selects the primary among the servers of a name. The result depends on observations and not on which check ended first, so overwatches
 * with the same observations agree.
 */
import { earliest } from '../deadlines.ts';
import {
  arrivalMs,
  type ByFamily,
  type Contender,
  type Contest,
  eligibleIn,
  inRegionOrder,
  isAwaited,
  isTakenOut,
  isUnchecked,
  isUsable,
  leadersOfRegions,
  ofFamily,
  type Primary,
  type PrimaryMemory,
  primaryAt,
  sharesRegion,
} from './contest.ts';
import { takesOverAtOnce } from './takeover.ts';

/** The primaries of both families are in one region. The leading addresses compete for it, and the other family follows the winner. */
export function elect(before: PrimaryMemory, contest: Contest): ByFamily<Primary> {
  const { contenders, families } = contest;
  const remembered = families.flatMap((family) => contenders.find(({ address }) => address === before.primary[family]) ?? []);
  const leaders = leadersIn(contest, remembered[0]);
  const primary = remembered.find((each) => leaders.includes(each)) ?? leaders.find((each) => sharesRegion(each, remembered[0]));
  const leading = electOne(primary, before.takeoverSince[(primary ?? leaders[0])?.family ?? 'A'], { ...contest, contenders: leaders });
  const winner = leaders.find(({ address }) => address === leading.address);
  const other = (winner ?? leaders[0])?.family === 'AAAA' ? 'A' : 'AAAA';
  const followers = ofFamily(contenders, other).filter((each) => sharesRegion(each, winner));
  const follower = remembered.find((each) => followers.includes(each));
  const following = electOne(follower, before.takeoverSince[other], { ...contest, contenders: followers });
  if (other === 'AAAA') return { A: leading, AAAA: following };
  return { A: leading.address === before.primary.AAAA ? withAbsentIpv4(following, before, contest) : following, AAAA: leading };
}

/** IPv4 leads, as in `routing/available-regions.ts`. IPv6 competes for a region without IPv4, and while IPv4 is out everywhere. */
function leadersIn({ contenders, regions }: Contest, primary: Contender | undefined): readonly Contender[] {
  const usual = leadersOfRegions(contenders);
  if (usual.some(isUsable) || !contenders.some(isUsable)) return inRegionOrder(usual, regions);
  const ipv6 = ofFamily(contenders, 'AAAA');
  // A primary whose region has no IPv6 still competes, or the first IPv6 address would replace it without a wait.
  if (primary !== undefined) return ipv6.some((each) => sharesRegion(each, primary)) ? ipv6 : [primary, ...ipv6];
  // The first primary waits for IPv4 addresses without a check, or the check of IPv6 that ends first would select the region.
  const unchecked = ofFamily(contenders, 'A').filter(isUnchecked);
  return unchecked.length === 0 ? ipv6 : inRegionOrder([...ipv6, ...unchecked], regions);
}

/** An IPv4 primary that was removed as stale may return while IPv6 keeps its region. */
function withAbsentIpv4(elected: Primary, before: PrimaryMemory, contest: Contest): Primary {
  const earlier = primaryAt(before.primary.A, contest);
  const isKept = earlier.kind === 'absent' && contest.failback === 'manual';
  if (!isKept || elected.address !== null) return elected;
  return elected.kind === 'waiting' ? { ...elected, address: earlier.address } : earlier;
}

/**
 *     primary                                        first healthy server   new primary
 *     healthy                                        any                    by `failback`, see below
 *     any, with `failover_between: regions`          its region has one     that one, so that no client moves; then by `failback`
 *     any                                            none                   unchanged
 *     none yet, an earlier server has no address     any                    none yet; with `manual`, after the wait the first healthy server
 *     its region or an earlier one lacks checks      any                    the first healthy server, after the wait
 *     none yet, and no earlier server is awaited     any                    the first healthy server
 *     unchecked, with weight 0                       any                    the first healthy server
 *     not healthy, or that earlier server            any                    the first healthy server, at once or after a wait: `takeover.ts`
 */
function electOne(primary: Contender | undefined, waitsSince: number | null, contest: Contest): Primary {
  const { contenders, now } = contest;
  const healthy = eligibleIn(contest);
  if (primary !== undefined && healthy.includes(primary)) return failBack(primary, healthy, contest);
  const inRegion = contest.isBetweenRegions ? healthy.find((each) => sharesRegion(each, primary)) : undefined;
  if (inRegion !== undefined) return failBack(inRegion, healthy, contest);
  const [first] = healthy;
  const address = primary?.address ?? null;
  if (first === undefined) return primaryAt(address, contest);
  const awaitsAddress = primary === undefined && first.followsUnresolved;
  if (awaitsAddress && contest.failback !== 'manual') return primaryAt(null, contest);
  const earlier = contenders.slice(0, contenders.indexOf(first));
  const expected = primary ?? earlier.find((each) => isAwaited(each, healthy));
  const isDisabled = primary !== undefined && isUnchecked(primary) && isTakenOut(primary);
  const isAtOnce = expected === undefined ? !awaitsAddress : isDisabled || takesOverAtOnce(first.proof, expected.failure);
  if (isAtOnce && !awaitsRegion(primary, earlier)) return primaryAt(first.address, contest);
  const since = waitsSince ?? now;
  const dueAt = since + (expected ?? first).waitMs;
  if (dueAt > now) return { kind: 'waiting', address, since, dueAt };
  if (primary?.failure.awaitsVotes) return { kind: 'waiting', address, since, dueAt: null };
  return primaryAt(first.address, contest);
}

function awaitsRegion(primary: Contender | undefined, earlier: readonly Contender[]): boolean {
  return primary === undefined ? earlier.some((each) => each.mayReachShare) : primary.tier === 'healthy' && primary.mayReachShare;
}

/**
 * Selects between a healthy primary and the healthy servers before it in order.
 *
 *     before it              failback  new primary
 *     none                   any       unchanged
 *     some                   manual    unchanged, until it fails, drains or is overridden
 *     some, long enough      delay     the first of those
 *     some, not long enough  delay     unchanged; due when the earliest of them is
 *
 * The delay is for servers that recover, so one that has registered itself together with the primary need not wait. A freeze stops the
 * delays that were running.
 */
export function failBack(primary: Contender, healthy: readonly Contender[], { failback, frozenAt, now }: Contest): Primary {
  if (failback === 'manual') return { kind: 'serving', address: primary.address, dueAt: null };
  const dueAtOf = ({ since }: Contender): number => since + failback;
  const isPaused = (each: Contender): boolean => frozenAt !== undefined && each.since <= frozenAt && dueAtOf(each) > frozenAt;
  const hasArrivedTogether = ({ isSelfRegistered, since }: Contender): boolean =>
    isSelfRegistered && Math.abs(since - primary.registeredAt) <= arrivalMs;
  const better = healthy.slice(0, healthy.indexOf(primary)).filter((each) => !isPaused(each));
  const due = better.find((each) => dueAtOf(each) <= now || hasArrivedTogether(each));
  const waiting = due === undefined ? better : better.slice(0, better.indexOf(due));
  return { kind: 'serving', address: (due ?? primary).address, dueAt: earliest(waiting.map(dueAtOf)) };
}
