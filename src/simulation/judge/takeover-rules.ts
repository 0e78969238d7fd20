/**
 * Law 4 between overwatches: which takeovers of a peer an overwatch may follow, and which it must. The judge sees a takeover as a change
 * of the answer, and remembers the last one of each overwatch and client.
 */
import type { Address } from './addresses.ts';
import { clientText, hasManualFailback, type SeenName, secondsText, type View } from './names.ts';
import { waitsMs } from './polls.ts';
import { answeredPlace, isRecent, leadingAddresses, mayOverflow } from './primary-rules.ts';
import { type RuleContext, sharedWithinMs } from './truth.ts';

interface Takeover {
  readonly from: string | undefined;
  readonly at: number;
  /** Whether a working standby has replaced a failed primary, and nothing else can explain the change. */
  readonly isCertain: boolean;
  readonly isConfirmed: boolean;
  readonly mayBeConfirmed: boolean;
  /** Whether it may have been taken from a peer. */
  readonly mayBeFollowed: boolean;
}

/** What one client receives from one overwatch. */
interface Course {
  name: SeenName;
  view: View;
  place: string | undefined;
  addresses: readonly string[];
  takeover?: Takeover;
  previous?: Takeover | undefined;
  /** The last moment at which a vote with a peer may have gone against these addresses. */
  rejectedAt: number;
  /** The last moment at which all overwatches had agreed on this place for long enough to have one generation. */
  agreedAt: number;
  /** The times in which the overwatch was stopped or paused. It measures them with its clock, which may have been wrong. */
  absences: readonly { readonly from: number; readonly until: number }[];
  hadWrongClock?: boolean;
}

export interface Takeovers {
  /** `names`: of all overwatches that run. */
  check(names: readonly SeenName[]): void;
  /** Since when the answer may come from a takeover that peers have confirmed, or that this overwatch has missed. Undefined: it does not. */
  followedAt(name: SeenName, view: View): number | undefined;
  /** The overwatch has lost its events since then. Its peers may still follow a takeover that it had stored before. */
  forget(overwatch: string, since: number): void;
}

const followsWithinMs = 10_000;
/** An overwatch follows a missed takeover only so long after its return. */
const returnMs = 60_000;
/** The judge observes once a second, and a node knows the beginning of its absence no better. */
const blurMs = 3_000;

export function watchTakeovers({ truth, links, lasting }: RuleContext): Takeovers {
  const courses = new Map<string, Map<string, Course>>();
  const coursesOf = ({ service }: SeenName, { client }: View): Map<string, Course> =>
    courses.getOrInsertComputed(`${service} ${client}`, () => new Map());
  const linkedMs = (one: Course, other: Course): number => links(one.name.overwatch, other.name.overwatch);

  function observe(name: SeenName, view: View): Map<string, Course> {
    const all = coursesOf(name, view);
    const course = all.getOrInsertComputed(name.overwatch, () => newCourse(name, view));
    const until = truth.runningSince(name.overwatch) ?? 0;
    if (until > course.name.now) course.absences = [...course.absences, { from: course.name.now, until }];
    course.hadWrongClock ||= !truth.hasRightClock(name.overwatch);
    Object.assign(course, { name, view });
    return all;
  }

  function checkFollower(own: Course, leader: Course, all: readonly Course[]): void {
    const { name, view } = own;
    const { takeover } = leader;
    if (takeover?.isCertain !== true || own === leader) return;
    if (own.place === leader.place && own.takeover?.at === name.now && own.takeover.mayBeFollowed)
      name.results.check('takeover-is-followed', false);
    if (takeover.from !== own.place) return;
    const isUndisputed = all.every((each) => each === own || (each.place === leader.place && each.takeover?.from === own.place));
    const isMissed = isUndisputed && wasAbsent(own, takeover, -blurMs);
    const isDue = (takeover.isConfirmed || isMissed) && linkedMs(own, leader) >= 0 && canFollow(own, leader);
    const dueMs = lasting(`${name.overwatch} ${name.service} ${view.client} follows ${leader.name.overwatch} ${takeover.at}`, isDue);
    if (!takeover.mayBeConfirmed && own.name.addresses.some(({ poll }) => poll) && linkedMs(own, leader) > returnMs)
      name.results.reach('a partition has split the primaries');
    if (takeover.isConfirmed && name.commandedAt > own.agreedAt) name.results.reach('a command meets a vote');
    if (!isDue) return;
    const how = takeover.isConfirmed ? 'by a vote' : 'while this overwatch was away';
    const reason = `it answers ${own.place}${clientText(view)}, although ${leader.place} took over on ${leader.name.overwatch} ${secondsText(name.now - takeover.at)} ago, ${how}`;
    name.results.check('takeover-is-followed', Math.min(dueMs, linkedMs(own, leader)) > followsWithinMs && reason);
  }

  function checkClient(all: readonly Course[]): void {
    const running = all.filter(({ name }) => name.now === truth.now());
    const moved = running.filter(advance);
    for (const own of moved) noteLeader(own, all);
    for (const own of running) {
      const agrees = (other: Course): boolean =>
        other.place === own.place && isSettled(other) && (other === own || linkedMs(own, other) > sharedWithinMs);
      if (running.length === truth.overwatches.length && running.every(agrees)) own.agreedAt = truth.now();
      for (const leader of running) checkFollower(own, leader, all);
    }
  }

  return {
    check(names) {
      if (!truth.arePeers || truth.overwatches.length === 1) return;
      const clients = new Set(names.filter(hasManualFailback).flatMap((name) => name.views.map((view) => observe(name, view))));
      for (const all of clients) checkClient([...all.values()]);
    },
    forget(overwatch, since) {
      for (const all of courses.values()) {
        const course = all.get(overwatch);
        if (course?.takeover?.from !== undefined && course.takeover.at < since) course.agreedAt = -Infinity;
        else all.delete(overwatch);
      }
    },
    followedAt(name, view) {
      const { takeover } = coursesOf(name, view).get(name.overwatch) ?? {};
      return takeover?.mayBeFollowed ? takeover.at : undefined;
    },
  };
}

function newCourse(name: SeenName, view: View): Course {
  return { name, view, place: undefined, addresses: [], rejectedAt: -Infinity, agreedAt: -Infinity, absences: [] };
}

const addressesAt = ({ addresses }: SeenName, course: Course): readonly Address[] =>
  addresses.filter(({ address }) => course.addresses.includes(address));
const isUsable = ({ usableMs, weight }: Address): boolean => usableMs >= 0 && weight > 0;

function isSettled(course: Course): boolean {
  const { name, takeover } = course;
  return name.now - (takeover?.at ?? name.now) > sharedWithinMs && addressesAt(name, course).every(isUsable);
}

/** Whether only health can have moved the answer since all agreed. */
const isUntouched = ({ name, agreedAt }: Course): boolean =>
  name.changedAt < agreedAt && !name.mayBeFrozen && !name.mayBeShifted && !mayOverflow(name);

function canFollow(own: Course, leader: Course): boolean {
  const isStandbyUsable = [own, leader].every(({ name }) => addressesAt(name, leader).filter(isUsable).length === leader.addresses.length);
  return isUntouched(own) && leader.name.changedAt < own.agreedAt && isStandbyUsable;
}

/** A positive margin asks whether it is possible, and a negative one whether it is certain. */
function wasAbsent({ absences, hadWrongClock, name }: Course, { at }: Takeover, marginMs: number): boolean {
  const recent = (marginMs < 0 ? absences.slice(-1) : absences).filter(({ until }) => name.now - until <= returnMs + marginMs);
  return recent.some(({ from, until }) => (hadWrongClock ? marginMs > 0 : from - marginMs <= at && at <= until + marginMs));
}

/** Returns whether the place has changed. */
function advance(course: Course): boolean {
  const { name, view, place: from } = course;
  const [left, next] = [addressesAt(name, course), leadingAddresses(name, view)];
  const mayBeRejected = left.some(({ sight, poll }) => sight !== 'works' && poll?.mayHaveVoters && !poll.isKept);
  if (mayBeRejected || (name.mayBeFrozen && isRecent(name, course.rejectedAt))) course.rejectedAt = name.now;
  if (next.length === 0) return false;
  course.place = answeredPlace(name, view);
  course.addresses = next.map(({ address }) => address);
  if (course.place === from) return false;
  const hasFailed = (each: Address): boolean =>
    each.sight === 'fails' && each.isListed && !each.mayBeOut && each.family === next[0]?.family;
  const isCertain = isUntouched(course) && left.every(hasFailed) && next.every(isUsable);
  // The report of an agent or a cluster needs no vote.
  const isVotedOut = ({ poll, agent, balancer }: Address): boolean =>
    poll?.isSeconded === true && poll.waitMs < waitsMs.unreliable && !agent && !balancer;
  const [isConfirmed, mayBeConfirmed] = [isCertain && left.every(isVotedOut), isRecent(name, course.rejectedAt)];
  if (isCertain && left.every(({ poll }) => poll !== undefined && !poll.mayHaveVoters)) name.results.reach('a takeover is decided alone');
  course.previous = course.takeover;
  course.takeover = { from, at: name.now, isCertain, isConfirmed, mayBeConfirmed, mayBeFollowed: false };
  course.agreedAt = -Infinity;
  return true;
}

/** Call it when the place has just changed. */
function noteLeader(own: Course, all: readonly Course[]): void {
  const { name, previous } = own;
  const takeover = own.takeover as Takeover;
  // An earlier takeover must not take clients back, unless two confirmed ones have left the same primary.
  const isNext = ({ at, from }: Takeover): boolean =>
    previous === undefined || at >= previous.at || from === takeover.from || (from === previous.from && previous.mayBeConfirmed);
  // A peer may still answer only the IPv6 address of the same primary.
  const hasSamePrimary = ({ place }: Course): boolean => place === own.place || own.view.answered.includes(place ?? '');
  const ofPeers = all.flatMap((each) => (each !== own && hasSamePrimary(each) ? (each.takeover ?? []) : [])).filter(isNext);
  const isMissed = ofPeers.some((each) => wasAbsent(own, each, blurMs));
  const isVoted = ofPeers.some(({ mayBeConfirmed }) => mayBeConfirmed);
  own.takeover = { ...takeover, mayBeFollowed: isMissed || isVoted, mayBeConfirmed: takeover.mayBeConfirmed || isVoted };
  const hasLeftWorking = name.addresses.some(({ address, sight }) => address === takeover.from && sight === 'works');
  if (hasLeftWorking && (isMissed || isVoted) && ofPeers.some(({ isCertain }) => isCertain))
    name.results.reach(`a takeover is followed after ${isMissed ? 'an absence' : 'a vote'}`);
}
