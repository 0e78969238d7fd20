/** Law 4: with `failback: manual`, clients move only because their server fails, or because a person asked for it or was told. */
import type { Address } from './addresses.ts';
import type { Answer } from './answer-rules.ts';
import { mayBeWithheld } from './containers.ts';
import type { ExcuseOfLaw } from './exceptions.ts';
import { clientText, hasManualFailback, type SeenName, secondsText, settingOf, settlesMs, takeoverMs, type View } from './names.ts';
import { isUntried } from './polls.ts';

export interface PrimaryMemory {
  /** Where clients were sent last, and the addresses that they received. */
  last: { readonly place: string; readonly addresses: readonly string[] } | undefined;
  /** When these addresses last failed a check, or may have. */
  doubtedAt: number;
  /** The last exception that allowed clients to leave them. */
  excused: { readonly by: ExcuseOfLaw<4>; readonly at: number } | undefined;
  /** Whether the overwatch has answered the name since it lost its log. */
  hasAnswered: boolean;
}

export const newPrimaryMemory = (): PrimaryMemory => ({ last: undefined, doubtedAt: 0, excused: undefined, hasAnswered: false });

export const mayOverflow = ({ domains }: SeenName): boolean => domains.some((domain) => domain?.overflow === 'proportional');
const areInSeveralRegions = (addresses: readonly Address[]): boolean => new Set(addresses.flatMap(({ regions }) => regions)).size > 1;

export const isOverflowing = (name: SeenName, view: View): boolean =>
  mayOverflow(name) && areInSeveralRegions(leadingAddresses(name, view));

/** IPv4 leads, if the client receives it. */
export function leadingAddresses(name: SeenName, { responses: { A, AAAA } }: View): readonly Address[] {
  const texts = A.data.length > 0 ? A.data : AAAA.data;
  return name.addresses.filter(({ address }) => texts.includes(address));
}

/** The address of the primary, or its region with `failover_between: regions`. Undefined: the client receives no address. */
export function answeredPlace(name: SeenName, view: View): string | undefined {
  const isRegion = settingOf(name, ({ failover_between: between }) => between) === 'regions';
  const places = leadingAddresses(name, view).map(({ address, regions }) => (isRegion ? regions.join() : address));
  return [...new Set(places)].join(' and ') || undefined;
}

/** A primary has an address of each family, and IPv6 leads only while IPv4 is not answered. */
function isOtherFamily([one]: readonly Address[], [other]: readonly Address[]): boolean {
  return one?.family !== other?.family && one?.regions.join() === other?.regions.join();
}

/** A primary whose IPv4 is out has failed for most clients, although it is answered with IPv6. */
function withIpv4({ addresses }: SeenName, answered: readonly Address[]): readonly Address[] {
  const regions = answered.flatMap((each) => (each.family === 'AAAA' ? each.regions : []));
  const isOwnIpv4 = (each: Address): boolean => each.family === 'A' && each.regions.some((region) => regions.includes(region));
  return [...answered, ...addresses.filter((each) => each.mayBeListed && isOwnIpv4(each))];
}

function mayLoseRole(each: Address): boolean {
  const isTemporary = each.isInherited || each.balancer?.mayBeReplaced === true;
  return (each.sight !== 'works' && !each.poll?.isKept) || each.weight === 0 || each.mayBeOut || isTemporary;
}

/** While no cluster has an Ingress for the name, its primary has not failed, and no standby can take over. */
function isDeleted({ addresses }: SeenName, primaries: readonly Address[]): boolean {
  const hasNoStandby = addresses.every(({ mayBeListed, balancer }) => balancer?.isDeleted ?? !mayBeListed);
  return hasNoStandby && primaries.length > 0 && primaries.every((each) => each.balancer?.isUp && each.isReached && !each.mayBeOut);
}

/** The exception by which clients may leave these addresses now, even if they work. */
function excuseForMove(name: SeenName, primaries: readonly Address[]): ExcuseOfLaw<4> | undefined {
  const regions = primaries.flatMap((each) => each.regions);
  const unhealthy = name.addresses.filter((each) => each.mayBeListed && (each.usableMs < 0 || mayLoseRole(each)));
  const isWeakened = unhealthy.some((each) => each.regions.some((region) => regions.includes(region)));
  // Clients also make way for restricted clients of other regions, and any change may be one of the capacity.
  const mayLackRoom = (unhealthy.length > 0 && name.views.some(({ isRestricted }) => isRestricted)) || name.changedAt === name.now;
  if (mayOverflow(name) && (isWeakened || mayLackRoom || areInSeveralRegions(primaries))) return 'overflow';
  if (isWeakened && name.domains.some((domain) => (domain?.min_healthy_share ?? 0) > 0)) return 'min-healthy-share';
  const withBothFamilies = withIpv4(name, primaries);
  if (withBothFamilies.some((each) => mayBeWithheld(each))) return 'unconfirmed-container';
  return withBothFamilies.some((each) => !primaries.includes(each) && mayLoseRole(each)) ? 'ipv4-leads' : undefined;
}

/** Whether a takeover that began then may still move clients. */
export const isRecent = (name: SeenName, at: number): boolean => name.now - at <= takeoverMs(name) + settlesMs(name);
const recentExcuse = (name: SeenName, { excused }: PrimaryMemory): ExcuseOfLaw<4> | undefined =>
  excused !== undefined && isRecent(name, excused.at) ? excused.by : undefined;

/** A freeze is no reason for a move, but it may hold a failure that has ended. */
function noteReasonsToMove({ name, results }: Answer, memory: PrimaryMemory, primaries: readonly Address[]): void {
  const isAbsent = isDeleted(name, primaries);
  if (isAbsent) results.reach('Ingress of a primary returns');
  if ((!isAbsent && primaries.some(mayLoseRole)) || (name.mayBeFrozen && isRecent(name, memory.doubtedAt))) memory.doubtedAt = name.now;
  const by = (!isAbsent && excuseForMove(name, primaries)) || (name.mayBeFrozen && recentExcuse(name, memory));
  if (by) memory.excused = { by, at: name.now };
}

export function checkPrimary(answer: Answer, memory: PrimaryMemory, mayHaveFollowed: boolean): void {
  const { name, view, results } = answer;
  if (!hasManualFailback(name) || results.excuses('primary-stays', name.mayBeShifted && 'shift')) return void (memory.last = undefined);
  const { last } = memory;
  const lastAddresses = name.addresses.filter(({ address }) => last?.addresses.includes(address));
  noteReasonsToMove(answer, memory, lastAddresses);
  const place = answeredPlace(name, view);
  if (place === undefined || name.isCommandPending) return;
  const addresses = leadingAddresses(name, view);
  const isCertain = last !== undefined && !isRecent(name, Math.max(memory.doubtedAt, name.commandedAt));
  const disputed = lastAddresses.find(({ sight, poll }) => sight !== 'works' && poll?.isKept);
  const guarantee = disputed === undefined ? 'primary-stays' : 'votes-keep-primary';
  const excuse = recentExcuse(name, memory) ?? (place !== last?.place && mayHaveFollowed && 'followed-takeover');
  if (isCertain && !results.excuses(guarantee, excuse)) {
    if (disputed !== undefined && disputed.failingMs > disputed.leavesMs) results.reach('votes keep the primary');
    const workedMs = Math.min(...lastAddresses.map(({ workingMs }) => workingMs));
    const reason = `clients${clientText(view)} move from ${last.place} to ${place} without a command, although ${last.place} has worked for ${secondsText(workedMs)}`;
    results.check(guarantee, place !== last.place && !isOtherFamily(addresses, lastAddresses) && reason);
  }
  if (place !== last?.place) {
    // An address that has passed for less than an interval, or that a freeze holds, may be answered as the fallback, and is no primary yet.
    const isPrimary = !name.mayBeFrozen && addresses.every(({ passingMs, intervalMs }) => passingMs >= intervalMs);
    memory.doubtedAt = isPrimary ? 0 : name.now;
    // Overflow moves clients without a new primary, so they may return.
    if (memory.excused?.by !== 'overflow') memory.excused = undefined;
  }
  memory.last = { place, addresses: addresses.map(({ address }) => address) };
}

/** No change sends the clients of a working primary to an address that has never passed, beside a working standby. */
export function checkUntriedPrimary({ name, view, usable, results }: Answer, { last }: PrimaryMemory): void {
  const answered = name.addresses.filter(({ address }) => last?.addresses.includes(address));
  const before = withIpv4(name, answered);
  if (before.length === 0 || usable.length === 0 || before.some((each) => each.sight !== 'works' || each.workingMs < settlesMs(name)))
    return;
  const untried = leadingAddresses(name, view).find(isUntried);
  const reason = untried && `${untried.address} replaces the primary ${last?.place}, although it has never passed a check`;
  results.check('new-server-waits', reason);
}

/** An overwatch that has lost its log continues where its peers are, if they agree. Call it until the overwatch certainly has its data. */
export function checkRecoveredPrimary(
  answer: Answer,
  memory: PrimaryMemory,
  peers: readonly PrimaryMemory[],
  mayHaveFollowed: boolean,
): void {
  const { name, view } = answer;
  if (!memory.hasAnswered) {
    const places = new Set(peers.map((peer) => peer.last?.place));
    memory.last = places.size === 1 ? peers[0]?.last : undefined;
    memory.doubtedAt = Math.max(memory.doubtedAt, ...peers.map((peer) => peer.doubtedAt));
    for (const { excused } of peers) if (excused !== undefined && excused.at > (memory.excused?.at ?? 0)) memory.excused = excused;
    // The agent of the primary may report later than that of a standby.
    if (name.addresses.some(({ address, isListed }) => !isListed && memory.last?.addresses.includes(address))) memory.last = undefined;
  }
  memory.hasAnswered ||= view.answered.length > 0;
  memory.doubtedAt = Math.max(memory.doubtedAt, name.commandedAt);
  checkPrimary(answer, memory, mayHaveFollowed);
}
