/**
 * Applies a chosen primary, once. This node may know less than the one where it was chosen: it has just started, or needs one more check.
 * So the choice waits as long as a takeover does, and failovers go on meanwhile.
 *
 *     the chosen server is                   primary      the choice
 *     healthy                                that server  ends
 *     taken out by an operator               that server  ends: the next server takes over, as on peers that had the choice earlier
 *     failing, and a takeover would wait     that server  ends: the wait counts from the recovery of the standby, as on those peers
 *     answered, or no server is healthy      that server  waits
 *     absent, and all others have failed     that server  waits
 *     absent, and IPv6 serves its region     that server  waits
 *     anything else                          unchanged    waits
 */
import { isFailure, summaryOf } from './condition.ts';
import { type Contender, type Contest, isTakenOut, isUsable, leadersOfRegions, mayBeUsable, type PrimaryMemory } from './contest.ts';
import { takesOverAtOnce } from './takeover.ts';

interface AppliedChoice {
  readonly memory: PrimaryMemory;
  readonly endsChoice: boolean;
}

/** Implements the table above. */
export function applyChoice(before: PrimaryMemory, contest: Contest, primary: PrimaryMemory['primary'] | undefined): AppliedChoice {
  const { families, contenders } = contest;
  const [leading] = families.flatMap((family) => primary?.[family] ?? []);
  if (primary === undefined || leading === undefined) return { memory: before, endsChoice: true };
  const server = contenders.find(({ address }) => address === leading);
  const waitSince = server === undefined ? null : runningWaitOf(server, contest);
  const memory = { primary, takeoverSince: { A: null, AAAA: null, ...(server && { [server.family]: waitSince }) } };
  if (server === undefined) {
    const ipv6Leads = leadersOfRegions(contenders).some((each) => each.address === primary.AAAA && isUsable(each));
    return { memory: ipv6Leads || !contenders.some(mayBeUsable) ? memory : before, endsChoice: false };
  }
  if (isUsable(server) || isTakenOut(server) || waitSince !== null) return { memory, endsChoice: true };
  const isFallback = server.leftAtShare === undefined && (server.answers || !contenders.some(isUsable));
  return { memory: isFallback ? memory : before, endsChoice: false };
}

/** The beginning of the wait that would still run if a failing server had been the primary all along; null: none would. */
function runningWaitOf(chosen: Contender, { contenders, failback, now }: Contest): number | null {
  if (failback !== 'manual' || !isFailure(summaryOf(chosen.servers[0].condition))) return null;
  const standbys = contenders.filter(isUsable);
  if (standbys[0] === undefined || takesOverAtOnce(standbys[0].proof, chosen.failure)) return null;
  const since = standbys.reduce((earliest, each) => Math.min(earliest, each.since), now);
  return now < since + chosen.waitMs ? since : null;
}
