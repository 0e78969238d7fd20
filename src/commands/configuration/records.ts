/** Sets or removes the static records of one name and type. `intent-settings.ts` validates them with the whole configuration. */

import { isSame } from '../../base/plain-data.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { recordSetOf } from '../../projections/configuration/record-sets.ts';
import { entriesOf } from '../../projections/intent/intent.ts';
import { settingsIn, toJson } from '../../projections/intent/intent-subjects.ts';
import type { Rejection, SetRecords } from '../command.ts';
import { type Configured, isWanted, liveEntries, settingsWith, wholeSubject } from '../intent/intent-values.ts';
import { remedyOutsideZones } from '../settings/changed-records.ts';

export function recordEntries({ owner, type, records }: SetRecords, state: Configured): readonly IntentEntry[] | Rejection {
  const subject = { section: 'record', name: `${owner} ${type}` };
  const before = settingsIn(state.configuration, subject);
  if (records === null) {
    if (before !== undefined || isWanted(state, subject)) return [wholeSubject(subject, 'removed', state)];
    const { zones } = state.configuration.configuration.dns;
    const isRelative = !owner.includes('.') && zones.length > 0 && !zones.some(({ name }) => name === owner);
    const remedy = isRelative ? remedyOutsideZones(owner, zones) : '"opengslb records list" lists the records';
    return { rejected: 'unknown-record', error: `${owner} has no ${type} record`, remedy };
  }
  const settings = recordSetOf(owner, records);
  const wanted = settingsWith(liveEntries(entriesOf(state.intent, subject), state.at), before);
  return isSame(settings, before) && isSame(settings, wanted) ? [] : [wholeSubject(subject, toJson({ settings }), state)];
}
