/** Gives all commands the same spellings. The defined ones work too, and the help shows only one. */

import { type Command, Help, type Option } from 'commander';

/** By the beginning of a definition, the flag that the help shows. */
const shownFlags: Readonly<Record<string, string>> = {
  '--expires-in <duration>': '--for',
  '--ttl <duration>': '--for',
  '--from <moment>': '--since',
  '--to <moment>': '--until',
  '--service <': '--name',
  '--services <': '--names',
};

export function addSpellings(command: Command): void {
  for (const option of command.options) addShownFlag(option);
  if (/^(?:set|add)$/.test(command.name()) && command.parent?.parent) acceptSettings(command);
  const withoutAlias = (text: string, of: Command) => text.replace(`${of.name()}|${of.alias()}`, of.name());
  command.configureHelp({
    commandUsage: (of) => withoutAlias(new Help().commandUsage(of), of),
    subcommandTerm: (of) => withoutAlias(new Help().subcommandTerm(of), of),
  });
}

/** Commander accepts a second long flag in place of the short one. The value keeps the name of the defined flag. */
function addShownFlag(option: Option): void {
  const [, shown] = Object.entries(shownFlags).find(([defined]) => option.flags.startsWith(defined)) ?? [];
  if (shown === undefined) return;
  option.short = shown;
  option.flags = option.flags.replace(/^\S+/, shown);
}

/** The long flags of an option, beginning with the shown one. */
export function flagsOf({ short, long }: Option): readonly string[] {
  return [short, long].flatMap((flag) => (flag?.startsWith('--') ? flag : []));
}

export function optionOf(command: Command, flag: string): Option | undefined {
  return command.options.find(({ short, long }) => flag === short || flag === long);
}

/** After the arguments, `weight=20` means `--weight 20`. A command with a list of settings reads both forms itself. */
function acceptSettings(command: Command): void {
  const last = command.registeredArguments.at(-1);
  if (last?.name() === 'settings') return;
  // Otherwise the parent reads the arguments before the first flag.
  command.parent?.enablePositionalOptions();
  const parse = command.parseOptions.bind(command);
  command.parseOptions = (args) => {
    const { operands, unknown } = parse(args);
    // Any text is a value of a TXT record.
    if (last?.variadic && /^(?:txt|spf|type\d+)$/i.test(operands[1] ?? '')) return { operands, unknown };
    const isSetting = (word: string, index: number) =>
      index >= command.registeredArguments.length && optionOf(command, `--${/^([a-z-]+)=/.exec(word)?.[1]}`)?.required;
    parse(operands.filter(isSetting).map((word) => `--${word}`));
    return { operands: operands.filter((word, index) => !isSetting(word, index)), unknown };
  };
}
