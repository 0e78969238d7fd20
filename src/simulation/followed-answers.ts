/** The answers of a simulated overwatch, and each change of them with its cause. */

import type { Listener } from '../engine/engine.ts';
import { answerText } from '../projections/answers/answer-text.ts';
import { answerOf, type ServiceAnswer } from '../projections/answers/answers.ts';
import { servicesOf } from '../projections/configuration/configuration.ts';
import { describeDeadline, describeEvent } from '../projections/explain/events.ts';
import { type ShownAnswer, shown } from '../projections/explain/timeline.ts';
import type { State } from '../projections/state.ts';

export interface AnswerChange {
  /** True time. */
  readonly at: number;
  readonly overwatch: string;
  readonly service: string;
  readonly from: ShownAnswer | null;
  readonly to: ShownAnswer | null;
  readonly cause: string;
  /** The process started, and did not answer as before. */
  readonly isRestart: boolean;
}

export interface KnownAnswer {
  readonly text: string;
  readonly shown: ShownAnswer | null;
  readonly answer: ServiceAnswer | undefined;
}

export interface Answers {
  readonly listener: Listener;
  readonly known: ReadonlyMap<string, KnownAnswer>;
  of(service: string): ServiceAnswer | undefined;
}

interface AnswersOptions {
  readonly changed: (change: AnswerChange) => void;
  readonly name: string;
  readonly state: State;
  readonly now: () => number;
  /** Of the previous process, so that only differences are reported after a restart. Undefined: there was none. */
  readonly known: ReadonlyMap<string, KnownAnswer> | undefined;
  /** Whether the log of that process has exactly the events that it had applied. */
  readonly mustBeEqual: boolean;
}

/** Keeps the current answers, as the DNS answer table does: once for all events of a batch. */
export function followAnswers({ name, state, now, changed, known: before, mustBeEqual }: AnswersOptions): Answers {
  const known = new Map(before);
  /** Services whose answers may have changed, with the first cause that has changed them. */
  const due = new Map<string, string>();
  const textOf = (answer: ServiceAnswer | undefined): string => (answer === undefined ? '' : answerText(answer));
  const hasChanged = (service: string): boolean => textOf(answerOf(state, service)) !== (known.get(service)?.text ?? '');
  /** Those of `due` whose cause is final. */
  const explained = new Set<string>();
  const update = (isRestart: boolean) => {
    for (const [service, cause] of due) {
      const answer = answerOf(state, service);
      const text = textOf(answer);
      const last = known.get(service);
      const next = { text, answer, shown: answer === undefined ? null : shown(answer) };
      known.set(service, next);
      if ((last?.text ?? '') === text) continue;
      changed({ at: now(), overwatch: name, service, from: last?.shown ?? null, to: next.shown, cause, isRestart });
    }
    due.clear();
    explained.clear();
  };
  for (const service of servicesOf(state.configuration)) due.set(service, 'restart');
  update(mustBeEqual);
  return {
    known,
    of: (service) => known.get(service)?.answer,
    listener({ cause, services }) {
      if (services.length === 0) return;
      if (due.size === 0) queueMicrotask(() => update(false));
      const text = () => ('event' in cause ? describeEvent(cause.event) : describeDeadline(cause.deadline));
      for (const service of services.filter((each) => !explained.has(each))) {
        due.set(service, text());
        if (hasChanged(service)) explained.add(service);
      }
    },
  };
}
