/** Reports the failure of a command: a message and remedy on stderr, and a documented exit code for scripts. */

import { describeError, ProgramError } from '../../base/program-error.ts';
import { ConfigurationError } from '../../inputs/configuration/problem.ts';
import { NodeError, type NodeErrorKind } from '../client/node-error.ts';
import { SettingsError } from '../contexts/settings-error.ts';
import type { Io } from '../io.ts';
import { stderrStyle } from './colours.ts';
import { remedyOf } from './remedies.ts';
import { plainLines } from './table.ts';

export const exitCodes = { done: 0, failed: 1, usage: 2, unreachable: 3, difference: 4, aborted: 5, unknown: 6, notIdle: 7 } as const;

/** Ends a command with a specific exit code; the message is already printed, or is the error's message. */
export class CommandFailure extends ProgramError<string | undefined> {
  readonly exitCode: number;
  constructor(message: string, exitCode: number, remedy?: string) {
    super(message, remedy);
    this.exitCode = exitCode;
  }
}

const codesOfNodeErrors: Readonly<Record<NodeErrorKind, number>> = {
  rejected: exitCodes.failed,
  unreachable: exitCodes.unreachable,
  'not-a-node': exitCodes.unreachable,
};

/**
 * Prints a failure and returns its exit code. An error without a remedy is an internal error and is printed with its
 * stack.
 */
export function reportFailure(io: Io, error: unknown): number {
  const { message, stack } = error as Error;
  const remedy = error instanceof NodeError ? remedyOf(error) : describeError(error).remedy;
  const exitCode = exitCodeOf(error);
  const expected = remedy !== undefined || exitCode !== undefined || isSystemError(error);
  io.stderr.write(`${stderrStyle.bad('opengslb:')} ${plainLines(expected ? message : (stack ?? String(error)))}\n`);
  if (remedy !== undefined && remedy !== '') io.stderr.write(`  ${stderrStyle.dim('what to do:')} ${plainLines(remedy)}\n`);
  return exitCode ?? exitCodes.failed;
}

/** Undefined if the error has no such information. */
function exitCodeOf(error: unknown): number | undefined {
  if (error instanceof NodeError) return codesOfNodeErrors[error.kind];
  if (error instanceof SettingsError) return exitCodes.usage;
  if (error instanceof ConfigurationError) return exitCodes.failed;
  return (error as Partial<CommandFailure>).exitCode;
}

function isSystemError(error: unknown): boolean {
  return typeof error === 'object' && error !== null && 'syscall' in error && 'code' in error;
}
