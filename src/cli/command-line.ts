/** Runs the command of a command line and sets the exit code of the process. */
import { CommanderError } from 'commander';
import type { Io } from './io.ts';
import { program } from './program.ts';
import { startsNode } from './signals.ts';
import { exitCodes, reportFailure } from './terminal/failure.ts';

/** Maximum time to wait for the reader of an error message. */
const flushTimeoutMs = 2_000;

/** `isClosedPipe`: whether an error only shows that the reader of the output has ended. */
export async function runCommandLine(
  args: readonly string[],
  io: Io,
  isClosedPipe: (error: unknown) => boolean = () => false,
): Promise<void> {
  if (startsNode(args)) io.signals.catchAsNode();
  // The original also accepts its options with one dash.
  const words = args.map((word) => word.replace(/^-(?=(?:config|mode|version)(?:=|$))/, '--'));
  try {
    const tree = await program(io, words, runCommandLine);
    await tree.parseAsync(words, { from: 'user' });
  } catch (error) {
    if (isClosedPipe(error)) return io.exit();
    if (error instanceof CommanderError) io.setExitCode(error.exitCode === 0 ? exitCodes.done : exitCodes.usage);
    else io.setExitCode(reportFailure(io, error));
    io.time
      .setTimeout(() => {
        // Earlier output may be in a pager, which has no time limit.
        if (io.stdout.writableLength === 0) io.exit();
      }, flushTimeoutMs)
      .unref();
  }
}
