/**
 * Infers what one nameserver has for all names, from its replies about a few. A nameserver gets the changes of a zone in their order, so a
 * reply about one name also tells about those that changed before or after it.
 *
 *     a name                                                  the nameserver
 *     has changed in the zone                                 is assumed to have the former records
 *     has a stale reply, or changed after a name with one     has stale records
 *     has a current reply, or changed before a name with one  has the current records; after stale ones, only at the third time
 */
import { isSame } from '../../../base/plain-data.ts';

export interface NameRecords {
  readonly addresses: readonly string[];
  readonly isOwned: boolean;
}

/** The records of a name in the zone. `changedAt`: 0 if no change has been seen. */
export interface ExpectedRecords extends NameRecords {
  readonly changedAt: number;
}

/** What a nameserver has instead. */
export interface Lag extends NameRecords {
  /** Since when replies have shown these records. Undefined: they are only assumed. */
  readonly staleSince: number | undefined;
}

interface OpenLag extends Lag {
  readonly currentInRow: number;
}

export interface NameserverCopy {
  lagOf(name: string): Lag | undefined;
  /** Whether these are neither the records of the zone, nor those that the nameserver had before. */
  isUnexpected(name: string, records: NameRecords): boolean;
  /** Call it after the zone has got the change. */
  noteChange(name: string, before: Lag): void;
  forget(name: string): void;
  /** The names whose replies tell most: the last and the first of those that may be stale. */
  openNames(): readonly string[];
  /** `recovering`: further current replies would end a lag. */
  noteReplies(replies: ReadonlyMap<string, NameRecords>, at: number): 'same' | 'changed' | 'recovering';
}

/** The instances behind an anycast address get a change at different times. */
const currentRepliesMin = 3;

export const isSameRecords = (one: NameRecords, other: NameRecords): boolean =>
  one.isOwned === other.isOwned && isSame(one.addresses, other.addresses);

/** `zone`: the caller keeps it current. */
export function createNameserverCopy(zone: ReadonlyMap<string, ExpectedRecords>): NameserverCopy {
  const lags = new Map<string, OpenLag>();
  const changedAt = (name: string): number => zone.get(name)?.changedAt ?? 0;

  function noteReplies(replies: ReadonlyMap<string, NameRecords>, at: number): ReturnType<NameserverCopy['noteReplies']> {
    const stale = new Map([...replies].filter(([name, records]) => !isSameRecords(records, zone.get(name) ?? records)));
    // A name that was never behind proves nothing about the others.
    const current = new Set([...replies.keys()].filter((name) => lags.has(name) && !stale.has(name)));
    const currentAt = Math.max(...Array.from(current, changedAt));
    const staleAt = Math.min(...Array.from(stale.keys(), changedAt).filter((time) => time >= currentAt));
    let [isChanged, isRecovering] = [false, false];
    for (const [name, records] of stale) {
      const known = lags.get(name);
      // One that gets other records after a further change still follows, however late. Without a change, its instances only differ.
      const isNew = known === undefined || (!isSameRecords(known, records) && (known.staleSince ?? -1) < changedAt(name));
      if (isNew) lags.set(name, { ...records, staleSince: undefined, currentInRow: 0 });
    }
    for (const [name, lag] of lags) {
      if (stale.has(name) || (!current.has(name) && changedAt(name) >= staleAt)) {
        isChanged ||= lag.staleSince === undefined;
        lags.set(name, { ...lag, staleSince: lag.staleSince ?? at, currentInRow: 0 });
      } else if (changedAt(name) > currentAt) continue;
      else if (lag.staleSince === undefined || lag.currentInRow + 1 >= currentRepliesMin) isChanged = lags.delete(name);
      else {
        isRecovering = true;
        lags.set(name, { ...lag, currentInRow: lag.currentInRow + 1 });
      }
    }
    if (isChanged) return 'changed';
    return isRecovering ? 'recovering' : 'same';
  }

  return {
    lagOf: (name) => lags.get(name),
    isUnexpected: (name, records) => ![zone.get(name), lags.get(name)].some((known) => known && isSameRecords(known, records)),
    noteChange(name, before) {
      const known = lags.get(name);
      const lag = known?.staleSince === undefined ? before : known;
      if (isSameRecords(lag, zone.get(name) ?? lag)) lags.delete(name);
      else lags.set(name, { ...lag, currentInRow: 0 });
    },
    forget: (name) => void lags.delete(name),
    openNames() {
      const names = [...lags.keys()].sort((one, other) => changedAt(one) - changedAt(other));
      return [...names.slice(-1), ...names.slice(0, -1).slice(0, 1)];
    },
    noteReplies,
  };
}
