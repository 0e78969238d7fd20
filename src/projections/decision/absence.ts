/** With `failback: manual`, the primary belongs to the name, also while it is none of its servers. These rules decide how long. */
import type { Family } from '../routing/routed-service.ts';
import {
  arrivalMs,
  type Contender,
  type Contest,
  eligibleIn,
  isAwaited,
  isTakenOut,
  isUsable,
  leadersOfRegions,
  mayBeUsable,
  ofFamily,
  type PrimaryMemory,
  sharesRegion,
} from './contest.ts';

/** `unlimited`: no standby could take over. Undefined: the servers compete. */
type Wait = { readonly since: number; readonly dueAt: number } | 'unlimited' | undefined;

interface Absence {
  readonly primary: PrimaryMemory['primary'];
  readonly wait: Wait;
}

function waitOf(began: number | null | undefined, waitMs: number, now: number): Wait {
  const since = began ?? now;
  return since + waitMs > now ? { since, dueAt: since + waitMs } : undefined;
}

/**
 * A deployment may create a deleted primary again, with another address. Undefined: the contest awaits none.
 *
 *     in the place of the deleted primary is        a standby         the name waits
 *     a server that is healthy or taken out         any               no: that server is the primary
 *     a healthy IPv4 server, for an IPv6 primary    any               no: that server is the primary, because IPv4 leads
 *     no server, or one that is not healthy         is not healthy    without a limit
 *     a healthy IPv6 server, for an IPv4 primary    has lost IPv4     without a limit: that standby is no better
 *     no server, or one that is not healthy         is healthy        as long as for a takeover
 */
export function awaitDeleted(memory: PrimaryMemory, contest: Contest): Absence | undefined {
  const { deleted, contenders, families, now } = contest;
  if (deleted === undefined || !families.includes(deleted.family)) return undefined;
  const returnedIn = (family: Family): Contender | undefined => {
    const own = ofFamily(contenders, family).filter(({ replacesDeleted }) => replacesDeleted);
    const same = own.filter(({ address }) => address === deleted.address);
    return same.find(mayBeUsable) ?? own.find(isUsable) ?? same[0] ?? own.find(({ fullWeight }) => fullWeight !== 0) ?? own[0];
  };
  const returned = returnedIn(deleted.family);
  const primary = { A: null, AAAA: returnedIn('AAAA')?.address ?? null, [deleted.family]: (returned ?? deleted).address };
  const eligible = eligibleIn(contest);
  if (returned !== undefined && (eligible.includes(returned) || isTakenOut(returned))) return { primary, wait: undefined };
  const other = eligible.find((each) => each.replacesDeleted && each.family !== deleted.family);
  if (other?.family === 'A') return { primary: { ...primary, A: other.address }, wait: undefined };
  const rivals = new Set(other === undefined ? contenders : leadersOfRegions(contenders));
  const standby = eligible.find((each) => !each.replacesDeleted && rivals.has(each));
  if (standby === undefined) return { primary, wait: 'unlimited' };
  return { primary, wait: waitOf(memory.takeoverSince[deleted.family], standby.waitMs, now) };
}

/** A name without a primary inherits one first. `ordered`: the contest in an order that is the same on all overwatches. */
export function awaitAbsent(memory: PrimaryMemory, contest: Contest, ordered: Contest): Absence {
  const hasPrimary = contest.families.some((family) => memory.primary[family] !== null);
  const primary = (hasPrimary ? undefined : inheritedPrimary(memory, ordered)) ?? memory.primary;
  return { primary, wait: waitForAbsent({ primary, takeoverSince: memory.takeoverSince }, competingPart(primary, contest)) };
}

function inheritedPrimary(memory: PrimaryMemory, contest: Contest): PrimaryMemory['primary'] | undefined {
  const { contenders, inheritance } = contest;
  const { ofOtherClients, region, lastChosen } = inheritance;
  if (contenders.some(({ address, family }) => address === ofOtherClients?.[family])) return ofOtherClients;
  // A name that gets `failback: manual` while it is answered keeps its server.
  if (region === undefined) return contenders.some(isUsable) ? undefined : lastChosen;
  if (!isUndecided(memory, contest)) return undefined;
  const firstOf = (family: Family) => ofFamily(contenders, family).find(({ regions }) => regions.includes(region))?.address ?? null;
  return { A: firstOf('A'), AAAA: firstOf('AAAA') };
}

/** Whether a wait has begun, or no server has been healthy until now. */
function isUndecided({ takeoverSince }: PrimaryMemory, { families, contenders, now }: Contest): boolean {
  return families.some((family) => takeoverSince[family] !== null) || contenders.every((each) => !isUsable(each) || each.since === now);
}

/**
 *     the primary                                              the first healthy server           the name waits
 *     is one of the servers                                    any                                no
 *     any other                                                none                               without a limit
 *     any other                                                is not new                         no
 *     was removed, or is inherited and not registered yet      has registered itself              as for a takeover: the primary may follow
 *     none yet, and the inherited region has no server         any                                the same
 *     none yet, and an IPv4 server is not checked yet          has IPv6, and its region IPv4      the same
 *     none yet                                                 has registered itself              briefly: others may follow
 */
function waitForAbsent(memory: PrimaryMemory, contest: Contest): Wait {
  const { families, contenders, inheritance, now } = contest;
  const named = families.flatMap((family) => memory.primary[family] ?? []);
  if (contenders.some(({ address }) => named.includes(address))) return undefined;
  const first = contenders.find(isUsable);
  if (first === undefined) return 'unlimited';
  if (!isUndecided(memory, contest)) return undefined;
  const [since] = families.flatMap((family) => memory.takeoverSince[family] ?? []);
  const ipv4 = ofFamily(contenders, 'A');
  const followsIpv4 = first.family === 'AAAA' && ipv4.some((each) => sharesRegion(each, first));
  const awaitsIpv4 = followsIpv4 && ipv4.some((each) => isAwaited(each, contenders));
  const mayFollow = named.length > 0 ? first.isSelfRegistered : awaitsIpv4 || inheritance.region !== undefined;
  if (mayFollow) return waitOf(since, first.waitMs, now);
  return first.isSelfRegistered ? waitOf(since, arrivalMs, now) : undefined;
}

/** An IPv6 primary whose region has no healthy IPv4 yields to the first healthy IPv4 server, which is selected as if there were no primary. */
function competingPart(primary: PrimaryMemory['primary'], contest: Contest): Contest {
  const ipv6 = primary.A === null ? contest.contenders.find(({ address }) => address === primary.AAAA) : undefined;
  // A drain moves the primary at once. During a wait, DNS would return a standby that might never get the role.
  if (ipv6 === undefined || isTakenOut(ipv6)) return contest;
  const ipv4 = ofFamily(contest.contenders, 'A');
  return ipv4.some(isUsable) && ipv4.some((each) => sharesRegion(each, ipv6)) ? { ...contest, families: ['A'], contenders: ipv4 } : contest;
}
