/**
 * `opengslb names` and `opengslb regions`: list them, and change them on every node without a new configuration file. Settings have
 * the names of the file: `ttl=30 regions=eu,us health_check.interval=5s`.
 */

import { type Command, Option } from 'commander';
import { shellCommand } from '../../../base/shell-command.ts';
import { domainSettings, regionSettings } from '../../../events/configuration/runtime-changes.ts';
import { settingType, typedArgument } from '../../../events/settings/setting-type.ts';
import type { NodeClient } from '../../client/client.ts';
import { fetchItem, fetchItems, type ItemChange, itemCommand, type ShownItem, type Subject } from '../../client/domains.ts';
import { decaysIfAny, decayText } from '../../client/drain-decay.ts';
import { fetchDrains, type ShownDrain } from '../../client/moves.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, withGuardFlags } from '../../terminal/change.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { drainLines } from '../../terminal/move-rows.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { serviceName, settingArguments } from '../../terminal/setting-arguments.ts';
import { filledColumns, plain } from '../../terminal/table.ts';
import { domainDecayCommand } from './domain-decay.ts';
import { regionDrainCommand, regionUndrainCommand } from './region-drain.ts';

interface SubjectWords {
  readonly subject: Subject;
  readonly name: (text: string) => string;
  /** For `add` and for `set`. */
  readonly examples: readonly [add: string, set: string];
  /** The columns of the list. */
  readonly columns: readonly string[];
}

const nouns: Readonly<Record<Subject, string>> = { domain: 'name', region: 'region' };
const schemas = { domain: domainSettings, region: regionSettings };

const domains: SubjectWords = {
  subject: 'domain',
  name: serviceName,
  examples: ['www.example.com regions=eu ttl=30', 'app.example.com routing_algorithm=weighted ttl='],
  columns: ['routing_algorithm', 'regions', 'ttl', 'answers'],
};
const regions: SubjectWords = {
  subject: 'region',
  name: (text) => text,
  examples: ['ap countries=JP,SG', 'eu health_check.interval=10s'],
  columns: ['countries', 'continents', 'subdivisions', 'asns', 'allowed_regions', 'nearest', 'weight', 'capacity'],
};

export const domainsCommand = (io: Io) => subjectCommand(io, domains).alias('domains').addCommand(domainDecayCommand(io));
export const regionsCommand = (io: Io) =>
  subjectCommand(io, regions).addCommand(regionDrainCommand(io)).addCommand(regionUndrainCommand(io));

function subjectCommand(io: Io, words: SubjectWords): Command {
  const { subject, examples } = words;
  const shown = [shellCommand`opengslb ${nouns[subject]}s list`, exampleOf(subject, 'add', examples[0])];
  const change = (action: ItemChange['action'], description: string, example: string) =>
    changeCommand(io, words, action, description, example);
  return commandWith(`${nouns[subject]}s`, `Manage ${nouns[subject]}s at run time`, ...shown)
    .addCommand(listCommand(io, words))
    .addCommand(showCommand(io, words))
    .addCommand(change('add', `Add a ${nouns[subject]}`, examples[0]))
    .addCommand(change('set', `Change settings of a ${nouns[subject]}`, examples[1]))
    .addCommand(change('remove', `Remove a ${nouns[subject]}`, nameIn(examples[0])))
    .addCommand(change('reset', `Reset a ${nouns[subject]} to the configuration file`, nameIn(examples[1])));
}

const exampleOf = (subject: Subject, action: string, example: string) =>
  shellCommand`opengslb ${nouns[subject]}s ${action} ${example.split(' ')}`;
const nameIn = (example: string) => example.slice(0, example.indexOf(' '));

/** Undefined for domains. */
const drainsFor = async (client: NodeClient, subject: Subject): Promise<readonly ShownDrain[] | undefined> =>
  subject === 'region' ? fetchDrains(client) : undefined;

function listCommand(io: Io, { subject, columns }: SubjectWords): Command {
  return withNodeFlags(
    commandWith('list', `List ${nouns[subject]}s with their source`, shellCommand`opengslb ${nouns[subject]}s list`),
  ).action(async (flags: NodeFlags) => {
    const [{ items, removed, suspended }, drains] = await requestOne(io, flags, (client) =>
      Promise.all([fetchItems(client, subject), drainsFor(client, subject)]),
    );
    if (flags.json) {
      printJson(io, { [`${subject}s`]: items, removed, suspended, drains });
      return;
    }
    const rows = items.map((item) => [plain(item.name), plain(item.source), ...columns.map((setting) => plain(textOf(item[setting])))]);
    const table = rows.length === 0 ? `no ${nouns[subject]}s` : filledColumns([nouns[subject], 'source', ...columns], rows);
    const note = removed.length === 0 ? '' : `removed at run time, but in the configuration file: ${plain(removed.join(', '))}\n`;
    const suspensions = suspended.map((change) => `change of ${plain(change.name)} suspended: ${plain(change.reason)}\n`);
    io.stdout.write(`${[table, ...drainLines(drains ?? [])].join('\n')}\n${note}${suspensions.join('')}`);
  });
}

function showCommand(io: Io, { subject, name, examples }: SubjectWords): Command {
  const example = shellCommand`opengslb ${nouns[subject]}s show ${nameIn(examples[1])}`;
  return withNodeFlags(commandWith('show', `Show the settings of a ${nouns[subject]}`, example))
    .argument('<name>', `the ${nouns[subject]}`, name)
    .action(async (wanted: string, flags: NodeFlags) => {
      const [item, all, [decay]] = await requestOne(io, flags, (client) =>
        Promise.all([
          fetchItem(client, subject, wanted),
          drainsFor(client, subject),
          subject === 'domain' ? decaysIfAny(client, { service: wanted }) : [],
        ]),
      );
      const drains = all?.filter(({ region }) => region === item.name);
      const notes = decay === undefined ? drainLines(drains ?? []) : [decayText(decay)];
      if (flags.json) printJson(io, { [subject]: item, drains, decay });
      else io.stdout.write(`${[filledColumns(['setting', 'value'], settingRows(item)), ...notes].join('\n')}\n`);
    });
}

function settingRows(item: ShownItem): string[][] {
  return Object.entries(item).map(([setting, value]) => [plain(setting), plain(textOf(value))]);
}

function textOf(value: unknown): string {
  if (value === undefined) return '';
  if (Array.isArray(value)) return value.join(',');
  return typeof value === 'object' ? JSON.stringify(value) : String(value);
}

const done: Readonly<Record<ItemChange['action'], string>> = { add: 'added', set: 'changed', remove: 'removed', reset: 'reset' };

function changeCommand(
  io: Io,
  { subject, name }: SubjectWords,
  action: ItemChange['action'],
  description: string,
  example: string,
): Command {
  const command = withGuardFlags(commandWith(action, description, exampleOf(subject, action, example))).argument(
    '<name>',
    `the ${nouns[subject]}`,
    name,
  );
  const apply = (wanted: string, settings: ItemChange['settings'], flags: ChangeFlags) => {
    const { send, preview } = itemCommand(subject, { action, name: wanted, settings }, flags);
    const warnings = new Set<string>();
    return applyToNodes(io, flags, {
      apply: async (client, key) => {
        const changed = await send(client, key);
        for (const warning of changed?.warnings ?? []) warnings.add(plain(warning));
        return changed?.repeated ? `already ${done[action]}` : done[action];
      },
      preview,
      notes: async () => [...warnings],
    });
  };
  if (action === 'remove' || action === 'reset') return command.action((wanted: string, flags: ChangeFlags) => apply(wanted, {}, flags));
  const ofFlags = settingFlags(command, subject);
  return command
    .argument('[settings...]', 'SETTING=VALUE as in the configuration file, lists with commas; without a value: the default')
    .action((wanted: string, written: readonly string[], flags: ChangeFlags) => {
      const texts = [...written, ...ofFlags];
      const settings = settingsIn(subject, texts);
      if (action === 'add' || texts.length > 0) return apply(wanted, settings, flags);
      throw new CommandFailure('no change given', exitCodes.usage, `add settings: ${exampleOf(subject, 'set', example)}`);
    });
}

/** Accepts `--ttl 30` for `ttl=30`. The returned list is filled when the command line is parsed. */
function settingFlags(command: Command, subject: Subject): readonly string[] {
  const texts: string[] = [];
  for (const setting of Object.keys(schemas[subject].shape)) {
    const option = new Option(`--${setting.replaceAll('_', '-')} <value>`, `the same as ${setting}=VALUE`);
    command.addOption(option.hideHelp().argParser((value) => texts.push(`${setting}=${value}`)));
  }
  return texts;
}

const headerPrefix = 'health_check.headers.';

/** `health_check.interval=5s` becomes `{health_check: {interval: '5s'}}`. */
export function settingsIn(subject: Subject, texts: readonly string[]): ItemChange['settings'] {
  const settings = new Map<string, unknown>();
  const types = settingType(schemas[subject]);
  const written = settingArguments(texts, 'ttl=30');
  for (const [name, text] of written) {
    if (name.startsWith(headerPrefix)) {
      const outer = ['health_check', 'health_check.headers'].find((each) => written.has(each));
      if (outer !== undefined) throw new CommandFailure(`${outer} is set twice`, exitCodes.usage, 'keep one');
      const check = Object(settings.get('health_check'));
      settings.set('health_check', { ...check, headers: { ...check.headers, [name.slice(headerPrefix.length)]: text || null } });
      continue;
    }
    const [, setting, inner] = /^([a-z_]+)(?:\.([a-z_]+))?$/.exec(name) ?? [];
    if (setting === undefined) throw new CommandFailure(`there is no setting ${plain(name)}`, exitCodes.usage, 'write a name such as ttl');
    if (inner !== undefined && written.has(setting)) throw new CommandFailure(`${setting} is set twice`, exitCodes.usage, 'keep one');
    // Null selects the default.
    const value = text === '' ? null : typedArgument(text, inner === undefined ? types.below(setting) : types.below(setting).below(inner));
    settings.set(setting, inner === undefined ? value : { ...(settings.get(setting) as object | undefined), [inner]: value });
  }
  return Object.fromEntries(settings);
}
