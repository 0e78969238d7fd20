/**
 * The version of each part of an entry's value, such as one value of a record set or one field of a health check. A command that changes
 * some parts still writes the whole value, and the versions show which parts it has only repeated. A part has the version of the longest
 * path that leads to it. All parts of an entry without such versions have the version of its change.
 *
 * In a change, the versions are a field of the value, because every peer stores and forwards values unchanged.
 */
import { z } from 'zod';
import { isPlainObject } from '../../base/plain-data.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';

/** By path, such as `/settings/health_check/path`. The path of the whole value is empty. */
export type PartVersions = Readonly<Record<string, string>>;

export interface PartedEntry extends IntentEntry {
  readonly parts?: PartVersions;
  /** Why the value lacks a part of a concurrent change. */
  readonly conflict?: string;
}

/** `version` is that of the change. A value that another change has copied has no versions. */
const storedParts = z.object({
  version: z.string(),
  parts: z.array(z.object({ version: z.string(), paths: z.array(z.string()) })),
  conflict: z.string().optional(),
});

export function storedEntry({ parts, conflict, ...entry }: PartedEntry, version: string): IntentEntry {
  if (parts === undefined) return entry;
  const pathsByVersion = Map.groupBy(Object.keys(parts).sort(), (path) => versionAt(parts, path));
  const stored = { version, parts: Array.from(pathsByVersion, ([each, paths]) => ({ version: each, paths: [...paths] })) };
  const fields = entry.value === 'removed' ? { removed: true } : Object(entry.value);
  return { ...entry, value: { ...fields, changed_parts: { ...stored, ...(conflict !== undefined && { conflict }) } } };
}

/** The inverse of `storedEntry`. */
export function partedEntry(entry: IntentEntry, version: string): PartedEntry {
  if (!isPlainObject(entry.value) || entry.value.changed_parts === undefined) return entry;
  const { changed_parts: field, ...fields } = Object(entry.value);
  const plain = { ...entry, value: fields.removed === true ? 'removed' : fields };
  const stored = storedParts.safeParse(field).data;
  if (stored?.version !== version) return plain;
  const parts = Object.fromEntries(stored.parts.flatMap((part) => part.paths.map((path) => [path, part.version])));
  return { ...plain, parts, ...(stored.conflict !== undefined && { conflict: stored.conflict }) };
}

export const pathOfEntry = ({ setting }: Pick<IntentEntry, 'setting'>): string =>
  setting === undefined ? '' : `/settings/${setting.replaceAll('.', '/')}`;

export const isWithin = (path: string, outer: string): boolean => path === outer || path.startsWith(`${outer}/`);

const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/')));

/** Empty: no change has set the part. */
export function versionAt(versions: PartVersions, path: string): string {
  if (Object.hasOwn(versions, path)) return versions[path] ?? '';
  return path === '' ? '' : versionAt(versions, parentOf(path));
}

export const versionsOf = (entry: PartedEntry & { readonly change: { readonly version: string } }): PartVersions =>
  entry.parts ?? { [pathOfEntry(entry)]: entry.change.version };

/** The greatest version of each part within `outer`. */
export function newestVersions(all: readonly PartVersions[], outer: string): PartVersions {
  const newest = (path: string): string =>
    all.map((versions) => versionAt(versions, path)).reduce((one, other) => (other > one ? other : one), '');
  const inner = all.flatMap(Object.keys).filter((path) => isWithin(path, outer) && newest(path) !== newest(parentOf(path)));
  return Object.fromEntries([outer, ...inner].map((path) => [path, newest(path)]));
}

/** Whether a part of the entry is still as the change of that version has set it. */
export const hasPartOf = ({ parts = {} }: PartedEntry, version: string): boolean => Object.values(parts).includes(version);

/** The origin in the version of a join begins with it, so a join loses to each command of its millisecond. */
export const joinMark = '000002';

/** Whether the change only combines the parts of concurrent changes: see `commands/intent/join-parts.ts`. */
export const isJoined = ({ version }: { readonly version: string }): boolean => version.includes(`-${joinMark}`);
