/**
 * What people have asked for, and which values each overwatch can have of it. An overwatch *may* have a change from the moment that a
 * message could have reached it, and *must* have it after the time that delivery needs. The possible values of a subject are those of the
 * changes that it may have, without those that are replaced by a change that it must have. A later change replaces an earlier one:
 *
 *     the earlier change was on the later one's node    both clocks were right    the later change                      replaces it
 *     certainly                                         any                       any                                   yes
 *     perhaps not                                       no                        any                                   perhaps
 *     perhaps not                                       yes                       is a file                             if that is a file too
 *     perhaps not                                       yes                       is a command that changed the value   yes
 *     certainly not                                     yes                       ends the drain for all names          yes
 *
 * A change of some parts has the values that it makes of those before it, if one of those changes may have been concurrent.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Address } from './addresses.ts';
import type { Edit, Kind, Subject, Values } from './subjects.ts';
import { agentReconnectsMs, type Links, sharedWithinMs, type Truth } from './truth.ts';

export interface Change {
  /** An overwatch or agent. */
  readonly origin: string;
  readonly isFile: boolean;
  /** An agent does not repeat a measurement that an overwatch has acknowledged and then lost. */
  readonly isSentOnce: boolean;
  readonly at: number;
  /** A change inherits the wrong time of a change that it replaces, so this is also false if a peer may lack such a change. */
  hadRightClock: boolean;
  readonly mayBeOn: Set<string>;
  /** With the time of its arrival. */
  readonly mustBeOn: Map<string, number>;
  /** Whether its command still runs without a result. */
  isPending: boolean;
  /** Infinity: it was not acknowledged. Later than that for a gradual change. */
  certainFrom: number;
  /** Whether it only changes settings or servers, and its output does not mention a primary. */
  isQuiet: boolean;
}

export interface Entry extends Edit {
  readonly change: Change;
  readonly replaces: ReadonlySet<Entry>;
  /** Its `revise`, with each result computed once. Undefined: no earlier change was concurrent, so its `values` hold. */
  readonly revised: ((value: Edit['values'][number]) => Edit['values'][number]) | undefined;
}

/** Reads for one overwatch at one moment, and remembers the entries on which the results depend. */
export interface Reader {
  possible<K extends Kind>(kind: K, service: string, name: string): readonly (Values[K] | undefined)[];
  /** With `true` where another value is possible too, or the entry is about to expire. */
  readonly used: ReadonlyMap<Entry, boolean>;
  /** The replaced entries that may be arriving from another node now. Such an entry may have moved a primary, and brings that choice. */
  readonly arriving: ReadonlySet<Entry>;
}

export interface Ledger {
  /** Subjects that have or had a value. An omitted argument selects all. */
  subjects<K extends Kind>(kind?: K, service?: string): readonly Subject<K>[];
  entriesOf(subject: Subject): readonly Entry[];
  /** All values that it has ever had. */
  valuesOf<K extends Kind>(subject: Subject<K>): Edit<K>['values'];
  readerOf(overwatch: string): Reader;
  /** The change is pending. */
  begin(origin: string, edits: readonly Edit[], isFile?: boolean): Change;
  acknowledge(change: Change, afterMs?: number): void;
  /** For a change that was rejected. */
  withdraw(change: Change): void;
  /** The overwatch has lost what it received since then. */
  lose(overwatch: string, since: number): void;
  /** The measurements that the overwatch has received may have expired, and agents do not repeat them soon. */
  expireMeasurements(overwatch: string): void;
  /** Call it after each change of the network or of nodes, and once a second. */
  deliver(): void;
  /** From now on, the judge cannot know when something expires. */
  doubtTime(): void;
}

/** What the judge reads for one overwatch at one moment. */
export interface ReadingContext {
  readonly truth: Truth;
  readonly ledger: Ledger;
  readonly reader: Reader;
}

/** The same for the observation of one name. */
export interface ObservingContext extends ReadingContext {
  readonly links: Links;
  readonly overwatch: string;
  readonly service: string;
  /** Since the last observation; 0 after a start. */
  readonly elapsedMs: number;
  readonly hasStarted: boolean;
  /** The addresses of the name at the last observation of another overwatch. */
  readonly lastSeenBy: (overwatch: string) => readonly Address[] | undefined;
}

/** Continues a duration of the last observation, which is -1 while its condition is false. */
export function grown({ elapsedMs }: ObservingContext, ms: number | undefined, isTrue: boolean): number {
  if (!isTrue) return -1;
  return ms === undefined || ms < 0 ? 0 : ms + elapsedMs;
}

/** For an effect that the manual leaves open. */
export function perhaps(edits: readonly Edit[], { reader }: { readonly reader: Reader }): readonly Edit[] {
  return edits.map(({ revise: _revise, ...each }) => ({
    ...each,
    values: [...each.values, ...reader.possible(each.kind, each.service, each.name)],
  }));
}

/** After a step of the system clock, event times approach it by up to 1 %. */
const clockTolerance = 0.01;
const toleranceMs = 2_000;

export function createLedger(truth: Truth, links: Links, initial: readonly Edit[]): Ledger {
  const { now, overwatches } = truth;
  const entries = new Map<Kind, Map<string, Map<string, Entry[]>>>();
  const changes: Change[] = [];
  let isTimeDoubtful = false;
  const entriesOf = ({ kind, service, name }: Subject): readonly Entry[] => entries.get(kind)?.get(service)?.get(name) ?? [];
  const isCertainOn = (node: string, change: Change): boolean => change.certainFrom <= now() && change.mustBeOn.has(node);

  function valuesNow({ values, expiresAt, change }: Entry): Entry['values'] {
    if (expiresAt === undefined) return values;
    const tolerance = isTimeDoubtful ? Infinity : toleranceMs + clockTolerance * (expiresAt - change.at);
    if (now() > expiresAt + tolerance) return [undefined];
    return now() < expiresAt - tolerance ? values : [...values, undefined];
  }

  /** `known`: the values of the entries that were visited already. */
  function valuesAfter(received: readonly Entry[], node: string, known: Map<Entry, Entry['values']>) {
    const certain = received.filter(({ change }) => isCertainOn(node, change));
    const current = received.filter((entry) => !certain.some(({ replaces }) => replaces.has(entry)));
    function valuesOf(entry: Entry): Entry['values'] {
      if (entry.revised === undefined) return valuesNow(entry);
      const earlier = received.slice(0, received.indexOf(entry));
      const revised = valuesAfter(earlier, node, known).values.map(entry.revised);
      // The entry may arrive first, and a file that differs between the overwatches suspends it.
      const isJoined = earlier.every(({ change }) => isCertainOn(node, change) && (!change.isFile || change.origin === ''));
      return [...new Set(isJoined && entry.change.hadRightClock ? revised : [...revised, ...entry.values])];
    }
    const values: Entry['values'] = current.flatMap((entry) => known.getOrInsertComputed(entry, () => valuesOf(entry)));
    return { current, values: certain.length === 0 ? [...values, undefined] : values };
  }

  function readerOf(node: string): Reader {
    const used = new Map<Entry, boolean>();
    const arriving = new Set<Entry>();
    return {
      used,
      arriving,
      possible<K extends Kind>(kind: K, service: string, name: string) {
        const all = entriesOf({ kind, service, name });
        // The judge asks for thousands of subjects a second, and most have no entry.
        if (all.length === 0) return [undefined];
        const received = all.filter(({ change }) => change.mayBeOn.has(node));
        const { current, values } = valuesAfter(received, node, new Map());
        for (const entry of current) used.set(entry, values.length > 1);
        for (const entry of received) if (!used.has(entry) && !entry.change.mustBeOn.has(node)) arriving.add(entry);
        return values as (Values[K] | undefined)[];
      },
    };
  }

  function add(change: Change, edit: Edit): void {
    const before = readerOf(change.origin).possible(edit.kind, edit.service, edit.name);
    const isNew = !before.some((value) => edit.values.some((own) => isDeepStrictEqual(value, own)));
    const isFromFuture = ({ change: earlier }: Entry): boolean =>
      !earlier.hadRightClock && earlier.mayBeOn.has(change.origin) && earlier.mustBeOn.size < overwatches.length;
    const isUndrain = edit.kind === 'drain' && edit.service === '' && edit.values.every((value) => !value);
    const inheritsTime = entriesOf(edit).some(isFromFuture);
    const isReplaced = ({ change: earlier }: Entry): boolean => {
      if (earlier.mustBeOn.has(change.origin)) return true;
      const wins = change.isFile ? earlier.isFile : isNew || (isUndrain && !earlier.mayBeOn.has(change.origin));
      return wins && !earlier.isPending && earlier.hadRightClock && change.hadRightClock;
    };
    const ofKind = entries.getOrInsertComputed(edit.kind, () => new Map<string, Map<string, Entry[]>>());
    const ofService = ofKind.getOrInsertComputed(edit.service, () => new Map<string, Entry[]>());
    const list = ofService.getOrInsertComputed(edit.name, () => []);
    const isConcurrent = list.some(({ change: earlier }) => earlier.mayBeOn.size > 0 && earlier.mustBeOn.size < overwatches.length);
    const results = new Map<unknown, Edit['values']>();
    const revised: Entry['revised'] = (value) => results.getOrInsertComputed(value, () => [edit.revise?.(value)])[0];
    list.push({ ...edit, change, replaces: new Set(list.filter(isReplaced)), revised: isConcurrent && edit.revise ? revised : undefined });
    if (inheritsTime) change.hadRightClock = false;
  }

  /** Only an agent itself sends its changes, but peers pass on those of a cluster. A node with a full disk passes nothing on. */
  function deliverChange({ origin, mayBeOn, mustBeOn }: Change): void {
    const isAgent = (node: string): boolean => !overwatches.includes(node);
    const senders = [...(isAgent(origin) ? [origin] : []), ...(truth.agents.some(({ name }) => name === origin) ? [] : overwatches)];
    // The second round reaches the peer of a peer.
    for (const to of [...overwatches, ...overwatches])
      if (!mayBeOn.has(to) && senders.some((from) => mayBeOn.has(from) && truth.mayBeConnected(from, to))) mayBeOn.add(to);
    const hasSent = (from: string, to: string): boolean =>
      now() - (mustBeOn.get(from) ?? Infinity) > sharedWithinMs &&
      links(from, to) > (isAgent(from) ? agentReconnectsMs : sharedWithinMs) &&
      (isAgent(from) || !truth.hasFullDisk(from));
    for (const to of overwatches) if (!mustBeOn.has(to) && senders.some((from) => hasSent(from, to))) mustBeOn.set(to, now());
  }

  function subjects<K extends Kind>(kind?: K, only?: string): readonly Subject<K>[] {
    if (kind === undefined) return [...entries.keys()].flatMap((each) => subjects(each as K));
    const services = only === undefined ? [...(entries.get(kind)?.keys() ?? [])] : [only];
    return services.flatMap((service) => Array.from(entries.get(kind)?.get(service)?.keys() ?? [], (name) => ({ kind, service, name })));
  }

  const changeOn = (origin: string, isFile: boolean): Change => ({
    origin,
    isFile,
    isSentOnce: false,
    at: now(),
    hadRightClock: truth.hasRightClock(origin),
    mayBeOn: new Set([origin]),
    mustBeOn: new Map(),
    isPending: true,
    certainFrom: Infinity,
    isQuiet: false,
  });
  const everywhere = { mayBeOn: new Set(overwatches), mustBeOn: new Map(overwatches.map((name) => [name, 0])) };
  const first: Change = { ...changeOn('', true), ...everywhere, hadRightClock: true, isPending: false, certainFrom: 0 };
  for (const edit of initial) add(first, edit);

  return {
    entriesOf,
    valuesOf: <K extends Kind>(subject: Subject<K>) => entriesOf(subject).flatMap(({ values }) => values as Edit<K>['values']),
    readerOf,
    subjects,
    begin(origin, edits, isFile = false) {
      const change = { ...changeOn(origin, isFile), isSentOnce: edits.some(({ kind }) => kind === 'measurement') };
      for (const edit of edits) add(change, edit);
      changes.push(change);
      deliverChange(change);
      return change;
    },
    acknowledge(change, afterMs = 0) {
      change.isPending = false;
      change.certainFrom = now() + afterMs;
      change.mustBeOn.set(change.origin, now());
    },
    withdraw(change) {
      change.isPending = false;
      change.mayBeOn.clear();
    },
    lose(overwatch, since) {
      for (const { origin, isSentOnce, mustBeOn } of changes) {
        if ((mustBeOn.get(overwatch) ?? -1) >= since) mustBeOn.delete(overwatch);
        if (isSentOnce && !mustBeOn.has(overwatch)) mustBeOn.delete(origin);
      }
    },
    expireMeasurements(overwatch) {
      for (const { origin, mustBeOn } of changes.filter(({ isSentOnce }) => isSentOnce)) {
        mustBeOn.delete(overwatch);
        mustBeOn.delete(origin);
      }
    },
    deliver() {
      for (const change of changes) if (overwatches.some((name) => !change.mustBeOn.has(name))) deliverChange(change);
    },
    doubtTime() {
      isTimeDoubtful = true;
    },
  };
}
