/**
 * Counts routine check results (`projections/health/routine-results.ts`) instead of applying them. The states lag behind meanwhile, and
 * catch up before anything can read what they lack:
 *
 *     next                                      these results are applied before it
 *     a routine result                          none
 *     another result                            those of its service
 *     another event, a deadline, or the end     all
 */

import type { Event } from '../events/event.ts';
import { families } from '../projections/answers/address-family.ts';
import { earliestDeadline } from '../projections/deadlines.ts';
import type { MutableBackendHealth } from '../projections/health/health.ts';
import { evolveRoutine, healthIfRoutine, passRoutine, reachedBy } from '../projections/health/routine-results.ts';
import type { MutableState, State } from '../projections/state.ts';
import type { ResultColumns, ResultKind, ResultRun } from './log/log.ts';

export interface SkippedResults {
  /** Applies or counts the results of the run from position `begin` up to, and without, `end`. */
  addRun(run: ResultRun, begin: number, end: number): void;
  addEvent(event: Event): void;
  /** Applies all counted results. */
  catchUp(): void;
}

/** A kind whose results are being counted. */
interface Counted {
  readonly kind: number;
  /** Of its server, in each state. */
  readonly healths: readonly MutableBackendHealth[];
}

/** By the index of a kind. Typed arrays, because a day has many millions of results. */
interface Tallies {
  readonly kinds: readonly ResultKind[];
  /** 0: the next result may not be routine. */
  readonly counts: Float64Array;
  /** Of the last result. */
  readonly positions: Float64Array;
  readonly times: Float64Array;
  /** The index in `families` of the one that it reaches, or the index after them. */
  readonly reaches: Uint8Array;
}

/** `apply` applies an event to all states, with the deadlines before it. Nothing else may change them. */
export function createSkippedResults(states: readonly MutableState[], apply: (event: Event) => void): SkippedResults {
  let tallies = talliesFor([]);
  /** By service. */
  const counted = new Map<string, Counted[]>();
  /** The newest two. A block has a result of each of its kinds, so these contain the last ones. */
  let blocks: readonly ResultColumns[] = [];
  /** The last counted result; position 0: the states are there. */
  const end = { position: 0, at: 0 };
  /** By `reaches`: the position of the last counted result. */
  const reached = new Float64Array(families.length + 1);
  /** Undefined: not known since the last event. */
  let dueAt: number | undefined;

  function passTime(): void {
    if (end.position === 0) return;
    for (const state of states) passRoutine(state, end, (family) => reached[families.indexOf(family)] as number);
    end.position = 0;
  }

  function applyCounted({ kind, healths }: Counted): void {
    const { counts, positions, times } = tallies;
    const position = positions[kind] as number;
    const last = (blocks.findLast(({ first }) => first <= position) as ResultColumns).resultAt(position, times[kind] as number);
    for (const health of healths) evolveRoutine(health, last, counts[kind] as number);
    counts[kind] = 0;
  }

  function catchUp(): void {
    passTime();
    if (counted.size === 0) return;
    for (const ofService of counted.values()) ofService.forEach(applyCounted);
    counted.clear();
  }

  function addEvent(event: Event): void {
    catchUp();
    apply(event);
    dueAt = undefined;
  }

  function applyResult(result: Event, service: string): void {
    passTime();
    counted.get(service)?.forEach(applyCounted);
    counted.delete(service);
    apply(result);
    dueAt = undefined;
  }

  /** Kinds that the block has too keep their counts. */
  function beginBlock(columns: ResultColumns): void {
    const kinds = columns.kinds();
    if (kinds !== tallies.kinds) {
      const next = talliesFor(kinds);
      const indexes = new Map(kinds.map((kind, index) => [kind, index]));
      const move = (each: Counted): Counted[] => {
        const kind = indexes.get(tallies.kinds[each.kind] as ResultKind);
        if (kind === undefined) applyCounted(each);
        else for (const list of ['counts', 'positions', 'times'] as const) next[list][kind] = tallies[list][each.kind] as number;
        return kind === undefined ? [] : [{ kind, healths: each.healths }];
      };
      for (const [service, ofService] of counted) counted.set(service, ofService.flatMap(move));
      tallies = next;
    }
    blocks = [...blocks.slice(-1), columns];
  }

  /** Counts the result at `begin` and those after it, up to one of a kind that has no count. Returns the position of that one. */
  function count({ columns: { order, first }, at }: ResultRun, begin: number, until: number): number {
    const { counts, positions, times, reaches } = tallies;
    let index = begin - first;
    do {
      const kind = order[index] as number;
      counts[kind] = (counts[kind] as number) + 1;
      times[kind] = at;
      positions[kind] = reached[reaches[kind] as number] = first + index;
      index += 1;
    } while (index < until - first && counts[order[index] as number] !== 0);
    end.position = first + index - 1;
    end.at = at;
    return first + index;
  }

  /** If it is, its results are counted from now on. */
  function isRoutine(kind: number): boolean {
    if (tallies.counts[kind] !== 0) return true;
    const { data } = tallies.kinds[kind] as ResultKind;
    const healths = states.map((state) => healthIfRoutine(state, data));
    if (!healths.every((health) => health !== undefined)) return false;
    counted.getOrInsertComputed(data.service, () => []).push({ kind, healths });
    return true;
  }

  function addRun(run: ResultRun, begin: number, until: number): void {
    const { columns, at } = run;
    if (columns !== blocks.at(-1)) beginBlock(columns);
    for (let position = begin; position < until;) {
      dueAt ??= earliestDueAt(states);
      if (at >= dueAt) addEvent(columns.resultAt(position++, at));
      else if (isRoutine(columns.order[position - columns.first] as number)) position = count(run, position, until);
      else {
        const result = columns.resultAt(position++, at);
        applyResult(result, result.data.service);
      }
    }
  }

  return { addRun, addEvent, catchUp };
}

function talliesFor(kinds: readonly ResultKind[]): Tallies {
  const zeros = (): Float64Array => new Float64Array(kinds.length);
  const reaches = kinds.map(({ data }) => {
    const family = reachedBy(data);
    return family === undefined ? families.length : families.indexOf(family);
  });
  return { kinds, counts: zeros(), positions: zeros(), times: zeros(), reaches: new Uint8Array(reaches) };
}

function earliestDueAt(states: readonly State[]): number {
  let earliest = Number.POSITIVE_INFINITY;
  for (const { deadlines } of states) earliest = Math.min(earliest, earliestDeadline(deadlines)?.at ?? earliest);
  return earliest;
}
