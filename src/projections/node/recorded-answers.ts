/**
 * Compares the digests of answers that a node recorded with the answers that this release computes from the same events. A period in which
 * they differ is *recomputed*: clients may have received other answers than a replay shows. A node records a digest within a minute of each
 * change, so a period includes the time in which the difference can have begun.
 *
 *     event                       open period  result
 *     a digest that differs       no           a period begins `digestDelayMsMax` earlier, but not before the previous digest
 *     a digest that differs       yes          it continues
 *     a digest that matches       any          it ends
 *     start of another version    any          it ends
 */
import type { Event } from '../../events/event.ts';
import { firstAnswerText, mayBeFirstRelease } from '../../events/first-release.ts';
import { redactedAnswers } from '../../events/node/node.ts';
import { answersDigest } from '../answers/answer-text.ts';
import type { State } from '../state.ts';

/** Interval at which a node records the digest of changed answers. */
export const digestIntervalMs = 60_000;
/** Also allows for a busy node. */
export const digestDelayMsMax = 2 * digestIntervalMs;

export interface RecomputedPeriod {
  readonly since: number;
  /** null: it continues after the last event. */
  until: number | null;
  /** The version that answered; null: the log has neither its start nor a checkpoint with its version. */
  readonly version: string | null;
}

export interface DigestComparison {
  compared: number;
  firstDifference: { readonly position: number; readonly at: number } | null;
  readonly periods: RecomputedPeriod[];
  /** No period begins before this time. */
  earliest: number;
  version: string | undefined;
}

/** For the events after this state. */
export function beginComparison({ at, version }: State): DigestComparison {
  return { compared: 0, firstDifference: null, periods: [], earliest: at, version };
}

/** Implements the table above. `state`: after the event. `knownDigest` is tried before all answers are computed. */
export function compareRecorded(comparison: DigestComparison, event: Event, state: State, knownDigest?: () => string): void {
  comparison.earliest ||= event.at;
  if (event.type === 'node.started' && state.version !== comparison.version) endPeriod(comparison, event.at);
  comparison.version = state.version;
  if (event.type !== 'node.attested' || event.data.answers === redactedAnswers) return;
  const { position, at } = event;
  comparison.compared += 1;
  if (knownDigest?.() === event.data.answers || hasAnswers(state, event.data.answers)) {
    endPeriod(comparison, at);
    return;
  }
  comparison.firstDifference ??= { position, at };
  if (comparison.periods.at(-1)?.until === null) return;
  comparison.periods.push({ since: Math.max(comparison.earliest, at - digestDelayMsMax), until: null, version: state.version ?? null });
}

function endPeriod(comparison: DigestComparison, at: number): void {
  const last = comparison.periods.at(-1);
  if (last !== undefined) last.until ??= at;
  comparison.earliest = at;
}

/** Whether the answers of the state are those of a recorded digest. A redacted digest matches all. */
export function hasAnswers(state: State, recorded: string): boolean {
  if (recorded === redactedAnswers || recorded === answersDigest(state)) return true;
  return mayBeFirstRelease(state.version) && recorded === answersDigest(state, firstAnswerText);
}
