/** The one form of a change, for the command line and the dashboard. The lines contain the texts of users, unescaped. */

import { sorted } from '../../base/plain-data.ts';
import { recordKey, recordsText } from '../../base/values/record-text.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import { type ShownEntry, subjectText } from '../change-text.ts';
import { differencesOf, hasSettings, type ShownDifference, type Values } from './change-differences.ts';

export interface DifferenceLine {
  readonly text: string;
  /** `detail`: the values of the subject above it. */
  readonly kind: 'added' | 'changed' | 'removed' | 'detail';
}

export interface LineOptions {
  /** Omits the less important settings of added and removed subjects, of which an applied file may have thousands. */
  readonly isBrief?: boolean;
  readonly timeText?: (time: string) => string;
  /** Rewrites what is changed, such as `server www.example.com 192.0.2.10:80`. The values stay as they are. */
  readonly subjectOf?: (subject: string) => string;
}

const signs = { added: '+', changed: '~', removed: '-' } as const;

export function differenceLines(
  difference: ShownDifference,
  { isBrief, timeText = String, subjectOf = String }: LineOptions = {},
): readonly DifferenceLine[] {
  const { section, name, action, before, after, expires_at: end } = difference;
  const kind = action === 'added' || action === 'removed' ? action : 'changed';
  const subject = subjectOf(hasSettings(section) ? subjectLabel(difference) : subjectText(section, name));
  const head = (values = ''): DifferenceLine => ({
    kind,
    text: `${signs[kind]} ${subject}${values && `: ${values}`}${end === undefined ? '' : `, until ${timeText(end)}`}`,
  });
  if (!hasSettings(section)) return [head([...new Set([before?.state, after?.state])].filter(Boolean).join(' -> '))];
  if (action === 'shared') return [head('the same values as before')];
  const [old, now] = [flatSettings(before ?? {}), flatSettings(after ?? {})];
  if (kind === 'added') return [head(listText(now, isMain)), ...detail('with', isBrief ? '' : listText(now, isOther))];
  if (kind === 'removed') return [head(), ...detail('was', listText(old, isBrief ? isMain : undefined))];
  if (before === undefined) return [head('the earlier values are unknown'), ...detail('now', listText(now))];
  const changed = [...new Set([...old.keys(), ...now.keys()])].filter((setting) => old.get(setting) !== now.get(setting));
  return [
    head(),
    ...changed.flatMap((setting) => detail(`${setting}:`, `${old.get(setting) ?? '(default)'} -> ${now.get(setting) ?? '(default)'}`)),
    ...deletedRecords(difference).map((text): DifferenceLine => ({ kind: 'removed', text: `    deletes ${text}` })),
  ];
}

/** The same on one line. */
export function changeText(entries: readonly ShownEntry[], subjectOf: (subject: string) => string = String): string {
  return differencesOf(entries)
    .flatMap((difference) => differenceLines({ ...difference, expires_at: undefined }, { subjectOf }).map(({ text }) => text.trim()))
    .join(' ');
}

/** The values that a record set loses. Another TTL or spelling is no loss. */
export function deletedRecords({ before, after }: ShownDifference): readonly string[] {
  const recordsIn = (values: Values | undefined): readonly Values[] => [values?.records ?? []].flat().map(Object);
  const kept = new Set(recordsIn(after).map(recordKey));
  return recordsIn(before).flatMap((record) => (kept.has(recordKey(record)) ? [] : recordsText({ ...record, ttl: undefined })));
}

const detail = (label: string, text: string): DifferenceLine[] => (text === '' ? [] : [{ kind: 'detail', text: `    ${label} ${text}` }]);

const mainSettings = ['regions', 'routing_algorithm', 'aliases', 'ttl', 'region', 'weight', 'records', 'template'];
const isMain = (setting: string) => mainSettings.includes(setting);
const isOther = (setting: string) => !isMain(setting);

function listText(settings: ReadonlyMap<string, string>, isShown = (_setting: string) => true): string {
  return [...settings]
    .filter(([setting, value]) => isShown(setting) && (isMain(setting) || value !== '(none)'))
    .map(([setting, value]) => (setting === 'records' ? value : `${setting}=${value}`))
    .join(' ');
}

/** `health_check.interval` is a setting inside another. */
function flatSettings(nested: object, prefix = ''): Map<string, string> {
  const entries = Object.entries(nested).flatMap(([name, value]): [string, string][] => {
    if (value === undefined || value === null) return [];
    if (name === 'records') return [[name, recordsText(value)]];
    if (typeof value === 'object' && !Array.isArray(value)) return [...flatSettings(value, `${prefix}${name}.`)];
    const hasSections = Array.isArray(value) && value.some((each) => typeof each === 'object');
    return [[`${prefix}${name}`, hasSections ? JSON.stringify(sorted(value)) : String(value) || '(none)']];
  });
  return new Map(entries);
}
