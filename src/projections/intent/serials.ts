/**
 * SOA serials, which peers share as a maximum. A change of a file or of the intent raises them, health never does: it differs between
 * overwatches.
 */
import type { Event } from '../../events/event.ts';
import type { State } from '../state.ts';
import { changesIn, entriesOf, type Intent, wholeEntry } from './intent.ts';

/** The name of the entry that raises the serials of all zones. */
export const allZones = '.';

/** 0: none yet. */
export function serialOf(intent: Intent, zone: string): number {
  return Math.max(storedSerial(intent, zone), storedSerial(intent, allZones));
}

function storedSerial(intent: Intent, name: string): number {
  const value = wholeEntry(entriesOf(intent, { section: 'serial', name }))?.value;
  return typeof value === 'number' ? value : 0;
}

/**
 * Whether no raise has followed the configuration: at the first start, with a new file, or after a crash between a file and its raise. A
 * change at run time comes with its own.
 */
export function isRaiseDue({ intent, history, configuration }: State): boolean {
  const raise = wholeEntry(entriesOf(intent, { section: 'serial', name: allZones }))?.change;
  if (raise === undefined || configuration === undefined) return true;
  return raise.at < configuration.at && history.changes.every(({ position }) => position < configuration.position);
}

/** The names of the serials that the event may have raised. */
export function raisedSerials(event: Event): readonly string[] {
  return changesIn(event).flatMap(({ entries }) => entries.filter(({ section }) => section === 'serial').map(({ name }) => name));
}

/** The greater of Unix time and the current serial + 1. */
export function nextSerial(intent: Intent, zone: string, now: number): number {
  const zones = zone === allZones ? [...(intent.get('serial')?.keys() ?? [])] : [zone];
  return zones.reduce((next, each) => Math.max(next, serialOf(intent, each) + 1), Math.floor(now / 1_000));
}
