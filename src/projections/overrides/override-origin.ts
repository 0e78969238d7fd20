/** Which entry decides about an override: one for this node only takes precedence until it ends, or a newer shared one arrives. */
import { type Entry, entriesOf, wholeEntry } from '../intent/intent.ts';
import { overrideName } from '../intent/intent-subjects.ts';
import type { State } from '../state.ts';

type Sources = Pick<State, 'intent' | 'at'>;

/** Whether the entry sets a value that has not expired. */
export function isSet(entry: Entry | undefined, now: number): entry is Entry {
  return entry !== undefined && entry.value !== null && (entry.until === undefined || entry.until > now);
}

export function decidingEntry({ intent, at }: Sources, name: string): Entry | undefined {
  const [shared, local] = ['override', 'local-override'].map((section) => wholeEntry(entriesOf(intent, { section, name })));
  if (shared === undefined) return local;
  return isSet(local, at) && local.change.version > shared.change.version ? local : shared;
}

export function isOnlyHere(state: Sources, name: string): boolean {
  const entry = decidingEntry(state, name);
  return isSet(entry, state.at) && entry.section === 'local-override';
}

/** Where an override was set; undefined: no entry describes it. */
export function originOfOverride(
  state: Sources,
  override: Parameters<typeof overrideName>[0],
): { readonly node: string; readonly onlyHere: boolean } | undefined {
  const entry = decidingEntry(state, overrideName(override));
  return isSet(entry, state.at) ? { node: entry.change.node, onlyHere: entry.section === 'local-override' } : undefined;
}
