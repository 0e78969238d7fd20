/**
 * Follows the effect of each name over time, as this overwatch sees it. A name *flaps* if its effect gets worse for the fourth time, or in
 * the same way for the third time, until it has been stable for ten minutes. So two incidents, or one with a second fault, do not flap.
 */
import { minuteMs } from '../../../base/values/duration.ts';
import type { Effect, NameEffect } from '../../../projections/causes/effects.ts';
import type { Effects } from '../../../projections/problems/problems.ts';
import { rankOf, type StatedEffect } from './told-effects.ts';

export interface Course {
  present: NameEffect;
  since: number;
  /** The last effect that has lasted long enough for a message, and those that were worse than the one before. */
  lasted: Effect;
  rises: Effect[];
  flapsSince: number | undefined;
  /** The addresses that its harms have blamed since `shiftedAt`, when visitors had left all earlier ones. */
  harmedOn: ReadonlySet<string>;
  shiftedAt: number;
  /** When a peer last saw a worse effect. */
  disputedAt?: number;
  /** All addresses that it has blamed. */
  readonly blamed: Set<string>;
}

/** By name. One that has been usual for ten minutes has none. */
export type Courses = Map<string, Course>;

export const stableMs = 10 * minuteMs;
const risesMax = { all: 3, same: 2 } as const;

interface Look {
  readonly now: number;
  /** A shorter effect is no change. */
  readonly groupMs: number;
  /** A mute announces planned work, and an overwatch that is cut off sees failures that are none. */
  isExcused(effect: NameEffect): boolean;
  /** The names about which a message is still owed. */
  readonly open: ReadonlySet<string>;
}

export function followCourses(courses: Courses, effects: Effects, { now, groupMs, isExcused, open }: Look): void {
  for (const name of new Set([...courses.keys(), ...effects.unusual.map(({ name }) => name), ...open])) {
    const present = effects.of(name);
    if (present === undefined) {
      courses.delete(name);
      continue;
    }
    const course = courses.get(name) ?? newCourse(present, now);
    if (present.effect !== course.present.effect) course.since = now;
    course.present = present;
    if (present.effect === 'harmed') {
      // Servers of a pool that all fail in part take turns in their checks, which changes nothing for visitors.
      const hasLeft = course.harmedOn.size > 0 && ![...present.served, ...present.blamed].some((address) => course.harmedOn.has(address));
      // This counts as a rise, so that a harm which wanders flaps too.
      if (hasLeft && present.blamed.length > 0) [course.since, course.shiftedAt, course.lasted] = [now, now, 'moved'];
      course.harmedOn = new Set([...(hasLeft ? [] : course.harmedOn), ...present.blamed]);
    }
    for (const address of present.blamed) course.blamed.add(address);
    if (present.effect !== course.lasted && now - course.since >= groupMs) {
      const isWorse = rankOf(present.effect) > rankOf(course.lasted);
      if (!isWorse) course.lasted = present.effect;
      else if (!present.isQuiet && !isExcused(present)) noteRise(course, now);
    }
    const isStable = now - course.since >= stableMs;
    if (isStable) [course.rises, course.flapsSince] = [[], undefined];
    if (isStable && present.effect === 'usual' && !open.has(name)) courses.delete(name);
    else courses.set(name, course);
  }
}

function noteRise(course: Course, now: number): void {
  const { rises, present } = course;
  if (rises.length >= risesMax.all || rises.filter((each) => each === present.effect).length >= risesMax.same) course.flapsSince ??= now;
  else rises.push(present.effect);
  course.lasted = present.effect;
}

function newCourse(present: NameEffect, since: number): Course {
  return { present, since, lasted: 'usual', rises: [], flapsSince: undefined, harmedOn: new Set(), shiftedAt: 0, blamed: new Set() };
}

export function noteDisputes(courses: Courses, seenByPeers: readonly StatedEffect[], now: number): void {
  for (const seen of seenByPeers) {
    const course = courses.get(seen.name);
    if (course !== undefined && rankOf(seen.now ?? seen.effect) > rankOf(course.present.effect)) course.disputedAt = now;
  }
}

/** For the peers. */
export function seenIn(courses: Courses): StatedEffect[] {
  const all = Array.from(courses, ([name, { present, flapsSince }]) =>
    flapsSince ? { name, effect: 'flapping', now: present.effect } : { name, effect: present.effect },
  );
  return all.filter(({ effect }) => effect !== 'usual');
}
