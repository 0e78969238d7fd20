/**
 * Freezes as entries, and the events that follow from those. The freeze of all services and that of one service are independent: the
 * service is frozen while either lasts.
 *
 *     command   services   entries
 *     start     all        one, also for services that are added later
 *     start     some       each of them
 *     end       all        every freeze
 *     end       some       each of them; rejected for one that only the freeze of all services, or of its wildcard, covers
 */
import { shellCommand } from '../../base/shell-command.ts';
import { durationText } from '../../base/values/duration.ts';
import { freezeMsMax } from '../../base/values/vocabulary.ts';
import type { NewEvent } from '../../events/event.ts';
import { freezeStarted } from '../../events/freezes/freezes.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { freezeOf } from '../../projections/freezes/freezes.ts';
import { entriesOf, wholeEntry } from '../../projections/intent/intent.ts';
import { isSet } from '../../projections/overrides/override-origin.ts';
import { allServices } from '../../projections/traffic-moves/traffic-moves.ts';
import type { Rejection } from '../command.ts';
import { unknownService } from '../configuration/unknown-service.ts';
import { type Configured, fieldsOf, type Valued } from '../intent/intent-values.ts';
import type { EndFreeze, StartFreeze } from './freeze-commands.ts';

/** By how much the clock of the origin may be ahead. */
const clockToleranceMs = 600_000;

export function freezeEntries({ services, forMs, reason }: StartFreeze, state: Configured): readonly IntentEntry[] | Rejection {
  const unknown = services?.find((service) => !state.configuration.domains.has(service));
  if (unknown !== undefined) return unknownService(state, unknown);
  return Array.from(new Set(services ?? [allServices]), (scope) => entryOf(scope, { value: { reason }, until: state.at + forMs }, state));
}

export function endFreezeEntries({ services }: EndFreeze, state: Configured): readonly IntentEntry[] | Rejection {
  // The freeze of a service that was removed can still be ended.
  for (const service of services?.filter((each) => !state.freezes.has(each)) ?? []) {
    if (!state.configuration.domains.has(service)) return unknownService(state, service);
    const wildcard = freezeOf(state, service)?.service;
    if (wildcard !== undefined && !services?.includes(wildcard))
      return {
        rejected: 'configuration-inconsistent',
        error: `${service} has no freeze of its own: it is frozen with ${wildcard}`,
        remedy: `freeze the names that need it with "opengslb freeze --service", then run "${shellCommand`opengslb freeze --end --service ${wildcard}`}"`,
      };
    if (state.freezes.has(allServices))
      return {
        rejected: 'configuration-inconsistent',
        error: `${service} has no freeze of its own: all names are frozen`,
        remedy: 'freeze the names that need it with "opengslb freeze --service", then undo the freeze of all',
      };
  }
  const scopes = [...state.freezes.keys()].filter((scope) => services === null || services.includes(scope));
  return scopes.map((scope) => entryOf(scope, { value: null }, state));
}

function entryOf(scope: string, value: Valued, { freezes }: Configured): IntentEntry {
  const known = freezes.get(scope);
  const previous = known === undefined ? { value: null } : { value: { reason: known.reason }, until: known.until };
  return { section: 'freeze', name: scope, ...value, previous };
}

/** Also for a service that is unknown here yet. A text: why the entry is suspended. Undefined: it is invalid. */
export function freezeEffects(scope: string, state: Configured): readonly NewEvent[] | string | undefined {
  const entry = wholeEntry(entriesOf(state.intent, { section: 'freeze', name: scope }));
  const subject = scope === allServices ? {} : { service: scope };
  const known = state.freezes.get(scope);
  const ended = { ...subject, reason: entry?.change.reason || null };
  if (!isSet(entry, state.at)) return known === undefined ? [] : [{ type: 'freeze.ended', data: ended, cause: known.position }];
  const data = freezeStarted.data.safeParse({ ...subject, reason: fieldsOf(entry.value).reason, until: entry.until }).data;
  if (data === undefined) return undefined;
  if (known?.until === data.until && known.reason === data.reason) return [];
  if (data.until <= state.at + freezeMsMax + clockToleranceMs) return [{ type: 'freeze.started', data }];
  return `it would last longer than ${durationText(freezeMsMax)} here: compare the clocks of the overwatches`;
}
