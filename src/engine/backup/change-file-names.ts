/** Where the stored changes are (`history/changes`), where their blocks are, and which files the log can no longer replace. */

import type { LogPlace } from '../../events/event.ts';
import type { LogStart } from '../log/log.ts';

/** In the data directory. */
export const changesFolder = 'changes/v1';

const sections = 4;
/** A block begins with the length of each section. */
export const lengthsBytes = 4 * sections;

/** Of the file that begins there. */
export function changesName({ at, position }: LogPlace): string {
  return `${String(at).padStart(13, '0')}-${String(position + 1).padStart(16, '0')}.changes`;
}

/** The beginning of each section of the block at the byte `start`, and the end of the last one. */
export function sectionOffsets(lengths: Buffer, start: number): readonly number[] {
  let end = start + lengthsBytes;
  const offsets = [end];
  for (let index = 0; index < sections; index += 1) offsets.push((end += lengths.readUInt32BE(4 * index)));
  return offsets;
}

/** The time and position at which a file begins. Undefined: it is another file. */
export function parseChangesName(name: string): LogStart | undefined {
  const [, at, position] = /^(\d{13})-(\d{16})\.changes$/.exec(name) ?? [];
  return at === undefined ? undefined : { at: Number(at), position: Number(position) };
}

/** By time first: positions begin again after a log was lost. */
export function beginsBefore(file: LogStart, log: LogStart): boolean {
  return file.at < log.at || (file.at === log.at && file.position < log.position);
}
