/**
 * The file `log/UNCONFIRMED`: the log is from a backup, or was lost, and neither a peer nor a person has confirmed it since. It is in the
 * folder of the log, so that it is replaced and moved together with it.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { replaceSynced, syncFolder } from '../../platform/synced-files.ts';

/** `complete`: the next start believes the log, although the membership record is ahead of it. */
const marks = ['restored', 'recovering', 'complete'] as const;
type Mark = (typeof marks)[number];

const pathIn = (dataFolder: string): string => join(dataFolder, 'log', 'UNCONFIRMED');

/** Path and content, for a data folder that does not exist yet. */
export const markFile = (dataFolder: string, mark: Mark): readonly [string, string] => [pathIn(dataFolder), `${mark}\n`];

export function readMark(dataFolder: string): Mark | undefined {
  if (!existsSync(pathIn(dataFolder))) return undefined;
  const text = readFileSync(pathIn(dataFolder), 'utf8').trim();
  return marks.find((mark) => mark === text) ?? 'restored';
}

/** Undefined removes it. */
export function writeMark(dataFolder: string, mark: Mark | undefined): void {
  if (mark === readMark(dataFolder)) return;
  if (mark === undefined) rmSync(pathIn(dataFolder));
  else replaceSynced(pathIn(dataFolder), `${mark}\n`, 0o600);
  syncFolder(join(dataFolder, 'log'));
}
