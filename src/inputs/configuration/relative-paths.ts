/**
 * Relative paths in settings, such as `data_dir`, begin at the working directory, and those of `includes` and `${file:…}` at the folder of
 * the file. Changing that would move the data of existing nodes, so the difference is stated wherever the two folders differ.
 */
import { isAbsolute } from 'node:path';
import type { Host } from '../../platform/host/host.ts';
import { pathText, printable, type Report } from './problem.ts';
import { folderOf } from './source-file.ts';
import type { Typing } from './typed-values.ts';

export interface RelativePaths {
  readonly onFilePath: NonNullable<Typing['onFilePath']>;
  /** A sentence for each path, by its first setting. */
  readonly notes: ReadonlyMap<string, string>;
}

/** Warns if a path exists only beside the file. */
export function relativePaths(host: Host, warn: Report): RelativePaths {
  const notes = new Map<string, string>();
  const seen = new Set<string>();
  const onFilePath: RelativePaths['onFilePath'] = (filePath, location, path) => {
    if (isAbsolute(filePath) || filePath === 'builtin' || filePath.includes('://') || seen.has(filePath)) return;
    seen.add(filePath);
    const [used, beside] = [host.system.resolve(filePath), host.system.resolve(folderOf(host.system, location.file), filePath)];
    if (used === beside) return;
    const message = printable(`${filePath} is ${used}: it is relative to the working directory, not to the configuration file`);
    notes.set(pathText(path), message);
    if (!host.files.existsSync(used) && host.files.existsSync(beside))
      warn({ ...location, path: pathText(path), message, remedy: `write ${beside} if that is meant` });
  };
  return { onFilePath, notes };
}
