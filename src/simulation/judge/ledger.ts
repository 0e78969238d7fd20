/**
 * What people have asked for, and which values each overwatch can have of it. An overwatch *may* have a change from the moment that a
 * message could have reached it. It *must* have the change once a command has said so, and *will* have it if the world stays as it is.
 * The possible values of a subject are those of the changes that it may have, without those that are replaced by a change that it must
 * have, or in the *eventual* view will have. A later change replaces an earlier one:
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
import type { Edit, Kind, Subject, Values } from './subjects.ts';
import type { Truth } from './truth.ts';

/** `now`: what holds at this moment, whatever is under way. `eventual`: what holds once everything has arrived that can arrive. */
export type Outlook = 'now' | 'eventual';

export interface Change {
  /** An overwatch or agent. It is empty for the installation as it began. */
  readonly origin: string;
  readonly isFile: boolean;
  readonly at: number;
  /** A change inherits the wrong time of a change that it replaces, so this is also false if a peer may lack such a change. */
  hadRightClock: boolean;
  readonly mayBeOn: Set<string>;
  /** With the time of its arrival. */
  readonly mustBeOn: Map<string, number>;
  willBeOn: ReadonlySet<string>;
  /** Whether its command still runs without a result. */
  isPending: boolean;
  isAcknowledged: boolean;
  /** Whether each overwatch judges it by itself, so that their results may differ until a person acts. */
  isLocal: boolean;
  /** Whether its effect may still be growing. */
  isGradual: boolean;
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
  readonly outlook: Outlook;
  /** The entries that give the values. */
  readonly used: ReadonlySet<Entry>;
  /** These and the replaced ones. */
  readonly received: ReadonlySet<Entry>;
}

export interface Ledger {
  /** Subjects that have or had a value. An omitted argument selects all. */
  subjects<K extends Kind>(kind?: K, service?: string): readonly Subject<K>[];
  entriesOf(subject: Subject): readonly Entry[];
  /** All values that it has ever had. */
  valuesOf<K extends Kind>(subject: Subject<K>): Edit<K>['values'];
  readerOf(overwatch: string, outlook?: Outlook): Reader;
  /** When the entry last had an effect on the overwatch. Infinity: that may still happen. */
  effectiveAt(entry: Entry, overwatch: string): number;
  /** When a change has last expired. */
  expiredAt(): number;
  /** The change is pending. */
  begin(origin: string, edits: readonly Edit[], isFile?: boolean): Change;
  /** `confirming`: the overwatches that have it, besides its origin. */
  acknowledge(change: Change, confirming?: readonly string[]): void;
  /** For a change that was rejected. */
  withdraw(change: Change): void;
  /** The overwatch has lost what it received since then. */
  lose(overwatch: string, since: number): void;
  /** Call it after each change of the network or of nodes, and once a second. */
  deliver(): void;
  /** The world has come to rest, so each overwatch has the changes that it will have. */
  settle(): void;
  /** From now on, the judge cannot know when something expires. */
  doubtTime(): void;
}

/** What the judge reads for one overwatch at one moment. */
export interface ReadingContext {
  readonly truth: Truth;
  readonly ledger: Ledger;
  readonly reader: Reader;
}

/** For an effect that the manual leaves open. */
export function perhaps(edits: readonly Edit[], { reader }: { readonly reader: Reader }): readonly Edit[] {
  return edits.map(({ revise: _revise, ...each }) => ({
    ...each,
    values: [...each.values, ...reader.possible(each.kind, each.service, each.name)],
  }));
}

const changeOn = (truth: Truth, origin: string, isFile: boolean): Change => ({
  origin,
  isFile,
  at: truth.now(),
  hadRightClock: truth.hasRightClock(origin),
  mayBeOn: new Set([origin]),
  mustBeOn: new Map(),
  willBeOn: new Set(),
  isPending: true,
  isAcknowledged: false,
  isLocal: false,
  isGradual: false,
  isQuiet: false,
});

/** Only an agent itself sends its changes. A node whose disk fails may pass nothing on. */
function deliverChange(truth: Truth, change: Change): void {
  const { overwatches } = truth;
  const { origin, mayBeOn, mustBeOn } = change;
  const senders = overwatches.includes(origin) ? overwatches : [origin];
  const willBeOn = new Set(mustBeOn.keys());
  // The second round reaches the peer of a peer.
  for (const to of [...overwatches, ...overwatches]) {
    if (senders.some((from) => mayBeOn.has(from) && truth.mayBeLinked(from, to))) mayBeOn.add(to);
    if (senders.some((from) => willBeOn.has(from) && truth.areLinked(from, to) && !truth.hasDiskFault(from))) willBeOn.add(to);
  }
  change.willBeOn = willBeOn;
}

/** A change that expires is certain for this share of its time, because its overwatch measures that time by itself. */
const certainShare = 0.9;

export function createLedger(truth: Truth, initial: readonly Edit[]): Ledger {
  const { now, overwatches } = truth;
  const entries = new Map<Kind, Map<string, Map<string, Entry[]>>>();
  const changes: Change[] = [];
  const expiries: number[] = [];
  let isTimeDoubtful = false;
  let settledAt = -Infinity;
  const entriesOf = ({ kind, service, name }: Subject): readonly Entry[] => entries.get(kind)?.get(service)?.get(name) ?? [];
  const isCertainOn = (node: string, outlook: Outlook, { isAcknowledged, isGradual, mustBeOn, willBeOn }: Change): boolean =>
    isAcknowledged && (outlook === 'now' ? !isGradual && mustBeOn.has(node) : mustBeOn.has(node) || willBeOn.has(node));

  function valuesNow({ values, expiresAt, change }: Entry, outlook: Outlook): Entry['values'] {
    if (expiresAt === undefined) return values;
    if (!isTimeDoubtful && expiresAt < (outlook === 'now' ? settledAt : now())) return [undefined];
    return !isTimeDoubtful && now() - change.at < certainShare * (expiresAt - change.at) ? values : [...values, undefined];
  }

  function effectiveAt(entry: Entry, node: string): number {
    const { change, expiresAt = Infinity } = entry;
    if (!isCertainOn(node, 'now', change) || valuesNow(entry, 'now').length > entry.values.length) return Infinity;
    return Math.max(change.mustBeOn.get(node) as number, expiresAt < now() ? expiresAt : -Infinity);
  }

  /** `known`: the values of the entries that were visited already. */
  function valuesAfter(received: readonly Entry[], node: string, outlook: Outlook, known: Map<Entry, Entry['values']>) {
    const certain = received.filter(({ change }) => isCertainOn(node, outlook, change));
    // Files that differ between the overwatches suspend the later changes of their subjects.
    const mayDiffer = ({ change }: Entry): boolean => change.isLocal && !change.isAcknowledged;
    const current = received.filter((entry) => mayDiffer(entry) || !certain.some(({ replaces }) => replaces.has(entry)));
    function valuesOf(entry: Entry): Entry['values'] {
      if (entry.revised === undefined) return valuesNow(entry, outlook);
      const earlier = received.slice(0, received.indexOf(entry));
      const revised = valuesAfter(earlier, node, outlook, known).values.map(entry.revised);
      // The entry may arrive first, and a file that differs between the overwatches suspends it.
      const isJoined = earlier.every(({ change }) => isCertainOn(node, outlook, change) && (!change.isFile || change.origin === ''));
      return [...new Set(isJoined && entry.change.hadRightClock ? revised : [...revised, ...entry.values])];
    }
    const values: Entry['values'] = current.flatMap((entry) => known.getOrInsertComputed(entry, () => valuesOf(entry)));
    return { current, values: certain.length === 0 ? [...values, undefined] : values };
  }

  function readerOf(node: string, outlook: Outlook = 'now'): Reader {
    const [used, received] = [new Set<Entry>(), new Set<Entry>()];
    return {
      outlook,
      used,
      received,
      possible<K extends Kind>(kind: K, service: string, name: string) {
        const all = entriesOf({ kind, service, name });
        // The judge asks for thousands of subjects a second, and most have no entry.
        if (all.length === 0) return [undefined];
        const own = all.filter(({ change }) => change.mayBeOn.has(node));
        const { current, values } = valuesAfter(own, node, outlook, new Map());
        for (const entry of current) used.add(entry);
        for (const entry of own) received.add(entry);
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
    if (edit.expiresAt !== undefined) expiries.push(edit.expiresAt);
  }

  function subjects<K extends Kind>(kind?: K, only?: string): readonly Subject<K>[] {
    if (kind === undefined) return [...entries.keys()].flatMap((each) => subjects(each as K));
    const services = only === undefined ? [...(entries.get(kind)?.keys() ?? [])] : [only];
    return services.flatMap((service) => Array.from(entries.get(kind)?.get(service)?.keys() ?? [], (name) => ({ kind, service, name })));
  }

  const everywhere = { mayBeOn: new Set(overwatches), mustBeOn: new Map(overwatches.map((name) => [name, 0])) };
  const first: Change = { ...changeOn(truth, '', true), ...everywhere, hadRightClock: true, isPending: false, isAcknowledged: true };
  for (const edit of initial) add(first, edit);

  return {
    entriesOf,
    valuesOf: <K extends Kind>(subject: Subject<K>) => entriesOf(subject).flatMap(({ values }) => values as Edit<K>['values']),
    readerOf,
    effectiveAt,
    expiredAt: () => Math.max(...expiries.filter((at) => at <= now())),
    subjects,
    begin(origin, edits, isFile = false) {
      const change = changeOn(truth, origin, isFile);
      for (const edit of edits) add(change, edit);
      changes.push(change);
      deliverChange(truth, change);
      return change;
    },
    acknowledge(change, confirming = []) {
      Object.assign(change, { isPending: false, isAcknowledged: true });
      for (const node of [change.origin, ...confirming]) {
        change.mayBeOn.add(node);
        change.mustBeOn.set(node, now());
      }
    },
    withdraw(change) {
      change.isPending = false;
      change.mayBeOn.clear();
      change.willBeOn = new Set();
    },
    lose(overwatch, since) {
      for (const { mustBeOn } of changes) if ((mustBeOn.get(overwatch) ?? -1) >= since) mustBeOn.delete(overwatch);
    },
    deliver() {
      for (const change of changes) if (overwatches.some((name) => !change.mustBeOn.has(name))) deliverChange(truth, change);
    },
    settle() {
      settledAt = now();
      for (const change of changes) {
        change.isGradual = false;
        for (const node of change.willBeOn) if (!change.mustBeOn.has(node)) change.mustBeOn.set(node, settledAt);
      }
    },
    doubtTime() {
      isTimeDoubtful = true;
    },
  };
}
