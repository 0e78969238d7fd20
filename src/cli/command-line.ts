/** Runs the command of a command line and sets the exit code of the process. */
import { writeFileSync } from 'node:fs';
import { CommanderError } from 'commander';
import { program } from './program.ts';
import { exitCodes, reportFailure } from './terminal/failure.ts';

/** Maximum time to wait for the reader of an error message. */
const flushTimeoutMs = 2_000;

export async function runCommandLine(args: readonly string[]): Promise<void> {
  completeShortWrites();
  // The reader closed the pipe, as `| head` does: not a failure, but no success either. The command continues to its own exit code.
  // A command that streams waits for 'drain', and ends with this error.
  let closedPipe: Error | undefined;
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') process.exit(reportFailure(error));
    closedPipe = error;
  });
  // With `2>&1` it is the same pipe.
  process.stderr.on('error', () => {});
  try {
    const tree = await program(args);
    await tree.parseAsync();
  } catch (error) {
    if (closedPipe !== undefined && error === closedPipe) process.exit();
    if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? exitCodes.done : exitCodes.usage;
    else process.exitCode = reportFailure(error);
    setTimeout(() => {
      // Earlier output may be in a pager, which has no time limit.
      if (process.stdout.writableLength === 0) process.exit();
    }, flushTimeoutMs).unref();
  }
}

/** If standard output is a file, Node ignores that only a part of a chunk fitted on the disk. Writing the rest reports the error. */
function completeShortWrites(): void {
  const { stdout } = process;
  // Not `fstat`, which can fail in a Windows service: it has no standard output.
  if (stdout.constructor.name !== 'SyncWriteStream') return;
  stdout._write = (chunk: Buffer, _encoding, done) => {
    try {
      writeFileSync(stdout.fd, chunk);
    } catch (error) {
      return done(error as Error);
    }
    done();
  };
}
