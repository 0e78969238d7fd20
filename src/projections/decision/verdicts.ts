/**
 * Decides which outliers of a pool are ejected, and which servers are kept although they fail in part. A pool has the addresses of one
 * family that the same clients may receive. The first row that applies decides about an outlier, and the worst outlier comes first:
 *
 *     the outlier                                                        it
 *     belongs to a name with `failback: manual`                          stays: `manual-failback`
 *     is spared                                                          stays: `spared`
 *     has no sibling that is better                                      stays: `nothing-better`
 *     works, while an outage of each better sibling begins               stays: `nothing-better`
 *     has real errors, which its clients would also get over IPv4        stays: `nothing-better`
 *     is out anyway by its condition                                     is ejected
 *     would take more than half of the weight out, and is not 1 of 2     stays: `half-of-weight`
 *     would leave less than the stated `capacity` needs                  stays: `capacity`
 *     any other                                                          is ejected
 *
 * A slow server may only carry the load of failed siblings, so their weight counts as taken out too. Where the clients of a server go
 * to the rest of its region, and that rest is ill too, the outliers of the region leave together or stay.
 *
 * A removal helps only if its clients get a better server. Otherwise the cause is common, such as overload, and each removal makes it worse:
 *
 *     a server that responds                     its siblings                                          it
 *     is spared                                  any                                                   is kept
 *     is troubled                                all that respond are troubled, none clearly better    is kept
 *     sheds weight by the signals of its agent   all shed or are troubled, or more than half sheds     is kept
 *
 * With `failover`, a kept server would get all clients instead of its share. So it is kept only beside a working server of its own group, or
 * if no server works.
 */
import type { Outlier, StayReason, ViewVerdicts } from '../../events/health/outliers.ts';
import { totalWeight } from '../routing/available-regions.ts';
import { harmBeside, harmShare, isClearlyWorse } from './evidence.ts';
import { areAllAsBad, isTroubled, type Member, responds } from './members.ts';

export interface Pool {
  readonly members: readonly Member[];
  readonly held: ReadonlyMap<string, Outlier>;
  readonly spared: ReadonlySet<string>;
  /** The outliers that the last comparison has ejected. */
  readonly wasEjected?: ReadonlySet<string>;
  readonly hasManualPrimary: boolean;
  /** Whether the clients of a server that leaves go to the other servers of its region. */
  readonly isRegional: boolean;
  /** Only for IPv6: the regions whose clients fall back to an IPv4 address with real errors if they get no IPv6 address there. */
  readonly failingOverIpv4?: ReadonlySet<string>;
  /** With `failover`: the servers that are answered together have the same key. Undefined for other algorithms. */
  readonly groupOf: ((member: Member) => string) | undefined;
  /** Whether the stated capacities allow that these members leave. */
  hasCapacityWithout(leaving: readonly Member[]): boolean;
}

export interface Verdicts extends Omit<ViewVerdicts, 'allowed'> {
  /** The members that have a common cause; empty: some are well. */
  readonly common: readonly Member[];
}

export function verdictsOf(pool: Pool): Verdicts {
  const responding = respondingOf(pool.members);
  const { ejected, staying } = ejectionsOf(pool, responding);
  const used = responding.filter(({ address }) => !ejected.has(address));
  const common = new Set([...equallyTroubled(responding), ...sheddingTogether(used)]);
  const isKept = (member: Member): boolean => common.has(member) || pool.spared.has(member.address);
  const kept = pool.hasManualPrimary ? [] : besideWorking(used.filter(isKept), used, pool).map(({ address }) => address);
  return { ejected: [...ejected], staying, kept, common: [...common] };
}

/**
 * Returns the members that still respond. A firewall fails all checks at once, but a server that had an earlier failure then looks as if it
 * failed only in part, and would be kept with the clients of all others. So if all responding members fail, they count only if one of
 * them has succeeded since the last of the other siblings began to fail.
 */
function respondingOf(members: readonly Member[]): readonly Member[] {
  const responding = members.filter(responds);
  // A sibling that has lately responded late is probably overloaded. Its timeouts are no sign of a firewall, unless it is dead.
  const lost = members.filter((member) => !responds(member) && (member.evidence.isDead || member.evidence.slow === 0));
  const lostAt = lost.reduce((last, { evidence }) => Math.max(last, evidence.failingSince), 0);
  const isSilent = ({ isWorking, evidence }: Member): boolean => !isWorking && evidence.failingSince > 0 && evidence.lastServedAt < lostAt;
  return responding.every(isSilent) ? [] : responding;
}

function besideWorking(kept: readonly Member[], used: readonly Member[], { groupOf }: Pool): readonly Member[] {
  if (groupOf === undefined) return kept;
  const working = new Set(used.filter(({ isWorking }) => isWorking).map(groupOf));
  return working.size === 0 ? kept : kept.filter((member) => working.has(groupOf(member)));
}

/** Implements the first table. */
function ejectionsOf(pool: Pool, responding: readonly Member[]): Pick<ViewVerdicts, 'staying'> & { readonly ejected: ReadonlySet<string> } {
  const others = responding.filter(({ address }) => !pool.held.has(address));
  const working = pool.members.filter(({ isWorking }) => isWorking);
  const notWorking = pool.members.filter(({ isWorking }) => !isWorking);
  const ejected = new Set<string>();
  const staying: ViewVerdicts['staying'] = [];
  const leaving: Member[] = [];

  function reasonToStay(group: readonly Member[], worst: Member): StayReason | undefined {
    if (pool.hasManualPrimary) return 'manual-failback';
    if (group.some(({ address }) => pool.spared.has(address))) return 'spared';
    if (others.length === 0 || (responds(worst) && areAllAsBad(others, worst.evidence))) return 'nothing-better';
    if (others.every(beginsOutage) && group.every((each) => works(each, pool))) return 'nothing-better';
    const leavesOnlyIpv4 = pool.failingOverIpv4?.has(worst.region) && !others.some(({ region }) => region === worst.region);
    if (leavesOnlyIpv4 && group.every(({ address }) => pool.held.get(address)?.requests !== undefined)) return 'nothing-better';
    const moved = group.filter(({ isWorking }) => isWorking);
    if (moved.length === 0) return undefined;
    const all = [...leaving, ...moved];
    const failed = worst.evidence.isSlow && !pool.isRegional ? notWorking : [];
    if (!isWithinHalf([...all, ...failed], [...working, ...failed])) return 'half-of-weight';
    return pool.hasCapacityWithout(all) ? undefined : 'capacity';
  }

  for (const group of outlierGroupsOf(pool, others)) {
    const reason = reasonToStay(group, group[0] as Member);
    for (const member of group) {
      if (reason !== undefined && (member.isWorking || !isLimit(reason))) staying.push({ address: member.address, reason });
      else ejected.add(member.address);
      if (reason === undefined && member.isWorking) leaving.push(member);
    }
  }
  return { ejected, staying };
}

/** A server that is overloaded or loses packets fails again and again, and the answers must not follow each of its results. */
const beginsOutage = ({ evidence }: Member): boolean => evidence.failingSince > 0 && !evidence.isErratic;

/** Whether an outlier has had only outages, and is in none. Its checks show neither real errors nor what a peer has seen. */
function works({ address, isWorking, evidence }: Member, { held }: Pool): boolean {
  const { requests, peer } = held.get(address) as Outlier;
  return isWorking && evidence.failingSince === 0 && !evidence.isErratic && requests === undefined && peer === undefined;
}

const isLimit = (reason: StayReason): boolean => reason === 'half-of-weight' || reason === 'capacity';

/** The real errors of a server vary by chance, so another one takes its place only if that fails so much more of its requests. */
const keepsTurn = 0.3;

/** The outliers that leave together, the worst first. */
function outlierGroupsOf({ members, held, isRegional, wasEjected }: Pool, others: readonly Member[]): readonly (readonly Member[])[] {
  // An overloaded server recovers while it is out, so its present results would bring it back in turn.
  const badShareOf = ({ address }: Member): number => {
    const { own, requests } = held.get(address) as Outlier;
    return (own.failed + own.slow) / own.checks + (requests !== undefined && wasEjected?.has(address) ? keepsTurn : 0);
  };
  const outliers = members.filter(({ address }) => held.has(address)).sort((a, b) => badShareOf(b) - badShareOf(a));
  const withOthers = new Set(others.map(({ region }) => region));
  return [
    ...Map.groupBy(outliers, ({ address, region }) => (isRegional && !withOthers.has(region) ? `region ${region}` : address)).values(),
  ];
}

function isWithinHalf(part: readonly Member[], all: readonly Member[]): boolean {
  return 2 * totalWeight(part) <= totalWeight(all) || (part.length === 1 && all.length === 2);
}

/** The second row of the second table. One server alone is no pool, so the timeouts of its agent stand. */
function equallyTroubled(responding: readonly Member[]): readonly Member[] {
  const [first] = responding;
  if (first === undefined || !responding.every(isTroubled) || (responding.length === 1 && first.isLateForAgent)) return [];
  const best = responding.reduce((one, other) => (harmShare(other.evidence) < harmShare(one.evidence) ? other : one));
  return responding.filter(({ evidence }) => !isClearlyWorse(evidence, harmBeside(evidence, best.evidence)));
}

/** The third row. */
function sheddingTogether(used: readonly Member[]): readonly Member[] {
  const shedding = used.filter(({ isShedding }) => isShedding);
  const hasWell = used.some((member) => !member.isShedding && !isTroubled(member));
  return hasWell && isWithinHalf(shedding, used) ? [] : shedding;
}
