/** Applies the tables of `compatibility/` to the command line: old flags always, old output and exit codes in the compatibility mode. */

import { type Command, Option } from 'commander';
import { compatibilityVariable, hasOldWords, oldReleases, releaseIn } from '../../base/compatibility/mode.ts';
import { type OldBehavior, oldBehaviors } from '../../base/compatibility/old-behavior.ts';
import { oldFlagDefaults, oldFlags } from '../../base/compatibility/old-inputs.ts';
import { oldJson } from '../../base/compatibility/old-outputs.ts';
import { type Translation, translate } from '../../base/compatibility/translation.ts';

/** Of the running command; a process runs only one. Undefined: the mode is off, or the command has no old output. */
let translation: Translation | undefined;
/** The running command. Undefined: the mode is off. */
let oldCommand: string | undefined;

/** `commands`: the root and all its descendants. */
export function addCompatibility(root: Command, commands: readonly Command[]): void {
  for (const command of commands) for (const [flag, old] of Object.entries(oldFlags[pathOf(command)] ?? {})) addOldFlag(command, flag, old);
  root.hook('preAction', (_root, command) => {
    const written = process.env[compatibilityVariable];
    const release = releaseIn(process.env);
    if (written && release === undefined) {
      const remedy = `Set it to ${oldReleases.join(' or ')}, or unset it.`;
      root.error(`error: ${compatibilityVariable} has the unknown value ${JSON.stringify(written)}. ${remedy}`);
    }
    oldCommand = release && pathOf(command);
    translation = hasOldWords(release) ? oldJson[pathOf(command)] : undefined;
    for (const [name, value] of Object.entries(oldFlagDefaults[oldCommand ?? ''] ?? {}))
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
export function jsonOutput<T>(value: T): T {
  return translation === undefined ? value : (translate(value, translation) as T);
}

/** The exit code of a command that did its work and found a problem. For the first release, that was a success. */
export function findingExitCode(exitCode: number): number {
  return translation === undefined ? exitCode : 0;
}

/** Whether the running command has this behavior of an earlier release. */
export function restores(behavior: OldBehavior): boolean {
  return oldBehaviors[behavior].some((command) => command === oldCommand);
}

/** Lines of standard output that earlier releases did not print. */
export function laterLines(lines: readonly string[]): readonly string[] {
  return restores('short-output') ? [] : lines;
}
