/** The reference of commands, from the same definitions as `--help`. */
import type { Command, Help, Option } from 'commander';
import { pageOfCommand } from '../../src/cli/command-pages.ts';
import { pathOf } from '../../src/cli/command-path.ts';
import { machineIo } from '../../src/cli/machine-io.ts';
import { program } from '../../src/cli/program.ts';
import { notesOf, subcommandsOf } from '../command-help.ts';
import { generatedNote, markdownTable, plainText } from './markdown.ts';

/** Most commands have these options, so the page explains them once. */
const nodeFlags: readonly string[] = ['--api', '--context', '--token', '--timeout', '--json'];

const isNodeOption = ({ long = '' }: Option): boolean => nodeFlags.includes(long);
const optionRow = (help: Help, option: Option): string[] => [`\`${help.optionTerm(option)}\``, plainText(help.optionDescription(option))];
const withSubcommands = (command: Command): readonly Command[] => [command, ...subcommandsOf(command).flatMap(withSubcommands)];

function sectionOf(command: Command): string {
  const help = command.createHelp();
  const path = pathOf(command);
  const options = help.visibleOptions(command).filter(({ long }) => long !== '--help');
  const selectsNodes = options.filter(isNodeOption).length === nodeFlags.length;
  const rows = [
    ...help.visibleArguments(command).map((each) => [`\`${help.argumentTerm(each)}\``, plainText(help.argumentDescription(each))]),
    ...options.filter((option) => !(selectsNodes && isNodeOption(option))).map((option) => optionRow(help, option)),
  ];
  const guide = pageOfCommand(path)?.replace('docs/', '');
  const links = [
    ...(guide === undefined ? [] : [`See [${guide}](${guide}).`]),
    ...(selectsNodes ? ['The [common options](#common-options) apply.'] : []),
  ];
  const notes = notesOf(command).replace(/^Manual: .*/m, '');
  return [
    `${path.includes(' ') ? '###' : '##'} opengslb ${path}`,
    [plainText(command.description()).replace(/\.?$/, '.'), ...links].join(' '),
    `\`\`\`text\n${`Usage: ${help.commandUsage(command)}\n\n${notes.replace(/\n{3,}/g, '\n\n')}`.trim()}\n\`\`\``,
    ...(rows.length === 0 ? [] : [markdownTable(['argument or option', 'meaning'], rows)]),
  ].join('\n\n');
}

export async function commandReference(): Promise<string> {
  const commands = subcommandsOf(await program(machineIo));
  const status = commands.find((command) => command.name() === 'status') as Command;
  const groups = [...new Set(commands.map((command) => command.helpGroup()))].map((group) => {
    const names = commands.filter((command) => command.helpGroup() === group).map((command) => command.name());
    return [group.replace(/:$/, ''), names.map((name) => `[${name}](#opengslb-${name})`).join(', ')];
  });
  const common = status.options.filter(isNodeOption).map((option) => optionRow(status.createHelp(), option));
  const parts = [
    '# Commands',
    'Look up the arguments and options of a command. [Command line](cli.md) has the exit codes, and the rules that apply to all commands.',
    generatedNote('the definitions in src/cli'),
    markdownTable(['purpose', 'commands'], groups),
    '## Common options',
    'Commands that ask running nodes accept these options. [Select nodes](cli.md#select-nodes) has their defaults.',
    markdownTable(['option', 'meaning'], common),
    ...commands.flatMap(withSubcommands).map(sectionOf),
  ];
  return `${parts.join('\n\n')}\n`;
}
