/**
 * The entries that name the primaries of a service: one that a person has chosen, and one that a drain implies. The later one counts,
 * but a drain replaces no choice that it had not seen: its primary would be a server that no person has promoted.
 *
 * The implied one is in the section `serial`, like an assertion, so it is not listed, and prevents no undo.
 */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { primaryChosen } from '../../events/traffic-moves/primaries.ts';
import { type Entry, entriesOf, type Intent, type Subject, wholeEntry } from './intent.ts';

export const impliedPrefix = '.primary ';

export const primaryValue = z.object({
  ...primaryChosen.data.omit({ service: true }).shape,
  /** The primary that the drain has replaced, if it does not return by itself. */
  from: address.optional(),
  /** Of a wildcard: the region that was chosen, which later names of clusters inherit. */
  region: z.string().optional(),
  /** The change of the last choice that the drain had seen. */
  after: z.object({ id: z.string(), version: z.string() }).optional(),
});
export type PrimaryValue = z.output<typeof primaryValue>;

export const impliedSubject = (service: string): Subject => ({ section: 'serial', name: `${impliedPrefix}${service}` });

/** Undefined: the subject names no primary. */
export function serviceOfPrimary({ section, name }: Subject): string | undefined {
  if (section === 'primary') return name;
  return section === 'serial' && name.startsWith(impliedPrefix) ? name.slice(impliedPrefix.length) : undefined;
}

export function chosenPrimaryEntry(intent: Intent, service: string): Entry | undefined {
  return wholeEntry(entriesOf(intent, { section: 'primary', name: service }));
}

export function latestPrimaryEntry(intent: Intent, service: string): Entry | undefined {
  const chosen = chosenPrimaryEntry(intent, service);
  const implied = wholeEntry(entriesOf(intent, impliedSubject(service)));
  if (chosen === undefined || implied === undefined) return chosen ?? implied;
  const { id, version = '' } = valueOfPrimary(implied)?.after ?? {};
  // Several overwatches may execute one command, each with a version of its own.
  const hasSeen = id === chosen.change.id || version >= chosen.change.version;
  return hasSeen && implied.change.version > chosen.change.version ? implied : chosen;
}

/** Undefined: there is no entry, or this release cannot read it. */
export function valueOfPrimary(entry: Pick<Entry, 'value'> | undefined): PrimaryValue | undefined {
  return primaryValue.safeParse(entry?.value).data;
}
