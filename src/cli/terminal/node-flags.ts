/** Shared parts of command definitions: examples, notes on standard error, and the flags of all commands that connect to nodes. */

import { Command, InvalidArgumentError, Option } from 'commander';
import { canonicalDuration, durationPattern } from '../../base/values/duration.ts';
import type { ClientFlags } from '../contexts/settings.ts';
import type { Io } from '../io.ts';
import { stderrStyle } from './colours.ts';
import { exitCodes } from './failure.ts';
import { plain } from './table.ts';

export interface NodeFlags extends ClientFlags {
  readonly json?: true;
}

/** A command with an example that can be run unchanged. */
export function commandWith(name: string, description: string, ...examples: readonly string[]): Command {
  const shown = examples.map((example) => `\n  ${example}`).join('');
  return new Command(name).description(description).addHelpText('after', `\nExample:${shown}\n`);
}

export function withNodeFlags(command: Command): Command {
  return withClientFlags(command).option('--json', 'output as JSON');
}

/** The flags that select nodes. */
export function withClientFlags(command: Command): Command {
  const collect = (url: string, before: readonly string[] = []) => [...before, url];
  return command
    .addOption(new Option('--api <url>', 'node URL (repeatable)').argParser(collect))
    .option('--context <name>', 'context name')
    .option('--token <token>', 'API token (visible in ps; prefer OPENGSLB_TOKEN)')
    .option('--timeout <duration>', 'timeout per request, such as 5s');
}

export function durationFlag(text: string): string {
  const duration = canonicalDuration(text);
  if (durationPattern.test(duration)) return duration;
  throw new InvalidArgumentError('Expected a duration such as 90s, 10m or 1h30m.');
}

/** Prints a note. It may contain text of others, such as a file: control characters are shown, not executed. */
export function warn(io: Io, text: string): void {
  io.stderr.write(`${stderrStyle.odd('note:')} ${plain(text)}\n`);
}

/** Prints the advice or progress of a normal run. Only a terminal gets it, because cron mails all of standard error. */
export function hint(io: Io, text: string): void {
  if (io.stderr.isTTY) warn(io, text);
}

/** Reports a missing or partial result, with exit code 6. Call it before any more serious finding, whose code then replaces this one. */
export function reportIncomplete(io: Io, text: string): void {
  io.setExitCode(exitCodes.unknown);
  warn(io, text);
}

export function printJson(io: Io, value: unknown): void {
  io.stdout.write(`${JSON.stringify(value, null, 2)}\n`);
}

/** Parses the value of an option such as `--limit`. */
export function countUpTo(max: number): (text: string) => number {
  return (text) => {
    if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`Expected a whole number from 1 to ${max}.`);
  };
}
