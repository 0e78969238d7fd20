/** The name of a command in hints and messages. */
import type { Command } from 'commander';

/** The words that select a command, such as `servers list`. */
export function pathOf(command: Command): string {
  return command.parent === null ? '' : `${pathOf(command.parent)} ${command.name()}`.trim();
}
