/**
 * Finds files by pattern: `*` matches any part of a name, `?` one character, `**` any number of folders. Names that
 * begin with a dot are matched only by a pattern that begins with a dot, and `**` does not follow symbolic links.
 * Brackets and braces are literal.
 */
import type { Dirent } from 'node:fs';
import { isAbsolute, join, parse, sep } from 'node:path';
import type { Files } from '../../platform/host/files.ts';
import { isDiskHung } from '../../platform/synced-files.ts';
import { configurationLimits } from './limits.ts';

export function isPattern(text: string): boolean {
  return /[*?]/.test(text);
}

export interface Matches {
  /** Files, sorted, each once. */
  readonly files: readonly string[];
  /** Whether the search stopped at its limit. */
  readonly isTruncated: boolean;
}

/** Returns the files that match `pattern`, relative to `folder`. Unreadable folders are skipped. */
export function matchFiles(files: Files, pattern: string, folder: string): Matches {
  const root = isAbsolute(pattern) ? parse(pattern).root : '';
  const segments = pattern
    .slice(root.length)
    .replaceAll(sep, '/')
    .split('/')
    .filter((segment) => segment !== '' && segment !== '.');
  const found = new Set<string>();
  let visited = 0;

  const entriesOf = (path: string): Dirent[] => {
    if (visited > configurationLimits.globEntriesMax) return [];
    const entries = unlessUnreadable(() => files.readdirSync(path, { withFileTypes: true })) ?? [];
    visited += entries.length + 1;
    return entries;
  };

  const search = (path: string, index: number): void => {
    const segment = segments[index];
    const last = index === segments.length - 1;
    if (segment === undefined) return;
    if (segment === '**') {
      if (!last) search(path, index + 1);
      for (const entry of entriesOf(path)) {
        if (entry.name.startsWith('.')) continue;
        const inner = join(path, entry.name);
        if (entry.isDirectory()) search(inner, index);
        else if (last && isFile(files, inner)) found.add(inner);
      }
    } else if (isPattern(segment)) {
      for (const { name } of entriesOf(path)) if (matchesName(segment, name)) step(join(path, name), index, last);
    } else step(join(path, segment), index, last);
  };

  const step = (path: string, index: number, last: boolean): void => {
    if (!last) search(path, index + 1);
    else if (isFile(files, path)) found.add(path);
  };

  search(root === '' ? folder : root, 0);
  return { files: [...found].sort(), isTruncated: visited > configurationLimits.globEntriesMax };
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isDiskHung(error)) throw error;
    return undefined;
  }
}

const isFile = (files: Files, path: string): boolean => unlessUnreadable(() => files.statSync(path).isFile()) === true;

/**
 * Whether a name matches one segment. A part between two `*` takes its first place, and a lookahead never gives that up, so the time is at
 * most the product of both lengths. `path.matchesGlob` would give brackets and braces a meaning.
 */
export function matchesName(segment: string, name: string): boolean {
  if (name.startsWith('.') && !segment.startsWith('.')) return false;
  const [first, ...others] = segment.split('*').map((part) => part.split('?').map(RegExp.escape).join('.'));
  const end = others.length === 0 ? '' : `.*${others.pop()}`;
  const middle = others.map((part, index) => `(?=(.*?${part}))\\${index + 1}`);
  return new RegExp(`^${first}${middle.join('')}${end}$`, 'su').test(name);
}
