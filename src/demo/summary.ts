/** Summarizes the demo in numbers from the client's log, and compares them with the output of replay. */
import { z } from 'zod';
import { type ClientEntry, isAnswer, isRequest } from './client-log.ts';
import { service } from './machines.ts';
import { answerSets } from './observations.ts';
import type { StepOutcome } from './run-steps.ts';
import { sameMembers } from './scenario.ts';

export interface StepSummary {
  readonly name: string;
  readonly action: string;
  readonly ok: boolean;
  readonly missing: string | null;
  readonly tookMs: number;
  /** From the action to the client's first DNS answer with the expected addresses; null: no such answer. */
  readonly toAnswerMs: number | null;
  /** From the action to the last failed request of this step; null: none failed. */
  readonly toLastFailedRequestMs: number | null;
  readonly failedRequests: number;
}

/** What the client measured. */
export interface ClientSummary {
  readonly steps: readonly StepSummary[];
  readonly requests: { readonly total: number; readonly failed: number; readonly byServer: Readonly<Record<string, number>> };
  readonly dns: { readonly answers: number; readonly failed: number };
  /** The sequence of DNS answers. */
  readonly seen: readonly (readonly string[])[];
}

export interface DemoSummary extends ClientSummary {
  /** All steps completed, and the replay contains all answers that the client received. */
  readonly ok: boolean;
  /** null: the demo ended before the replay. */
  readonly replay: { readonly events: number; readonly answered: readonly (readonly string[])[]; readonly agrees: boolean } | null;
}

export function summarizeDemo(entries: readonly ClientEntry[], outcomes: readonly StepOutcome[], replayed: Replayed | null): DemoSummary {
  const client = summarizeClient(entries, outcomes);
  const replay = replayed && { ...replayed, agrees: isSubsequence(client.seen, replayed.answered) };
  return { ok: outcomes.every(({ ok }) => ok) && replay?.agrees === true, ...client, replay };
}

export function summarizeClient(entries: readonly ClientEntry[], outcomes: readonly StepOutcome[]): ClientSummary {
  const requests = entries.filter(isRequest);
  const byServer: Record<string, number> = {};
  for (const { server } of requests) if (server !== null) byServer[server] = (byServer[server] ?? 0) + 1;
  return {
    steps: outcomes.map((outcome) => stepSummary(entries, outcome)),
    requests: { total: requests.length, failed: requests.filter(({ error }) => error !== null).length, byServer },
    dns: {
      answers: entries.filter((entry) => isAnswer(entry) && entry.by === 'client').length,
      failed: entries.filter((entry) => entry.kind === 'no-answer' && entry.by === 'client').length,
    },
    seen: answerSets(entries, 'client').map(({ addresses }) => addresses),
  };
}

function stepSummary(entries: readonly ClientEntry[], outcome: StepOutcome): StepSummary {
  const { name, action, ok, missing, answer: expected, startedAt, endedAt } = outcome;
  const during = entries.filter(({ at }) => at >= startedAt && at <= endedAt);
  const shows = during
    .filter(isAnswer)
    .find(({ by, addresses }) => by === 'client' && expected !== null && sameMembers(addresses, expected));
  const failed = during.filter(isRequest).filter(({ error }) => error !== null);
  return {
    name,
    action,
    ok,
    missing,
    tookMs: endedAt - startedAt,
    toAnswerMs: shows === undefined ? null : shows.at - startedAt,
    toLastFailedRequestMs: failed.length === 0 ? null : (failed.at(-1)?.at ?? startedAt) - startedAt,
    failedRequests: failed.length,
  };
}

/** The answers of the demo's service according to `opengslb replay --json`. */
export interface Replayed {
  readonly events: number;
  /** The sequence of answers, each sorted. */
  readonly answered: readonly (readonly string[])[];
}

const shownAnswer = z.object({ A: z.object({ addresses: z.array(z.object({ address: z.string() })) }).optional() }).nullable();
const replayReport = z.object({
  events: z.number(),
  timeline: z.array(z.object({ service: z.string(), to: shownAnswer })),
});

export function readReplay(json: string): Replayed {
  const { events, timeline } = replayReport.parse(JSON.parse(json));
  const answered: string[][] = [];
  for (const { to } of timeline.filter((entry) => entry.service === service)) {
    const addresses = (to?.A?.addresses ?? []).map(({ address }) => address).sort();
    if (addresses.join() !== answered.at(-1)?.join()) answered.push(addresses);
  }
  return { events, answered };
}

/** Whether `replayed` contains all observed answers in order. A client with a cache can miss short changes. */
function isSubsequence(seen: readonly (readonly string[])[], replayedAnswers: readonly (readonly string[])[]): boolean {
  let next = 0;
  for (const addresses of replayedAnswers) if (seen[next]?.join() === addresses.join()) next += 1;
  return next === seen.length;
}
