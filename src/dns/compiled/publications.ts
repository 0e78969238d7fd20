/**
 * Ends each set of changes to the answer table with a publication: a number, a log position and a time that readers see, and a new epoch.
 * An older publication never replaces a newer one (I6).
 */
import assert from 'node:assert/strict';
import type { TableContents } from './contents/table-contents.ts';
import { type Control, isEpochPast, nextEpoch, type Publication, setPublication } from './control.ts';
import type { VariantCounters } from './counters/variant-counters.ts';

export interface Publications {
  last(): Publication;
  /** Call before the changes of this position. */
  checkOrder(position: number): void;
  /** Readers need other buffers, of the table or of the counters. They get them with the next publication. */
  requireActivation(): void;
  /** Assigns the next number and starts a new epoch. Default: time and position of the last publication. */
  finish(served: Pick<TableContents, 'activate' | 'reclaim'>, at?: number, position?: number): void;
}

export function createPublications(control: Control, counters: Pick<VariantCounters, 'reclaim'>): Publications {
  let last: Publication = { number: 0, position: 0, at: 0 };
  let needsActivation = false;
  const checkOrder = (position: number): void => {
    if (position < last.position) assert.fail(`I6: a publication of position ${position} came after one of ${last.position}`);
  };
  return {
    last: () => last,
    checkOrder,
    requireActivation() {
      needsActivation = true;
    },
    finish(served, at = last.at, position = last.position) {
      checkOrder(position);
      if (needsActivation) served.activate();
      needsActivation = false;
      last = { number: last.number + 1, position, at };
      setPublication(control, last);
      nextEpoch(control);
      served.reclaim();
      counters.reclaim((epoch) => isEpochPast(control, epoch));
    },
  };
}
