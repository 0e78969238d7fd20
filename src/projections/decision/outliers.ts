/**
 * Finds the outliers of a name, and decides how long each is held. `verdicts.ts` decides what that means for the answers.
 *
 *     the address   and                                                              then
 *     is not held   it is spared and slow                                            nothing: the load may be the cause
 *     is not held   it has a pattern, and is clearly worse than the better half      its hold begins
 *     is not held   its clients get errors, and a sibling is better for them         its hold begins (`request-errors.ts`)
 *     is held       it has become slow since, although it has no clients             its hold goes on: the removal caused nothing
 *     is held       all others are troubled, and are at least half as bad            its hold ends; if they are slow or it has
 *                                                                                    relapsed, it is spared
 *     is held       another has become slow soon afterwards, and is twice as bad     its hold ends, and it is spared
 *     is held       it has passed all checks for the length of its hold              its hold ends
 *
 * The comparison is with the better half of the others, so a bad release on most servers does not hide itself. If the others become ill
 * after an outlier has left, they probably lack its capacity. So a spared address is not ejected again for a while. After an
 * overload or such a return, the servers recover at different times, so the slow ones are spared too.
 */
import type { FormerOutlier, Outlier } from '../../events/health/outliers.ts';
import { totalWeight } from '../routing/available-regions.ts';
import { type Evidence, failsMostly, harmBeside, harmShare, isClearlyWorse, resultsMs } from './evidence.ts';
import { isBetterForClients, isIdle, type RequestEvidence, withErrors } from './request-errors.ts';

/** An address that clients may receive unless it fails. All members of a pool have one address family. */
export interface Member {
  readonly address: string;
  readonly region: string;
  /** Before any reduction by signals. */
  readonly weight: number;
  /** Whether all its ports are healthy. */
  readonly isWorking: boolean;
  /** False if a failure stands whatever the siblings do, such as an explicit one of its agent. */
  readonly mayBeKept: boolean;
  /** Whether a check of its agent times out. */
  readonly isLateForAgent: boolean;
  /** Whether the signals of its agent reduce its weight. */
  readonly isShedding: boolean;
  /** Of its worst port. */
  readonly evidence: Evidence;
  /** Also known for failures that the evidence omits; 0: none. */
  readonly lastFailedAt: number;
  /** Set while a server of the name has real errors, if this one has an access log. */
  readonly requests?: RequestEvidence;
}

export interface Holds {
  readonly outliers: readonly Outlier[];
  readonly former: readonly FormerOutlier[];
}

/** By the number of relapses. */
const holdMinutes = [3, 6, 12, 24];
const holdMinutesMax = 30;
const sparedMs = 600_000;
/** A hold that begins so soon after the last one is a relapse. */
export const relapseMs = 1_800_000;

function holdMsOf(relapses: number): number {
  return 60_000 * (holdMinutes[relapses] ?? holdMinutesMax);
}

export function isTroubled({ evidence, isLateForAgent }: Member): boolean {
  return evidence.isTroubled || isLateForAgent;
}

/** Whether the member serves at least some requests. A server in a single outage is not troubled, so it is left to the thresholds. */
export function responds(member: Member): boolean {
  return !member.evidence.isDead && (member.isWorking || (member.mayBeKept && isTroubled(member)));
}

/** Whether none of these members is a better choice than a server with this evidence. */
export function areAllAsBad(others: readonly Member[], own: Evidence): boolean {
  if (!others.every(isTroubled)) return false;
  // Their good results from before a removal must not delay its end.
  const slowShare = others.reduce((sum, { evidence }) => sum + evidence.slowShareNow, 0) / others.length;
  return 2 * Math.max(harmShare(harmBeside(own, pooled(others))), failsMostly(own) ? 0 : slowShare) >= harmShare(own);
}

/** `isRecovering`: whether the name was overloaded a short time ago. */
export function sparedOf({ former }: Holds, members: readonly Member[], isRecovering: boolean, now: number): ReadonlySet<string> {
  const undone = former.filter(({ sparedUntil }) => sparedUntil > now);
  const sparesSlow = isRecovering || undone.some(({ sparedUntil }) => sparedUntil - sparedMs + resultsMs > now);
  const slow = members.filter(({ evidence }) => sparesSlow && evidence.isSlow);
  return new Set([...undone, ...slow].map(({ address }) => address));
}

/** Implements the table above. `before`: of these members, and of addresses that are out of use at present. */
export function nextHolds(before: Holds, members: readonly Member[], isRecovering: boolean, now: number): Holds {
  const byAddress = new Map(members.map((member) => [member.address, member]));
  const held = new Set(before.outliers.map(({ address }) => address));
  const others = members.filter((member) => responds(member) && !held.has(member.address));
  const othersForClients = others.map(asForClients);
  const substitutes = substitutesAmong(others, members);
  const substitutesForClients = substitutes.map(asForClients);
  const former = new Map(before.former.filter(({ endedAt }) => endedAt > now - relapseMs).map((each) => [each.address, each]));
  const outliers: Outlier[] = [];
  const betterHalf = betterHalfOf(othersForClients);
  for (const outlier of before.outliers) {
    const { address, relapses } = outlier;
    const member = byAddress.get(address);
    const until = Math.max(outlier.until, (member === undefined ? 0 : cleanSinceOf(member)) + holdMsOf(relapses));
    const siblings = outlier.requests === undefined ? othersForClients : substitutesForClients;
    const isUndone = member !== undefined && responds(member) && hasHarmed(outlier, asHeld(member, outlier), siblings);
    const isRelapse = relapses > 0 && outlier.requests === undefined;
    const isSpared = isUndone && (isRelapse || others.some(({ evidence }) => evidence.isSlow));
    const sparedUntil = isSpared ? now + sparedMs : (former.get(address)?.sparedUntil ?? 0);
    if (isUndone || until <= now) former.set(address, { address, endedAt: now, relapses, sparedUntil });
    else if (member === undefined || until === outlier.until) outliers.push(outlier);
    else if (outlier.requests !== undefined) outliers.push({ ...outlier, ...errorFindingOf(member, substitutes), until });
    else outliers.push({ ...outlier, ...findingOf(member, betterHalf), until });
  }
  const spared = sparedOf({ outliers, former: [...former.values()] }, members, isRecovering, now);
  for (const member of members) {
    const earlier = former.get(member.address);
    if (held.has(member.address)) continue;
    // The results that led to the last hold prove no relapse.
    const isNew = (at = 0): boolean => at > (earlier?.endedAt ?? 0);
    const checksCount = isNew(member.evidence.lastBadAt) && !(spared.has(member.address) && member.evidence.isSlow);
    const ofErrors = isNew(member.requests?.failedAt) ? errorFindingOf(member, substitutes) : undefined;
    const finding = ofErrors ?? (checksCount ? findingOf(member, betterHalf) : undefined);
    const relapses = earlier === undefined ? 0 : earlier.relapses + 1;
    if (finding !== undefined)
      outliers.push({ address: member.address, since: now, until: now + holdMsOf(relapses), relapses, ...finding });
  }
  return { outliers, former: [...former.values()] };
}

const asForClients = (member: Member): Member => withErrors(member, member.requests?.worst);

/**
 * The siblings with which a server with real errors is compared. If most of the weight has such errors, the ceiling keeps the clients away
 * from an idle sibling, and the failing servers would only take turns.
 */
function substitutesAmong(others: readonly Member[], members: readonly Member[]): readonly Member[] {
  const failing = members.filter(({ requests }) => requests?.worst !== undefined);
  return 2 * totalWeight(failing) > totalWeight(members) ? others.filter(({ requests }) => !isIdle(requests)) : others;
}

/** Every server has a slow response now and then, so one alone extends no hold. */
function cleanSinceOf({ evidence, lastFailedAt, requests }: Member): number {
  return Math.max(lastFailedAt, requests?.failedAt ?? 0, evidence.pattern === 'slowness' ? evidence.lastBadAt : evidence.lastLostAt);
}

/** A server without clients has no errors, so it is compared by those that it had. */
export function asHeld(member: Member, outlier: Outlier | undefined): Member {
  const { evidence } = withErrors(member, member.requests?.worst ?? outlier?.requests?.own);
  return { ...member, evidence: { ...evidence, isTroubled: member.evidence.isTroubled } };
}

/** The first three rows for a held address. Resolvers follow a removal within their TTL, so only an early slowness counts as its effect. */
function hasHarmed({ since }: Outlier, { evidence: own }: Member, others: readonly Member[]): boolean {
  if (own.slowSince > since && own.slow > 1) return false;
  const isOverloaded = ({ evidence: { pattern, slowSince, slowShareNow } }: Member): boolean =>
    pattern === 'slowness' && slowSince > since && slowSince < since + resultsMs && slowShareNow >= 2 * harmShare(own);
  return others.some(isOverloaded) || (others.length > 0 && areAllAsBad(others, own));
}

/** Of two members, the better one. */
function betterHalfOf(members: readonly Member[]): Reference {
  const best = members.toSorted((a, b) => harmShare(a.evidence) - harmShare(b.evidence)).slice(0, Math.max(1, members.length >> 1));
  const sum = pooled(best);
  const areTroubled = best.every(isTroubled);
  return { ...sum, servers: best.length, isAsBadAs: (own) => areTroubled && 2 * harmShare(harmBeside(own, sum)) >= harmShare(own) };
}

interface Reference extends ReturnType<typeof pooled> {
  readonly servers: number;
  isAsBadAs(own: Evidence): boolean;
}

type Finding = Pick<Outlier, 'pattern' | 'spanMs' | 'own' | 'others' | 'causes' | 'requests'>;

/** Undefined: the member has no pattern of real errors that may move clients, or no sibling is better. */
function errorFindingOf({ requests }: Member, others: readonly Member[]): Finding | undefined {
  if (requests?.failedAt === undefined) return undefined;
  const own = requests.counts;
  const better = others.filter((other) => !isTroubled(other) && isBetterForClients(other.requests, own));
  const sibling = better.find((other) => other.requests !== undefined) ?? better[0];
  if (sibling === undefined) return undefined;
  const ofSibling = sibling.requests?.counts;
  return {
    pattern: 'failures',
    spanMs: own.spanMs,
    own: { checks: own.requests, failed: own.errors, slow: 0 },
    others: { servers: 1, checks: ofSibling?.requests ?? 0, failed: ofSibling?.errors ?? 0, slow: 0 },
    causes: [requests.position],
    requests: { own, sibling: sibling.address, ...(ofSibling && { ofSibling }) },
  };
}

/** Undefined: the present results show no outlier. */
function findingOf({ evidence }: Member, reference: Reference): Finding | undefined {
  const { pattern, spanMs, checks, failed, slow, causes } = evidence;
  if (pattern === undefined || !isClearlyWorse(evidence, harmBeside(evidence, reference))) return undefined;
  if (reference.isAsBadAs(evidence)) return undefined;
  const others = { servers: reference.servers, checks: reference.checks, failed: reference.failed, slow: reference.slow };
  return { pattern, spanMs, own: { checks, failed, slow }, others, causes: [...causes] };
}

/** The results of these members together. */
export function pooled(members: readonly Member[]): Pick<Evidence, 'checks' | 'failed' | 'slow' | 'harm' | 'lost'> {
  const sum = { checks: 0, failed: 0, slow: 0, harm: 0, lost: 0 };
  for (const { evidence } of members) {
    sum.checks += evidence.checks;
    sum.failed += evidence.failed;
    sum.slow += evidence.slow;
    sum.harm += evidence.harm;
    sum.lost += evidence.lost;
  }
  return sum;
}
