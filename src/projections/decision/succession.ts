/**
 * Decides whether an overwatch follows the takeovers of a peer. Each takeover has its predecessor and a generation, which counts from the
 * last choice of a person. The first row that applies decides:
 *
 *     the peer                                                                           this overwatch
 *     has no later generation, and does not win a tie                                    stays
 *     has the same primary                                                               takes its generation
 *     has moved on from this primary, and each step was confirmed or missed              follows
 *     has moved on from this primary, which has failed here too, by a vote               follows
 *     has left a common primary for another server, and all steps of both are confirmed  follows
 *     any other: both were running, and one decided alone                                stays: only a person knows which has the writes
 */
import type { Takeover } from '../../events/traffic-moves/primaries.ts';

type Primaries = Takeover['to'];

/** What one overwatch knows about one view of a name. */
export interface Succession {
  readonly primaries: Primaries;
  /** The latest ones, oldest first. */
  readonly takeovers: readonly Takeover[];
}

export interface Comparison {
  /** Whether clients would reach other servers. */
  readonly areApart: (one: Primaries, other: Primaries) => boolean;
  /** An order that is the same on all overwatches. */
  readonly precedes: (one: Primaries, other: Primaries) => boolean;
  /** Whether this overwatch was paused or stopped at that time, and no peer that was running contradicts the takeover. */
  readonly wasMissed: (takeover: Takeover) => boolean;
  /** Whether peers have confirmed the failure of its primary, so that this overwatch only lacks the proof that a standby works. */
  readonly hasPrimaryFailed: boolean;
  /** When this overwatch registered its primary. An earlier vote was on a server that has been removed since. */
  readonly registeredAt: number;
}

export function generationOf(takeovers: readonly Takeover[]): number {
  return takeovers.at(-1)?.generation ?? 0;
}

/** Implements the table above. */
export function reactionTo(theirs: Succession, own: Succession, comparison: Comparison): 'stay' | 'count' | 'follow' {
  const { areApart, precedes } = comparison;
  const last = theirs.takeovers.at(-1);
  const lead = generationOf(theirs.takeovers) - generationOf(own.takeovers);
  if (last === undefined || lead < 0) return 'stay';
  if (!areApart(own.primaries, theirs.primaries)) return lead > 0 ? 'count' : 'stay';
  if (areApart(last.to, theirs.primaries) || (lead === 0 && !precedes(theirs.primaries, own.primaries))) return 'stay';
  return hasMovedOn(theirs, own, comparison) || isConfirmedFork(theirs, own, comparison) ? 'follow' : 'stay';
}

function hasMovedOn(theirs: Succession, own: Succession, { areApart, wasMissed, hasPrimaryFailed, registeredAt }: Comparison): boolean {
  const later = theirs.takeovers.filter(({ generation }) => generation > generationOf(own.takeovers));
  const first = later.findLastIndex(({ from }) => !areApart(from, own.primaries));
  if (first < 0) return false;
  return hasPrimaryFailed || later.slice(first).every((each) => (each.isConfirmed && each.at >= registeredAt) || wasMissed(each));
}

function isConfirmedFork(theirs: Succession, own: Succession, { areApart }: Comparison): boolean {
  const last = own.takeovers.at(-1);
  const isShared = ({ generation, from }: Takeover): boolean =>
    theirs.takeovers.some((other) => other.generation === generation && !areApart(other.from, from));
  const fork = own.takeovers.findLast(isShared);
  if (fork === undefined || last === undefined || areApart(last.to, own.primaries)) return false;
  return [...own.takeovers, ...theirs.takeovers].every(({ generation, isConfirmed }) => generation < fork.generation || isConfirmed);
}
