/**
 * SOA serials, which peers share as a maximum. A change of a file or of the intent raises them, health never does: it differs between
 * overwatches.
 */
import { entriesOf, type Intent, wholeEntry } from './intent.ts';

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

/** The greater of Unix time and the current serial + 1. */
export function nextSerial(intent: Intent, zone: string, now: number): number {
  const zones = zone === allZones ? [...(intent.get('serial')?.keys() ?? [])] : [zone];
  return zones.reduce((next, each) => Math.max(next, serialOf(intent, each) + 1), Math.floor(now / 1_000));
}
