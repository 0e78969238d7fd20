/**
 * Timers in the state: an override expires, an agent becomes stale. Timers fire in order of time, then kind (in the
 * order of the table), then key. The queue stores only the time; the projection that owns the kind defines the effect.
 * The queue is derived from the projections, so snapshots and digests omit it.
 *
 *     heap   a binary heap by (at, kind, key); a deadline that was moved or cancelled leaves an obsolete entry
 *     until  kind -> key -> the current time of the deadline; for each there is an entry in the heap that is not later
 *
 * Postponing a deadline, as each heartbeat does, does not change the heap: the old entry is moved when it reaches the
 * top.
 */

/** In the order in which they fire at one moment. Later kinds are appended; the order of the others never changes. */
export const deadlineKinds = [
  'override-expires',
  'idempotency-key-expires',
  'answer-due',
  'agent-stale',
  'weight-step',
  'key-due',
  'drain-step',
  'shift-step',
  'freeze-expires',
  'address-drain-expires',
  'comparison-due',
] as const;
export type DeadlineKind = (typeof deadlineKinds)[number];

export interface Deadline {
  readonly at: number;
  readonly kind: DeadlineKind;
  readonly key: string;
}

export interface Deadlines {
  readonly heap: readonly Deadline[];
  readonly until: Readonly<Record<DeadlineKind, ReadonlyMap<string, number>>>;
}

export interface MutableDeadlines {
  readonly heap: Deadline[];
  readonly until: Readonly<Record<DeadlineKind, Map<string, number>>>;
}

export function noDeadlines(): MutableDeadlines {
  const until = {} as Record<DeadlineKind, Map<string, number>>;
  for (const kind of deadlineKinds) until[kind] = new Map();
  return { heap: [], until };
}

/** Cancels all deadlines. */
export function forgetDeadlines(deadlines: MutableDeadlines): void {
  deadlines.heap.length = 0;
  for (const kind of deadlineKinds) deadlines.until[kind].clear();
}

/** Sets the deadline of this kind and key and replaces an earlier one; null cancels it. */
export function setDeadline(deadlines: MutableDeadlines, kind: DeadlineKind, key: string, at: number | null): void {
  const until = deadlines.until[kind];
  if (at === null) {
    until.delete(key);
    return;
  }
  // A command with many events sets the deadline of its key for each event; one heap entry is enough.
  const before = until.get(key);
  if (before === at) return;
  until.set(key, at);
  if (before !== undefined && before < at) return;
  push(deadlines.heap, { at, kind, key });
  if (deadlines.heap.length > 2 * countOf(deadlines) + 64) dropObsolete(deadlines);
}

/** When the deadline of this kind and key fires; undefined: no deadline is set. */
export function dueAt(deadlines: Deadlines, kind: DeadlineKind, key: string): number | undefined {
  return deadlines.until[kind].get(key);
}

function countOf({ until }: Deadlines): number {
  return deadlineKinds.reduce((count, kind) => count + until[kind].size, 0);
}

/** The deadline that fires next. */
export function earliestDeadline(deadlines: Deadlines): Deadline | undefined {
  // Obsolete entries are no part of the state, so a reader may remove them.
  const { heap } = deadlines as MutableDeadlines;
  for (;;) {
    const first = heap[0];
    if (first === undefined) return undefined;
    const until = dueAt(deadlines, first.kind, first.key);
    if (until === first.at) return first;
    if (until !== undefined && until > first.at) replaceFirst(heap, { at: until, kind: first.kind, key: first.key });
    else popFirst(heap);
  }
}

/** Removes and returns the next deadline if it is due at `to`. */
export function takeDue(deadlines: MutableDeadlines, to: number): Deadline | undefined {
  // No deadline is earlier than the first entry, whether that one is obsolete or not.
  if (deadlines.heap[0] === undefined || deadlines.heap[0].at > to) return undefined;
  const first = earliestDeadline(deadlines);
  if (first === undefined || first.at > to) return undefined;
  popFirst(deadlines.heap);
  deadlines.until[first.kind].delete(first.key);
  return first;
}

function dropObsolete(deadlines: MutableDeadlines): void {
  const current = new Map<string, Deadline>();
  for (const { kind, key } of deadlines.heap) {
    const at = dueAt(deadlines, kind, key);
    if (at !== undefined) current.set(`${kind} ${key}`, { at, kind, key });
  }
  deadlines.heap.length = 0;
  for (const deadline of current.values()) push(deadlines.heap, deadline);
}

/** Whether `a` fires before `b`. */
export function firesBefore(a: Deadline, b: Deadline): boolean {
  if (a.at !== b.at) return a.at < b.at;
  if (a.kind !== b.kind) return deadlineKinds.indexOf(a.kind) < deadlineKinds.indexOf(b.kind);
  return a.key < b.key;
}

function push(heap: Deadline[], deadline: Deadline): void {
  let at = heap.length;
  heap.push(deadline);
  while (at > 0) {
    const parent = (at - 1) >> 1;
    if (!firesBefore(deadline, heap[parent] as Deadline)) break;
    heap[at] = heap[parent] as Deadline;
    at = parent;
  }
  heap[at] = deadline;
}

function popFirst(heap: Deadline[]): void {
  const last = heap.pop();
  if (last !== undefined && heap.length > 0) replaceFirst(heap, last);
}

function replaceFirst(heap: Deadline[], deadline: Deadline): void {
  let at = 0;
  for (;;) {
    let child = 2 * at + 1;
    if (child >= heap.length) break;
    if (child + 1 < heap.length && firesBefore(heap[child + 1] as Deadline, heap[child] as Deadline)) child += 1;
    if (!firesBefore(heap[child] as Deadline, deadline)) break;
    heap[at] = heap[child] as Deadline;
    at = child;
  }
  heap[at] = deadline;
}

/** null: none of the times is set. */
export function earliest(times: readonly (number | null)[]): number | null {
  return times.reduce(
    (earliestTime, time) => (time !== null && (earliestTime === null || time < earliestTime) ? time : earliestTime),
    null,
  );
}
