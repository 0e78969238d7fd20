/** Applies the tables of `compatibility/` to the command line: old flags always, old output and exit codes in the compatibility mode. */

import { type Command, Option } from 'commander';
import { compatibilityVariable, hasOldDefaults, hasOldWords, oldReleases, releaseIn } from '../../base/compatibility/mode.ts';
import { behaviorsByRelease, type OldBehavior } from '../../base/compatibility/old-behavior.ts';
import { oldFlagDefaults, oldFlags } from '../../base/compatibility/old-inputs.ts';
import { oldJson } from '../../base/compatibility/old-outputs.ts';
import { type Translation, translate } from '../../base/compatibility/translation.ts';
import type { Io } from '../io.ts';

/** The running command. Undefined: the mode is off. */
function oldCommand(io: Io): string | undefined {
  return releaseIn(io.env) && io.invocation.command;
}

/** Of the running command. Undefined: the mode is off, or the command has no old output. */
function oldOutput(io: Io): Translation | undefined {
  return hasOldWords(releaseIn(io.env)) ? oldJson[io.invocation.command ?? ''] : undefined;
}

/** `commands`: the root and all its descendants. */
export function addCompatibility(io: Io, root: Command, commands: readonly Command[]): void {
  for (const command of commands) for (const [flag, old] of Object.entries(oldFlags[pathOf(command)] ?? {})) addOldFlag(command, flag, old);
  root.hook('preAction', (_root, command) => {
    const written = io.env[compatibilityVariable];
    const release = releaseIn(io.env);
    if (written && release === undefined) {
      const remedy = `Set it to ${oldReleases.join(' or ')}, or unset it.`;
      root.error(`error: ${compatibilityVariable} has the unknown value ${JSON.stringify(written)}. ${remedy}`);
    }
    io.invocation.command = pathOf(command);
    if (!hasOldDefaults(release)) return;
    for (const [name, value] of Object.entries(oldFlagDefaults[oldCommand(io) ?? ''] ?? {}))
      if (command.getOptionValueSource(name) === 'default') command.setOptionValue(name, value);
  });
}

/** Such as `servers list`. */
export function pathOf(command: Command): string {
  return command.parent === null ? '' : `${pathOf(command.parent)} ${command.name()}`.trim();
}

function addOldFlag(command: Command, flag: string, oldFlag: string): void {
  const option = command.options.find(({ long }) => long === flag) as Option;
  const old = new Option(option.flags.replace(flag, oldFlag), `old name of ${flag}`).hideHelp();
  if (option.parseArg !== undefined) old.argParser(option.parseArg);
  command.addOption(old).hook('preAction', () => {
    const value: unknown = command.getOptionValue(old.attributeName());
    if (value === undefined) return;
    if ((command.getOptionValue(option.attributeName()) ?? value) !== value)
      command.error(`error: ${oldFlag} is the old name of ${flag}, and has another value. Use only ${flag}.`);
    command.setOptionValue(option.attributeName(), value);
  });
}

/** The output of `--json` as it is printed. */
export function jsonOutput<T>(io: Io, value: T): T {
  const translation = oldOutput(io);
  return translation === undefined ? value : (translate(value, translation) as T);
}

/** The exit code of a command that did its work and found a problem. For the first release, that was a success. */
export function findingExitCode(io: Io, exitCode: number): number {
  return oldOutput(io) === undefined ? exitCode : 0;
}

/** Whether the running command has this behavior of an earlier release. */
export function restores(io: Io, behavior: OldBehavior): boolean {
  const release = releaseIn(io.env);
  return release !== undefined && behaviorsByRelease[release][behavior]?.includes(io.invocation.command ?? '') === true;
}

/** Lines of standard output that earlier releases did not print. */
export function laterLines(io: Io, lines: readonly string[]): readonly string[] {
  return restores(io, 'short-output') ? [] : lines;
}
