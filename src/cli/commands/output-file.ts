/** Writes the result of a conversion to the file of `--output`. Only its owner can read it, because it may contain secrets. */
import type { Files } from '../../platform/host/files.ts';
import { CommandFailure, exitCodes } from '../terminal/failure.ts';
import { plain } from '../terminal/table.ts';

export function writeOutputFile(files: Files, output: string, text: string, replace: boolean): void {
  try {
    // A replaced file keeps its mode.
    if (replace && files.statSync(output, { throwIfNoEntry: false })?.isFile()) files.chmodSync(output, 0o600);
    files.writeFileSync(output, text, { mode: 0o600, flag: replace ? 'w' : 'wx' });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    throw new CommandFailure(`${plain(output)} exists`, exitCodes.failed, 'choose another file, or replace it with --force');
  }
}
