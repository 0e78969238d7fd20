/** A new command needs a row in `command-table.ts`, so that it is tried beside the last release. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Command } from 'commander';
import { pathOf } from '../../src/cli/command-path.ts';
import { machineIo } from '../../src/cli/machine-io.ts';
import { program, withAllBelow } from '../../src/cli/program.ts';
import { changes, lastChanges, notRun, readings } from './command-table.ts';

function commandOf(parent: Command, [word = '', ...rest]: readonly string[]): Command {
  const inner = parent.commands.find((each) => [each.name(), ...each.aliases()].includes(word));
  return inner === undefined ? parent : commandOf(inner, rest);
}

test('every command has a row in command-table.ts, or a reason for having none', async () => {
  const root = await program(machineIo);
  const changing = [...changes, ...lastChanges].flatMap(({ line, isOld }) => (isOld ? [] : line));
  const run = [...changing, ...readings.map(([line]) => line)].map((line) => commandOf(root, line.split(' ')));
  // Commander has no public way to distinguish a command from a mere group.
  const commands = root.commands.flatMap(withAllBelow).filter((command) => Reflect.get(command, '_actionHandler') !== null);
  const withoutRow = commands.filter((command) => !run.includes(command)).map(pathOf);
  assert.deepEqual(withoutRow.sort(), Object.values(notRun).flat().sort());
});
