/** Finds what the files of stored changes in a backup lack. `history/changes/change-files.ts` describes their format. */
import { gunzipSync } from 'node:zlib';
import type { LogPlace } from '../../events/event.ts';
import type { Entry } from './backup-file.ts';
import { changesFolder, changesName, lengthsBytes, parseChangesName, sectionOffsets } from './change-file-names.ts';

export interface ChangesCheck {
  /** Receives the files of a backup in the order of their names, and ignores other files. */
  add(entry: Entry): void;
  /** Paths of those that are cut, damaged, or missing between the first one and the log, which begins at the position `first`. */
  lacking(first: number): readonly string[];
}

export function checkChanges(): ChangesCheck {
  const lacking: string[] = [];
  /** Of the previous file; undefined: there is none, or it is damaged. */
  let end: LogPlace | undefined;
  function continueAt(position: number): void {
    // Positions begin again after a log was lost.
    if (end !== undefined && position > end.position + 1) lacking.push(`${changesFolder}/${changesName(end)}`);
  }
  return {
    add({ name, bytes }) {
      const start = name.startsWith(`${changesFolder}/`) ? parseChangesName(name.slice(changesFolder.length + 1)) : undefined;
      if (start === undefined) return;
      continueAt(start.position);
      end = endOf(bytes);
      if (end === undefined) lacking.push(name);
    },
    lacking(first) {
      continueAt(first);
      return lacking;
    },
  };
}

/** Undefined: the file is empty, or a block is incomplete or damaged. */
export function endOf(bytes: Uint8Array): LogPlace | undefined {
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  let end: LogPlace | undefined;
  try {
    for (let start = 0; start < file.length;) {
      const offsets = sectionOffsets(file.subarray(start, start + lengthsBytes), start);
      start = offsets.at(-1) as number;
      if (start > file.length) return undefined;
      const [head] = offsets.slice(1).map((to, index) => gunzipSync(file.subarray(offsets[index], to)));
      end = (JSON.parse(String(head)) as { readonly to: LogPlace }).to;
    }
    return end;
  } catch {
    return undefined;
  }
}
