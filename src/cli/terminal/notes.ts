/**
 * What a command that succeeds writes to standard error. Cron mails all of it, so a normal run without a terminal writes nothing there.
 *
 *     function                    for                                    written          exit code
 *     `hint`                      advice and progress of a normal run    on a terminal    unchanged
 *     `warn` of `node-flags.ts`   something that needs attention         always           unchanged
 *     `reportIncomplete`          a result that is missing or partial    always           6 with `OPENGSLB_STRICT`
 */
import type { Io } from '../io.ts';
import { exitCodes } from './failure.ts';
import { warn } from './node-flags.ts';

export function hint(io: Io, text: string): void {
  if (io.stderr.isTTY) warn(io, text);
}

/** A misspelled value counts as true, because the script would otherwise trust an exit code of 0. */
const isStrict = ({ env }: Io): boolean => !/^(?:false|no|off|0)?$/i.test(env.OPENGSLB_STRICT ?? '');

/**
 * Releases have exited with 0 for these results, so a script must ask for the exit code. `isInOutput`: standard output states what is
 * missing, as JSON does, so only a failure repeats that on standard error.
 */
export function reportIncomplete(io: Io, text: string, { isInOutput }: { readonly isInOutput?: boolean | undefined } = {}): void {
  if (isStrict(io)) io.setExitCode(exitCodes.unknown);
  if (isStrict(io) || !isInOutput) warn(io, text);
}
