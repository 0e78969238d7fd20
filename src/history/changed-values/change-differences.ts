/** The values of each subject before and after a change. Dry runs, results and lists of changes all derive them from its entries. */
import { isSame, sorted } from '../../base/plain-data.ts';
import { absenceText, type ShownEntry, shownName, stateText } from '../change-text.ts';

export type Values = Readonly<Record<string, unknown>>;

export interface ShownDifference {
  readonly section: string;
  readonly name: string;
  readonly action: string;
  readonly before?: Values | undefined;
  readonly after?: Values | undefined;
  readonly expires_at?: string | undefined;
}

interface Sides {
  readonly action: 'added' | 'changed' | 'removed' | 'shared';
  readonly before?: Values;
  readonly after?: Values;
}

type Difference = Sides & { readonly section: string; readonly name: string; readonly expires_at?: string };

/** Any other subject, such as a drain, has one value in words, under the name `state`. */
export const hasSettings = (section: string): boolean => ['region', 'domain', 'server', 'record', 'zone', 'webhook'].includes(section);

/** Stands for a value of an earlier configuration file. */
const unknown = '(as configured)';

export function differencesOf(entries: readonly ShownEntry[]): Difference[] {
  const groups = new Map<unknown, [ShownEntry, ...ShownEntry[]]>();
  for (const entry of entries) {
    const group = groups.getOrInsertComputed(isSetting(entry) ? `${entry.section} ${entry.name}` : entry, (): [ShownEntry] => [entry]);
    if (group[0] !== entry) group.push(entry);
  }
  return [...groups.values()].flatMap((group) => {
    const [entry] = group;
    const { section, expires_at: end } = entry;
    const values = isSetting(entry) ? ofSettings(group) : (hasSettings(section) ? ofSubject : ofState)(entry);
    return values === undefined ? [] : [{ section, name: shownName(entry), ...values, ...(end !== undefined && { expires_at: end }) }];
  });
}

/** What an undo of the entries changes. */
export function differencesOfUndo(entries: readonly ShownEntry[]): Difference[] {
  return differencesOf(entries.map((entry) => ({ ...entry, value: entry.previous ?? null, previous: entry.value, expires_at: undefined })));
}

const isSetting = ({ section, setting }: ShownEntry) => setting !== undefined && hasSettings(section);

function sidesOf(before: Values | undefined, after: Values | undefined): Sides {
  if (after === undefined) return { action: 'removed', ...(before && { before }) };
  return before === undefined ? { action: 'added', after } : { action: 'changed', before, after };
}

function ofSettings(entries: readonly ShownEntry[]): Sides {
  const side = (which: 'previous' | 'value'): Values => {
    const values = new Map<string, unknown>();
    for (const { setting = '', [which]: value, configured = { to: unknown } } of entries) {
      const [outer = '', inner] = setting.split('.');
      const { to } = Object(value ?? configured);
      if (to !== undefined) values.set(outer, inner === undefined ? to : { ...Object(values.get(outer)), [inner]: to });
    }
    return Object.fromEntries(values);
  };
  return sidesOf(side('previous'), side('value'));
}

function ofSubject({ value, previous, configured, configured_unknown: isUnknown }: ShownEntry): Sides {
  const settingsOf = (whole: unknown): Values | undefined => {
    const { settings } = Object(whole === null ? configured : whole);
    // The log stores the keys in this order, so a dry run prints what its result will.
    return typeof settings === 'object' && settings !== null ? (sorted(settings) as Values) : undefined;
  };
  const [before, after] = [settingsOf(previous), settingsOf(value)];
  if (after !== undefined && (previous === undefined || (previous === null && isUnknown))) return { action: 'changed', after };
  if (before === undefined || after === undefined) return sidesOf(before, after);
  if (Object(previous).secret !== Object(value).secret)
    return sidesOf({ ...before, secrets: '(hidden)' }, { ...after, secrets: '(changed)' });
  const [from, to] = [Object(previous).position, Object(value).position];
  if (from !== undefined && to !== undefined && from !== to)
    return sidesOf({ ...before, position: from + 1 }, { ...after, position: to + 1 });
  return isSame(before, after) ? { action: 'shared' } : sidesOf(before, after);
}

function ofState(entry: ShownEntry): Sides | undefined {
  const { section, value, previous, configured } = entry;
  if (previous === undefined) return { action: 'changed', after: { state: stateText(entry) } };
  if (previous === null && value === null) return undefined;
  const side = (whole: unknown) => {
    const state = whole === undefined ? absenceText(section) : stateText({ ...entry, value: whole });
    return state === undefined ? undefined : { state };
  };
  return sidesOf(side(previous ?? configured), side(value ?? configured));
}
