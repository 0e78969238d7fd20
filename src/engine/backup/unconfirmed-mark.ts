/**
 * The file `log/UNCONFIRMED`: the log is from a backup, or was lost, and neither a peer nor a person has confirmed it since. It is in the
 * folder of the log, so that it is replaced and moved together with it.
 */
import { join } from 'node:path';
import type { Files } from '../../platform/host/files.ts';
import { replaceSynced, syncFolder } from '../../platform/synced-files.ts';

/** `complete`: the next start believes the log, although the membership record is ahead of it. */
const marks = ['restored', 'recovering', 'complete'] as const;
type Mark = (typeof marks)[number];

const pathIn = (dataFolder: string): string => join(dataFolder, 'log', 'UNCONFIRMED');

/** Path and content, for a data folder that does not exist yet. */
export const markFile = (dataFolder: string, mark: Mark): readonly [string, string] => [pathIn(dataFolder), `${mark}\n`];

export function readMark(files: Files, dataFolder: string): Mark | undefined {
  if (!files.existsSync(pathIn(dataFolder))) return undefined;
  const text = files.readFileSync(pathIn(dataFolder), 'utf8').trim();
  return marks.find((mark) => mark === text) ?? 'restored';
}

/** Returns when the mark was written, or undefined without one. */
export function markedAt(files: Files, dataFolder: string): number | undefined {
  return files.statSync(pathIn(dataFolder), { throwIfNoEntry: false })?.mtimeMs;
}

/** Undefined removes it. */
export function writeMark(files: Files, dataFolder: string, mark: Mark | undefined): void {
  if (mark === readMark(files, dataFolder)) return;
  if (mark === undefined) files.rmSync(pathIn(dataFolder));
  else replaceSynced(files, pathIn(dataFolder), `${mark}\n`, 0o600);
  syncFolder(files, join(dataFolder, 'log'));
}
