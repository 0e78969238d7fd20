/** The timeline of a simulation for people: the same change on several overwatches is one entry. */
import type { AnswerChange } from './followed-answers.ts';
import type { StepEntry } from './simulation.ts';

export interface MergedChange extends Omit<AnswerChange, 'overwatch' | 'isRestart'> {
  /** In chronological order, with the time after the first one. */
  readonly overwatches: readonly { readonly name: string; readonly afterMs: number }[];
}

/** Changes further apart are shown as separate entries, because each may have its own cause. */
const togetherMs = 10_000;

/** Overwatches list the servers of agents in the order in which these have reached them. */
function inFixedOrder(key: string, value: unknown): unknown {
  return key === 'addresses' ? (value as readonly object[]).map((entry) => JSON.stringify(entry)).sort() : value;
}

export function mergeTimeline(entries: readonly (AnswerChange | StepEntry)[]): readonly (MergedChange | StepEntry)[] {
  const merged: (MergedChange | StepEntry)[] = [];
  /** The last entry of each service and change. */
  const open = new Map<string, { readonly at: number; readonly overwatches: { readonly name: string; readonly afterMs: number }[] }>();
  const lastChanges = new Map<string, number>();
  for (const entry of entries) {
    if ('step' in entry) {
      merged.push(entry);
      continue;
    }
    const { at, overwatch, service, from, to, cause } = entry;
    const key = JSON.stringify([service, from, to], inFixedOrder);
    const known = open.get(key);
    const place = JSON.stringify([service, overwatch]);
    const changedAt = lastChanges.get(place) ?? Number.NEGATIVE_INFINITY;
    lastChanges.set(place, at);
    // An overwatch that has changed its answer since then has its own later change.
    if (known !== undefined && at - known.at <= togetherMs && changedAt < known.at) {
      known.overwatches.push({ name: overwatch, afterMs: at - known.at });
      continue;
    }
    const next = { at, service, from, to, cause, overwatches: [{ name: overwatch, afterMs: 0 }] };
    open.set(key, next);
    merged.push(next);
  }
  return merged;
}
