/** The newest snapshot before a moment, for `stateAt`. */

import type { EventLog } from '../engine/log/log.ts';
import type { SnapshotFolder } from '../engine/snapshots.ts';
import { isAfter } from './moments/moment.ts';
import type { PastStateOptions } from './past-state.ts';

export function nearestSnapshot(snapshots: SnapshotFolder, log: EventLog): NonNullable<PastStateOptions['restore']> {
  return (moment) => {
    // The event at a position is always applied, because it sets the time of the state.
    const last = 'at' in moment ? moment : { position: moment.position - 1 };
    return snapshots.restore(log, (place) => !isAfter(place, last));
  };
}
