/** Finds where the answers of two timelines part. */

import { isSame } from '../../base/plain-data.ts';
import type { ShownAnswer, TimelineEntry } from '../../projections/explain/timeline.ts';

export interface Parting {
  readonly at: number;
  readonly service: string;
  readonly recorded: ShownAnswer | null;
  readonly other: ShownAnswer | null;
}

/** Answers over time: those at the beginning by service, and their changes in chronological order. */
export interface AnswerHistory {
  readonly beganAt: number;
  readonly initial: ReadonlyMap<string, ShownAnswer | null>;
  readonly changes: readonly Pick<TimelineEntry, 'at' | 'service' | 'to'>[];
}

/** The first time after which an answer differs; null: there is none. Several changes at one time are compared together. */
export function partingOf(recorded: AnswerHistory, other: AnswerHistory): Parting | null {
  const answers = new Map<string, { recorded: ShownAnswer | null; other: ShownAnswer | null }>();
  const put = (service: string, side: 'recorded' | 'other', answer: ShownAnswer | null) => {
    answers.getOrInsertComputed(service, () => ({ recorded: null, other: null }))[side] = answer;
  };
  const differing = (at: number, services: Iterable<string>): Parting | undefined => {
    for (const service of services) {
      const both = answers.get(service);
      if (both !== undefined && !isSame(both.recorded, both.other)) return { at, service, ...both };
    }
    return undefined;
  };
  for (const [service, answer] of recorded.initial) put(service, 'recorded', answer);
  for (const [service, answer] of other.initial) put(service, 'other', answer);
  const atBeginning = differing(recorded.beganAt, answers.keys());
  if (atBeginning !== undefined) return atBeginning;
  const changes = [
    ...recorded.changes.map((change) => ({ side: 'recorded' as const, ...change })),
    ...other.changes.map((change) => ({ side: 'other' as const, ...change })),
  ].sort((a, b) => a.at - b.at);
  const touched = new Set<string>();
  for (const [index, { at, service, to, side }] of changes.entries()) {
    put(service, side, to);
    touched.add(service);
    if (changes[index + 1]?.at === at) continue;
    const found = differing(at, touched);
    if (found !== undefined) return found;
    touched.clear();
  }
  return null;
}
