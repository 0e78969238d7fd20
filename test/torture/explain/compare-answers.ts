/**
 * Compares recorded answers with the explanations of the states in the log. Each answer must be one that the explanation of a state
 * allows between its query and its arrival:
 *
 *     state    |--- 17 ---|--- 18 ---|------ 19 ------|
 *     query       sent -----------> received               17 or 18
 *     query                  sent -> received              18; or 17 with a delay
 *
 * A node publishes an answer shortly after the time of the event, because it writes the event first. So the answer of an earlier state is
 * allowed for a limited time, and the longest delay is a result.
 */
import assert from 'node:assert/strict';
import type { EventLog } from '../../../src/engine/log/log.ts';
import { createHistoryQueries } from '../../../src/history/history-queries.ts';
import { earliestDeadline } from '../../../src/projections/deadlines.ts';
import { advanceOnce, evolve } from '../../../src/projections/evolve.ts';
import { initialState } from '../../../src/projections/state.ts';
import { allowedAnswers, clientOf, explainChanges } from './allowed-answers.ts';
import type { Question, Recorded } from './query-thread.ts';

export interface Unexplained {
  readonly question: Question;
  readonly answer: string;
  readonly sentAt: number;
  readonly receivedAt: number;
  /** What the explanations allowed, by position. */
  readonly allowed: readonly string[];
}

export interface Comparison {
  /** States in the log that differ in position or time. */
  readonly states: number;
  readonly explanations: number;
  readonly explained: number;
  /** Answers of a state that had already been replaced when the query was sent. */
  readonly delayed: number;
  /** Longest time between the end of a state and a query that it still answered. */
  readonly longestDelayMs: number;
  /** Answers that `explain --at` explained as well. */
  readonly repeated: number;
  readonly unexplained: number;
  /** The first ones. */
  readonly examples: readonly Unexplained[];
}

/** Most answers need no delay, and each step explains only what is left. The last one is the limit, for a busy machine. */
const delaysMs = [0, 10, 100, 1_000, 10_000] as const;
const examplesMax = 5;

export async function compareAnswers(source: EventLog, questions: readonly Question[], recorded: Recorded): Promise<Comparison> {
  let left = [...recorded.sentAt.keys()].sort((a, b) => (recorded.sentAt[a] as number) - (recorded.sentAt[b] as number));
  const total = left.length;
  let [states, explanations, delayed, longestDelayMs, repeated] = [0, 0, 0, 0, 0];
  let examples: readonly Unexplained[] = [];
  for (const delayMs of delaysMs) {
    if (left.length === 0) break;
    const pass = await explainWithin(source, questions, recorded, left, delayMs);
    explanations += pass.explanations;
    states = pass.states;
    if (delayMs === 0) repeated = await repeatSamples(source, questions, recorded, pass.samples);
    else delayed += left.length - pass.left.length;
    longestDelayMs = Math.max(longestDelayMs, pass.longestDelayMs);
    ({ left, examples } = pass);
  }
  const explained = total - left.length;
  return { states, explanations, explained, delayed, longestDelayMs, repeated, unexplained: left.length, examples };
}

/** Answers that are explained again with `explain --at`, which applies all events up to a position. */
const samplesMax = 20;

interface Sample {
  readonly query: number;
  readonly position: number;
}

async function repeatSamples(source: EventLog, questions: readonly Question[], recorded: Recorded, samples: readonly Sample[]) {
  const history = createHistoryQueries(source);
  for (const { query, position } of samples) {
    const question = questions[recorded.question[query] as number] as Question;
    const explanation = await history.explain({ position }, question.name, clientOf(question));
    const answer = recorded.answers[recorded.answer[query] as number] as string;
    const allowed = allowedAnswers(explanation, question);
    assert.ok(allowed.has(answer), `explain --at ${position} ${JSON.stringify(question)}: ${[...allowed].join(' | ')}, not ${answer}`);
  }
  return samples.length;
}

interface Pass extends Pick<Comparison, 'states' | 'explanations' | 'longestDelayMs' | 'examples'> {
  /** Answers that no state explains, in the same order. */
  readonly left: number[];
  readonly samples: readonly Sample[];
}

/** `queries`: in the order in which they were sent. */
async function explainWithin(
  source: EventLog,
  questions: readonly Question[],
  { question, answer, answers, sentAt, receivedAt }: Recorded,
  queries: readonly number[],
  delayMs: number,
): Promise<Pass> {
  const state = initialState();
  let [states, next] = [0, 0];
  /** Queries that the current state may have answered. */
  let waiting: number[] = [];
  const left: number[] = [];
  const samples: Sample[] = [];
  const sampleEvery = Math.ceil(sentAt.length / samplesMax);
  /** Whether a deadline changed the state after its last event, so that its position does not identify it. */
  let isByTime = false;
  /** The smallest delay of each query that needed one. */
  const delays = new Map<number, number>();
  /** What was allowed instead, with the first position. */
  const allowedFor = new Map<number, Map<string, number>>();
  const explain = explainChanges(state, questions);

  /** Compares the answers to queries that the state may have answered until it is replaced. */
  function compareUntil(end: number): void {
    states += 1;
    while (next < queries.length && (sentAt[queries[next] as number] as number) - delayMs <= end) waiting.push(queries[next++] as number);
    if (waiting.length === 0) return;
    waiting = waiting.filter((query) => {
      if ((receivedAt[query] as number) < state.at) return isOver(query);
      const allowed = explain.allowed(question[query] as number);
      if (allowed.has(answers[answer[query] as number] as string)) {
        const delay = Math.max(0, (sentAt[query] as number) - end);
        if (delay === 0) {
          if (query % sampleEvery === 0 && !isByTime) samples.push({ query, position: state.position });
          return false;
        }
        // A later state may explain it with a smaller delay.
        delays.set(query, delay);
      } else if (left.length < examplesMax) {
        const [before, text] = [allowedFor.get(query) ?? new Map<string, number>(), [...allowed].join(' | ')];
        if (!before.has(text)) allowedFor.set(query, before.set(text, state.position));
      }
      return (receivedAt[query] as number) >= end || isOver(query);
    });
  }

  function isOver(query: number): false {
    if (!delays.has(query)) left.push(query);
    return false;
  }

  for await (const { at, events } of source.read()) {
    for (let due = earliestDeadline(state.deadlines); due !== undefined && due.at <= at; due = earliestDeadline(state.deadlines)) {
      compareUntil(due.at);
      explain.changed(advanceOnce(state, due.at)?.services ?? []);
      isByTime = true;
    }
    compareUntil(at);
    // The node publishes the answers after the last event of a batch.
    for (const event of events) explain.changed(evolve(state, event));
    isByTime = false;
  }
  compareUntil(Number.POSITIVE_INFINITY);
  for (const query of waiting) isOver(query);
  left.sort((a, b) => (sentAt[a] as number) - (sentAt[b] as number));
  const examples = left.slice(0, examplesMax).map((query) => ({
    question: questions[question[query] as number] as Question,
    answer: answers[answer[query] as number] as string,
    sentAt: sentAt[query] as number,
    receivedAt: receivedAt[query] as number,
    allowed: Array.from(allowedFor.get(query) ?? [], ([text, position]) => `${position}: ${text}`),
  }));
  const longestDelayMs = [...delays.values()].reduce((longest, delay) => Math.max(longest, delay), 0);
  return { states, explanations: explain.count(), longestDelayMs, examples, left, samples };
}
