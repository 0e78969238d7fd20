/** Runs the command of a command line and sets the exit code of the process. */
import { type Command, CommanderError } from 'commander';
import type { Io } from './io.ts';
import { isUnknownCommand, program, withAllBelow } from './program.ts';
import { shortHelp } from './short-help.ts';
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
  const words = withHelpFlag(args).map((word) => word.replace(/^-(?=(?:config|mode|version)(?:=|$))/, '--'));
  if (words.every((word) => word === '--help' || word === '-h')) {
    (words.length === 0 ? io.stderr : io.stdout).write(shortHelp);
    return io.setExitCode(words.length === 0 ? exitCodes.usage : exitCodes.done);
  }
  io.invocation.words = words;
  let tree: Command | undefined;
  try {
    tree = await program(io, words, runCommandLine);
    await tree.parseAsync(words, { from: 'user' });
  } catch (error) {
    if (isClosedPipe(error)) return io.exit();
    const exitCode = error instanceof CommanderError ? error.exitCode && exitCodes.usage : reportFailure(io, error);
    io.setExitCode(exitCode);
    const mayBeGuess = exitCode === exitCodes.usage || (exitCode === exitCodes.failed && !startsNode(args));
    if (tree !== undefined && mayBeGuess) await printHint(io, words, reachedCommand(tree), error);
    if (tree !== undefined && (error as CommanderError).code === 'commander.helpDisplayed')
      await noteUnknownCommand(io, words, reachedCommand(tree), error);
    io.time
      .setTimeout(() => {
        // Earlier output may be in a pager, which has no time limit.
        if (io.stdout.writableLength === 0) io.exit();
      }, flushTimeoutMs)
      .unref();
  }
}

/** `help drain` means `drain --help`. Other flags are left out, because one of them could take `--help` as its value. */
function withHelpFlag(args: readonly string[]): readonly string[] {
  return args[0] === 'help' ? [...args.slice(1).filter((word) => word === '--all' || !word.startsWith('-')), '--help'] : args;
}

function reachedCommand(command: Command): Command {
  const inner = command.commands.find((each) => [each.name(), ...each.aliases()].includes(command.args[0] ?? ''));
  return inner === undefined ? command : reachedCommand(inner);
}

/** `help nope` shows the help of the parent and succeeds. The note follows that long text, so that it is seen. */
async function noteUnknownCommand(io: Io, words: readonly string[], command: Command, error: unknown): Promise<void> {
  const [word] = command.args;
  if (word === undefined || !isUnknownCommand(command, word)) return;
  io.stderr.write(`\nnote: unknown command '${word}'\n`);
  const guess = words.filter((each) => !['--help', '-h', '--all'].includes(each));
  await printHint(io, guess, command, error);
}

async function printHint(io: Io, words: readonly string[], command: Command, error: unknown): Promise<void> {
  const { hintFor } = await io.time.waitFor(import('./hints/hint.ts'));
  const hint = await hintFor({ words, command, error }, async () => withAllBelow(await program(io)));
  if (hint !== '') io.stderr.write(hint);
}
