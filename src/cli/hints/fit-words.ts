/** Arranges the words that a user has typed as the arguments and flags of one command. */

import type { Argument, Command, Option } from 'commander';
import { closestMatch } from '../../base/closest-match.ts';
import { flagsOf, optionOf } from '../spellings.ts';
import { flagSynonyms, isKnown, type Kind, kindOf, labels, singular } from './vocabulary.ts';

export interface Fit {
  readonly operands: string[];
  readonly flags: string[];
  /** What the command has no place for. */
  readonly dropped: string[];
  /** The number of placeholders and of values in an unlikely place. */
  doubts: number;
}

/** By the name of an argument, the values that suit it. */
const kindsOfArguments: readonly (readonly [RegExp, readonly Kind[]])[] = [
  [/^url/, ['URL', 'NAME']],
  [/^(?:name|zone)/, ['NAME', 'URL', 'WORD']],
  [/^servers/, ['ADDRESS', 'SETTING']],
  [/^(?:server|address|network|old|new)/, ['ADDRESS']],
  [/^target/, ['ADDRESS', 'WORD']],
  [/^type/, ['TYPE']],
  [/^value/, ['TEXT', 'ADDRESS', 'NAME', 'SETTING', 'NUMBER', 'URL', 'PATH', 'WORD']],
  [/^settings/, ['SETTING']],
  [/^(?:file|path|directory|token)/, ['PATH', 'NAME', 'WORD']],
  [/^/, ['WORD']],
];

/** The flags that can take a surplus value. */
const flagsOfKinds: Readonly<Partial<Record<Kind, readonly string[]>>> = {
  NAME: ['--zone', '--name'],
  ADDRESS: ['--address', '--client', '--to'],
  DURATION: ['--for', '--since', '--at'],
  NUMBER: ['--limit', '--percent'],
  TEXT: ['--reason'],
  PATH: ['--output', '--config'],
  WORD: ['--role', '--name', '--to', '--region'],
};

const takesSettings = ({ description }: Argument): boolean => description.includes('SETTING=VALUE');
const keyOf = (word: string): string => word.replace(/^-+|=.*/gs, '');
const isLabel = (word: string): boolean => labels.includes(singular(keyOf(word))) || /^--(?:slack|discord|teams)$/.test(word);
const shownFlag = (option: Option): string => flagsOf(option)[0] ?? '';
const placeholderOf = ({ flags }: Option): string => /<(\w+)/.exec(flags)?.[1]?.toUpperCase() ?? 'VALUE';
const hostOf = (url: string): string => /\/\/([^/:]+)/.exec(url)?.[1] ?? url;

export function fitWords(command: Command, words: readonly string[]): Fit {
  const fit: Fit = { operands: [], flags: [], dropped: [], doubts: 0 };
  const left = withJoinedPolicy(words);
  // The only word before the flags is the required argument, even if a flag has its name, as in `webhooks set json --flag`.
  const [first = '', second = ''] = left;
  const isArgument = command.registeredArguments[0]?.required && kindOf(first) === 'WORD' && !isLabel(first) && kindOf(second) === 'FLAG';
  const values = isArgument ? [first, ...takeFlags(command, left.slice(1), fit)] : takeFlags(command, left, fit);
  for (const argument of command.registeredArguments) fit.operands.push(...takeArgument(argument, values, fit));
  const isFree = (option: Option) => !fit.flags.includes(shownFlag(option));
  for (const value of values.filter((each) => !fit.operands.map(hostOf).includes(each))) {
    const suits = (option: Option) => isFree(option) && (kindOf(value) !== 'WORD' || option.long !== '--service');
    const flag = flagsOfKinds[kindOf(value)]?.find((each) => command.options.some((it) => shownFlag(it) === each && suits(it)));
    if (flag === undefined) fit.dropped.push(value);
    else fit.flags.push(flag, value);
    if (kindOf(value) === 'WORD') fit.doubts += 1;
  }
  // These two are checked by their commands.
  const isRequired = (option: Option) => option.mandatory || /required unless/.test(option.description) || option.flags === '--to <target>';
  for (const option of command.options.filter(isRequired).filter(isFree)) fit.flags.push(shownFlag(option), placeholderOf(option));
  return fit;
}

/** A shell splits `TXT v=spf1 mx -all`, and its last word then looks like a flag. */
function withJoinedPolicy(words: readonly string[]): string[] {
  const start = words.findIndex((word) => /^v=spf1/i.test(word));
  const end = [...words, '--'].findIndex((word, index) => index > start && /^--|^ttl=/.test(word));
  return start === -1 ? [...words] : words.toSpliced(start, end - start, words.slice(start, end).join(' '));
}

/** The option that a word means, or the setting. */
function meaningOf(command: Command, word: string): Option | string | undefined {
  const key = keyOf(word);
  const others = Object.keys(flagSynonyms).filter((ours) => flagSynonyms[ours]?.split(' ').map(singular).includes(singular(key)));
  const known = command.options.flatMap(flagsOf).map(keyOf);
  // A hint never adds the flag that bypasses the guards.
  const near = kindOf(word) === 'FLAG' && !isKnown(key) ? closestMatch(key, known)?.replace(/^force$/, '') : undefined;
  for (const name of [key, ...others, near ?? '']) {
    const option = optionOf(command, `--${name.replaceAll('_', '-')}`);
    const isSetting = /[._]|^(?:ttl|failback)$/.test(name) || (option?.hidden && option.required);
    if (isSetting && command.registeredArguments.some(takesSettings)) return name.replaceAll('-', '_');
    if (option !== undefined) return option;
  }
  return undefined;
}

/** Reads `--ttl 30`, `ttl=30` and `ttl 30`, and returns the other values. */
function takeFlags(command: Command, left: string[], fit: Fit): string[] {
  const values: string[] = [];
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    const kind = kindOf(word);
    const isPartOfUrl = isLabel(word) && (kindOf(left[0] ?? '') === 'URL' || command.registeredArguments[0]?.name() === 'url');
    const meaning = ['FLAG', 'WORD', 'SETTING'].includes(kind) && !isPartOfUrl ? meaningOf(command, word) : undefined;
    if (typeof meaning === 'string') values.push(`${meaning}=${takeValue(word, left) ?? 'VALUE'}`);
    else if (meaning !== undefined) addFlag(meaning, word, left, fit);
    else if (kind === 'FLAG' && !isLabel(word)) fit.dropped.push(word, ...left.splice(0, isPlainValue(left[0]) ? 1 : 0));
    else if (kind === 'SETTING' || !isLabel(word)) values.push(word);
    // The first server is the primary.
    if (word === '--primary' && kindOf(left[0] ?? '') === 'ADDRESS') values.unshift(...left.splice(0, 1));
  }
  return values;
}

const isPlainValue = (word = '--end'): boolean => ['WORD', 'NUMBER', 'DURATION', 'TEXT'].includes(kindOf(word));

function addFlag(option: Option, word: string, left: string[], fit: Fit): void {
  const flag = shownFlag(option);
  if (!option.required) {
    if (!fit.flags.includes(flag)) fit.flags.push(flag);
    return;
  }
  const value = takeValue(word, left);
  if (value === undefined) fit.doubts += 2;
  fit.flags.push(flag, value ?? placeholderOf(option));
}

/** In `ttl www.example.com 30`, the value does not follow its word. */
function takeValue(word: string, left: string[]): string | undefined {
  if (word.includes('=')) return word.slice(word.indexOf('=') + 1);
  const index = /^(?:ttl|weight|interval)$/.test(word) ? left.findIndex((each) => /^\d+[a-z]?$/.test(each)) : 0;
  return index === -1 || kindOf(left[index] ?? '') === 'FLAG' ? undefined : left.splice(index, 1)[0];
}

function takeArgument(argument: Argument, values: string[], fit: Fit): readonly string[] {
  const name = argument.name();
  const [, kinds = []] = kindsOfArguments.find(([pattern]) => pattern.test(name)) ?? [];
  const suitable = values.filter((value) => argument.argChoices?.includes(value) ?? kinds.includes(kindOf(value)));
  const taken = argument.variadic ? suitable : suitable.sort((a, b) => kinds.indexOf(kindOf(a)) - kinds.indexOf(kindOf(b))).slice(0, 1);
  for (const value of taken) values.splice(values.indexOf(value), 1);
  fit.doubts += taken.filter((value) => kindOf(value) === 'WORD').length;
  if (taken.length > 0) return rewritten(argument, taken, values);
  if (name === 'settings') fit.doubts += 1;
  if (!argument.required) return name === 'settings' ? ['SETTING=VALUE'] : [];
  fit.doubts += 1;
  return [/^\w+/.exec(name)?.[0].toUpperCase() ?? name];
}

/** Gives values the form that the argument requires. */
function rewritten(argument: Argument, taken: readonly string[], values: string[]): readonly string[] {
  const [name, first = ''] = [argument.name(), taken[0]];
  const path = values.findIndex((value) => value.startsWith('/'));
  if (name.startsWith('url') && kindOf(first) === 'NAME' && path !== -1) return [`https://${first}${values.splice(path, 1)}`];
  if (name === 'name') return [hostOf(first)];
  if (name.startsWith('server')) return taken.flatMap((value) => (value.includes('=') ? value : value.split(',')));
  // The numbers and the host of an MX or SRV record are one value.
  const [numbers, hosts] = [taken.filter((each) => kindOf(each) === 'NUMBER'), taken.filter((each) => kindOf(each) !== 'NUMBER')];
  return numbers.length > 0 && hosts.length === 1 ? [[...numbers, ...hosts].join(' ')] : taken;
}
